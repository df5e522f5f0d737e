/* Load shedding: limits the requests in flight to each shard, so that requests do not queue until they time out. A
 * request that is rejected here costs routers and stores nothing.
 *
 * The limit targets a waiting time, not a fixed queue length. While a shard responds slowly, the edge allows only as
 * many requests in flight as the shard serves in EDGE_LOAD_SHED_MS. A new request therefore waits about that long.
 *
 * Edges need no coordination. Each edge measures only the responses that it gets itself, which are its share of the
 * shard's throughput. A shard that responds quickly has no limit, because a burst after an idle period is not
 * overload.
 *
 * Between regions, each of these times is longer by the distance: the round trips that a request needs even without
 * load (mesh/msg/distances.h). It comes from pings, because response times would absorb a lasting overload.
 *
 * The tenant that has filled the limit is rejected first (mesh/fairness/tenant_usage.h). */
#ifndef EDGE_LOAD_SHED_H
#define EDGE_LOAD_SHED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

#define EDGE_LOAD_SHED_MS 300    /* target for the maximum queueing delay */
#define EDGE_LOAD_SHED_SLOW 250  /* a response slower than this many ms indicates queueing */
#define EDGE_LOAD_SHED_LOADED 50 /* a response slower than this many ms indicates that little capacity is left */
#define EDGE_LOAD_SHED_MIN 128   /* lower bound of an edge's limit on requests in flight per shard */
/* If every edge could always have EDGE_LOAD_SHED_MIN requests in flight, many edges together could queue seconds of
 * work at a shard. An edge's lower bound is therefore at most this value divided by the number of edges. */
#define EDGE_LOAD_SHED_MIN_TOTAL 1024
#define EDGE_LOAD_SHED_LOGIN_SHARE 8 /* logins have 1/N as many places as the limit, in addition to it */
#define EDGE_BUSY_MS 500             /* mean retry delay for FAULT_BUSY, with 50% jitter */

typedef struct edge_load_shed edge_load_shed;

edge_load_shed *edge_load_shed_new(size_t shards);
void edge_load_shed_destroy(edge_load_shed **shed_p);
/* Sets this edge's share of EDGE_LOAD_SHED_MIN_TOTAL. Call it at startup and whenever the node list changes. */
void edge_load_shed_count_edges(edge_load_shed *shed, const mesh_conf *conf);
/* Counts a new request to the shard. Returns false, without counting it, if the shard is overloaded. Chat lists may use
 * only half of the limit, which leaves the rest to the users who are online. */
bool edge_load_shed_open(edge_load_shed *shed, uint32_t shard, uint64_t tenant, bool is_list, mesh_ms now);
/* Returns false if a chat list would be rejected, or a request has just been. Logins do not count toward the limit, so
 * they would otherwise overtake the retries of users who are already logged in. */
bool edge_load_shed_admits_login(edge_load_shed *shed, uint32_t shard, uint64_t tenant, mesh_ms now);
/* Returns the number of places that are reserved for logins (edge/limit/login_share.h), which is at least 1. */
size_t edge_load_shed_reserved(edge_load_shed *shed, uint32_t shard);
/* Returns true if requests to the shard are queueing. This is an early signal: it can be true while edge_load_shed_open
 * still accepts requests. */
bool edge_load_shed_is_slow(edge_load_shed *shed, uint32_t shard, mesh_ms now);
/* Returns true if a response within the last EDGE_LOAD_SHED_MS took longer than EDGE_LOAD_SHED_LOADED. */
bool edge_load_shed_is_loaded(edge_load_shed *shed, uint32_t shard, mesh_ms now);
/* counts a request regardless of the limit */
void edge_load_shed_add(edge_load_shed *shed, uint32_t shard, uint64_t tenant, mesh_ms now);
/* Sets the sum of the distances to the router, from there to the shard's leader, and from there to its majority. */
void edge_load_shed_set_distance(edge_load_shed *shed, uint32_t shard, mesh_ms distance_ms);
/* Records that the shard has processed a request sent at `asked`, successfully or not. */
void edge_load_shed_served(edge_load_shed *shed, uint32_t shard, mesh_ms asked, mesh_ms now);
/* Records that a request has ended, served or not. */
void edge_load_shed_close(edge_load_shed *shed, uint32_t shard, uint64_t tenant);

#endif
