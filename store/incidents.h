/* Counts a store's recent crashes and elections, because the cluster looks healthy between them.
 *
 * A crash is any end of the process other than a graceful stop, such as a signal or an exit after a failed sync. The
 * next process notices it by the file <path>.crashes, which has the Unix time of each recent crash on a line. A
 * graceful stop appends the line `stopped`, or deletes the file if it lists no crash. The file is never synced, because
 * failing syncs are a common cause. Errors are ignored, because a store can run without it. */
#ifndef STORE_INCIDENTS_H
#define STORE_INCIDENTS_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

#define STORE_INCIDENTS_FILE ".crashes"
#define STORE_INCIDENTS_RECENT_S 3600
#define STORE_INCIDENTS_MAX 32 /* of each kind; one more replaces the oldest */

typedef struct store_incident_times {
    int64_t seconds[STORE_INCIDENTS_MAX]; /* a ring */
    uint64_t n;                           /* all that were ever added */
} store_incident_times;

typedef struct store_incidents {    /* all zeros before the first use */
    store_incident_times crashes;   /* by the wall clock, when they were noticed */
    store_incident_times elections; /* by the monotonic clock */
} store_incidents;

/* `path` is the store's directory. Call both functions while its database is locked, so that a second process, which
 * cannot start, changes nothing. Call the second one only for a graceful stop. */
void store_incidents_start(store_incidents *incidents, const char *path, mesh_time now);
void store_incidents_stop(const store_incidents *incidents, const char *path, mesh_time now);
/* `total` is the number of elections that this process has won without a handover. */
void store_incidents_set_elections(store_incidents *incidents, uint64_t total, mesh_time now);
void store_incidents_print(const store_incidents *incidents, const mesh_node_conf *node, mesh_time now, mesh_buf *out);

#endif
