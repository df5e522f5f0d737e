/* Sends an update to each of a user's chats: a read receipt, a delivery receipt, the user's setting for hiding read
 * receipts, the user's new name, the mark of a guest or deleted account, changed keys, a ban, or the reuse of an erased
 * ID. The scan is a chain (store/apply/common/chain.h), whose steps each handle one batch of chats. The two kinds of
 * receipt visit only the chats that have changed, if an index or the inbox lists those. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/pending_page.h"

/* Clears the chat's "marked as unread" flag, which can be set even if the chat has no unread messages. */
static void clear_marked_unread(store_fsm *fsm, store_user *user, const char *chat)
{
    store_state_item *item = store_state_feed_chat(fsm, user, chat);
    if (item != NULL && item->row.chat->marked_unread) {
        item->row.chat->marked_unread = false;
        item->row.chat->marked_ms = item->row.chat->unread_seq = 0;
        item->changed = true;
    }
}

/* Fills in `marks`, the update for one of the user's chats. `sweep` selects what to send. Returns false if there is
 * nothing to send. */
static bool fill_notice(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep, const Store__UserChatRow *position,
                        Mesh__Marks *marks)
{
    if (store_mentions_count(position) > 0) {
        store_receipts_user_mentions(fsm, user, marks->to, position);
    }
    marks->hide = sweep->hide;
    marks->name = sweep->name;
    marks->named = sweep->named;
    marks->guest_version = sweep->guest_version;
    marks->deleted_version = sweep->deleted_version;
    marks->handover = mesh_id_is_direct(marks->to) ? sweep->handover : NULL;
    marks->banned = sweep->banned && (fsm->level >= STORE_GROUP_LEVEL_V1_4 || !mesh_id_is_direct(marks->to));
    /* A user who has left or blocks a direct chat does not see its conversion, but remains a recipient of keys. */
    marks->keys_changed = sweep->keys_changed && (position->encrypted || mesh_id_is_direct(marks->to));
    /* Send a delivery receipt if the chat's last entry is in the acked range of the inbox. If that entry is beyond the
     * range, the chat gets its receipt when the entry is acked. */
    if (sweep->from < position->inbox_seq && position->inbox_seq <= sweep->upto) {
        marks->delivered_seq = position->last_seq;
        marks->request = fsm->level >= STORE_GROUP_LEVEL_APPS ? position->request : 0;
    }
    if (sweep->read) {
        const store_state_item *item = store_state_feed_chat(fsm, user, marks->to);
        marks->read_seq = item != NULL && item->row.chat->read_seq < position->last_seq ? position->last_seq : 0;
        if (position->news_seq > 0 && position->news_seq >= position->last_seq) {
            /* This chat is a channel. The user's shard knows its posts only up to news_seq, so send both news_seq and
             * the current time to the channel's shard. That shard marks the whole channel as read if no post is newer
             * than this time. Otherwise it marks the posts up to news_seq. */
            marks->read_seq = position->news_seq;
            marks->read_ms = fsm->stamp;
        }
        clear_marked_unread(fsm, user, marks->to);
    }
    return marks->hide != 0 || marks->named != 0 || marks->delivered_seq != 0 || marks->read_seq != 0 ||
           marks->banned || marks->keys_changed || marks->guest_version != 0 || marks->deleted_version != 0 ||
           marks->handover != NULL;
}

/* Sends the sweep's update to one chat. Returns false if there is nothing to send, or on failure (see fsm->error). */
static bool notify_chat(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep, char *chat)
{
    Store__UserChatRow position;
    Mesh__Marks marks = MESH__MARKS__INIT;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, false, &position) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    marks.to = chat;
    marks.user = user->id;
    const bool has_update = fill_notice(fsm, user, sweep, &position, &marks);
    if (has_update) {
        store_notice_send(fsm, &marks);
    }
    return has_update;
}

static uint64_t estimate_work(const store_user *user, const Mesh__Sweep *sweep)
{
    uint64_t chats = user->chats;
    if (sweep->hide != 0 || sweep->named != 0 || sweep->read || sweep->keys_changed || sweep->guest_version != 0 ||
        sweep->deleted_version != 0 || sweep->handover != NULL) {
        return chats * STORE_WORK_NOTICE;
    }
    /* Each inbox entry causes at most one delivery receipt. */
    return chats * (STORE_WORK_STEP + STORE_WORK_LOOKUP) +
           mesh_min(chats, sweep->upto - sweep->from) * STORE_WORK_NOTICE;
}

/* At level 12 only, the user's row lists the queued steps. Returns the number for a new step, or 0 if it has none. */
static uint64_t record_step(store_fsm *fsm, store_user *user)
{
    if (fsm->level != STORE_GROUP_LEVEL_V1_2 || user->is_placeholder || user->n_queued_steps >= STORE_USER_SCANS) {
        return 0;
    }
    user->queued_steps = mesh_realloc(user->queued_steps, (user->n_queued_steps + 1) * sizeof *user->queued_steps);
    user->queued_steps[user->n_queued_steps++] = ++user->scan_steps;
    store_user_save(user, fsm->rows);
    return user->scan_steps;
}

/* Returns false if a step from level 12 has already run. */
static bool take_step(store_fsm *fsm, store_user *user, uint64_t step)
{
    for (size_t i = 0; i < user->n_queued_steps; i++) {
        if (user->queued_steps[i] == step) {
            user->queued_steps[i] = user->queued_steps[--user->n_queued_steps];
            store_user_save(user, fsm->rows);
            return true;
        }
    }
    return false;
}

/* `work` is an estimate for the whole scan. */
static void queue_continuation(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep, char *after, uint64_t work)
{
    Mesh__Sweep rest = *sweep;
    Mesh__Marks marks = MESH__MARKS__INIT;
    rest.after = after;
    rest.step = record_step(fsm, user);
    marks.to = user->id;
    marks.sweep = &rest;
    store_chain_queue(fsm, &marks);
    if (sweep->after[0] == '\0') { /* the request that starts the scan pays for all steps */
        store_fsm_expect_work(fsm, work);
    }
}

static void scan_pending(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep, const store_pending_page *pending)
{
    size_t i = 0;
    for (; i < pending->n && fsm->error == MESH_OK && !store_notice_budget_spent(fsm); i++) {
        (void)notify_chat(fsm, user, sweep, pending->chats[i]);
    }
    if (fsm->error == MESH_OK && (i < pending->n || pending->has_more)) {
        char *after = i > 0 ? pending->chats[i - 1] : sweep->after;
        queue_continuation(fsm, user, sweep, after, pending->total * STORE_WORK_NOTICE);
    }
}

static void scan_all(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep)
{
    char chat[STORE_KEY_MAX + 1]; /* the last chat examined */
    size_t notified = 0, rows = 0;
    uint64_t prepaid_until = store_fsm_work(fsm) + (uint64_t)STORE_SCAN_CHATS * STORE_WORK_NOTICE;
    snprintf(chat, sizeof chat, "%s", sweep->after);
    store_key prefix, key;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_key_user_chat(&key, user->slot, user->id, sweep->after);
    store_scan_after(&scan, store_key_slice(&key));
    while (store_scan_next(&scan) && fsm->error == MESH_OK) {
        mesh_slice id = store_key_rest(scan.key, &prefix);
        if (notified == STORE_SCAN_CHATS || rows++ == STORE_SCAN_ROWS || store_notice_budget_spent(fsm)) {
            queue_continuation(fsm, user, sweep, chat, estimate_work(user, sweep));
            break;
        }
        memcpy(chat, id.data, id.size);
        chat[id.size] = '\0';
        if (notify_chat(fsm, user, sweep, chat)) {
            notified++;
        }
    }
    store_fsm_close_scan(fsm, &scan);
    /* Each change of this setting can resend the receipts of a whole chat, which the estimate does not cover. */
    if (sweep->hide != 0 && sweep->after[0] != '\0' && store_fsm_work(fsm) > prepaid_until) {
        store_fsm_charge_step(fsm, user->id, store_fsm_work(fsm) - prepaid_until);
    }
}

void store_receipts_scan(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep)
{
    if (sweep->step != 0 && fsm->level >= STORE_GROUP_LEVEL_V1_2 && !take_step(fsm, user, sweep->step)) {
        return;
    }
    store_pending_page pending;
    if (sweep->read && store_pending_page_read(fsm, user, sweep->after, &pending)) {
        scan_pending(fsm, user, sweep, &pending);
    } else {
        scan_all(fsm, user, sweep);
    }
}

void store_receipts_scan_step(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_receipts_scan(fsm, user, marks->sweep);
}

/* ---- a device that loads the chat list ---- */

bool store_receipts_scan_reads_inbox(const store_fsm *fsm, const store_user *user, uint64_t from)
{
    /* Until a device has a cursor, the state feed may lack the mentions of any chat. */
    return fsm->level >= STORE_GROUP_LEVEL_V2 && from > 0 && from >= user->trimmed &&
           user->head - from <= mesh_min(user->chats, STORE_RECEIPTS_INBOX);
}

/* Visits each chat at its last inbox entry. Returns false if it has not visited all of those in the sweep's range. */
static bool scan_inbox(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep)
{
    for (uint64_t seq = sweep->from + 1; seq <= sweep->upto && fsm->error == MESH_OK; seq++) {
        const Mesh__Entry *row;
        store_key key;
        store_key_inbox(&key, user->slot, user->id, seq);
        if (store_notice_budget_spent(fsm)) {
            return false;
        }
        const mesh_err err = store_rows_read(fsm->rows, &key, &mesh__entry__descriptor, fsm->arena, &row);
        if (err != MESH_OK && err != MESH_NOT_FOUND) {
            fsm->error = MESH_CORRUPT;
        }
        if (err != MESH_OK || !mesh_qid_chat_valid(row->chat)) { /* for example, a salvage has lost the row */
            return false;
        }
        Mesh__Sweep one = *sweep;
        one.from = seq - 1;
        one.upto = seq;
        (void)notify_chat(fsm, user, &one, row->chat);
    }
    return true;
}

void store_receipts_scan_resync(store_fsm *fsm, store_user *user, uint64_t from)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.from = from;
    sweep.upto = user->head;
    if (!store_receipts_scan_reads_inbox(fsm, user, from) || !scan_inbox(fsm, user, &sweep)) {
        scan_all(fsm, user, &sweep);
    }
}

/* ---- changes of the user ---- */

void store_receipts_scan_changed(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep)
{
    store_receipts_scan(fsm, user, sweep);
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && user->joined_entry == fsm->applied + 1) {
        queue_continuation(fsm, user, sweep, (char *)"", estimate_work(user, sweep));
    }
}

void store_receipts_scan_keys_changed(store_fsm *fsm, store_user *user)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.keys_changed = true;
    store_receipts_scan(fsm, user, &sweep);
}
