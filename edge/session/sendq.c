/* Send queue of one connection. Splits the queued frames into WebSocket messages at frame boundaries. */
#include "edge/session/sendq.h"

#include <assert.h>
#include <string.h>

size_t edge_sendq_size(const edge_sendq *queue)
{
    return queue->frames.size - queue->start;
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
        queue->chunk = rest.size;
    } else if (queue->chunk == 0) {
        size_t next = frame_size(codec, rest);
        do {
            queue->chunk += next;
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
    queue->chunk -= bytes;
    queue->start += bytes;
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
    queue->start = 0;
    queue->chunk = 0;
}
