/* router/core.h: one router, as a pure step: messages and time in, messages out. All its state can be lost: edges and
 * stores send it again.
 *
 * Chats: a request gets a correlation id of the router's own, goes to the leader of the chat's shard, and its answer to
 * the edge. A list of chats takes two steps (router/chats.c).
 *
 * Users: sessions are attached here. A Deliver from a store's outbox becomes an Append at the users' store, unless
 * their inboxes have the entry already; then the entry is sent to their sessions, and the outbox gets its answer.
 *
 * A session is sent entry `next` and no other, while next - 1 - acked < ROUTER_CREDIT. If that entry has just been
 * appended it is sent from memory; otherwise the session reads pages from the store, one at a time. An entry beyond
 * `next` only raises the session's `head`.
 *
 * What goes wrong:
 * - a store does not lead, is down or silent: the request goes to the next store (router/retry.c), and is answered
 *   FAULT_UNAVAILABLE at its deadline, or at once when the shard's only store is down;
 * - too many open requests, or too many bytes of them: FAULT_BUSY;
 * - an edge goes down: its sessions are forgotten;
 * - by its ring this router does not own the user: FAULT_NOT_OWNER with the ring's epoch;
 * - a new ring gives a slot to another router: its sessions are closed, and their edges attach them there. */
#ifndef ROUTER_CORE_H
#define ROUTER_CORE_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/msg/ring.h"
#include "mesh/stats.h"

#define ROUTER_INFLIGHT_MAX 65536 /* requests without an answer */
/* Bytes of requests without an answer, kept to be sent again; beyond: FAULT_BUSY. */
#define ROUTER_HELD_BYTES_MAX (64u * 1024 * 1024)
#define ROUTER_TRY_MS 1000          /* after a store has answered nothing for so long, another one is tried */
#define ROUTER_LIST_WAIT_MS 1500    /* a chat list waits so long for its shards, but at most half its asker's time */
#define ROUTER_USER_SESSIONS_MAX 20 /* of one user; one more replaces the oldest, once its token is verified */
#define ROUTER_AGE_ERROR_MS 3000    /* sockets of a device whose ages differ by less are asked for them again */
#define ROUTER_AGES 4096            /* sessions that were asked; when one is forgotten, it is asked once more */
#define ROUTER_LIVE_TARGETS 1000    /* in one Live; an edge with more gets several */
#define ROUTER_CREDIT 256           /* unacked entries per session */
#define ROUTER_RING_RESEND_MS 500   /* a store that acts on an earlier ring is sent this one at most so often */
#define ROUTER_HEADS_MS 5000        /* every live session's head is repeated this often */
#define ROUTER_LEASE_RENEW_MS 500
#define ROUTER_PULL_ROWS 128 /* entries per inbox_read */
/* Bytes of deliveries that wait for their append's answer; beyond: Delivered.retry. */
#define ROUTER_DELIVER_BYTES_MAX (32u * 1024 * 1024)

typedef struct router_core router_core;

typedef struct router_core_conf {
    const mesh_conf *conf; /* borrowed for the core's life */
    mesh_peer self;
    uint64_t boot;
} router_core_conf;

router_core *router_core_new(const router_core_conf *conf, mesh_time now);
void router_core_destroy(router_core **core_p);
void router_core_message(router_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                         mesh_out *out);
void router_core_up(router_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out);
void router_core_down(router_core *core, mesh_peer peer, mesh_time now, mesh_out *out);
/* What is due: deadlines, lease, heads. Returns when to call it again. */
mesh_ms router_core_turn(router_core *core, mesh_time now, mesh_out *out);
/* After the turn and its messages: frames of hints for edges, one for each at most. They go by mesh/link/hint_socket.h,
 * and may be lost. Returns when to call it again. */
mesh_ms router_core_hints(router_core *core, mesh_time now, mesh_out *out);
/* Drain: give up the lease, attach no more sessions. */
void router_core_leave(router_core *core, mesh_time now, mesh_out *out);
bool router_core_in_ring(const router_core *core); /* the ring in force has this router, as it was started last */
bool router_core_quiet(const router_core *core, mesh_time now); /* out of the ring, no open request: may stop */
mesh_stats *router_core_stats(router_core *core);

#endif
