/* edge/uplink_state.h: client requests that change the user's own state, and the question who has read a message; the
 * rest is in edge/uplink.h. */
#ifndef EDGE_UPLINK_STATE_H
#define EDGE_UPLINK_STATE_H

#include "edge/session.h"

/* Send a StateSet to the user's store; the client gets `done`. */
void edge_uplink_state_set(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, Mesh__StateSet *to);

void edge_uplink_chat_mute(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                           const Client__ChatMute *mute);
void edge_uplink_chat_pin(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__ChatPin *pin);
void edge_uplink_chat_archive(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__ChatArchive *archive);
void edge_uplink_chat_unread(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ChatUnread *unread);
void edge_uplink_draft(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                       const Client__Draft *draft);
void edge_uplink_read_all(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_uplink_settings(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__Settings *settings);
void edge_uplink_who(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Client__Who *who);

#endif
