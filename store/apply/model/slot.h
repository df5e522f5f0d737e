/* store/apply/model/slot.h: slots that move from one shard to another, one by one, under load.
 *
 * An operator sends SlotMove to the leader of the shard that has the slot. From then on that leader, or the next one,
 * takes the steps (store/slot_move.h). Each step is an entry in the log of the shard that it changes. Each may be
 * repeated, and nobody else has to remember anything.
 *   1. SlotMove at the old shard. From this entry on the shard does not answer for the slot: reads and writes get
 *      FAULT_UNAVAILABLE, and routers repeat them. The slot's rows do not change any more. What the outbox owes of
 *      chats in the slot becomes rows of the slot ('w'), and the old shard does not deliver it any more.
 *   2. SlotRows at the new shard: the slot's rows in the order of their keys, part by part, by way of a router.
 *      A part has the key after which it begins. If the last part did not end there, nothing changes, and the answer
 *      has the key to continue after.
 *      The last part also has the era of the slot's inboxes, so that cursors stay valid, the slot's fence, and the
 *      highest id that its chats can have. At the end of that log entry the new shard answers for the slot.
 *   3. MapSet at shard 0: the map has the slot at the new shard, and the ring's epoch is one higher. The old shard
 *      repeats the MapSet until its own ring shows it. After that the new shard sends it, if the map ever has the slot
 *      elsewhere.
 *   4. SlotGone at the old shard, when its own log has that map: repeated until all rows are deleted. Inboxes of this
 *      shard may name long entries of the slot; copies of these stay ('x').
 *   5. SlotOwed at the new shard: the outbox takes over the rows 'w'. An inbox that has such an entry answers DUP.
 * A slot counts its moves. A message of an earlier move has a lower number and changes nothing. */
#ifndef STORE_MODEL_SLOT_H
#define STORE_MODEL_SLOT_H

#include "mesh/buf.h"
#include "mesh/err.h"
#include "mesh/id.h"
#include "mesh/wire.h"

#define STORE_SLOT_PART (200u * 1024) /* bytes of rows in one SlotRows; a larger row is alone in it */
/* Danger: these two numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_SLOT_OWED 96        /* items in one row 'w' */
#define STORE_SLOT_GONE_ROWS 2000 /* rows that one SlotGone deletes at most */

/* While the outbox owes more, no slot begins to leave (FAULT_BUSY): SlotMove reads all rows of the outbox at once,
 * which takes 10 to 20 ms for so many. */
#define STORE_SLOT_MOVE_OWED_MAX 20000
#define STORE_SLOT_AGAIN_MS 50 /* a request for a slot that is elsewhere may be repeated after this */
/* Tables that have the slot in their keys and move with it, ascending. */
#define STORE_SLOT_TABLES "Habcdhijklmnpqrtuvwyz"

/* The state of a slot at this shard, by the shard's own log:
 *   BY_MAP -> LEAVING -> GONE -> ARRIVING -> HELD -> LEAVING ...
 * A shard that never had the slot begins with ARRIVING. */
typedef enum store_slot_state {
    STORE_SLOT_BY_MAP = 0, /* the slot never moved: it belongs to the shard that the map has */
    STORE_SLOT_LEAVING,    /* the shard does not answer for it; its rows do not change, or are being deleted */
    STORE_SLOT_GONE,       /* all rows are deleted */
    STORE_SLOT_ARRIVING,   /* some of its rows are here */
    STORE_SLOT_HELD        /* the slot came and belongs to this shard, even if the map does not have that yet */
} store_slot_state;

typedef struct store_slot {
    store_slot_state state;
    uint32_t shard;  /* leaving: the new shard; arriving: the old one */
    uint64_t move;   /* the number of its last move that this shard knows */
    uint64_t mapped; /* at shard 0: the number of the last move that is in the map */
    mesh_buf after;  /* arriving: the last key that is here */
} store_slot;

#endif
