/* Deletes an erased or banned user's content from a chat, in batches. The user's shard starts the work with an internal
 * message (a notice) to the chat. The batches are the steps of a chain (store/apply/common/chain.h). */
#include "store/apply/chat/erase_chat.h"

#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/version.h"
#include "store/apply/channel/notice_queue.h"
#include "store/apply/channel/notices.h"
#include "store/apply/chat/apply_change.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/chat/messages/cleaned_reactions.h"
#include "store/apply/chat/messages/cold_jobs.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/settings/authors.h"
#include "store/apply/chat/settings/group_avatar.h"
#include "store/apply/chat/settings/listing.h"
#include "store/apply/chat/vacancy.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/notice/notice.h"
#include "store/apply/notice/notice_kind.h"
#include "store/apply/search/block_users.h"
#include "store/apply/search/search_index.h"
#include "store/apply/user/bans/ban_cleanup.h"
#include "store/apply/user/erasure/erase.h"
#include "store/apply/webhooks/webhook_versions.h"

typedef struct store_erase_job {
    struct store_erase_job *next;
    const Mesh__Marks *marks;
} store_erase_job;

typedef struct budget { /* How much erasure work the current log entry may still do. */
    size_t rows, bytes, texts, copies;
} budget;

static store_chain_start start_of(const Mesh__Marks *marks)
{
    /* One erasure can start two chains in a chat, and the second only deletes forwards. */
    const uint64_t number = marks->erasing->forwards != NULL ? ~marks->erasing->number : marks->erasing->number;
    return (store_chain_start){ .owner = marks->to, .origin = marks->user, .number = number };
}

static void report(store_fsm *fsm, const Mesh__Marks *marks, Mesh__Erasing *state)
{
    Mesh__Marks report = MESH__MARKS__INIT;
    report.to = marks->user;
    if (marks->cleanup != NULL) {
        report.cleanup = marks->cleanup;
        report.step_id = marks->cleanup->step_id;
    } else {
        report.chat = marks->to;
        report.erasing = state;
    }
    store_notice_enqueue(fsm, &report);
}

static void report_done(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chain_finish(fsm, start_of(marks));
    report(fsm, marks, marks->erasing);
}

/* Returns false for a deletion that the user's shard does not wait for: that of a late forward, or one that `chat.ban`
 * has started. */
static bool is_awaited(const Mesh__Marks *marks)
{
    if (marks->erasing->forwards != NULL) {
        return marks->erasing->number != 0;
    }
    return marks->erasing->by[0] == '\0' || marks->cleanup != NULL;
}

/* Returns true if the notice is the one with which the user's shard starts the work. */
static bool is_start(const Mesh__Marks *marks)
{
    return marks->step_id == 0 && marks->erasing->from == 0 && is_awaited(marks);
}

void store_erase_chat_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chain_state state = is_start(marks) ? store_chain_begin(fsm, start_of(marks)) : STORE_CHAIN_NEW;
    if (state == STORE_CHAIN_FINISHED) {
        report_done(fsm, marks);
    }
    if (state != STORE_CHAIN_NEW) {
        return;
    }
    store_erase_job *job = mesh_arena_alloc(fsm->arena, sizeof *job);
    job->marks = marks;
    job->next = fsm->entry.erasing;
    fsm->entry.erasing = job;
}

void store_erase_chat_postpone(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (store_notice_kind_of(marks) == STORE_NOTICE_ERASE_CHAT && marks->erasing->forwards == NULL &&
        is_awaited(marks) && !store_notice_budget_spent(fsm)) {
        Mesh__Erasing state = *marks->erasing;
        state.postponed = true;
        report(fsm, marks, &state);
    }
}

static size_t subtract(size_t left, size_t used)
{
    return left > used ? left - used : 0;
}

static bool may_continue(const store_fsm *fsm, const budget *left)
{
    return fsm->error == MESH_OK && left->rows > 0 && left->bytes > 0 && left->texts > 0 && left->copies > 0;
}

/* ---- one chat ---- */

/* Searches fsm->pending, starting at index `from`, for the entry that announces that the user has left. Marks that
 * entry as part of an erasure, so that clients remove the user's name. */
static void flag_departure(store_fsm *fsm, const store_chat *chat, size_t from)
{
    for (size_t i = from; i < fsm->entry.n_pending && fsm->level >= STORE_GROUP_LEVEL_REFERENCES; i++) {
        Mesh__Entry *entry = fsm->pending[i].entry;
        if (entry->kind == MESH__ENTRY_KIND__ENTRY_LEFT) {
            entry->erased = true;
            entry->n_user_names = 0;
            store_entry_save(fsm, chat, entry);
        }
    }
}

/* Removes the user from the chat. Returns false if the removal must be retried in a later Raft log entry, because the
 * current one has reached its work limit (FAULT_BUSY). */
static bool leave(store_fsm *fsm, const store_chat *chat, const Mesh__Marks *marks)
{
    static char none[] = "";
    Mesh__Msg answer = MESH__MSG__INIT;
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    edit.user = marks->user;
    edit.user_name = none;
    edit.chat = chat->id;
    edit.client_msg_id = store_vacancy_departure_id(fsm->arena, marks->erasing->number);
    edit.op = MESH__EDIT_OP__EDIT_DECLINE;
    msg.key = chat->id;
    msg.guests_inherit_last = marks->erasing->guests_inherit_last;
    fsm->slot = chat->slot;
    size_t queued = fsm->entry.n_pending;
    store_apply_chat_dismiss(fsm, &msg, &answer);
    flag_departure(fsm, chat, queued);
    return answer.body_case != MESH__MSG__BODY_FAULT || answer.fault->code != FAULT_BUSY;
}

/* Unlists the chat if only the user runs it. Requires left->texts > 0. */
static void unlist(store_fsm *fsm, store_chat *chat, const char *user, char *by, budget *left)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1_5 && !chat->deleted && store_listing_is_run_only_by(chat, user)) {
        store_apply_chat_unlist(fsm, chat, by);
        left->texts--;
    }
}

static bool is_to_delete(const Mesh__Entry *entry, const Mesh__Marks *marks)
{
    return (marks->erasing->forwards == NULL && strcmp(entry->sender, marks->user) == 0) ||
           (entry->forwarded != NULL && strcmp(entry->forwarded->sender, marks->user) == 0);
}

/* Removes the user's name and mentions of the user from an entry that is kept. Returns true if the entry changed. */
static bool clean(Mesh__Entry *entry, const char *user)
{
    static char none[] = "";
    bool named = strcmp(entry->sender, user) == 0 && entry->sender_name[0] != '\0';
    entry->sender_name = named ? none : entry->sender_name;
    return mesh_entry_blank_mention(entry, user) || named;
}

/* Returns true if the entry has text or an avatar to delete. */
static bool has_content(const Mesh__Entry *entry)
{
    return (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT || store_group_avatar_is_entry(entry)) && !entry->deleted;
}

/* The deletion of a reply can notify all followers of its thread, which may use up this log entry's notices. */
static void count_deletion(const store_fsm *fsm, const Mesh__Entry *message, budget *left)
{
    left->texts = message != NULL && store_followers_is_busy(fsm, message) ? 0 : left->texts - 1;
}

static void erase_entry(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, uint64_t seq, budget *left)
{
    const char *user = marks->user;
    Mesh__Entry *entry;
    mesh_arena_reset(fsm->row_arena);
    mesh_err err = store_entry_read_row(fsm, fsm->row_arena, chat->id, seq, STORE_ON_COLD_SKIP, &entry);
    left->rows--;
    if (err != MESH_OK) { /* a missing entry has no text to delete, and a cold one is left to finish_cold */
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return;
    }
    left->bytes = subtract(left->bytes, mesh_wire_size(entry));
    if (has_content(entry) && is_to_delete(entry, marks)) {
        /* The entry must stay valid after row_arena is reset, so read it again into fsm->arena. */
        err = store_entry_read_row(fsm, fsm->arena, chat->id, seq, STORE_ON_COLD_FAIL, &entry);
        fsm->error = err == MESH_OK ? fsm->error : MESH_CORRUPT;
        left->copies =
            err == MESH_OK ? subtract(left->copies, store_apply_change_erase(fsm, chat, user, true, entry)) : 0;
        count_deletion(fsm, err == MESH_OK ? entry : NULL, left);
    } else if (marks->erasing->forwards == NULL && clean(entry, user)) {
        store_entry_save(fsm, chat, entry);
    }
}

static bool lists_item(const Store__OutboxRow *row, const char *chat, uint64_t seq)
{
    for (size_t i = 0; i < row->n_items; i++) {
        if (row->items[i]->seq == seq && strcmp(row->items[i]->chat, chat) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if every delivery of this chat entry has been confirmed. Returns false if that is unknown, because the
 * outbox is too long to search or the chat's slot has brought deliveries from another shard. */
static bool is_delivered(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        if (fsm->pending[i].entry->seq == seq && strcmp(fsm->pending[i].entry->chat, chat->id) == 0) {
            return false;
        }
    }
    store_key moved;
    store_key_slot_rows(&moved, STORE_TABLE_MOVED_DELIVERY, chat->slot);
    store_scan scan = store_scan_prefix(fsm->kv, &moved);
    store_scan_next(&scan);
    if (!store_fsm_close_scan(fsm, &scan)) {
        return false;
    }
    scan = store_scan_table(fsm->kv, STORE_TABLE_OUTBOX);
    for (size_t bytes = 0; store_scan_next(&scan) && bytes < STORE_ERASE_BYTES; bytes += scan.value.size) {
        mesh_arena_reset(fsm->row_arena);
        const Store__OutboxRow *row = store_scan_unpack(&scan, &store__outbox_row__descriptor, fsm->row_arena);
        if (row == NULL || lists_item(row, chat->id, seq)) {
            break;
        }
    }
    return store_fsm_close_scan(fsm, &scan);
}

/* Tells the other shards to remove the user's name from their copies of the chat's entries. The copies can contain the
 * name even if the user has no message to delete. Returns false if the erasure budget (`left`) is used up.
 *
 * The function adds the user to `erased_users` in the last chat entry that the user received, and sends that entry
 * through the outbox again. This way no copy is missed: the outbox follows an inbox that moves to another shard, and an
 * inbox accepts the entry only after all earlier ones. All imported authors share the chat's last entry, so a full list
 * starts again once it has been delivered. */
static bool announce(store_fsm *fsm, const store_chat *chat, char *user, budget *left)
{
    Mesh__Entry *entry;
    const store_member *member = store_chat_record(chat, user);
    uint64_t end = member == NULL ? 0 : member->imported ? chat->head_seq : store_member_end(member, chat->head_seq);
    if (mesh_ring_level(fsm->ring) < STORE_GROUP_LEVEL_REFERENCES || !fsm->sweep.counting || end <= chat->expired_seq) {
        return true;
    }
    if (left->texts == 0) {
        return false;
    }
    left->texts--;
    mesh_err err = store_entry_read(fsm, fsm->arena, chat->slot, chat->id, end, STORE_ON_COLD_FAIL, &entry);
    if (err != MESH_OK) {
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return true;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V1_5 && entry->n_erased_users >= STORE_ERASE_ANNOUNCED) {
        if (!is_delivered(fsm, chat, end)) {
            left->texts = 0; /* limits the log entry to one such search */
            return false;
        }
        entry->n_erased_users = 0;
    }
    char **users = mesh_arena_alloc(fsm->arena, (entry->n_erased_users + 1) * sizeof *users);
    size_t n = 0;
    for (size_t i = 0; i < entry->n_erased_users; i++) {
        users[n] = entry->erased_users[i];
        n += strcmp(users[n], user) != 0 ? 1 : 0;
    }
    users[n] = user;
    entry->erased_users = users;
    entry->n_erased_users = n + 1;
    store_entry_save(fsm, chat, entry);
    store_entry_resolve_send(fsm->arena, chat, entry);
    store_entry_enqueue(fsm, entry);
    return true;
}

static void queue_continuation(store_fsm *fsm, const Mesh__Marks *marks, Mesh__Erasing rest)
{
    Mesh__Marks again = *marks;
    again.erasing = &rest;
    store_chain_queue(fsm, &again);
}

/* ---- the messages of a banned user or an erased subscriber ---- */

/* Adds the start of a deletion to the cost of its request, so that a moderator cannot queue many deletions before the
 * first step is charged. */
static void expect_deletion(store_fsm *fsm, const store_chat *chat, const char *user)
{
    store_key prefix;
    store_key_dedupe(&prefix, chat->slot, chat->id, user, "");
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    for (size_t n = 0; n < STORE_ERASE_ROWS && store_scan_next(&scan); n++) {
        store_fsm_expect_work(fsm, STORE_WORK_NOTICE);
    }
    store_fsm_close_scan(fsm, &scan);
}

void store_erase_chat_delete_messages(store_fsm *fsm, const store_chat *chat, char *user, char *by, uint64_t upto)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__Erasing at = MESH__ERASING__INIT;
    marks.to = chat->id;
    marks.user = user;
    at.by = by;
    at.upto = upto;
    expect_deletion(fsm, chat, user);
    /* Queue the first step instead of running it now. A step finds messages with an iterator, which does not see the
     * rows written by the current log entry. */
    queue_continuation(fsm, &marks, at);
}

/* Removes the banned user's reactions from the message `seq`. In a group, each counts as a deletion. All three are
 * removed even if the budget has room for only one deletion, which is two chat entries. */
static void remove_reactions(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, uint64_t seq, budget *left)
{
    char **list = NULL;
    const size_t n = seq > chat->expired_seq
                         ? store_reactions_list_own(fsm, chat, seq, marks->user, marks->cleanup->until_ms, &list)
                         : 0;
    Mesh__Entry *message;
    const mesh_err err =
        n > 0 ? store_entry_read_row(fsm, fsm->arena, chat->id, seq, STORE_ON_COLD_SKIP, &message) : MESH_NOT_FOUND;
    if (err != MESH_OK) {
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return;
    }
    left->bytes = subtract(left->bytes, mesh_wire_size(message));
    for (size_t i = 0; i < n && message->poll == NULL && !message->deleted; i++) {
        store_apply_change_unreact(fsm, chat, marks->user, message, list[i]);
        left->texts = subtract(left->texts, chat->channel ? 0 : 1);
    }
}

/* Deletes the message if the user sent it. If the user is being erased, also removes the user's name from the entry. A
 * deletion by a moderator keeps the name. */
static void delete_message(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, uint64_t seq, budget *left)
{
    Mesh__Entry *entry;
    bool in_range = seq > chat->expired_seq && seq <= marks->erasing->upto;
    if (in_range && marks->erasing->by[0] == '\0') {
        erase_entry(fsm, chat, marks, seq, left);
        return;
    }
    left->rows--;
    /* A cold entry is left to finish_cold. */
    mesh_err err =
        in_range ? store_entry_read_row(fsm, fsm->arena, chat->id, seq, STORE_ON_COLD_SKIP, &entry) : MESH_NOT_FOUND;
    if (err != MESH_OK) {
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return;
    }
    left->bytes = subtract(left->bytes, mesh_wire_size(entry));
    if (strcmp(entry->sender, marks->user) != 0 ||
        (marks->cleanup != NULL && entry->ts_ms > marks->cleanup->until_ms)) {
        return;
    }
    if (marks->cleanup != NULL && entry->kind == MESH__ENTRY_KIND__ENTRY_REACTED) {
        if (!entry->off || fsm->level >= STORE_GROUP_LEVEL_V2) { /* the user may have added it again */
            remove_reactions(fsm, chat, marks, entry->ref_seq, left);
        }
        store_cleaned_reactions_mark(fsm, chat, entry);
    } else if (has_content(entry)) {
        char *by = mesh_arena_strdup(fsm->arena, marks->erasing->by);
        left->copies = subtract(left->copies, store_apply_change_erase(fsm, chat, by, false, entry));
        count_deletion(fsm, entry, left);
    }
}

/* The last phase of every deletion. The earlier phases see only local entries, so that an outage of the cold store
 * does not delay them. This phase walks in order through all seqs that have ever been offloaded, and waits for the
 * recall of each block that may name the user. A concurrent offload or recall cannot hide an entry from such a walk.
 * Returns true if it is complete, and otherwise schedules the next step. */
static bool finish_cold(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, Mesh__Erasing *at, budget *left)
{
    uint64_t end = mesh_min(chat->cold_seq, at->upto);
    if (end <= chat->expired_seq) {
        return true;
    }
    Mesh__Marks step = *marks;
    step.erasing = at;
    at->cold_from = mesh_max(at->cold_from, chat->expired_seq + 1);
    while (at->cold_from <= end && may_continue(fsm, left)) {
        const Store__ColdBlockRow *block = store_cold_index_find(fsm, chat->id, at->cold_from);
        if (block == NULL) {
            delete_message(fsm, chat, &step, at->cold_from++, left);
        } else if (store_cold_index_may_name(fsm, block, marks->user)) {
            store_cold_jobs_add(fsm, chat, block->first_seq, &step);
            return false;
        } else {
            at->cold_from = block->last_seq + 1;
            left->rows--;
        }
    }
    if (at->cold_from <= end) {
        queue_continuation(fsm, marks, *at);
    }
    return at->cold_from > end;
}

/* Deletes one batch of the user's messages, starting at the position `at`. Returns true if the work is complete, and
 * otherwise queues the next step. To detect retries, the chat keeps one "dedupe" row per request, keyed by user. These
 * rows serve here as an index of the user's messages. */
static bool delete_messages(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, Mesh__Erasing at, budget *left)
{
    char after[MESH_ID_MAX + 1];
    store_key prefix, key;
    store_key_dedupe(&prefix, chat->slot, chat->id, marks->user, "");
    store_key_dedupe(&key, chat->slot, chat->id, marks->user, at.after);
    fsm->slot = chat->slot;
    if (at.cold_from > 0) {
        return finish_cold(fsm, chat, marks, &at, left);
    }
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_from(&scan, store_key_slice(&key));
    while (store_scan_next(&scan) && may_continue(fsm, left)) {
        mesh_slice id = store_key_rest(scan.key, &prefix);
        (void)snprintf(after, sizeof after, "%.*s", (int)id.size, (const char *)id.data);
        const Store__DedupeRow *row = store_scan_unpack(&scan, &store__dedupe_row__descriptor, fsm->arena);
        if (row != NULL && strcmp(after, marks->erasing->after) != 0) {
            delete_message(fsm, chat, marks, row->seq, left);
        }
        at.after = after;
    }
    if (scan.valid) {
        queue_continuation(fsm, marks, at);
    }
    if (!store_fsm_close_scan(fsm, &scan)) {
        return false;
    }
    if (marks->cleanup != NULL) {
        report_done(fsm, marks); /* an outage of the cold store must not hold up the user's other chats */
    }
    return finish_cold(fsm, chat, marks, &at, left);
}

/* Removes the reactions that were added in a channel, which have no entries. The chat may since have become a group.
 * Returns true if that is complete, and otherwise leaves the position in at->from. */
static bool remove_channel_reactions(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, Mesh__Erasing *at,
                                     budget *left)
{
    const uint64_t last =
        chat->channel ? at->upto : store_notice_queue_get(fsm, fsm->arena, chat->slot, chat->id)->post_seq;
    at->from = mesh_max(at->from, last - mesh_min(last, STORE_BAN_CLEANUP_POSTS) + 1);
    for (; at->from <= last && may_continue(fsm, left); at->from++) {
        remove_reactions(fsm, chat, marks, at->from, left);
        left->rows--;
    }
    return at->from > last;
}

static void clean_up(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, budget *left)
{
    Mesh__Erasing at = *marks->erasing;
    Mesh__Marks step = *marks;
    step.erasing = &at;
    fsm->slot = chat->slot;
    if (at.upto == 0 && may_continue(fsm, left)) { /* the first step */
        if (marks->cleanup->unlist && chat->created_ms <= marks->cleanup->until_ms) {
            unlist(fsm, chat, marks->user, marks->erasing->by, left);
        }
        at.upto = chat->head_seq;
    }
    if (may_continue(fsm, left) && remove_channel_reactions(fsm, chat, marks, &at, left)) {
        (void)delete_messages(fsm, chat, &step, at, left);
    } else {
        queue_continuation(fsm, marks, at);
    }
}

/* The moderator need not be a member, so the entries are marked as those of a request with admin access. */
static void clean_up_as_admin(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, budget *left)
{
    Mesh__ApiKey key = MESH__API_KEY__INIT;
    key.user = marks->erasing->by;
    key.admin = true;
    fsm->message.api_key = &key;
    const uint64_t work = store_fsm_work(fsm);
    clean_up(fsm, chat, marks, left);
    store_fsm_charge_step(fsm, key.user, store_fsm_work(fsm) - work);
    fsm->message.api_key = NULL;
}

static void delete_for_moderator(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, budget *left)
{
    uint64_t work = store_fsm_work(fsm);
    (void)delete_messages(fsm, chat, marks, *marks->erasing, left);
    store_fsm_charge_step(fsm, marks->erasing->by, store_fsm_work(fsm) - work);
}

/* ---- steps ---- */

/* Returns true if a block of the search index starts at seq, and has nothing to erase. */
static bool starts_clean_block(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t seq)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1_2 && seq == store_search_index_block_of(seq) &&
           store_block_users_lacks(fsm, chat, seq, user);
}

/* Call last, when the user has no open stream left whose end could cause another copy. This cannot be continued in a
 * later step, so it may exceed the budget. erase_chat then postpones the other chats. */
static void erase_webhook_copies(store_fsm *fsm, const store_chat *chat, const Mesh__Marks *marks, budget *left)
{
    const bool only_forwards = marks->erasing->forwards != NULL;
    left->bytes = subtract(left->bytes, store_webhook_versions_erase(fsm, chat, marks->user, only_forwards));
}

/* Runs one step of the scan over all entries of the chat. */
static void scan_entries(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, Mesh__Erasing at, budget *left)
{
    /* Skip the chat entries that have expired. If at.from is 0, keep it so: it means that the user must still be
     * removed from the chat before the scan starts. */
    at.from = at.from > 0 ? mesh_max(at.from, chat->expired_seq + 1) : 0;
    while (at.from > 0 && at.from <= at.upto && may_continue(fsm, left)) {
        const Store__ColdBlockRow *block = store_cold_index_find(fsm, chat->id, at.from);
        if (block != NULL) {
            at.from = block->last_seq + 1;
            left->rows--;
        } else if (starts_clean_block(fsm, chat, marks->user, at.from)) {
            at.from += STORE_SEARCH_INDEX_ENTRIES;
            left->rows--;
        } else {
            erase_entry(fsm, chat, marks, at.from++, left);
        }
    }
    bool scanned = at.from > 0 && at.from > at.upto;
    if (scanned && !finish_cold(fsm, chat, marks, &at, left)) {
        return;
    }
    if (!scanned || (at.forwards == NULL && !announce(fsm, chat, marks->user, left))) {
        queue_continuation(fsm, marks, at);
        return;
    }
    erase_webhook_copies(fsm, chat, marks, left);
    if (!is_awaited(marks)) {
        return;
    }
    report_done(fsm, marks);
    if (chat->deleted) {
        /* The chat's deletion may have passed that table. A repeat is cheap, because only one entry is left. */
        store_chain_forget(fsm, start_of(marks));
    }
}

/* Runs one step of deleting the forwards of the user's messages (store/apply/user/erasure/forwards.h). */
static void erase_forwards(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks, budget *left)
{
    Mesh__Erasing at = *marks->erasing;
    if (at.from == 0) {
        at.from = at.cold_from = mesh_max(at.forwards->first_seq, 1);
        at.upto = mesh_min(at.forwards->last_seq, chat->head_seq);
    }
    fsm->slot = chat->slot;
    scan_entries(fsm, chat, marks, at, left);
}

static void erase_chat(store_fsm *fsm, const Mesh__Marks *marks, budget *left)
{
    Mesh__Erasing at = *marks->erasing;
    fsm->entry.needs_purge = true;
    store_chat *chat;
    if (!store_fsm_owns_id(fsm, marks->to) || (left->bytes == 0 && fsm->level >= STORE_GROUP_LEVEL_V2)) {
        /* The chat started moving to another shard during this Raft log entry, or that entry has read enough. Queue
         * this erasure step again. */
        queue_continuation(fsm, marks, at);
        return;
    }
    mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    if (err != MESH_OK) {
        /* The chat is unreadable, or missing because the shard was restored to a time before it existed. */
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        if (is_awaited(marks)) {
            report_done(fsm, marks);
        }
        return;
    }
    if (marks->cleanup != NULL && chat->deleted) {
        report_done(fsm, marks);
        store_chain_forget(fsm, start_of(marks));
        return;
    }
    if (marks->cleanup != NULL) {
        clean_up_as_admin(fsm, chat, marks, left);
        return;
    }
    if (at.forwards != NULL) {
        erase_forwards(fsm, chat, marks, left);
        return;
    }
    if (at.by[0] != '\0') {
        delete_for_moderator(fsm, chat, marks, left);
        return;
    }
    /* To erase a channel subscriber's posts, find them through the user's dedupe rows, which record the seq of each
     * request. Scanning all of the channel's entries for each erased subscriber could take far too long. */
    bool indexed = chat->channel && store_chat_member(chat, marks->user) == NULL &&
                   store_chat_imported_author(chat, marks->user) == NULL;
    if (indexed && at.from > 0) {
        if (delete_messages(fsm, chat, marks, at, left)) {
            erase_webhook_copies(fsm, chat, marks, left);
            report_done(fsm, marks);
        }
        return;
    }
    if (at.from == 0 && left->texts > 0) {
        store_notices_erase_author(fsm, chat, marks->user);
        store_authors_erase(fsm, chat, marks->user);
        store_vacancy_withdraw(fsm, chat, marks->user);
        unlist(fsm, chat, marks->user, marks->user, left);
    }
    if (at.from == 0 && left->texts > 0 && leave(fsm, chat, marks)) {
        left->texts--;
        at.from = 1;
        at.upto = chat->head_seq;
    }
    if (at.from > 0 && store_group_avatar_is_retained(chat, chat->picture_seq)) {
        erase_entry(fsm, chat, marks, chat->picture_seq, left);
    }
    if (indexed) {
        /* Delete the subscriber's messages in a later Raft log entry. delete_messages finds them by scanning LevelDB,
         * which does not yet contain the messages that the current log entry has written. */
        queue_continuation(fsm, marks, at);
        return;
    }
    scan_entries(fsm, chat, marks, at, left);
}

void store_erase_chat_settle(store_fsm *fsm)
{
    budget left = { STORE_ERASE_ROWS, STORE_ERASE_BYTES, STORE_ERASE_TEXTS, STORE_ERASE_COPIES };
    /* Deleting a message or removing a user can create two chat entries. All chat entries of one Raft log entry must
     * fit in one outbox row. If that row might overflow, postpone the deletions and removals to a later log entry. */
    const size_t reactions = fsm->level >= STORE_GROUP_LEVEL_V1_5 ? 1 : 0; /* see remove_reactions */
    if (fsm->entry.n_pending + 2 * STORE_ERASE_TEXTS + reactions > STORE_ENTRY_OPS) {
        left.texts = 0;
    }
    for (const store_erase_job *job = fsm->entry.erasing; job != NULL && fsm->error == MESH_OK; job = job->next) {
        erase_chat(fsm, job->marks, &left);
    }
    fsm->entry.erasing = NULL;
}
