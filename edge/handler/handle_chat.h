/* Helpers shared by the handlers that create and change chats. */
#ifndef EDGE_HANDLE_CHAT_H
#define EDGE_HANDLE_CHAT_H

#include "edge/session/ctx.h"

/* Prefixes the user IDs with the tenant, sorts them and removes duplicates. The fixed order gives a retried request
 * the same encoding as the original. If `without` is not NULL, that user is left out. Returns false if an ID is
 * invalid. */
bool edge_handle_qualify_all(const edge_ctx *ctx, char *const *ids, size_t n, const char *without, char ***out,
                             size_t *n_out);
/* Fills in the common fields of a chat edit and sends it. The caller has set to->op and the fields of that
 * operation. Returns the pending request. Returns NULL if the client got an error, or if the edit was passed to the
 * moderation module, which sends it. */
edge_request *edge_handle_chat_edit(const edge_ctx *ctx, const char *chat, char *client_msg_id, Mesh__ChatEdit *to);

#endif
