/* Per-service notification queues. A lane is the queue and flow control state of one push service. Internal to
 * push/core.c. */
#ifndef PUSH_LANE_H
#define PUSH_LANE_H

#include "push/job.h"
#include "push/sender.h"

typedef struct push_lane {
    push_sender sender;
    push_notification *first, **last; /* queued notifications */
    char why[PUSH_REASON_MAX + 1];    /* the last error, reported for notifications deferred by a pause */
    /* FCM only: access token state. Times are monotonic. */
    push_notification access; /* placeholder that serves as the ticket of the access token request */
    bool fetching;
    mesh_ms access_came_at, access_ends_at, fetch_at;
} push_lane;

typedef struct push_lanes {
    push_lane *all[PUSH_SENDERS_MAX];
    size_t n;
} push_lanes;

/* Finds or creates the lane of a service. If the table is full, evicts the least recently used idle lane. Returns NULL
 * if all PUSH_SENDERS_MAX lanes are busy. */
push_lane *push_lane_get(push_lanes *lanes, const char *name, Mesh__PushPlatform platform, mesh_time now);
void push_lane_fini(push_lanes *lanes);
void push_lane_put(push_lane *lane, push_notification *notification); /* appends to the queue */
push_notification *push_lane_take(push_lane *lane); /* removes the first; the queue must not be empty */

#endif
