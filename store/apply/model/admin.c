/* Decides whether a request has admin access to a chat. */
#include "store/apply/model/admin.h"

#include <string.h>

#include "mesh/version.h"

static bool is_of_tenant(const Mesh__ApiKey *key, const char *id)
{
    return strncmp(key->user, id, strcspn(key->user, "/") + 1) == 0;
}

const Mesh__ApiKey *store_admin_key(const Mesh__Msg *msg)
{
    const Mesh__ApiKey *key = msg->api_key;
    return key != NULL && mesh_qid_valid(key->user) && is_of_tenant(key, msg->key) ? key : NULL;
}

bool store_admin_allows(const store_fsm *fsm, const char *chat_id, const char *user)
{
    const Mesh__ApiKey *key = fsm->message.api_key;
    return key != NULL && key->admin && strcmp(key->user, user) == 0 && is_of_tenant(key, chat_id);
}

store_member *store_admin_member(const store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    if (!store_admin_allows(fsm, chat->id, user)) {
        return NULL;
    }
    const store_member *own = store_chat_member(chat, user);
    size_t size = strlen(user) + 1;
    store_member *member = mesh_arena_alloc(arena, sizeof *member + size);
    memcpy(member->user, user, size);
    member->admin = member->app = true;
    member->role = MESH__ROLE__ROLE_OWNER;
    member->read_seq = own != NULL ? own->read_seq : 0;
    member->read_count = own != NULL ? own->read_count : chat->head_count;
    member->spans = mesh_arena_alloc(arena, sizeof *member->spans);
    member->spans[member->n_spans++] = (store_span){ 1, 0 };
    return member;
}

bool store_admin_is_key_user(const store_fsm *fsm, const char *user)
{
    const Mesh__ApiKey *key = fsm->message.api_key;
    return fsm->level >= STORE_GROUP_LEVEL_V1_5 && key != NULL && strcmp(key->user, user) == 0;
}

void store_admin_mark_entry(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry)
{
    const store_member *sender = store_chat_member(chat, entry->sender);
    entry->by_admin =
        store_admin_allows(fsm, chat->id, entry->sender) && (sender == NULL || !store_member_present(sender));
    entry->assigned = entry->seq == 1 || entry->kind == MESH__ENTRY_KIND__ENTRY_CREATED ||
                      entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED;
    entry->by_app = entry->assigned && store_admin_is_key_user(fsm, entry->sender);
}
