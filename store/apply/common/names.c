/* Looks up and records the display names of chat members. */
#include "store/apply/common/names.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"

static char none[] = "";

char *store_names_user(store_fsm *fsm, mesh_arena *arena, const char *user)
{
    mesh_slot slot = mesh_id_slot(fsm->hash_key, user);
    const Store__UserRow *row;
    store_key key;
    store_key_user(&key, slot, user);
    if (!store_fsm_owns(fsm, slot) ||
        store_row_get(fsm->kv, &key, &store__user_row__descriptor, arena, &fsm->scratch, &row) != MESH_OK) {
        return none;
    }
    return row->name;
}

bool store_names_is_alias(const store_fsm *fsm)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1_1 && fsm->message.api_key != NULL && fsm->message.api_key->as_name;
}

static void record_alias(store_fsm *fsm, store_chat *chat, store_member *member, const char *alias)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1_2 && member->name_version == 0 && member->name == NULL &&
        (member->alias == NULL || strcmp(member->alias, alias) != 0)) {
        store_member_set_alias(member, alias);
        store_chat_save_member(chat, member, fsm->rows);
    }
}

void store_names_record_sender(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry)
{
    store_member *member = store_chat_member(chat, entry->sender);
    /* The end of a stream repeats the name of its start, which may be an alias. */
    bool repeats = fsm->level >= STORE_GROUP_LEVEL_V1_1 && entry->edited_ms == MESH_STREAM_FINAL_MS;
    if (member != NULL && entry->sender_alias && !repeats) {
        record_alias(fsm, chat, member, entry->sender_name);
    }
    const char *name = repeats || store_names_is_alias(fsm) ? "" : entry->sender_name;
    if (member != NULL && member->name_version == 0 && name[0] != '\0' &&
        (member->name == NULL || strcmp(member->name, name) != 0)) {
        store_member_rename(member, name);
        store_chat_save_member(chat, member, fsm->rows);
    }
}

void store_names_record_subscriber(const store_fsm *fsm, Store__SubscriberRow *row, const char *name)
{
    if (name[0] == '\0') {
        return;
    }
    if (!store_names_is_alias(fsm)) {
        row->name = (char *)(uintptr_t)name;
        row->alias = none;
    } else if (fsm->level >= STORE_GROUP_LEVEL_V1_2 && row->name_version == 0 && row->name[0] == '\0') {
        row->alias = (char *)(uintptr_t)name;
    }
}

char *store_names_member(store_fsm *fsm, mesh_arena *arena, const store_member *member)
{
    return member->name != NULL ? mesh_arena_strdup(arena, member->name) : store_names_user(fsm, arena, member->user);
}

char *store_names_listed(store_fsm *fsm, mesh_arena *arena, const store_member *member, int *alias_p)
{
    char *name = store_names_member(fsm, arena, member);
    *alias_p = name[0] == '\0' && member->alias != NULL;
    return *alias_p ? mesh_arena_strdup(arena, member->alias) : name;
}

void store_names_fill_sender(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry)
{
    const store_member *member = entry->sender_name[0] == '\0' ? store_chat_record(chat, entry->sender) : NULL;
    if (member != NULL && member->name != NULL && !entry->deleted) {
        entry->sender_name = mesh_arena_strdup(arena, member->name);
    }
}

static bool is_membership_entry(const Mesh__Entry *entry)
{
    return (entry->kind >= MESH__ENTRY_KIND__ENTRY_CREATED && entry->kind <= MESH__ENTRY_KIND__ENTRY_LEFT) ||
           entry->kind == MESH__ENTRY_KIND__ENTRY_ROLE;
}

/* Like store_names_member, but reads the member's row from the database. Used while the chat's slot is moving to
 * another shard, because the chat is then no longer in the cache. */
static char *name_in_row(store_fsm *fsm, mesh_arena *arena, const char *chat, const char *user)
{
    const Store__MemberRow *row;
    store_key key;
    store_key_member(&key, mesh_id_slot(fsm->hash_key, chat), chat, user);
    if (store_row_get(fsm->kv, &key, &store__member_row__descriptor, arena, &fsm->scratch, &row) == MESH_OK &&
        row->name[0] != '\0') {
        return row->name;
    }
    return store_names_user(fsm, arena, user);
}

void store_names_fill_leaving(store_fsm *fsm, mesh_arena *arena, const char *chat, Mesh__Entry *entry)
{
    if (fsm->level < STORE_GROUP_LEVEL_CHANNELS || !is_membership_entry(entry) || entry->n_users == 0 ||
        entry->n_user_names > 0 || fsm->slots[mesh_id_slot(fsm->hash_key, chat)].state != STORE_SLOT_LEAVING) {
        return;
    }
    size_t n = mesh_min(entry->n_users, STORE_NAMED_USERS);
    entry->user_names = mesh_arena_alloc(arena, n * sizeof *entry->user_names);
    for (size_t i = 0; i < n; i++) {
        entry->user_names[i] = name_in_row(fsm, arena, chat, entry->users[i]);
        entry->n_user_names = entry->user_names[i][0] != '\0' ? n : entry->n_user_names;
    }
}

void store_names_fill_users(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry)
{
    size_t n = is_membership_entry(entry) ? mesh_min(entry->n_users, STORE_NAMED_USERS) : 0;
    bool known = false;
    char **names = n > 0 ? mesh_arena_alloc(arena, n * sizeof *names) : NULL;
    for (size_t i = 0; i < n; i++) {
        const store_member *member = store_chat_member(chat, entry->users[i]);
        names[i] =
            member != NULL ? store_names_member(fsm, arena, member) : store_names_user(fsm, arena, entry->users[i]);
        known = known || names[i][0] != '\0';
    }
    entry->user_names = names;
    entry->n_user_names = known ? n : 0;
}
