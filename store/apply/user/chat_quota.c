/* Decides whether users may be added to another chat. */
#include "store/apply/user/chat_quota.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/account.h"

/* Returns the FAULT_DETAIL_* keyword of the chat limit that the user has reached, or NULL if the user has reached
 * none. */
static char *limit_reached(const store_fsm *fsm, const store_user *user, const Mesh__Room *ask)
{
    static char own[] = FAULT_DETAIL_OWN_CHATS, asked[] = FAULT_DETAIL_ASKED, invited[] = FAULT_DETAIL_INVITED;
    if (fsm->level < STORE_GROUP_LEVEL_CONVERSATION) {
        return user->chats < STORE_USER_CHATS_MAX ? NULL : own;
    }
    if (strcmp(user->id, ask->by) == 0) {
        return user->answered_chats < STORE_USER_CHATS_MAX ? NULL : own;
    }
    if (ask->assigned || user->unanswered_chats < (ask->group ? STORE_USER_INVITED_MAX : STORE_USER_ASKED_MAX)) {
        return NULL;
    }
    return ask->group ? invited : asked;
}

/* Checks whether a user on this shard may be added to the chat. Returns NULL if so, and otherwise an error that names
 * the user. The error is FAULT_UNAVAILABLE if a row is unreadable. */
static Mesh__Fault *check_user(store_fsm *fsm, mesh_arena *arena, const char *id, const Mesh__Room *ask)
{
    store_user *user;
    bool registered = true; /* stays true for the requester, whose valid token counts as registration */
    mesh_err err = store_users_get(fsm->users, id, &user);
    if (err == MESH_OK && ask->known && strcmp(id, ask->by) != 0) {
        err = store_account_is_registered(fsm, arena, user, &registered);
    }
    Mesh__Msg answer = MESH__MSG__INIT;
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, &answer);
        return answer.fault;
    }
    char *limit = registered ? limit_reached(fsm, user, ask) : NULL;
    if (registered && limit == NULL) {
        return NULL;
    }
    store_entry_respond_fault(arena, &answer, registered ? FAULT_TOO_MANY_CHATS : FAULT_NO_SUCH_USER);
    answer.fault->detail = registered ? limit : answer.fault->detail;
    answer.fault->users = mesh_arena_alloc(arena, sizeof *answer.fault->users);
    answer.fault->users[answer.fault->n_users++] = mesh_arena_strdup(arena, id);
    return answer.fault;
}

bool store_chat_quota_is_app(const store_fsm *fsm, const char *user)
{
    size_t n = fsm->message.quotas != NULL && fsm->message.quotas->apps_known ? fsm->message.quotas->n_apps : 0;
    size_t i = 0;
    while (i < n && strcmp(fsm->message.quotas->apps[i], user) != 0) {
        i++;
    }
    return i < n;
}

/* Fills fsm->message.fault_users with the users who are stored on other shards. Only a user's own shard can check the
 * user's limits. */
static void list_remote_users(store_fsm *fsm, const char *const *users, size_t n)
{
    fsm->message.fault_users = mesh_arena_alloc(fsm->arena, (n + 1) * sizeof *fsm->message.fault_users);
    fsm->message.n_fault_users = 0;
    for (size_t i = 0; i < n; i++) {
        if (!store_fsm_owns_id(fsm, users[i]) && !store_chat_quota_is_app(fsm, users[i])) {
            fsm->message.fault_users[fsm->message.n_fault_users++] = (char *)(uintptr_t)users[i];
        }
    }
}

/* Charges the daily quotas of `by`. The quotas are charged before the users are checked, so that failed attempts count
 * too. Otherwise a client could make unlimited attempts to find out which users exist. If any user is on another shard,
 * the router charges the quotas instead. */
static mesh_fault charge_quotas(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group,
                                bool asks)
{
    if (fsm->message.n_fault_users > 0 || !store_fsm_owns_id(fsm, by)) {
        return asks ? FAULT_ASK_ROOM : FAULT_NONE;
    }
    uint64_t people = !group ? 0 : strcmp(users[0], by) == 0 ? n - 1 : n;
    mesh_fault fault = FAULT_NONE;
    if (fsm->message.quotas->chats > 0) {
        fault = store_account_charge_quota(fsm, by, MESH__SPEND_KIND__SPEND_CHATS, 1, fsm->message.quotas->chats);
    }
    if (fault == FAULT_NONE && fsm->message.quotas->invitations > 0 && people > 0) {
        fault = store_account_charge_quota(fsm, by, MESH__SPEND_KIND__SPEND_PEOPLE, people,
                                           fsm->message.quotas->invitations);
    }
    return fault;
}

mesh_fault store_chat_quota_check(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group)
{
    bool asks = fsm->message.quota_check == MESH__ROOM_CHECK__ROOM_ASK && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION;
    list_remote_users(fsm, users, n);
    bool counts = fsm->message.quotas != NULL && (!fsm->message.quotas->apps_known || fsm->message.quotas->chats > 0 ||
                                                  fsm->message.quotas->invitations > 0);
    mesh_fault fault = counts && n > 0 ? charge_quotas(fsm, by, users, n, group, asks) : FAULT_NONE;
    Mesh__Room ask = MESH__ROOM__INIT;
    ask.by = (char *)(uintptr_t)by;
    ask.group = group;
    ask.known = fsm->message.registered_only;
    ask.assigned = fsm->message.api_key != NULL;
    for (size_t i = 0; i < n && fault == FAULT_NONE; i++) {
        if (!store_fsm_owns_id(fsm, users[i]) || store_chat_quota_is_app(fsm, users[i])) {
            continue;
        }
        fsm->message.quota_fault = check_user(fsm, fsm->arena, users[i], &ask);
        fault = fsm->message.quota_fault != NULL ? (mesh_fault)fsm->message.quota_fault->code : FAULT_NONE;
    }
    return fault == FAULT_NONE && asks && fsm->message.n_fault_users > 0 ? FAULT_ASK_ROOM : fault;
}

mesh_fault store_chat_quota_check_newcomer(store_fsm *fsm, const char *user)
{
    /* The router normally requests the check, but it cannot tell that this request adds a user to a chat. */
    if (fsm->message.quota_check == MESH__ROOM_CHECK__ROOM_NONE) {
        fsm->message.quota_check = MESH__ROOM_CHECK__ROOM_ASK;
    }
    return store_chat_quota_check(fsm, user, &user, 1, true);
}

void store_chat_quota_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Room *ask = msg->room_ask;
    for (size_t i = 0; i < ask->n_users; i++) {
        if (!store_fsm_owns_id(fsm, ask->users[i])) {
            continue; /* the user has moved to another shard since the router sent the request, so skip the check */
        }
        Mesh__Fault *fault = check_user(fsm, arena, ask->users[i], ask);
        if (fault != NULL) {
            answer->body_case = MESH__MSG__BODY_FAULT;
            answer->fault = fault;
            return;
        }
    }
    store_entry_respond_done(arena, answer);
}
