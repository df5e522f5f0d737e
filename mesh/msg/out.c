/* Batches a node's outgoing messages into frames. Each peer has one frame being filled, and a second one for control
 * messages. The link sends the frames at the end of the event loop iteration. */
#include "mesh/msg/out.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/msg/control.h"
#include "mesh/os/log.h"

typedef struct frame {
    struct frame *next;
    mesh_peer peer;
    mesh_buf bytes;
} frame;

typedef struct frames { /* frames for all peers, in order of creation */
    frame **open;       /* per peer: the frame being filled, or NULL */
    /* Per peer: size of the previous frame. The next frame reserves this many bytes, to avoid reallocations. */
    uint32_t *expected;
    frame *first;
    frame **last_link;
} frames;

struct mesh_out {
    size_t n_peers;
    frames control; /* sent first */
    frames others;
    size_t waiting;
};

static void init(frames *list, size_t n_peers)
{
    list->open = mesh_alloc((n_peers + 1) * sizeof(frame *));
    list->expected = mesh_alloc((n_peers + 1) * sizeof *list->expected);
    list->last_link = &list->first;
}

mesh_out *mesh_out_new(size_t n_peers)
{
    assert(n_peers < MESH_NO_PEER);
    mesh_out *out = mesh_alloc(sizeof *out);
    out->n_peers = n_peers;
    init(&out->control, n_peers);
    init(&out->others, n_peers);
    return out;
}

static void fini(frames *list)
{
    frame *next;
    for (frame *f = list->first; f != NULL; f = next) {
        next = f->next;
        mesh_buf_fini(&f->bytes);
        free(f);
    }
    free((void *)list->open);
    free(list->expected);
}

void mesh_out_destroy(mesh_out **out_p)
{
    mesh_out *out = *out_p;
    if (out == NULL) {
        return;
    }
    fini(&out->control);
    fini(&out->others);
    free(out);
    *out_p = NULL;
}

static frame *start_frame(frames *list, mesh_peer peer)
{
    frame *f = mesh_alloc(sizeof *f);
    f->peer = peer;
    mesh_buf_reserve(&f->bytes, list->expected[peer]);
    *list->last_link = f;
    list->last_link = &f->next;
    return f;
}

static void drop(const char *kind, size_t size)
{
    mesh_log(MESH_ERROR, "message_too_large", "type=%s bytes=%zu", kind, size);
}

static frame *open_frame(const mesh_out *out, frames *list, mesh_peer peer)
{
    assert(peer < out->n_peers);
    return list->open[peer] != NULL ? list->open[peer] : start_frame(list, peer);
}

/* Call after appending a message to frame `f`, whose previous size was `before`. Updates the count of queued bytes.
 * Once `f` reaches MESH_FRAME_SOFT_MAX, the peer's next message starts a new frame. */
static void grown(mesh_out *out, frames *list, frame *f, size_t before)
{
    out->waiting += f->bytes.size - before;
    list->expected[f->peer] = (uint32_t)mesh_min(f->bytes.size, MESH_FRAME_SOFT_MAX);
    list->open[f->peer] = f->bytes.size < MESH_FRAME_SOFT_MAX ? f : NULL;
}

void mesh_out_put(mesh_out *out, mesh_peer peer, const Mesh__Msg *msg)
{
    size_t size = mesh_wire_size(msg);
    if (size > MESH_MSG_MAX) {
        drop(mesh_msg_kind_name(msg), size);
        return;
    }
    frames *list = mesh_control_is((unsigned)msg->body_case) ? &out->control : &out->others;
    frame *f = open_frame(out, list, peer);
    size_t before = f->bytes.size;
    mesh_frame_put_sized(&f->bytes, msg, size);
    grown(out, list, f, before);
}

void mesh_out_put_kept(mesh_out *out, mesh_peer peer, uint64_t corr, uint32_t ttl_ms, uint64_t term, mesh_slice kept)
{
    if (kept.size > MESH_MSG_MAX - MESH_FRAME_KEPT_HEAD) {
        drop("request", kept.size);
        return;
    }
    frame *f = open_frame(out, &out->others, peer);
    size_t before = f->bytes.size;
    mesh_frame_put_kept(&f->bytes, corr, ttl_ms, term, kept);
    grown(out, &out->others, f, before);
}

bool mesh_out_take(mesh_out *out, mesh_peer *peer_p, mesh_buf *frame_p)
{
    frames *list = out->control.first != NULL ? &out->control : &out->others;
    frame *f = list->first;
    if (f == NULL) {
        return false;
    }
    list->first = f->next;
    if (list->first == NULL) {
        list->last_link = &list->first;
    }
    if (list->open[f->peer] == f) {
        list->open[f->peer] = NULL;
    }
    out->waiting -= f->bytes.size;
    *peer_p = f->peer;
    *frame_p = f->bytes;
    free(f);
    return true;
}

bool mesh_out_has(const mesh_out *out, mesh_peer peer)
{
    return out->others.open[peer] != NULL;
}

size_t mesh_out_bytes(const mesh_out *out)
{
    return out->waiting;
}
