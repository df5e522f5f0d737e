/* Online resharding: slots move between shards one at a time, under load.
 *
 * An operator sends SlotMove to the leader of the shard that owns the slot. That leader, or its successor, drives the
 * remaining steps (store/leader/slot_move.h). Each step is an entry in the log of the shard that it changes. Every step
 * is idempotent, and no other node has to keep state.
 *   1. SlotMove, on the old shard. The shard keeps serving the slot, and records the keys that it changes in a
 *      journal (store/apply/slot_journal.h).
 *   2. SlotRows, on the new shard. The slot's rows are sent through a router in key order, one part at a time,
 *      followed by the changes that the journal lists. Each part names the last key of the previous part. If that is
 *      not the last key that the new shard received, the shard ignores the part and responds with the right key.
 *
 *      When the new shard has caught up, a second SlotMove freezes the slot on the old shard: reads and writes fail
 *      with FAULT_UNAVAILABLE, and routers retry them. The old shard stops delivering the pending outbox items of the
 *      slot's chats, and stores them in table 'w', whose rows move with the slot. Below feature level
 *      STORE_GROUP_LEVEL_OPERATIONS, the first SlotMove already freezes the slot.
 *
 *      The new shard serves the slot once it has applied the last part. That part carries the remaining changes and:
 *        - the era, which identifies the history of the slot's inboxes, so that cursors stay valid;
 *        - the fence, which is the oldest ring version that the slot accepts from a router;
 *        - the highest entry ID that the slot's chats can contain.
 *   3. MapSet, on shard 0. The slot map assigns the slot to the new shard, and the ring's version is incremented. The
 *      old shard retries MapSet until its own ring shows the change. After that, the new shard resends MapSet if the
 *      map ever assigns the slot elsewhere.
 *   4. SlotGone, on the old shard, once its own log contains the new map. SlotGone is repeated until all of the slot's
 *      rows are deleted. Chat entries that the old shard's inboxes still reference are kept as copies
 *      (store/apply/user/inbox/copy.h).
 *   5. SlotOwed, on the new shard. The outbox takes over the pending deliveries in the 'w' rows. An inbox that already
 *      has one of these chat entries reports a duplicate. SlotOwed is then repeated to remove the new shard's copies of
 *      the slot's chat entries, which are now redundant.
 *
 * Each slot numbers its moves. A message from an earlier move has a lower number and is ignored. */
#ifndef STORE_SLOT_MOVE_STATE_H
#define STORE_SLOT_MOVE_STATE_H

#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "mesh/base/id.h"
#include "mesh/wire/wire.h"

#define STORE_SLOT_PART (200u * 1024) /* bytes of rows per SlotRows; a larger row is sent alone */
/* Danger: these two values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* Maximum pending deliveries per row of table 'w', which carries a moving slot's outbox items to the new shard. */
#define STORE_SLOT_OUTBOX_ITEMS 96
/* Limits the cleanup that one Raft log entry does after a move: the rows that the old shard deletes (SlotGone), or the
 * copies of chat entries that the new shard checks (SlotOwed). */
#define STORE_SLOT_GONE_ROWS 2000

/* SlotMove fails with FAULT_BUSY once the outbox backlog reaches this size. Applying a SlotMove reads all outbox rows
 * at once, which takes 10 to 20 ms for such a backlog. */
#define STORE_SLOT_MOVE_BACKLOG_MAX 20000
#define STORE_SLOT_RETRY_MS 50 /* retry delay for a request whose slot is on another shard */

/* The state of a slot on this shard, according to the shard's own log:
 *   BY_MAP -> LEAVING -> GONE -> ARRIVING -> HELD -> LEAVING ...
 * Every slot starts in BY_MAP. If this shard is not its first owner, the slot goes from there directly to ARRIVING.
 * On a recovered shard, BY_MAP, ARRIVING and HELD can also lead to DEPARTED, and from there to GONE. */
typedef enum store_slot_state {
    STORE_SLOT_BY_MAP = 0, /* never moved to or from this shard; the ring's slot map gives its owner */
    STORE_SLOT_LEAVING,    /* no longer served; its rows are frozen or being deleted */
    STORE_SLOT_GONE,       /* all rows are deleted */
    STORE_SLOT_ARRIVING,   /* some of its rows have arrived */
    STORE_SLOT_HELD,       /* arrived and owned by this shard, even if the map does not show that yet */
    STORE_SLOT_DEPARTED    /* not served; its stale rows are being deleted (store/apply/slot_departure.h) */
} store_slot_state;

typedef struct store_slot {
    store_slot_state state;
    uint32_t shard;  /* the new shard while leaving, the old shard while arriving */
    uint64_t move;   /* the number of the slot's latest move, as far as this shard knows */
    uint64_t mapped; /* shard 0 only: the highest `move` of this slot that has been applied to the slot map */
    /* The last key processed in the current phase of the move. The phase resumes after this key. The phases are:
     * receiving the slot's rows, deleting the rows on the old shard, and removing redundant copies of chat entries on
     * the new shard. */
    mesh_buf after;
    /* True if this shard keeps serving the slot while it copies the rows to the new shard. A journal records the
     * changes made meanwhile. `state` becomes LEAVING and `move` is incremented only when this shard stops serving the
     * slot. */
    bool online;
    /* True if the slot is arriving, or has arrived, from a shard that kept serving it during the move. This shard may
     * already hold copies of the slot's chat entries for its own inboxes. The arriving rows may be outdated, so the
     * shard keeps using those copies, and removes them once the whole slot has arrived. */
    bool stale_copies;
    /* Identifies the history (era) of the old shard that sent the rows received so far. Used only if `stale_copies` is
     * set. If a SlotRows request has a different era, this shard discards the received rows. The field is 0 until they
     * are all deleted. */
    uint64_t source_era;
    /* Delays the deletion of discarded rows until the Raft log entry with this index has been applied. That log entry
     * decided to discard them, but cannot delete them, because iterators do not see its own writes. */
    uint64_t discard_from;
} store_slot;

#endif
