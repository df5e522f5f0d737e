/* Paces the notification passes of channels. A pass sends notices of new posts to a channel's subscribers
 * (store/apply/channel/notices.h). Runs on the shard leader.
 *
 * The leader works in rounds, and each round visits every channel whose pass is due. It writes one small step at a time
 * to the Raft log, so that a pass does not delay other messages. All progress is stored in the rows, so a pass
 * continues after a leader change, or after the channel's slot has moved to another shard.
 *
 * The rows of table 'N' list the channels that have a pass to start or finish. One step handles a total of 32
 * subscribers across these channels, and the leader logs at most one step per 10 ms. Steps pause while the outbox has
 * 4,096 items or more.
 *
 * Notices of new posts have priority over recounts. A channel's next pass starts on time, even if earlier recounts are
 * unfinished. The leader normally checks 32 subscribers for recounts in each step, but only 8 while it is also sending
 * the channel's notices. If a channel always has notices to send, its recounts therefore take four times as long. Such
 * a channel does not block others, because the leader takes turns among all channels that have work. */
#ifndef STORE_CHANNEL_PASSES_H
#define STORE_CHANNEL_PASSES_H

#include "store/apply/model/fsm_state.h"

/* Subscribers are notified in small steps. This is the maximum per step, in all channels together. */
#define STORE_PASS_STEP_USERS 32
#define STORE_PASS_STEP_MS 10      /* minimum time between two steps */
#define STORE_PASS_STEP_ROWS 200   /* channels examined per step, whether due or not */
#define STORE_PASS_OUTBOX_MAX 4096 /* No subscribers are notified while the outbox holds at least this many items. */

/* The scheduler's in-memory state. A new leader starts with all fields zero. */
typedef struct store_channel_passes {
    /* In each round, the scheduler scans all channels that have notifications scheduled. This is the key at which the
     * scan resumes. It is empty at the start of a round. */
    store_key next;
    uint64_t counted; /* number of such channels that the current scan has found */
    mesh_ms earliest; /* earliest time at which one of those channels may notify its subscribers */
    mesh_ms due;      /* time of the next step */
    mesh_ms last;     /* time of the last step */
    size_t logged;    /* number of ChannelPass messages that are in the log but not applied yet */
} store_channel_passes;

/* Chooses the channels that notify subscribers next, if it is time to do so. Fills `steps` with one ChannelPass request
 * per channel, at most STORE_PASS_STEP_USERS, and returns their number. The caller must append the requests to the Raft
 * log. The requests borrow from arena. Sets fsm->error if a row is unreadable. */
size_t store_channel_passes_turn(store_channel_passes *p, store_fsm *fsm, mesh_time now, uint64_t outbox_items,
                                 mesh_arena *arena, Mesh__ChannelPass *steps);
mesh_ms store_channel_passes_deadline(const store_channel_passes *p);
/* Call for each ChannelPass that was applied. */
void store_channel_passes_applied(store_channel_passes *p);
/* Call if a channel may now need to notify its subscribers: a Raft log entry has scheduled a notification pass, or a
 * slot has moved to this shard. */
void store_channel_passes_wake(store_channel_passes *p);

#endif
