/* Converts placeholders who have state of their own to regular users. */
#include "store/apply/user/state/early_state.h"

#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/user/state/state_feed.h"

static bool is_convertible(const store_fsm *fsm, const store_user *user)
{
    return user->is_placeholder && fsm->level >= STORE_GROUP_LEVEL_V1;
}

/* Returns NULL if the user has no settings. Reads the row by key, which is cheaper than opening the state feed. */
static const Mesh__Settings *saved_settings(store_fsm *fsm, const store_user *user)
{
    Mesh__StateItem item;
    store_key key;
    store_key_state(&key, user->slot, user->id, STORE_STATE_SETTINGS);
    if (store_state_feed_read(fsm, fsm->arena, &key, &item) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return item.settings;
}

void store_early_state_begin(store_fsm *fsm, store_user *user)
{
    if (!is_convertible(fsm, user)) {
        return;
    }
    store_placeholder_user_wake(user, fsm->rows);
    store_user_save(user, fsm->rows); /* without this row, a user who has no chats is loaded as a placeholder again */
    const Mesh__Settings *settings = saved_settings(fsm, user);
    if (settings != NULL && settings->hide_read) {
        /* The chats that the user joined as a placeholder have not received this setting. */
        Mesh__Sweep sweep = MESH__SWEEP__INIT;
        Mesh__Marks marks = MESH__MARKS__INIT;
        sweep.hide = settings->hide;
        marks.to = user->id;
        marks.sweep = &sweep;
        store_chain_queue(fsm, &marks);
    }
}

void store_early_state_repair(store_fsm *fsm, store_user *user)
{
    if (is_convertible(fsm, user) && saved_settings(fsm, user) != NULL) {
        store_early_state_begin(fsm, user);
    }
}
