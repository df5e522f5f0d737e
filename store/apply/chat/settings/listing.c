/* Decides whether a chat is listed, and maintains its row in the room directory. */
#include "store/apply/chat/settings/listing.h"

#include "store/apply/model/permissions.h"
#include "store/apply/tenant/tenant_index.h"

bool store_listing_after(const store_chat *chat, const Mesh__Rules *rules)
{
    const Mesh__Access join = rules->join != MESH__ACCESS__ACCESS_NONE ? rules->join : chat->join_access;
    if (join != MESH__ACCESS__ACCESS_ANYONE || rules->encrypted || chat->epoch != 0) {
        return false;
    }
    return rules->listed != MESH__SWITCH__SWITCH_NONE ? rules->listed == MESH__SWITCH__SWITCH_ON : chat->listed;
}

bool store_listing_is_valid(const store_chat *chat, const Mesh__Rules *rules)
{
    return rules->listed != MESH__SWITCH__SWITCH_ON || store_listing_after(chat, rules);
}

bool store_listing_is_run_only_by(const store_chat *chat, const char *user)
{
    const store_member *own = store_chat_member(chat, user);
    if (!chat->listed || own == NULL || !store_member_present(own) || !store_permissions_manages(own)) {
        return false;
    }
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        if (member != own && store_member_present(member) && store_permissions_manages(member)) {
            return false;
        }
    }
    return true;
}

void store_listing_set(store_fsm *fsm, store_chat *chat, bool listed)
{
    if (listed == chat->listed) {
        return;
    }
    chat->listed = listed;
    store_key key;
    store_key_listed(&key, chat->slot, chat->id);
    if (listed) {
        store_rows_put(fsm->rows, &key, (mesh_slice){ key.data, 0 }, STORE_ROW_ONLY);
        store_tenant_index_add(fsm, &key);
    } else {
        store_rows_delete(fsm->rows, &key);
    }
}
