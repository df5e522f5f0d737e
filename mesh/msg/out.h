/* A node's outgoing messages. They are packed immediately into one frame per peer, with a separate frame for control
 * messages (mesh/msg/control.h). mesh_link_send sends the frames at the end of the event loop iteration. */
#ifndef MESH_OUT_H
#define MESH_OUT_H

#include <stddef.h>

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"
#include "mesh/wire/wire.h"

typedef struct mesh_out mesh_out;

mesh_out *mesh_out_new(size_t n_peers); /* peers 0..n_peers-1 are node indexes in the config */
void mesh_out_destroy(mesh_out **out_p);

/* Queues msg for peer, starting a new frame if the current one has reached MESH_FRAME_SOFT_MAX. A message larger than
 * MESH_MSG_MAX is logged and dropped, because no receiver would accept it. Only a message forwarded from another node
 * can be that large. */
void mesh_out_put(mesh_out *out, mesh_peer peer, const Mesh__Msg *msg);
/* Like mesh_out_put, for a message that is already serialized in `kept`. This function prepends the fields corr, ttl_ms
 * and term, so `kept` must not contain them. */
void mesh_out_put_kept(mesh_out *out, mesh_peer peer, uint64_t corr, uint32_t ttl_ms, uint64_t term, mesh_slice kept);

/* Removes the oldest control frame, or else the oldest frame. The caller owns *frame_p. Returns false if there is
 * none. */
bool mesh_out_take(mesh_out *out, mesh_peer *peer_p, mesh_buf *frame_p);
bool mesh_out_has(const mesh_out *out, mesh_peer peer); /* true if a frame to peer is being filled */
size_t mesh_out_bytes(const mesh_out *out);             /* total bytes queued */

#endif
