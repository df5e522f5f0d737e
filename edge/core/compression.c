/* Decides whether output is compressed, charges the user for it, and frames the result. */
#include "edge/core/compression.h"

#include "edge/common/deflate.h"
#include "edge/common/features.h"
#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"

/* HTTP libraries send Accept-Encoding by themselves, and some decode the body but keep its headers. A program that
 * relays such a response would break, so that header alone does not count as a request. */
static bool is_requested(const edge_core *core, const edge_session *s)
{
    bool sent_hello = s->web == NULL || s->web->long_poll;
    return (sent_hello && (s->features & EDGE_FEATURE_DEFLATE) != 0) ||
           mesh_conf_int(core->conf, "edge.compress_http") != 0;
}

static mesh_buf try_compress(const mesh_turn *turn, edge_core *core, const edge_session *s, mesh_slice bytes)
{
    bool qualifies = bytes.size >= EDGE_COMPRESSION_MIN && s->queue.download > 0 && s->queue.verbatim == 0 &&
                     s->user != NULL && edge_session_accepts_compression(s) && is_requested(core, s) &&
                     edge_rate_user_compress(turn, core, s, bytes.size);
    return qualifies ? edge_deflate(bytes, EDGE_DEFLATE_FAST, s->web != NULL) : (mesh_buf){ 0 };
}

void edge_compression_message(edge_core *core, edge_session_id session, mesh_time now)
{
    edge_session *s = edge_session_find(core, session);
    if (s == NULL) {
        return;
    }
    mesh_slice chunk = edge_sendq_chunk(&s->queue, s->codec);
    mesh_buf packed = try_compress(&(mesh_turn){ .now = now }, core, s, chunk);
    if (packed.size > 0) {
        uint32_t size = htobe32((uint32_t)chunk.size);
        edge_sendq_take(&s->queue, chunk.size - sizeof size - packed.size);
        memcpy(s->queue.frames.data + s->queue.start, &size, sizeof size);
        memcpy(s->queue.frames.data + s->queue.start + sizeof size, packed.data, packed.size);
        mesh_buf_fini(&packed);
    }
}

void edge_compression_reply(const mesh_turn *turn, edge_core *core, const edge_session *s, edge_reply *reply)
{
    mesh_buf packed = try_compress(turn, core, s, mesh_buf_slice(&reply->body));
    if (packed.size > 0) {
        mesh_buf_fini(&reply->body);
        reply->body = packed;
        reply->gzip = true;
    }
}
