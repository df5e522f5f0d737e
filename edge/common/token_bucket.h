/* edge/common/token_bucket.h: a token bucket in thousandths of a request. Source: RFC 2697, section 3. */
#ifndef EDGE_TOKEN_BUCKET_H
#define EDGE_TOKEN_BUCKET_H

#include <stdbool.h>

#include "mesh/clock.h"

#define EDGE_TOKEN_BUCKET_REQUEST 1000 /* thousandths one request costs */
#define EDGE_TOKEN_BUCKET_ACK 100      /* a tenth: a device that receives many messages acks often */

typedef struct edge_token_bucket {
    int64_t level; /* thousandths left */
    mesh_ms at;    /* the time of level */
} edge_token_bucket;

void edge_token_bucket_init(edge_token_bucket *limit, int64_t burst, mesh_ms now); /* full */
/* Does a bucket that gains rate requests a second up to burst requests have cost thousandths? A full one has enough for
 * everything. False: there will be enough in *after_ms (at least 1). */
bool edge_token_bucket_has(edge_token_bucket *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now,
                           uint32_t *after_ms);
/* Take cost thousandths, also those that are not there: the level falls to minus burst requests at most. */
void edge_token_bucket_pay(edge_token_bucket *limit, int64_t burst, int64_t cost);
/* Both. False: nothing was taken. */
bool edge_token_bucket_take(edge_token_bucket *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now,
                            uint32_t *after_ms);

#endif
