/* edge/limit/load_shed.h: how many requests may be open at each shard, so that nobody waits in a queue for an answer
 * that comes too late. What is refused here costs neither a router nor a store anything.
 *
 * A queue is bounded by time, not by length: while a shard answers slowly, it has at most as many open requests as it
 * answers in EDGE_LOAD_SHED_MS. A new one then waits for about that long. Every edge counts its own requests: their sum
 * is what the shard does.
 *
 * A shard that answers soon has no bound here: a burst after silence is no overload. */
#ifndef EDGE_LOAD_SHED_H
#define EDGE_LOAD_SHED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "mesh/clock.h"

#define EDGE_LOAD_SHED_MS 300   /* at most so long does a new request wait for those before it */
#define EDGE_LOAD_SHED_SLOW 250 /* ms; an answer that took longer has waited in a queue */
#define EDGE_LOAD_SHED_MIN 128  /* requests that may always be open at a shard */
#define EDGE_BUSY_MS 500        /* who is refused comes back after half of it to one and a half times as long */

typedef struct edge_load_shed edge_load_shed;

edge_load_shed *edge_load_shed_new(size_t shards);
void edge_load_shed_destroy(edge_load_shed **window_p);
/* Open one more request at this shard. False: it has too many, nothing changed. */
bool edge_load_shed_open(edge_load_shed *window, uint32_t shard, mesh_ms now);
void edge_load_shed_add(edge_load_shed *window, uint32_t shard, mesh_ms now); /* the same, however many it has */
/* The shard did what a request asked, or said why not; the request was opened at `asked`. */
void edge_load_shed_served(edge_load_shed *window, uint32_t shard, mesh_ms asked, mesh_ms now);
void edge_load_shed_close(edge_load_shed *window, uint32_t shard); /* a request is over, served or not */

#endif
