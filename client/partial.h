/* Reassembles a WebSocket message from its fragments. */
#ifndef CLIENT_PARTIAL_H
#define CLIENT_PARTIAL_H

#include <stdbool.h>

#include "client/frame.h"

#define CLIENT_MESSAGE_MAX (CLIENT_FRAME_MAX + CLIENT_FRAME_HEAD_MAX) /* fits the largest framed event */
#define CLIENT_PARTIAL_KEEP (64u * 1024)                              /* buffer capacity kept between messages */

/* Appends a fragment to the message in `in`. After the last fragment, *whole_p is the message. It points into `in`, or
 * into `piece` if there was only one fragment, and is valid until the next call. Returns MESH_AGAIN if more fragments
 * are needed, or MESH_TOO_BIG above CLIENT_MESSAGE_MAX. */
mesh_err client_partial_put(mesh_buf *in, mesh_slice piece, bool last, mesh_slice *whole_p);
void client_partial_clear(mesh_buf *in); /* resets `in` for the next message */

#endif
