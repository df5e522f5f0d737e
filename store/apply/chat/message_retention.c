/* Applies the Expire message, which deletes data that is past its retention period: chat entries, this shard's copies
 * of chat entries, and inbox rows. store/leader/retention_scan.c finds that data on the leader. */
#include "store/apply/chat/message_retention.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/channel/cleanup.h"
#include "store/apply/channel/notices.h"
#include "store/apply/chat/messages/cold_jobs.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/messages/redelivery.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/deleted_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/search/search_index.h"
#include "store/apply/user/account.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/deleted_mark.h"
#include "store/apply/user/erasure/forwards.h"
#include "store/apply/user/inbox/inbox_retention.h"
#include "store/apply/user/next_owner.h"

typedef struct store_message_retention_job {
    struct store_message_retention_job *next;
    const Mesh__Expire *ask;
} store_message_retention_job;

/* ---- retention rules ---- */

static uint32_t rule_of(const store_chat *chat, uint64_t now_ms)
{
    return store_retention_rules_period(chat->keep_days, chat->previous_keep_days, chat->keep_from_ms, now_ms);
}

void store_message_retention_set_rule(store_fsm *fsm, store_chat *chat, uint32_t days)
{
    uint64_t now = store_retention_clock_now(fsm);
    uint32_t counts = rule_of(chat, now);
    bool waits = days != 0 && (counts == 0 || days < counts);
    chat->keep_days = days;
    chat->previous_keep_days = waits ? counts : 0;
    chat->keep_from_ms = waits ? now + STORE_RETENTION_RULES_GRACE_MS : 0;
}

void store_message_retention_hold_rule(store_fsm *fsm, store_chat *chat)
{
    bool blocked = false;
    uint64_t now = store_retention_clock_now(fsm);
    for (size_t i = 0; i < chat->n_members; i++) {
        blocked = blocked || chat->members[i]->block % 2 == 1;
    }
    if (blocked && chat->keep_from_ms > now) {
        chat->keep_from_ms = UINT64_MAX;
    } else if (!blocked && chat->keep_from_ms == UINT64_MAX) {
        chat->keep_from_ms = now + STORE_RETENTION_RULES_GRACE_MS;
    }
}

/* ---- chats ---- */

static void drop_row(store_fsm *fsm, const store_key *key, size_t bytes)
{
    fsm->entry.needs_purge = true;
    store_rows_delete(fsm->rows, key);
    store_kv_deleted(fsm->kv, store_key_slice(key), key->size + bytes);
}

/* Returns true if the Raft log entry being applied contains a reply or a change to a message of this chat. Expiry must
 * then wait for a later log entry, because it scans LevelDB, which does not yet contain the rows that the current one
 * has written. */
static bool is_changing(const store_fsm *fsm, const char *chat)
{
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        const Mesh__Entry *entry = fsm->pending[i].entry;
        if ((entry->ref_seq != 0 || entry->thread != 0) && strcmp(entry->chat, chat) == 0) {
            return true;
        }
    }
    return false;
}

/* An iterator over a chat's reaction rows, which are keyed by seq and are deleted when their message expires. A message
 * can have one such row for each member who reacted. */
typedef struct notes {
    store_scan scan;
    size_t prefix; /* length of the key before the seq */
} notes;

static notes notes_from(store_fsm *fsm, const store_key *first)
{
    notes list = { store_scan_numbered(fsm->kv, first), first->size - sizeof(uint64_t) };
    store_scan_next(&list.scan);
    return list;
}

/* Deletes the reaction rows of the messages up to seq, but at most `max` rows. Returns the number of rows deleted. */
static size_t drop_notes(store_fsm *fsm, notes *list, uint64_t seq, size_t max)
{
    size_t n = 0;
    for (; n < max && list->scan.valid; store_scan_next(&list->scan), n++) {
        store_key key;
        if (mesh_get_u64be(list->scan.key.data + list->prefix) > seq) {
            break;
        }
        store_key_from(&key, list->scan.key);
        drop_row(fsm, &key, 0);
    }
    return n;
}

/* Deletes the entry's row in the thread index. */
static void drop_thread_row(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    store_key key;
    if (entry->thread != 0) {
        store_key_reply(&key, chat->slot, chat->id, entry->thread, entry->seq);
        drop_row(fsm, &key, 0);
    }
}

static void drop_entry(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry, size_t bytes)
{
    store_key key;
    if (entry->seq !=
        chat->picture_seq) { /* the current avatar is kept; see store/apply/chat/settings/group_avatar.h */
        store_key_entry(&key, chat->slot, chat->id, entry->seq);
        drop_row(fsm, &key, bytes);
    }
    if (entry->client_msg_id[0] != '\0') {
        store_key_dedupe(&key, chat->slot, chat->id, entry->sender, entry->client_msg_id);
        drop_row(fsm, &key, 0);
    }
    drop_thread_row(fsm, chat, entry);
    store_deleted_index_expire(fsm, chat, entry);
    store_search_index_expire(fsm, chat, entry->seq);
    chat->expired_seq = entry->seq;
    chat->expired_count = entry->count;
    mesh_stats_add(fsm->stats, STORE_M_EXPIRED, 1);
}

static void tombstone_head(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry)
{
    drop_thread_row(fsm, chat, entry);
    store_deleted_index_expire(fsm, chat, entry);
    fsm->entry.needs_purge = true;
    store_retention_rules_tombstone(entry);
    store_entry_save(fsm, chat, entry);
    chat->expired_count = entry->count;
    chat->preview_seq = chat->head_seq;
    chat->timeline_seq = chat->head_seq;
}

/* Requests the recall of the chat's oldest cold blocks, as far as they start with an expired entry. Returns the first
 * cold seq, at which expiry must stop, or UINT64_MAX. */
static uint64_t recall_expired(store_fsm *fsm, const store_chat *chat, uint64_t before)
{
    const Store__ColdBlockRow *block = store_cold_index_nearest(fsm, chat, chat->expired_seq + 1, true);
    uint64_t first = block != NULL ? block->first_seq : UINT64_MAX;
    /* Limit the distance, so that recalled entries cannot pile up faster than they are deleted. */
    uint64_t end = chat->expired_seq + STORE_MESSAGE_RETENTION_RECALL;
    while (block != NULL && block->stored_ms < before && (block->first_seq == first || block->first_seq <= end)) {
        store_cold_jobs_add(fsm, chat, block->first_seq, NULL);
        block = store_cold_index_nearest(fsm, chat, block->last_seq + 1, true);
    }
    return first;
}

/* Deletes one batch of expired entries, oldest first. Returns false if nothing changed. The iterators do not see chat
 * entries that the current log entry has created, which is harmless because such entries are too new to have expired.
 * The iterators start after chat->expired_seq, because LevelDB would otherwise have to skip every previously deleted
 * row. */
static bool drop_entries(store_fsm *fsm, store_chat *chat, uint64_t before)
{
    store_key first;
    size_t rows = 0, bytes = 0, noted = 0;
    bool changed = false;
    uint64_t first_cold = recall_expired(fsm, chat, before);
    store_key_note(&first, chat->slot, chat->id, chat->expired_seq + 1);
    notes all = notes_from(fsm, &first);
    store_key_own_notes(&first, chat->slot, chat->id, chat->expired_seq + 1);
    notes own = notes_from(fsm, &first);
    store_key_entry(&first, chat->slot, chat->id, chat->expired_seq + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &first);
    while (store_scan_next(&scan) && rows < STORE_MESSAGE_RETENTION_ROWS && bytes < STORE_MESSAGE_RETENTION_BYTES &&
           noted < STORE_MESSAGE_RETENTION_REACTIONS && !store_notice_budget_spent(fsm)) {
        uint64_t seq = store_key_number(scan.key);
        mesh_arena_reset(fsm->row_arena);
        Mesh__Entry *entry = store_scan_unpack(&scan, &mesh__entry__descriptor, fsm->row_arena);
        if (entry == NULL || seq > first_cold) {
            break;
        }
        entry->seq = seq;
        bool stays = seq == chat->head_seq;
        if (store_retention_rules_stored_ms(fsm, entry) >= before ||
            (stays && !store_retention_rules_has_content(entry))) {
            break;
        }
        changed = true;
        store_followers_on_expiry(fsm, chat, entry);
        store_forwards_forget(fsm, chat, entry);
        stays ? tombstone_head(fsm, chat, entry) : drop_entry(fsm, chat, entry, scan.value.size);
        /* In a channel, limit the number of per-user reaction rows deleted here. A cleanup pass
         * (store/apply/channel/cleanup.h) deletes the rest. */
        size_t max = store_cleanup_covers(chat) ? STORE_MESSAGE_RETENTION_REACTIONS - noted : SIZE_MAX;
        noted += drop_notes(fsm, &own, chat->expired_seq, max) + drop_notes(fsm, &all, chat->expired_seq, SIZE_MAX);
        rows++;
        bytes += scan.value.size;
    }
    store_fsm_close_scan(fsm, &scan);
    store_fsm_close_scan(fsm, &all.scan);
    store_fsm_close_scan(fsm, &own.scan);
    return changed;
}

static void expire_chat(store_fsm *fsm, const Mesh__Expire *ask)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, ask->id, &chat);
    if (err != MESH_OK) {
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return;
    }
    store_notices_repair(fsm, chat);
    if (store_redelivery_step(fsm, chat)) {
        return;
    }
    uint64_t now = store_retention_clock_now(fsm), expired_count = chat->expired_count;
    if (is_changing(fsm, chat->id) || store_notice_budget_spent(fsm) ||
        !drop_entries(fsm, chat, store_retention_rules_cutoff(now, ask->keep_days, rule_of(chat, now)))) {
        store_cleanup_step(fsm, chat);
        return;
    }
    store_cleanup_schedule(fsm, chat);
    store_receipts_chat_expired(fsm, chat);
    if (chat->expired_count > expired_count) {
        store_notices_removed(fsm, chat, chat->expired_count);
    }
    store_redelivery_announce_expiry(fsm, chat);
    for (size_t i = chat->n_pinned; i-- > 0;) {
        if (chat->pinned[i] <= chat->expired_seq) {
            store_chat_unpin(chat, chat->pinned[i]);
        }
    }
    store_chat_save(chat, fsm->rows);
}

/* ---- inboxes and copies ---- */

static void expire_inbox(store_fsm *fsm, const Mesh__Expire *ask)
{
    store_user *user;
    if (store_users_get(fsm->users, ask->id, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_next_owner_resume_handover(fsm, user);
    if (store_account_lacks_deleted_mark(fsm, fsm->arena, ask->id)) {
        store_deleted_mark_set(fsm, user, true);
    }
    const store_inbox_retention rules = { user->n_rules, user->rule_days, user->rule_until_ms, user->rule_from_ms };
    uint64_t before = store_inbox_retention_cutoff(store_retention_clock_now(fsm), ask->keep_days, rules);
    if (before > 0 && !user->is_placeholder) {
        store_inbox_expire(fsm, user, before, STORE_MESSAGE_RETENTION_INBOX);
    }
}

static void expire_copies(store_fsm *fsm, const Mesh__Expire *ask)
{
    store_key key;
    store_key_legacy_copy(&key, mesh_id_slot(fsm->hash_key, ask->id), ask->id, ask->from);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    for (size_t n = 0; store_scan_next(&scan) && n < STORE_MESSAGE_RETENTION_ROWS; n++) {
        mesh_arena_reset(fsm->row_arena);
        const Mesh__Entry *copy = store_scan_unpack(&scan, &mesh__entry__descriptor, fsm->row_arena);
        if (copy == NULL || !store_retention_rules_copy_expired(fsm, copy, ask->keep_days)) {
            break;
        }
        store_key_legacy_copy(&key, mesh_id_slot(fsm->hash_key, ask->id), ask->id, store_key_number(scan.key));
        drop_row(fsm, &key, 0);
    }
    store_fsm_close_scan(fsm, &scan);
}

/* ---- the request ---- */

void store_apply_expire(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    store_message_retention_job *job = mesh_arena_alloc(fsm->arena, sizeof *job);
    job->ask = msg->expire;
    job->next = fsm->entry.expiring;
    fsm->entry.expiring = job;
}

/* Runs the queued expiry jobs. Skips the chats and inboxes whose slot started to move during this log entry, because
 * the rows of a moving slot must not change. */
void store_message_retention_settle(store_fsm *fsm)
{
    for (const store_message_retention_job *job = fsm->entry.expiring; job != NULL && fsm->error == MESH_OK;
         job = job->next) {
        if (job->ask->what == MESH__EXPIRE_WHAT__EXPIRE_COPIES) {
            expire_copies(fsm, job->ask);
        } else if (!store_fsm_owns_id(fsm, job->ask->id)) {
            continue;
        } else if (job->ask->what == MESH__EXPIRE_WHAT__EXPIRE_INBOX) {
            expire_inbox(fsm, job->ask);
        } else {
            expire_chat(fsm, job->ask);
        }
    }
    fsm->entry.expiring = NULL;
}
