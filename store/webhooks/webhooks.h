/* Schedules webhook deliveries to the application's backend, with retries and exponential backoff. Runs on the shard
 * leader.
 *
 * Pending events are stored in rows (store/apply/webhooks/webhook_queue.h). This module only tracks which chats to
 * check next. A chat is in one of these states:
 *   - ready: it may have pending events. As soon as a push node and the webhook have capacity, the node gets a
 *     HookJob built from the current rows.
 *   - out: a push node has the job, for at most STORE_WEBHOOKS_TIMEOUT_MS. No other job is sent for this chat, so the
 *     backend receives its events in order.
 *   - logged: the backend has accepted the job, and HookDone is in the log. The chat then becomes ready again and is
 *     dropped if nothing more is pending.
 *   - waiting: the delivery failed. The chat is retried after an exponential backoff.
 *
 * Each webhook has its own queues, concurrency limit and backoff. A failing webhook does not delay the others, and
 * messages never wait for webhooks. An event that the backend always rejects blocks only its own chat.
 *
 * Tenants and users share a webhook's concurrency and its STORE_WEBHOOKS_CHATS (mesh/fairness/fair_queue.h). A chat
 * belongs to the user who caused its first event since its last job. The chats that a scan finds, or that a job has
 * left with events, count as one more user of their tenant.
 *
 * This state is not persistent. A new leader rebuilds it by scanning all rows, STORE_WEBHOOKS_SCAN_ROWS per turn. It
 * also scans after slots arrive from another shard, and after chats were dropped because a webhook had more than
 * STORE_WEBHOOKS_CHATS pending.
 *
 * Failure handling:
 *   - A push node crashes with a job: the job is reassigned. The backend may receive the same events twice.
 *   - A batch fails: the retry has half as many events. A single event that is too large is sent truncated.
 *   - A request is slow or times out: until a request for the same user is fast, that user leaves a quarter of the
 *     concurrency free, unless no other user has had a job for MESH_FAIR_SHARED_MS.
 *   - A tenant's requests hang: it leaves a quarter of the concurrency free while others are active.
 *   - The events of STORE_WEBHOOKS_FAILURES users in a row fail, or the backend is unreachable: retries are paused, and
 *     one job at a time probes for recovery (circuit breaker). First attempts wait only for an unreachable backend,
 *     because one user's content, such as a group name, also appears in the requests for other users' events.
 *     The failures of one tenant pause only its own retries (mesh/fairness/breaker.h).
 *   - A response has Retry-After: its chat waits at least that long. If the circuit is open, so do all chats to which
 *     the circuit applies, including first attempts.
 *   - No delivery succeeds for STORE_WEBHOOKS_DEAD_MS: the webhook is suspended and retried once an hour. Even then
 *     no events are lost.
 *
 * At STORE_WEBHOOKS_CHATS, a new chat displaces one of the largest tenant or sender. While half of that memory is in
 * use, the scan slows to 1,000 rows per second, but it does not stop. */
#ifndef STORE_WEBHOOKS_H
#define STORE_WEBHOOKS_H

#include "mesh/msg/out.h"
#include "store/apply/model/fsm_state.h"

#define STORE_WEBHOOKS_CHATS 10000   /* chats in memory per webhook */
#define STORE_WEBHOOKS_SCAN_ROWS 100 /* rows scanned per webhook in one event loop iteration */
#define STORE_WEBHOOKS_SCAN_MS 100   /* interval between such steps while half of STORE_WEBHOOKS_CHATS are in memory */
/* jobs built per webhook in one event loop iteration; kept low so that messages are not delayed */
#define STORE_WEBHOOKS_TURN 4
/* The `undelivered` event fires when a message stays undelivered for a configured delay. The interval between the
 * leader's scans for such messages is that delay divided by this number, and at least 1 s. */
#define STORE_WEBHOOKS_UNDELIVERED_SCANS 20
#define STORE_WEBHOOKS_TIMEOUT_MS 60000 /* job timeout; the push node's own request times out after 20 s */
#define STORE_WEBHOOKS_FAILURES 3
#define STORE_WEBHOOKS_BACKOFF_MS 1000 /* initial backoff; doubles up to STORE_WEBHOOKS_BACKOFF_MAX_MS */
#define STORE_WEBHOOKS_BACKOFF_MAX_MS (5 * 60 * 1000)
#define STORE_WEBHOOKS_RETRY_AFTER_MAX_MS (3600 * 1000) /* a longer Retry-After counts as this */
/* A leader keeps the pending events of a webhook that its config lacks for this long, because the config may be wrong.
 */
#define STORE_WEBHOOKS_KEEP_MS (3LL * 24 * 3600 * 1000)
#define STORE_WEBHOOKS_DEAD_MS (3LL * 24 * 3600 * 1000)
#define STORE_WEBHOOKS_DEAD_BACKOFF_MS (3600 * 1000)

typedef struct store_webhooks store_webhooks;

store_webhooks *store_webhooks_new(store_fsm *fsm, uint64_t seed); /* fsm is borrowed; seed is for correlation IDs */
void store_webhooks_destroy(store_webhooks **h_p);

void store_webhooks_scan(store_webhooks *h); /* starts a scan of all stored webhook events */
/* Queues the chats in fsm->entry.webhook_chats, which have new events. Call it after applying a log entry that this
 * leader submitted. */
void store_webhooks_noted(store_webhooks *h);
/* Handles a push node's result for job `corr`. */
void store_webhooks_answered(store_webhooks *h, mesh_peer from, uint64_t corr, const Mesh__HookAnswer *answer,
                             mesh_time now);
/* Call after applying a HookDone, the Raft log message that records a successful delivery. */
void store_webhooks_applied(store_webhooks *h, const Mesh__HookDone *done);
/* reassigns the jobs of a disconnected push node */
void store_webhooks_down(store_webhooks *h, mesh_peer node);
/* Returns true if the webhooks in the config differ from those recorded in the Raft log. `log` is an output: it
 * receives the configured webhooks, allocated from arena. */
bool store_webhooks_differ(const store_webhooks *h, mesh_arena *arena, Mesh__Hooks *log);
/* Stores in *packed_p the next serialized Msg that the caller must append to the Raft log. Returns false if there is
 * none. The bytes are valid until the next call to this module. */
bool store_webhooks_log(store_webhooks *h, mesh_slice *packed_p);

/* Assigns the jobs that are ready and continues the scan. up holds the boot ID of each peer, or 0 if its link is down.
 * Returns the next deadline. Sets fsm->error if a row cannot be read. */
mesh_ms store_webhooks_turn(store_webhooks *h, const uint64_t *up, mesh_time now, mesh_arena *arena, mesh_out *out);
/* Retries the failed deliveries of the named webhook now, skipping the backoff. */
void store_webhooks_retry(store_webhooks *h, const char *name);
/* Builds the response to an operator's hooks_read request: the delivery status of each webhook. */
void store_webhooks_read(const store_webhooks *h, mesh_arena *arena, mesh_time now, Mesh__Msg *answer);
void store_webhooks_count(const store_webhooks *h, mesh_time now); /* updates the webhook scheduler's metrics */

#endif
