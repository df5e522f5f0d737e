/* Limits and basic types that all folders of the router share. */
#ifndef ROUTER_TYPES_H
#define ROUTER_TYPES_H

#define ROUTER_INFLIGHT_MAX 65536 /* maximum number of pending requests */
/* Limit on the total bytes of pending requests, which are kept for retries. Further requests fail with FAULT_BUSY. */
#define ROUTER_HELD_BYTES_MAX (64u * 1024 * 1024)
#define ROUTER_TRY_MS 1000       /* try another store after this long without any response */
#define ROUTER_LIST_WAIT_MS 1500 /* chat list timeout, capped at half the time left until the request's deadline */
/* Maximum sessions per user; beyond it, a new session replaces the oldest once its token is verified. */
#define ROUTER_USER_SESSIONS_MAX 20
/* Margin of error when the router compares the ages of a device's sockets, which delays can distort. An attaching
 * session is taken to be the newer one if its socket is younger by more than this. */
#define ROUTER_AGE_ERROR_MS 3000
/* Number of sessions whose socket age router/handler/attach.c remembers. If an age is evicted, the session's edge must
 * report it again. */
#define ROUTER_AGES 4096
#define ROUTER_LIVE_TARGETS 1000 /* sessions per Live message; more are split across messages */
#define ROUTER_CREDIT 256        /* maximum unacknowledged entries per session */
/* The credit of a session with Attach.backlog while it catches up on entries of at most ROUTER_BACKLOG_ENTRY bytes on
 * average. Larger entries would overflow the edge's send queue, and be read again. */
#define ROUTER_BACKLOG_CREDIT 2048
#define ROUTER_BACKLOG_ENTRY 1024
#define ROUTER_RING_RESEND_MS 500 /* minimum interval for resending the ring to a store that has an old one */
#define ROUTER_HEADS_MS 5000      /* interval at which edges are sent the last inbox position of each session */
#define ROUTER_LEASE_RENEW_MS 500
#define ROUTER_PULL_ROWS 128 /* entries per inbox_read */
/* Limit on the total bytes of deliveries that wait for a store's response to their Append. Beyond it, the router tells
 * the sending outbox to retry later. */
#define ROUTER_DELIVER_BYTES_MAX (32u * 1024 * 1024)

typedef struct router_core router_core;

#endif
