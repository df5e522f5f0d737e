/* edge/wheel.h: a timer wheel: every session stands in the bucket of the tick in which it has to be checked next. One
 * whose time is further away than a round of the wheel is checked once a round. */
#ifndef EDGE_WHEEL_H
#define EDGE_WHEEL_H

#include "edge/session.h"

#define EDGE_TICK_MS 100
#define EDGE_WHEEL 1024 /* buckets, one for a tick */

typedef struct edge_wheel {
    struct edge_session_list buckets[EDGE_WHEEL];
    int64_t tick; /* the current one; the buckets of all before are empty */
} edge_wheel;

void edge_wheel_init(edge_wheel *wheel, mesh_ms now);
void edge_wheel_put(edge_wheel *wheel, edge_session *s, mesh_ms at); /* s is in no bucket */
void edge_wheel_remove(edge_wheel *wheel, edge_session *s);

/* A session to check now. The same one is returned again until it is removed. NULL: none. */
edge_session *edge_wheel_first(edge_wheel *wheel, mesh_ms now);
mesh_ms edge_wheel_next(const edge_wheel *wheel); /* when to call edge_wheel_first again: within five seconds */

#endif
