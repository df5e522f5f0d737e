/* Stores and checks tenant-wide bans of users. */
#include "store/apply/user/bans/user_ban.h"

#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"

bool store_user_ban_is_current(const Mesh__UserBan *ban, uint64_t now_ms)
{
    return ban->until_ms == 0 || now_ms < ban->until_ms;
}

static mesh_err load(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, uint64_t now_ms,
                     Mesh__UserBan **ban_p)
{
    store_key key;
    Mesh__UserBan *ban;
    store_key_user_ban(&key, slot, user);
    mesh_err err = store_rows_read(fsm->rows, &key, &mesh__user_ban__descriptor, arena, &ban);
    *ban_p = err == MESH_OK && store_user_ban_is_current(ban, now_ms) ? ban : NULL;
    return err == MESH_OK || err == MESH_NOT_FOUND ? MESH_OK : MESH_CORRUPT;
}

mesh_err store_user_ban_get(store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t now_ms,
                            Mesh__UserBan **ban_p)
{
    return load(fsm, arena, user->slot, user->id, now_ms, ban_p);
}

bool store_user_ban_applies(store_fsm *fsm, const char *user)
{
    Mesh__UserBan *ban;
    if (load(fsm, fsm->arena, mesh_id_slot(fsm->hash_key, user), user, fsm->stamp, &ban) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return ban != NULL;
}

bool store_user_ban_admits(store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t now_ms,
                           Mesh__Msg *answer)
{
    Mesh__UserBan *ban;
    if (store_user_ban_get(fsm, arena, user, now_ms, &ban) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return false;
    }
    if (ban != NULL) {
        store_entry_respond_fault(arena, answer, FAULT_BANNED);
        answer->fault->until_ms = ban->until_ms;
    }
    return ban == NULL;
}

/* The chats withdraw the user's `undelivered` events. They also revoke the user's invite links, with which the user
 * could return under another account. */
static void notify_chats(store_fsm *fsm, const store_user *user)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    sweep.banned = true;
    marks.to = user->id;
    marks.sweep = &sweep;
    store_chain_queue(fsm, &marks);
}

void store_user_ban_set(store_fsm *fsm, const store_user *user, const Mesh__UserBan *request)
{
    store_key key;
    store_key_user_ban(&key, user->slot, user->id);
    if (request->off) {
        store_rows_remove(fsm->rows, &key);
        return;
    }
    /* The chats have already been notified of a current ban. */
    const bool is_repeat = fsm->level >= STORE_GROUP_LEVEL_V2 && store_user_ban_applies(fsm, user->id);
    Mesh__UserBan row = MESH__USER_BAN__INIT;
    row.user = user->id;
    row.until_ms = request->until_ms;
    row.reason = request->reason;
    row.ts_ms = fsm->stamp;
    store_rows_index(fsm->rows, &key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    if (fsm->level >= STORE_GROUP_LEVEL_V1 && user->chats > 0 && !is_repeat &&
        store_user_ban_is_current(&row, fsm->stamp)) {
        notify_chats(fsm, user);
    }
}

void store_user_ban_erase(store_fsm *fsm, const store_user *user)
{
    static char none[] = "";
    store_key key;
    Mesh__UserBan *ban;
    store_key_user_ban(&key, user->slot, user->id);
    /* pass time 0 to get the row even if the ban has ended */
    if (store_user_ban_get(fsm, fsm->arena, user, 0, &ban) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (ban != NULL && store_user_ban_is_current(ban, fsm->stamp)) {
        ban->reason = none;
        store_rows_pack(fsm->rows, &key, ban, STORE_ROW_ENTRY);
    } else if (ban != NULL) {
        store_rows_remove(fsm->rows, &key);
    }
}
