/* Per-shard accounting of a shared limit. Used for pending requests and their bytes (router/requests.c) and for
 * buffered deliveries (router/fanout.c). */
#include "router/shard_budget.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/num.h"

struct router_shard_budget {
    size_t shards;
    size_t reserved;   /* reserve of each shard */
    size_t common_max; /* size of the common pool */
    size_t common;
    size_t used[];
};

router_shard_budget *router_shard_budget_new(const mesh_conf *conf, size_t max)
{
    size_t shards = mesh_max(mesh_conf_shards(conf), 1);
    router_shard_budget *quota = mesh_alloc(sizeof *quota + shards * sizeof *quota->used);
    quota->shards = shards;
    quota->reserved = max / 2 / shards;
    quota->common_max = max - quota->reserved * shards;
    return quota;
}

void router_shard_budget_destroy(router_shard_budget **quota_p)
{
    free(*quota_p);
    *quota_p = NULL;
}

/* Returns the shard's usage counter. A shard that is not in the configuration shares the counter of the last configured
 * shard. */
static size_t *used_by(router_shard_budget *quota, uint32_t shard)
{
    return &quota->used[mesh_min(shard, quota->shards - 1)];
}

static size_t common_part(const router_shard_budget *quota, size_t used)
{
    return used > quota->reserved ? used - quota->reserved : 0;
}

bool router_shard_budget_acquire(router_shard_budget *quota, uint32_t shard, size_t amount)
{
    size_t *used = used_by(quota, shard);
    size_t more = common_part(quota, *used + amount) - common_part(quota, *used);
    if (more > quota->common_max - quota->common) {
        return false;
    }
    quota->common += more;
    *used += amount;
    return true;
}

void router_shard_budget_release(router_shard_budget *quota, uint32_t shard, size_t amount)
{
    size_t *used = used_by(quota, shard);
    assert(amount <= *used);
    quota->common -= common_part(quota, *used) - common_part(quota, *used - amount);
    *used -= amount;
}
