/* Records which of the users in a membership entry belong to API keys. */
#include "store/apply/chat/members/app_members.h"

#include "mesh/version.h"
#include "store/apply/user/chat_quota.h"

static bool is_app(const store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry, const char *user)
{
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED) {
        /* An added user is not a member until the entry has been appended, so there is no member record to check yet.
         */
        return store_chat_quota_is_app(fsm, user);
    }
    const store_member *member = store_chat_member(chat, user);
    return member != NULL && member->app;
}

void store_app_members_list(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry)
{
    if (mesh_ring_level(fsm->ring) < STORE_GROUP_LEVEL_CHANNELS || chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ||
        entry->kind > MESH__ENTRY_KIND__ENTRY_LEFT) {
        return;
    }
    entry->apps = mesh_arena_alloc(fsm->arena, (entry->n_users + 1) * sizeof *entry->apps);
    for (size_t i = 0; i < entry->n_users; i++) {
        if (is_app(fsm, chat, entry, entry->users[i])) {
            entry->apps[entry->n_apps++] = entry->users[i];
        }
    }
}
