/* Updates a chat's member rows when a user blocks the peer, leaves a direct chat or answers a message request. */
#include "store/apply/chat/direct_chat.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/channel/roster.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/chat_quota.h"

static bool is_odd(uint32_t number)
{
    return number % 2 == 1;
}

static bool is_direct(const store_chat *chat)
{
    return chat->kind == MESH__CHAT_KIND__CHAT_DIRECT;
}

/* ---- leaving and returning ---- */

typedef struct position {
    uint64_t seq;
    uint64_t count; /* Entry.count of that entry */
} position;

static position head_of(const store_chat *chat)
{
    return (position){ chat->head_seq, chat->head_count };
}

static void go_away(store_chat *chat, store_member *member)
{
    member->frozen_read_seq = member->read_seq;
    store_chat_part(chat, member, chat->head_seq);
    const store_span *last = &member->spans[member->n_spans - 1];
    member->n_spans -= last->from > last->to ? 1 : 0; /* discard the membership range if it contains no entry */
}

/* The member receives the entries after `at`. */
static void come_back(store_fsm *fsm, store_chat *chat, store_member *member, position at)
{
    store_span *last = member->n_spans > 0 ? &member->spans[member->n_spans - 1] : NULL;
    /* The member missed no entries, so resume the previous membership as if the member had never left. */
    if (last != NULL && last->to == at.seq) {
        last->to = 0;
        member->role = MESH__ROLE__ROLE_MEMBER;
        chat->member_count++;
        chat->lowest_known = false;
        return;
    }
    if (last == NULL) { /* the chat is not in this user's list yet, so it has missed the changes of their devices */
        store_epoch_advance(fsm, chat);
    }
    store_member_merge_spans(member, 0);
    if (store_chat_join(chat, member->user, MESH__ROLE__ROLE_MEMBER, at.seq + 1, &member) == MESH_OK) {
        member->read_count = mesh_max(member->read_count, at.count); /* missed messages are not unread */
        store_receipts_chat_notify_member(fsm, chat, member, false);
    }
}

/* Clears the member's unread messages and mentions. The read marker does not move, so the peer gets no read receipt. */
static void clear_unread(store_fsm *fsm, const store_chat *chat, store_member *member, position up_to)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = member->user;
    marks.chat = chat->id;
    marks.read_count = member->read_count = up_to.count;
    marks.cleared_seq = up_to.seq;
    store_notice_send(fsm, &marks);
}

static bool wants_entries(const store_chat *chat, const store_member *member)
{
    return !chat->deleted && !member->left && !is_odd(member->block);
}

/* Ends or resumes the membership of a direct chat after member->left or member->block has changed. No receipts are sent
 * to the peer, who must not learn that the member left or blocked them. Only a return can be before the head. */
static void update_membership_at(store_fsm *fsm, store_chat *chat, store_member *member, position at)
{
    bool wants = wants_entries(chat, member);
    bool present = store_member_present(member);
    if (present && !wants) {
        go_away(chat, member);
        store_followers_on_leave(fsm, chat, member->user);
    } else if (!present && wants) {
        come_back(fsm, chat, member, at);
    }
    if (present != wants && member->read_count < at.count && fsm->level >= STORE_GROUP_LEVEL_REFERENCES) {
        clear_unread(fsm, chat, member, at);
    }
    store_message_retention_hold_rule(fsm, chat);
    store_chat_save_member(chat, member, fsm->rows);
    store_chat_save(chat, fsm->rows);
}

static void update_membership(store_fsm *fsm, store_chat *chat, store_member *member)
{
    update_membership_at(fsm, chat, member, head_of(chat));
}

/* Returns the last entry from before `ms`, but none before the member went away. A cold entry counts as older. */
static position find_last_before(store_fsm *fsm, const store_chat *chat, const store_member *member, uint64_t ms)
{
    uint64_t low = mesh_max(store_member_end(member, chat->head_seq), member->erased_seq);
    low = mesh_max(low, mesh_max(chat->deleted_seq, chat->expired_seq));
    uint64_t high = chat->head_seq;
    while (low < high) {
        const uint64_t middle = high - (high - low) / 2;
        Mesh__Entry *entry;
        const mesh_err err = store_entry_read_row(fsm, fsm->arena, chat->id, middle, STORE_ON_COLD_SKIP, &entry);
        if (err != MESH_OK && err != MESH_NOT_FOUND) {
            fsm->error = MESH_CORRUPT;
        }
        if (err == MESH_OK && entry->ts_ms >= ms) {
            high = middle - 1;
        } else {
            low = middle;
        }
    }
    position found = { high, chat->expired_count };
    if (high > chat->expired_seq && store_entry_read_count(fsm, fsm->arena, chat, high, &found.count) == MESH_CORRUPT) {
        fsm->error = MESH_CORRUPT;
    }
    return found;
}

void store_direct_chat_update_since(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t ms)
{
    const bool has_missed = chat->head_ts >= ms && wants_entries(chat, member) && !store_member_present(member);
    update_membership_at(fsm, chat, member, has_missed ? find_last_before(fsm, chat, member, ms) : head_of(chat));
}

bool store_direct_chat_is_away(const store_chat *chat, const store_member *member)
{
    return is_direct(chat) && !store_member_present(member);
}

bool store_direct_chat_is_listed(const store_chat *chat, const store_member *member)
{
    return is_direct(chat) || store_member_present(member);
}

/* ---- creating a chat ---- */

static mesh_err load_row(store_fsm *fsm, const store_key *key, Store__MemberRow *row)
{
    store__member_row__init(row);
    return store_rows_fill(fsm->rows, key, false, fsm->arena, &row->base);
}

mesh_fault store_direct_chat_prepare(store_fsm *fsm, const char *chat, const char *const *users, size_t n,
                                     uint32_t *blocks)
{
    memset(blocks, 0, n * sizeof *blocks);
    for (size_t i = 0; i < n && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION; i++) {
        Store__MemberRow row;
        store_key key;
        store_key_member(&key, mesh_id_slot(fsm->hash_key, chat), chat, users[i]);
        if (load_row(fsm, &key, &row) != MESH_OK) {
            fsm->error = MESH_CORRUPT;
            return FAULT_UNAVAILABLE;
        }
        /* The row of a deleted chat's member lacks a block from the current log entry. */
        const store_chat *deleted = store_chats_cached(fsm->chats, chat);
        const store_member *member = deleted != NULL ? store_chat_record(deleted, users[i]) : NULL;
        blocks[i] = member != NULL ? member->block : row.block;
    }
    return is_odd(blocks[0]) ? FAULT_DENIED : FAULT_NONE;
}

void store_direct_chat_add_member(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint32_t block)
{
    store_member *member = store_chat_ensure_member(chat, user);
    member->block = block;
    store_chat_set_app(chat, member, store_chat_quota_is_app(fsm, user));
    if (!is_odd(block)) {
        /* In a recreated chat, the record may date from before the deletion. */
        store_member_merge_spans(member, 0);
        member->left = false;
        member->posted_ms = 0;
        member->read_count = chat->head_count;
        if (store_chat_join(chat, user, role, chat->head_seq + 1, &member) != MESH_OK) {
            return; /* unreachable: a new chat is below the limits */
        }
    }
    store_chat_save_member(chat, member, fsm->rows);
}

/* ---- writing and leaving ---- */

mesh_fault store_direct_chat_may_write(const store_chat *chat, const char *user)
{
    const store_member *member = store_chat_record(chat, user);
    if (member == NULL) {
        return FAULT_NOT_FOUND;
    }
    return is_odd(member->block) ? FAULT_DENIED : FAULT_NONE;
}

/* Records whether the member has yet to accept this chat, which a stranger started. `request` is a counter, so that the
 * newest update wins. An odd value means not accepted yet, and other members then do not see this member's delivery and
 * read receipts. */
static void set_request(store_fsm *fsm, store_chat *chat, store_member *member, uint32_t request)
{
    store_receipts_change change;
    store_receipts_chat_begin(fsm, chat, member, &change);
    member->request = request;
    store_chat_save_member(chat, member, fsm->rows);
    store_receipts_chat_end(fsm, chat, &change);
}

void store_direct_chat_on_write(store_fsm *fsm, store_chat *chat, const char *user)
{
    /* A subscriber must not get a record, which only the replicas that have the chat cached would count. */
    if (fsm->level >= STORE_GROUP_LEVEL_V1_1 && !is_direct(chat) && store_chat_member(chat, user) == NULL) {
        return;
    }
    store_member *member = store_chat_ensure_member(chat, user);
    if (member->left) {
        member->left = false;
        update_membership(fsm, chat, member);
    }
    if (is_odd(member->request)) {
        store_roster_set_request(fsm, chat, user, member->request + 1);
        set_request(fsm, chat, member, member->request + 1);
    }
    /* Set the `app` flag if the user belongs to an API key. Member rows from older releases were written without it. */
    if (!member->app && store_chat_quota_is_app(fsm, user)) {
        store_chat_set_app(chat, member, true);
        store_chat_save_member(chat, member, fsm->rows);
    }
}

static void fill_vacancy(store_fsm *fsm, store_chat *chat, store_member *member)
{
    member->left = false;
    member->vacancy = STORE_VACANCY_NONE;
    update_membership(fsm, chat, member);
}

void store_direct_chat_admit_next_owners(store_fsm *fsm, store_chat *chat, const char *by)
{
    for (size_t i = 0; is_direct(chat) && !chat->deleted && i < chat->n_members; i++) {
        store_member *member = chat->members[i];
        const bool acts = member->vacancy == STORE_VACANCY_UNUSED && strcmp(member->user, by) == 0;
        if (member->left && (member->vacancy == STORE_VACANCY_CLAIMED || acts)) {
            fill_vacancy(fsm, chat, member);
        }
    }
}

void store_direct_chat_announce_leave(store_fsm *fsm, const store_chat *chat, store_member *member)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = member->user;
    marks.chat = chat->id;
    marks.left_seq = store_member_end(member, chat->head_seq);
    if (marks.left_seq > 0) {
        /* Queue the notice instead of applying it at once, because the chat's earlier entries may not have reached
         * the user's inbox yet. */
        store_notice_enqueue(fsm, &marks);
    }
}

void store_direct_chat_leave(store_fsm *fsm, store_chat *chat, const char *user)
{
    store_member *member = store_chat_record(chat, user);
    member->left = true;
    member->vacancy = STORE_VACANCY_NONE;
    update_membership(fsm, chat, member);
    store_direct_chat_announce_leave(fsm, chat, member);
}

/* ---- notices ---- */

static void apply_block(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks)
{
    Store__MemberRow row;
    store_key key;
    store_member *member = chat != NULL ? store_chat_ensure_member(chat, marks->user) : NULL;
    if (member != NULL && marks->block > member->block) {
        member->block = marks->block;
        update_membership(fsm, chat, member);
    }
    if (member != NULL) {
        return;
    }
    store_key_member(&key, mesh_id_slot(fsm->hash_key, marks->to), marks->to, marks->user);
    if (load_row(fsm, &key, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (marks->block > row.block) {
        row.block = marks->block;
        if (fsm->level >= STORE_GROUP_LEVEL_V2_1) {
            row.blocked = marks->person;
        }
        /* The chat does not exist yet, so record the block in the user's member row ahead of time. Cache the row
         * (STORE_ROW_ENTRY), because a later request in the same Raft log entry may create the chat and must find
         * it. */
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

void store_direct_chat_lower_early_block(store_fsm *fsm, const char *chat, const char *user, uint32_t from, uint32_t to)
{
    Store__MemberRow row;
    store_key key;
    store_key_member(&key, mesh_id_slot(fsm->hash_key, chat), chat, user);
    if (load_row(fsm, &key, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (row.block == from && from > to) {
        row.block = to;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

void store_direct_chat_apply_notice(store_fsm *fsm, store_chat *chat, const Mesh__Marks *marks)
{
    if (marks->block > 0 && mesh_id_is_direct(marks->to)) {
        apply_block(fsm, chat, marks);
    }
    if (chat != NULL) {
        store_roster_set_request(fsm, chat, marks->user, marks->request);
    }
    store_member *member = chat != NULL ? store_chat_member(chat, marks->user) : NULL;
    if (member != NULL && marks->request > member->request) {
        set_request(fsm, chat, member, marks->request);
    }
    member = member == NULL && chat != NULL ? store_chat_imported_author(chat, marks->user) : member;
    if (member != NULL && marks->named > member->name_version) {
        store_member_rename(member, marks->name);
        member->name_version = marks->named;
        fsm->entry.needs_purge =
            fsm->entry.needs_purge || marks->name[0] == '\0'; /* purge the name of an erased user */
        store_chat_save_member(chat, member, fsm->rows);
    }
}
