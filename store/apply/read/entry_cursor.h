/* A cursor over a chat's entries, whether they are local or cold. Only read requests may use it. */
#ifndef STORE_ENTRY_CURSOR_H
#define STORE_ENTRY_CURSOR_H

#include "store/apply/model/fsm_state.h"

typedef struct store_entry_cursor {
    mesh_slice value; /* the current entry's row; borrowed until the cursor moves */
    bool uncached;    /* the current entry is in a cold block that is not cached, so `value` is empty */
    store_span block; /* the seqs of the last cold block that the cursor entered */
    /* private */
    store_fsm *fsm;
    const store_chat *chat;
    store_scan scan;
    store_span local; /* seqs that are known not to be cold */
    const Store__ColdBlock *cached;
} store_entry_cursor;

store_entry_cursor store_entry_cursor_open(store_fsm *fsm, const store_chat *chat);
/* Returns err, or the cursor's own error if err is MESH_OK. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_entry_cursor_close(store_entry_cursor *cursor, mesh_err err);
mesh_err store_entry_cursor_status(const store_entry_cursor *cursor); /* the error so far */

/* Moves to the entry `seq`. If it is missing, moves to the nearest entry above it if `up` is set, and otherwise to the
 * nearest one below. Returns the seq of that entry, or 0 if there is none. */
uint64_t store_entry_cursor_seek(store_entry_cursor *cursor, uint64_t seq, bool up);

#endif
