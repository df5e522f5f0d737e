/* Paces the notification passes of channels. A pass sends notices of new posts to a channel's subscribers
 * (store/apply/channel/notices.h). Runs on the shard leader.
 *
 * The leader works in rounds, and each round visits every channel whose pass is due. It writes one small step at a time
 * to the Raft log, so that a pass does not delay other messages. All progress is stored in the rows, so a pass
 * continues after a leader change, or after the channel's slot has moved to another shard. */
#ifndef STORE_CHANNEL_PASSES_H
#define STORE_CHANNEL_PASSES_H

#include "store/apply/model/fsm_state.h"

#define STORE_PASS_STEP_USERS 32   /* subscribers per step, in all channels together */
#define STORE_PASS_STEP_MS 10      /* minimum time between two steps */
#define STORE_PASS_STEP_ROWS 200   /* channels examined per step, whether due or not */
#define STORE_PASS_OUTBOX_MAX 4096 /* passes pause while the outbox has this many items */

/* The scheduler's in-memory state. A new leader starts with all fields zero. */
typedef struct store_channel_passes {
    /* The key at which the current round over the due channels continues. Empty at the start of a round. */
    store_key next;
    uint64_t counted; /* channels with a scheduled pass found in this round */
    mesh_ms earliest; /* earliest time at which the next round has a channel to process */
    mesh_ms due;      /* time of the next step */
    mesh_ms last;     /* time of the last step */
    size_t logged;    /* number of ChannelPass messages that are in the log but not applied yet */
} store_channel_passes;

/* Runs a step if one is due. Fills `steps` with at most STORE_PASS_STEP_USERS messages, which the caller must append to
 * the log, and returns their number. They borrow from arena. Sets fsm->error if a row is unreadable. */
size_t store_channel_passes_turn(store_channel_passes *p, store_fsm *fsm, mesh_time now, uint64_t outbox_items,
                                 mesh_arena *arena, Mesh__ChannelPass *steps);
mesh_ms store_channel_passes_deadline(const store_channel_passes *p);
/* Call for each ChannelPass that was applied. */
void store_channel_passes_applied(store_channel_passes *p);
/* Call if a channel may now need to notify its subscribers: a Raft log entry has scheduled a notification pass, or a
 * slot has moved to this shard. */
void store_channel_passes_wake(store_channel_passes *p);

#endif
