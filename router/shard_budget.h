/* A limit shared by all shards, such as the number of pending requests. Half of it is reserved, in equal parts per
 * shard; the other half is a common pool, allocated first come, first served. An unresponsive shard whose requests pile
 * up therefore cannot starve the others. */
#ifndef ROUTER_QUOTA_H
#define ROUTER_QUOTA_H

#include "mesh/conf/conf.h"

typedef struct router_quota router_quota;

router_quota *router_quota_new(const mesh_conf *conf, size_t max); /* conf provides the shard count */
void router_quota_destroy(router_quota **quota_p);
/* Charges `amount` to the shard. Returns false and changes nothing if it does not fit into the shard's reserve plus the
 * common pool. */
bool router_quota_acquire(router_quota *quota, uint32_t shard, size_t amount);
void router_quota_release(router_quota *quota, uint32_t shard, size_t amount); /* releases an earlier charge */

#endif
