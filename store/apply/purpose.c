/* Tells the writes that remove access or data from the other writes of their type. */
#include "store/apply/purpose.h"

#include "mesh/msg/keys_request.h"
#include "mesh/wire/wire.h"
#include "store/apply/notice_types.h"

static store_purpose removal_if(bool removes)
{
    return removes ? STORE_PURPOSE_REMOVAL : STORE_PURPOSE_OTHER;
}

store_purpose store_purpose_other(const Mesh__Msg *msg)
{
    (void)msg;
    return STORE_PURPOSE_OTHER;
}

store_purpose store_purpose_essential(const Mesh__Msg *msg)
{
    (void)msg;
    return STORE_PURPOSE_ESSENTIAL;
}

store_purpose store_purpose_removal(const Mesh__Msg *msg)
{
    (void)msg;
    return STORE_PURPOSE_REMOVAL;
}

store_purpose store_purpose_append(const Mesh__Msg *msg)
{
    const Mesh__Entry *e = msg->append->entry;
    bool removes = e->kind == MESH__ENTRY_KIND__ENTRY_DELETED || e->kind == MESH__ENTRY_KIND__ENTRY_REMOVED ||
                   e->kind == MESH__ENTRY_KIND__ENTRY_LEFT || e->n_erased_users > 0 || e->expired_seq != 0;
    for (size_t i = 0; i < e->n_marks; i++) {
        removes = removes || store_notice_type_removes(e->marks[i]);
    }
    return removes ? STORE_PURPOSE_REMOVAL : STORE_PURPOSE_DELIVERY;
}

store_purpose store_purpose_ban_set(const Mesh__Msg *msg)
{
    return removal_if(!msg->ban_set->off);
}

store_purpose store_purpose_change(const Mesh__Msg *msg)
{
    const Mesh__Change *m = msg->change;
    return removal_if(m->op == MESH__CHANGE_OP__CHANGE_DELETE || m->op == MESH__CHANGE_OP__CHANGE_HIDE ||
                      (m->op == MESH__CHANGE_OP__CHANGE_REACT && m->off));
}

store_purpose store_purpose_chat_edit(const Mesh__Msg *msg)
{
    const Mesh__ChatEdit *m = msg->chat_edit;
    return removal_if(m->op == MESH__EDIT_OP__EDIT_REMOVE || m->op == MESH__EDIT_OP__EDIT_LEAVE ||
                      m->op == MESH__EDIT_OP__EDIT_DECLINE ||
                      (m->op == MESH__EDIT_OP__EDIT_ROLE && m->role == MESH__ROLE__ROLE_MEMBER) ||
                      (m->op == MESH__EDIT_OP__EDIT_PICTURE && m->picture == NULL));
}

store_purpose store_purpose_erase(const Mesh__Msg *msg)
{
    return msg->erase->look ? STORE_PURPOSE_REMOVAL : STORE_PURPOSE_REVOCATION;
}

store_purpose store_purpose_invite_set(const Mesh__Msg *msg)
{
    return removal_if(msg->invite_set->off);
}

static bool removes_keys(const Mesh__KeysRequest *request)
{
    if (request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_SET) {
        return request->keys_set->n_remove > 0 || request->keys_set->clear_backup;
    }
    return request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_BACKUP && request->keys_backup->n_keys == 0;
}

store_purpose store_purpose_keys(const Mesh__Msg *msg)
{
    mesh_arena *arena = mesh_arena_new();
    const Mesh__KeysRequest *request = mesh_keys_request_unpack(msg->keys_write, arena);
    const bool removes = request != NULL && removes_keys(request);
    mesh_arena_destroy(&arena);
    return removal_if(removes);
}

store_purpose store_purpose_push_set(const Mesh__Msg *msg)
{
    return removal_if(msg->push_set->target == NULL);
}

store_purpose store_purpose_revoke(const Mesh__Msg *msg)
{
    const Mesh__Revoke *m = msg->revoke;
    if (m->ban != NULL && m->ban->off) {
        return STORE_PURPOSE_OTHER;
    }
    return m->device[0] == '\0' && m->jti[0] == '\0' && m->password[0] == '\0' ? STORE_PURPOSE_REVOCATION
                                                                               : STORE_PURPOSE_REMOVAL;
}

store_purpose store_purpose_state_set(const Mesh__Msg *msg)
{
    const Mesh__StateSet *m = msg->state_set;
    return removal_if(m->op == MESH__STATE_OP__STATE_END || (m->op == MESH__STATE_OP__STATE_BLOCK && m->number != 0) ||
                      (m->op == MESH__STATE_OP__STATE_CONTACT && m->number == 0) ||
                      (m->op == MESH__STATE_OP__STATE_DRAFT && m->text.len == 0 && m->number == 0));
}

/* An edge may have to register the caller before it handles an HTTP request, which could be a removal. */
store_purpose store_purpose_user_add(const Mesh__Msg *msg)
{
    return removal_if(msg->user_add->password[0] == '\0' && msg->user_add->card == NULL);
}

/* Lifting a suspension counts too, because an erasure ends with that. */
store_purpose store_purpose_tenant_set(const Mesh__Msg *msg)
{
    return msg->tenant_set->has_plan ? STORE_PURPOSE_OTHER : STORE_PURPOSE_REVOCATION;
}
