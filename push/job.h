/* push/job.h: a job of a store while a push node has it, with one ring for each of its devices. Part of push/core.c. */
#ifndef PUSH_JOB_H
#define PUSH_JOB_H

#include "mesh/arena.h"
#include "mesh/msg/out.h"
#include "push/response.h"

typedef struct push_ring {  /* one device of a job, and what became of it */
    struct push_job *job;   /* NULL: the lane's own, for an access token */
    struct push_lane *lane; /* push/lane.h */
    struct push_ring *next; /* in the lane's queue */
    mesh_ms came;           /* mono */
    mesh_ms judged_at;      /* wall; the notification is written for this time */
    mesh_ms ends_at;        /* wall: too old from then on */
    push_facts facts;       /* the rest is filled in when the answer comes */
    Mesh__PushFate fate;    /* without the strings of the job */
    char reason[PUSH_REASON_MAX + 1];
} push_ring;

typedef struct push_job {
    struct push_job *next, **link;
    mesh_peer from; /* MESH_NO_PEER: its link went down, and nobody waits for the fates */
    size_t open;    /* rings without a fate */
    uint8_t *packed;
    size_t size, n;
    push_ring rings[];
} push_job;

/* Put a job into the list. packed: the message as it came, with n devices. */
push_job *push_job_new(push_job **list, mesh_peer from, mesh_slice packed, size_t n);
void push_job_destroy(push_job **job_p); /* also out of its list */
/* The message, borrowed from arena. */
const Mesh__Msg *push_job_read(const push_job *job, mesh_arena *arena);
/* Send all fates to the store, if it is still there. */
void push_job_answer(const push_job *job, mesh_arena *arena, mesh_time now, mesh_out *out);

#endif
