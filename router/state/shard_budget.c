/* Per-shard accounting of a shared limit. Used for pending requests and their bytes (router/state/requests.c) and for
 * buffered deliveries (router/inbox/fanout.c). */
#include "router/state/shard_budget.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

struct router_shard_budget {
    const mesh_conf *conf;
    size_t max, total;
    size_t counters;   /* length of `used` */
    size_t shards;     /* number of shards among which the limit was divided */
    size_t reserved;   /* the part of the limit that is reserved for each shard */
    size_t common_max; /* size of the common pool */
    size_t common;
    size_t used[];
};

router_shard_budget *router_shard_budget_new(const mesh_conf *conf, size_t max)
{
    size_t counters = mesh_conf_shard_capacity(conf);
    router_shard_budget *quota = mesh_alloc(sizeof *quota + counters * sizeof *quota->used);
    quota->conf = conf;
    quota->max = max;
    quota->counters = counters;
    return quota;
}

void router_shard_budget_destroy(router_shard_budget **quota_p)
{
    free(*quota_p);
    *quota_p = NULL;
}

/* Returns the shard's usage counter. Shards whose number is beyond the end of the array all share the last counter. */
static size_t *used_by(router_shard_budget *quota, uint32_t shard)
{
    return &quota->used[mesh_min(shard, quota->counters - 1)];
}

static size_t common_part(const router_shard_budget *quota, size_t used)
{
    return used > quota->reserved ? used - quota->reserved : 0;
}

/* Recomputes each shard's reserved part of the budget if the number of shards has changed. Usage beyond a shard's
 * reserve is charged to a pool that all shards share. Adding a shard shrinks every reserve, so the pool may exceed its
 * maximum for a while. */
static void divide(router_shard_budget *quota)
{
    size_t shards = mesh_max(mesh_conf_shards(quota->conf), 1);
    if (shards != quota->shards) {
        quota->shards = shards;
        quota->reserved = quota->max / 2 / shards;
        quota->common_max = quota->max - quota->reserved * shards;
        quota->common = 0;
        for (size_t i = 0; i < quota->counters; i++) {
            quota->common += common_part(quota, quota->used[i]);
        }
    }
}

bool router_shard_budget_acquire(router_shard_budget *quota, uint32_t shard, size_t amount)
{
    divide(quota);
    size_t *used = used_by(quota, shard);
    size_t more = common_part(quota, *used + amount) - common_part(quota, *used);
    if ((more > 0 && quota->common + more > quota->common_max) || amount > quota->max - quota->total) {
        return false;
    }
    quota->common += more;
    quota->total += amount;
    *used += amount;
    return true;
}

void router_shard_budget_release(router_shard_budget *quota, uint32_t shard, size_t amount)
{
    size_t *used = used_by(quota, shard);
    assert(amount <= *used);
    quota->common -= common_part(quota, *used) - common_part(quota, *used - amount);
    quota->total -= amount;
    *used -= amount;
}
