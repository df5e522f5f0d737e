/* Helpers shared by the handlers that create and change chats. */
#ifndef EDGE_HANDLE_CHAT_H
#define EDGE_HANDLE_CHAT_H

#include "edge/session/ctx.h"

/* Prefixes the user IDs with the tenant, sorts them and removes duplicates, so that a retried request has the same
 * encoding. Omits the ID `without`, unless that is NULL. Returns false if an ID is invalid. */
bool edge_handle_qualify_all(const edge_ctx *ctx, char *const *ids, size_t n, const char *without, char ***out,
                             size_t *n_out);
/* Completes and sends a chat edit. The caller has set to->op and the fields of that operation. Returns the pending
 * request, or NULL if the client got an error or the edit was passed to moderation. */
edge_request *edge_handle_chat_edit(const edge_ctx *ctx, const char *chat, char *client_msg_id, Mesh__ChatEdit *to);

#endif
