/* Serves file_ask, with which an edge checks whether a message still references a file (edge/media/media_usage.h). */
#include "store/apply/read/read.h"

#include <string.h>

#include "store/apply/cold/cold_ids.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/entry.h"

/* Finds the seq of the message with this sender and client_msg_id. Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
static mesh_err find_sent(store_fsm *fsm, mesh_arena *arena, const Mesh__FileAsk *ask, uint64_t *seq_p)
{
    store_key key;
    const Store__DedupeRow *row;
    store_key_dedupe(&key, fsm->slot, ask->chat, ask->sender, ask->client_msg_id);
    mesh_err err = store_rows_read(fsm->rows, &key, &store__dedupe_row__descriptor, arena, &row);
    *seq_p = err == MESH_OK ? row->seq : 0;
    return err;
}

/* If the file is the group's avatar, finds the seq of the entry that set it. find_sent can miss that entry: it needs
 * the row that maps a client_msg_id to a seq, and retention deletes that row while keeping the avatar's entry. Errors:
 * MESH_NOT_FOUND if the file is not the avatar; MESH_CORRUPT. */
static mesh_err find_picture(store_fsm *fsm, const Mesh__FileAsk *ask, uint64_t *seq_p)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, ask->chat, &chat);
    if (err == MESH_OK && (chat->picture == NULL || strstr(chat->picture, ask->file) == NULL)) {
        err = MESH_NOT_FOUND;
    }
    *seq_p = err == MESH_OK ? chat->picture_seq : 0;
    return err;
}

/* Finds the message among the cold entries. They are not fetched, so one that may have attachments keeps the file. */
static store_cold_id find_cold(store_fsm *fsm, const Mesh__Msg *msg)
{
    const Mesh__FileAsk *ask = msg->file_ask;
    if (msg->body_case == MESH__MSG__BODY_FILE_ASK_SENT) {
        return store_cold_ids_find(fsm, ask->chat, ask->sender, ask->client_msg_id);
    }
    bool cold = store_cold_index_find(fsm, ask->chat, ask->seq) != NULL;
    return (store_cold_id){ .seq = cold ? ask->seq : 0, .has_attachments = cold };
}

/* Responds with whether the message references the file. A deleted or missing message references no files. A message
 * may be missing only because the cluster lost data. The edge therefore waits for days before it deletes the file,
 * which leaves time to restore a backup (edge/media/media_retention.h). */
void store_read_file(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__FileAsk *ask = msg->file_ask;
    uint64_t seq = ask->seq;
    Mesh__Entry *entry;
    mesh_err err = MESH_OK;
    if (msg->body_case == MESH__MSG__BODY_FILE_ASK_SENT) {
        err = find_sent(fsm, arena, ask, &seq);
        err = err == MESH_NOT_FOUND ? find_picture(fsm, ask, &seq) : err;
    }
    err = err == MESH_OK
              ? store_entry_read_unresolved(fsm, arena, fsm->slot, ask->chat, seq, STORE_ON_COLD_SKIP, &entry)
              : err;
    store_cold_id cold = err == MESH_NOT_FOUND ? find_cold(fsm, msg) : (store_cold_id){ 0 };
    if ((err != MESH_OK && err != MESH_NOT_FOUND) || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    Mesh__FileNamed *named = mesh_arena_alloc(arena, sizeof *named);
    mesh__file_named__init(named);
    named->chat = ask->chat;
    named->seq = cold.seq != 0 ? cold.seq : seq;
    named->named = cold.has_attachments;
    named->file = ask->file;
    for (size_t i = 0; err == MESH_OK && i < entry->n_attachments; i++) {
        named->named = named->named || strstr(entry->attachments[i]->ref, ask->file) != NULL;
    }
    answer->body_case = MESH__MSG__BODY_FILE_NAMED;
    answer->file_named = named;
}
