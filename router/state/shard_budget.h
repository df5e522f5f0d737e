/* A limit shared by all shards, such as the number of pending requests. Half of the limit is reserved, in equal parts
 * per shard. The other half is a common pool, allocated first come, first served. If requests pile up for an
 * unresponsive shard, the other shards still have their reserves. */
#ifndef ROUTER_SHARD_BUDGET_H
#define ROUTER_SHARD_BUDGET_H

#include "mesh/conf/conf.h"

typedef struct router_shard_budget router_shard_budget;

router_shard_budget *router_shard_budget_new(const mesh_conf *conf, size_t max); /* conf is borrowed */
void router_shard_budget_destroy(router_shard_budget **quota_p);
/* Charges `amount` to the shard. Returns false and changes nothing if it does not fit into the shard's reserve plus the
 * common pool. */
bool router_shard_budget_acquire(router_shard_budget *quota, uint32_t shard, size_t amount);
void router_shard_budget_release(router_shard_budget *quota, uint32_t shard,
                                 size_t amount); /* releases an earlier charge */

#endif
