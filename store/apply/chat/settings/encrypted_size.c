/* Carries the tenant's limit `encrypted_members` through the log. */
#include "store/apply/chat/settings/encrypted_size.h"

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/tenant/tenant_rows.h"

static bool depends_on_limit(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_CHAT_CREATE || msg->body_case == MESH__MSG__BODY_CHAT_JOIN ||
           msg->body_case == MESH__MSG__BODY_CHAT_EDIT || msg->body_case == MESH__MSG__BODY_CHAT_EDIT_MORE;
}

uint32_t store_encrypted_size_to_log(const store_fsm *fsm, const Mesh__Msg *msg)
{
    if (!depends_on_limit(msg) || fsm->level < STORE_GROUP_LEVEL_V1_4) {
        return 0;
    }
    const int64_t limit = store_tenant_rows_policy(fsm, msg->key, MESH_TENANT_ENCRYPTED_MEMBERS);
    return limit > MESH_ENCRYPTED_GROUP_MAX ? (uint32_t)limit : 0;
}

uint32_t store_encrypted_size_limit(const store_fsm *fsm, const Mesh__Msg *msg)
{
    if (msg->encrypted_members == 0 || fsm->level < STORE_GROUP_LEVEL_V1_4) {
        return MESH_ENCRYPTED_GROUP_MAX;
    }
    return (uint32_t)mesh_min(msg->encrypted_members, MESH_ENCRYPTED_GROUP_CEILING);
}
