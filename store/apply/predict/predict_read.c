/* Mirrors the handlers in store/apply/read/. */
#include "store/apply/predict/predict_read.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/chat_list.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/common/names.h"
#include "store/apply/predict/predict_account.h"
#include "store/apply/predict/predict_member.h"
#include "store/apply/read/chat_walk.h"
#include "store/apply/read/metadata_filter.h"
#include "store/apply/read/read.h"
#include "store/apply/read/read_delivery.h"
#include "store/apply/read/read_records.h"
#include "store/apply/read/search_criteria.h"
#include "store/apply/read/search_skipper.h"

#define COLD_INDEX_ROWS 32 /* about one LevelDB block, which holds the whole cold index of most chats */
#define STATE_LOOKUPS 16   /* for more changed state rows, one scan of all is cheaper */

typedef struct reader { /* a user who reads a chat */
    store_prediction *p;
    const store_chat *chat;
    const char *user;
} reader;

static store_kv_probe_kind direction(bool up)
{
    return up ? STORE_KV_FORWARD : STORE_KV_BACKWARD;
}

static bool seek(store_scan *scan, const store_key *key, bool up)
{
    return up ? store_scan_seek(scan, store_key_slice(key)) : store_scan_seek_back(scan, store_key_slice(key));
}

static bool step(store_scan *scan, bool up)
{
    return up ? store_scan_next(scan) : store_scan_prev(scan);
}

static uint64_t page_rows(uint32_t limit, uint64_t fallback)
{
    return mesh_min(limit != 0 ? limit : fallback, STORE_PAGE_ROWS);
}

/* ---- entries ---- */

static void named_users(const reader *r, const Mesh__Entry *entry)
{
    for (size_t i = 0; i < mesh_min(entry->n_users, STORE_NAMED_USERS); i++) {
        const store_member *member = store_chat_member(r->chat, entry->users[i]);
        if (member == NULL || member->name == NULL) {
            store_predict_member_profile(r->p, entry->users[i], true);
        }
    }
}

/* The rows that complete an entry: names, reactions, and the message that it quotes or edits unless that is `warm`. */
static void details(const reader *r, const Mesh__Entry *entry, uint64_t seq, store_span warm)
{
    store_key key;
    if (entry == NULL) {
        return;
    }
    named_users(r, entry);
    if (entry->noted) {
        store_key_note(&key, r->chat->slot, r->chat->id, seq);
        store_prediction_row(r->p, &key);
        store_key_own_note(&key, r->chat->slot, r->chat->id, seq, store_prediction_fits(r->user) ? r->user : "");
        store_prediction_row(r->p, &key);
    }
    uint64_t target = entry->quote != NULL ? entry->quote->seq : 0;
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED) {
        target = entry->ref_seq;
    }
    if (target != 0 && (target < warm.from || target > warm.to)) {
        store_prediction_entries(r->p, r->chat, target, 1);
    }
}

/* Covers a scan of up to n entries from seq on. Returns the entries that are above cold storage, once they are warm,
 * and otherwise a span whose `to` is 0. */
static store_span scan_entries(const reader *r, uint64_t seq, bool up, uint64_t n)
{
    const store_chat *chat = r->chat;
    store_key key;
    seq = mesh_max(mesh_min(seq, chat->head_seq), chat->expired_seq + 1);
    store_span span = { seq, mesh_min(seq + n - 1, chat->head_seq) };
    if (!up) {
        span = (store_span){ mesh_max(seq - mesh_min(seq, n), chat->expired_seq) + 1, seq };
    }
    if (span.from <= chat->cold_seq) {
        store_key_cold_block(&key, chat->slot, chat->id, mesh_min(span.to, chat->cold_seq));
        store_prediction_scan(r->p, &key, STORE_KV_BACKWARD, n / STORE_SEARCH_INDEX_ENTRIES + 2);
        span.from = chat->cold_seq + 1;
    }
    if (span.from > span.to) {
        return (store_span){ 0 };
    }
    store_key_entry(&key, chat->slot, chat->id, up ? span.from : span.to);
    const bool is_warm = store_prediction_scan(r->p, &key, direction(up), span.to - span.from + 1);
    return store_prediction_await(r->p, is_warm) ? span : (store_span){ 0 };
}

static void page(const reader *r, uint64_t seq, bool up, uint64_t n)
{
    const store_span span = scan_entries(r, seq, up, n);
    if (span.to == 0) {
        return;
    }
    store_key key;
    store_key_entries(&key, r->chat->slot, r->chat->id);
    store_scan scan = store_scan_prefix(r->p->fsm->kv, &key);
    store_key_entry(&key, r->chat->slot, r->chat->id, up ? span.from : span.to);
    bool found = seek(&scan, &key, up);
    for (uint64_t left = span.to - span.from, bytes = 0; found && bytes < STORE_PAGE_BYTES; left--) {
        bytes += scan.value.size;
        details(r, store_scan_unpack(&scan, &mesh__entry__descriptor, r->p->arena), store_key_number(scan.key), span);
        found = left > 0 && step(&scan, up); /* the row after the span may not be warm */
    }
    (void)!store_scan_close(&scan, MESH_OK);
}

/* A thread's entries are far apart, so the handler seeks each of them. */
static void thread_entry(const reader *r, uint64_t seq, bool up)
{
    store_key key;
    if (scan_entries(r, seq, up, 1).to == seq) {
        store_key_entry(&key, r->chat->slot, r->chat->id, seq);
        details(r, store_prediction_read(r->p, &key, &mesh__entry__descriptor), seq, (store_span){ 0 });
    }
}

static void thread_page(const reader *r, uint64_t root, uint64_t seq, bool up, uint64_t n)
{
    store_key prefix, from;
    thread_entry(r, root, up);
    store_key_replies(&prefix, r->chat->slot, r->chat->id, root);
    store_key_reply(&from, r->chat->slot, r->chat->id, root, seq);
    if (!store_prediction_await(r->p, store_prediction_scan(r->p, &from, direction(up), n + 1))) {
        return;
    }
    store_scan scan = store_scan_prefix(r->p->fsm->kv, &prefix);
    bool found = seek(&scan, &from, up);
    for (; found && n > 0; n--) {
        thread_entry(r, store_key_number(scan.key), up);
        found = step(&scan, up);
    }
    (void)!store_scan_close(&scan, MESH_OK);
}

/* The filters below `seq`, and the first entries that they do not rule out. */
static void search_blocks(const reader *r, const store_search_text *text, const Mesh__SearchCriteria *criteria,
                          uint64_t seq)
{
    store_key key;
    store_key_search_filter(&key, r->chat->slot, r->chat->id, store_search_index_block_of(seq));
    bool is_warm = store_prediction_scan(r->p, &key, STORE_KV_BACKWARD, STORE_SEARCH_BLOCKS + 2);
    if (r->chat->packed_seq != 0) {
        store_key_cold_block(&key, r->chat->slot, r->chat->id, store_cold_pack_number(seq));
        is_warm &= store_prediction_scan(r->p, &key, STORE_KV_BACKWARD, STORE_COLD_MISS_AHEAD + 2);
    }
    if (!store_prediction_await(r->p, is_warm)) {
        return;
    }
    store_search_skipper skipper = store_search_skipper_open(r->p->fsm, r->chat, text, criteria);
    uint64_t left = STORE_SEARCH_ENTRIES;
    for (size_t skipped = 0; seq > r->chat->expired_seq && left > 0 && skipped < STORE_SEARCH_BLOCKS;) {
        const uint64_t first = store_search_index_block_of(seq), n = mesh_min(seq - first + 1, left);
        if (store_search_skipper_test(&skipper, first) == STORE_SEARCH_EXCLUDED) {
            skipped++;
        } else {
            page(r, seq, false, n);
            left -= n;
        }
        seq = first - 1;
    }
    (void)!store_search_skipper_close(&skipper, MESH_OK);
}

static void search(const reader *r, const Mesh__History *ask, uint64_t seq)
{
    store_search_text text;
    if (store_search_criteria_parse(ask, &text) && seq > 0) {
        search_blocks(r, &text, ask->criteria, seq);
    }
    store_search_text_fini(&text);
}

static void history_page(const reader *r, uint64_t thread, uint64_t seq, bool up, uint64_t n)
{
    if (thread != 0) {
        thread_page(r, thread, seq, up, n);
    } else {
        page(r, seq, up, n + 1); /* the filters `messages_only` and `main` look one entry further */
    }
}

void store_predict_read_history(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__History *ask = msg->history;
    const reader r = { p, store_prediction_chat(p, ask->chat), ask->user };
    if (r.chat == NULL) {
        return;
    }
    const uint64_t head = r.chat->head_seq, n = page_rows(ask->limit, STORE_HISTORY_ROWS);
    const uint64_t last = mesh_min(ask->before > 0 ? ask->before - 1 : head, head);
    if (store_search_criteria_is_search(ask)) {
        search(&r, ask, ask->prefetch ? mesh_min(last, r.chat->cold_seq) : last);
    } else if (ask->after > 0 || ask->from_start) {
        history_page(&r, ask->thread, mesh_min(ask->after, head) + 1, true, n);
    } else if (ask->around > 0 && ask->before == 0) {
        history_page(&r, ask->thread, mesh_min(ask->around, head), false, (n + 1) / 2);
        history_page(&r, ask->thread, mesh_min(ask->around, head) + 1, true, n);
    } else {
        history_page(&r, ask->thread, last, false, n);
    }
}

/* ---- other reads of a chat ---- */

static void preview(const reader *r, uint64_t seq)
{
    details(r, store_prediction_entry(r->p, r->chat, seq), seq, (store_span){ 0 });
}

static void summary(const reader *r)
{
    const store_chat *chat = r->chat;
    store_predict_member_access(r->p, chat, r->user);
    preview(r, chat->head_seq);
    if (chat->timeline_seq != chat->head_seq) {
        preview(r, chat->timeline_seq);
    }
    if (chat->preview_seq != chat->head_seq && chat->preview_seq != chat->timeline_seq) {
        preview(r, chat->preview_seq);
    }
    for (size_t i = 0; chat->kind == MESH__CHAT_KIND__CHAT_DIRECT && i < chat->n_members; i++) {
        if (strcmp(chat->members[i]->user, r->user) != 0) {
            store_predict_member_profile(r->p, chat->members[i]->user, chat->members[i]->name == NULL);
        }
    }
}

void store_predict_read_heads(store_prediction *p, const Mesh__Msg *msg)
{
    for (size_t i = 0; i < msg->heads->n_chats; i++) {
        const reader r = { p, store_prediction_chat(p, msg->heads->chats[i]->chat), msg->heads->user };
        if (r.chat != NULL) {
            summary(&r);
        }
    }
}

void store_predict_read_channel(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__ChannelRead *ask = msg->channel_read;
    const reader r = { p, store_prediction_chat(p, ask->chat), "" };
    if (r.chat == NULL || !r.chat->channel) {
        return;
    }
    for (size_t i = 0; i < ask->n_check; i++) {
        store_predict_member_access(p, r.chat, ask->check[i]);
    }
    if (ask->entries && ask->removals_after < r.chat->removals) {
        store_key key;
        store_key_removal(&key, r.chat->slot, r.chat->id, ask->removals_after + 1);
        store_prediction_rows(p, &key, r.chat->removals - ask->removals_after);
    }
    if (ask->entries && ask->after < r.chat->head_seq) {
        page(&r, ask->after + 1, true, STORE_PAGE_ROWS);
    }
    if (ask->counts) {
        page(&r, r.chat->head_seq, false, STORE_CHANNEL_COUNTED_ROWS);
    }
}

/* The names, and optionally the avatars, of a page of members. */
static void listed_members(store_prediction *p, const store_chat *chat, const char *after, uint64_t n, bool profiles)
{
    const size_t first = store_chat_index_after(chat, after);
    for (size_t i = first; i < mesh_min(first + n, chat->n_members); i++) {
        if (profiles || chat->members[i]->name == NULL) {
            store_predict_member_profile(p, chat->members[i]->user, chat->members[i]->name == NULL);
        }
    }
}

static void listed_subscribers(store_prediction *p, const store_chat *chat, const char *after, uint64_t n)
{
    char *users[STORE_PAGE_ROWS];
    if (store_prediction_await(p, store_predict_member_subscribers(p, chat, after, n + 1))) {
        n = store_subscriber_list(p->fsm, p->arena, chat, after, users, n);
        for (size_t i = 0; i < n; i++) {
            store_predict_member_profile(p, users[i], true);
        }
    }
}

void store_predict_read_members(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Members *ask = msg->members;
    const store_chat *chat = store_prediction_chat(p, ask->chat);
    if (chat == NULL) {
        return;
    }
    listed_members(p, chat, ask->after, page_rows(ask->limit, STORE_PAGE_ROWS), ask->profiles);
    if (chat->channel) {
        listed_subscribers(p, chat, ask->after, page_rows(ask->limit, STORE_PAGE_ROWS));
    }
}

void store_predict_read_who(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Who *ask = msg->who;
    const store_chat *chat = store_prediction_chat(p, ask->chat);
    if (chat != NULL) {
        store_prediction_entries(p, chat, ask->seq, 1);
        listed_members(p, chat, ask->after, page_rows(ask->limit, STORE_PAGE_ROWS), false);
    }
}

void store_predict_read_chat_threads(store_prediction *p, const Mesh__Msg *msg)
{
    const store_chat *chat = store_prediction_chat(p, msg->chat_threads->chat);
    if (chat != NULL) {
        store_key key;
        store_key_active_threads(&key, chat->slot, chat->id);
        store_prediction_row(p, &key);
    }
}

void store_predict_read_file(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__FileAsk *ask = msg->file_ask;
    const store_chat *chat = store_prediction_chat(p, ask->chat);
    uint64_t seq = ask->seq;
    store_key key;
    if (chat == NULL) {
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_FILE_ASK_SENT) {
        store_key_dedupe(&key, chat->slot, chat->id, ask->sender, ask->client_msg_id);
        const Store__DedupeRow *row = store_prediction_load(p, &key, &store__dedupe_row__descriptor);
        seq = row != NULL ? row->seq : 0;
        if (row == NULL && store_cold_ids_key(&key, p->fsm, chat, ask->sender, ask->client_msg_id)) {
            store_prediction_row(p, &key);
            store_key_cold_block(&key, chat->slot, chat->id, chat->cold_seq);
            store_prediction_scan(p, &key, STORE_KV_BACKWARD, COLD_INDEX_ROWS);
        }
    }
    if (seq != 0) {
        store_prediction_entries(p, chat, seq, 1);
    }
}

void store_predict_read_access(store_prediction *p, const Mesh__Msg *msg)
{
    (void)p; /* store_message_type_predict covers these rows for every message */
    (void)msg;
}

/* A link is invalid while its creator is muted. */
static void invites(store_prediction *p, const store_chat *chat)
{
    store_key key;
    store_key_invites(&key, chat->slot, chat->id);
    const Mesh__InviteList *list = store_prediction_load(p, &key, &mesh__invite_list__descriptor);
    for (size_t i = 0; list != NULL && i < list->n_invites; i++) {
        store_predict_member_access(p, chat, list->invites[i]->creator);
    }
}

void store_predict_read_peek(store_prediction *p, const Mesh__Msg *msg)
{
    const reader r = { p, store_prediction_chat(p, msg->chat_peek->chat), msg->chat_peek->user };
    if (r.chat != NULL) {
        invites(p, r.chat);
        store_predict_member_link(p, r.chat, msg->chat_peek);
        summary(&r);
    }
}

void store_predict_read_invites(store_prediction *p, const Mesh__Msg *msg)
{
    const store_chat *chat = store_prediction_chat(p, msg->invites->chat);
    if (chat != NULL) {
        invites(p, chat);
    }
}

void store_predict_read_bans(store_prediction *p, const Mesh__Msg *msg)
{
    const store_chat *chat = store_prediction_chat(p, msg->bans->chat);
    if (chat != NULL) {
        store_key prefix, from;
        store_key_bans(&prefix, chat->slot, chat->id);
        store_key_ban(&from, chat->slot, chat->id, msg->bans->after);
        store_prediction_range(p, &prefix, &from, page_rows(msg->bans->limit, STORE_PAGE_ROWS) + 3);
    }
}

void store_predict_read_push_preview(store_prediction *p, const Mesh__Msg *msg)
{
    const store_chat *chat = store_prediction_chat(p, msg->push_lookup->chat);
    const Mesh__Entry *entry = chat != NULL ? store_prediction_entry(p, chat, msg->push_lookup->seq) : NULL;
    if (entry != NULL && entry->ends_stream) {
        store_prediction_entries(p, chat, entry->ref_seq, 1);
    }
}

/* ---- reads of a user ---- */

/* A user's rows in one table are adjacent, so one scan is cheaper than looking up those that the request needs. */
static void user_tables(store_prediction *p, const char *user, const char *tables)
{
    mesh_slot slot;
    store_key prefix;
    if (!store_prediction_owns(p, user, &slot)) {
        return;
    }
    store_key_user_chats(&prefix, slot, user);
    for (const char *table = tables; *table != '\0'; table++) {
        prefix.data[0] = (uint8_t)*table;
        store_prediction_prefix(p, &prefix);
    }
}

/* The rows of the chats that one page of a cached list examines. */
static void listed_chats(store_prediction *p, store_user *user, const Mesh__UserChats *ask)
{
    const size_t max = ask->filter != NULL ? STORE_CHAT_WALK_FILTER_SCAN : MESH_CHAT_LIST_MAX;
    const store_chat_walk walk = store_chat_walk_next(p->arena, user, ask, max);
    for (size_t i = 0; i < walk.n; i++) {
        store_key key;
        store_key_user_chat(&key, user->slot, user->id, walk.chats[i].chat);
        store_prediction_row(p, &key);
        if (ask->filter != NULL) {
            store_key_state(&key, user->slot, user->id, walk.chats[i].chat);
            store_prediction_row(p, &key);
        }
    }
}

/* Loads the user's chat list once its rows are warm. */
static bool has_list(store_prediction *p, store_user *user)
{
    store_key prefix;
    store_key_user_chats(&prefix, user->slot, user->id);
    if (user->recent == NULL && !store_prediction_await(p, store_prediction_prefix(p, &prefix))) {
        return false;
    }
    const uint64_t before = store_fsm_work(p->fsm);
    const mesh_err err = store_read_load_recent(p->fsm, p->arena, user);
    p->work += store_fsm_work(p->fsm) - before;
    return err == MESH_OK;
}

/* The chats that one page compares with its metadata filter, as store_metadata_filter_check does. */
static void filtered_chats(store_prediction *p, store_user *user, const Mesh__UserChats *ask)
{
    const store_chat_walk walk = store_chat_walk_next(p->arena, user, ask, STORE_CHAT_WALK_FILTER_SCAN);
    const Mesh__ChatFilter *filter = ask->filter;
    const bool is_narrowed = filter->tag[0] != '\0' || filter->unread || filter->archived;
    size_t candidates = 0;
    for (size_t i = 0; i < walk.n && candidates <= page_rows(ask->limit, MESH_CHAT_LIST_MAX / 2); i++) {
        const char *id = walk.chats[i].chat;
        mesh_slot slot;
        store_key key;
        if (!store_prediction_owns(p, id, &slot)) {
            candidates += is_narrowed ? 0 : 1;
            continue;
        }
        const store_chat *chat = store_chats_cached(p->fsm->chats, id);
        store_key_chat(&key, slot, id);
        const Store__ChatRow *row = chat == NULL ? store_prediction_load(p, &key, &store__chat_row__descriptor) : NULL;
        const uint64_t before = store_fsm_work(p->fsm);
        const bool matches = row != NULL && store_metadata_filter_contains(p->fsm, row->metadata, filter->metadata);
        p->work += store_fsm_work(p->fsm) - before;
        if (matches) {
            chat = store_prediction_chat(p, id);
            candidates++;
        }
        if (chat != NULL && chat->channel) {
            store_predict_member_access(p, chat, user->id);
        }
    }
}

void store_predict_read_user_chats(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__UserChats *ask = msg->user_chats;
    store_user *user = store_users_cached(p->fsm->users, ask->user);
    const bool is_page = ask->n_selected == 0 && !ask->by_id;
    if (is_page && ask->filter != NULL && store_metadata_filter_is_set(ask->filter->metadata)) {
        user = store_prediction_user(p, ask->user);
        if (user != NULL && has_list(p, user)) {
            filtered_chats(p, user, ask);
            store_recent_keep(&user->recent);
        }
    }
    /* If most of the user's rows belong to ended chats, a scan is not cheaper. */
    if (is_page && user != NULL && user->recent != NULL && user->chats > 2 * store_recent_chats(user->recent)) {
        listed_chats(p, user, ask);
        return;
    }
    const char tables[] = { STORE_TABLE_USER_CHAT, ask->filter != NULL ? STORE_TABLE_STATE : '\0', '\0' };
    user_tables(p, ask->user, tables);
}

/* Covers the state rows that have changed after the state_seq `after`. Returns false if they are too many. */
static bool changed_state(store_prediction *p, const store_user *user, uint64_t after)
{
    store_key key;
    store_predict_member_feed_head(p, user->slot, user->id);
    store_key_change(&key, user->slot, user->id, after + 1);
    if (!store_prediction_await(p, store_prediction_scan(p, &key, STORE_KV_FORWARD, STATE_LOOKUPS + 1))) {
        return true;
    }
    char names[STATE_LOOKUPS][MESH_QID_MAX + 2] = { "" };
    size_t n = 0;
    store_scan scan = store_scan_numbered(p->fsm->kv, &key);
    while (store_scan_next(&scan) && n < STATE_LOOKUPS && scan.value.size < sizeof *names) {
        memcpy(names[n++], scan.value.data, scan.value.size);
    }
    if (store_scan_close(&scan, MESH_OK) != MESH_OK || scan.valid) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        store_key_state(&key, user->slot, user->id, names[i]);
        store_prediction_row(p, &key);
    }
    return true;
}

void store_predict_read_state(store_prediction *p, const Mesh__Msg *msg)
{
    static const char tables[] = { STORE_TABLE_CHANGE, STORE_TABLE_STATE, '\0' };
    const Mesh__StateRead *ask = msg->state_read;
    const store_user *user = store_prediction_user(p, ask->user);
    if (user == NULL) {
        return;
    }
    const bool resumes = ask->after > 0 && ask->era == store_fsm_era(p->fsm, user->slot) &&
                         (!user->state_known || ask->after <= user->state_head);
    if (!resumes || !changed_state(p, user, ask->after)) {
        user_tables(p, ask->user, tables);
    }
}

void store_predict_read_records(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__RecordsRead *ask = msg->records_read;
    const store_chat *chat = store_prediction_chat(p, ask->chat);
    if (chat == NULL || !store_prediction_fits(ask->user)) {
        return;
    }
    store_key key;
    store_key_subscriber(&key, chat->slot, chat->id, ask->user);
    store_prediction_row(p, &key);
    store_key_invites(&key, chat->slot, chat->id);
    store_prediction_row(p, &key);
    store_key_report(&key, chat->slot, chat->id, ask->after + 1);
    store_prediction_scan(p, &key, STORE_KV_FORWARD, STORE_RECORDS_REPORTS + 1);
    store_key_note(&key, chat->slot, chat->id, ask->after);
    store_prediction_scan(p, &key, STORE_KV_FORWARD, STORE_RECORDS_MESSAGES);
}

void store_predict_read_unread(store_prediction *p, const Mesh__Msg *msg)
{
    static const char tables[] = { STORE_TABLE_FOLLOWED, STORE_TABLE_TOTALS, STORE_TABLE_USER_CHAT, STORE_TABLE_STATE,
                                   '\0' };
    const store_user *user = store_prediction_user(p, msg->unread_ask->user);
    user_tables(p, msg->unread_ask->user, tables);
    if (user != NULL) {
        store_key key;
        store_key_totals(&key, user->slot, user->id);
        store_prediction_row(p, &key);
    }
}

void store_predict_read_threads(store_prediction *p, const Mesh__Msg *msg)
{
    static const char tables[] = { STORE_TABLE_FOLLOWED, '\0' };
    user_tables(p, msg->threads->user, tables);
}

void store_predict_read_permit(store_prediction *p, const Mesh__Msg *msg)
{
    static const char tables[] = { STORE_TABLE_STATE,  STORE_TABLE_BLOCKER, STORE_TABLE_USER_CHAT,
                                   STORE_TABLE_DEVICE, STORE_TABLE_PEERS,   '\0' };
    user_tables(p, msg->permit->user, tables);
}

void store_predict_read_cards(store_prediction *p, const Mesh__Msg *msg)
{
    for (size_t i = 0; i < msg->cards->n_users; i++) {
        store_prediction_user(p, msg->cards->users[i]);
        store_predict_member_profile(p, msg->cards->users[i], false);
    }
}

void store_predict_read_quota(store_prediction *p, const Mesh__Msg *msg)
{
    for (size_t i = 0; i < msg->room_ask->n_users; i++) {
        store_prediction_user(p, msg->room_ask->users[i]);
    }
}

/* ---- the delivery of a message ---- */

static void delivery_in_chat(store_prediction *p, const Mesh__DeliveryQuery *query)
{
    const store_chat *chat = store_prediction_chat(p, query->chat);
    if (chat == NULL || query->seq == 0 || query->seq > chat->head_seq) {
        return;
    }
    const bool is_page = query->step == MESH__DELIVERY_STEP__DELIVERY_ENTRIES;
    const uint64_t n = is_page ? mesh_min(query->limit, chat->head_seq - query->seq + 1) : 1;
    store_prediction_entries(p, chat, query->seq, n);
    if (!is_page && chat->channel) {
        store_predict_member_subscribers(p, chat, "", query->limit + 3);
    }
}

void store_predict_read_delivery(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__DeliveryQuery *query = msg->delivery_query;
    mesh_slot slot;
    if (query->step == MESH__DELIVERY_STEP__DELIVERY_DEVICES) {
        Mesh__PushAsk ask = store_read_delivery_push_ask(query);
        MESH_MSG(push, PUSH_ASK, push_ask, &ask);
        store_predict_account_push_log(p, &push);
        if (store_prediction_owns(p, query->user, &slot)) {
            store_key ban;
            store_key_user_ban(&ban, slot, query->user);
            store_prediction_row(p, &ban);
        }
    } else if (query->step != MESH__DELIVERY_STEP__DELIVERY_CHATS) {
        delivery_in_chat(p, query);
    } else if (store_prediction_owns(p, query->user, &slot)) {
        store_key prefix, from;
        store_key_user_chats(&prefix, slot, query->user);
        store_key_user_chat(&from, slot, query->user, query->chat);
        store_prediction_range(p, &prefix, &from, query->limit + 2);
    }
}
