/* Per-tenant limits, which keep one tenant's traffic from starving the others. A `tenant` section in the configuration
 * overrides the defaults for one tenant.
 *
 * The limits apply to all users of a tenant together, on this edge. If the server has several tenants, each tenant may
 * use edge.tenant_share percent of the sockets. A tenant may send edge.tenant_rate messages per second, with a burst of
 * EDGE_RATE_TENANT_BURST_S times that number. A rejected client gets a retry delay. For quotas per user, see
 * edge/limit/daily_quota.h. A tenant of a family has lower defaults (mesh/conf/family_limits.h).
 *
 * The backend can always manage a tenant. Requests with an API key take no socket from its users, and have places of
 * their own. Bans, revocations and erasures (edge_session.cuts_off) have further places, and a second bucket with the
 * tenant's rate.
 *
 * A family has any number of tenants, so the entries of tenants without a session are evicted. An entry stays until its
 * bucket has refilled, which takes at most 2 * EDGE_RATE_TENANT_BURST_S, so an eviction never resets a limit. */
#ifndef EDGE_RATE_TENANT_H
#define EDGE_RATE_TENANT_H

#include "edge/session/session.h"

#define EDGE_RATE_TENANT_BURST_S 5
/* The places of each of the two kinds of requests with an API key. Further requests borrow the tenant's unused sockets.
 */
#define EDGE_RATE_TENANT_KEY_REQUESTS 64
#define EDGE_RATE_TENANT_KEY_RETRY_MS 250 /* least retry delay without a place; as much is added as jitter */
/* jitter in the retry delay for a client whose tenant is at its socket limit */
#define EDGE_RATE_TENANT_JITTER_MS 10000
/* Tenants without a session. At this number, a new tenant must replace one of them, or else retry later. */
#define EDGE_RATE_TENANT_IDLE_MAX 16384

typedef struct edge_rate_tenant edge_rate_tenant;

void edge_rate_tenant_init(edge_core *core);
/* Recomputes the tenants' limits from core->limits and core->max_sessions. */
void edge_rate_tenant_set_limits(edge_core *core);
/* The same for one tenant whose row has changed. Returns the number of its sessions. */
size_t edge_rate_tenant_update(edge_core *core, const char *name);
void edge_rate_tenant_fini(edge_core *core); /* all sessions must have been freed */

/* Counts the authenticated session s towards its tenant's sockets or places. At the limit, responds with an error and
 * returns false. */
bool edge_rate_tenant_join(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_rate_tenant_leave(edge_core *core, edge_session *s); /* no effect if s was not counted */

/* Returns true if the tenant's rate limit allows a request of this cost (see edge/limit/rate_user.h for the unit).
 * Otherwise sets *after_ms to the retry delay. */
bool edge_rate_tenant_has(const mesh_turn *turn, const edge_core *core, const edge_session *s, int64_t cost,
                          uint32_t *after_ms);
/* Returns true if the tenant's bucket is at least half full, so that optional work causes no rejections. */
bool edge_rate_tenant_has_spare(const mesh_turn *turn, const edge_session *s);
void edge_rate_tenant_charge(const edge_session *s, int64_t cost);

/* Returns the configured limit for the tenant of s; 0 means unlimited. */
uint64_t edge_rate_tenant_limit(const edge_session *s, mesh_tenant_limit limit);
/* Returns the number of concurrent file transfers for the tenant of `user`, which is its socket limit. Returns SIZE_MAX
 * outside a family. */
size_t edge_rate_tenant_transfers(const edge_core *core, const char *user);

#endif
