/* Timer wheel for session deadlines. Each session is in the bucket of the tick at which it must be checked next. A
 * session whose deadline is more than one revolution away is checked once per revolution. */
#ifndef EDGE_TIMER_WHEEL_H
#define EDGE_TIMER_WHEEL_H

#include "edge/session/session.h"

#define EDGE_TICK_MS 100
#define EDGE_TIMER_WHEEL 1024 /* number of buckets, one per tick */

typedef struct edge_timer_wheel {
    struct edge_session_list buckets[EDGE_TIMER_WHEEL];
    int64_t tick; /* current tick; the buckets of earlier ticks are empty */
} edge_timer_wheel;

void edge_timer_wheel_init(edge_timer_wheel *wheel, mesh_ms now);
void edge_timer_wheel_put(edge_timer_wheel *wheel, edge_session *s, mesh_ms at); /* s must not be in a bucket */
void edge_timer_wheel_remove(edge_timer_wheel *wheel, edge_session *s);

/* Returns a session that is due, or NULL. The same session is returned until it is removed. */
edge_session *edge_timer_wheel_first(edge_timer_wheel *wheel, mesh_ms now);
/* Returns when to call edge_timer_wheel_first again, at most five seconds ahead. */
mesh_ms edge_timer_wheel_next(const edge_timer_wheel *wheel);

#endif
