/* store/apply/model/recent_chats.h: a user's chats in the order of their last inbox entry, in memory.
 *
 * The rows of a user's chats are ordered by chat, so a page of the newest ones takes all of them. The first page reads
 * them into a list, which store/apply/user/apply_inbox.c then keeps in order. So a further page costs its own length,
 * and a message to a user whose list nobody reads costs nothing. There is no row for it: the list can be dropped at any
 * time, and is read again when it is needed. */
#ifndef STORE_RECENT_CHATS_H
#define STORE_RECENT_CHATS_H

#include "mesh/buf.h"

/* Chats of one list. People have fewer (store/apply/model/user.h), but for some that were on their way when the user
 * reached a limit. An app may have more: its list has a part of them. */
#define STORE_RECENT_LIST_MAX 17000
#define STORE_RECENT_KEEP_MIN 100 /* shorter lists are read again each time: that costs little */
#define STORE_RECENT_CHATS_MAX                                                                                         \
    500000 /* chats of all lists in memory; the list that was not read longest goes first                              \
            */

typedef struct store_recents store_recents; /* all lists of a store */
typedef struct store_recent store_recent;   /* of one user */

typedef struct store_recent_chat {
    const char *chat;   /* borrowed until the list changes */
    uint64_t inbox_seq; /* of the chat's last entry in the inbox */
    uint64_t own_count; /* at the user's own last entry */
} store_recent_chat;

store_recents *store_recents_new(void);
void store_recents_destroy(store_recents **all_p);    /* there must be no list any more */
size_t store_recents_chats(const store_recents *all); /* in all lists; for tests */

/* A new list. *recent_p is where its user keeps it: it becomes NULL when the list is dropped. */
void store_recent_new(store_recents *all, store_recent **recent_p);
void store_recent_drop(store_recent **recent_p); /* NULL: nothing to do */
void store_recent_part(store_recent *recent);    /* it does not get all of the user's chats */
size_t store_recent_chats(const store_recent *recent);
/* Add a chat while the list is read from the rows, in any order. Then call store_recent_begin, once. */
void store_recent_add(store_recent *recent, mesh_slice chat, uint64_t inbox_seq, uint64_t own_count);
void store_recent_begin(store_recent *recent);
/* The chat has a new last entry. from: inbox_seq of the one before, 0: the chat is new. */
void store_recent_move(store_recent **recent_p, const char *chat, uint64_t from, uint64_t to, uint64_t own_count);
/* The newest `max` chats whose inbox_seq is below `before` (0: all), newest first. Returns how many there are. */
size_t store_recent_page(store_recent *recent, uint64_t before, store_recent_chat *page, size_t max);
/* After a page was used: drop the list if it is short, or others if there are too many. */
void store_recent_keep(store_recent **recent_p);

#endif
