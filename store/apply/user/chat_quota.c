/* Decides whether users may be added to another chat. */
#include "store/apply/user/chat_quota.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/account.h"

static bool is_below_limit(const store_fsm *fsm, const store_user *user, bool own, bool group)
{
    if (fsm->level < STORE_GROUP_LEVEL_CONVERSATION) {
        return user->chats < STORE_USER_CHATS_MAX;
    }
    uint32_t asked_max = group ? STORE_USER_INVITED_MAX : STORE_USER_ASKED_MAX;
    return own ? user->answered_chats < STORE_USER_CHATS_MAX : user->unanswered_chats < asked_max;
}

/* Checks whether a user on this shard may be added to the chat. Returns FAULT_UNAVAILABLE if a row is unreadable. */
static mesh_fault check_user(store_fsm *fsm, mesh_arena *arena, const char *id, const char *by, bool group, bool known)
{
    store_user *user;
    bool own = strcmp(id, by) == 0;
    bool registered = true; /* the requester has a valid token and so counts as registered */
    mesh_err err = store_users_get(fsm->users, id, &user);
    if (err == MESH_OK && known && !own) {
        err = store_account_is_registered(fsm, arena, user, &registered);
    }
    return err != MESH_OK                           ? FAULT_UNAVAILABLE
           : !registered                            ? FAULT_NO_SUCH_USER
           : !is_below_limit(fsm, user, own, group) ? FAULT_TOO_MANY_CHATS
                                                    : FAULT_NONE;
}

bool store_chat_quota_is_app(const store_fsm *fsm, const char *user)
{
    size_t n = fsm->quotas != NULL && fsm->quotas->apps_known ? fsm->quotas->n_apps : 0;
    size_t i = 0;
    while (i < n && strcmp(fsm->quotas->apps[i], user) != 0) {
        i++;
    }
    return i < n;
}

/* Lists the users on other shards in fsm->fault_users. Only a user's own shard can check the user's limits. */
static void list_remote_users(store_fsm *fsm, const char *const *users, size_t n)
{
    fsm->fault_users = mesh_arena_alloc(fsm->arena, (n + 1) * sizeof *fsm->fault_users);
    fsm->n_fault_users = 0;
    for (size_t i = 0; i < n; i++) {
        if (!store_fsm_owns_id(fsm, users[i]) && !store_chat_quota_is_app(fsm, users[i])) {
            fsm->fault_users[fsm->n_fault_users++] = (char *)(uintptr_t)users[i];
        }
    }
}

/* Charges the daily quotas of `by`. The quotas are charged before the users are checked, so that failed attempts count
 * too. Otherwise a client could probe without limit which users exist. If any user is on another shard, the router
 * charges the quotas instead. */
static mesh_fault charge_quotas(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group,
                                bool asks)
{
    if (fsm->n_fault_users > 0 || !store_fsm_owns_id(fsm, by)) {
        return asks ? FAULT_ASK_ROOM : FAULT_NONE;
    }
    uint64_t people = !group ? 0 : strcmp(users[0], by) == 0 ? n - 1 : n;
    mesh_fault fault = FAULT_NONE;
    if (fsm->quotas->chats > 0) {
        fault = store_account_charge_quota(fsm, by, MESH__SPEND_KIND__SPEND_CHATS, 1, fsm->quotas->chats);
    }
    if (fault == FAULT_NONE && fsm->quotas->invitations > 0 && people > 0) {
        fault = store_account_charge_quota(fsm, by, MESH__SPEND_KIND__SPEND_PEOPLE, people, fsm->quotas->invitations);
    }
    return fault;
}

mesh_fault store_chat_quota_check(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group)
{
    bool asks = fsm->quota_check == MESH__ROOM_CHECK__ROOM_ASK && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION;
    list_remote_users(fsm, users, n);
    bool counts =
        fsm->quotas != NULL && (!fsm->quotas->apps_known || fsm->quotas->chats > 0 || fsm->quotas->invitations > 0);
    mesh_fault fault = counts && n > 0 ? charge_quotas(fsm, by, users, n, group, asks) : FAULT_NONE;
    for (size_t i = 0; i < n && fault == FAULT_NONE; i++) {
        if (!store_fsm_owns_id(fsm, users[i]) || store_chat_quota_is_app(fsm, users[i])) {
            continue;
        }
        fault = check_user(fsm, fsm->arena, users[i], by, group, fsm->registered_only);
        if (fault == FAULT_NO_SUCH_USER) {
            fsm->fault_users[0] = (char *)(uintptr_t)users[i];
            fsm->n_fault_users = 1;
        }
        fsm->error = fault == FAULT_UNAVAILABLE ? MESH_CORRUPT : fsm->error;
    }
    return fault == FAULT_NONE && asks && fsm->n_fault_users > 0 ? FAULT_ASK_ROOM : fault;
}

void store_chat_quota_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Room *ask = msg->room_ask;
    for (size_t i = 0; i < ask->n_users; i++) {
        if (!store_fsm_owns_id(fsm, ask->users[i])) {
            continue; /* the slot has moved in the meantime, so skip the check for this user */
        }
        mesh_fault fault = check_user(fsm, arena, ask->users[i], ask->by, ask->group, ask->known);
        if (fault == FAULT_UNAVAILABLE) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        }
        if (fault != FAULT_NONE) {
            store_entry_respond_fault(arena, answer, fault);
            answer->fault->users = &ask->users[i];
            answer->fault->n_users = fault == FAULT_NO_SUCH_USER ? 1 : 0;
            return;
        }
    }
    store_entry_respond_done(arena, answer);
}
