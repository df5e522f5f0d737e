/* Reads the unread mentions in a user's row for a chat. They come from two lists, which can overlap: `mentions`, and
 * for a subscriber the channel's announcements (store/apply/channel/announcements.h). */
#ifndef STORE_MENTIONS_H
#define STORE_MENTIONS_H

#include "store/apply/model/fsm_state.h"

bool store_mentions_has_seq(const uint64_t *list, size_t n, uint64_t seq);

/* Returns the number of unread mentions, at most STORE_MENTIONS_MAX. */
uint32_t store_mentions_count(const Store__UserChatRow *row);
bool store_mentions_contain(const Store__UserChatRow *row, uint64_t seq);

/* Replaces the row's announcements with those of `list` that follow the read position `read_count`. */
void store_mentions_set_announcements(mesh_arena *arena, Store__UserChatRow *row, ProtobufCBinaryData list,
                                      uint64_t read_count);

#endif
