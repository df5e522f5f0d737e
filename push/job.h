/* State of a push job on the push node, with one notification per device. Internal to push/core.c. */
#ifndef PUSH_JOB_H
#define PUSH_JOB_H

#include "mesh/base/arena.h"
#include "mesh/fairness/fair_queue.h"
#include "mesh/msg/out.h"
#include "push/response.h"

typedef struct push_notification {         /* the notification for one device, and its result */
    struct push_job *job;                  /* NULL if this struct stands for an FCM access token request */
    struct push_service *service;          /* the device's push service, with its queue */
    TAILQ_ENTRY(push_notification) queued; /* link in the service's queue */
    mesh_fair_item share;
    mesh_fair_owner owner; /* the recipient */
    mesh_ms queued_at;     /* arrival time (monotonic) */
    /* Wall-clock time at which the push policy was applied. The payload is built later, but as of this time. */
    mesh_ms decided_at;
    mesh_ms expires_at; /* when the notification expires (wall clock) */
    /* With one notification per chat, the struct passes through the queue once for each chat. */
    uint64_t sent_upto; /* inbox position of the last chat that was sent */
    bool more_chats;
    bool combined;       /* the budget is low, so one notification covers all chats */
    mesh_ms refilled_at; /* see push_policy_refilled_at; 0 if the service has no budget */
    uint32_t failures;   /* see PushDevice */
    /* input for classifying the response; some fields are set only when the response arrives */
    push_response_context context;
    /* The delivery result. Its string fields stay unset here; push_job_respond fills them in when it builds the
     * response to the store. */
    Mesh__PushFate result;
    char reason[PUSH_REASON_MAX + 1];
} push_notification;

typedef struct push_job {
    struct push_job *next, **link;
    mesh_peer from; /* the store that submitted the job; MESH_NO_PEER after it disconnected */
    size_t open;    /* number of devices that have no delivery result yet */
    uint64_t tenant;
    uint8_t *packed;
    size_t size, n;
    push_notification notifications[];
} push_job;

/* Creates a job and adds it to the list. `packed` is the encoded PushJob, which has n devices. */
push_job *push_job_new(push_job **list, mesh_peer from, mesh_slice packed, size_t n);
void push_job_destroy(push_job **job_p); /* also removes it from its list */
/* Decodes the job's message into arena. */
const Mesh__Msg *push_job_read(const push_job *job, mesh_arena *arena);
/* Sends the delivery results to the store, if it is still connected. */
void push_job_respond(const push_job *job, mesh_arena *arena, mesh_time now, mesh_out *out);

#endif
