/* push/policy.h: decides what becomes of a PushJob, device by device: ring now, hold it until later, or drop it, each
 * with a reason. Pure: the job and the time in, a verdict out.
 *
 *   which chats ring   a muted chat does not, except for messages that mention the user
 *   too old            its newest message is older than push.ttl_s: dropped
 *   quiet hours        held until they end; the store then hands out one job for all that has come
 *   too often          a device rings once in PUSH_RING_MS, and once in PUSH_IGNORED_MS when nobody has looked at
 *                      the last PUSH_IGNORED notifications; held until then */
#ifndef PUSH_POLICY_H
#define PUSH_POLICY_H

#include "mesh.pb-c.h"
#include "mesh/clock.h"
#include "push/zone.h"

#define PUSH_RING_MS 10000
#define PUSH_IGNORED 10
#define PUSH_IGNORED_MS (3 * 60 * 1000)
#define PUSH_WEEK_MIN (7 * 24 * 60)

/* What of a job rings. */
typedef struct push_count {
    uint32_t messages; /* of all chats that ring */
    uint32_t chats;
    uint32_t mentions;          /* of these messages, those that mention the user */
    const Mesh__PushChat *last; /* the chat with the newest message; NULL: no chat rings. Borrowed from the job */
    mesh_ms newest;             /* wall: when that message was sent; of a test, and of what is read: now */
} push_count;

typedef struct push_verdict {
    Mesh__PushVerdict verdict; /* PUSH_SENT: it may ring now */
    const char *reason;        /* constant; for PUSH_HELD and PUSH_DROPPED */
    mesh_ms until;             /* PUSH_HELD: wall time */
} push_verdict;

push_count push_policy_count(const Mesh__PushJob *job, mesh_ms wall);
/* zone: of the user, NULL is UTC. ttl: in ms. */
push_verdict push_policy_device(const Mesh__PushJob *job, const push_count *count, const Mesh__PushDevice *device,
                                const push_zone *zone, mesh_ms ttl, mesh_ms wall);
/* When the quiet hours end that hold at this time; 0: there are none now. */
mesh_ms push_policy_quiet_until(const Mesh__PushWishes *wishes, const push_zone *zone, mesh_ms wall);

#endif
