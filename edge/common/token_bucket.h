/* edge/limit.h: a token bucket in thousandths of a request. Source: RFC 2697, section 3. */
#ifndef EDGE_LIMIT_H
#define EDGE_LIMIT_H

#include <stdbool.h>

#include "mesh/clock.h"

#define EDGE_LIMIT_REQUEST 1000 /* thousandths one request costs */
#define EDGE_LIMIT_ACK 100      /* a tenth: a device that receives many messages acks often */

typedef struct edge_limit {
    int64_t level; /* thousandths left */
    mesh_ms at;    /* the time of level */
} edge_limit;

void edge_limit_init(edge_limit *limit, int64_t burst, mesh_ms now); /* full */
/* Does a bucket that gains rate requests a second up to burst requests have cost thousandths? A full one has enough for
 * everything. False: there will be enough in *after_ms (at least 1). */
bool edge_limit_has(edge_limit *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now, uint32_t *after_ms);
/* Take cost thousandths, also those that are not there: the level falls to minus burst requests at most. */
void edge_limit_pay(edge_limit *limit, int64_t burst, int64_t cost);
/* Both. False: nothing was taken. */
bool edge_limit_take(edge_limit *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now, uint32_t *after_ms);

#endif
