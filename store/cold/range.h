/* Finds the ranges of a slot's entries that are worth a block, and of its search filters that are worth a pack.
 * The rules on which correctness depends are in store/apply/chat/messages/cold_select.h; this module adds those about
 * age, size, retention and webhooks. */
#ifndef STORE_COLD_RANGE_H
#define STORE_COLD_RANGE_H

#include "store/apply/chat/messages/cold_select.h"
#include "store/cold/visit.h"

/* The daily pass waits for a full block, which ends where a block of the search index does. STORE_COLD_RANGE_MIN
 * entries suffice if the range ends at an entry that stays local, or once its first entry is STORE_COLD_RANGE_WAIT_DAYS
 * old. */
#define STORE_COLD_RANGE_MIN 16
#define STORE_COLD_RANGE_WAIT_DAYS 90
/* It waits for a full pack too, until the entries of the first filter are this old. */
#define STORE_COLD_RANGE_PACK_WAIT_DAYS 180
/* Most chats have a few old entries that fill no block, and reading those of every chat would take longer than a day.
 * The daily pass does that, and writes packs, once in this many days for each slot. On the other days it reads only the
 * chats that have filled a new block (store/apply/cold/cold_due.h). */
#define STORE_COLD_RANGE_ALL_DAYS 7

typedef struct store_cold_range {
    char chat[MESH_QID_MAX + 1];
    uint64_t first, last;
    uint64_t head_seq; /* the chat's head when the range was found */
} store_cold_range;

typedef struct store_cold_finder {
    store_cold_range range;
    bool done; /* the slot has no more ranges */
    /* private, except for `arena` */
    bool is_last_chat;
    uint64_t next;        /* where the search for blocks continues in range.chat; 0 at its end */
    uint64_t next_filter; /* likewise for packs, which follow */
    uint64_t cold_seq;    /* of that chat, once the blocks that were found are offloaded */
    store_cold_kept kept; /* of that chat; empty until needed */
    mesh_arena *arena;    /* holds `kept`; the caller creates and destroys it */
} store_cold_finder;

/* Examines at most one block's worth of rows. Returns true if they gave a block or a pack, which is then finder->range,
 * with its plaintext in cx->plain. */
bool store_cold_range_find(store_cold_visit *v, store_cold_finder *finder);

#endif
