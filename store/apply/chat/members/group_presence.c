/* Sends the member list of a small group to each member's shard, and stores the list there. Presence checks use these
 * lists to tell whether two users share a group. */
#include "store/apply/chat/members/group_presence.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/presence/presence.h"

/* Returns the row, or NULL if there is none or it is unreadable (see fsm->error). */
static const Mesh__GroupPeers *load(store_fsm *fsm, const store_key *key)
{
    return store_row_load(fsm, key, &mesh__group_peers__descriptor, fsm->arena);
}

static bool has(const Mesh__GroupPeers *peers, const char *user)
{
    size_t i = 0;
    while (peers != NULL && i < peers->n_users && strcmp(peers->users[i], user) != 0) {
        i++;
    }
    return peers != NULL && i < peers->n_users;
}

/* ---- the group ---- */

bool store_group_presence_is_wanted(const store_fsm *fsm, const Mesh__Msg *msg)
{
    return (msg->body_case == MESH__MSG__BODY_CHAT_CREATE || msg->body_case == MESH__MSG__BODY_CHAT_EDIT ||
            msg->body_case == MESH__MSG__BODY_CHAT_JOIN || msg->body_case == MESH__MSG__BODY_READ) &&
           !mesh_id_is_direct(msg->key) && mesh_ring_level(fsm->ring) >= STORE_GROUP_LEVEL_CHANNELS &&
           store_presence_is_shared_in_groups(fsm, msg->key);
}

/* Lists the group's current members, except bots. The list is empty if `is_small` is false or the group exceeds
 * STORE_GROUP_PRESENCE_MAX. */
static Mesh__GroupPeers *current_peers(store_fsm *fsm, const store_chat *chat, bool is_small)
{
    Mesh__GroupPeers *peers = mesh_arena_alloc(fsm->arena, sizeof *peers);
    mesh__group_peers__init(peers);
    peers->seq = chat->head_seq;
    peers->users = mesh_arena_alloc(fsm->arena, STORE_GROUP_PRESENCE_MAX * sizeof *peers->users);
    for (size_t i = 0; is_small && i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        if (!store_member_present(member) || member->app) {
            continue;
        }
        if (peers->n_users == STORE_GROUP_PRESENCE_MAX) {
            peers->n_users = 0;
            break;
        }
        peers->users[peers->n_users++] = mesh_arena_strdup(fsm->arena, member->user);
    }
    return peers;
}

static void notify(store_fsm *fsm, const store_chat *chat, char *user, Mesh__GroupPeers *peers)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = user;
    marks.chat = chat->id;
    marks.peers = peers;
    store_notice_enqueue(fsm, &marks);
}

static void publish(store_fsm *fsm, const store_chat *chat, const store_key *key, const Mesh__GroupPeers *old)
{
    Mesh__GroupPeers *peers = current_peers(fsm, chat, !chat->channel);
    size_t kept = 0;
    for (size_t i = 0; old != NULL && i < old->n_users; i++) {
        if (has(peers, old->users[i])) {
            kept++;
        } else {
            notify(fsm, chat, old->users[i], current_peers(fsm, chat, false));
        }
    }
    if (old != NULL && kept == old->n_users && kept == peers->n_users) {
        return;
    }
    store_rows_pack(fsm->rows, key, peers, STORE_ROW_ENTRY);
    for (size_t i = 0; i < peers->n_users; i++) {
        notify(fsm, chat, peers->users[i], peers);
    }
}

/* Sends the group's member list to its members. If `start` is true, sends the group's first list, and does nothing if
 * the group has sent one before. If `start` is false, sends an update, and does nothing if the group has never sent a
 * list or the list is unchanged. */
static void refresh(store_fsm *fsm, const char *id, bool start)
{
    store_key key;
    store_chat *chat;
    store_key_group_peers(&key, mesh_id_slot(fsm->hash_key, id), id);
    const Mesh__GroupPeers *old = load(fsm, &key);
    if ((old == NULL) != start || fsm->error != MESH_OK) {
        return;
    }
    mesh_err err = store_chats_get(fsm->chats, id, &chat);
    if (err == MESH_OK && chat->kind == MESH__CHAT_KIND__CHAT_GROUP) {
        publish(fsm, chat, &key, old);
    } else if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
}

static bool may_change_members(Mesh__EntryKind kind)
{
    return kind == MESH__ENTRY_KIND__ENTRY_ADDED || kind == MESH__ENTRY_KIND__ENTRY_REMOVED ||
           kind == MESH__ENTRY_KIND__ENTRY_LEFT || kind == MESH__ENTRY_KIND__ENTRY_RULES;
}

void store_group_presence_update(store_fsm *fsm, const Mesh__Msg *msg, size_t first_pending)
{
    if (fsm->level < STORE_GROUP_LEVEL_CHANNELS) {
        return;
    }
    for (size_t i = first_pending; i < fsm->entry.n_pending; i++) {
        if (may_change_members(fsm->pending[i].entry->kind) || mesh_content_recreates(fsm->pending[i].entry)) {
            refresh(fsm, fsm->pending[i].entry->chat, false);
        }
    }
    /* The leader sets msg->group_presence if the tenant lets group members see each other's presence. Each member's
     * shard then needs the member list, so send the list if the group has never done so. If this Raft log entry may
     * send no more updates to other shards, a later request sends the list. */
    if (msg->group_presence && mesh_qid_chat_valid(msg->key) && !store_notice_budget_spent(fsm)) {
        refresh(fsm, msg->key, true);
    }
}

/* ---- the user ---- */

static bool is_valid(const Mesh__Marks *marks)
{
    bool valid = mesh_qid_chat_valid(marks->chat) && marks->peers->n_users <= STORE_GROUP_PRESENCE_MAX;
    for (size_t i = 0; valid && i < marks->peers->n_users; i++) {
        valid = mesh_qid_valid(marks->peers->users[i]);
    }
    return valid;
}

static void replace(store_fsm *fsm, const store_key *row_key, const Mesh__GroupPeers *old, const Mesh__Marks *marks)
{
    const Mesh__GroupPeers *peers = marks->peers;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, marks->to);
    store_key key;
    store_rows_pack(fsm->rows, row_key, peers, STORE_ROW_ENTRY);
    bool only_added = true;
    for (size_t i = 0; old != NULL && i < old->n_users; i++) {
        if (!has(peers, old->users[i])) {
            store_key_user_peer(&key, slot, marks->to, old->users[i], marks->chat);
            store_rows_remove(fsm->rows, &key);
            only_added = false;
        }
    }
    for (size_t i = 0; i < peers->n_users; i++) {
        if (!has(old, peers->users[i]) && strcmp(peers->users[i], marks->to) != 0) {
            store_key_user_peer(&key, slot, marks->to, peers->users[i], marks->chat);
            store_rows_put(fsm->rows, &key, (mesh_slice){ (const uint8_t *)"", 0 }, STORE_ROW_ENTRY);
        }
    }
    store_presence_notify_router(fsm, marks->to, only_added);
}

void store_group_presence_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_key key;
    if (!is_valid(marks)) {
        return;
    }
    store_key_user_peers(&key, mesh_id_slot(fsm->hash_key, marks->to), marks->to, marks->chat);
    const Mesh__GroupPeers *old = load(fsm, &key);
    if (fsm->error == MESH_OK && (old == NULL || old->seq < marks->peers->seq)) {
        replace(fsm, &key, old, marks);
    }
}

void store_group_presence_rewind(store_fsm *fsm, char *user, char *chat, uint64_t last_seq)
{
    store_key key;
    store_key_user_peers(&key, mesh_id_slot(fsm->hash_key, user), user, chat);
    const Mesh__GroupPeers *old = load(fsm, &key);
    if (old != NULL && old->seq > last_seq) {
        Mesh__GroupPeers none = MESH__GROUP_PEERS__INIT;
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = user;
        marks.chat = chat;
        marks.peers = &none;
        replace(fsm, &key, old, &marks);
    }
}
