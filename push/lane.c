/* Notification queues, one per push service. */
#include "push/lane.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"

static bool is_idle(const push_lane *lane)
{
    return !lane->first && lane->sender.in_flight == 0 && !lane->fetching;
}

/* Returns the table index for a new push service: the next free one, or that of the least recently used idle
 * service. Returns PUSH_SENDERS_MAX if there is none. */
static size_t find_place(const push_lanes *lanes)
{
    size_t place = lanes->n;
    for (size_t i = 0; lanes->n == PUSH_SENDERS_MAX && i < lanes->n; i++) {
        const push_lane *lane = lanes->all[i];
        if (is_idle(lane) && (place == lanes->n || lane->sender.used_at < lanes->all[place]->sender.used_at)) {
            place = i;
        }
    }
    return place;
}

push_lane *push_lane_get(push_lanes *lanes, const char *name, Mesh__PushPlatform platform, mesh_time now)
{
    for (size_t i = 0; i < lanes->n; i++) {
        if (strcmp(lanes->all[i]->sender.name, name) == 0) {
            return lanes->all[i];
        }
    }
    size_t place = find_place(lanes);
    if (place == PUSH_SENDERS_MAX) {
        return NULL;
    }
    push_lane *lane = mesh_alloc(sizeof *lane);
    push_sender_init(&lane->sender, name, platform, now.mono);
    lane->last = &lane->first;
    lane->access.lane = lane;
    free(lanes->all[place]);
    lanes->all[place] = lane;
    lanes->n += place == lanes->n;
    return lane;
}

void push_lane_fini(push_lanes *lanes)
{
    for (size_t i = 0; i < lanes->n; i++) {
        free(lanes->all[i]);
    }
    lanes->n = 0;
}

void push_lane_put(push_lane *lane, push_notification *notification)
{
    notification->lane = lane;
    notification->next = NULL;
    *lane->last = notification;
    lane->last = &notification->next;
}

push_notification *push_lane_take(push_lane *lane)
{
    push_notification *notification = lane->first;
    lane->first = notification->next;
    if (!lane->first) {
        lane->last = &lane->first;
    }
    return notification;
}
