/* edge/common/pacer.h: news for many clients go out in portions. One frame of a router may concern thousands of them:
 * writing to all at once would hold up messages. */
#ifndef EDGE_PACER_H
#define EDGE_PACER_H

#include <stddef.h>

#include "mesh/clock.h"

#define EDGE_PACER 32    /* clients that are told something in ... */
#define EDGE_PACER_MS 10 /* ... this time; */
#define EDGE_PORTIONS 20 /* or, if that is more, one in so many of those who wait */

typedef struct edge_pacer { /* {0} at first */
    mesh_ms next;           /* when the next one begins */
    size_t left;            /* of this one */
} edge_pacer;

/* So many are waiting: how many of them are told now? The others are at portion->next. */
size_t edge_pacer_take(edge_pacer *portion, size_t waiting, mesh_ms now);

#endif
