/* edge/limit/rate_tenant.h: what one tenant's users may have, so that a storm at one leaves room for the others. The
 * section `tenant` of the config says it for single tenants, the settings for all others.
 *
 * These are the limits of all users of a tenant together, at this edge: edge.tenant_share per cent of its sockets, if
 * the server has several tenants, and edge.tenant_rate messages a second, EDGE_RATE_TENANT_BURST_S seconds' worth at
 * once. Who is refused is told when to come back. For those of each single user: edge/limit/daily_quota.h. */
#ifndef EDGE_RATE_TENANT_H
#define EDGE_RATE_TENANT_H

#include "edge/session/session.h"

#define EDGE_RATE_TENANT_BURST_S 5
#define EDGE_RATE_TENANT_AGAIN_MS 10000 /* who finds no place comes back within this time; each at another one */

typedef struct edge_rate_tenant edge_rate_tenant;

void edge_rate_tenant_set_limits(edge_core *core); /* those of core->limits and core->max_sessions */
void edge_rate_tenant_fini(edge_core *core);       /* no session is left */

/* s, whose user is known now, takes a place of its tenant's. False: there is none, and s was told. */
bool edge_rate_tenant_join(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_rate_tenant_leave(edge_session *s); /* nothing if it has no place */

/* Has the tenant of s enough for a price (edge/limit/rate_user.h)? False: in *after_ms. */
bool edge_rate_tenant_has(const mesh_turn *turn, const edge_core *core, const edge_session *s, int64_t price,
                          uint32_t *after_ms);
void edge_rate_tenant_pay(const edge_session *s, int64_t price);

/* What the config says for the tenant of s; 0: no limit. */
uint64_t edge_rate_tenant_limit(const edge_session *s, mesh_tenant_limit limit);

#endif
