/* Reads a list of announcements. */
#include "store/apply/common/announcement_list.h"

size_t store_announcement_list_length(ProtobufCBinaryData list)
{
    return list.len / STORE_ANNOUNCEMENT_BYTES;
}

store_announcement store_announcement_list_at(ProtobufCBinaryData list, size_t i)
{
    const uint8_t *item = list.data + i * STORE_ANNOUNCEMENT_BYTES;
    return (store_announcement){ mesh_get_u64be(item), mesh_get_u64be(item + sizeof(uint64_t)) };
}

bool store_announcement_list_valid(ProtobufCBinaryData list)
{
    return list.len % STORE_ANNOUNCEMENT_BYTES == 0 && store_announcement_list_length(list) <= STORE_ANNOUNCEMENTS_MAX;
}

ProtobufCBinaryData store_announcement_list_after(ProtobufCBinaryData list, uint64_t count)
{
    while (store_announcement_list_length(list) > 0 && store_announcement_list_at(list, 0).count <= count) {
        list.data += STORE_ANNOUNCEMENT_BYTES;
        list.len -= STORE_ANNOUNCEMENT_BYTES;
    }
    return list;
}
