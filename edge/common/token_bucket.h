/* Token bucket for rate limiting (RFC 2697, section 3). Levels and costs are in thousandths of a request; rate and
 * burst are in whole requests. */
#ifndef EDGE_TOKEN_BUCKET_H
#define EDGE_TOKEN_BUCKET_H

#include <stdbool.h>

#include "mesh/base/clock.h"

#define EDGE_TOKEN_BUCKET_REQUEST 1000 /* cost of an ordinary request */
#define EDGE_TOKEN_BUCKET_ACK 100      /* cost of an ack; low because a busy device acks often */

typedef struct edge_token_bucket {
    int64_t level; /* balance in thousandths of a request; can be negative */
    mesh_ms at;    /* when level was last updated */
} edge_token_bucket;

void edge_token_bucket_init(edge_token_bucket *limit, int64_t burst, mesh_ms now); /* starts full */
/* Refills the bucket at `rate` requests per second, up to `burst`. Returns true if the balance is at least `cost`. A
 * full bucket covers any cost. If the result is false, *after_ms is set to the time until the balance will be enough,
 * which is at least 1 ms. */
bool edge_token_bucket_has(edge_token_bucket *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now,
                           uint32_t *after_ms);
/* Deducts cost even if the balance is too low. The balance never falls below -burst requests. */
void edge_token_bucket_charge(edge_token_bucket *limit, int64_t burst, int64_t cost);
/* Deducts cost if the bucket covers it. Otherwise returns false and sets *after_ms. */
bool edge_token_bucket_take(edge_token_bucket *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now,
                            uint32_t *after_ms);

#endif
