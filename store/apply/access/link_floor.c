/* Records which invite links no longer admit a removed user. */
#include "store/apply/access/link_floor.h"

#include "mesh/version.h"
#include "store/apply/access/invite_rows.h"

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
    Store__LinkFloorRow row = STORE__LINK_FLOOR_ROW__INIT;
    row.number = chat->last_link + 1;
    for (size_t i = 0; i < n; i++) {
        store_key key;
        store_key_link_floor(&key, chat->slot, chat->id, users[i]);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

bool store_link_floor_admits(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                             const Mesh__Invite *invite)
{
    store_key key;
    store_key_link_floor(&key, chat->slot, chat->id, user);
    const Store__LinkFloorRow *row = store_row_load(fsm, &key, &store__link_floor_row__descriptor, arena);
    return row != NULL ? invite->number >= row->number : fsm->error == MESH_OK;
}
