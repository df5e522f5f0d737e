/* Stores the invite links of a chat, and decides which are usable. */
#include "store/apply/access/invite_rows.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/model/permissions.h"

bool store_invite_rows_may_create(const store_chat *chat, const store_member *member)
{
    return member != NULL && store_permissions_manages(member) && store_permissions_may(chat, member, STORE_ADD);
}

static bool has_creator(const store_fsm *fsm, const store_chat *chat, const Mesh__Invite *invite)
{
    const store_member *creator = store_chat_member(chat, invite->creator);
    return store_invite_rows_may_create(chat, creator) &&
           (fsm->level < STORE_GROUP_LEVEL_V2_1 || creator->deleted_version % 2 == 0);
}

static bool is_usable(const store_fsm *fsm, const store_chat *chat, const Mesh__Invite *invite, uint64_t now_ms)
{
    return (invite->until_ms == 0 || now_ms < invite->until_ms) && (invite->uses == 0 || invite->used < invite->uses) &&
           (invite->admin || has_creator(fsm, chat, invite));
}

static const Mesh__InviteList *load_row(store_fsm *fsm, mesh_arena *arena, const store_chat *chat)
{
    store_key key;
    store_key_invites(&key, chat->slot, chat->id);
    return store_row_load(fsm, &key, &mesh__invite_list__descriptor, arena);
}

Mesh__InviteList *store_invite_rows_load(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t now_ms)
{
    const Mesh__InviteList *stored = load_row(fsm, arena, chat);
    size_t n = stored != NULL ? stored->n_invites : 0;
    Mesh__InviteList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__invite_list__init(list);
    list->invites = mesh_arena_alloc(arena, (n + 1) * sizeof *list->invites);
    for (size_t i = 0; i < n; i++) {
        if (is_usable(fsm, chat, stored->invites[i], now_ms)) {
            list->invites[list->n_invites++] = stored->invites[i];
        }
    }
    return list;
}

bool store_invite_rows_exist(store_fsm *fsm, const store_chat *chat)
{
    return load_row(fsm, fsm->arena, chat) != NULL;
}

void store_invite_rows_save(store_fsm *fsm, const store_chat *chat, const Mesh__InviteList *list)
{
    store_key key;
    store_key_invites(&key, chat->slot, chat->id);
    if (list->n_invites > 0) {
        store_rows_pack(fsm->rows, &key, list, STORE_ROW_ENTRY);
    } else {
        store_rows_remove(fsm->rows, &key);
    }
}

bool store_invite_rows_has_muted_creator(store_fsm *fsm, const store_chat *chat, const Mesh__Invite *invite,
                                         uint64_t now_ms)
{
    return !invite->admin && store_bans_get(fsm, chat, invite->creator, now_ms) != STORE_BAN_NONE;
}

Mesh__InviteList *store_invite_rows_load_unmuted(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                                 uint64_t now_ms)
{
    Mesh__InviteList *list = store_invite_rows_load(fsm, arena, chat, now_ms);
    size_t kept = 0;
    for (size_t i = 0; i < list->n_invites; i++) {
        if (!store_invite_rows_has_muted_creator(fsm, chat, list->invites[i], now_ms)) {
            list->invites[kept++] = list->invites[i];
        }
    }
    list->n_invites = kept;
    return list;
}

void store_invite_rows_prune(store_fsm *fsm, const store_chat *chat)
{
    const Mesh__InviteList *stored = fsm->level >= STORE_GROUP_LEVEL_V1 ? load_row(fsm, fsm->arena, chat) : NULL;
    const Mesh__InviteList *usable =
        stored != NULL ? store_invite_rows_load_unmuted(fsm, fsm->arena, chat, fsm->stamp) : NULL;
    if (usable != NULL && usable->n_invites < stored->n_invites) {
        store_invite_rows_save(fsm, chat, usable);
    }
}

void store_invite_rows_revoke_all(store_fsm *fsm, const store_chat *chat, const char *creator)
{
    Mesh__InviteList *list = store_invite_rows_load(fsm, fsm->arena, chat, fsm->stamp);
    size_t kept = 0;
    for (size_t i = 0; i < list->n_invites; i++) {
        if (list->invites[i]->admin || strcmp(list->invites[i]->creator, creator) != 0) {
            list->invites[kept++] = list->invites[i];
        }
    }
    if (kept < list->n_invites) {
        list->n_invites = kept;
        store_invite_rows_save(fsm, chat, list);
    }
}
