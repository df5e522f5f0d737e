/* edge/handler/handle_state.h: client requests that change the user's own state, and the question who has read a
 * message; the rest is in edge/handler/handle_message.h. */
#ifndef EDGE_HANDLE_STATE_H
#define EDGE_HANDLE_STATE_H

#include "edge/session/session.h"

/* Send a StateSet to the user's store; the client gets `done`. */
void edge_handle_state_set(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, Mesh__StateSet *to);

void edge_handle_chat_mute(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                           const Client__ChatMute *mute);
void edge_handle_chat_pin(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__ChatPin *pin);
void edge_handle_chat_archive(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__ChatArchive *archive);
void edge_handle_chat_unread(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ChatUnread *unread);
void edge_handle_draft(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                       const Client__Draft *draft);
void edge_handle_read_all(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_handle_settings(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__Settings *settings);
void edge_handle_who(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Client__Who *who);

#endif
