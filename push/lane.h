/* The state of each push service: its notification queue and its flow control. Internal to push/core.c. */
#ifndef PUSH_LANE_H
#define PUSH_LANE_H

#include "push/job.h"
#include "push/sender.h"

typedef struct push_lane {
    push_sender sender;
    push_notification *first, **last; /* queued notifications */
    char why[PUSH_REASON_MAX + 1];    /* the last error; reported as the reason while the service is paused */
    /* FCM only: access token state. Times are monotonic. */
    /* dummy notification that identifies the access token request in push_core_answered */
    push_notification access;
    bool fetching;
    mesh_ms access_came_at, access_ends_at, fetch_at;
} push_lane;

typedef struct push_lanes {
    push_lane *all[PUSH_SENDERS_MAX];
    size_t n;
} push_lanes;

/* Finds or creates the state of a push service. If the table is full, evicts the least recently used idle service.
 * Returns NULL if all PUSH_SENDERS_MAX services are busy. */
push_lane *push_lane_get(push_lanes *lanes, const char *name, Mesh__PushPlatform platform, mesh_time now);
void push_lane_fini(push_lanes *lanes);
void push_lane_put(push_lane *lane, push_notification *notification); /* appends to the queue */
push_notification *push_lane_take(push_lane *lane); /* removes the first; the queue must not be empty */

#endif
