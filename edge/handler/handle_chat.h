/* edge/handler/handle_chat.h: client requests that make and change chats; the rest is in edge/handler/handle_message.h.
 */
#ifndef EDGE_HANDLE_CHAT_H
#define EDGE_HANDLE_CHAT_H

#include "edge/session/session.h"

void edge_handle_chat_create(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ChatCreate *create);
void edge_handle_chat_update(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ChatUpdate *update);
void edge_handle_chat_add(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__ChatAdd *add);
void edge_handle_chat_remove(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ChatRemove *remove);
void edge_handle_chat_leave(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                            const Client__ChatLeave *leave);

/* ---- shared with edge/handler/handle_edit.c ---- */
/* Qualify ids, sort them and drop duplicates, so that a repeated request has the same bytes. `without` is left out
 * (NULL: nobody). False: an id is not valid. */
bool edge_handle_qualify_all(const mesh_turn *turn, const edge_session *s, char *const *ids, size_t n,
                             const char *without, char ***out, size_t *n_out);
/* What all edits of a chat share; to has op and what the op needs. NULL: answered with an error. */
edge_request *edge_handle_chat_edit(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                    const char *chat, char *client_msg_id, Mesh__ChatEdit *to);

#endif
