/* Send queue of one connection. Splits the queued frames into WebSocket messages at frame boundaries. */
#include "edge/session/sendq.h"

#include <assert.h>
#include <string.h>

#include "mesh/base/num.h"

size_t edge_sendq_size(const edge_sendq *queue)
{
    return queue->frames.size - queue->start;
}

/* An unlisted type counts as secret. Live entries are not worth compressing, because one sender would cause that work
 * for every recipient. */
enum { SECRET, HARMLESS, DOWNLOAD };
static const uint8_t classes[] = {
    [CLIENT__EVENT__BODY_PAGE] = DOWNLOAD,      [CLIENT__EVENT__BODY_SEARCH] = DOWNLOAD,
    [CLIENT__EVENT__BODY_CHATS] = DOWNLOAD,     [CLIENT__EVENT__BODY_CHAT] = DOWNLOAD,
    [CLIENT__EVENT__BODY_MEMBERS] = DOWNLOAD,   [CLIENT__EVENT__BODY_RESYNC] = DOWNLOAD,
    [CLIENT__EVENT__BODY_STATE] = DOWNLOAD,     [CLIENT__EVENT__BODY_WHO] = DOWNLOAD,
    [CLIENT__EVENT__BODY_BLOCKS] = DOWNLOAD,    [CLIENT__EVENT__BODY_CONTACTS] = DOWNLOAD,
    [CLIENT__EVENT__BODY_CARDS] = DOWNLOAD,     [CLIENT__EVENT__BODY_USERS] = DOWNLOAD,
    [CLIENT__EVENT__BODY_CHAT_LIST] = DOWNLOAD, [CLIENT__EVENT__BODY_BANS] = DOWNLOAD,
    [CLIENT__EVENT__BODY_USER_BANS] = DOWNLOAD, [CLIENT__EVENT__BODY_REPORTS] = DOWNLOAD,
    [CLIENT__EVENT__BODY_WELCOME] = HARMLESS,   [CLIENT__EVENT__BODY_MESSAGE] = HARMLESS,
    [CLIENT__EVENT__BODY_LIVE] = HARMLESS,      [CLIENT__EVENT__BODY_ACK] = HARMLESS,
    [CLIENT__EVENT__BODY_DONE] = HARMLESS,      [CLIENT__EVENT__BODY_PONG] = HARMLESS,
    [CLIENT__EVENT__BODY_POLLED] = HARMLESS,    [CLIENT__EVENT__BODY_PRESENCE] = HARMLESS
};

void edge_sendq_classify(edge_sendq *queue, Client__Event__BodyCase type, size_t from, bool catching_up)
{
    if ((size_t)type >= sizeof classes || classes[type] == SECRET) {
        queue->verbatim = (uint32_t)edge_sendq_size(queue);
    } else if (catching_up || (classes[type] == DOWNLOAD && queue->frames.size - from >= EDGE_COMPRESSION_MIN)) {
        queue->download = (uint32_t)edge_sendq_size(queue);
    }
}

/* Returns the size of the first frame in bytes. The edge encoded these frames, so they are well-formed. */
static size_t frame_size(edge_codec_kind codec, mesh_slice bytes)
{
    if (codec == EDGE_JSON) {
        const uint8_t *end = memchr(bytes.data, '\n', bytes.size);
        assert(end != NULL);
        return (size_t)(end - bytes.data) + 1;
    }
    size_t size = 0;
    size_t at = 0;
    do {
        assert(at < bytes.size);
        size |= (size_t)(bytes.data[at] & 0x7f) << (7 * at);
    } while (bytes.data[at++] >= 0x80);
    assert(at + size <= bytes.size);
    return at + size;
}

mesh_slice edge_sendq_chunk(edge_sendq *queue, edge_codec_kind codec)
{
    mesh_slice rest = { queue->frames.data, edge_sendq_size(queue) };
    if (rest.size == 0) {
        return rest;
    }
    rest.data += queue->start;
    if (queue->chunk == 0 && rest.size <= EDGE_CHUNK) {
        queue->chunk = (uint32_t)rest.size;
    } else if (queue->chunk == 0) {
        size_t next = frame_size(codec, rest);
        do {
            queue->chunk += (uint32_t)next;
            next = queue->chunk == rest.size
                       ? 0
                       : frame_size(codec, (mesh_slice){ rest.data + queue->chunk, rest.size - queue->chunk });
        } while (next > 0 && queue->chunk + next <= EDGE_CHUNK);
    }
    return (mesh_slice){ rest.data, queue->chunk };
}

void edge_sendq_take(edge_sendq *queue, size_t bytes)
{
    assert(bytes <= queue->chunk);
    queue->chunk -= (uint32_t)bytes;
    queue->start += (uint32_t)bytes;
    queue->download -= (uint32_t)mesh_min(bytes, queue->download);
    queue->verbatim -= (uint32_t)mesh_min(bytes, queue->verbatim);
    if (edge_sendq_size(queue) == 0) {
        edge_sendq_drop(queue);
    } else if (queue->start > queue->frames.size / 2) {
        mesh_buf_shift(&queue->frames, queue->start);
        queue->start = 0;
    }
}

void edge_sendq_drop(edge_sendq *queue)
{
    mesh_buf_fini(&queue->frames);
    *queue = (edge_sendq){ 0 };
}
