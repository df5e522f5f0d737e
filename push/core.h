/* push/core.h: what a push node decides. It takes jobs from stores, says which requests are to be sent, is told their
 * answers, and answers the stores with what became of each device. Pure: no socket, no clock, no key.
 *
 *   PushJob -> push_core_job -> judged (push/policy.h); what may ring waits for its sender (push/sender.h)
 *           -> push_core_next: an order for push/gateway.c, which makes the request
 *           -> push_core_answered: judged (push/response.h) -> PushFates, when all devices of the job have their fate
 *
 * It keeps nothing. Whatever must be done later is given back as PUSH_HELD, and the store hands it out again with the
 * content of that moment. So this node's queue is short, and if the node dies the stores go on with another one. */
#ifndef PUSH_CORE_H
#define PUSH_CORE_H

#include "mesh/msg/out.h"
#include "push/payload.h"
#include "push/response.h"
#include "push/sender.h"

#define PUSH_JOBS_MAX 10000  /* unanswered, of all stores; with more, a job is given back at once */
#define PUSH_DEVICES_MAX 64  /* of one job */
#define PUSH_STALE_MS 5000   /* a notification that has waited for longer is given back, and comes with new content */
#define PUSH_BUSY_MS 1000    /* what is given back for lack of room comes again after this */
#define PUSH_JITTER_MS 30000 /* what waits for the end of a pause comes back spread over so long, ... */
#define PUSH_JITTER_MAX_MS (10 * 60 * 1000)  /* ... and after a long outage, of which it is a quarter, over so long */
#define PUSH_ANSWERS_MAX 200                 /* different answers that the metrics tell apart */
#define PUSH_ACCESS_EARLY_MS (5 * 60 * 1000) /* an access token is fetched so long before the last one ends */
#define PUSH_PLATFORMS 4                     /* of enum PushPlatform, with PUSH_NONE */

typedef struct push_core push_core;
typedef struct push_core_conf {
    bool has[PUSH_PLATFORMS]; /* there is a key for this platform */
    bool previews;
    mesh_ms ttl;
    const char *zone_dir;
    uint64_t seed;
} push_core_conf;

typedef struct push_order { /* a request to send; borrowed until the next call of any function here */
    void *ticket;           /* for push_core_answered */
    Mesh__PushPlatform platform;
    const char *sender;             /* web: the origin */
    mesh_ms renewed_at;             /* of the sender */
    const Mesh__PushDevice *device; /* NULL: fetch an access token for Firebase */
    push_payload note;
} push_order;

push_core *push_core_new(const push_core_conf *conf);
void push_core_destroy(push_core **core_p);

/* msg: a PushJob. */
void push_core_job(push_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                   mesh_out *out);
void push_core_down(push_core *core, mesh_peer store); /* it will hand out its jobs again */

/* The next request that may go out now. False: none. Each order must be answered once. */
bool push_core_next(push_core *core, mesh_time now, push_order *order);
bool push_core_is_access(const void *ticket); /* the order was for an access token */
/* lives: of the access token that came with the answer to such an order, in ms; 0: not said. Returns what else the
 * answer means, of enum push_also. */
unsigned push_core_answered(push_core *core, void *ticket, const push_reply *reply, mesh_ms lives, mesh_time now,
                            mesh_out *out);
/* The order could not be made a request, for this reason. */
void push_core_unfit(push_core *core, void *ticket, const char *why, mesh_time now, mesh_out *out);

/* Give back what has waited for too long. Returns when it must be called again. */
mesh_ms push_core_turn(push_core *core, mesh_time now, mesh_out *out);
/* From now on everything is given back but for what is under way. */
void push_core_stop(push_core *core);
bool push_core_quiet(const push_core *core); /* every job is answered */
void push_core_print_stats(const push_core *core, const char *node, mesh_buf *out);

#endif
