/* Orders a chat's members by their claim to its ownership. */
#include "store/apply/chat/members/succession.h"

#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/user/deleted_mark.h"
#include "store/apply/user/guest_mark.h"

static bool may_remove_owner(const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_CHAT_EDIT || msg->body_case == MESH__MSG__BODY_CHAT_EDIT_MORE) {
        Mesh__EditOp op = msg->chat_edit->op;
        return op == MESH__EDIT_OP__EDIT_LEAVE || op == MESH__EDIT_OP__EDIT_DECLINE || op == MESH__EDIT_OP__EDIT_REMOVE;
    }
    return msg->body_case == MESH__MSG__BODY_BAN_SET || msg->body_case == MESH__MSG__BODY_ERASE;
}

bool store_succession_wants_guests_last(const store_fsm *fsm, const Mesh__Msg *msg)
{
    return may_remove_owner(msg) && fsm->level >= STORE_GROUP_LEVEL_V1_4;
}

static bool precedes(const store_member *a, const store_member *b, bool guests_last)
{
    bool is_deleted = store_deleted_mark_is_set(a->deleted_version);
    if (is_deleted != store_deleted_mark_is_set(b->deleted_version)) {
        return !is_deleted;
    }
    bool is_guest = store_guest_mark_is_set(a->guest_version);
    if (guests_last && is_guest != store_guest_mark_is_set(b->guest_version)) {
        return !is_guest;
    }
    bool is_admin = a->role == MESH__ROLE__ROLE_ADMIN;
    if (is_admin != (b->role == MESH__ROLE__ROLE_ADMIN)) {
        return is_admin;
    }
    return a->spans[a->n_spans - 1].from < b->spans[b->n_spans - 1].from;
}

store_member *store_succession_choose(const store_chat *chat, bool guests_last)
{
    store_member *successor = NULL;
    for (size_t i = 0; i < chat->n_members; i++) {
        store_member *member = chat->members[i];
        if (store_member_present(member) && (successor == NULL || precedes(member, successor, guests_last))) {
            successor = member;
        }
    }
    return successor;
}

store_member *store_succession_deleted_owner(const store_chat *chat)
{
    store_member *owner = NULL;
    bool has_heir = false;
    for (size_t i = 0; i < chat->n_members; i++) {
        store_member *member = chat->members[i];
        if (!store_member_present(member)) {
            continue;
        }
        if (!store_deleted_mark_is_set(member->deleted_version)) {
            has_heir = true;
        } else if (member->role == MESH__ROLE__ROLE_OWNER) {
            owner = member;
        }
    }
    return has_heir && chat->kind != MESH__CHAT_KIND__CHAT_DIRECT ? owner : NULL;
}

void store_succession_schedule(store_fsm *fsm, const store_chat *chat)
{
    if (store_succession_deleted_owner(chat) != NULL) {
        Mesh__Marks step = MESH__MARKS__INIT;
        step.to = chat->id;
        step.succession = true;
        store_chain_queue(fsm, &step);
    }
}
