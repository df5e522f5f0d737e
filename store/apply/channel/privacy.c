/* Decides who may see the subscribers of a channel. */
#include "store/apply/channel/privacy.h"
#include "store/apply/tenant/tenant_rows.h"

#include <string.h>

bool store_privacy_hides_subscribers(const store_fsm *fsm, const store_chat *chat, const store_member *reader)
{
    if (!chat->channel || (store_member_present(reader) && !reader->subscriber)) {
        return false;
    }
    return chat->list_subscribers != MESH__SWITCH__SWITCH_NONE
               ? chat->list_subscribers == MESH__SWITCH__SWITCH_OFF
               : store_tenant_rows_policy(fsm, chat->id, MESH_TENANT_LIST_SUBSCRIBERS) == 0;
}

static bool is_visible(const store_chat *chat, const char *reader, const char *user)
{
    const store_member *staff = store_chat_member(chat, user);
    return (staff != NULL && store_member_present(staff)) || strcmp(user, reader) == 0;
}

static void keep_visible_users(const store_chat *chat, const char *reader, Mesh__Entry *entry)
{
    size_t users = 0, names = 0;
    for (size_t i = 0; i < entry->n_users; i++) {
        if (is_visible(chat, reader, entry->users[i])) {
            entry->users[users++] = entry->users[i];
            if (i < entry->n_user_names) {
                entry->user_names[names++] = entry->user_names[i];
            }
        }
    }
    entry->n_users = users;
    entry->n_user_names = names;
}

void store_privacy_clear_entry(Mesh__Entry *entry)
{
    static char none[] = "";
    entry->sender = entry->sender_name = entry->client_msg_id = none;
    entry->kind = MESH__ENTRY_KIND__ENTRY_NONE;
    entry->reaction = none;
    entry->ref_seq = 0;
    entry->off = false;
    entry->n_apps = 0;
}

void store_privacy_redact(const store_chat *chat, const char *reader, Mesh__Entry *entry)
{
    bool joins_or_leaves = entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED ||
                           entry->kind == MESH__ENTRY_KIND__ENTRY_REMOVED ||
                           entry->kind == MESH__ENTRY_KIND__ENTRY_LEFT;
    bool lists_all = entry->kind == MESH__ENTRY_KIND__ENTRY_CREATED || entry->kind == MESH__ENTRY_KIND__ENTRY_RULES;
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_REACTED && !is_visible(chat, reader, entry->sender)) {
        store_privacy_clear_entry(entry);
    }
    if (entry->channel || entry->chat_deleted || (!joins_or_leaves && !lists_all)) {
        return;
    }
    keep_visible_users(chat, reader, entry);
    if (joins_or_leaves && entry->n_users == 0) {
        store_privacy_clear_entry(entry);
    }
}
