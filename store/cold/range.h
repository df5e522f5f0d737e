/* Finds the ranges of a slot's entries that are worth a block. The rules on which correctness depends are in
 * store/apply/chat/cold_select.h; this module adds those about age, size, retention and webhooks. */
#ifndef STORE_COLD_RANGE_H
#define STORE_COLD_RANGE_H

#include "store/apply/chat/cold_select.h"
#include "store/cold/visit.h"

/* The daily pass waits for a full block. STORE_COLD_RANGE_MIN entries suffice if the range ends at an entry that stays
 * local, or once its first entry is STORE_COLD_RANGE_WAIT_DAYS old. */
#define STORE_COLD_RANGE_MIN 16
#define STORE_COLD_RANGE_WAIT_DAYS 365

typedef struct store_cold_range {
    char chat[MESH_QID_MAX + 1];
    uint64_t first, last;
    uint64_t head_seq; /* the chat's head when the range was found */
} store_cold_range;

typedef struct store_cold_finder {
    store_cold_range range;
    bool done;            /* the slot has no more chats */
    uint64_t next;        /* where the search continues in range.chat; 0 to go on to the next chat */
    store_cold_kept kept; /* of that chat; empty until needed */
    mesh_arena *arena;    /* holds `kept`; the caller creates and destroys it */
} store_cold_finder;

/* Examines at most one block's worth of entries. Returns true if they gave a block, which is then finder->range, with
 * its plaintext in cx->plain. */
bool store_cold_range_find(store_cold_visit *v, store_cold_finder *finder);

#endif
