/* store/push/pusher.h: has sleeping devices rung, at the leader of a shard. store/leader.c owns it.
 *
 * What is owed stands in rows (store/apply/user/push.h). Here is only when to look at whom, and who is at it:
 *   - waits: a message came. The user's router says whether a session of the user is active. If none is, the user is
 *     due after STORE_PUSH_WAIT_MS. If one is, or nobody says, after STORE_PUSH_ACTIVE_MS: until then that session may
 *     ack the message, and nothing is owed any more.
 *   - ready: due. As soon as a push node has room, it gets a PushJob, with what the rows say at that moment.
 *   - out: at a push node, for STORE_PUSH_ANSWER_MS at most.
 *   - logged: the node has answered. Its PushFates are in the log and move the marks.
 *
 * Nothing of this survives the leader, and nothing has to: a new one goes through all registrations, STORE_PUSH_SWEEP
 * in a turn (store/push/scan.c). It does the same when slots came from another shard, and when more than
 * STORE_PUSH_USERS users were due at once and some had to be left out. So the memory is bounded, and an outage of all
 * push nodes costs messages nothing.
 *
 * What goes wrong:
 *   a push node does not answer, or dies -> its jobs go out again. A device may ring twice for the same; the second
 *     notification replaces the first on the screen.
 *   the node died with the job twice -> the job may be what kills it: it goes out alone from then on.
 *   three times -> the devices of this user are left alone for STORE_PUSH_ASIDE_MS, and the ledger says so. */
#ifndef STORE_PUSHER_H
#define STORE_PUSHER_H

#include "mesh/msg/out.h"
#include "store/apply/model/fsm_state.h"

#define STORE_PUSH_WAIT_MS 2000
#define STORE_PUSH_ACTIVE_MS 10000
#define STORE_PUSH_ANSWER_MS 60000
#define STORE_PUSH_OUT_MAX 1000  /* jobs that one push node has not answered */
#define STORE_PUSH_USERS 100000  /* users in memory */
#define STORE_PUSH_SWEEP 100     /* registrations that one turn looks at */
#define STORE_PUSH_TURN 4        /* users whom one turn looks at to make jobs: messages do not wait for more */
#define STORE_PUSH_ASK 1000      /* users in one PushAwake */
#define STORE_PUSH_HOLD_MS 60000 /* a longer hold goes into the log: other leaders need not ask again */
#define STORE_PUSH_BACK_MS 1000  /* a job that was given back goes out again after this */
#define STORE_PUSH_ALONE_MS 5000 /* a job that must go out alone waits so long for an idle node */
#define STORE_PUSH_ASIDE_MS (24LL * 3600 * 1000)

typedef struct store_pusher store_pusher;

store_pusher *store_pusher_new(store_fsm *fsm, uint64_t seed); /* fsm is borrowed; seed: of the jobs' corr */
void store_pusher_destroy(store_pusher **p_p);

void store_pusher_sweep(store_pusher *p); /* go through all registrations, from the first one on */
/* A log entry of this leadership was applied: look later at the users that it has noted (fsm->rings). */
void store_pusher_noted(store_pusher *p, mesh_time now);
/* A router's answer: these users have no active session. */
void store_pusher_asleep(store_pusher *p, const Mesh__PushAwake *awake);
/* What push node `from` did with job `corr`. True: log has what belongs into the log; it borrows from arena and fates.
 */
bool store_pusher_answered(store_pusher *p, mesh_peer from, uint64_t corr, const Mesh__PushFates *fates, mesh_time now,
                           mesh_arena *arena, Mesh__PushFates *log);
/* The log entry with these fates was applied. */
void store_pusher_applied(store_pusher *p, const Mesh__PushFates *fates, mesh_time now);
/* Ring all devices of the user now, whatever they are owed. Returns a word: what will come of it. */
const char *store_pusher_test(store_pusher *p, const char *user, const uint64_t *up, mesh_time now);
/* The link of a push node is up or down. If it comes up with the boot that it had, the node had not died. */
void store_pusher_up(store_pusher *p, mesh_peer node, uint64_t boot);
void store_pusher_down(store_pusher *p, mesh_peer node, uint64_t boot, mesh_time now);
/* The devices of a user are set aside: log has what belongs into the log. False: nobody's are. */
bool store_pusher_aside(store_pusher *p, mesh_time now, mesh_arena *arena, Mesh__PushFates *log);
/* The same for a user to whom nothing is owed. Call it after each store_pusher_turn until it returns false. */
bool store_pusher_idle(store_pusher *p, mesh_time now, mesh_arena *arena, Mesh__PushFates *log);

/* Hand out what is due, ask routers, go on with the sweep. up: boot by peer, 0: the link is down. Returns the next
 * deadline. Sets fsm->error if rows do not read back. */
mesh_ms store_pusher_turn(store_pusher *p, const uint64_t *up, mesh_time now, mesh_arena *arena, mesh_out *out);
void store_pusher_count(const store_pusher *p, mesh_time now); /* set the gauges */

#endif
