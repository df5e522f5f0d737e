/* Sets and deletes the avatar of a group. */
#include "store/apply/chat/settings/group_avatar.h"

#include "store/apply/channel/notices.h"
#include "store/apply/common/entry.h"

bool store_group_avatar_is_entry(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_RENAMED && (entry->n_attachments > 0 || entry->deleted);
}

bool store_group_avatar_is_retained(const store_chat *chat, uint64_t seq)
{
    return seq != 0 && seq == chat->picture_seq && seq <= chat->expired_seq;
}

void store_group_avatar_set(store_fsm *fsm, store_chat *chat, uint64_t seq, const char *ref)
{
    if (store_group_avatar_is_retained(chat, chat->picture_seq)) {
        store_key key;
        store_key_entry(&key, chat->slot, chat->id, chat->picture_seq);
        store_rows_delete(fsm->rows, &key);
        store_kv_deleted(fsm->kv, store_key_slice(&key), key.size);
    }
    store_chat_set_avatar(chat, seq, ref);
}

void store_group_avatar_deleted(store_fsm *fsm, store_chat *chat, uint64_t seq, const Mesh__Entry *by)
{
    static char none[] = "";
    if (seq != chat->picture_seq) {
        return;
    }
    store_group_avatar_set(fsm, chat, 0, NULL);
    store_chat_save(chat, fsm->rows);
    /* Announce the avatar's removal in an extra chat entry, unless this Raft log entry has reached its limit on extra
     * chat entries. The limit does not apply when a user is being erased, because store/apply/chat/erase_chat.c
     * reserves space for the announcement. */
    if (by->erased || fsm->entry.n_pending <= fsm->at + STORE_ENTRY_EXTRA_ITEMS) {
        Mesh__Entry *entry = store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_RENAMED, by->sender, by->sender_name, none);
        entry->name = mesh_arena_strdup(fsm->arena, chat->name);
        entry->off = true;
        store_entry_append(fsm, chat, entry);
        store_notices_described(fsm, chat);
    }
}
