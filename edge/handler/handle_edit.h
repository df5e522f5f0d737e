/* edge/handler/handle_edit.h: client requests that change messages, and who may do what in a chat. The rest is in
 * edge/handler/handle_message.h and edge/handler/handle_chat.h. */
#ifndef EDGE_HANDLE_EDIT_H
#define EDGE_HANDLE_EDIT_H

#include "edge/session/session.h"

void edge_handle_message_edit(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__MessageEdit *edit);
void edge_handle_message_delete(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                const Client__MessageDelete *remove);
void edge_handle_message_react(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                               const Client__MessageReact *react);
void edge_handle_message_pin(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__MessagePin *pin);
void edge_handle_chat_role(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                           const Client__ChatRole *role);
void edge_handle_chat_rules(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                            const Client__ChatRules *rules);

/* ---- shared with edge/handler/handle_message.c ---- */
/* What a `send` has besides its text goes into `to`, whose chat is set. NULL: good. Otherwise what is wrong, for the
 * client. */
const char *edge_handle_more(const mesh_turn *turn, const edge_session *s, const Client__Send *send, Mesh__Send *to);
bool edge_handle_has_more(const Client__Send *send);

#endif
