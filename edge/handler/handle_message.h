/* edge/handler/handle_message.h: client requests that the mesh answers. Each function checks the fields and sends one
 * message to the router of its key; an invalid field is answered with an error. */
#ifndef EDGE_HANDLE_MESSAGE_H
#define EDGE_HANDLE_MESSAGE_H

#include "edge/session/ctx.h"
#include "mesh/fault.h"

#define EDGE_PAGE_DEFAULT 50             /* chats or messages, when the client names no limit */
#define EDGE_UPLINK_PAST_MS 100000000000 /* March 1973: an older message than this has a time in seconds */
#define EDGE_UPLINK_SKEW_MS 5000         /* the clocks of hosts differ by less: the store decides of old messages */

/* ---- shared with the other uplink files ---- */
/* Fill in what `send` says; user and chat are set, NULL: the client's was no id. Returns NULL, or what is wrong, for
 * the client: "": *fault says it all. */
const char *edge_handle_message(const edge_ctx *ctx, const Client__Send *send, Mesh__Send *to, mesh_fault *fault);

#endif
