/* Rate limits for log lines that clients can cause. When a limit's period ends, the event `request_log_limited` reports
 * how many lines were omitted. The limit per second also bounds the number of users that are remembered. */
#ifndef EDGE_LOG_LIMIT_H
#define EDGE_LOG_LIMIT_H

#include <stdbool.h>

#include "mesh/base/clock.h"
#include "mesh/base/id.h"

#define EDGE_LOG_LIMIT_USER_MS 10000  /* minimum time between two lines of the same user and kind */
#define EDGE_LOG_LIMIT_PER_SECOND 100 /* lines of all users together */

typedef struct edge_log_limit edge_log_limit;

edge_log_limit *edge_log_limit_new(const mesh_hash_key *key);
void edge_log_limit_destroy(edge_log_limit **limit_p); /* reports the lines that were omitted so far */
/* Returns true if a line at the level `info` may be written. `user` is a qualified ID, and `kind` a word of at most 31
 * bytes. */
bool edge_log_limit_take(edge_log_limit *limit, const char *user, const char *kind, mesh_ms now);
/* Ends the periods that have passed. It returns no deadline, so that the log level cannot change a simulation. */
void edge_log_limit_turn(edge_log_limit *limit, mesh_ms now);

#endif
