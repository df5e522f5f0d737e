/* Notification policy: decides for each device of a PushJob whether to send now, defer or drop, and gives a reason.
 * Does no I/O.
 * - Muting: a muted chat triggers notifications only for messages that mention the user.
 * - Expiry: the job is dropped if its newest message is older than push.ttl_s.
 * - Quiet hours: the job is deferred until they end. The store then submits one job for all new messages.
 * - Rate limit: a device gets one notification per PUSH_INTERVAL_MS, and further ones are deferred.
 * - Backoff: after the user has ignored PUSH_IGNORED notifications in a row, the interval is PUSH_IGNORED_MS.
 * - Budget: FCM, which also serves Chrome's Web Push, delays a device's collapsible messages beyond PUSH_BURST at once
 *   and one per PUSH_REFILL_MS. The store keeps the time at which that token bucket is full again. */
#ifndef PUSH_POLICY_H
#define PUSH_POLICY_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/clock.h"
#include "push/zone.h"

#define PUSH_INTERVAL_MS 10000
#define PUSH_IGNORED 10
#define PUSH_IGNORED_MS (3 * 60 * 1000)
#define PUSH_BURST 20
#define PUSH_REFILL_MS ((mesh_ms)3 * 60 * 1000)
#define PUSH_WEEK_MIN (7 * 24 * 60)

/* Summary of the messages in a job that trigger a notification. */
typedef struct push_count {
    uint32_t messages; /* total across chats */
    uint32_t chats;
    uint32_t mentions;          /* number of those messages that mention the user */
    const Mesh__PushChat *last; /* the chat with the newest message, or NULL; borrowed from the job */
    /* send time of the newest message (wall clock); the current time for `test` and `clear` jobs */
    mesh_ms newest;
} push_count;

typedef struct push_verdict {
    Mesh__PushVerdict verdict; /* PUSH_SENT means that the notification may be sent now */
    const char *reason;        /* static string, for PUSH_HELD and PUSH_DROPPED */
    mesh_ms until;             /* retry time for PUSH_HELD (wall clock) */
} push_verdict;

push_count push_policy_count(const Mesh__PushJob *job, mesh_ms wall);
bool push_policy_is_per_chat(const Mesh__PushJob *job); /* true if each chat gets its own notification */
/* Summarizes one chat: the one whose newest message comes first after the inbox position `after`. Skips muted and
 * expired chats. `last` is NULL if no chat is left. */
push_count push_policy_next_chat(const Mesh__PushJob *job, uint64_t after, mesh_ms ttl, mesh_ms wall);
/* Applies the policy to one device. `zone` is the user's time zone, or NULL for UTC. ttl is in milliseconds. */
push_verdict push_policy_device(const Mesh__PushJob *job, const push_count *count, const Mesh__PushDevice *device,
                                const push_zone *zone, mesh_ms ttl, mesh_ms wall);
/* Returns when the device's budget is full again, which is `wall` at the earliest. */
mesh_ms push_policy_refilled_at(const Mesh__PushDevice *device, mesh_ms wall);
mesh_ms push_policy_affordable_at(mesh_ms refilled_at, uint32_t messages); /* when the budget has room for them */
/* Returns when the current quiet hours end, or 0 if `wall` is outside quiet hours. */
mesh_ms push_policy_quiet_until(const Mesh__PushWishes *wishes, const push_zone *zone, mesh_ms wall);

#endif
