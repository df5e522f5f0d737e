/* Sends and applies the notice STORE_NOTICE_LOST_MARKS. */
#include "store/apply/reconcile/lost_marks.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/state/early_state.h"

void store_lost_marks_send(store_fsm *fsm, const Mesh__ReconcileItem *item, uint32_t request, uint64_t hide)
{
    /* A recovered shard 0 may have lowered the ring's level, and with it the release that the user's shard runs. */
    if (mesh_min(fsm->level, mesh_ring_level(fsm->ring)) < STORE_GROUP_LEVEL_V2_1 || (request == 0 && hide == 0)) {
        return;
    }
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = item->user;
    marks.chat = item->chat;
    marks.request = request + request % 2; /* an odd value would accept the request */
    marks.hide = hide;
    store_notice_enqueue(fsm, &marks);
}

void store_lost_marks_hide(store_fsm *fsm, store_user *user, store_state_item *item, uint64_t lost)
{
    Mesh__Settings *settings = item->row.settings;
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    /* Another chat may have a later lost change, which the sweep must outrank too. */
    sweep.hide = settings->hide = store_fsm_next_toggle(fsm, lost + lost % 2);
    settings->hide_read = item->changed = true;
    marks.to = user->id;
    marks.sweep = &sweep;
    store_chain_queue(fsm, &marks);
}

static void restore_hiding(store_fsm *fsm, store_user *user, uint64_t lost)
{
    store_early_state_begin(fsm, user);
    store_state_item *item = store_state_feed_settings(fsm, user);
    if (item != NULL && item->row.settings->hide < lost) {
        store_lost_marks_hide(fsm, user, item, lost);
    }
}

void store_lost_marks_apply(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (marks->hide % 2 == 1) {
        restore_hiding(fsm, user, marks->hide);
    }
    if (marks->request != 0 && marks->request % 2 == 0) {
        store_blocks_raise_request(fsm, user, marks->chat, marks->request);
    }
}
