/* The stage that moves a slot's old entries to the cold store, one segment at a time:
 *   1. Seal blocks into the segment, each under a new key.
 *   2. Write the segment, and read it back. Then probe, in case the volume has been unmounted since the last check.
 *   3. Wait until the outbox has delivered everything that was queued so far, because it reads only local entries.
 *   4. Decrypt each block as it was read back, and log a ColdOffload with the hash of the result. The replicas delete
 *      their rows only if these have the same hash.
 * The stage can be abandoned at any point. The rows then stay local, and the sweep collects the segment.
 *
 * A block must reach a multiple of 128 or another cold block. 16 entries suffice if the next one must stay local, or
 * once the first is 90 days old. A pack must be full, or its first entry 180 days old. The stage leaves out the entries
 * that chat lists read (store/apply/chat/messages/cold_select.h), those that expire within `cold.after_days`, and chats
 * that still owe old entries to a webhook. It writes no segment below `cold.segment_min_kib`. */
#ifndef STORE_COLD_OFFLOAD_H
#define STORE_COLD_OFFLOAD_H

#include "store/cold/visit.h"

#define STORE_COLD_OFFLOAD_BLOCKS 8192     /* maximum blocks per segment */
#define STORE_COLD_OFFLOAD_OUTBOX_MS 60000 /* the visit fails if step 3 takes longer */

store_cold_stage store_cold_offload_step;
void store_cold_offload_applied(store_cold_visit *v, const Mesh__ColdOffload *offload); /* it has taken effect */
void store_cold_offload_clear(store_cold_visit *v);                                     /* frees v->offload */

#endif
