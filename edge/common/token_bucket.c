/* Token bucket, used by the rate limits per session, user and tenant and by the limit on login attempts. */
#include "edge/common/token_bucket.h"

#include <assert.h>

void edge_token_bucket_init(edge_token_bucket *limit, int64_t burst, mesh_ms now)
{
    *limit = (edge_token_bucket){ .level = burst * 1000, .at = now };
}

bool edge_token_bucket_has(edge_token_bucket *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now,
                           uint32_t *after_ms)
{
    assert(rate > 0 && burst > 0);
    /* Never move the bucket's time backwards. `now` can be earlier than the last update: the event loop may read the
     * clock, handle input that updates the bucket, and then pass the older reading here. */
    now = now > limit->at ? now : limit->at;
    /* `rate` is in requests per second, which equals thousandths of a request per millisecond. The level is in
     * thousandths, so it rises by `rate` every millisecond. */
    int64_t full = burst * 1000;
    mesh_ms passed = now - limit->at;
    limit->level = passed >= 2 * full / rate + 1 ? full : limit->level + passed * rate;
    limit->level = limit->level > full ? full : limit->level;
    limit->at = now;
    int64_t need = cost < full ? cost : full;
    if (limit->level < need) {
        *after_ms = (uint32_t)((need - limit->level + rate - 1) / rate);
        return false;
    }
    return true;
}

void edge_token_bucket_charge(edge_token_bucket *limit, int64_t burst, int64_t cost)
{
    int64_t least = -burst * 1000;
    limit->level = limit->level - cost > least ? limit->level - cost : least;
}

bool edge_token_bucket_take(edge_token_bucket *limit, int64_t rate, int64_t burst, int64_t cost, mesh_ms now,
                            uint32_t *after_ms)
{
    if (!edge_token_bucket_has(limit, rate, burst, cost, now, after_ms)) {
        return false;
    }
    edge_token_bucket_charge(limit, burst, cost);
    return true;
}
