/* edge/handler/handle_chat.h: client requests that make and change chats; the rest is in edge/handler/handle_message.h.
 */
#ifndef EDGE_HANDLE_CHAT_H
#define EDGE_HANDLE_CHAT_H

#include "edge/session/ctx.h"

/* ---- shared with edge/handler/handle_edit.c ---- */
/* Qualify ids, sort them and drop duplicates, so that a repeated request has the same bytes. `without` is left out
 * (NULL: nobody). False: an id is not valid. */
bool edge_handle_qualify_all(const edge_ctx *ctx, char *const *ids, size_t n, const char *without, char ***out,
                             size_t *n_out);
/* What all edits of a chat share; to has op and what the op needs. NULL: answered with an error. */
edge_request *edge_handle_chat_edit(const edge_ctx *ctx, const char *chat, char *client_msg_id, Mesh__ChatEdit *to);

#endif
