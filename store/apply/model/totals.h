/* In-memory sums of users' unread counts. They make the cost of an `unread` request independent of the number of chats.
 *
 * The sums are not persisted, so a message writes no additional row and old data needs no conversion. The first request
 * of a user reads all of the user's chats (store/apply/read/read_unread.c). From then on, each write of a 'u' or 'k'
 * row marks its chat as stale, and a request recomputes only the stale chats. A user's sums can be dropped at any time.
 */
#ifndef STORE_TOTALS_H
#define STORE_TOTALS_H

#include "store/kv/key.h"

#define STORE_TOTALS_STALE_MAX 2000   /* a user's sums are dropped when more chats than this are stale */
#define STORE_TOTALS_ITEMS_MAX 400000 /* users, unread chats and stale chats together */

typedef struct store_totals store_totals; /* the sums of all users of a store */

typedef struct store_totals_counts {
    uint64_t unread, mentions;
    bool unsure; /* the counts are estimates, because only the chat's shard knows the exact values */
} store_totals_counts;

typedef struct store_totals_sums {
    uint64_t unread, mentions, chats;
    size_t unsure;                /* number of unsure chats */
    size_t rows;                  /* number of the user's chats loaded so far */
    bool loaded;                  /* loading has ended */
    char after[MESH_QID_MAX + 1]; /* the last chat loaded */
} store_totals_sums;

store_totals *store_totals_new(const mesh_hash_key *hash_key);
void store_totals_destroy(store_totals **totals_p);
/* Call for each write of a row in table 'u' or 'k'. */
void store_totals_row_changed(store_totals *totals, const store_key *key);
void store_totals_evict_slot(store_totals *totals, mesh_slot slot);

/* Returns the user's sums, which start empty. Evicts the least recently read sums if the cache is nearly full. The
 * result is valid until the next call of this function or of one above. */
store_totals_sums *store_totals_get(store_totals *totals, mesh_slot slot, const char *user);
/* Replaces one chat's part of the sums. The chat is no longer stale. */
void store_totals_set(store_totals *totals, store_totals_sums *sums, const char *chat, store_totals_counts counts);
/* Returns a stale chat, or NULL if there is none. The ID is valid until store_totals_set. */
const char *store_totals_stale(const store_totals_sums *sums);
/* Copies the sums to *rest, without the first `max` unsure chats. Stores the IDs of those chats in `chats`, and returns
 * their number. The IDs are valid until the sums change. No chat may be stale. */
size_t store_totals_split(const store_totals_sums *sums, store_totals_sums *rest, const char **chats, size_t max);

#endif
