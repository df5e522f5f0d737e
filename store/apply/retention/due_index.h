/* An index of the chat entries that need work at a given time, ordered by slot and then by time.
 *
 * When a row's time has come, the leader logs a Due message (store/leader/due_schedule.h), and repeats it until the
 * handler removes the row. A row says only when to look at an entry; the entry itself says what to do. A row may
 * outlive its entry or its chat. */
#ifndef STORE_DUE_INDEX_H
#define STORE_DUE_INDEX_H

#include "store/apply/model/fsm_state.h"

/* A row that the current log entry has added. The leader reads this list instead of polling the table. */
typedef struct store_due_added {
    struct store_due_added *next;
    mesh_slot slot;
    uint64_t due_ms;
} store_due_added;

/* due_ms is Unix time. Removing an absent row has no effect. */
void store_due_index_add(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t due_ms);
void store_due_index_remove(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t due_ms);

/* Decodes the key of a row. due->chat is borrowed from the key. Returns false if the key is malformed. */
bool store_due_index_parse(mesh_slice key, mesh_slot *slot_p, Mesh__Due *due);

bool store_due_index_validate(const Mesh__Msg *msg); /* checks the fields of a Due message */

#endif
