/* The format of a list of announcements (store/apply/channel/announcements.h), which a channel sends to the shards of
 * its subscribers. */
#ifndef STORE_ANNOUNCEMENT_LIST_H
#define STORE_ANNOUNCEMENT_LIST_H

#include "store/apply/model/fsm_state.h"

/* Danger: this value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_ANNOUNCEMENTS_MAX 20
#define STORE_ANNOUNCEMENT_BYTES (2 * sizeof(uint64_t))

typedef struct store_announcement {
    uint64_t seq, count; /* of the post */
} store_announcement;

/* A list is stored as bytes: the seq and the count of each post as big-endian numbers, oldest post first. */
bool store_announcement_list_valid(ProtobufCBinaryData list);
size_t store_announcement_list_length(ProtobufCBinaryData list);
store_announcement store_announcement_list_at(ProtobufCBinaryData list, size_t i);
/* Returns the part of the list that follows the read position `count`. It points into `list`. */
ProtobufCBinaryData store_announcement_list_after(ProtobufCBinaryData list, uint64_t count);

#endif
