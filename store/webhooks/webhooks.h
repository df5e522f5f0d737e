/* store/webhooks/webhooks.h: has the app's backend told what it asked for, at the leader of a shard. store/leader.c
 * owns it.
 *
 * What is owed stands in rows (store/apply/common/webhook_queue.h). Here is only which chats to look at next. A chat is
 *   - ready: it may be owed something. As soon as a push node and the hook have room, it gets a HookJob, with what the
 *     rows say at that moment.
 *   - out: at a push node, for STORE_WEBHOOKS_ANSWER_MS at most. No other job of this chat goes out: so the backend
 * gets its events in order.
 *   - logged: the backend has taken the job, and HookDone is in the log. Then the chat is ready again, and forgotten if
 *     nothing more is owed.
 *   - waiting: the backend did not take it. It is ready again after a pause that grows each time.
 *
 * Each hook has queues, a limit and pauses of its own: a dead one holds up no other one, and no message waits for any
 * of this. One event that a backend never takes holds up its own chat only.
 *
 * Nothing of this survives the leader, and nothing has to: a new one goes through all rows, STORE_HOOKS_SWEEP in a
 * turn. The same is done when slots came from another shard, and when more than STORE_WEBHOOKS_CHATS chats were owed to
 * one hook, so that some had to be left out.
 *
 * What goes wrong:
 *   a push node dies with a job -> another one gets it. The backend may get the same events twice.
 *   the backend refuses STORE_WEBHOOKS_FAILURES chats in a row, or cannot be reached -> the hook is paused, and one job
 * at a time finds out whether it is back. it has taken nothing for STORE_WEBHOOKS_DEAD_MS -> it is set aside: tried
 * once an hour. It still misses nothing. */
#ifndef STORE_WEBHOOKS_H
#define STORE_WEBHOOKS_H

#include "mesh/msg/out.h"
#include "store/apply/model/fsm_state.h"

#define STORE_WEBHOOKS_CHATS 10000 /* chats in memory, for each hook */
#define STORE_WEBHOOKS_OUT 16      /* jobs of one hook that are not answered */
#define STORE_HOOKS_SWEEP 100      /* rows that one turn looks at, for each hook */
#define STORE_WEBHOOKS_TURN 4      /* jobs that one turn makes, for each hook: messages do not wait for more */
#define STORE_HOOKS_MISSED_PART 20 /* after each such part of `undelivered` it is looked who has not got a message */
#define STORE_WEBHOOKS_ANSWER_MS 60000 /* a push node gives up after 20 s */
#define STORE_WEBHOOKS_FAILURES 3
#define STORE_WEBHOOKS_PAUSE_MS 1000 /* after the first failure; doubles up to ... */
#define STORE_WEBHOOKS_PAUSE_MAX_MS (5 * 60 * 1000)
#define STORE_WEBHOOKS_DEAD_MS (3LL * 24 * 3600 * 1000)
#define STORE_WEBHOOKS_DEAD_PAUSE_MS (3600 * 1000)

typedef struct store_webhooks store_webhooks;

store_webhooks *store_webhooks_new(store_fsm *fsm, uint64_t seed); /* fsm is borrowed; seed: of the jobs' corr */
void store_webhooks_destroy(store_webhooks **h_p);

void store_webhooks_scan(store_webhooks *h); /* go through all rows */
/* A log entry of this leadership was applied: fsm->hooked has the chats that it owes to hooks. */
void store_webhooks_noted(store_webhooks *h);
/* What a push node did with job `corr`. */
void store_webhooks_answered(store_webhooks *h, mesh_peer from, uint64_t corr, const Mesh__HookAnswer *answer,
                             mesh_time now);
void store_webhooks_applied(store_webhooks *h, const Mesh__HookDone *done); /* by the log */
void store_webhooks_down(store_webhooks *h, mesh_peer node);                /* the link of a push node is down */
/* Does the config have other hooks than the log? log: those of the config, borrowed from arena. tenants: every voter
 * knows what a hook's tenant is. Until then such a hook is not there: it would get the chats of all. */
bool store_webhooks_differ(const store_webhooks *h, bool tenants, mesh_arena *arena, Mesh__Hooks *log);
/* The next packed Msg that belongs into the log, borrowed until the next call of any function here. False: none does.
 */
bool store_webhooks_log(store_webhooks *h, mesh_slice *packed_p);

/* Hand out what is ready, and go on with the sweep. up: boot by peer, 0: the link is down. Returns the next deadline.
 * Sets fsm->error if rows do not read back. */
mesh_ms store_webhooks_turn(store_webhooks *h, const uint64_t *up, mesh_time now, mesh_arena *arena, mesh_out *out);
void store_webhooks_retry(store_webhooks *h, const char *name); /* what waits because of failures goes out now */
void store_webhooks_read(const store_webhooks *h, mesh_arena *arena, mesh_time now, Mesh__Msg *answer); /* hooks_read */
void store_webhooks_count(const store_webhooks *h, mesh_time now); /* set the gauges */

#endif
