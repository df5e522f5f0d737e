/* edge/handler/handle_users.h: requests about other people: whom the user blocks, what they answer to
 * strangers, and reports to the operator. */
#ifndef EDGE_HANDLE_USERS_H
#define EDGE_HANDLE_USERS_H

#include "edge/session/session.h"

void edge_handle_block(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                       const Client__Block *block);
void edge_handle_blocks(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                        const Client__Blocks *blocks);
void edge_handle_chat_answer(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ChatAnswer *answer);
void edge_handle_report(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                        const Client__Report *report);
void edge_handle_card_set(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__CardSet *card);
void edge_handle_card(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Client__Card *card);
/* The user may look up one more person today. */
void edge_handle_card_allowed(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__Card *card);
/* What is wrong with it, for the client; NULL: nothing. */
const char *edge_handle_wrong_card(const edge_core *core, const Client__CardSet *card);

/* Who of an address book is here? First the user's store counts the ids, up to `edge.lookups` a day; then the stores of
 * those people are asked, one shard after the other. */
void edge_handle_cards(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                       const Client__Cards *cards);
void edge_handle_cards_allowed(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                               const Client__Cards *cards);
void edge_handle_cards_found(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Mesh__Cards *found);

#endif
