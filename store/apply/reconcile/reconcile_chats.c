/* Selects the members, subscribers and followers on a recovered shard, and repeats what they have lost. */
#include "store/apply/reconcile/reconcile_chats.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/messages/redelivery.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/notice/notice.h"
#include "store/apply/reconcile/lost_marks.h"
#include "store/apply/reconcile/reconcile_users.h"
#include "store/apply/user/state/state_feed.h"

#define US_PER_MS 1000 /* a generation is a time in microseconds (mesh/msg/generation.h) */

/* Returns NULL if the chat does not exist, or on failure (see fsm->error). */
static store_chat *find_chat(store_fsm *fsm, const char *id)
{
    store_chat *chat;
    const mesh_err err = store_chats_get(fsm->chats, id, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    return err == MESH_OK ? chat : NULL;
}

/* ---- selecting ---- */

static bool concerns_user(const store_selection *s, const char *chat, const char *user)
{
    return mesh_qid_chat_valid(chat) && mesh_qid_valid(user) && store_selection_concerns(s, user);
}

static Mesh__ReconcileItem *add_member(store_selection *s, const store_selected_row *row)
{
    Mesh__ReconcileItem *item = store_selection_add(s, row->second, row->owner);
    item->chat_end = mesh_arena_alloc(s->arena, sizeof *item->chat_end);
    mesh__chat_end__init(item->chat_end);
    return item;
}

/* The block of a stranger is stored before the direct chat exists. */
static void select_early_block(store_selection *s, const store_selected_row *row)
{
    const Store__MemberRow *member = store_scan_try_unpack(row->scan, &store__member_row__descriptor, s->arena);
    if (member != NULL && mesh_qid_valid(member->blocked)) {
        Mesh__ReconcileItem *item = add_member(s, row);
        item->chat_end->block = member->block;
        item->person = member->blocked;
    }
}

/* Loading the chat finds its bad rows before a log entry needs them. */
void store_reconcile_chats_select_member(store_selection *s, const store_selected_row *row)
{
    if (!concerns_user(s, row->owner, row->second)) {
        return;
    }
    const store_chat *chat = find_chat(s->fsm, row->owner);
    if (chat == NULL) {
        select_early_block(s, row);
        return;
    }
    const store_member *member = store_chat_record(chat, row->second);
    if (member == NULL) {
        return;
    }
    Mesh__ReconcileItem *item = add_member(s, row);
    item->chat_end->hide = member->hide;
    item->chat_end->block = member->block;
    item->chat_end->guest_version = member->guest_version;
    item->chat_end->deleted_version = member->deleted_version;
    item->chat_end->vacated_by = member->vacancy == STORE_VACANCY_UNUSED ? member->erasure : 0;
    if (member->block > 0 && chat->n_members == 2) {
        item->person = mesh_arena_strdup(s->arena, chat->members[chat->members[0] == member ? 1 : 0]->user);
    }
}

void store_reconcile_chats_select_subscriber(store_selection *s, const store_selected_row *row)
{
    if (concerns_user(s, row->owner, row->second) &&
        store_scan_try_unpack(row->scan, &store__subscriber_row__descriptor, s->arena) != NULL) {
        (void)add_member(s, row);
    }
}

void store_reconcile_chats_select_followers(store_selection *s, const store_selected_row *row)
{
    const Store__FollowersRow *thread = store_scan_try_unpack(row->scan, &store__followers_row__descriptor, s->arena);
    for (size_t i = 0; thread != NULL && i < mesh_min(thread->n_followers, STORE_FOLLOWERS_MAX); i++) {
        if (concerns_user(s, row->owner, thread->followers[i]->user)) {
            store_selection_add(s, thread->followers[i]->user, row->owner)->seq = store_key_number(row->scan->key);
        }
    }
}

/* ---- on the recovered shard ---- */

static const Mesh__StateItem *load_state(store_fsm *fsm, mesh_arena *arena, const store_key *key)
{
    static const Mesh__StateItem none = MESH__STATE_ITEM__INIT;
    const Mesh__StateItem *row = store_row_load(fsm, key, &mesh__state_item__descriptor, arena);
    return row != NULL ? row : &none;
}

static void add_counters(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileItem *item, Mesh__InboxEnd *inbox)
{
    const mesh_slot slot = mesh_id_slot(fsm->hash_key, item->user);
    store_key key;
    store_key_user(&key, slot, item->user);
    const Store__UserRow *user = store_row_load(fsm, &key, &store__user_row__descriptor, arena);
    inbox->guest_version = user != NULL ? user->guest_version : 0;
    inbox->deleted_version = user != NULL ? user->deleted_version : 0;
    inbox->name_version = user != NULL ? user->name_version : 0;
    if (item->chat_end->vacated_by != 0 && user != NULL && user->erasing != NULL) {
        inbox->erasure = user->erasing->number;
        inbox->has_owner = user->erasing->has_owner;
    }
    if (item->chat_end->hide > 0) {
        store_key_state(&key, slot, item->user, STORE_STATE_SETTINGS);
        const Mesh__Settings *settings = load_state(fsm, arena, &key)->settings;
        inbox->hide = settings != NULL ? settings->hide : 0;
    }
    if (item->person[0] != '\0') {
        store_state_feed_user_key(&key, slot, item->user, STORE_STATE_PERSON, item->person);
        const Mesh__Person *person = load_state(fsm, arena, &key)->person;
        inbox->block = person != NULL ? person->block : 0;
    }
}

void store_reconcile_chats_answer(store_fsm *fsm, mesh_arena *arena, Mesh__ReconcileItem *item)
{
    Mesh__InboxEnd *inbox =
        store_fsm_owns_id(fsm, item->user) ? store_reconcile_users_describe(fsm, arena, item) : NULL;
    if (inbox != NULL && item->chat_end != NULL) {
        add_counters(fsm, arena, item, inbox);
    }
    item->inbox_end = fsm->error == MESH_OK ? inbox : NULL;
}

/* ---- applying ---- */

/* Returns the time from which the recovered settings of the user apply, or UINT64_MAX for the present. The chat has
 * accepted messages since then, because the pause does not cover this phase. */
static uint64_t recovered_ms(const store_fsm *fsm, const char *user)
{
    const uint64_t generation = fsm->reconciled[mesh_ring_shard_of(fsm->ring, user)].generation;
    return fsm->level >= STORE_GROUP_LEVEL_V2_1 && generation != 0 ? generation / US_PER_MS : UINT64_MAX;
}

/* A counter that has changed since the leader selected the row is newer than the answer, and stays. Receipts that the
 * chat hides stay hidden (store/apply/reconcile/lost_marks.h). */
static void lower_counters(store_fsm *fsm, store_chat *chat, store_member *member, const Mesh__ReconcileItem *item)
{
    const Mesh__ChatEnd *selected = item->chat_end;
    const Mesh__InboxEnd *user = item->inbox_end;
    if (item->person[0] != '\0' && member->block == selected->block && member->block > user->block) {
        member->block = user->block;
        store_direct_chat_update_since(fsm, chat, member, recovered_ms(fsm, member->user));
    }
    if (member->guest_version == selected->guest_version && member->guest_version > user->guest_version) {
        member->guest_version = user->guest_version;
        store_chat_save_member(chat, member, fsm->rows);
    }
    if (member->deleted_version == selected->deleted_version && member->deleted_version > user->deleted_version) {
        member->deleted_version = user->deleted_version;
        store_chat_save_member(chat, member, fsm->rows);
    }
    if (member->name_version > mesh_max(user->name_version, 1)) { /* see store_blocks_send_name for the 1 */
        member->name_version = user->name_version;
        store_chat_save_member(chat, member, fsm->rows);
    }
    if (member->hide == selected->hide && member->hide > user->hide && member->hide % 2 == 0) {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = chat->id;
        marks.user = member->user;
        marks.hide = user->hide;
        member->hide = 0;
        store_chat_save_member(chat, member, fsm->rows);
        store_receipts_chat_apply(fsm, &marks);
    }
}

/* If the user's shard has lost the erasure, it would never claim the user's place in a direct chat. */
static void match_vacancy(store_fsm *fsm, store_chat *chat, store_member *member, const Mesh__ReconcileItem *item)
{
    const Mesh__InboxEnd *user = item->inbox_end;
    if (fsm->level < STORE_GROUP_LEVEL_V2_1 || member->vacancy != STORE_VACANCY_UNUSED ||
        member->erasure != item->chat_end->vacated_by || member->erasure <= user->erasure) {
        return;
    }
    member->erasure = user->erasure;
    if (user->erasure == 0 || user->has_owner) {
        member->vacancy = STORE_VACANCY_CLAIMED;
    }
    store_chat_save_member(chat, member, fsm->rows);
    const uint64_t since = recovered_ms(fsm, member->user);
    if (member->vacancy == STORE_VACANCY_CLAIMED && chat->head_ts >= since && !chat->deleted) {
        member->vacancy = STORE_VACANCY_NONE; /* the message with which the user joins has been sent already */
        member->left = false;
        store_direct_chat_update_since(fsm, chat, member, since);
    }
}

/* The peer's shard hides the peer's presence while it has the lost block. Only the chat can name that peer. The
 * user's next block has a higher counter (store_fsm_next_toggle). */
static void lift_peers_block(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    const uint32_t lost = item->chat_end->block, current = item->inbox_end->block;
    if (fsm->level < STORE_GROUP_LEVEL_V2_1 || item->person[0] == '\0' || lost <= current || lost % 2 == 0 ||
        current % 2 == 1) {
        return;
    }
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = item->person;
    marks.person = item->user;
    marks.block = lost + 1;
    store_notice_enqueue(fsm, &marks);
}

static void send_read_position(store_fsm *fsm, const store_chat *chat, store_member *member,
                               const Mesh__InboxEnd *inbox)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = member->user;
    marks.chat = chat->id;
    marks.read_seq = member->read_seq;
    marks.read_count = member->read_count;
    marks.clears_history = member->cleared_seq > inbox->cleared_seq;
    marks.cleared_seq = marks.clears_history ? member->cleared_seq : 0;
    if (marks.read_seq > inbox->read_seq || marks.read_count > inbox->read_count || marks.clears_history) {
        store_notice_enqueue(fsm, &marks);
    }
}

static bool was_just_queued(const store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    const Mesh__Entry *last = fsm->entry.n_pending > 0 ? fsm->pending[fsm->entry.n_pending - 1].entry : NULL;
    return last != NULL && last->seq == seq && strcmp(last->chat, chat->id) == 0;
}

void store_reconcile_chats_apply_member(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    if (item->inbox_end == NULL || item->chat_end == NULL) {
        return;
    }
    lift_peers_block(fsm, item);
    store_chat *chat = find_chat(fsm, item->chat);
    if (chat == NULL && item->person[0] != '\0' && fsm->level >= STORE_GROUP_LEVEL_V2_1) {
        store_direct_chat_lower_early_block(fsm, item->chat, item->user, item->chat_end->block, item->inbox_end->block);
    }
    store_member *member = chat != NULL ? store_chat_record(chat, item->user) : NULL;
    if (member == NULL) {
        return;
    }
    lower_counters(fsm, chat, member, item);
    match_vacancy(fsm, chat, member, item);
    const uint64_t end = store_member_end(member, chat->head_seq);
    if (end > item->inbox_end->last_seq && !was_just_queued(fsm, chat, end)) {
        store_redelivery_repeat(fsm, chat, end);
    }
    if (end > 0) {
        send_read_position(fsm, chat, member, item->inbox_end);
    }
    if (member->left && !item->inbox_end->has_left) {
        store_direct_chat_announce_leave(fsm, chat, member);
    }
    const bool has_lost_hiding = member->hide % 2 == 1 && member->hide > item->inbox_end->hide;
    store_lost_marks_send(fsm, item, member->request, has_lost_hiding ? member->hide : 0);
}

void store_reconcile_chats_apply_subscriber(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    const Mesh__InboxEnd *inbox = item->inbox_end;
    const store_chat *chat = inbox != NULL ? find_chat(fsm, item->chat) : NULL;
    Store__SubscriberRow *row = chat != NULL ? store_subscriber_get(fsm, fsm->arena, chat, item->user) : NULL;
    /* Without chat_end, the answer has no name_version. */
    if (row != NULL && item->chat_end != NULL && fsm->level >= STORE_GROUP_LEVEL_V2_1 &&
        row->name_version > mesh_max(inbox->name_version, 1)) {
        row->name_version = inbox->name_version;
        store_subscriber_save(fsm, chat, item->user, row);
    }
    if (row != NULL && (inbox->roster_version < mesh_max(row->joined_version, 1) || inbox->news_seq < row->news_seq ||
                        inbox->read_count < row->read_count)) {
        store_notices_restate(fsm, chat, item->user, row);
    }
    if (row != NULL) {
        store_lost_marks_send(fsm, item, row->request, 0);
    }
}
