/* Writes and decodes the rows of the due index. A row has only a key: slot, time, chat and seq. */
#include "store/apply/retention/due_index.h"

#include <string.h>

#define CHAT_AT (STORE_KEY_SLOT + sizeof(uint64_t)) /* bytes of a key before the chat ID */
#define TAIL (1 + sizeof(uint64_t))                 /* bytes after it */

void store_due_index_add(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t due_ms)
{
    store_key key;
    store_due_added *added = mesh_arena_alloc(fsm->arena, sizeof *added);
    *added = (store_due_added){ fsm->entry.due_added, mesh_id_slot(fsm->hash_key, chat), due_ms };
    fsm->entry.due_added = added;
    store_key_due(&key, added->slot, due_ms, chat, seq);
    store_rows_put(fsm->rows, &key, (mesh_slice){ (const uint8_t *)"", 0 }, STORE_ROW_ONLY);
}

void store_due_index_remove(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t due_ms)
{
    store_key key;
    store_key_due(&key, mesh_id_slot(fsm->hash_key, chat), due_ms, chat, seq);
    store_rows_delete(fsm->rows, &key);
}

bool store_due_index_parse(mesh_slice key, mesh_slot *slot_p, Mesh__Due *due)
{
    if (key.size < CHAT_AT + TAIL || memchr(key.data + CHAT_AT, 0, key.size - CHAT_AT) != key.data + key.size - TAIL) {
        return false;
    }
    mesh__due__init(due);
    *slot_p = (mesh_slot)(key.data[1] << 8 | key.data[2]);
    due->due_ms = store_key_number((mesh_slice){ key.data, CHAT_AT });
    due->chat = (char *)(uintptr_t)(key.data + CHAT_AT);
    due->seq = store_key_number(key);
    return *slot_p < MESH_SLOTS && due->due_ms < (uint64_t)MESH_NEVER && mesh_qid_chat_valid(due->chat);
}

bool store_due_index_validate(const Mesh__Msg *msg)
{
    return mesh_qid_chat_valid(msg->due->chat) && strcmp(msg->key, msg->due->chat) == 0;
}
