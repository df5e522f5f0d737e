/* Tracks when a user was last seen and when the user was invisible. The times come from active sessions, and from
 * routers that report a user going offline. */
#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/user/presence/presence.h"

bool store_presence_visible(const store_user *user, uint64_t ms)
{
    bool begun = user->hidden_from_ms != 0 && ms >= user->hidden_from_ms;
    bool ended = user->hidden_until_ms != 0 && ms >= user->hidden_until_ms;
    return !begun || ended;
}

bool store_presence_erased(const store_user *user)
{
    return user->erasing != NULL && user->n_devices == 0;
}

void store_last_seen_update(store_fsm *fsm, store_user *user, uint64_t ms)
{
    uint64_t had;
    ms = mesh_min(ms, fsm->stamp);
    if (user->is_placeholder || !store_presence_visible(user, ms)) {
        return;
    }
    if (store_last_seen_get(fsm, user, &had) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (!store_presence_erased(user) && ms / STORE_SEEN_STEP_MS > had / STORE_SEEN_STEP_MS) {
        user->seen_ms = ms;
        store_user_save(user, fsm->rows);
        mesh_stats_add(fsm->stats, STORE_M_LAST_SEEN, 1);
    }
}

void store_presence_hide(store_fsm *fsm, store_user *user, uint64_t until_ms)
{
    if (store_presence_visible(user, fsm->stamp)) {
        user->seen_ms = mesh_max(user->seen_ms, fsm->stamp);
        user->hidden_from_ms = fsm->stamp;
    }
    user->hidden_until_ms = until_ms;
    store_placeholder_user_wake(user, fsm->rows);
    store_user_save(user, fsm->rows);
}

void store_presence_unhide(store_fsm *fsm, store_user *user)
{
    if (!store_presence_visible(user, fsm->stamp)) {
        user->hidden_until_ms = fsm->stamp;
        store_user_save(user, fsm->rows);
    }
}

mesh_err store_last_seen_get(store_fsm *fsm, store_user *user, uint64_t *ms_p)
{
    mesh_err err = store_users_load_devices(fsm->users, user);
    *ms_p = user->seen_ms;
    for (size_t i = 0; err == MESH_OK && i < user->n_devices; i++) {
        *ms_p = mesh_max(*ms_p, user->devices[i].seen_ms);
    }
    return err;
}

void store_apply_last_seen(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_user *user;
    if (store_users_get(fsm->users, msg->last_seen->user, &user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    store_last_seen_update(fsm, user, msg->last_seen->ms);
    store_entry_respond_done(fsm->arena, answer);
}
