/* Appends entries to users' inboxes exactly once and in order, and trims old inbox rows. Responses to append go to the
 * user's router, which forwards new entries to the sessions. */
#include "store/apply/user/apply_inbox.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/notice.h"
#include "store/apply/common/retention_clock.h"
#include "store/apply/common/retention_rules.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/import_order.h"
#include "store/apply/user/inbox_retention.h"
#include "store/apply/user/inbox_rewrite.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define TRIM_EVERY 128    /* the inbox is trimmed when a cursor or the head passes a multiple of this */
#define TRIM_ROWS 512     /* maximum rows deleted by one ack */
#define ROW_BYTES 150     /* approximate size of an inbox row */
#define TRIM_ROWS_OLD 256 /* maximum rows trimmed per user in one append; low because an append has many users */

/* ---- trimming ---- */

/* Returns true if the row is older than `before`. A row that is not found was written by this log entry, so it is
 * new. */
static bool row_expired(store_fsm *fsm, const store_user *user, uint64_t inbox_seq, uint64_t before)
{
    store_key key;
    mesh_slice value;
    ProtobufCMessage *message;
    store_key_inbox(&key, user->slot, user->id, inbox_seq);
    mesh_err err = store_rows_get(fsm->rows, &key, false, &value);
    if (err == MESH_NOT_FOUND) {
        return false;
    }
    if (err != MESH_OK || mesh_wire_unpack(&mesh__entry__descriptor, value, fsm->arena, &message) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return ((const Mesh__Entry *)message)->ts_ms < before;
}

static uint64_t expiry_cutoff(const store_fsm *fsm)
{
    uint64_t keep = (uint64_t)STORE_INBOX_KEEP_MS, now = store_retention_clock_now(fsm);
    return now > keep ? now - keep : 0;
}

/* Deletes the rows up to `acked` and those older than `before`, at most `rows` in total. The last row is kept because
 * it defines the head. */
static void trim(store_fsm *fsm, store_user *user, uint64_t acked, uint64_t before, uint64_t rows)
{
    uint64_t last = user->trimmed + rows;
    if (user->head == 0) {
        return;
    }
    last = last < user->head - 1 ? last : user->head - 1;
    uint64_t upto = acked < last ? acked : last;
    upto = upto > user->trimmed ? upto : user->trimmed;
    while (upto < last && row_expired(fsm, user, upto + 1, before)) {
        upto++;
    }
    if (upto == user->trimmed) {
        return;
    }
    mesh_stats_add(fsm->stats, STORE_M_TRIMMED, upto - user->trimmed);
    for (uint64_t seq = user->trimmed + 1; seq <= upto; seq++) {
        store_key key;
        store_key_inbox(&key, user->slot, user->id, seq);
        store_rows_delete(fsm->rows, &key);
    }
    user->trimmed = upto;
    store_user_save(user, fsm->rows);
}

void store_inbox_acked(store_fsm *fsm, store_user *user, uint64_t from, uint64_t to, uint64_t by_all)
{
    if (from / TRIM_EVERY != to / TRIM_EVERY) {
        trim(fsm, user, by_all, expiry_cutoff(fsm), TRIM_ROWS);
    }
}

/* Reads the last inbox row, which is kept because it defines the head. Returns NULL if there is none, or on failure
 * (see fsm->error). */
static Mesh__Entry *head_row(store_fsm *fsm, const store_user *user, store_key *key)
{
    mesh_slice value;
    ProtobufCMessage *message;
    store_key_inbox(key, user->slot, user->id, user->head);
    mesh_err err = store_rows_get(fsm->rows, key, false, &value);
    if (err == MESH_NOT_FOUND) {
        return NULL; /* a placeholder user has no inbox rows */
    }
    if (err != MESH_OK || mesh_wire_unpack(&mesh__entry__descriptor, value, fsm->arena, &message) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return NULL;
    }
    return (Mesh__Entry *)message;
}

/* Removes the content of the head row. */
static void blank_head(store_fsm *fsm, const store_user *user)
{
    static char none[] = "";
    store_key key;
    Mesh__Entry *row = head_row(fsm, user, &key);
    if (row == NULL) {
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
    fsm->needs_purge = fsm->needs_purge || user->trimmed > trimmed;
    store_key_inbox(&key, user->slot, user->id, 0);
    store_kv_deleted(fsm->kv, store_key_slice(&key), (user->trimmed - trimmed) * (key.size + ROW_BYTES));
    Mesh__Entry *row = user->head > 0 && user->trimmed == user->head - 1 ? head_row(fsm, user, &key) : NULL;
    if (row != NULL && row->ts_ms < before && store_retention_rules_has_content(row)) {
        fsm->needs_purge = true;
        store_retention_rules_tombstone(row);
        store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
    }
}

/* ---- append ---- */

/* Returns true if the entry is stored on this shard. */
static bool is_here(store_fsm *fsm, const Mesh__Entry *entry)
{
    store_key key;
    mesh_slice value;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, entry->chat);
    store_key_entry(&key, slot, entry->chat, entry->seq);
    mesh_err err = store_fsm_owns(fsm, slot) ? store_rows_get(fsm->rows, &key, false, &value) : MESH_NOT_FOUND;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT; /* treating an unreadable row as missing would make replicas diverge */
    }
    return err == MESH_OK;
}

/* Stores one shared copy of an entry from another shard, if it goes to enough inboxes. Returns false if each inbox must
 * store the full entry instead. */
static bool keep_copy(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes)
{
    static char none[] = "";
    if (inboxes < STORE_COPY_USERS || fsm->level < STORE_GROUP_LEVEL_SPARSE) {
        return false;
    }
    Mesh__Entry copy = *entry;
    store_key key;
    mesh_slice old;
    mesh_buf packed = { 0 };
    copy.chat = none; /* the key contains the chat ID */
    copy.before = 0;
    mesh_wire_pack(&copy, &packed);
    store_key_copied(&key, mesh_id_slot(fsm->hash_key, entry->chat), entry->chat, entry->seq);
    /* An edit calls this function once per inbox, so skip the write if the copy is unchanged. */
    bool same = store_rows_get(fsm->rows, &key, false, &old) == MESH_OK && old.size == packed.size &&
                memcmp(old.data, packed.data, old.size) == 0;
    if (!same) {
        store_rows_put(fsm->rows, &key, mesh_buf_slice(&packed), STORE_ROW_ENTRY);
    }
    mesh_buf_fini(&packed);
    return true;
}

/* An inbox row is normally the full entry. If the entry is long or shared and this shard stores it, the row only
 * references it (body_elsewhere). */
void store_inbox_pack(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes, mesh_buf *out)
{
    Mesh__Entry row = *entry;
    row.shared = row.noted = false;
    row.plain = 0;
    row.quote = NULL; /* exclude quote and names when deciding whether the entry is long */
    row.n_user_names = 0;
    bool is_long = mesh_wire_size(&row) > 2 * STORE_INBOX_INLINE || row.body.len > STORE_INBOX_INLINE;
    row.quote = entry->quote;
    row.n_user_names = entry->n_user_names;
    if ((is_long || entry->shared) && (is_here(fsm, entry) || (is_long && keep_copy(fsm, entry, inboxes)))) {
        row.body = (ProtobufCBinaryData){ 0 };
        row.n_attachments = 0;
        row.n_users = 0;
        row.n_user_names = 0;
        row.n_mentions = 0;
        row.quote = NULL;
        row.body_elsewhere = true;
    }
    /* nonzero, so that the field is packed and store_inbox_link can overwrite it */
    row.before = fsm->level >= STORE_GROUP_LEVEL_CONVERSATION ? 1 : 0;
    mesh_buf_clear(out);
    mesh_wire_pack(&row, out);
}

void store_inbox_link(store_fsm *fsm, mesh_buf *row, uint64_t before)
{
    if (fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        uint8_t *at = row->data + row->size - 8; /* `before` is the last field, a little-endian fixed64 */
        mesh_put_u32le(at, (uint32_t)before);
        mesh_put_u32le(at + 4, (uint32_t)(before >> 32));
    }
}

/* Appends the entry to one inbox. `prev` is the seq of the chat's previous entry that the user was entitled to. The
 * append succeeds only if `prev` is the chat's last entry in this inbox. That check alone guarantees ordered,
 * exactly-once delivery:
 * - If the inbox already has the entry, the result is DUP.
 * - If the last entry is not `prev`, the result is GAP, and the outbox sends the missing entries. */
static mesh_err append_one(store_fsm *fsm, const Mesh__Entry *entry, store_user *user, uint64_t prev, mesh_buf *row,
                           store_row_use use, Mesh__AppendResult *result)
{
    Store__UserChatRow position;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, entry->chat);
    mesh_err err = store_entry_user_chat(fsm, fsm->arena, &key, true, &position);
    if (err != MESH_OK) {
        return err;
    }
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
    bool many = fsm->level >= STORE_GROUP_LEVEL_APPS && user->chats >= STORE_PLACEHOLDER_USER_CHATS_MAX;
    bool asleep = user->is_placeholder && fsm->level >= STORE_GROUP_LEVEL_SPARSE && !many;
    if (!asleep) {
        store_placeholder_user_wake(user, fsm->rows);
    }
    bool ruled = !asleep && store_inbox_retention_add(fsm, user, entry);
    if (position.last_seq == 0) {
        user->chats++;
    }
    if ((position.last_seq == 0 || ruled) && !asleep) {
        store_user_save(user, fsm->rows);
    }
    uint64_t before = position.inbox_seq;
    store_import_order_on_entry(fsm, user, entry, &position);
    if (fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        store_blocks_on_entry(fsm, user, entry, &position);
        store_receipts_user_on_entry(fsm, user, entry, &position);
        position.count = entry->count;
    }
    if (user->n_push_devices > 0 && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT &&
        strcmp(entry->sender, user->id) != 0) {
        store_push_schedule(fsm, user);
    }
    position.last_seq = entry->seq;
    position.inbox_seq = ++user->head;
    if (strcmp(entry->sender, user->id) == 0 &&
        (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT || fsm->level < STORE_GROUP_LEVEL_REFERENCES)) {
        position.own_count = entry->count;
    }
    store_recent_move(&user->recent, entry->chat, before, position.inbox_seq, position.own_count);
    store_rows_pack(fsm->rows, &key, &position, STORE_ROW_HOT);
    result->state = MESH__APPEND_STATE__APPEND_DONE;
    result->inbox_seq = user->head;
    mesh_stats_add(fsm->stats, STORE_M_APPENDS, 1);
    if (asleep) {
        return fsm->error;
    }
    store_key_inbox(&key, user->slot, user->id, user->head);
    store_inbox_link(fsm, row, before);
    store_rows_add(fsm->rows, &key, mesh_buf_slice(row), use);
    if (user->head % TRIM_EVERY == 0) {
        /* Nothing else trims the inbox of a user who never acks. */
        trim(fsm, user, 0, expiry_cutoff(fsm), TRIM_ROWS_OLD);
    }
    return fsm->error;
}

static mesh_err append_unless_fenced(store_fsm *fsm, const Mesh__Entry *entry, const Mesh__Recipient *to,
                                     uint64_t epoch, mesh_buf *row, Mesh__AppendResult *result)
{
    store_user *user;
    mesh_err err = store_users_get(fsm->users, to->user, &user);
    if (err != MESH_OK) {
        return err;
    }
    result->era = fsm->eras[user->slot];
    if (!store_fsm_owns(fsm, user->slot)) { /* the sender's slot map differs; it will retry */
        result->state = MESH__APPEND_STATE__APPEND_REFUSED;
        mesh_stats_add(fsm->stats, STORE_M_APPEND_REFUSED, 1);
        return MESH_OK;
    }
    if (fsm->fences[user->slot] > epoch) {
        result->state = MESH__APPEND_STATE__APPEND_REFUSED;
        result->expected = fsm->fences[user->slot];
        mesh_stats_add(fsm->stats, STORE_M_APPEND_REFUSED, 1);
        return MESH_OK;
    }
    /* Keep the inbox row cached (STORE_ROW_ENTRY), because a later message of this log entry may need to edit or delete
     * its text. */
    err = append_one(fsm, entry, user, to->prev, row, STORE_ROW_ENTRY, result);
    mesh_stats_add(fsm->stats, STORE_M_APPEND_GAPS, result->state == MESH__APPEND_STATE__APPEND_GAP ? 1 : 0);
    return err;
}

/* If the appended entry is an edit or deletion, updates the inboxes' copies of the message. */
static mesh_err rewrite_appended(store_fsm *fsm, const Mesh__Append *append)
{
    mesh_err err = MESH_OK;
    if (append->entry->kind != MESH__ENTRY_KIND__ENTRY_EDITED &&
        (append->entry->kind != MESH__ENTRY_KIND__ENTRY_DELETED || append->entry->n_users > 0)) {
        return MESH_OK;
    }
    store_inbox_rewrite w = store_inbox_rewrite_begin(fsm, append->entry, append->n_users);
    for (size_t i = 0; i < append->n_users && err == MESH_OK; i++) {
        err = store_inbox_rewrite_inbox(&w, append->users[i]->user);
    }
    return err == MESH_OK ? store_inbox_rewrite_copies(&w) : err;
}

/* Applies notices that arrive in an append, which has one recipient per notice. The epoch is not checked: no session
 * depends on notices, so any router may deliver them. Success is reported as DUP, so that the router does not look for
 * a new inbox entry. */
static void apply_notices(store_fsm *fsm, const Mesh__Append *append, Mesh__Appended *appended)
{
    for (size_t i = 0; i < append->n_users && fsm->error == MESH_OK; i++) {
        const Mesh__Marks *marks = append->entry->marks[i];
        mesh_slot slot = mesh_id_slot(fsm->hash_key, marks->to);
        Mesh__AppendResult *result = appended->results[i];
        bool takes =
            store_fsm_owns(fsm, slot) && !store_notice_budget_spent(fsm) && !store_blocks_leave_is_early(fsm, marks);
        result->era = fsm->eras[slot];
        result->state = takes ? MESH__APPEND_STATE__APPEND_DUP : MESH__APPEND_STATE__APPEND_REFUSED;
        if (takes) {
            fsm->apply_notice(fsm, marks);
        }
    }
}

void store_apply_append(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Append *append = msg->append;
    store_inbox_pack(fsm, append->entry, append->n_users, &fsm->scratch);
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
        apply_notices(fsm, append, appended);
    }
    for (size_t i = 0; i < append->n_users && append->entry->n_marks == 0; i++) {
        if (append_unless_fenced(fsm, append->entry, append->users[i], msg->epoch, &fsm->scratch, &results[i]) !=
            MESH_OK) {
            store_entry_respond_corrupt(fsm, fsm->arena, answer);
            return;
        }
    }
    if (rewrite_appended(fsm, append) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_APPENDED;
    answer->appended = appended;
}

/* ---- entries created by the current log entry ---- */

/* Appends the entry to the inboxes of the chat's members on this shard. The fence is not checked, because it guards
 * against outdated routers and no router is involved here.
 *
 * GAP means that an earlier entry of the chat is still in flight to the inbox. The outbox then delivers both in order.
 * The remaining members probably lack the earlier entry too, so this function skips them and leaves them to the
 * outbox. */
static mesh_err append_own(store_fsm *fsm, store_pending_entry *owed, const store_chat *chat)
{
    store_inbox_pack(fsm, owed->entry, chat->n_members, &fsm->scratch);
    owed->inbox_seqs = mesh_arena_alloc(fsm->arena, chat->n_members * sizeof *owed->inbox_seqs);
    memset(owed->inbox_seqs, 0, chat->n_members * sizeof *owed->inbox_seqs);
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        store_user *user;
        Mesh__AppendResult result = MESH__APPEND_RESULT__INIT;
        if (!store_member_entitled(member, owed->entry->seq)) {
            continue;
        }
        mesh_err err = store_users_get(fsm->users, member->user, &user);
        if (err == MESH_OK && store_fsm_owns(fsm, user->slot) && mesh_ring_shard(fsm->ring, user->slot) == fsm->shard) {
            err = append_one(fsm, owed->entry, user, store_member_prev(member, owed->entry->seq), &fsm->scratch,
                             STORE_ROW_ONLY, &result);
        }
        if (err != MESH_OK) {
            return err;
        }
        if (result.state == MESH__APPEND_STATE__APPEND_GAP) {
            mesh_stats_add(fsm->stats, STORE_M_LEFT, 1);
            break;
        }
        owed->inbox_seqs[i] = result.state == MESH__APPEND_STATE__APPEND_DONE ? result.inbox_seq : 0;
    }
    return MESH_OK;
}

void store_apply_inboxes(store_fsm *fsm)
{
    size_t room = STORE_ENTRY_APPENDS_MAX;
    for (size_t i = 0; i < fsm->n_pending && fsm->error == MESH_OK; i++) {
        store_chat *chat;
        mesh_err err = store_chats_get(fsm->chats, fsm->pending[i].entry->chat, &chat);
        if (err == MESH_OK && chat->n_members <= room) {
            room -= chat->n_members;
            err = append_own(fsm, &fsm->pending[i], chat);
        } else {
            mesh_stats_add(fsm->stats, STORE_M_LEFT, 1);
        }
        if (err != MESH_OK) {
            fsm->error = MESH_CORRUPT;
        }
    }
}
