/* A block is full once the chat has the entry that ends it, whose seq is a multiple of the block size. */
#include "store/apply/cold/cold_due.h"

#include "mesh/version.h"
#include "store/apply/cold/cold_block.h"
#include "store/apply/retention/retention_rules.h"

/* A block that lacks fewer entries counts as offloaded, because its last ones may have to stay local for ever. Danger:
 * this value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define REST_ENTRIES 16

void store_cold_due_appended(store_fsm *fsm, store_chat *chat)
{
    if (chat->head_seq % STORE_COLD_BLOCK_ENTRIES == 0 && chat->filled_ms == 0 &&
        fsm->level >= STORE_GROUP_LEVEL_V1_3) {
        chat->filled_ms = fsm->stamp;
        store_chat_save(chat, fsm->rows);
    }
}

void store_cold_due_offloaded(store_fsm *fsm, store_chat *chat)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1_3) {
        return;
    }
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, store_cold_block_end(chat->cold_seq + REST_ENTRIES));
    mesh_arena_reset(fsm->row_arena);
    const Mesh__Entry *last = store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->row_arena);
    chat->filled_ms = last != NULL ? store_retention_rules_stored_ms(fsm, last) : 0;
}
