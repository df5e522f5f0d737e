/* The leader's search for departed slots (store/apply/slot_departure.h), and their deletion.
 *
 * A slot is *suspect* if this shard holds it or has rows of it, although the slot map names another shard. Each leader
 * looks for such slots at its start and with each new ring, so it also finds those that an earlier release has kept. It
 * asks the named shards which slots they hold, and logs all departures that one response proves in a single entry. A
 * shard without suspect slots sends nothing. */
#ifndef STORE_SLOT_AUDIT_H
#define STORE_SLOT_AUDIT_H

#include "store/core/core.h"

#define STORE_SLOT_AUDIT_RETRY_MS 500

typedef struct store_slot_audit { /* all zeros at the start of a leadership */
    uint64_t epoch;               /* of the ring that the next two fields refer to */
    bool is_empty[MESH_SLOTS];    /* the slot has never moved here, is mapped elsewhere, and has no rows here */
    bool awaits[MESH_NODES_MAX];  /* by shard: its response is missing */
    mesh_ms ask_at;
    mesh_peer via;        /* the router of the last request */
    unsigned logging;     /* departures that are not applied yet */
    bool is_deleting;     /* a SlotGone is not applied yet */
    bool has_deleted_all; /* since the last entry that changed a slot */
} store_slot_audit;

/* Call these functions only on a ready leader. */
/* Returns true if the shard has given up every slot that it can, according to its current ring. */
bool store_slot_audit_is_done(const store_core *core);
/* Returns true for the rows of an arriving slot that must wait for `finalize`, because they would mix with stale ones.
 */
bool store_slot_audit_refuses(store_core *core, const Mesh__Msg *write);
void store_slot_audit_message(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* slots_query, slots_report */
mesh_ms store_slot_audit_turn(store_core *core);                                       /* returns the next deadline */

void store_slot_audit_applied(store_core *core,
                              const Mesh__Msg *msg); /* for each message that this leader has logged */
void store_slot_audit_after_entry(store_core *core);

#endif
