/* edge/session/timer_wheel.h: a timer wheel: every session stands in the bucket of the tick in which it has to be
 * checked next. One whose time is further away than a round of the wheel is checked once a round. */
#ifndef EDGE_TIMER_WHEEL_H
#define EDGE_TIMER_WHEEL_H

#include "edge/session/session.h"

#define EDGE_TICK_MS 100
#define EDGE_TIMER_WHEEL 1024 /* buckets, one for a tick */

typedef struct edge_timer_wheel {
    struct edge_session_list buckets[EDGE_TIMER_WHEEL];
    int64_t tick; /* the current one; the buckets of all before are empty */
} edge_timer_wheel;

void edge_timer_wheel_init(edge_timer_wheel *wheel, mesh_ms now);
void edge_timer_wheel_put(edge_timer_wheel *wheel, edge_session *s, mesh_ms at); /* s is in no bucket */
void edge_timer_wheel_remove(edge_timer_wheel *wheel, edge_session *s);

/* A session to check now. The same one is returned again until it is removed. NULL: none. */
edge_session *edge_timer_wheel_first(edge_timer_wheel *wheel, mesh_ms now);
mesh_ms edge_timer_wheel_next(
    const edge_timer_wheel *wheel); /* when to call edge_timer_wheel_first again: within five seconds */

#endif
