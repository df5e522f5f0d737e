/* The table of error codes with their names, retry advice and default messages. The edge looks up the code of a Fault
 * here before it responds to the client. */
#include "mesh/wire/fault.h"

#include <stddef.h>

static const mesh_fault_info faults[] = {
    { FAULT_MALFORMED, "malformed", MESH_RETRY_NO, 0, "The frame could not be parsed." },
    { FAULT_UNKNOWN_TYPE, "unknown_type", MESH_RETRY_NO, 0, "Unknown request type." },
    { FAULT_TOO_BIG, "too_big", MESH_RETRY_NO, 0, "The frame exceeds the size limit." },
    { FAULT_INVALID, "invalid", MESH_RETRY_NO, 0, "A field has an invalid value." },
    { FAULT_TEXT_TOO_LONG, "text_too_long", MESH_RETRY_NO, 0, "The text exceeds the length limit." },
    { FAULT_HELLO_FIRST, "hello_first", MESH_RETRY_NO, 0, "The first frame must be hello." },
    { FAULT_HELLO_TWICE, "hello_twice", MESH_RETRY_NO, 0, "This session has already sent hello." },
    { FAULT_ACK_BEYOND, "ack_beyond", MESH_RETRY_NO, 0, "The acknowledged entry was never sent to this session." },
    { FAULT_UNAUTHORIZED, "unauthorized", MESH_RETRY_REAUTH, 0, "The token is missing or invalid." },
    { FAULT_TOKEN_EXPIRED, "token_expired", MESH_RETRY_REAUTH, 0, "The token has expired." },
    { FAULT_NOT_FOUND, "not_found", MESH_RETRY_NO, 0, "Not found, or you have no access to it." },
    { FAULT_DENIED, "denied", MESH_RETRY_NO, 0, "You do not have permission to do this." },
    { FAULT_REPLACED, "replaced", MESH_RETRY_NO, 0, "A newer session of this device has replaced this one." },
    { FAULT_NO_SUCH_USER, "no_such_user", MESH_RETRY_NO, 0, "The user does not exist." },
    { FAULT_REFUSED, "refused", MESH_RETRY_NO, 0, "The message was rejected by moderation." },
    { FAULT_BANNED, "banned", MESH_RETRY_NO, 0, "This user is banned." },
    { FAULT_CONFLICT, "conflict", MESH_RETRY_NO, 0, "This client_msg_id was already used with different content." },
    { FAULT_TOO_MANY_MEMBERS, "too_many_members", MESH_RETRY_NO, 0, "The chat would exceed the member limit." },
    { FAULT_TOO_MANY_CHATS, "too_many_chats", MESH_RETRY_NO, 0, "The user would exceed the chat limit." },
    { FAULT_UNSUPPORTED, "unsupported", MESH_RETRY_NO, 0, "This feature is not configured on the server." },
    { FAULT_STALE_KEYS, "stale_keys", MESH_RETRY_NO, 0,
      "The chat's members or devices have changed. Query the keys and encrypt again." },
    { FAULT_ENCRYPTION_REQUIRED, "encryption_required", MESH_RETRY_NO, 0,
      "This chat is end-to-end encrypted and accepts no plaintext." },
    { FAULT_RATE_LIMITED, "rate_limited", MESH_RETRY_SAME, 1000, "Rate limit exceeded. Retry after a delay." },
    { FAULT_BUSY, "busy", MESH_RETRY_SAME, 500, "The server is busy. Retry after a delay." },
    { FAULT_UNAVAILABLE, "unavailable", MESH_RETRY_SAME, 250,
      "The service is temporarily unavailable. Retry the same request." },
    { FAULT_DISK_FULL, "disk_full", MESH_RETRY_LATER, 5000, "The server is out of disk space. Try again later." },
    { FAULT_RESYNC, "resync", MESH_RETRY_RESYNC, 0, "The cursor is no longer valid. Resynchronize." },
    { FAULT_OUT_OF_ORDER, "out_of_order", MESH_RETRY_SAME, 250,
      "The predecessor is not stored. Wait for its result, then resend this message without naming it." },
    { FAULT_SUSPENDED, "suspended", MESH_RETRY_LATER, 10000, "This workspace is suspended." },
    { FAULT_NOT_OWNER, "not_owner", MESH_RETRY_SAME, 500, "The request was routed with an outdated ring epoch." },
    { FAULT_NOT_LEADER, "not_leader", MESH_RETRY_SAME, 500, "This replica is not the leader." },
    { FAULT_ASK_ROOM, "ask_room", MESH_RETRY_SAME, 250, "Chat limits on other shards must be checked first." },
    { FAULT_COLD, "cold", MESH_RETRY_SAME, 20, "Old messages are being fetched from cold storage." },
};
#define FAULTS (sizeof faults / sizeof *faults)

const mesh_fault_info *mesh_fault_get(uint32_t code)
{
    const mesh_fault_info *unavailable = NULL;
    for (size_t i = 0; i < FAULTS; i++) {
        if ((uint32_t)faults[i].code == code) {
            return &faults[i];
        }
        if (faults[i].code == FAULT_UNAVAILABLE) {
            unavailable = &faults[i];
        }
    }
    return unavailable;
}

const mesh_fault_info *mesh_fault_at(unsigned i)
{
    return i < FAULTS ? &faults[i] : NULL;
}
