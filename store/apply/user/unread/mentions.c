/* Combines a user's individual mentions with a channel's announcements. */
#include "store/apply/user/unread/mentions.h"

#include "mesh/base/num.h"
#include "store/apply/common/announcement_list.h"
#include "store/apply/notice/notice.h"

bool store_mentions_has_seq(const uint64_t *list, size_t n, uint64_t seq)
{
    while (n > 0 && list[n - 1] != seq) {
        n--;
    }
    return n > 0;
}

uint32_t store_mentions_count(const Store__UserChatRow *row)
{
    size_t n = row->n_mentions;
    for (size_t i = 0; i < row->n_announcements; i++) {
        n += store_mentions_has_seq(row->mentions, row->n_mentions, row->announcements[i]) ? 0 : 1;
    }
    return (uint32_t)mesh_min(n, STORE_MENTIONS_MAX);
}

bool store_mentions_contain(const Store__UserChatRow *row, uint64_t seq)
{
    return store_mentions_has_seq(row->mentions, row->n_mentions, seq) ||
           store_mentions_has_seq(row->announcements, row->n_announcements, seq);
}

void store_mentions_set_announcements(mesh_arena *arena, Store__UserChatRow *row, ProtobufCBinaryData list,
                                      uint64_t read_count)
{
    ProtobufCBinaryData unread = store_announcement_list_after(list, read_count);
    row->n_announcements = store_announcement_list_length(unread);
    row->announcements = mesh_arena_alloc(arena, (row->n_announcements + 1) * sizeof *row->announcements);
    for (size_t i = 0; i < row->n_announcements; i++) {
        row->announcements[i] = store_announcement_list_at(unread, i).seq;
    }
}
