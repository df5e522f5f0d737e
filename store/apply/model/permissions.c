/* Decides which roles may perform each action in a chat. */
#include "store/apply/model/permissions.h"

/* By default, admins may add, rename, pin and mention all, and members may post. In a direct chat, both users may pin
 * and post. */
static Mesh__Role default_role(const store_chat *chat, store_action action)
{
    bool all = action == STORE_POST || (action == STORE_PIN && chat->kind == MESH__CHAT_KIND__CHAT_DIRECT);
    return all ? MESH__ROLE__ROLE_MEMBER : MESH__ROLE__ROLE_ADMIN;
}

bool store_chat_is_open(const store_chat *chat)
{
    return chat->history == MESH__HISTORY_RULE__HISTORY_ALL && chat->kind != MESH__CHAT_KIND__CHAT_DIRECT;
}

Mesh__Role store_permissions_role(const store_chat *chat, store_action action)
{
    return chat->required_role[action] != MESH__ROLE__ROLE_NONE ? chat->required_role[action]
                                                                : default_role(chat, action);
}

bool store_permissions_may(const store_chat *chat, const store_member *by, store_action action)
{
    return by->role != MESH__ROLE__ROLE_NONE && by->role <= store_permissions_role(chat, action);
}

bool store_permissions_manages(const store_member *by)
{
    return by->role == MESH__ROLE__ROLE_OWNER || by->role == MESH__ROLE__ROLE_ADMIN;
}

bool store_permissions_may_mention_all(const store_chat *chat, const store_member *by)
{
    return chat->kind != MESH__CHAT_KIND__CHAT_GROUP || store_permissions_may(chat, by, STORE_MENTION_ALL);
}

bool store_permissions_admits_outsider(const store_chat *chat, store_access access, bool guest)
{
    Mesh__Access rule = access == STORE_ACCESS_JOIN ? chat->join_access : chat->read_access;
    return rule == MESH__ACCESS__ACCESS_ANYONE && !guest;
}

Mesh__Rules *store_permissions_list(const store_chat *chat, mesh_arena *arena)
{
    Mesh__Rules *rules = mesh_arena_alloc(arena, sizeof *rules);
    mesh__rules__init(rules);
    rules->locks = chat->locks;
    rules->keep_days = chat->keep_days;
    rules->disappear_s = chat->disappear_s;
    rules->encrypted = chat->epoch != 0;
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        return rules;
    }
    rules->add = store_permissions_role(chat, STORE_ADD);
    rules->rename = store_permissions_role(chat, STORE_RENAME);
    rules->pin = store_permissions_role(chat, STORE_PIN);
    rules->post = store_permissions_role(chat, STORE_POST);
    rules->mention_all = chat->required_role[STORE_MENTION_ALL];
    rules->join = chat->join_access;
    rules->read = chat->read_access;
    rules->grow = chat->grow;
    rules->list_subscribers = chat->list_subscribers;
    rules->listed = chat->listed ? MESH__SWITCH__SWITCH_ON : MESH__SWITCH__SWITCH_NONE;
    rules->slow_s = chat->slow_s;
    rules->notify = chat->notify;
    return rules;
}
