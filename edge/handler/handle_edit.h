/* edge/handler/handle_edit.h: client requests that change messages, and who may do what in a chat. The rest is in
 * edge/handler/handle_message.h and edge/handler/handle_chat.h. */
#ifndef EDGE_HANDLE_EDIT_H
#define EDGE_HANDLE_EDIT_H

#include "edge/session/ctx.h"

/* ---- shared with edge/handler/handle_message.c ---- */
/* What a `send` has besides its text goes into `to`, whose chat is set. NULL: good. Otherwise what is wrong, for the
 * client. */
const char *edge_handle_more(const edge_ctx *ctx, const Client__Send *send, Mesh__Send *to);
bool edge_handle_has_more(const Client__Send *send);

#endif
