/* The limits that a tenant of a family has by default, so that one customer cannot starve the others. Tenants outside
 * a family keep the global defaults, which are unlimited or nearly so. */
#ifndef MESH_FAMILY_LIMITS_H
#define MESH_FAMILY_LIMITS_H

#include "mesh/conf/conf.h"

#define MESH_FAMILY_SOCKETS_PERCENT 10 /* of an edge's sockets, unless edge.tenant_share is lower */
#define MESH_FAMILY_RATE 1000          /* messages per second and edge, if edge.tenant_rate is 0 */
#define MESH_FAMILY_USER_FILES 10      /* a user's daily uploads, in units of media.max_mib, if media.user_mib is 0 */

/* Like mesh_conf_tenant, for a tenant of a family. Only a `tenant` section can make its rate or uploads unlimited. */
int64_t mesh_family_limits_get(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit);
/* Warns about each family whose section lets one tenant exhaust an edge or the file storage. */
void mesh_family_limits_check(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);

#endif
