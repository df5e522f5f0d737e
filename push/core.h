/* Decision logic of a push node. It receives jobs from stores, schedules requests to push services, interprets their
 * responses and reports a delivery result for each device. It uses no sockets, clocks or keys.
 *
 * 1. push_core_job applies the policy (push/policy.h) and queues notifications per service (push/sender.h).
 * 2. push_core_next returns the next order, which push/gateway.c turns into an HTTP request.
 * 3. push_core_answered classifies the response (push/response.h). Once every device of the job has a result, it sends
 * PushFates to the store.
 *
 * The node persists nothing. A notification that must wait is returned as PUSH_HELD, and the store resubmits it later
 * with up-to-date content. The queue therefore stays short, and stores can fail over to another push node. */
#ifndef PUSH_CORE_H
#define PUSH_CORE_H

#include "mesh/msg/out.h"
#include "push/payload.h"
#include "push/response.h"
#include "push/sender.h"

/* maximum open jobs from all stores; further jobs are deferred immediately */
#define PUSH_JOBS_MAX 10000
#define PUSH_DEVICES_MAX 64 /* devices per job */
/* maximum time that a notification stays queued; the store then resubmits the job with fresh content */
#define PUSH_STALE_MS 5000
#define PUSH_BUSY_MS 1000 /* retry delay for a notification that was deferred by overload */
/* minimum range of the random delay added to retries after a service pause */
#define PUSH_JITTER_MS 30000
#define PUSH_JITTER_MAX_MS (10 * 60 * 1000)  /* maximum range of that delay; it grows to a quarter of the outage */
#define PUSH_ANSWERS_MAX 200                 /* distinct responses that the metrics track */
#define PUSH_ACCESS_EARLY_MS (5 * 60 * 1000) /* refresh an access token this long before it expires */
#define PUSH_PLATFORMS 4                     /* number of PushPlatform values, including PUSH_NONE */

typedef struct push_core push_core;
typedef struct push_core_conf {
    bool has[PUSH_PLATFORMS]; /* by platform: true if credentials are configured */
    bool previews;
    mesh_ms ttl;
    const char *zone_dir;
    uint64_t seed;
} push_core_conf;

typedef struct push_order { /* a request to send; valid until the next push_core call */
    void *ticket;           /* identifies the order; pass it to push_core_answered */
    Mesh__PushPlatform platform;
    const char *sender;             /* service name; the origin for Web Push */
    mesh_ms renewed_at;             /* use only connections opened after this time (monotonic); 0 for any */
    const Mesh__PushDevice *device; /* the device to notify; NULL if the order requests an FCM access token */
    push_payload payload;
} push_order;

push_core *push_core_new(const push_core_conf *conf);
void push_core_destroy(push_core **core_p);

/* Accepts a job from a store. msg must be a PushJob. */
void push_core_job(push_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                   mesh_out *out);
void push_core_down(push_core *core, mesh_peer store); /* call when a store disconnects; it will resubmit its jobs */

/* Gets the next request that may be sent now, or returns false. The caller must complete each order exactly once, with
 * push_core_answered or push_core_request_failed. */
bool push_core_next(push_core *core, mesh_time now, push_order *order);
bool push_core_is_access(const void *ticket); /* true if the order requests an access token */
/* Completes an order with its response. `lives` is the lifetime of a received access token in milliseconds, or 0 if
 * unknown. Returns a set of push_also flags. */
unsigned push_core_answered(push_core *core, void *ticket, const push_reply *reply, mesh_ms lives, mesh_time now,
                            mesh_out *out);
/* Completes an order for which the caller could not build an HTTP request. `why` is the reason. */
void push_core_request_failed(push_core *core, void *ticket, const char *why, mesh_time now, mesh_out *out);

/* Hands stale notifications, and those for paused services, back to their stores. Returns the next deadline. */
mesh_ms push_core_turn(push_core *core, mesh_time now, mesh_out *out);
/* Starts shutdown: all notifications that are not in flight are returned to their stores. */
void push_core_stop(push_core *core);
bool push_core_is_idle(const push_core *core); /* true if no job is open */
void push_core_print_stats(const push_core *core, const char *node, mesh_buf *out);

#endif
