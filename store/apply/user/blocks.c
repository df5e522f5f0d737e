/* Tracks, on the user's shard, the user's block list and which chats count toward the user's limits. Also tracks
 * message requests: chats that a stranger started and the user has not accepted yet. Changes are sent to the chats'
 * shards (store/apply/notice/notice.h). */
#include "store/apply/user/blocks.h"

#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/encryption/mailbox.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/model/revoked_tokens.h"
#include "store/apply/notice/notice.h"
#include "store/apply/notice/notice_kind.h"
#include "store/apply/user/account.h"
#include "store/apply/user/bans/user_ban.h"
#include "store/apply/user/deleted_mark.h"
#include "store/apply/user/guest_mark.h"
#include "store/apply/user/next_owner.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/user/state/ended_chats.h"
#include "store/apply/user/state/state_feed.h"

static bool is_odd(uint32_t number)
{
    return number % 2 == 1;
}

/* ---- which of the user's limits a chat counts toward (its "standing"; see blocks.h) ---- */

/* Rows from older releases (STORE_STANDING_OLD) have no `wrote` flag. In such a row, own_count (the position of the
 * user's last message in the chat) is nonzero if the user has written a message. */
bool store_blocks_has_written(const Store__UserChatRow *position)
{
    return position->wrote || (position->standing == STORE_STANDING_OLD && position->own_count > 0);
}

static void count(uint32_t *counter, bool was, bool is)
{
    *counter += is && !was ? 1 : 0;
    /* Do not decrement below 0. The counter may be too low after a restore from a backup. */
    *counter -= was && !is && *counter > 0 ? 1 : 0;
}

static void set_standing(store_fsm *fsm, store_user *user, Store__UserChatRow *position, store_standing standing)
{
    if (position->standing == (uint32_t)standing) {
        return;
    }
    position->wrote = store_blocks_has_written(position);
    count(&user->answered_chats, position->standing == STORE_STANDING_ANSWERED, standing == STORE_STANDING_ANSWERED);
    count(&user->unanswered_chats, position->standing == STORE_STANDING_ASKED, standing == STORE_STANDING_ASKED);
    position->standing = (uint32_t)standing;
    /* A user who has never connected has no user row to save. For such a user, the chats are recounted whenever the
     * user is loaded. */
    if (!user->is_placeholder) {
        store_user_save(user, fsm->rows);
    }
}

/* Informs the chat's shard whether this user has yet to accept the chat. Even within one shard, the update waits until
 * the end of the Raft log entry, because a new chat entry may not have reached all of this shard's inboxes yet. */
static void notify_request(store_fsm *fsm, const store_user *user, const char *chat, uint32_t request)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)chat;
    marks.user = user->id;
    marks.request = request;
    store_notice_enqueue(fsm, &marks);
}

/* Updates the chat's `request` and `left` flags in the state feed. */
static void update_feed(store_fsm *fsm, store_user *user, const char *chat, bool request, bool left)
{
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, chat);
    if (item != NULL && (item->row.chat->request != request || item->row.chat->left != left)) {
        item->row.chat->request = request;
        item->row.chat->left = left;
        item->changed = true;
    }
}

/* Records that the user has responded to the chat by writing in it, accepting it or leaving it. The chat then no
 * longer counts as unanswered. */
static void answer(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *position,
                   store_standing standing)
{
    if (is_odd(position->request)) {
        notify_request(fsm, user, chat, ++position->request);
        if (!mesh_id_is_direct(chat) && store_presence_is_shared_in_groups(fsm, chat)) {
            /* The user has responded to being added to the group, so the group's members may now see the user's
             * presence. Whether groups share presence is a config setting, which can differ between replicas. Their
             * rows still stay identical, because notifying the router changes no row. */
            store_presence_notify_router(fsm, user->id, true);
        }
    }
    if (standing == STORE_STANDING_LEFT) {
        position->request_by = (char *)(uintptr_t) "";
    }
    if (position->standing != (uint32_t)standing) {
        update_feed(fsm, user, chat, false, standing == STORE_STANDING_LEFT && mesh_id_is_direct(chat));
        set_standing(fsm, user, position, standing);
    }
}

void store_blocks_set_standing(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *position,
                               store_standing standing)
{
    answer(fsm, user, chat, position, standing);
}

/* ---- message requests ---- */

char *store_blocks_direct_chat(const char *user, const char *person, mesh_qid *chat)
{
    chat->s[0] = '\0';
    if (strncmp(user, person, strcspn(user, "/") + 1) == 0) { /* users of different tenants have no direct chat */
        mesh_id_direct(user, person, chat);
    }
    return chat->s;
}

/* Returns true if `user` has neither written in nor accepted the direct chat `direct`. The peer in that chat is then a
 * stranger to `user`. Also returns true if `direct` is empty. */
static bool is_stranger(store_fsm *fsm, const store_user *user, const char *direct)
{
    Store__UserChatRow row;
    store_key key;
    if (direct[0] == '\0') {
        return true;
    }
    store_key_user_chat(&key, user->slot, user->id, direct);
    if (store_entry_user_chat(fsm, fsm->arena, &key, false, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return row.standing != STORE_STANDING_ANSWERED && (row.standing != STORE_STANDING_OLD || row.own_count == 0);
}

typedef struct adder {  /* the user who has added this user to a chat */
    const char *id;     /* empty if the adder is unknown */
    const char *direct; /* the direct chat of the two; empty if the adder is unknown */
    bool assigned;      /* with an API key */
    bool is_app;        /* as the API key's own user */
    bool is_blocked;    /* under the policy `blocks_everywhere` */
} adder;

static bool is_contact(store_fsm *fsm, store_user *user, const char *person)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2 || person[0] == '\0') {
        return false;
    }
    const store_state_item *item = store_state_feed_contact(fsm, user, person);
    return item != NULL && !item->row.contact->off;
}

static bool needs_acceptance(store_fsm *fsm, store_user *user, adder by)
{
    if (by.is_blocked) {
        return true;
    }
    const store_state_item *item = user->is_placeholder ? NULL : store_state_feed_settings(fsm, user);
    return item != NULL && item->row.settings->requests && !(by.is_app && store_block_policy_applies(fsm, user->id)) &&
           is_stranger(fsm, user, by.direct) && !is_contact(fsm, user, by.id);
}

/* Call when another user adds this user to a chat. The chat then counts toward the limit on chats that the user has not
 * responded to, unless the request used an API key. It may also become a message request. */
static void ask(store_fsm *fsm, store_user *user, const char *chat, adder by, Store__UserChatRow *position)
{
    const bool is_request = !is_odd(position->request) && needs_acceptance(fsm, user, by);
    set_standing(fsm, user, position, by.assigned ? STORE_STANDING_ASSIGNED : STORE_STANDING_ASKED);
    if (is_request) {
        if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && !mesh_id_is_direct(chat)) {
            position->request_by = mesh_arena_strdup(fsm->arena, by.id);
        }
        position->request = fsm->level >= STORE_GROUP_LEVEL_V2_1
                                ? (uint32_t)store_fsm_next_toggle(fsm, position->request)
                                : position->request + 1;
        notify_request(fsm, user, chat, position->request);
        update_feed(fsm, user, chat, true, false);
        user->has_no_requests = false;
        if (by.assigned && !user->assigned_requests) {
            user->assigned_requests = true;
            store_user_save(user, fsm->rows);
        }
    }
}

void store_blocks_send_name(store_fsm *fsm, const store_user *user, const char *chat)
{
    if (user->name[0] != '\0') {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = (char *)(uintptr_t)chat;
        marks.user = user->id;
        marks.name = user->name;
        marks.named = user->name_version > 0 ? user->name_version : 1;
        store_notice_enqueue(fsm, &marks);
    }
}

/* Sends the user's name to the shard of a chat that the user has just joined. Does nothing if the current Raft log
 * entry has reached its limit on such updates. The chat then gets the name from the user's first chat entry instead. */
static void notify_name(store_fsm *fsm, const store_user *user, const char *chat)
{
    if (!store_notice_budget_spent(fsm)) {
        store_blocks_send_name(fsm, user, chat);
    }
}

/* Makes up for any change of the user's keys that the chat has missed (store/apply/chat/settings/epoch.h). Unlike a
 * name, this notice has no substitute, so it is never skipped. */
static void notify_keys(store_fsm *fsm, const store_user *user, char *chat)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat;
    marks.user = user->id;
    marks.keys_changed = true;
    store_notice_enqueue(fsm, &marks);
}

static bool names(const Mesh__Entry *entry, const char *user)
{
    size_t i = 0;
    while (i < entry->n_users && strcmp(entry->users[i], user) != 0) {
        i++;
    }
    return i < entry->n_users;
}

/* Returns true if the chat's next entry starts a new membership: the user has never been in the chat, or the chat is a
 * channel that the user has left. Promoting a channel's subscriber to its staff does not start one, so the user does
 * not have to accept the channel again. */
static bool is_new_member(const Store__UserChatRow *position)
{
    return position->roster_version > 0 ? position->standing == STORE_STANDING_LEFT : position->last_seq == 0;
}

/* Returns true if this is the user's first entry of a deleted chat that has started again. A user who was blocking the
 * peer at that time has missed the `created` entry, and starts with the peer's first message after the unblocking. */
static bool starts_again(const store_fsm *fsm, const Mesh__Entry *entry, bool own, const Store__UserChatRow *position)
{
    return mesh_content_recreates(entry) ||
           (fsm->level >= STORE_GROUP_LEVEL_V1 && position->standing == STORE_STANDING_LEFT && !own &&
            entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && mesh_id_is_direct(entry->chat));
}

void store_blocks_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position)
{
    bool own = strcmp(entry->sender, user->id) == 0;
    bool first = position->last_seq == 0;
    if (own && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && mesh_id_is_direct(entry->chat)) {
        if (!store_blocks_has_written(position)) {
            store_presence_notify_router(fsm, user->id, true);
        }
        position->wrote = true;
    }
    if (own && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
        store_next_owner_on_message(fsm, user, entry);
    }
    bool recreates = starts_again(fsm, entry, own, position);
    if (recreates) {
        update_feed(fsm, user, entry->chat, is_odd(position->request), false);
    }
    if (first) {
        notify_name(fsm, user, entry->chat);
    }
    if (user->guest_version != 0 && (first || names(entry, user->id))) {
        store_guest_mark_send(fsm, user, entry->chat);
    }
    if (user->deleted_version != 0 && (first || names(entry, user->id))) {
        store_deleted_mark_send(fsm, user, entry->chat);
    }
    if (entry->chat_encrypted && !position->encrypted) {
        position->encrypted = true;
        notify_keys(fsm, user, entry->chat);
    }
    if (entry->seq <= position->news_seq) {
        /* A newer update from the channel arrived before this entry. That update has already recorded whether the user
         * joined, accepted or left the channel, so do not overwrite the result. */
        return;
    }
    if ((entry->kind == MESH__ENTRY_KIND__ENTRY_LEFT && own) ||
        (entry->kind == MESH__ENTRY_KIND__ENTRY_REMOVED && names(entry, user->id))) {
        answer(fsm, user, entry->chat, position, STORE_STANDING_LEFT);
    } else if (own && !entry->disappeared && !entry->moderated) { /* only the user can accept a message request */
        answer(fsm, user, entry->chat, position, STORE_STANDING_ANSWERED);
    } else if (is_new_member(position) || recreates ||
               (entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED && names(entry, user->id))) {
        mesh_qid direct;
        const adder by = {
            .id = entry->sender,
            .direct = store_blocks_direct_chat(user->id, entry->sender, &direct),
            .assigned = entry->assigned && fsm->level >= STORE_GROUP_LEVEL_CHANNELS,
            .is_app = entry->by_app,
            .is_blocked = !mesh_id_is_direct(entry->chat) && store_block_policy_silences(fsm, user, entry->sender),
        };
        ask(fsm, user, entry->chat, by, position);
    } else if (is_odd(position->request) && store_entry_user_is_subscriber(position)) {
        /* A channel's subscriber has just been promoted to its staff, but has not accepted the channel yet. Report that
         * to the channel's shard again, because a promotion does not carry this state over. */
        notify_request(fsm, user, entry->chat, position->request);
    }
}

void store_blocks_on_notice(store_fsm *fsm, store_user *user, const Mesh__Marks *marks, Store__UserChatRow *position)
{
    const Mesh__ChannelNotice *notice = marks->channel_notice;
    const char *chat = marks->chat;
    bool joins = !store_entry_user_has_chat(position) || position->standing == STORE_STANDING_LEFT;
    if (notice->role == MESH__ROLE__ROLE_NONE) {
        answer(fsm, user, chat, position, STORE_STANDING_LEFT);
        return;
    }
    if (notice->own) {
        answer(fsm, user, chat, position, STORE_STANDING_ANSWERED);
    } else if (joins) {
        /* Another user has added `user` to the channel. adder_chat is the direct chat of the two, which shows whether
         * the adder is a stranger (is_stranger). Only the notice about the addition sets adder_chat. If a later notice
         * overtakes that one, adder_chat is empty, and the adder counts as a stranger. The adder could then also be
         * any user whom `user` has blocked. */
        const bool may_be_blocked =
            notice->adder_chat[0] == '\0' && user->blocked_ever > 0 && store_block_policy_applies(fsm, user->id);
        const adder by = {
            .id = notice->adder_chat[0] != '\0' ? marks->author : "",
            .direct = notice->adder_chat,
            .assigned = notice->assigned,
            .is_app = notice->by_app,
            .is_blocked = notice->blocked || may_be_blocked,
        };
        ask(fsm, user, chat, by, position);
    }
    if (joins) {
        notify_name(fsm, user, chat);
    }
}

/* ---- user actions ---- */

/* Loads the user's row for the chat. Errors: MESH_NOT_FOUND if the chat is not in the user's list; MESH_CORRUPT. */
static mesh_err find_chat(store_fsm *fsm, const store_user *user, const char *chat, store_key *key,
                          Store__UserChatRow *row)
{
    store_key_user_chat(key, user->slot, user->id, chat);
    mesh_err err = store_entry_user_chat(fsm, fsm->arena, key, true, row);
    fsm->error = err == MESH_OK ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK && !store_entry_user_has_chat(row) ? MESH_NOT_FOUND : err;
}

store_keyring_caller store_blocks_classify(store_fsm *fsm, store_user *user, const char *caller, const char *chat)
{
    Store__UserChatRow row;
    store_key key;
    mesh_qid id, direct;
    (void)snprintf(id.s, sizeof id.s, "%.*s%s", (int)(mesh_qid_bare(user->id) - user->id), user->id, chat);
    bool accepted = find_chat(fsm, user, id.s, &key, &row) == MESH_OK && !is_odd(row.request) &&
                    row.standing != STORE_STANDING_ASKED && row.standing != STORE_STANDING_LEFT;
    const store_state_item *item = store_state_feed_block(fsm, user, caller);
    return (store_keyring_caller){
        .other = true,
        .stranger = !accepted && is_stranger(fsm, user, store_blocks_direct_chat(user->id, caller, &direct)),
        .blocked = item != NULL && item->row.person->blocked,
        .direct = mesh_id_is_direct(id.s),
    };
}

bool store_blocks_leave_is_early(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (store_notice_kind_of(marks) != STORE_NOTICE_LEFT) {
        return false;
    }
    const mesh_slot slot = mesh_id_slot(fsm->hash_key, marks->to);
    uint64_t last = 0, ignored;
    if (store_entry_position(fsm, fsm->arena, slot, marks->to, marks->chat, &last, &ignored) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return last < marks->left_seq;
}

void store_blocks_apply_leave(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    Store__UserChatRow row;
    store_key key;
    if (find_chat(fsm, user, marks->chat, &key, &row) == MESH_OK && row.last_seq <= marks->left_seq) {
        /* The inbox has no entry of this chat after the one at which the user left, so the user has not rejoined. Mark
         * the chat as left. */
        answer(fsm, user, marks->chat, &row, STORE_STANDING_LEFT);
        store_ended_chats_update(fsm, user, marks->chat, &row);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    }
}

void store_blocks_apply_post(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    Store__UserChatRow row;
    store_key key;
    if (find_chat(fsm, user, marks->chat, &key, &row) == MESH_OK && row.request == marks->request) {
        answer(fsm, user, marks->chat, &row, STORE_STANDING_ANSWERED);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    }
}

void store_blocks_raise_request(store_fsm *fsm, const store_user *user, const char *chat, uint32_t floor)
{
    Store__UserChatRow row;
    store_key key;
    if (find_chat(fsm, user, chat, &key, &row) == MESH_OK && row.request < floor) {
        row.request = floor + row.request % 2;
        notify_request(fsm, user, chat, row.request);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    }
}

mesh_fault store_blocks_accept_request(store_fsm *fsm, store_user *user, const char *chat)
{
    Store__UserChatRow row;
    store_key key;
    mesh_err err = find_chat(fsm, user, chat, &key, &row);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? FAULT_NOT_FOUND : FAULT_UNAVAILABLE;
    }
    if (row.standing == STORE_STANDING_ANSWERED || row.standing == STORE_STANDING_LEFT) {
        return FAULT_NONE;
    }
    if (user->answered_chats >= STORE_USER_CHATS_MAX) {
        return FAULT_TOO_MANY_CHATS;
    }
    answer(fsm, user, chat, &row, STORE_STANDING_ANSWERED);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    return FAULT_NONE;
}

static void set_blocked(store_fsm *fsm, store_user *user, store_state_item *item, bool on)
{
    if (item->row.person->block == 0) {
        store_placeholder_user_wake(user, fsm->rows);
        user->blocked_ever++;
        store_user_save(user, fsm->rows);
    }
    store_state_feed_reveal(item);
    item->row.person->blocked = on;
    item->row.person->block = (uint32_t)store_fsm_next_toggle(fsm, item->row.person->block); /* odd while blocked */
    item->changed = true;
    if (!on) {
        store_keyring ring = store_keyring_load(fsm, fsm->arena, user->id);
        if (store_mailbox_release(&ring, mesh_qid_bare(item->row.person->user))) {
            store_keyring_save(&ring);
            store_state_feed_touch_keys(fsm, user);
        }
    }
}

/* Sends the block state to the shards of the direct chat and of the blocked user. It does so even if the state is
 * unchanged, because those shards may have been restored from an older backup.
 *
 * The blocked user's router caches who may see that user's presence, so it must learn of the block
 * (store/apply/user/presence/presence.h). The update for that user therefore always goes through the outbox and that
 * router, even within one shard. */
static void send_block(store_fsm *fsm, const store_user *user, const Mesh__Person *person, Mesh__Handover *handover)
{
    mesh_qid chat;
    mesh_id_direct(user->id, person->user, &chat);
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat.s;
    marks.user = user->id;
    marks.block = person->block;
    marks.handover = handover;
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && person->blocked) {
        marks.person = person->user;
    }
    store_notice_send(fsm, &marks);
    Mesh__Marks hides = MESH__MARKS__INIT;
    hides.to = person->user;
    hides.person = user->id;
    hides.block = person->block;
    store_notice_enqueue(fsm, &hides);
}

mesh_fault store_blocks_set(store_fsm *fsm, store_user *user, const char *person, bool on)
{
    store_state_item *item = store_state_feed_block(fsm, user, person);
    if (item == NULL) {
        return FAULT_UNAVAILABLE;
    }
    if (item->row.person->block == 0 && on && user->blocked_ever >= STORE_USER_BLOCKS_MAX) {
        return FAULT_INVALID;
    }
    if (item->row.person->blocked != on) {
        set_blocked(fsm, user, item, on);
    }
    if (item->row.person->block == 0) {
        return FAULT_NONE; /* the user has never blocked this person, so there is nothing to send */
    }
    send_block(fsm, user, item->row.person, NULL);
    return FAULT_NONE;
}

/* A recovered shard may have lost the lifting of a block, which other shards have with a higher counter. */
static void renew_block(const store_fsm *fsm, store_state_item *item)
{
    Mesh__Person *person = item->row.person;
    const uint32_t renewed = (uint32_t)store_fsm_next_toggle(fsm, person->block - 1);
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && person->blocked && renewed > person->block) {
        person->block = renewed;
        item->changed = true;
    }
}

void store_blocks_repeat(store_fsm *fsm, store_user *user, const char *person)
{
    store_state_item *item = store_state_feed_block(fsm, user, person);
    if (item == NULL || item->row.person->block == 0) {
        return;
    }
    renew_block(fsm, item);
    if (item->row.concealed && user->erasing != NULL) { /* another erasure would find no block to lift */
        Mesh__Handover handover = MESH__HANDOVER__INIT;
        handover.erasure = user->erasing->number;
        send_block(fsm, user, item->row.person, &handover);
    } else {
        send_block(fsm, user, item->row.person, NULL);
    }
}

void store_blocks_erase(store_fsm *fsm, store_user *user, const char *person)
{
    store_state_item *item = store_state_feed_block(fsm, user, person);
    if (item == NULL) {
        return;
    }
    if (item->row.person->blocked) {
        Mesh__Handover handover = MESH__HANDOVER__INIT;
        handover.erasure = user->erasing->number;
        set_blocked(fsm, user, item, false);
        send_block(fsm, user, item->row.person, &handover);
    }
    store_state_feed_conceal(fsm, user, item);
}

void store_blocks_rename_user(store_fsm *fsm, store_user *user, const char *name)
{
    bool notify_chats = fsm->level >= STORE_GROUP_LEVEL_CONVERSATION;
    if (notify_chats) {
        /* A name that was set before name_version was introduced is stored with version 0, but counts as version 1. The
         * next version is therefore 2. */
        user->name_version += user->name_version == 0 && user->name[0] != '\0' ? 2 : 1;
    }
    store_user_rename(user, name);
    store_user_save(user, fsm->rows);
    if (!notify_chats) {
        return;
    }
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.name = user->name;
    sweep.named = user->name_version;
    store_receipts_scan_changed(fsm, user, &sweep);
}

void store_blocks_set_profile_name(store_fsm *fsm, store_user *user, const char *name)
{
    if (strcmp(user->name, name) != 0 || user->name_from_token) {
        user->name_from_token = false;
        store_placeholder_user_wake(user, fsm->rows);
        store_blocks_rename_user(fsm, user, name);
    }
}

void store_blocks_set_token_name(store_fsm *fsm, store_user *user, const char *name)
{
    if (name[0] != '\0' && strcmp(name, user->name) != 0 && (user->name_from_token || user->name[0] == '\0')) {
        user->name_from_token = true;
        store_placeholder_user_wake(user, fsm->rows);
        store_blocks_rename_user(fsm, user, name);
    }
}

/* ---- block list ---- */

static mesh_err read_page(store_scan *scan, mesh_arena *arena, size_t limit, Mesh__BlockList *list)
{
    list->users = mesh_arena_alloc(arena, limit * sizeof *list->users);
    while (store_scan_next(scan)) {
        const Mesh__StateItem *row = store_row_unpack(scan->value, &mesh__state_item__descriptor, arena);
        if (row == NULL) {
            return MESH_CORRUPT;
        }
        const Mesh__Person *person = row->person;
        if (person == NULL || !person->blocked) {
            continue;
        }
        list->has_more = list->n_users == limit;
        if (list->has_more) {
            return MESH_OK;
        }
        list->users[list->n_users++] = person->user;
    }
    return MESH_OK;
}

void store_blocks_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer_p)
{
    const Mesh__Blocks *ask_for = msg->blocks;
    store_user *user;
    bool registered = false;
    if ((ask_for->token != NULL && store_users_get(fsm->users, ask_for->user, &user) != MESH_OK) ||
        (ask_for->token != NULL && ask_for->check_registered &&
         store_account_is_registered(fsm, arena, user, &registered) != MESH_OK)) {
        store_entry_respond_corrupt(fsm, arena, answer_p);
        return;
    }
    if (ask_for->token != NULL && !ask_for->token->api_key &&
        !store_user_ban_admits(fsm, arena, user, fsm->read_ms, answer_p)) {
        return;
    }
    if (ask_for->token != NULL && store_revoked_tokens_contains(user, NULL, ask_for->token)) {
        store_account_refuse_token(arena, user, NULL, ask_for->token, answer_p);
        return;
    }
    Mesh__BlockList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__block_list__init(list);
    list->registered = registered;
    list->awaits_login = ask_for->token != NULL && !ask_for->token->api_key && store_next_owner_is_awaited(fsm, user);
    list->is_erasing = ask_for->token != NULL && store_next_owner_is_erasing(fsm, user);
    list->guest_version = ask_for->token != NULL ? user->guest_version : 0;
    list->guest_by_backend = ask_for->token != NULL && user->guest_by_backend;
    list->name = ask_for->token != NULL ? mesh_arena_strdup(arena, user->name) : list->name;
    if (ask_for->token == NULL) { /* a token check does not need the list */
        store_scan scan = store_state_feed_scan_users(fsm, ask_for->user, STORE_STATE_PERSON, ask_for->after);
        size_t limit = mesh_min(ask_for->limit == 0 ? STORE_PAGE_ROWS : ask_for->limit, STORE_PAGE_ROWS);
        if (store_scan_close(&scan, read_page(&scan, arena, limit, list)) != MESH_OK) {
            store_entry_respond_corrupt(fsm, arena, answer_p);
            return;
        }
    }
    answer_p->body_case = MESH__MSG__BODY_BLOCK_LIST;
    answer_p->block_list = list;
}
