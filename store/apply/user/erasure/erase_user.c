/* Handles the `erase` request, and erases a user's data on the user's shard. The work is done in batches. Each batch
 * queues outbox messages, whose processing triggers the next batch. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/model/revoked_tokens.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/account.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/bans/user_ban.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/devices/key_directory.h"
#include "store/apply/user/erasure/erase.h"
#include "store/apply/user/erasure/forwards.h"
#include "store/apply/user/erasure/handover.h"
#include "store/apply/user/followed.h"
#include "store/apply/user/guest_mark.h"
#include "store/apply/user/next_owner.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/state_feed.h"

/* ---- batches ---- */

static void enter(store_user *user, store_erase_phase phase)
{
    user->erasing->phase = phase;
    user->erasing->after[0] = '\0';
}

static void save_cursor(store_user *user, mesh_slice id)
{
    memcpy(user->erasing->after, id.data, id.size);
    user->erasing->after[id.size] = '\0';
}

static void drop_contacts(store_fsm *fsm, store_user *user)
{
    store_key prefix;
    size_t n = 0;
    fsm->slot = user->slot;
    store_state_feed_user_key(&prefix, user->slot, user->id, STORE_STATE_CONTACT, "");
    store_scan scan = store_state_feed_scan_users(fsm, user->id, STORE_STATE_CONTACT, user->erasing->after);
    for (; store_scan_next(&scan) && n < STORE_ERASE_CONTACTS && fsm->error == MESH_OK; n++) {
        Mesh__StateSet off = MESH__STATE_SET__INIT;
        save_cursor(user, store_key_rest(scan.key, &prefix));
        off.person = user->erasing->after;
        (void)store_presence_contact(fsm, user, &off); /* removing a contact is never rejected */
    }
    store_fsm_close_scan(fsm, &scan);
    if (n < STORE_ERASE_CONTACTS) {
        enter(user, STORE_ERASE_IN_CHATS);
    }
    store_next_owner_queue_step(fsm, user);
}

static void drop_draft_and_tags(store_fsm *fsm, store_user *user, const char *chat)
{
    store_state_item *item = store_state_feed_chat(fsm, user, chat);
    if (item != NULL && (item->row.chat->draft.len > 0 || item->row.chat->n_tags > 0)) {
        item->row.chat->n_tags = 0;
        item->row.chat->draft = (ProtobufCBinaryData){ 0 };
        item->row.chat->draft_reply_to = 0;
        item->changed = true;
    }
}

/* Asks the chat's shard to erase the user's data from the chat. Adds the chat to the erasure's counts of total and
 * unfinished chats, but only once per erasure. */
static void notify_chat(store_fsm *fsm, store_user *user, char *chat)
{
    Store__UserChatRow row;
    store_key key;
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    store_key_user_chat(&key, user->slot, user->id, chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, true, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (row.erase < user->erasing->number) {
        row.erase = user->erasing->number;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
        user->erasing->chats++;
        user->erasing->unfinished_chats++;
    }
    drop_draft_and_tags(fsm, user, chat);
    erasing.number = user->erasing->number;
    erasing.guests_inherit_last = user->erasing->guests_inherit_last;
    marks.to = chat;
    marks.user = user->id;
    marks.erasing = &erasing;
    store_notice_enqueue(fsm, &marks);
}

/* Asks the next batch of the user's chats to erase the user. The following batch starts once these chats have
 * finished. */
static void notify_chats(store_fsm *fsm, store_user *user)
{
    store_key prefix, key;
    size_t n = 0;
    store_key_user_chats(&prefix, user->slot, user->id);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_key_user_chat(&key, user->slot, user->id, user->erasing->after);
    store_scan_after(&scan, store_key_slice(&key));
    while (store_scan_next(&scan) && n < STORE_ERASE_CHATS && fsm->error == MESH_OK) {
        save_cursor(user, store_key_rest(scan.key, &prefix));
        notify_chat(fsm, user, user->erasing->after);
        fsm->entry.needs_purge = true;
        n++;
    }
    store_fsm_close_scan(fsm, &scan);
    if (n == 0 && user->erasing->unfinished_chats == 0) {
        enter(user, fsm->level >= STORE_GROUP_LEVEL_V2 ? STORE_ERASE_IN_FORWARDS : STORE_ERASE_IN_INBOX);
        store_next_owner_queue_step(fsm, user);
    }
}

static void advance(store_fsm *fsm, store_user *user, store_erase_phase phase)
{
    enter(user, phase);
    store_next_owner_queue_step(fsm, user);
}

static void finish(store_fsm *fsm, store_user *user)
{
    enter(user, STORE_ERASE_DONE);
    store_next_owner_on_erased(fsm, user);
}

/* The blocks, settings, keys and inbox of an ID that was reused before its handover may be the next owner's. */
static void end_handover(store_fsm *fsm, store_user *user)
{
    user->erasing->handed_over = true;
    if (user->erasing->was_reused) {
        finish(fsm, user);
    } else {
        store_handover_reset_settings(fsm, user);
        advance(fsm, user, STORE_ERASE_IN_BLOCKS);
    }
}

static void run_batch(store_fsm *fsm, store_user *user)
{
    const bool waits = user->erasing->phase == STORE_ERASE_IN_CHATS && user->erasing->unfinished_chats > 0;
    if (!waits || fsm->level < STORE_GROUP_LEVEL_V2) { /* reports repeat for as long as a chat is postponed */
        fsm->entry.needs_purge = true;
    }
    switch (user->erasing->phase) {
    case STORE_ERASE_IN_CONTACTS:
        drop_contacts(fsm, user);
        break;
    case STORE_ERASE_IN_CHATS:
        if (user->erasing->unfinished_chats == 0) {
            notify_chats(fsm, user);
        }
        break;
    case STORE_ERASE_IN_FORWARDS:
        if (store_forwards_erase_step(fsm, user)) {
            advance(fsm, user, fsm->level >= STORE_GROUP_LEVEL_V2_1 ? STORE_ERASE_IN_HANDOVER : STORE_ERASE_IN_INBOX);
        }
        break;
    case STORE_ERASE_IN_HANDOVER:
        if (store_handover_step(fsm, user)) {
            end_handover(fsm, user);
        }
        break;
    case STORE_ERASE_IN_BLOCKS:
        if (store_handover_conceal_step(fsm, user, STORE_STATE_PERSON)) {
            advance(fsm, user, STORE_ERASE_IN_FORMER_CONTACTS);
        }
        break;
    case STORE_ERASE_IN_FORMER_CONTACTS:
        if (store_handover_conceal_step(fsm, user, STORE_STATE_CONTACT)) {
            advance(fsm, user, STORE_ERASE_IN_INBOX);
        }
        break;
    case STORE_ERASE_IN_INBOX:
        if (store_keyring_erase_step(fsm, user->id) && store_inbox_drop(fsm, user, STORE_ERASE_INBOX)) {
            finish(fsm, user);
        } else {
            store_next_owner_queue_step(fsm, user);
        }
        break;
    default:
        return;
    }
    store_user_save(user, fsm->rows);
}

static void chat_done(store_fsm *fsm, store_user *user, const char *chat)
{
    Store__UserChatRow row;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, true, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (row.erase == user->erasing->number && row.erased < row.erase) {
        row.erased = row.erase;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
        user->erasing->unfinished_chats -= user->erasing->unfinished_chats > 0 ? 1 : 0;
        store_user_save(user, fsm->rows);
    }
}

void store_erase_user_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (user->erasing == NULL || user->erasing->number != marks->erasing->number) {
        return; /* the notice belongs to an earlier erasure */
    }
    if (marks->erasing->postponed) { /* the chat repeats this with each retry, so all other chats get their turn */
        if (user->erasing->phase == STORE_ERASE_IN_CHATS) {
            notify_chats(fsm, user);
            store_user_save(user, fsm->rows);
        }
        return;
    }
    bool is_report = marks->chat[0] != '\0';
    const store_erase_phase reported =
        marks->erasing->forwards != NULL ? STORE_ERASE_IN_FORWARDS : STORE_ERASE_IN_CHATS;
    if (is_report && reported == STORE_ERASE_IN_FORWARDS) {
        store_forwards_apply_report(fsm, user, marks);
    } else if (is_report) {
        chat_done(fsm, user, marks->chat);
    }
    /* In any other phase a step is already queued, and a repeated report would fork the chain. */
    bool forks = is_report && user->erasing->phase != reported && fsm->level >= STORE_GROUP_LEVEL_V1_3;
    if (fsm->error == MESH_OK && !forks) {
        run_batch(fsm, user);
    }
}

/* ---- the request ---- */

static void drop_settings(store_fsm *fsm, store_user *user)
{
    Mesh__Status no_status = MESH__STATUS__INIT;
    Mesh__Audience everybody = MESH__AUDIENCE__INIT;
    store_state_item *settings = store_state_feed_settings(fsm, user);
    if (settings != NULL && settings->row.settings->wishes != NULL) {
        settings->row.settings->wishes = NULL;
        settings->changed = true;
    }
    Mesh__StateSet defaults = MESH__STATE_SET__INIT;
    defaults.status = &no_status;
    defaults.audience = &everybody;
    (void)store_presence_status(fsm, user, &defaults); /* both calls report failure through fsm->error */
    (void)store_presence_audience(fsm, user, &defaults);
}

/* Returns a number that changes with each recovery of any shard, from level 17. */
static uint64_t identify_recoveries(const store_fsm *fsm)
{
    uint64_t number = 0;
    for (size_t shard = 0; shard < MESH_NODES_MAX && fsm->level >= STORE_GROUP_LEVEL_V2_1; shard++) {
        number += fsm->reconciled[shard].generation;
    }
    return number;
}

/* Returns true if a new request can rely on the user's current erasure. A recovery may have undone its work in some
 * chats, or have lost the notices that it waits for. */
static bool is_running(const store_fsm *fsm, const store_erasing *erasing)
{
    return erasing != NULL && erasing->phase != STORE_ERASE_DONE && !erasing->was_reused &&
           fsm->stamp < erasing->number + STORE_ERASE_RESTART_MS && erasing->recoveries == identify_recoveries(fsm);
}

static void begin(store_fsm *fsm, store_user *user, bool guests_inherit_last)
{
    Mesh__Revoke all = MESH__REVOKE__INIT;
    uint64_t before = user->erasing != NULL ? user->erasing->number : 0;
    store_placeholder_user_wake(user, fsm->rows);
    if (user->erasing == NULL) {
        user->erasing = mesh_alloc(sizeof *user->erasing);
    }
    *user->erasing = (store_erasing){ .number = mesh_max(fsm->stamp, before + 1), .phase = STORE_ERASE_IN_CONTACTS };
    user->erasing->guests_inherit_last = guests_inherit_last;
    user->erasing->recoveries = identify_recoveries(fsm);
    store_revoked_tokens_free(user); /* the records of logouts name the user's devices */
    const uint64_t logged_out_ms = fsm->level >= STORE_GROUP_LEVEL_V2_1 ? fsm->stamp : 0;
    store_revoked_tokens_add(user, &all, NULL, logged_out_ms, fsm->stamp, fsm->level);
    store_push_drop(fsm, user);
    store_key_directory_erase(fsm, user);
    store_user_drop_devices(user, fsm->rows);
    drop_settings(fsm, user);
    user->seen_ms = user->hidden_from_ms = user->hidden_until_ms = 0;
    user->name_from_token = false;
    store_blocks_rename_user(fsm, user, "");
    store_account_erase(fsm, user);
    store_guest_mark_set(fsm, user, false);
    store_user_ban_erase(fsm, user);
    store_followed_erase(fsm, user);
    run_batch(fsm, user);
}

static void respond_progress(store_fsm *fsm, const store_user *user, Mesh__Msg *answer)
{
    Mesh__EraseTold *progress = mesh_arena_alloc(fsm->arena, sizeof *progress);
    mesh__erase_told__init(progress);
    if (user->erasing != NULL) {
        progress->number = user->erasing->number;
        progress->chats = user->erasing->chats;
        progress->left = user->erasing->unfinished_chats;
        progress->done = user->erasing->phase == STORE_ERASE_DONE;
    }
    answer->body_case = MESH__MSG__BODY_ERASE_TOLD;
    answer->erase_told = progress;
}

void store_apply_erase(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_user *user;
    if (store_users_get(fsm->users, msg->erase->user, &user) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    const bool runs = is_running(fsm, user->erasing);
    if (!msg->erase->look && !runs && store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return;
    }
    if (!msg->erase->look && !runs) {
        begin(fsm, user, msg->guests_inherit_last);
    }
    respond_progress(fsm, user, answer);
}
