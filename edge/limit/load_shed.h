/* edge/window.h: how many requests may be open at each shard, so that nobody waits in a queue for an answer that comes
 * too late. What is refused here costs neither a router nor a store anything.
 *
 * A queue is bounded by time, not by length: while a shard answers slowly, it has at most as many open requests as it
 * answers in EDGE_WINDOW_MS. A new one then waits for about that long. Every edge counts its own requests: their sum is
 * what the shard does.
 *
 * A shard that answers soon has no bound here: a burst after silence is no overload. */
#ifndef EDGE_WINDOW_H
#define EDGE_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "mesh/clock.h"

#define EDGE_WINDOW_MS 300   /* at most so long does a new request wait for those before it */
#define EDGE_WINDOW_SLOW 250 /* ms; an answer that took longer has waited in a queue */
#define EDGE_WINDOW_MIN 128  /* requests that may always be open at a shard */
#define EDGE_BUSY_MS 500     /* who is refused comes back after half of it to one and a half times as long */

typedef struct edge_window edge_window;

edge_window *edge_window_new(size_t shards);
void edge_window_destroy(edge_window **window_p);
/* Open one more request at this shard. False: it has too many, nothing changed. */
bool edge_window_open(edge_window *window, uint32_t shard, mesh_ms now);
void edge_window_add(edge_window *window, uint32_t shard, mesh_ms now); /* the same, however many it has */
/* The shard did what a request asked, or said why not; the request was opened at `asked`. */
void edge_window_served(edge_window *window, uint32_t shard, mesh_ms asked, mesh_ms now);
void edge_window_close(edge_window *window, uint32_t shard); /* a request is over, served or not */

#endif
