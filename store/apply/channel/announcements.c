/* Changes a channel's list of announcements. */
#include "store/apply/channel/announcements.h"

#include <string.h>

void store_announcements_add(mesh_arena *arena, ProtobufCBinaryData *list, const Mesh__Entry *post)
{
    ProtobufCBinaryData kept = store_announcement_list_length(*list) < STORE_ANNOUNCEMENTS_MAX
                                   ? *list
                                   : store_announcement_list_after(*list, store_announcement_list_at(*list, 0).count);
    uint8_t *data = mesh_arena_alloc(arena, kept.len + STORE_ANNOUNCEMENT_BYTES);
    if (kept.len > 0) {
        memcpy(data, kept.data, kept.len);
    }
    mesh_put_u64be(data + kept.len, post->seq);
    mesh_put_u64be(data + kept.len + sizeof(uint64_t), post->count);
    *list = (ProtobufCBinaryData){ kept.len + STORE_ANNOUNCEMENT_BYTES, data };
}

bool store_announcements_remove(mesh_arena *arena, ProtobufCBinaryData *list, uint64_t seq)
{
    for (size_t i = 0; i < store_announcement_list_length(*list); i++) {
        if (store_announcement_list_at(*list, i).seq == seq) {
            size_t at = i * STORE_ANNOUNCEMENT_BYTES, size = list->len - STORE_ANNOUNCEMENT_BYTES;
            uint8_t *data = memcpy(mesh_arena_alloc(arena, list->len), list->data, at);
            memcpy(data + at, list->data + at + STORE_ANNOUNCEMENT_BYTES, size - at);
            *list = (ProtobufCBinaryData){ size, data };
            return true;
        }
    }
    return false;
}
