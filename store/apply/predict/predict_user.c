/* Mirrors the handlers in store/apply/user/. */
#include "store/apply/predict/predict_user.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/notice/notice.h"
#include "store/apply/predict/predict_member.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/inbox/copy_merge.h"
#include "store/apply/user/inbox/inbox_tail.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/pending_chats.h"
#include "store/apply/user/unread/totals.h"

/* Returns the user with the devices loaded, or NULL. */
store_user *store_predict_user_devices(store_prediction *p, const char *id)
{
    mesh_slot slot;
    store_key prefix;
    store_user *user = store_prediction_user(p, id);
    if ((user != NULL && user->devices_loaded) || !store_prediction_owns(p, id, &slot)) {
        return user;
    }
    store_key_devices(&prefix, slot, id);
    if (!store_prediction_await(p, store_prediction_prefix(p, &prefix)) || user == NULL) {
        return NULL;
    }
    return store_users_load_devices(p->fsm->users, user) == MESH_OK ? user : NULL;
}

/* ---- inbox rows ---- */

typedef void row_visitor(store_prediction *p, const store_user *user, const Mesh__Entry *row, const Mesh__Entry *next);

/* Visits the rows (from, upto], newest first, once they are warm. `next` is the row that was visited before, or NULL.
 */
static void visit_rows(store_prediction *p, const store_user *user, uint64_t from, uint64_t upto, row_visitor *visit)
{
    store_key key;
    const Mesh__Entry *next = NULL;
    from = mesh_max(from, user->trimmed);
    upto = mesh_min(upto, user->head);
    store_key_inbox(&key, user->slot, user->id, from + 1);
    if (from >= upto || !store_prediction_await(p, store_prediction_rows(p, &key, upto - from))) {
        return;
    }
    for (uint64_t seq = upto; seq > from; seq--) {
        store_key_inbox(&key, user->slot, user->id, seq);
        const Mesh__Entry *row = store_prediction_read(p, &key, &mesh__entry__descriptor);
        if (row != NULL && store_prediction_fits(row->chat)) {
            visit(p, user, row, next);
            next = row;
        }
    }
}

/* The chat's own entry, or this shard's copy of it. */
static void entry_or_copy(store_prediction *p, const char *chat, uint64_t seq, bool is_copy)
{
    mesh_slot slot;
    store_key key;
    if (!store_prediction_owns(p, chat, &slot) || is_copy) {
        store_key_copy(&key, slot, chat, seq);
    } else {
        store_key_entry(&key, slot, chat, seq);
    }
    if (seq != 0) {
        store_prediction_row(p, &key);
    }
}

static void referenced(store_prediction *p, const store_user *user, const Mesh__Entry *row, const Mesh__Entry *next)
{
    (void)user, (void)next;
    entry_or_copy(p, row->chat, row->seq, false);
    entry_or_copy(p, row->chat, row->ref_seq, false);
}

static void released(store_prediction *p, const store_user *user, const Mesh__Entry *row, const Mesh__Entry *next)
{
    (void)user, (void)next;
    if (row->counted) {
        entry_or_copy(p, row->chat, row->seq, true);
        entry_or_copy(p, row->chat, row->ref_seq, true);
    }
}

void store_predict_user_inbox(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__InboxRead *ask = msg->inbox_read;
    const store_user *user = store_prediction_user(p, ask->user);
    if (user == NULL || ask->after >= user->head) {
        return;
    }
    store_key key;
    const uint64_t n = mesh_min(ask->limit != 0 ? ask->limit : STORE_PAGE_ROWS, STORE_PAGE_ROWS);
    store_key_inbox(&key, user->slot, user->id, ask->after + 1);
    store_prediction_scan(p, &key, STORE_KV_FORWARD, n + 1);
    visit_rows(p, user, ask->after, ask->after + n, referenced);
}

/* ---- receipts ---- */

static void delivered_in(store_prediction *p, const store_user *user, const char *chat, uint64_t seq)
{
    if (user->unanswered_chats > 0 || user->assigned_requests) {
        store_predict_member_position(p, user->id, chat);
    }
    store_predict_member_receipt(p, chat, user->id, seq, false);
}

static void delivered_row(store_prediction *p, const store_user *user, const Mesh__Entry *row, const Mesh__Entry *next)
{
    if (next == NULL || strcmp(next->chat, row->chat) != 0) {
        delivered_in(p, user, row->chat, row->seq);
    }
}

/* Returns true if the sweep sends a notice to the chat. */
static bool swept_chat(store_prediction *p, const store_user *user, const Mesh__Sweep *sweep, const char *chat,
                       const Store__UserChatRow *position)
{
    if (sweep->read) {
        store_predict_member_receipt(p, chat, user->id, position->last_seq, true);
    } else if (sweep->from < position->inbox_seq && position->inbox_seq <= sweep->upto) {
        store_predict_member_receipt(p, chat, user->id, position->last_seq, false);
    } else if (sweep->hide != 0 || sweep->named != 0 || sweep->banned || sweep->keys_changed ||
               sweep->guest_version != 0 || sweep->deleted_version != 0 ||
               (sweep->handover != NULL && mesh_id_is_direct(chat))) {
        store_prediction_chat(p, chat);
    } else {
        return false;
    }
    return true;
}

/* Visits a chat that an index or the inbox has named. */
static void listed_chat(store_prediction *p, const store_user *user, const Mesh__Sweep *sweep, const char *chat)
{
    if (!store_prediction_fits(chat)) {
        return;
    }
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat);
    const Store__UserChatRow *position = store_prediction_load(p, &key, &store__user_chat_row__descriptor);
    if (position != NULL) {
        (void)swept_chat(p, user, sweep, chat, position);
    }
}

static void index_step(store_prediction *p, const store_user *user, const char *after)
{
    store_key prefix, from;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_key_user_chat(&from, user->slot, user->id, after);
    store_prediction_range(p, &prefix, &from, STORE_PREDICTION_ROWS);
    store_key_state(&prefix, user->slot, user->id, "");
    store_key_state(&from, user->slot, user->id, after);
    store_prediction_range(p, &prefix, &from, STORE_PREDICTION_ROWS);
}

/* Mirrors store_pending_page_read. Returns false if the step may scan all chats instead. */
static bool pending_step(store_prediction *p, const store_user *user, const Mesh__Sweep *sweep)
{
    store_key prefix, from;
    store_key_totals(&from, user->slot, user->id);
    if (!store_prediction_await(p, store_prediction_row(p, &from))) {
        return true;
    }
    const Store__TotalsRow *sums = store_prediction_read(p, &from, &store__totals_row__descriptor);
    const bool is_indexed = sums != NULL && sums->indexed;
    if (!is_indexed) {
        index_step(p, user, sums != NULL && store_prediction_fits(sums->indexed_upto) ? sums->indexed_upto : "");
    }
    store_pending_chats_key(&prefix, user, "");
    store_pending_chats_key(&from, user, sweep->after);
    if (!store_prediction_await(p, store_prediction_range(p, &prefix, &from, STORE_SCAN_CHATS + 3))) {
        return is_indexed;
    }
    for (size_t i = 0; sums != NULL && i < sums->n_open; i++) {
        listed_chat(p, user, sweep, sums->open[i]);
    }
    store_scan scan = store_scan_prefix(p->fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&from));
    for (size_t rows = 0; rows < STORE_SCAN_CHATS && store_scan_next(&scan); rows++) {
        const mesh_slice id = store_key_rest(scan.key, &prefix);
        listed_chat(p, user, sweep, memcpy(mesh_arena_alloc(p->arena, id.size + 1), id.data, id.size));
    }
    (void)!store_scan_close(&scan, MESH_OK);
    return is_indexed;
}

void store_predict_user_sweep(store_prediction *p, const store_user *user, const Mesh__Sweep *sweep)
{
    if (sweep->read && store_pending_chats_apply_to(p->fsm, user) && pending_step(p, user, sweep)) {
        return;
    }
    store_key prefix, from;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_key_user_chat(&from, user->slot, user->id, store_prediction_fits(sweep->after) ? sweep->after : "");
    if (!store_prediction_await(p, store_prediction_range(p, &prefix, &from, STORE_PREDICTION_ROWS))) {
        return;
    }
    store_scan scan = store_scan_prefix(p->fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&from));
    size_t notified = 0;
    for (size_t rows = 1; rows < STORE_SCAN_ROWS && notified < STORE_SCAN_CHATS && store_scan_next(&scan); rows++) {
        const mesh_slice id = store_key_rest(scan.key, &prefix);
        const Store__UserChatRow *position = store_scan_unpack(&scan, &store__user_chat_row__descriptor, p->arena);
        char *chat = memcpy(mesh_arena_alloc(p->arena, id.size + 1), id.data, id.size);
        if (position != NULL && swept_chat(p, user, sweep, chat, position)) {
            notified++;
        }
    }
    (void)!store_scan_close(&scan, MESH_OK);
}

static void resynced_row(store_prediction *p, const store_user *user, const Mesh__Entry *row, const Mesh__Entry *next)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.upto = user->head;
    if (next == NULL || strcmp(next->chat, row->chat) != 0) {
        listed_chat(p, user, &sweep, row->chat);
    }
}

/* The delivery receipts for the inbox rows up to `upto` that no device has acknowledged yet. */
static void delivered(store_prediction *p, const store_user *user, uint64_t upto, bool is_resync)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.from = store_user_highest_cursor(user);
    sweep.upto = mesh_min(upto, user->head);
    if (sweep.from >= sweep.upto) {
        return;
    }
    if (is_resync && store_receipts_scan_reads_inbox(p->fsm, user, sweep.from)) {
        visit_rows(p, user, sweep.from, sweep.upto, resynced_row);
        return;
    }
    if (is_resync || sweep.upto - sweep.from > STORE_RECEIPTS_INBOX) {
        store_predict_user_sweep(p, user, &sweep);
        return;
    }
    uint64_t seq;
    const char *chat = store_inbox_tail_received(p->fsm, user, sweep.from, sweep.upto, &seq);
    if (chat == NULL) {
        visit_rows(p, user, sweep.from, sweep.upto, delivered_row);
    } else if (seq != 0) {
        delivered_in(p, user, chat, seq);
    }
}

void store_predict_user_ack(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__InboxAck *ack = msg->inbox_ack;
    store_user *user = store_predict_user_devices(p, ack->user);
    const store_device *device = user != NULL ? store_user_device(user, ack->device) : NULL;
    if (device == NULL || ack->inbox_seq <= device->cursor) {
        return;
    }
    if (ack->receipts) {
        delivered(p, user, ack->inbox_seq, false);
    }
    if (p->fsm->has_copies && store_inbox_ack_trims(p->fsm, user, device->cursor, ack->inbox_seq)) {
        visit_rows(p, user, 0, mesh_min(ack->inbox_seq, user->trimmed + STORE_INBOX_TRIM_ROWS), released);
    }
}

void store_predict_user_attach(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Attach *attach = msg->attach;
    mesh_slot slot;
    store_key key;
    if (!store_prediction_owns(p, attach->user, &slot)) {
        return;
    }
    const store_user *user = store_predict_user_devices(p, attach->user);
    store_predict_member_feed_head(p, slot, attach->user);
    store_predict_member_profile(p, attach->user, false);
    store_key_state(&key, slot, attach->user, STORE_STATE_AUDIENCE);
    store_prediction_row(p, &key);
    store_key_user_ban(&key, slot, attach->user);
    store_prediction_row(p, &key);
    if (user == NULL) {
        return;
    }
    const bool is_resync = !store_inbox_resumes(p->fsm, user, attach);
    if (!is_resync) {
        visit_rows(p, user, attach->after, attach->after + 1, referenced);
    }
    if (attach->receipts) {
        delivered(p, user, is_resync ? user->head : attach->after, is_resync);
    }
}

void store_predict_user_state_set(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__StateSet *set = msg->state_set;
    const store_user *user = store_prediction_user(p, set->user);
    store_predict_member_state(p, set->user, set->chat);
    if (user != NULL && set->op == MESH__STATE_OP__STATE_READ_ALL) {
        Mesh__Sweep sweep = MESH__SWEEP__INIT;
        sweep.read = true;
        store_predict_user_sweep(p, user, &sweep);
    }
}

/* ---- entries from other shards ---- */

void store_predict_user_append(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Entry *entry = msg->append->entry;
    if (!store_prediction_fits(entry->chat)) {
        return;
    }
    p->author = entry->sender;
    for (size_t i = 0; i < msg->append->n_users; i++) {
        const char *user = msg->append->users[i]->user;
        if (msg->append->users[i]->prev == 0) { /* the chat is new to the user */
            store_predict_member_state(p, user, entry->chat);
        } else if (strcmp(user, entry->sender) == 0) {
            store_predict_member_author(p, user, entry->chat);
        } else {
            store_predict_member_position(p, user, entry->chat);
        }
    }
    for (size_t i = 0; i < entry->n_mentions; i++) {
        store_predict_member_state(p, entry->mentions[i], entry->chat);
    }
    entry_or_copy(p, entry->chat, store_copy_merge_target_seq(entry), true);
}
