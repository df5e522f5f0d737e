/* Remembers what became of the latest process of each member of the edge pool, and prints it as a metric.
 *
 * A node knows only what reached it, so the reader of the metrics combines the reports of all nodes. A member has
 * vanished if one node says so, and no node reports that process, or a later one, as connected or drained. */
#ifndef MESH_POOL_MEMBERS_H
#define MESH_POOL_MEMBERS_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

/* How long a vanished member is reported. It may never return, for example if its host was removed. */
#define MESH_POOL_VANISHED_MS (10 * 60 * 1000)

typedef enum mesh_pool_state {
    MESH_POOL_UNKNOWN,
    MESH_POOL_CONNECTED,
    MESH_POOL_DRAINED,
    MESH_POOL_VANISHED
} mesh_pool_state;

typedef struct mesh_pool_member {
    mesh_pool_state state;
    uint64_t started_ms; /* Unix time at which the process started, by its own clock */
    mesh_ms since;       /* when the state was entered */
} mesh_pool_member;

typedef struct mesh_pool_members {
    mesh_pool_member by_peer[MESH_NODES_MAX];
} mesh_pool_members;

/* Appends parley_pool_member_start_time_seconds, as reported by `node`. */
void mesh_pool_members_print(const mesh_pool_members *members, const mesh_conf *conf, const char *node, mesh_ms now,
                             mesh_buf *out);

#endif
