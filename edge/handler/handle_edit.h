/* edge/uplink_change.h: client requests that change messages, and who may do what in a chat. The rest is in
 * edge/uplink.h and edge/uplink_chat.h. */
#ifndef EDGE_UPLINK_CHANGE_H
#define EDGE_UPLINK_CHANGE_H

#include "edge/session.h"

void edge_uplink_message_edit(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__MessageEdit *edit);
void edge_uplink_message_delete(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                const Client__MessageDelete *remove);
void edge_uplink_message_react(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                               const Client__MessageReact *react);
void edge_uplink_message_pin(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__MessagePin *pin);
void edge_uplink_chat_role(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                           const Client__ChatRole *role);
void edge_uplink_chat_rules(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                            const Client__ChatRules *rules);

/* ---- shared with edge/uplink.c ---- */
/* What a `send` has besides its text goes into `to`, whose chat is set. NULL: good. Otherwise what is wrong, for the
 * client. */
const char *edge_uplink_more(const mesh_turn *turn, const edge_session *s, const Client__Send *send, Mesh__Send *to);
bool edge_uplink_has_more(const Client__Send *send);

#endif
