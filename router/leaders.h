/* router/leaders.h: which store of each shard to ask.
 *
 * A shard's target is the store that requests go to. It is known to lead once it has sent Leading or an answer. When it
 * refuses, goes down or keeps silent, another store becomes the target: the one that it names, if that one is up, else
 * the next one that is up. Then nothing is sent to the shard for a pause of ROUTER_PAUSE_MIN_MS, twice as long after
 * each further change, at most ROUTER_PAUSE_MAX_MS; an answer or a Leading ends it. Only what the target does counts,
 * so a hundred refusals that arrive together from one store change the target once. A shard's only store is always its
 * target. */
#ifndef ROUTER_LEADERS_H
#define ROUTER_LEADERS_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"

#define ROUTER_PAUSE_MIN_MS 20
#define ROUTER_PAUSE_MAX_MS 500

typedef struct router_leaders router_leaders;

router_leaders *router_leaders_new(const mesh_conf *conf); /* all down; conf borrowed for its life */
void router_leaders_destroy(router_leaders **leaders_p);

/* Whom to ask. MESH_NO_PEER: no store of the shard is up, or it has none. */
mesh_peer router_leaders_target(const router_leaders *leaders, uint32_t shard);
mesh_ms router_leaders_ready_at(const router_leaders *leaders, uint32_t shard); /* not before; 0: at once */
bool router_leaders_known(const router_leaders *leaders, uint32_t shard);       /* the target is known to lead */
uint64_t router_leaders_term(const router_leaders *leaders, uint32_t shard);    /* the highest reported; 0: none yet */
size_t router_leaders_stores(const router_leaders *leaders, uint32_t shard);    /* how many the shard has */

/* Shards that have stores, i < count, by number. */
size_t router_leaders_count(const router_leaders *leaders);
uint32_t router_leaders_shard(const router_leaders *leaders, size_t i);
uint64_t router_leaders_changes(const router_leaders *leaders); /* another store than before is known to lead */

/* What stores do; `store` is one of the config's stores. */
void router_leaders_up(router_leaders *leaders, mesh_peer store);
void router_leaders_down(router_leaders *leaders, mesh_peer store, mesh_time now);
void router_leaders_answered(router_leaders *leaders, mesh_peer store);
void router_leaders_refused(router_leaders *leaders, mesh_peer store, mesh_peer hint, mesh_time now); /* or NO_PEER */
void router_leaders_silent(router_leaders *leaders, mesh_peer store, mesh_time now);
/* The store refused, because its disk is full or for another reason. True: a majority of its shard has full disks, so
 * the shard can store nothing until there is space. */
bool router_leaders_full(router_leaders *leaders, mesh_peer store, bool full);
/* The store reports that it leads. Errors: MESH_STALE a leader of a later term is known, or the store is down; nothing
 * changed. */
MESH_MUST mesh_err router_leaders_leading(router_leaders *leaders, mesh_peer store, uint64_t term);

#endif
