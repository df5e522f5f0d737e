/* Online resharding: slots move between shards one at a time, under load.
 *
 * An operator sends SlotMove to the leader of the shard that owns the slot. That leader, or its successor, drives the
 * remaining steps (store/slot_move.h). Each step is an entry in the log of the shard that it changes. Every step is
 * idempotent, and no other node has to keep state.
 *   1. SlotMove, on the old shard. The shard keeps serving the slot, and records the keys that it changes in a
 *      journal (store/apply/slot_journal.h).
 *   2. SlotRows, on the new shard. The slot's rows are sent through a router in key order, one part at a time,
 *      followed by the changes that the journal lists. Each part carries the key after which it starts. If the
 *      previous part did not end there, nothing changes and the response gives the key to resume from.
 *
 *      When the new shard has caught up, a second SlotMove freezes the slot on the old shard: reads and writes fail
 *      with FAULT_UNAVAILABLE, and routers retry them. The old shard stops delivering the pending outbox items of the
 *      slot's chats, and stores them in 'w' rows, which move with the slot. Below feature level
 *      STORE_GROUP_LEVEL_OPERATIONS, the first SlotMove already freezes the slot.
 *
 *      The last part carries the remaining changes, the era of the slot's inboxes (so that cursors stay valid), the
 *      slot's fence, and the highest entry ID that its chats can contain. The new shard serves the slot once it has
 *      applied that part.
 *   3. MapSet, on shard 0. The slot map assigns the slot to the new shard, and the ring's epoch is incremented. The old
 *      shard retries MapSet until its own ring shows the change. After that, the new shard resends MapSet if the map
 *      ever assigns the slot elsewhere.
 *   4. SlotGone, on the old shard, once its own log contains the new map. SlotGone is repeated until all of the slot's
 *      rows are deleted. Chat entries that the old shard's inboxes still reference are kept as copies
 *      (store/apply/common/copy.h).
 *   5. SlotOwed, on the new shard. The outbox takes over the pending deliveries in the 'w' rows. An inbox that already
 *      has one of these entries responds with DUP. Further SlotOwed entries remove the new shard's copies of the slot's
 *      chat entries, which are now redundant.
 *
 * Each slot numbers its moves. A message from an earlier move has a lower number and is ignored. */
#ifndef STORE_SLOT_MOVE_STATE_H
#define STORE_SLOT_MOVE_STATE_H

#include "mesh/buf.h"
#include "mesh/err.h"
#include "mesh/id.h"
#include "mesh/wire.h"

#define STORE_SLOT_PART (200u * 1024) /* bytes of rows per SlotRows; a larger row is sent alone */
/* Danger: these two values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_SLOT_OUTBOX_ITEMS 96 /* maximum pending deliveries in one 'w' row of a moving slot */
#define STORE_SLOT_GONE_ROWS 2000  /* maximum rows deleted by one SlotGone, or copies checked by one SlotOwed */

/* SlotMove fails with FAULT_BUSY once the outbox backlog reaches this size. Applying a SlotMove reads all outbox rows
 * at once, which takes 10 to 20 ms for such a backlog. */
#define STORE_SLOT_MOVE_BACKLOG_MAX 20000
#define STORE_SLOT_RETRY_MS 50 /* retry delay for a request whose slot is on another shard */
/* The tables whose rows move with their slot, one letter each, in ascending order. */
#define STORE_SLOT_TABLES "BHIJKNPRSTUWabcdhijklmnpqrtuvwyz"
#define STORE_SLOT_JOURNAL "~" /* the table of the slot move journal; it must sort after all of STORE_SLOT_TABLES */

/* The state of a slot on this shard, according to the shard's own log:
 *   BY_MAP -> LEAVING -> GONE -> ARRIVING -> HELD -> LEAVING ...
 * A shard that never owned the slot starts at ARRIVING. */
typedef enum store_slot_state {
    STORE_SLOT_BY_MAP = 0, /* never moved; the map determines its owner */
    STORE_SLOT_LEAVING,    /* no longer served; its rows are frozen or being deleted */
    STORE_SLOT_GONE,       /* all rows are deleted */
    STORE_SLOT_ARRIVING,   /* some of its rows have arrived */
    STORE_SLOT_HELD        /* arrived and owned by this shard, even if the map does not show that yet */
} store_slot_state;

typedef struct store_slot {
    store_slot_state state;
    uint32_t shard;  /* the new shard while leaving, the old shard while arriving */
    uint64_t move;   /* a slot's moves are numbered; this is the last number that this shard knows */
    uint64_t mapped; /* shard 0 only: the highest `move` of this slot that has been applied to the slot map */
    /* The key after which the current phase of the move continues. Three phases use it: receiving the slot's rows,
     * deleting them after the slot has left, and removing redundant copies of chat entries after it has arrived. */
    mesh_buf after;
    /* True while the slot is being copied to `shard` and this shard still serves it, recording changes in a journal.
     * `state` and `move` keep their old values until the slot is frozen. */
    bool online;
    /* True if the slot is arriving, or has arrived, from a shard that kept serving it during the move. The rows that
     * arrive may be outdated, so this shard keeps using its own copies of the slot's chat entries. It removes those
     * copies once the whole slot has arrived. */
    bool stale_copies;
    /* While a slot with `stale_copies` arrives: the old shard's era (history ID) for the rows received so far. If a
     * part arrives with a different era, those rows are discarded, and this field is 0 until they are gone. */
    uint64_t source_era;
    /* The index of the log entry that decided to discard the rows received so far. Deletion starts only in a later
     * entry, because iterators do not see the current entry's writes. After that, the value has no effect. */
    uint64_t discard_from;
} store_slot;

#endif
