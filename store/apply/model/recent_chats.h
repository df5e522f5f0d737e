/* In-memory index of a user's chats, ordered by their last inbox entry. It serves pagination of the chat list.
 *
 * A user's chat rows are sorted by chat ID, so finding the most recent chats requires reading all of them. The first
 * page request reads them into a list, which store/apply/user/apply_inbox.c then keeps sorted. The cost of a later
 * page depends only on the page size. Delivering to a user whose list is not loaded takes no extra work. The list is
 * not persisted: it can be dropped at any time and is rebuilt on demand.
 *
 * Chats that contain only imported messages come last, ordered by the time of their last message. Clients sort and
 * paginate by inbox_seq, so the list reports adjusted inbox_seqs. With N imported chats, the numbers 1 to N are
 * reserved for those chats. The other chats shift up to make room: a chat's inbox_seq grows by one for each import that
 * began after that chat's last entry. For example, if chats A, B and C have inbox_seq 1, 2 and 3, and B was imported,
 * the list reports B = 1, A = 2 and C = 3.
 *
 * When an imported chat gets a regular message, its reserved number stays unused. The numbering therefore changes
 * only during an import, and other traffic moves only the chat that it belongs to. A page token
 * (mesh/msg/page_token.h) stays valid during an import too.
 *
 * For a walk (store/apply/read/chat_walk.h), a list can keep the places that chats have left. It then shows the order
 * of an earlier time, for at least twice as many moves as it has chats, plus STORE_RECENT_HISTORY_MIN. */
#ifndef STORE_RECENT_CHATS_H
#define STORE_RECENT_CHATS_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/msg/page_token.h"

/* Maximum chats per list. Regular users stay below it because of the limits in store/apply/model/user.h, even if
 * concurrent requests exceed those limits slightly. An API key's user may have more chats, and then gets a partial
 * list. */
#define STORE_RECENT_LIST_MAX 17000
#define STORE_RECENT_KEEP_MIN 100 /* minimum length of a cached list; shorter ones are cheap to rebuild */
#define STORE_RECENT_HISTORY_MIN 200
/* Maximum chats in all lists together. The least recently read list is evicted first. */
#define STORE_RECENT_CHATS_MAX 500000

typedef struct store_recents store_recents; /* all lists of a store */
typedef struct store_recent store_recent;   /* the list of one user */

typedef struct store_recent_chat {
    const char *chat; /* valid until the list changes */
    /* The sort key: the inbox position of the chat's last entry. If the user has chats with imported history, the value
     * is adjusted so that those chats are listed last. See the top of this file. */
    uint64_t inbox_seq;
    bool only_imported;
    uint64_t position; /* the inbox position without that adjustment */
} store_recent_chat;

store_recents *store_recents_new(void);
void store_recents_destroy(store_recents **all_p);    /* all lists must have been dropped */
size_t store_recents_chats(const store_recents *all); /* total over all lists; for tests */

/* Creates a list and stores it in *recent_p, which is set to NULL when the list is dropped. */
void store_recent_new(store_recents *all, store_recent **recent_p);
void store_recent_drop(store_recent **recent_p);     /* does nothing if *recent_p is NULL */
void store_recent_set_partial(store_recent *recent); /* marks the list as holding only some of the user's chats */
bool store_recent_is_partial(const store_recent *recent);
size_t store_recent_chats(const store_recent *recent);
/* Adds a chat while the list is being loaded from the rows, in any order. Call store_recent_begin once afterwards. */
void store_recent_add(store_recent *recent, mesh_slice chat, uint64_t inbox_seq);
/* Marks the chat from the last store_recent_add call as having imported history. import_seq and import_ms are from the
 * chat's UserChatRow. `only_imported` is false once the chat has a regular message. */
void store_recent_add_import(store_recent *recent, uint64_t import_seq, uint64_t import_ms, bool only_imported);
/* Marks the chat from the last store_recent_add call as ended. Only an ended chat with imported history needs to be
 * added at all, because it keeps its share of the numbering. */
void store_recent_add_ended(store_recent *recent);
void store_recent_set_costly(store_recent *recent); /* keeps the list cached even if it is short */
void store_recent_begin(store_recent *recent);
/* Removes a chat that has ended (store/apply/user/state/ended_chats.h), if it is listed. inbox_seq is that of its last
 * entry.
 */
void store_recent_remove(store_recent **recent_p, const char *chat, uint64_t inbox_seq);
/* Moves a chat to the newest end of the list. `from` and `to` are the old and new inbox_seq of the chat's last entry;
 * `from` is 0 for an unlisted chat. If the chat has only imported messages, the caller must drop the list instead. */
void store_recent_move(store_recent **recent_p, const char *chat, uint64_t from, uint64_t to);
/* Converts a page token to the `before` that it stands for in the current numbering. */
uint64_t store_recent_before(const store_recent *recent, mesh_page_token token);
/* Fills `page` with up to `max` chats whose inbox_seq is below `before` (0 for no bound), newest first. Returns their
 * number. */
size_t store_recent_page(store_recent *recent, uint64_t before, store_recent_chat *page, size_t max);
/* Keeps the list's history from now on, unless it does so already. `head` is the inbox's last position. */
void store_recent_keep_history(store_recent *recent, uint64_t head);
/* Returns true if the list has its history since the inbox's last position was `head`. */
bool store_recent_has_history(const store_recent *recent, uint64_t head);
/* Like store_recent_page, for the list as it was then. Without that history, it omits the chats that have moved. */
size_t store_recent_page_at(store_recent *recent, uint64_t head, uint64_t before, store_recent_chat *page, size_t max);
/* Like store_recent_page, for the chats whose position is above `since` and whose ID sorts after `after`, in ID
 * order. */
size_t store_recent_moved(const store_recent *recent, uint64_t since, const char *after, store_recent_chat *page,
                          size_t max);
/* Call after using a page. Drops this user's list if it is cheap to rebuild and keeps no history.
 * Then evicts the least recently read lists until all lists together hold at most STORE_RECENT_CHATS_MAX chats. */
void store_recent_keep(store_recent **recent_p);

#endif
