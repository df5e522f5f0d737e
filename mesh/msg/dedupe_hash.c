/* Computes the content hash with which a store recognizes a retried request. If the moderation webhook changes a
 * message, the store never sees the client's original, so the edge computes the hash instead.
 *
 * Danger: these hashes are stored in rows. Changing how they are computed would make retries of earlier requests
 * fail. */
#include "mesh/msg/dedupe_hash.h"

#include <sodium.h>
#include <string.h>

static char empty[] = "";

uint64_t mesh_dedupe_hash_all(const mesh_hash_key *key, Mesh__Msg__BodyCase kind, const void *request,
                              mesh_buf *scratch)
{
    uint64_t hash;
    unsigned char bytes[crypto_shorthash_siphash24_BYTES];
    mesh_buf_clear(scratch);
    mesh_buf_put(scratch, (uint8_t[1]){ (uint8_t)kind }, 1);
    mesh_wire_pack(request, scratch);
    crypto_shorthash_siphash24(bytes, scratch->data, scratch->size, key->bytes);
    memcpy(&hash, bytes, sizeof hash);
    return hash;
}

/* A retry encrypts again, possibly for a later epoch. The hash records only that the request was encrypted. */
static void omit_ciphertext(uint64_t *epoch, ProtobufCBinaryData *body)
{
    if (*epoch != 0) {
        *epoch = 1;
        *body = (ProtobufCBinaryData){ 0 };
    }
}

static uint64_t hash_send(const mesh_hash_key *key, const Mesh__Msg *msg, mesh_buf *scratch)
{
    Mesh__Send content = *msg->send;
    Mesh__Forwarded from = MESH__FORWARDED__INIT;
    content.user_name = empty;
    content.peer = empty;
    content.predecessor = empty;
    content.expired = false;
    omit_ciphertext(&content.epoch, &content.body);
    if (content.forwarded != NULL) {
        from.chat = content.forwarded->chat;
        from.seq = content.forwarded->seq;
        content.forwarded = &from;
        content.content_type = content.metadata = empty;
        content.body = (ProtobufCBinaryData){ 0 };
        content.n_attachments = 0;
    }
    return mesh_dedupe_hash_all(key, msg->body_case, &content, scratch);
}

uint64_t mesh_dedupe_hash(const mesh_hash_key *key, const Mesh__Msg *msg, mesh_buf *scratch)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND_JUDGED:
        return msg->send_judged->request_hash;
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return msg->change_judged->request_hash;
    case MESH__MSG__BODY_CHANGE: {
        Mesh__Change content = *msg->change;
        content.user_name = empty;
        content.limit_ms = 0;    /* the edge adds this limit from its settings, so it may differ in a retry */
        content.by_user = false; /* it depends on the cluster's level, which may rise before a retry */
        omit_ciphertext(&content.epoch, &content.body);
        return mesh_dedupe_hash_all(key, msg->body_case, &content, scratch);
    }
    default:
        return hash_send(key, msg, scratch);
    }
}
