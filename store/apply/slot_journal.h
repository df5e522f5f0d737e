/* A shard keeps serving a slot while it copies the slot to another shard (store/apply/model/slot_move_state.h). The
 * journal lists the changes made during that time, so that they can be sent too.
 *
 * Each Raft log entry adds one journal row for each of the slot's keys that it writes or deletes. The journal holds no
 * message text: the leader reads the current value of a key when it sends the change. The journal is deleted together
 * with the slot's rows.
 *
 * The leader sends everything in key order. Journal keys sort after the slot's rows and ascend with the log index. Any
 * leader can therefore resume the transfer from the last key that was sent.
 *
 * The journal also lists all edits, deletions, erasures and expiries that reach the old shard. The new shard needs them
 * because it keeps a copy of the chat entry for each inbox row that it receives (store/apply/user/inbox/copy.h). The
 * original can change without any write to the moving slot. For example, a message can be edited in another slot's chat
 * after the user has left that chat. */
#ifndef STORE_SLOT_JOURNAL_H
#define STORE_SLOT_JOURNAL_H

#include "store/apply/model/fsm_state.h"

/* The kinds of change in SlotRows.changes. That field lists keys and values in the format of store/kv/kv_rows.h, in any
 * order. The first byte of each key is one of the values below. Danger: these values are stored in Raft log entries and
 * journal rows. */
typedef enum store_slot_change {
    STORE_SLOT_CHANGE_PUT = 1,    /* the row's key follows */
    STORE_SLOT_CHANGE_DELETE = 2, /* the row's key follows */
    /* The value is the current version of a chat entry. If the new shard has a copy of that entry, it updates the
     * copy. */
    STORE_SLOT_CHANGE_COPY = 3,
    /* The value is a chat entry that announces an erasure, an expiry or a chat's deletion. The new shard schedules the
     * background jobs that remove the affected data from its copies. */
    STORE_SLOT_CHANGE_JOBS = 4
} store_slot_change;

/* Starts to record the keys that change in a slot that is being copied to another shard. The recording ends with the
 * log entry in which this shard stops serving the slot. */
void store_slot_journal_start(store_fsm *fsm, mesh_slot slot);
/* Call after store_slot_load. If a slot is being copied to another shard, resumes recording its changes in the
 * journal. */
void store_slot_journal_resume(store_fsm *fsm);

/* Call for each chat entry that another shard delivers. If a slot is being copied and the entry announces an edit,
 * deletion, erasure or expiry, this function adds the change to the journal. */
void store_slot_journal_note_entry(store_fsm *fsm, const Mesh__Entry *entry);

/* Writes the changes recorded during the current Raft log entry to the journal. Call it after the last write to the
 * moving slot's rows. */
void store_slot_journal_settle(store_fsm *fsm);

typedef struct store_slot_journal_part {
    size_t rows;    /* number of journal rows */
    store_key upto; /* key of the last one; empty if there is none */
    bool last;      /* no journal rows follow these */
} store_slot_journal_part;

/* Fills `changes` for a SlotRows message from the journal rows after the key `after`. The message already has `used`
 * bytes and may grow to STORE_SLOT_PART bytes. On return, *part describes the journal rows that were read; part->rows
 * must be 0 before the call. Errors: MESH_CORRUPT. */
mesh_err store_slot_journal_read(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, mesh_slice after, size_t used,
                                 mesh_buf *changes, store_slot_journal_part *part);

/* Takes the first change from *rest. Errors: MESH_AGAIN at the end; MESH_MALFORMED. */
mesh_err store_slot_journal_next_change(mesh_slice *rest, store_slot_change *change, mesh_slice *key,
                                        mesh_slice *value);

/* Returns true if part->changes is well formed and touches only rows of part->slot. */
bool store_slot_journal_is_valid(const Mesh__SlotRows *part);

#endif
