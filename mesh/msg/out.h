/* mesh/msg/out.h: the messages that a core wants to send. They are packed at once into one frame per peer; control
 * messages (mesh/msg/control.h) go into a frame of their own. At the end of the loop's turn, mesh_link_send sends the
 * frames. */
#ifndef MESH_OUT_H
#define MESH_OUT_H

#include <stddef.h>

#include "mesh/buf.h"
#include "mesh/conf/conf.h"
#include "mesh/wire.h"

typedef struct mesh_out mesh_out;

mesh_out *mesh_out_new(size_t n_peers); /* peers 0..n_peers-1: node indexes of the config */
void mesh_out_destroy(mesh_out **out_p);

/* Queue msg for peer. Starts a new frame when the current one has reached MESH_FRAME_SOFT_MAX. A message larger than
 * MESH_MSG_MAX is logged and dropped, as if it had been lost on the way: no receiver would take it. Cores keep their
 * messages far below that, but what they pass on comes from others. */
void mesh_out_put(mesh_out *out, mesh_peer peer, const Mesh__Msg *msg);
/* The same for a message that is packed already, without corr, ttl_ms and term: these three are put before it. */
void mesh_out_put_kept(mesh_out *out, mesh_peer peer, uint64_t corr, uint32_t ttl_ms, uint64_t term, mesh_slice kept);

/* Take the oldest frame with control messages out, else the oldest frame; it is yours. False: there is none. */
bool mesh_out_take(mesh_out *out, mesh_peer *peer_p, mesh_buf *frame_p);
size_t mesh_out_bytes(const mesh_out *out); /* bytes of all frames */

#endif
