/* Calculates where the messages of a history are, and the space that they occupy.
 *
 * A message goes cold together with its neighbours in the chat, so the result depends on the length and the pace of the
 * chats. Their lengths are log-normal, their messages are evenly spaced, and new chats start at a constant rate. */
#ifndef SIZE_HISTORY_H
#define SIZE_HISTORY_H

#include "command/size/costs.h"
#include "command/size/input.h"

/* One copy of the data of all shards. */
typedef struct size_history {
    double stored, chats;
    double local, cold;   /* the `stored` messages, by where they are */
    double waiting;       /* local messages that are old enough to be cold */
    double hashes;        /* cold messages that leave a deduplication hash in the stores */
    double blocks;        /* blocks and filter packs in cold storage, each with one row in the stores */
    double indexed;       /* messages whose search filter is in the stores */
    double packed;        /* messages whose search filter is in cold storage */
    double message_bytes; /* of a local message */
    double search_bytes;  /* of the search index, per message */
    double cold_message_bytes;
    double copy_bytes, cold_bytes; /* the totals in the stores and in cold storage */
} size_history;

size_history size_history_of(const size_input *in, const size_costs *costs);

#endif
