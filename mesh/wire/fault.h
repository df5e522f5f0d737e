/* Error codes that clients can receive. docs/reference/errors.md lists the same codes, and `make lint` compares the
 * two. Stores, routers and edges put a code into a Fault message, which the edge converts to an error frame or a close
 * code. */
#ifndef MESH_FAULT_H
#define MESH_FAULT_H

#include <stdint.h>

typedef enum mesh_retry {
    MESH_RETRY_NO,
    MESH_RETRY_SAME,
    MESH_RETRY_LATER,
    MESH_RETRY_REAUTH,
    MESH_RETRY_RESYNC
} mesh_retry;

typedef enum mesh_fault {
    FAULT_NONE = 0,
    /* invalid frames */
    FAULT_MALFORMED = 100, /* not JSON or protobuf, wrong type, duplicate key, too deep, number out of range */
    FAULT_UNKNOWN_TYPE = 101,
    FAULT_TOO_BIG = 102, /* frame larger than EDGE_FRAME_MAX; the socket is closed */
    FAULT_INVALID = 103, /* a field's value breaks a documented rule; the message names the field */
    FAULT_TEXT_TOO_LONG = 104,
    FAULT_HELLO_FIRST = 105, /* another request was sent before hello */
    FAULT_HELLO_TWICE = 106,
    FAULT_ACK_BEYOND = 107, /* ack of an entry that was never sent to this session */
    /* authentication and authorization */
    FAULT_UNAUTHORIZED = 200, /* token is missing, unsigned, invalid or uses an unsupported algorithm */
    FAULT_TOKEN_EXPIRED = 201,
    FAULT_NOT_FOUND = 202,    /* the chat does not exist or the user has no access; indistinguishable by design */
    FAULT_DENIED = 203,       /* the user's role lacks the permission */
    FAULT_REPLACED = 204,     /* replaced by a newer session of the same device */
    FAULT_NO_SUCH_USER = 205, /* the user is not registered; only with the setting cluster.users = known */
    FAULT_REFUSED = 206,      /* rejected by the moderation webhook */
    FAULT_BANNED = 207,       /* the user is banned from the tenant */
    /* conflicts and limits */
    FAULT_CONFLICT = 300, /* this client_msg_id was already used with different content */
    FAULT_TOO_MANY_MEMBERS = 301,
    FAULT_TOO_MANY_CHATS = 302,
    FAULT_UNSUPPORTED = 303, /* not configured, such as a push service without a key */
    FAULT_STALE_KEYS = 304,  /* the message was encrypted for an outdated set of members or devices */
    FAULT_ENCRYPTION_REQUIRED = 305,
    /* temporary conditions */
    FAULT_RATE_LIMITED = 400,
    FAULT_BUSY = 401,         /* a queue is full; the client should back off */
    FAULT_UNAVAILABLE = 402,  /* a node is down or timed out; the outcome is unknown, so retry the same request */
    FAULT_DISK_FULL = 403,    /* writes are rejected until space is freed; reads still work */
    FAULT_RESYNC = 404,       /* the inbox cursor is no longer valid; the client must resynchronize */
    FAULT_OUT_OF_ORDER = 405, /* the message names a predecessor that is not stored */
    FAULT_SUSPENDED = 406,    /* the user's tenant is suspended */
    /* internal to the cluster, never sent to clients */
    FAULT_NOT_OWNER = 500, /* sent to the wrong node, because the sender's hash ring is outdated */
    FAULT_NOT_LEADER = 501,
    /* The request adds users to a chat, and some of them are stored on other shards. The store did not apply it,
     * because the router must first check that those users are below their per-user chat limit. */
    FAULT_ASK_ROOM = 502,
    FAULT_COLD = 503 /* the request needs a block from cold storage, which the leader is fetching */
} mesh_fault;

/* Values of a Fault's `detail` field, which narrows down the cause of an error. The comment on each value begins with
 * the error codes that the value accompanies. */
/* not_leader: the store has closed its database because its disk is full */
#define FAULT_DETAIL_DISK_FULL "disk_full"
/* cold, unavailable: the cold store is down, or the block that the request needs cannot be read */
#define FAULT_DETAIL_COLD "cold"
#define FAULT_DETAIL_BAD_ROW "bad_row" /* unavailable: the request needs a stored row that cannot be decoded */
/* not_found: the chat has no entry with the seq and the ID that the request names */
#define FAULT_DETAIL_TARGET "target"
#define FAULT_DETAIL_FETCHING "fetching" /* unavailable: the cold block has not arrived yet */
/* denied: the chat already has regular messages, so history cannot be imported */
#define FAULT_DETAIL_BEGUN "begun"
/* invalid: a new request has an expired file ref, or an until_ms in the past */
#define FAULT_DETAIL_OLD_REF "old_ref"
#define FAULT_DETAIL_PAST "past"
/* conflict, not_found: the chat ID belongs to a deleted direct chat */
#define FAULT_DETAIL_DELETED_DIRECT "deleted_direct"
#define FAULT_DETAIL_DELETED "deleted"     /* conflict, not_found: the chat ID belongs to a deleted group or channel */
#define FAULT_DETAIL_LATE "late"           /* denied: the time limit for editing or deleting has passed */
#define FAULT_DETAIL_TIMER "timer"         /* denied: the message to forward is a disappearing message */
#define FAULT_DETAIL_STREAMING "streaming" /* denied: the message to edit or forward is an open stream */
#define FAULT_DETAIL_PIECE "piece"         /* conflict: the piece is neither the next one nor a retry */
#define FAULT_DETAIL_FINISHED "finished"   /* conflict: the patch is for a stream that has finished */
#define FAULT_DETAIL_TEXT_EDITED "text_edited" /* conflict: the message was edited after if_text_seq */
#define FAULT_DETAIL_EXPECTED "expected"       /* conflict: the metadata does not match if_metadata */
#define FAULT_DETAIL_PATCHED "patched"         /* invalid: the metadata would be too large after the patch */
#define FAULT_DETAIL_EXISTS "exists" /* conflict: the chat to create exists without the requested timer or locks */
#define FAULT_DETAIL_OTHER_MEMBERS "other_members" /* conflict: a requested member has never been in the chat */
#define FAULT_DETAIL_OTHER_KIND "other_kind" /* conflict: the chat has another history rule, or is not a channel */
#define FAULT_DETAIL_SHORTER "shorter"       /* denied: the requester may not shorten the chat's retention period */
#define FAULT_DETAIL_OLD_LINK "old_link"     /* not_found: the requester was removed after the link's creation */
#define FAULT_DETAIL_NO_STREAM "no_stream"   /* unsupported: a member who is under slow mode cannot stream */
#define FAULT_DETAIL_REACTIONS "reactions"   /* invalid: the member or the message has too many reactions */
#define FAULT_DETAIL_PINS "pins"             /* invalid: the chat has too many pinned messages */
#define FAULT_DETAIL_BLOCKS "blocks"         /* invalid: the user has blocked too many users */
#define FAULT_DETAIL_CONTACTS "contacts"     /* invalid: the user has too many contacts */
/* conflict: an encrypted chat cannot start again as a channel */
#define FAULT_DETAIL_WAS_ENCRYPTED "was_encrypted"
#define FAULT_DETAIL_DELETING "deleting"       /* busy: the rows of the deleted chat are still being removed */
#define FAULT_DETAIL_OLD_ID "old_id"           /* conflict: the client_msg_id was used before the chat was deleted */
#define FAULT_DETAIL_LOCKED "locked"           /* denied: the backend has locked this action in the chat */
#define FAULT_DETAIL_GUEST "guest"             /* denied: a guest cannot use an invite link */
#define FAULT_DETAIL_STRANGER "stranger"       /* denied: the guest shares no chat with this user */
#define FAULT_DETAIL_LOGGED_OUT "logged_out"   /* unauthorized: a logout or the account's deletion ended the token */
#define FAULT_DETAIL_NO_BODY "no_body"         /* invalid: the edit would leave the message empty */
#define FAULT_DETAIL_THREAD_ONLY "thread_only" /* invalid: the edit would add mention_all to a thread-only reply */
#define FAULT_DETAIL_LISTED "listed"           /* invalid: the chat to list is closed or encrypted */
#define FAULT_DETAIL_POLL_EDIT "poll_edit"     /* denied: the message to edit is a poll */
#define FAULT_DETAIL_CARD "card"               /* denied: the message to change has buttons or an outcome */
#define FAULT_DETAIL_POLL_ENDED "poll_ended"   /* denied: the poll has ended */
#define FAULT_DETAIL_NO_OPTION "no_option"     /* invalid: the reaction is not an option of the poll */
#define FAULT_DETAIL_CHOICES "choices"         /* invalid: the user has no vote left in the poll */
/* invalid: a user to be added has already joined this chat too many times */
#define FAULT_DETAIL_JOINS "joins"
/* invalid: a group whose members see only the history since they joined (from_join) cannot become a channel */
#define FAULT_DETAIL_HISTORY "history"
#define FAULT_DETAIL_STAFF "staff" /* too_many_members: the channel has too many admins and bots */
#define FAULT_DETAIL_OWNER "owner" /* denied: the owner would leave a channel that has no other staff */
/* With FAULT_INVALID: the requested chat rules are not allowed. The rule `read` can be "anyone" only in a channel. The
 * rule `grow`, which turns a full group into a channel, requires the history rule "all". */
#define FAULT_DETAIL_RULES "rules"
/* too_many_chats: the next three values say which limit the user in Fault.users has reached. In order, the limits are
 * STORE_USER_CHATS_MAX, STORE_USER_ASKED_MAX and STORE_USER_INVITED_MAX (store/apply/model/user.h). */
#define FAULT_DETAIL_OWN_CHATS "own_chats"
#define FAULT_DETAIL_ASKED "asked"
#define FAULT_DETAIL_INVITED "invited"
#define FAULT_DETAIL_BLOCKED "blocked" /* denied: the user has blocked the other member of this direct chat */
/* denied: either the requester is banned from the chat, or the request would add a banned user, who is named in
 * Fault.users */
#define FAULT_DETAIL_BANNED "banned"
#define FAULT_DETAIL_UNBAN "unban"     /* conflict: a mute, or its end, would lift a ban */
#define FAULT_DETAIL_VERSION "version" /* conflict: the key directory has another version */
#define FAULT_DETAIL_DRAINED "drained" /* conflict: the replaced device has unread messages */
#define FAULT_DETAIL_COUNTER "counter" /* conflict: the encryption device has sent a higher counter */
#define FAULT_DETAIL_DEVICE "device"   /* not_found: the encryption device is not in the directory */
#define FAULT_DETAIL_BACKUP "backup"   /* invalid: the key backup is full */
#define FAULT_DETAIL_CREATE "create"   /* denied: only the backend may create chats in this tenant */
#define FAULT_DETAIL_MUTED "muted"     /* denied: the requester is muted in the chat */
#define FAULT_DETAIL_RANK "rank"       /* denied: a higher rank imposed the ban */
#define FAULT_DETAIL_REPORTS "reports" /* invalid: the chat has too many open reports */
#define FAULT_DETAIL_SHARE "share"     /* invalid: the user has too many open reports in the chat */
#define FAULT_DETAIL_REASONS "reasons" /* invalid: too many users have reported the message */
/* rate_limited: the channel's subscribers together post faster than the setting store.channel_posts allows */
#define FAULT_DETAIL_POSTS "posts"
#define FAULT_DETAIL_SLOW "slow"       /* rate_limited: the chat is in slow mode */
#define FAULT_DETAIL_BANS "bans"       /* invalid: the chat has too many bans */
#define FAULT_DETAIL_INVITES "invites" /* invalid: the chat has too many invite links */
#define FAULT_DETAIL_TENANTS "tenants" /* invalid: the tenant table is full */
/* End-to-end encryption */
#define FAULT_DETAIL_UNENCRYPTED "unencrypted" /* invalid, conflict: the request assumes that the chat is encrypted */
#define FAULT_DETAIL_ENCRYPT_HISTORY "encrypt_history"     /* invalid: only a from_join group can be encrypted */
#define FAULT_DETAIL_ENCRYPTED_SIZE "encrypted_size"       /* too_many_members: more than `encrypted_members` */
#define FAULT_DETAIL_ENCRYPTED_EDIT "encrypted_edit"       /* denied: the message to edit is not encrypted */
#define FAULT_DETAIL_ENCRYPTED_FORWARD "encrypted_forward" /* denied, encryption_required */
#define FAULT_DETAIL_ENCRYPTED_IMPORT "encrypted_import"   /* encryption_required */

typedef struct mesh_fault_info {
    mesh_fault code;
    const char *name; /* snake_case, stable */
    mesh_retry retry;
    uint32_t after_ms;   /* default retry delay for MESH_RETRY_SAME and MESH_RETRY_LATER */
    const char *message; /* default text */
} mesh_fault_info;

/* Returns the static table row for code, or the row of FAULT_UNAVAILABLE if the code is unknown. */
const mesh_fault_info *mesh_fault_get(uint32_t code);
/* Returns row i, or NULL past the end. For tests. */
const mesh_fault_info *mesh_fault_at(unsigned i);

#endif
