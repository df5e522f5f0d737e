/* router/quota.h: a limit that the shards share, such as the number of open requests. Half of the limit is reserved, an
 * equal part for each shard; the other half is common, first come, first served. So shards that do not answer, and for
 * which requests pile up, cannot take the last place from the others. */
#ifndef ROUTER_QUOTA_H
#define ROUTER_QUOTA_H

#include "mesh/conf/conf.h"

typedef struct router_quota router_quota;

router_quota *router_quota_new(const mesh_conf *conf, size_t max); /* conf: for the number of its shards */
void router_quota_destroy(router_quota **quota_p);
/* False: the amount fits neither into the shard's own part nor into the common one; nothing changed. */
bool router_quota_take(router_quota *quota, uint32_t shard, size_t amount);
void router_quota_give(router_quota *quota, uint32_t shard, size_t amount); /* what was taken */

#endif
