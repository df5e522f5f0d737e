/* Caches each user's unread totals, and the per-chat counts that they are the sum of. */
#include "store/apply/model/totals.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "mesh/alloc.h"
#include "mesh/table.h"

typedef enum item_list { SURE, UNSURE, STALE, LISTS } item_list;

typedef struct chat_item {
    TAILQ_ENTRY(chat_item) link;
    item_list list;
    store_totals_counts counts;
    char chat[];
} chat_item;

typedef struct user_item {
    /* must be the first field: callers hold a pointer to it, which is cast back to the user_item */
    store_totals_sums sums;
    mesh_table *chats; /* NULL until the first chat is added */
    TAILQ_HEAD(chat_list, chat_item) lists[LISTS];
    size_t n_stale;
    mesh_slot slot;
    char id[];
} user_item;

struct store_totals {
    const mesh_hash_key *hash_key;
    mesh_table *users; /* least recently read first */
    size_t items;
    /* Number of cached users in each slot. A write to a slot without any skips the hash lookup. */
    uint32_t in_slot[MESH_SLOTS];
};

store_totals *store_totals_new(const mesh_hash_key *hash_key)
{
    store_totals *totals = mesh_alloc(sizeof *totals);
    totals->hash_key = hash_key;
    totals->users = mesh_table_new(hash_key);
    return totals;
}

/* Frees a user that is no longer in the table. */
static void free_user(store_totals *totals, user_item *user)
{
    for (chat_item *item; user->chats != NULL && (item = mesh_table_take(user->chats)) != NULL; totals->items--) {
        free(item);
    }
    mesh_table_destroy(&user->chats);
    totals->in_slot[user->slot]--;
    totals->items--;
    free(user);
}

void store_totals_destroy(store_totals **totals_p)
{
    store_totals *totals = *totals_p;
    if (totals == NULL) {
        return;
    }
    for (user_item *user; (user = mesh_table_take(totals->users)) != NULL;) {
        free_user(totals, user);
    }
    mesh_table_destroy(&totals->users);
    free(totals);
    *totals_p = NULL;
}

void store_totals_evict_slot(store_totals *totals, mesh_slot slot)
{
    for (user_item *user = mesh_table_first(totals->users); user != NULL && totals->in_slot[slot] > 0;
         user = mesh_table_next(totals->users)) {
        if (user->slot == slot) {
            free_user(totals, mesh_table_remove(totals->users, mesh_table_str(user->id)));
        }
    }
}

static chat_item *find_chat(const user_item *user, mesh_slice chat)
{
    return user->chats != NULL ? mesh_table_get(user->chats, chat) : NULL;
}

/* Adds an item that is in no list yet. */
static chat_item *add_chat(store_totals *totals, user_item *user, mesh_slice chat)
{
    chat_item *item = mesh_alloc(sizeof *item + chat.size + 1);
    memcpy(item->chat, chat.data, chat.size);
    user->chats = user->chats != NULL ? user->chats : mesh_table_new(totals->hash_key);
    mesh_table_put(user->chats, mesh_table_str(item->chat), item);
    totals->items++;
    return item;
}

static void subtract(store_totals_sums *sums, store_totals_counts counts)
{
    sums->unread -= counts.unread;
    sums->mentions -= counts.mentions;
    sums->chats -= counts.unread > 0;
    sums->unsure -= counts.unsure;
}

static void unlink_chat(user_item *user, chat_item *item)
{
    TAILQ_REMOVE(&user->lists[item->list], item, link);
    user->n_stale -= item->list == STALE;
    subtract(&user->sums, item->counts);
}

static void link_chat(user_item *user, chat_item *item, item_list list, store_totals_counts counts)
{
    item->list = list;
    item->counts = counts;
    TAILQ_INSERT_TAIL(&user->lists[list], item, link);
    user->n_stale += list == STALE;
    user->sums.unread += counts.unread;
    user->sums.mentions += counts.mentions;
    user->sums.chats += counts.unread > 0;
    user->sums.unsure += counts.unsure;
}

void store_totals_row_changed(store_totals *totals, const store_key *key)
{
    if (key->size <= STORE_KEY_SLOT || totals->in_slot[(key->data[1] << 8 | key->data[2]) % MESH_SLOTS] == 0) {
        return;
    }
    const uint8_t *ids = key->data + STORE_KEY_SLOT; /* user, NUL, chat */
    size_t size = key->size - STORE_KEY_SLOT;
    mesh_slice id = { ids, strnlen((const char *)ids, size) };
    user_item *user = id.size < size ? mesh_table_get(totals->users, id) : NULL;
    if (user == NULL) {
        return;
    }
    if (user->n_stale >= STORE_TOTALS_STALE_MAX || totals->items >= STORE_TOTALS_ITEMS_MAX) {
        free_user(totals, mesh_table_remove(totals->users, id));
        return;
    }
    mesh_slice chat = { ids + id.size + 1, strnlen((const char *)ids + id.size + 1, size - id.size - 1) };
    chat_item *item = find_chat(user, chat);
    if (item != NULL) {
        unlink_chat(user, item);
    }
    link_chat(user, item != NULL ? item : add_chat(totals, user, chat), STALE, (store_totals_counts){ 0 });
}

store_totals_sums *store_totals_get(store_totals *totals, mesh_slot slot, const char *id)
{
    user_item *user = mesh_table_touch(totals->users, mesh_table_str(id));
    if (user == NULL) {
        user = mesh_alloc(sizeof *user + strlen(id) + 1);
        memcpy(user->id, id, strlen(id));
        user->slot = slot;
        for (size_t i = 0; i < LISTS; i++) {
            TAILQ_INIT(&user->lists[i]);
        }
        mesh_table_put(totals->users, mesh_table_str(user->id), user);
        totals->in_slot[slot]++;
        totals->items++;
    }
    /* Evict users until the cache is at most three quarters full. The rest is reserved for the items that later
     * writes add when they mark chats as stale. */
    while (totals->items > STORE_TOTALS_ITEMS_MAX - STORE_TOTALS_ITEMS_MAX / 4 && mesh_table_size(totals->users) > 1) {
        free_user(totals, mesh_table_take(totals->users));
    }
    return &user->sums;
}

void store_totals_set(store_totals *totals, store_totals_sums *sums, const char *chat, store_totals_counts counts)
{
    user_item *user = (user_item *)sums;
    chat_item *item = find_chat(user, mesh_table_str(chat));
    if (item != NULL) {
        unlink_chat(user, item);
    }
    if (counts.unread > 0 || counts.unsure) {
        item = item != NULL ? item : add_chat(totals, user, mesh_table_str(chat));
        link_chat(user, item, counts.unsure ? UNSURE : SURE, counts);
    } else if (item != NULL) {
        free(mesh_table_remove(user->chats, mesh_table_str(item->chat)));
        totals->items--;
    }
}

const char *store_totals_stale(const store_totals_sums *sums)
{
    const chat_item *item = TAILQ_FIRST(&((const user_item *)sums)->lists[STALE]);
    return item != NULL ? item->chat : NULL;
}

size_t store_totals_split(const store_totals_sums *sums, store_totals_sums *rest, const char **chats, size_t max)
{
    size_t n = 0;
    *rest = *sums;
    for (const chat_item *item = TAILQ_FIRST(&((const user_item *)sums)->lists[UNSURE]); item != NULL && n < max;
         item = TAILQ_NEXT(item, link)) {
        subtract(rest, item->counts);
        chats[n++] = item->chat;
    }
    return n;
}
