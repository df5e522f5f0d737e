/* Serves user_chats: a page of a user's chats, ordered by recent activity (store/apply/model/recent_chats.h) or by ID.
 * The router then fetches each chat's summary from the chat's shard. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/chat_walk.h"
#include "store/apply/read/metadata_filter.h"
#include "store/apply/read/read.h"
#include "store/apply/user/inbox/import_order.h"
#include "store/apply/user/state/ended_chats.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/totals.h"
#include "store/apply/user/unread/unread.h"

#define CHATS_LIMIT 100
#define CHATS_DEFAULT 50
/* Limits on the rows read to load one user's chat list. They are needed because an API key's user is exempt from the
 * per-user chat limits. */
#define NEWEST 2000u    /* newest inbox entries searched for recently active chats */
#define ROWS_MAX 100000 /* chat rows, including chats that the user has left or that have ended */

/* Adds a chat to the list, unless it has ended. A partial list omits the chats that the user has left, except
 * for encrypted direct chats. */
static void add(store_user *user, mesh_slice chat, const Store__UserChatRow *row)
{
    char id[MESH_QID_MAX + 1] = "";
    memcpy(id, chat.data, mesh_min(chat.size, MESH_QID_MAX));
    const bool has_ended = store_ended_chats_omits(id, row);
    const bool is_dispensable = row->standing == STORE_STANDING_LEFT && !store_ended_chats_always_lists(id, row);
    if ((has_ended && row->import_seq == 0) || (is_dispensable && store_recent_is_partial(user->recent))) {
        return;
    }
    store_recent_add(user->recent, chat, row->inbox_seq);
    if (row->import_seq != 0) {
        store_recent_add_import(user->recent, row->import_seq, row->import_ms, store_import_order_ms(row) != 0);
    }
    if (has_ended) {
        store_recent_add_ended(user->recent);
    }
}

/* Adds the chats that appear in the user's last NEWEST inbox entries, and sets *from to the inbox_seq just before those
 * entries. */
static mesh_err load_newest(store_fsm *fsm, mesh_arena *arena, store_user *user, uint64_t *from)
{
    store_key key;
    store_key_inbox(&key, user->slot, user->id, user->head - mesh_min(user->head, NEWEST) + 1);
    mesh_err err = MESH_OK;
    *from = user->head;
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && err == MESH_OK) {
        Store__UserChatRow row;
        uint64_t inbox_seq = store_key_number(scan.key);
        *from = mesh_min(*from, inbox_seq - 1);
        const Mesh__Entry *entry = store_scan_unpack(&scan, &mesh__entry__descriptor, arena);
        const char *chat = entry != NULL ? entry->chat : "";
        if (chat[0] == '\0') {
            continue; /* the empty row that store_placeholder_user_wake writes belongs to no chat */
        }
        store_key_user_chat(&key, user->slot, user->id, chat);
        err = store_entry_user_chat(fsm, arena, &key, false, &row);
        if (err == MESH_OK && row.inbox_seq == inbox_seq) {
            add(user, (mesh_slice){ (const uint8_t *)chat, strlen(chat) }, &row);
        }
    }
    return store_scan_close(&scan, err);
}

/* Adds the chats whose last entry has an inbox_seq of at most `upto`, in ID order, until the list is full. */
static mesh_err load_rows(store_fsm *fsm, mesh_arena *arena, store_user *user, uint64_t upto)
{
    store_key prefix;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    size_t rows = 0;
    for (; store_scan_next(&scan) && rows < ROWS_MAX && store_recent_chats(user->recent) < STORE_RECENT_LIST_MAX;
         rows++) {
        const Store__UserChatRow *row = store_scan_unpack(&scan, &store__user_chat_row__descriptor, arena);
        if (row != NULL && row->inbox_seq <= upto && (!row->authored || row->inbox_seq > 0)) {
            add(user, store_key_rest(scan.key, &prefix), row);
        }
    }
    if (scan.valid) {
        store_recent_set_partial(user->recent);
    }
    if (rows >= STORE_RECENT_KEEP_MIN) {
        store_recent_set_costly(user->recent);
    }
    mesh_stats_add(fsm->stats, STORE_M_LIST_ROWS, rows);
    return store_scan_close(&scan, MESH_OK);
}

/* Replaces the list with a partial one. That first gets the chats from the last NEWEST inbox entries, and then other
 * chats in ID order until it is full. */
static mesh_err load_part(store_fsm *fsm, mesh_arena *arena, store_user *user)
{
    uint64_t upto;
    store_recent_drop(&user->recent);
    store_recent_new(store_users_recents(fsm->users), &user->recent);
    store_recent_set_partial(user->recent);
    const mesh_err err = load_newest(fsm, arena, user, &upto);
    return err == MESH_OK ? load_rows(fsm, arena, user, upto) : err;
}

/* Loads the user's chats into a new list. An API key's user has no chat limit, so the chats may not all fit. Usually
 * only the rows show that, because user->chats includes the ended chats. */
mesh_err store_read_load_recent(store_fsm *fsm, mesh_arena *arena, store_user *user)
{
    if (user->recent != NULL) {
        return MESH_OK;
    }
    const bool may_fit =
        user->chats <= ROWS_MAX && user->answered_chats + user->unanswered_chats <= STORE_RECENT_LIST_MAX;
    store_recent_new(store_users_recents(fsm->users), &user->recent);
    mesh_err err = may_fit ? load_rows(fsm, arena, user, UINT64_MAX) : MESH_OK;
    if (err == MESH_OK && (!may_fit || store_recent_is_partial(user->recent))) {
        err = load_part(fsm, arena, user);
    }
    if (err == MESH_OK) {
        store_recent_begin(user->recent);
    } else {
        store_recent_drop(&user->recent);
    }
    return err;
}

/* Fills in the fields that come from the user's row for the chat. Returns false if the row is unreadable. */
static bool fill_ask(store_fsm *fsm, mesh_arena *arena, const store_user *user, Mesh__HeadAsk *chat)
{
    Store__UserChatRow row;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat->chat);
    mesh_err err = store_entry_user_chat(fsm, arena, &key, false, &row);
    chat->own_count = err == MESH_OK ? store_unread_seen(&row, NULL) : 0;
    chat->position = err == MESH_OK ? store_unread_position(&row, NULL) : 0;
    chat->mentions = err == MESH_OK ? store_mentions_count(&row) : 0;
    chat->request = err == MESH_OK && row.request % 2 == 1;
    chat->request_by = row.request_by;
    chat->imported_ms = store_import_order_ms(&row);
    return err == MESH_OK;
}

/* Responds with the user's first chats whose IDs sort after ask->after. The default limit is one. */
static void read_next_chats(store_fsm *fsm, mesh_arena *arena, const Mesh__UserChats *ask, Mesh__Msg *answer)
{
    store_key prefix, key;
    Mesh__UserChatPage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__user_chat_page__init(page);
    store_key_user_chats(&prefix, fsm->slot, ask->user);
    store_key_user_chat(&key, fsm->slot, ask->user, ask->after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&key));
    const size_t limit = mesh_min(mesh_max(ask->limit, 1), CHATS_LIMIT);
    page->chats = mesh_arena_alloc(arena, limit * sizeof *page->chats);
    while (page->n_chats < limit && store_scan_next(&scan)) {
        mesh_slice id = store_key_rest(scan.key, &prefix);
        Mesh__HeadAsk *chat = page->chats[page->n_chats++] = mesh_arena_alloc(arena, sizeof *chat);
        mesh__head_ask__init(chat);
        chat->chat = mesh_arena_alloc(arena, id.size + 1);
        memcpy(chat->chat, id.data, id.size);
        page->has_records = true;
    }
    if (store_scan_close(&scan, MESH_OK) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_USER_CHAT_PAGE;
    answer->user_chat_page = page;
}

/* Responds with the user's rows for the chats that a client has selected. */
static void read_selected(store_fsm *fsm, mesh_arena *arena, const Mesh__UserChats *ask, Mesh__Msg *answer)
{
    store_user *user;
    Mesh__UserChatPage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__user_chat_page__init(page);
    page->selected = true;
    page->chats = mesh_arena_alloc(arena, ask->n_selected * sizeof *page->chats);
    bool ok = store_users_get(fsm->users, ask->user, &user) == MESH_OK;
    for (; ok && page->n_chats < ask->n_selected; page->n_chats++) {
        Mesh__HeadAsk *chat = page->chats[page->n_chats] = mesh_arena_alloc(arena, sizeof *chat);
        mesh__head_ask__init(chat);
        chat->chat = mesh_arena_strdup(arena, ask->selected[page->n_chats]);
        ok = fill_ask(fsm, arena, user, chat);
    }
    if (!ok) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_USER_CHAT_PAGE;
    answer->user_chat_page = page;
}

static mesh_err has_tag(store_fsm *fsm, mesh_arena *arena, const Mesh__UserChats *ask, const char *chat, bool *has)
{
    Mesh__StateItem item;
    store_key key;
    store_key_state(&key, fsm->slot, ask->user, chat);
    mesh_err err = store_state_feed_read(fsm, arena, &key, &item);
    *has = false;
    for (size_t i = 0; err == MESH_OK && item.chat != NULL && i < item.chat->n_tags; i++) {
        *has = *has || strcmp(item.chat->tags[i], ask->filter->tag) == 0;
    }
    return err;
}

/* Checks the chat against the request's filter, using only the rows on the user's shard. Sets *may to false if those
 * rows rule out a match. A chat whose unread count is uncertain passes the `unread` filter. */
static mesh_err may_match(store_fsm *fsm, mesh_arena *arena, const Mesh__UserChats *ask, const char *chat, bool *may)
{
    const Mesh__ChatFilter *filter = ask->filter;
    Store__UserChatRow row;
    store_key key;
    *may = filter->kind == MESH__KIND_FILTER__KIND_ANY ||
           (filter->kind == MESH__KIND_FILTER__KIND_DIRECT) == mesh_id_is_direct(chat);
    /* The tag rules out the most chats, so it is checked before the other rows are read. */
    mesh_err err = *may && filter->tag[0] != '\0' ? has_tag(fsm, arena, ask, chat, may) : MESH_OK;
    if (!*may || err != MESH_OK) {
        return err;
    }
    store_key_user_chat(&key, fsm->slot, ask->user, chat);
    err = store_entry_user_chat(fsm, arena, &key, false, &row);
    *may = err == MESH_OK && !(row.archived ? filter->no_archived : filter->archived);
    if (*may && filter->unread) {
        store_totals_counts counts;
        err = store_totals_count(fsm, arena, fsm->slot, ask->user, chat, &counts);
        *may = err == MESH_OK && (counts.unread > 0 || counts.unsure);
    }
    if (!*may || !store_metadata_filter_is_set(filter->metadata)) {
        return err;
    }
    /* The metadata is last, because a match loads the chat. A former member sees none, and must not pay for it. */
    *may = row.standing != STORE_STANDING_LEFT;
    return *may ? store_metadata_filter_check(fsm, arena, chat, ask->user, filter->metadata, may) : MESH_OK;
}

/* Selects the chats of a page, and sets the page's n_chats, has_more and next_page_token. */
static mesh_err select_all(store_fsm *fsm, mesh_arena *arena, const Mesh__UserChats *ask, store_user *user,
                           size_t limit, store_recent_chat *chats, Mesh__UserChatPage *page)
{
    const size_t max = limit + 1; /* one extra, to detect has_more */
    if (ask->moved_since != 0) {
        const size_t n = store_recent_moved(user->recent, ask->moved_since, ask->after, chats, max);
        page->has_more = n > limit;
        page->n_chats = mesh_min(n, limit);
        return MESH_OK;
    }
    const store_chat_walk walk = store_chat_walk_next(arena, user, ask, max);
    page->has_more = walk.n > limit;
    page->n_chats = mesh_min(walk.n, limit);
    memcpy(chats, walk.chats, page->n_chats * sizeof *chats);
    return page->has_more ? store_chat_walk_token(fsm, arena, &walk, limit - 1, &page->next_page_token) : MESH_OK;
}

/* Like select_all, for a filtered page. Also sets `next`. */
static mesh_err select_filtered(store_fsm *fsm, mesh_arena *arena, const Mesh__UserChats *ask, store_user *user,
                                size_t limit, store_recent_chat *chats, Mesh__UserChatPage *page)
{
    const store_chat_walk walk = store_chat_walk_next(arena, user, ask, STORE_CHAT_WALK_FILTER_SCAN + 1);
    size_t i = 0;
    for (; i < mesh_min(walk.n, STORE_CHAT_WALK_FILTER_SCAN); i++) {
        bool may;
        if (may_match(fsm, arena, ask, walk.chats[i].chat, &may) != MESH_OK) {
            return MESH_CORRUPT;
        }
        if (may && page->n_chats == limit) {
            break;
        }
        if (may) {
            chats[page->n_chats++] = walk.chats[i];
        }
    }
    page->has_more = i < walk.n;
    page->next = page->has_more ? walk.chats[i - 1].inbox_seq : 0;
    return page->has_more ? store_chat_walk_token(fsm, arena, &walk, i - 1, &page->next_page_token) : MESH_OK;
}

void store_read_user_chats(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__UserChats *ask = msg->user_chats;
    if (ask->n_selected > 0) {
        read_selected(fsm, arena, ask, answer);
        return;
    }
    if (ask->by_id) {
        read_next_chats(fsm, arena, ask, answer);
        return;
    }
    size_t limit = mesh_min(ask->limit == 0 ? CHATS_DEFAULT : ask->limit, CHATS_LIMIT);
    store_recent_chat chats[CHATS_LIMIT + 1];
    store_user *user;
    if (store_users_get(fsm->users, ask->user, &user) != MESH_OK ||
        store_read_load_recent(fsm, arena, user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    Mesh__UserChatPage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__user_chat_page__init(page);
    if ((ask->filter == NULL ? select_all : select_filtered)(fsm, arena, ask, user, limit, chats, page) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    page->chats = mesh_arena_alloc(arena, (page->n_chats + 1) * sizeof *page->chats);
    for (size_t i = 0; i < page->n_chats; i++) {
        page->chats[i] = mesh_arena_alloc(arena, sizeof *page->chats[i]);
        mesh__head_ask__init(page->chats[i]);
        page->chats[i]->chat = mesh_arena_strdup(arena, chats[i].chat);
        page->chats[i]->inbox_seq = chats[i].inbox_seq;
        if (!fill_ask(fsm, arena, user, page->chats[i])) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        }
    }
    page->head = user->head;
    page->incomplete = store_recent_is_partial(user->recent);
    store_recent_keep(&user->recent);
    answer->body_case = MESH__MSG__BODY_USER_CHAT_PAGE;
    answer->user_chat_page = page;
}
