/* Keeps a replica within its shard's one history (mesh/msg/generation.h, docs/internals/generations.md).
 *
 * - A store sends its own generation, and the best that it knows of each shard, as the first message to each router and
 *   replica. It sends them again when its own state changes.
 * - A replica that learns of a better history is outdated. It closes Raft, keeps its data, and serves nothing.
 * - A store without data founds its shard only if no record of the shard is known, or an operator has allowed it. It
 *   first waits up to STORE_GENERATION_WAIT_MS for a router that has the records of every shard.
 * - If a record arrives later than that, the shard has been founded twice. The new leader notices that the record has
 *   an ID or a ring that its own log lacks. */
#ifndef STORE_CORE_GENERATION_H
#define STORE_CORE_GENERATION_H

#include "mesh/msg/generation.h"
#include "mesh/msg/owner.h"
#include "store/core/core.h"

#define STORE_GENERATION_WAIT_MS 2000
/* A shard that was founded at most this long ago stops if it finds the owner object of an earlier founding. */
#define STORE_GENERATION_YOUNG_MS (3600 * 1000)

typedef struct store_generation_peer {
    mesh_generation own;
    bool outdated;
} store_generation_peer;

typedef struct store_generation_state {
    mesh_generations *known;      /* borrowed; NULL if this core takes no part */
    store_generation_peer *peers; /* what each replica has announced, indexed by peer */
    mesh_generation own;
    bool outdated;
    bool is_new;            /* the shard had no ring when this core started */
    bool may_bootstrap;     /* see store_core_conf */
    mesh_ms found_at;       /* a store without data waits for records until then */
    uint64_t saved_changes; /* known->changes when the row was last written */
    /* The last announcement. */
    store_generation_peer sent;
    mesh_generation sent_best;
    /* A leader that lacks what the record has may only have been deposed. It is outdated if it still does after its
     * next entry. These fields identify that entry. */
    uint64_t doubt_index, doubt_leadership, doubt_changes;
    uint64_t naming_leadership;       /* the leadership that has logged the ID */
    bool replaced[MESH_OWNER_STORES]; /* a later copy of the cluster has adopted this store */
} store_generation_state;

/* Errors: as store_generation_rows_get_known. */
mesh_err store_generation_open(store_core *core, const store_core_conf *conf);
void store_generation_up(store_core *core, mesh_peer peer);
/* Errors: MESH_MALFORMED. */
mesh_err store_generation_receive(store_core *core, mesh_peer from, const Mesh__Generations *msg);
/* Records, announces and enforces what has changed. Call it in each turn, also after Raft's step. */
void store_generation_review(store_core *core);
/* Call after applying an OwnerCheck that this leader submitted. */
void store_generation_on_claim(store_core *core, const Mesh__OwnerCheck *check, Mesh__OwnerState state);

/* Returns true if this replica must ignore the peer's Raft and snapshot messages, because one of them is outdated. */
bool store_generation_refuses(const store_core *core, mesh_peer peer);
/* Returns true if this leader must not serve, because it may have founded its shard a second time. */
bool store_generation_in_doubt(const store_core *core);

typedef enum store_founding {
    STORE_FOUNDING_WAIT,
    STORE_FOUNDING_FIRST,   /* no record of the shard is known */
    STORE_FOUNDING_REFUSED, /* the shard has existed before */
    STORE_FOUNDING_AGAIN    /* it has, and an operator allows a new, empty start */
} store_founding;

store_founding store_generation_founding(const store_core *core); /* for a store without data */
/* Turns the empty database into a group of one in a new generation. The core must then be reopened. */
void store_generation_bootstrap(store_core *core);
void store_generation_count(store_core *core); /* updates the metrics */

#endif
