/* The journal lists what changes in a slot while the slot is being copied to another shard, and this shard still serves
 * it (store/apply/model/slot_move_state.h).
 *
 * Each log entry adds one journal row for each of the slot's keys that it writes or deletes. The journal's table sorts
 * after the slot's rows, and its keys ascend with the log index. The last key sent therefore describes the progress of
 * the whole transfer, and any leader can resume from it. The journal holds no message text: the leader reads the
 * current value of a key when it sends the change. The journal is deleted together with the slot's rows.
 *
 * Sending an inbox row creates a copy of its chat entry on the new shard (store/apply/common/copy.h). That entry can
 * later change without a write to the slot, for example if its chat is in another slot and the user has left that chat.
 * The new shard's copy would then be outdated, so the journal also lists all edits, deletions, erasures and expiries
 * that reach the old shard. */
#ifndef STORE_SLOT_JOURNAL_H
#define STORE_SLOT_JOURNAL_H

#include "store/apply/model/fsm_state.h"

/* The kinds of change in SlotRows.changes. That field is a list of keys and values in the format of store/kv/kv_rows.h,
 * but not necessarily sorted. Each key starts with one of these bytes. Danger: the bytes are stored in log entries and
 * journal rows. */
typedef enum store_slot_change {
    STORE_SLOT_CHANGE_PUT = 1,    /* the row's key follows */
    STORE_SLOT_CHANGE_DELETE = 2, /* the row's key follows */
    STORE_SLOT_CHANGE_COPY = 3,   /* the value is an Entry that updates the new shard's copy of it, if any */
    STORE_SLOT_CHANGE_JOBS = 4    /* the value is an Entry that reports an erasure, expiry or chat deletion */
} store_slot_change;

/* Starts to record the keys that change in a slot that is being copied to another shard. The recording ends with the
 * log entry in which this shard stops serving the slot. */
void store_slot_journal_start(store_fsm *fsm, mesh_slot slot);
/* Call after store_slot_load. Continues the recording if a slot is being copied. */
void store_slot_journal_resume(store_fsm *fsm);

/* Call for each chat entry that another shard delivers. While a slot is being copied, records in the journal any edit,
 * deletion, erasure or expiry that the entry reports. */
void store_slot_journal_note_entry(store_fsm *fsm, const Mesh__Entry *entry);

/* Writes the journal rows of the current log entry. Call it after the last write to a slot's rows. */
void store_slot_journal_settle(store_fsm *fsm);

typedef struct store_slot_journal_part {
    size_t rows;    /* number of journal rows */
    store_key upto; /* key of the last one; empty if there is none */
    bool last;      /* no journal rows follow these */
} store_slot_journal_part;

/* Reads the journal rows after the key `after`, and appends the changes that they list to `changes`, for a SlotRows
 * message. That message already has `used` bytes, and is filled up to STORE_SLOT_PART bytes. On return, *part describes
 * the journal rows that were read; part->rows must be 0 before the call. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_slot_journal_read(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, mesh_slice after,
                                           size_t used, mesh_buf *changes, store_slot_journal_part *part);

/* Takes the first change from *rest. Errors: MESH_AGAIN at the end; MESH_MALFORMED. */
MESH_MUST mesh_err store_slot_journal_next_change(mesh_slice *rest, store_slot_change *change, mesh_slice *key,
                                                  mesh_slice *value);

/* Returns true if the part's changes are well formed and touch only rows of its slot. */
bool store_slot_journal_is_valid(const Mesh__SlotRows *part);

#endif
