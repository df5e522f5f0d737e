/* Announces expired entries to other shards, and redelivers the edits and deletions that former members missed. */
#include "store/apply/chat/messages/redelivery.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/user/inbox/copy_merge.h"

bool store_redelivery_is_enabled(const store_fsm *fsm)
{
    return fsm->sweep.counting && mesh_ring_level(fsm->ring) >= STORE_GROUP_LEVEL_OPERATIONS;
}

/* Returns NULL if the entry is missing, unreadable or cold. */
static Mesh__Entry *read_entry(store_fsm *fsm, const store_chat *chat, uint64_t seq, store_on_cold on_cold)
{
    Mesh__Entry *entry;
    mesh_err err = store_entry_read_row(fsm, fsm->arena, chat->id, seq, on_cold, &entry);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK ? entry : NULL;
}

static void deliver(store_fsm *fsm, const store_chat *chat, store_on_cold on_cold, Mesh__Entry *entry)
{
    uint64_t target = store_copy_merge_target_seq(entry);
    entry->chat = mesh_arena_strdup(fsm->arena, chat->id);
    if (target != 0 && target <= chat->expired_seq) {
        /* The message that this chat entry quotes, edits or deletes has expired, so do not look it up. If the current
         * Raft log entry deleted its row, the deletion is not committed yet, and the lookup would return the expired
         * text. */
        store_entry_resolve_target(entry, NULL, fsm->level);
    } else if (store_entry_resolve_fill(fsm, fsm->arena, on_cold, entry) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_entry_resolve_send(fsm->arena, chat, entry);
    store_entry_enqueue(fsm, entry);
}

void store_redelivery_announce_expiry(store_fsm *fsm, const store_chat *chat)
{
    Mesh__Entry *head =
        store_redelivery_is_enabled(fsm) ? read_entry(fsm, chat, chat->head_seq, STORE_ON_COLD_FAIL) : NULL;
    if (head != NULL) {
        head->expired_seq = chat->expired_seq;
        store_entry_save(fsm, chat, head);
        deliver(fsm, chat, STORE_ON_COLD_FAIL, head);
    }
}

void store_redelivery_repeat(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    Mesh__Entry *entry = read_entry(fsm, chat, seq, STORE_ON_COLD_SKIP);
    if (entry != NULL) {
        deliver(fsm, chat, STORE_ON_COLD_SKIP, entry);
    }
}

/* Returns the lowest seq that any user missed by leaving the chat, or UINT64_MAX if no user has ever left. */
static uint64_t first_missed(const store_chat *chat)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        if (member->n_spans > 0 && member->spans[0].to != 0) {
            first = mesh_min(first, member->spans[0].to + 1);
        }
    }
    return first;
}

/* Returns true if some user missed this edit or deletion: the user may have received the original message, but was no
 * longer a member at the time of the change. */
static bool was_missed(const store_chat *chat, const Mesh__Entry *change)
{
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        if (!store_member_entitled(member, change->seq) && store_member_end(member, change->seq) >= change->ref_seq) {
            return true;
        }
    }
    return false;
}

/* Delivers again the edits and deletions that users missed because they had left the chat. Handles one batch, starting
 * at seq. Returns the seq at which the next batch starts. */
static uint64_t repeat_changes(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    size_t rows = 0, bytes = 0, changes = 0;
    for (; seq <= chat->head_seq && rows < STORE_REDELIVERY_ROWS && bytes < STORE_REDELIVERY_BYTES &&
           changes < STORE_REDELIVERY_CHANGES && fsm->error == MESH_OK;
         seq++, rows++) {
        /* Entries that are already cold predate the second shard, which has no copies of them. */
        Mesh__Entry *entry = read_entry(fsm, chat, seq, STORE_ON_COLD_SKIP);
        bytes += entry != NULL ? mesh_wire_size(entry) : 0;
        if (entry != NULL && store_copy_merge_is_change(entry) && was_missed(chat, entry)) {
            deliver(fsm, chat, STORE_ON_COLD_SKIP, entry);
            changes++;
        }
    }
    return seq;
}

void store_redelivery_chat_created(const store_fsm *fsm, store_chat *chat)
{
    chat->redelivered = mesh_ring_level(fsm->ring) >= STORE_GROUP_LEVEL_OPERATIONS;
}

bool store_redelivery_step(store_fsm *fsm, store_chat *chat)
{
    if (chat->redelivered || !store_redelivery_is_enabled(fsm)) {
        return false;
    }
    if (fsm->entry.n_pending + STORE_REDELIVERY_CHANGES >= STORE_ENTRY_OPS) {
        /* This log entry's outbox row might overflow. Do nothing now, and let the leader repeat the step. */
        return true;
    }
    uint64_t from = mesh_max(mesh_max(chat->redelivery_seq, chat->expired_seq + 1), first_missed(chat));
    uint64_t next = repeat_changes(fsm, chat, from);
    chat->redelivered = next > chat->head_seq;
    chat->redelivery_seq = chat->redelivered ? 0 : next;
    if (chat->redelivered && chat->expired_seq > 0 && !chat->deleted) {
        store_redelivery_announce_expiry(fsm, chat);
    }
    store_chat_save(chat, fsm->rows);
    return true;
}
