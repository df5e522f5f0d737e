/* Notifies a chat's former members of its deletion or conversion, in steps. */
#include "store/apply/chat/former_notices.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/apply_clear.h"
#include "store/apply/common/chain.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/state/state_feed.h"

static void notify_deletion(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t last_seq)
{
    const uint64_t end = store_member_end(member, last_seq);
    if (end > member->erased_seq && end <= last_seq) {
        store_apply_clear_to(fsm, chat, member, end);
    }
}

static void notify_conversion(store_fsm *fsm, const store_chat *chat, store_member *member, uint64_t converted_ms)
{
    if (member->n_spans == 0 || store_member_present(member) || store_member_is_erased(member) ||
        store_subscriber_get(fsm, fsm->arena, chat, member->user) != NULL) {
        return;
    }
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = member->user;
    marks.chat = chat->id;
    marks.converted_ms = converted_ms;
    store_notice_send(fsm, &marks);
}

/* Returns the number of member rows that are left for later steps. */
static size_t run_step(store_fsm *fsm, store_chat *chat, Mesh__FormerStep step)
{
    size_t i = store_chat_index_after(chat, step.after);
    const size_t end = mesh_min(chat->n_members, i + STORE_FORMER_NOTICES_STEP);
    for (; i < end && !store_notice_budget_spent(fsm); i++) {
        store_member *member = chat->members[i];
        if (step.cleared_seq != 0) {
            notify_deletion(fsm, chat, member, step.cleared_seq);
        } else {
            notify_conversion(fsm, chat, member, step.converted_ms);
        }
        step.after = member->user;
    }
    if (i < chat->n_members) {
        Mesh__Marks next = MESH__MARKS__INIT;
        next.to = chat->id;
        next.former_step = &step;
        store_chain_queue(fsm, &next);
    }
    return chat->n_members - i;
}

static void start(store_fsm *fsm, store_chat *chat, Mesh__FormerStep step)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2) {
        store_fsm_expect_work(fsm, run_step(fsm, chat, step) * STORE_WORK_NOTICE);
    }
}

void store_former_notices_deleted(store_fsm *fsm, store_chat *chat, bool forget)
{
    Mesh__FormerStep step = MESH__FORMER_STEP__INIT;
    step.cleared_seq = forget ? chat->head_seq : chat->head_seq - 1;
    start(fsm, chat, step);
}

void store_former_notices_converted(store_fsm *fsm, store_chat *chat)
{
    Mesh__FormerStep step = MESH__FORMER_STEP__INIT;
    step.converted_ms = fsm->stamp;
    start(fsm, chat, step);
}

void store_former_notices_step(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chat *chat;
    const mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    if (err == MESH_OK) {
        (void)run_step(fsm, chat, *marks->former_step);
    } else if (err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
}

void store_former_notices_apply_conversion(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, marks->chat);
    /* Devices only need a change, so a late notice may lower the value. */
    if (item != NULL && marks->converted_ms != item->row.chat->converted_ms) {
        item->row.chat->converted_ms = marks->converted_ms;
        item->changed = true;
    }
}
