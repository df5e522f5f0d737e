/* Records which invite links no longer admit a removed user. */
#include "store/apply/access/link_floor.h"

#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/common/entry.h"

static const Store__LinkFloorRow *load(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    store_key key;
    store_key_link_floor(&key, chat->slot, chat->id, user);
    return store_row_load(fsm, &key, &store__link_floor_row__descriptor, arena);
}

static void save(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t number)
{
    Store__LinkFloorRow row = STORE__LINK_FLOOR_ROW__INIT;
    row.number = number;
    store_key key;
    store_key_link_floor(&key, chat->slot, chat->id, user);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

uint64_t store_link_floor_next_number(store_fsm *fsm, store_chat *chat)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2_1) {
        return 0;
    }
    chat->last_link++;
    store_chat_save(chat, fsm->rows);
    return chat->last_link;
}

void store_link_floor_raise(store_fsm *fsm, const store_chat *chat, char *const *users, size_t n)
{
    if (n == 0 || fsm->level < STORE_GROUP_LEVEL_V2_1 || !store_invite_rows_exist(fsm, chat)) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        save(fsm, chat, users[i], chat->last_link + 1);
    }
}

void store_link_floor_record_ban(store_fsm *fsm, const store_chat *chat, const char *user)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && store_bans_has_removed(fsm, chat, user) &&
        store_invite_rows_exist(fsm, chat) && load(fsm, fsm->arena, chat, user) == NULL) {
        save(fsm, chat, user, 1);
    }
}

uint64_t store_link_floor_departure(const store_chat *chat, const char *user)
{
    const store_member *member = store_chat_member(chat, user);
    if (member == NULL || store_member_present(member)) {
        return 0;
    }
    const uint64_t seq = store_member_end(member, chat->head_seq);
    return seq > chat->deleted_seq && seq > chat->expired_seq ? seq : 0;
}

/* A former member's last entry is never cold. If it is unreadable, this returns true, so that the request fails. */
static bool departed_by_removal(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    const uint64_t seq = store_link_floor_departure(chat, user);
    if (seq == 0) {
        return false;
    }
    Mesh__Entry *entry;
    const mesh_err err = store_entry_read_unresolved(fsm, arena, chat->slot, chat->id, seq, STORE_ON_COLD_FAIL, &entry);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    return err != MESH_OK || entry->kind == MESH__ENTRY_KIND__ENTRY_REMOVED;
}

bool store_link_floor_admits(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                             const Mesh__Invite *invite)
{
    const Store__LinkFloorRow *row = load(fsm, arena, chat, user);
    if (row != NULL) {
        return invite->number >= row->number;
    }
    const bool was_removed = fsm->level >= STORE_GROUP_LEVEL_V2_1 && invite->number == 0 &&
                             (store_bans_has_removed(fsm, chat, user) || departed_by_removal(fsm, arena, chat, user));
    return !was_removed && fsm->error == MESH_OK;
}
