/* Stores the guest mark, and copies it to the user's chats. */
#include "store/apply/user/guest_mark.h"

#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/receipts_user.h"

/* The first scan updates this shard's chats before the response. Its iterator misses a chat that the user has joined in
 * the same log entry, so a second scan follows in a later one. */
static void send_to_all_chats(store_fsm *fsm, store_user *user)
{
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.guest_version = user->guest_version;
    store_receipts_scan(fsm, user, &sweep);

    Mesh__Marks step = MESH__MARKS__INIT;
    step.to = user->id;
    step.sweep = &sweep;
    store_chain_queue(fsm, &step);
}

void store_guest_mark_set(store_fsm *fsm, store_user *user, bool is_guest)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1_4 || store_guest_mark_is_set(user->guest_version) == is_guest) {
        return;
    }
    store_placeholder_user_wake(user, fsm->rows);
    user->guest_version++;
    user->guest_by_backend = false;
    if (is_guest && fsm->level >= STORE_GROUP_LEVEL_V2) {
        user->marked_ms = fsm->stamp;
    }
    store_user_save(user, fsm->rows);
    if (user->chats > 0) {
        send_to_all_chats(fsm, user);
    }
}

void store_guest_mark_set_by_backend(store_fsm *fsm, store_user *user, bool is_guest)
{
    store_guest_mark_set(fsm, user, is_guest);
    if (is_guest && !user->guest_by_backend && fsm->level >= STORE_GROUP_LEVEL_V2_1) {
        user->guest_by_backend = true;
        store_user_save(user, fsm->rows);
    }
}

void store_guest_mark_send(store_fsm *fsm, const store_user *user, char *chat)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat;
    marks.user = user->id;
    marks.guest_version = user->guest_version;
    store_notice_enqueue(fsm, &marks);
}

bool store_guest_mark_of_member(store_fsm *fsm, mesh_arena *arena, const store_member *member)
{
    if (!member->subscriber) {
        return store_guest_mark_is_set(member->guest_version);
    }
    mesh_slot slot = mesh_id_slot(fsm->hash_key, member->user);
    if (!store_fsm_owns(fsm, slot)) {
        return false;
    }
    store_key key;
    store_key_user(&key, slot, member->user);
    const Store__UserRow *row = store_row_load(fsm, &key, &store__user_row__descriptor, arena);
    return row != NULL && store_guest_mark_is_set(row->guest_version);
}
