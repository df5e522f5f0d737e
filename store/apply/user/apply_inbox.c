/* Appends entries to users' inboxes exactly once and in order, and trims old inbox rows. The store sends the result of
 * an `append` request to the user's router, which forwards the new entries to the user's sessions. */
#include "store/apply/user/apply_inbox.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/notice/notice.h"
#include "store/apply/notice/notice_kind.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/followed.h"
#include "store/apply/user/inbox/copy_merge.h"
#include "store/apply/user/inbox/import_order.h"
#include "store/apply/user/inbox/inbox_legacy.h"
#include "store/apply/user/inbox/inbox_retention.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/apply/user/inbox/inbox_tail.h"
#include "store/apply/user/inbox_notice.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/user/state/early_state.h"
#include "store/apply/user/state/ended_chats.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define TRIM_EVERY 128 /* the inbox is trimmed when a cursor or the head passes a multiple of this */
/* From STORE_GROUP_LEVEL_EARLY_TRIM on, acknowledged rows are also deleted when a cursor passes a multiple of this.
 * Most rows of a busy inbox are then deleted in the write buffer and never reach LevelDB. It divides TRIM_EVERY. */
#define TRIM_ACKED_EVERY 16
#define ROW_BYTES 150     /* approximate size of an inbox row */
#define TRIM_ROWS_OLD 256 /* maximum rows trimmed per user in one append; low because an append has many users */

/* ---- trimming ---- */

static uint64_t row_ms(const store_fsm *fsm, const Mesh__Entry *row)
{
    return row->stored_ms != 0 ? store_retention_rules_stored_ms(fsm, row) : row->ts_ms;
}

/* Returns true if the inbox row is older than `before`. If the row is not found, the current log entry has just written
 * it, so it is not older. */
static bool row_expired(store_fsm *fsm, const store_user *user, uint64_t inbox_seq, uint64_t before)
{
    store_key key;
    store_key_inbox(&key, user->slot, user->id, inbox_seq);
    const Mesh__Entry *row = store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->arena);
    return row != NULL && row_ms(fsm, row) < before;
}

static uint64_t expiry_cutoff(const store_fsm *fsm)
{
    uint64_t keep = (uint64_t)STORE_INBOX_KEEP_MS, now = store_retention_clock_now(fsm);
    return now > keep ? now - keep : 0;
}

/* Deletes the inbox rows up to inbox_seq `acked`, and any further rows that are older than the time `before`, which
 * may be 0. Deletes at most `rows` rows in total. The last row is kept, because its key records the inbox's position
 * (the head). */
static void trim(store_fsm *fsm, store_user *user, uint64_t acked, uint64_t before, uint64_t rows)
{
    uint64_t last = user->trimmed + rows;
    if (user->head == 0) {
        return;
    }
    last = last < user->head - 1 ? last : user->head - 1;
    uint64_t upto = acked < last ? acked : last;
    upto = upto > user->trimmed ? upto : user->trimmed;
    while (before > 0 && upto < last && row_expired(fsm, user, upto + 1, before)) {
        upto++;
    }
    if (upto == user->trimmed) {
        return;
    }
    mesh_stats_add(fsm->stats, STORE_M_TRIMMED, upto - user->trimmed);
    for (uint64_t seq = user->trimmed + 1; seq <= upto; seq++) {
        store_key key;
        store_key_inbox(&key, user->slot, user->id, seq);
        store_inbox_row_release(fsm, &key);
        store_rows_delete(fsm->rows, &key);
    }
    user->trimmed = upto;
    store_user_save(user, fsm->rows);
}

bool store_inbox_ack_trims(const store_fsm *fsm, const store_user *user, uint64_t from, uint64_t to)
{
    /* A user with push registrations keeps the rows for longer, because `parley push why` needs them. */
    bool early = fsm->level >= STORE_GROUP_LEVEL_EARLY_TRIM && user->n_push_devices == 0;
    uint64_t every = early ? TRIM_ACKED_EVERY : TRIM_EVERY;
    return from / every != to / every;
}

void store_inbox_acked(store_fsm *fsm, store_user *user, uint64_t from, uint64_t to, uint64_t by_all)
{
    if (store_inbox_ack_trims(fsm, user, from, to)) {
        /* An early trim does not look for expired rows. If another device lags, that would read an old row from disk.
         */
        uint64_t before = from / TRIM_EVERY != to / TRIM_EVERY ? expiry_cutoff(fsm) : 0;
        trim(fsm, user, by_all, before, STORE_INBOX_TRIM_ROWS);
    }
}

bool store_inbox_resumes(const store_fsm *fsm, const store_user *user, const Mesh__Attach *attach)
{
    return attach->has_cursor && attach->era == store_fsm_era(fsm, user->slot) && attach->after <= user->head &&
           attach->after >= user->trimmed;
}

/* Reads the newest inbox row. That row is never deleted, because its key records the inbox's latest sequence number.
 * Returns NULL if there is no such row, or on failure (see fsm->error). */
static Mesh__Entry *head_row(store_fsm *fsm, const store_user *user, store_key *key)
{
    store_key_inbox(key, user->slot, user->id, user->head);
    /* A user who has never connected has no inbox rows. */
    return store_row_load(fsm, key, &mesh__entry__descriptor, fsm->arena);
}

static void tombstone_head(store_fsm *fsm, const store_key *key, Mesh__Entry *row)
{
    fsm->inbox_rewrites++;
    store_inbox_row_release(fsm, key);
    store_retention_rules_tombstone(row);
    store_rows_pack(fsm->rows, key, row, STORE_ROW_ENTRY);
}

/* Removes the content of the newest inbox row. The row itself must stay, because its key records the inbox's latest
 * sequence number. */
static void blank_head(store_fsm *fsm, const store_user *user)
{
    static char none[] = "";
    store_key key;
    Mesh__Entry *row = head_row(fsm, user, &key);
    if (row == NULL) {
        return;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_REFERENCES) {
        tombstone_head(fsm, &key, row);
        return;
    }
    row->body = (ProtobufCBinaryData){ 0 };
    row->n_attachments = row->n_mentions = row->n_user_names = 0;
    row->quote = NULL;
    row->forwarded = NULL;
    row->sender_name = row->name = none;
    row->deleted = row->deleted || row->kind == MESH__ENTRY_KIND__ENTRY_TEXT;
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
}

bool store_inbox_drop(store_fsm *fsm, store_user *user, uint64_t rows)
{
    trim(fsm, user, user->head, 0, rows);
    if (user->head > 0 && user->trimmed < user->head - 1) {
        return false;
    }
    blank_head(fsm, user);
    return true;
}

void store_inbox_expire(store_fsm *fsm, store_user *user, uint64_t before, uint64_t rows)
{
    store_key key;
    uint64_t trimmed = user->trimmed;
    trim(fsm, user, 0, before, rows);
    fsm->entry.needs_purge = fsm->entry.needs_purge || user->trimmed > trimmed;
    store_key_inbox(&key, user->slot, user->id, 0);
    store_kv_deleted(fsm->kv, store_key_slice(&key), (user->trimmed - trimmed) * (key.size + ROW_BYTES));
    Mesh__Entry *row = user->head > 0 && user->trimmed == user->head - 1 ? head_row(fsm, user, &key) : NULL;
    if (row != NULL && row_ms(fsm, row) < before && store_retention_rules_has_content(row)) {
        fsm->entry.needs_purge = true;
        tombstone_head(fsm, &key, row);
    }
}

/* ---- append ---- */

/* The delivery of one entry to inboxes on this shard. */
typedef struct delivery {
    const Mesh__Entry *entry;
    mesh_buf *row; /* the serialized inbox row */
    store_row_use use;
    /* True if the new inbox rows must be reference-counted. This shard keeps its copy of a chat entry for as long as
     * inbox rows refer to that copy. */
    bool counted;
    uint64_t rows; /* inbox rows written so far */
    bool accepted; /* at least one recipient accepted the entry or already had it */
} delivery;

static delivery begin_delivery(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes, store_row_use use)
{
    delivery d = { .entry = entry, .row = &fsm->scratch };
    if (fsm->level < STORE_GROUP_LEVEL_REFERENCES) {
        store_inbox_legacy_pack(fsm, entry, inboxes, d.row);
    } else if (entry->n_marks == 0) {
        d.counted = store_inbox_row_pack(fsm, entry, d.row);
    }
    /* Keep reference-counted inbox rows readable for the rest of this log entry. If the same log entry trims such a row
     * from the inbox, it must read the row to release the row's references. */
    d.use = d.counted ? STORE_ROW_ENTRY : use;
    return d;
}

/* Updates this shard's copy of the delivered entry. If the entry quotes or changes an earlier message, also updates the
 * copy of that message. Runs once, after all recipients are handled. */
static void end_delivery(store_fsm *fsm, const delivery *d)
{
    if (d->counted && d->accepted) {
        fsm->entry.needs_purge = fsm->entry.needs_purge || store_copy_merge_is_change(d->entry);
        store_inbox_row_hold(fsm, d->entry, d->rows);
    }
}

/* Updates the user's row before an append. Returns true if the user remains a placeholder (a user who has never
 * attached a device). No inbox row is written for such a user. */
static bool prepare_user(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, const Store__UserChatRow *position)
{
    bool first = !store_entry_user_has_chat(position);
    if (position->archived) {
        store_early_state_begin(fsm, user); /* the entry may unarchive the chat */
    } else if (first || position->standing == STORE_STANDING_LEFT) {
        store_early_state_repair(fsm, user); /* settings apply when the user joins a chat */
    }
    bool many = fsm->level >= STORE_GROUP_LEVEL_APPS && user->chats >= STORE_PLACEHOLDER_USER_CHATS_MAX;
    bool asleep = user->is_placeholder && fsm->level >= STORE_GROUP_LEVEL_SPARSE && !many;
    if (!asleep) {
        store_placeholder_user_wake(user, fsm->rows);
    }
    bool ruled = !asleep && store_inbox_retention_add(fsm, user, entry);
    if (first) {
        user->chats++;
        user->joined_entry = fsm->applied + 1;
    }
    if ((first || ruled) && !asleep) {
        store_user_save(user, fsm->rows);
    }
    return asleep;
}

/* Acks normally trim the inbox. Appends trim it too, or the inbox of a user who never acks would grow forever. */
static void trim_after_append(store_fsm *fsm, store_user *user)
{
    if (user->head % TRIM_EVERY == 0) {
        trim(fsm, user, 0, expiry_cutoff(fsm), TRIM_ROWS_OLD);
    }
}

/* Returns true if the chat is new to the user, or the user has left it. Only such a chat can have ended. */
static bool is_outside(const Store__UserChatRow *position)
{
    return !store_entry_user_has_chat(position) || position->standing == STORE_STANDING_LEFT;
}

/* Returns the chat's place in the user's chat list, or 0 if it is not listed. */
static uint64_t listed_at(const char *chat, const Store__UserChatRow *position)
{
    return store_ended_chats_omits(chat, position) ? 0 : position->inbox_seq;
}

/* Appends the entry to one inbox. `prev` is the seq of the chat's previous entry that the user should receive. The
 * append succeeds only if `prev` is the last entry that this inbox has from the chat. That check alone guarantees
 * ordered, exactly-once delivery:
 * - If the inbox already has the entry, the result is DUP.
 * - If the last entry is not `prev`, the result is GAP, and the outbox sends the missing entries. */
static mesh_err append_one(store_fsm *fsm, delivery *d, store_user *user, uint64_t prev, Mesh__AppendResult *result)
{
    const Mesh__Entry *entry = d->entry;
    Store__UserChatRow position;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, entry->chat);
    mesh_err err = store_entry_user_chat(fsm, fsm->arena, &key, true, &position);
    if (err != MESH_OK) {
        return err;
    }
    d->accepted = d->accepted || position.last_seq >= entry->seq || position.last_seq == prev;
    if (position.last_seq >= entry->seq) {
        result->state = MESH__APPEND_STATE__APPEND_DUP;
        result->inbox_seq = user->head;
        mesh_stats_add(fsm->stats, STORE_M_APPEND_DUPS, 1);
        return MESH_OK;
    }
    if (position.last_seq != prev) {
        result->state = MESH__APPEND_STATE__APPEND_GAP;
        result->expected = position.last_seq;
        return MESH_OK;
    }
    bool asleep = prepare_user(fsm, user, entry, &position);
    const uint64_t before = position.inbox_seq, place = listed_at(entry->chat, &position);
    const bool was_outside = is_outside(&position);
    store_import_order_on_entry(fsm, user, entry, &position);
    if (fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        store_blocks_on_entry(fsm, user, entry, &position);
        store_receipts_user_on_entry(fsm, user, entry, &position);
        /* Record the chat's message total. In a channel, a notice about newer posts may have reached the inbox before
         * this entry. The total from that notice must not be lowered. */
        position.count = entry->seq <= position.news_seq ? mesh_max(position.count, entry->count) : entry->count;
    }
    if (user->n_push_devices > 0 && mesh_stream_entry_completes(entry) && !entry->silent && !entry->thread_only &&
        strcmp(entry->sender, user->id) != 0) {
        store_push_schedule(fsm, user);
    }
    position.last_seq = entry->seq;
    store_receipts_user_apply_role(fsm, user, entry->chat, &position);
    position.inbox_seq = ++user->head;
    if (strcmp(entry->sender, user->id) == 0 &&
        (mesh_content_reads_chat(entry) || (fsm->level < STORE_GROUP_LEVEL_REFERENCES && !entry->thread_only))) {
        position.own_count = entry->count;
    }
    store_recent_move(&user->recent, entry->chat, place, position.inbox_seq);
    if (was_outside || is_outside(&position)) {
        store_ended_chats_update(fsm, user, entry->chat, &position);
    }
    store_rows_pack(fsm->rows, &key, &position, STORE_ROW_HOT);
    result->state = MESH__APPEND_STATE__APPEND_DONE;
    result->inbox_seq = user->head;
    mesh_stats_add(fsm->stats, STORE_M_APPENDS, 1);
    if (asleep) {
        return fsm->error;
    }
    store_key_inbox(&key, user->slot, user->id, user->head);
    if (fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        store_inbox_row_link(d->row, before);
    }
    store_rows_add(fsm->rows, &key, mesh_buf_slice(d->row), d->use);
    store_inbox_tail_append(fsm, user, entry);
    d->rows++;
    trim_after_append(fsm, user);
    return fsm->error;
}

/* Accepts an edit or deletion for a former member of the chat. Only this shard's copy of the message changes; the user
 * gets no inbox row. Success is therefore reported as APPEND_DUP, so that the router does not look for a new inbox
 * entry.
 *
 * The result is APPEND_GAP until the inbox has all entries up to span_end, where the membership ended. Otherwise the
 * original message could arrive after the edit and create a copy with the old text. */
static mesh_err update_one(store_fsm *fsm, delivery *d, const store_user *user, uint64_t span_end,
                           Mesh__AppendResult *result)
{
    uint64_t last, ignored;
    mesh_err err = store_entry_position(fsm, fsm->arena, user->slot, user->id, d->entry->chat, &last, &ignored);
    if (last < span_end) {
        result->state = MESH__APPEND_STATE__APPEND_GAP;
        result->expected = last;
    } else {
        result->state = MESH__APPEND_STATE__APPEND_DUP;
        result->inbox_seq = user->head;
        d->accepted = true;
    }
    return err;
}

static mesh_err append_unless_fenced(store_fsm *fsm, delivery *d, const Mesh__Recipient *to, uint64_t epoch,
                                     Mesh__AppendResult *result)
{
    store_user *user;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, to->user);
    result->era = fsm->eras[slot];
    if (!store_fsm_owns(fsm, slot)) {
        /* The user is not stored on this shard, so the sender must have a different slot map. The sender will retry. */
        result->state = MESH__APPEND_STATE__APPEND_REFUSED;
        mesh_stats_add(fsm->stats, STORE_M_APPEND_REFUSED, 1);
        return MESH_OK;
    }
    if (to->skipped) {
        result->state = MESH__APPEND_STATE__APPEND_SKIPPED;
        return MESH_OK;
    }
    mesh_err err = store_users_get(fsm->users, to->user, &user);
    if (err != MESH_OK) {
        return err;
    }
    if (fsm->fences[user->slot] > epoch) {
        result->state = MESH__APPEND_STATE__APPEND_REFUSED;
        result->expected = fsm->fences[user->slot];
        mesh_stats_add(fsm->stats, STORE_M_APPEND_REFUSED, 1);
        return MESH_OK;
    }
    if (d->entry->chat_encrypted && store_notice_budget_spent(fsm)) {
        result->state = MESH__APPEND_STATE__APPEND_REFUSED; /* the entry may need a notice that cannot be skipped */
        mesh_stats_add(fsm->stats, STORE_M_APPEND_REFUSED, 1);
        return MESH_OK;
    }
    err = to->update_only ? update_one(fsm, d, user, to->span_end, result) : append_one(fsm, d, user, to->prev, result);
    mesh_stats_add(fsm->stats, STORE_M_APPEND_GAPS, result->state == MESH__APPEND_STATE__APPEND_GAP ? 1 : 0);
    return err;
}

/* Adds an inbox row that tells a subscriber that a channel has changed, unless the notice is a duplicate or outdated.
 * Returns the inbox's latest sequence number. */
static uint64_t append_channel_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    Store__UserChatRow position;
    store_user *user;
    store_key key;
    store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, marks->to), marks->to, marks->chat);
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK ||
        store_entry_user_chat(fsm, fsm->arena, &key, true, &position) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return 0;
    }
    marks = store_inbox_notice_silence(fsm, user, marks);
    if (store_inbox_notice_is_new(fsm, user, marks, &position)) {
        marks = store_inbox_notice_resolve(fsm, marks, &position);
        Mesh__Entry row = store_inbox_notice_row(fsm, marks, &position);
        bool asleep = prepare_user(fsm, user, &row, &position);
        const uint64_t place = listed_at(marks->chat, &position);
        const bool was_outside = is_outside(&position);
        store_inbox_notice_apply(fsm, user, marks, &position);
        if (!marks->channel_notice->details_only) {
            position.inbox_seq = ++user->head;
            store_recent_move(&user->recent, marks->chat, place, position.inbox_seq);
        } else if (!asleep) { /* a placeholder's head is derived from the positions of its chats */
            user->head++;
        }
        if (was_outside || is_outside(&position)) {
            store_ended_chats_update(fsm, user, marks->chat, &position);
        }
        store_rows_pack(fsm->rows, &key, &position, STORE_ROW_HOT);
        if (!asleep) {
            store_key_inbox(&key, user->slot, user->id, user->head);
            store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
            trim_after_append(fsm, user);
        }
    } else if (store_inbox_notice_apply_late(fsm, user, marks, &position)) {
        store_rows_pack(fsm->rows, &key, &position, STORE_ROW_HOT);
    }
    store_inbox_notice_apply_read(fsm, marks);
    return user->head;
}

bool store_inbox_append_notice(store_fsm *fsm, store_user *user, const Mesh__Entry *row)
{
    if (user->is_placeholder) {
        return false;
    }
    store_key key;
    store_key_inbox(&key, user->slot, user->id, ++user->head);
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
    trim_after_append(fsm, user);
    return true;
}

static void append_thread_notice(store_fsm *fsm, const Mesh__Marks *marks, Mesh__AppendResult *result)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    result->notice = store_followed_apply_notice(fsm, user, marks);
    result->inbox_seq = user->head;
}

/* Applies an `append` request that carries notices (updates such as read receipts), one per recipient. append->entry is
 * only a container for them and must not reach any session. Success is therefore reported as APPEND_DUP, for which the
 * router does not forward it.
 *
 * A notice about a channel or a thread can add an inbox row. The result for such a notice contains the inbox's latest
 * sequence number, so that the router makes the user's sessions read the new row. For a followed thread it also
 * contains the row, which saves that read. Only the user's current router knows the sessions, so such a notice is
 * rejected if it comes from an outdated router. Other notices are accepted from any router. */
static void apply_notices(store_fsm *fsm, const Mesh__Append *append, uint64_t epoch, Mesh__Appended *appended)
{
    for (size_t i = 0; i < append->n_users && fsm->error == MESH_OK; i++) {
        const Mesh__Marks *marks = append->entry->marks[i];
        mesh_slot slot = mesh_id_slot(fsm->hash_key, marks->to);
        Mesh__AppendResult *result = appended->results[i];
        if (append->users[i]->skipped) {
            result->state = MESH__APPEND_STATE__APPEND_SKIPPED;
            fsm->postpone_notice(fsm, marks);
            continue;
        }
        const store_notice_kind kind = store_notice_kind_of(marks);
        bool for_inbox = kind == STORE_NOTICE_CHANNEL || kind == STORE_NOTICE_THREAD;
        bool fenced = for_inbox && fsm->fences[slot] > epoch;
        bool takes = store_fsm_owns(fsm, slot) && !fenced && !store_notice_budget_spent(fsm) &&
                     !store_blocks_leave_is_early(fsm, marks);
        result->era = fsm->eras[slot];
        result->state = takes ? MESH__APPEND_STATE__APPEND_DUP : MESH__APPEND_STATE__APPEND_REFUSED;
        if (takes && kind == STORE_NOTICE_CHANNEL) {
            result->inbox_seq = append_channel_notice(fsm, marks);
        }
        if (takes && marks->thread_state != NULL) { /* a channel notice can have it too */
            append_thread_notice(fsm, marks, result);
        }
        if (takes && !for_inbox) {
            fsm->apply_notice(fsm, marks);
        }
    }
}

void store_apply_append(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Append *append = msg->append;
    if (append->from_generation < fsm->reconciled[append->from_shard].generation) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY); /* it is from a history that has been replaced */
        return;
    }
    /* Keep the inbox rows cached, because a later message of this log entry may need to change them. */
    delivery d = begin_delivery(fsm, append->entry, append->n_users, STORE_ROW_ENTRY);
    Mesh__Appended *appended = mesh_arena_alloc(fsm->arena, sizeof *appended);
    Mesh__AppendResult *results = mesh_arena_alloc(fsm->arena, append->n_users * sizeof *results);
    mesh__appended__init(appended);
    appended->era = fsm->era;
    appended->n_results = append->n_users;
    appended->results = mesh_arena_alloc(fsm->arena, append->n_users * sizeof *appended->results);
    for (size_t i = 0; i < append->n_users; i++) {
        mesh__append_result__init(&results[i]);
        appended->results[i] = &results[i];
    }
    if (append->entry->n_marks > 0) {
        apply_notices(fsm, append, msg->epoch, appended);
    }
    for (size_t i = 0; i < append->n_users && append->entry->n_marks == 0; i++) {
        if (append_unless_fenced(fsm, &d, append->users[i], msg->epoch, &results[i]) != MESH_OK) {
            store_entry_respond_corrupt(fsm, fsm->arena, answer);
            return;
        }
    }
    end_delivery(fsm, &d);
    if (fsm->level < STORE_GROUP_LEVEL_REFERENCES && store_inbox_legacy_appended(fsm, append) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_APPENDED;
    answer->appended = appended;
}

/* ---- entries created by the current log entry ---- */

/* Appends the chat entry to the inboxes of the chat's members on this shard. No router is involved, so there is no need
 * to check for an outdated router.
 *
 * Stops at the first inbox that still lacks an earlier entry of the chat (APPEND_GAP), because the remaining inboxes
 * probably lack that entry too. The outbox then delivers both entries to them in order. */
static mesh_err append_own(store_fsm *fsm, store_pending_entry *pending, const store_chat *chat)
{
    delivery d = begin_delivery(fsm, pending->entry, chat->n_members, STORE_ROW_ONLY);
    pending->inbox_seqs = mesh_arena_alloc(fsm->arena, chat->n_members * sizeof *pending->inbox_seqs);
    memset(pending->inbox_seqs, 0, chat->n_members * sizeof *pending->inbox_seqs);
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        store_user *user;
        Mesh__AppendResult result = MESH__APPEND_RESULT__INIT;
        if (!store_member_entitled(member, pending->entry->seq)) {
            continue;
        }
        /* Loading a user of another shard would search the disk for rows that are not there. */
        if (fsm->sharded && !store_fsm_owns_id(fsm, member->user)) {
            continue;
        }
        mesh_err err = store_users_get(fsm->users, member->user, &user);
        if (err == MESH_OK && store_fsm_owns(fsm, user->slot) && mesh_ring_shard(fsm->ring, user->slot) == fsm->shard &&
            !store_block_policy_defers(fsm, user, pending->entry)) {
            err = append_one(fsm, &d, user, store_member_prev(member, pending->entry->seq), &result);
        }
        if (err != MESH_OK) {
            return err;
        }
        if (result.state == MESH__APPEND_STATE__APPEND_GAP) {
            mesh_stats_add(fsm->stats, STORE_M_LEFT, 1);
            break;
        }
        pending->inbox_seqs[i] = result.state == MESH__APPEND_STATE__APPEND_DONE ? result.inbox_seq : 0;
    }
    end_delivery(fsm, &d);
    return MESH_OK;
}

void store_apply_inboxes(store_fsm *fsm)
{
    size_t room = fsm->entry.appends_via_outbox ? 0 : STORE_ENTRY_APPENDS_MAX;
    for (size_t i = 0; i < fsm->entry.n_pending && fsm->error == MESH_OK; i++) {
        store_chat *chat;
        mesh_err err = store_chats_get(fsm->chats, fsm->pending[i].entry->chat, &chat);
        if (err == MESH_OK && chat->n_members <= room) {
            room -= chat->n_members;
            fsm->message.blocks_everywhere = fsm->pending[i].blocks_everywhere;
            err = append_own(fsm, &fsm->pending[i], chat);
            fsm->message.blocks_everywhere = (store_policy_tenants){ 0 };
        } else {
            mesh_stats_add(fsm->stats, STORE_M_LEFT, 1);
        }
        if (err != MESH_OK) {
            fsm->error = MESH_CORRUPT;
        }
    }
}
