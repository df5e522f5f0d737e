/* Stores the mark of a deleted account, and copies it to the user's chats. */
#include "store/apply/user/deleted_mark.h"

#include "mesh/version.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/receipts_user.h"

void store_deleted_mark_set(store_fsm *fsm, store_user *user, bool is_deleted)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2 || store_deleted_mark_is_set(user->deleted_version) == is_deleted) {
        return;
    }
    store_placeholder_user_wake(user, fsm->rows);
    user->deleted_version++;
    store_user_save(user, fsm->rows);
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    sweep.deleted_version = user->deleted_version;
    store_receipts_scan_changed(fsm, user, &sweep);
}

void store_deleted_mark_send(store_fsm *fsm, const store_user *user, char *chat)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat;
    marks.user = user->id;
    marks.deleted_version = user->deleted_version;
    store_notice_enqueue(fsm, &marks);
}
