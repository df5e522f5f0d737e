/* Paces the fan-out of presence updates, typing indicators and read counts. One frame from a router can affect
 * thousands of clients. Writing to all of them at once would delay chat messages, so the clients are served in
 * batches. */
#ifndef EDGE_PACER_H
#define EDGE_PACER_H

#include <stddef.h>

#include "mesh/base/clock.h"

#define EDGE_PACER 32          /* minimum batch size, in clients */
#define EDGE_PACER_MS 10       /* interval between batches */
#define EDGE_PACER_FRACTION 20 /* a batch serves at least 1/EDGE_PACER_FRACTION of the waiting clients */

typedef struct edge_pacer { /* initialize with {0} */
    mesh_ms next;           /* start of the next batch */
    size_t left;            /* clients that the current batch can still serve */
} edge_pacer;

/* Returns how many of the `waiting` clients to serve now. For the others, call again at pacer->next. */
size_t edge_pacer_take(edge_pacer *pacer, size_t waiting, mesh_ms now);

#endif
