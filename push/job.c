/* Keeps push jobs in encoded form and sends their delivery results to the store. */
#include "push/job.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"

push_job *push_job_new(push_job **list, mesh_peer from, mesh_slice packed, size_t n)
{
    push_job *job = mesh_alloc(sizeof *job + n * sizeof *job->notifications);
    job->from = from;
    job->packed = mesh_memdup(packed.data, packed.size);
    job->size = packed.size;
    job->n = n;
    job->open = n;
    for (size_t i = 0; i < n; i++) {
        job->notifications[i].job = job;
        mesh__push_fate__init(&job->notifications[i].result);
    }
    job->next = *list;
    job->link = list;
    if (job->next) {
        job->next->link = &job->next;
    }
    *list = job;
    return job;
}

void push_job_destroy(push_job **job_p)
{
    push_job *job = *job_p;
    *job->link = job->next;
    if (job->next) {
        job->next->link = job->link;
    }
    free(job->packed);
    free(job);
    *job_p = NULL;
}

const Mesh__Msg *push_job_read(const push_job *job, mesh_arena *arena)
{
    ProtobufCMessage *message;
    mesh_err err = mesh_wire_unpack(&mesh__msg__descriptor, (mesh_slice){ job->packed, job->size }, arena, &message);
    assert(err == MESH_OK); /* cannot fail: the same bytes were decoded when the job arrived */
    return (const Mesh__Msg *)message;
}

void push_job_respond(const push_job *job, mesh_arena *arena, mesh_time now, mesh_out *out)
{
    if (job->from == MESH_NO_PEER) {
        return;
    }
    const Mesh__Msg *msg = push_job_read(job, arena);
    const Mesh__PushJob *asked = msg->push_job;
    Mesh__PushFates fates = MESH__PUSH_FATES__INIT;
    fates.user = asked->user;
    fates.era = asked->era;
    fates.upto = asked->upto;
    fates.clear = asked->clear;
    fates.at_ms = (uint64_t)now.wall;
    fates.n_fates = job->n;
    fates.fates = mesh_arena_alloc(arena, (job->n + 1) * sizeof(Mesh__PushFate *));
    for (size_t i = 0; i < job->n; i++) {
        fates.fates[i] = mesh_arena_alloc(arena, sizeof(Mesh__PushFate));
        *fates.fates[i] = job->notifications[i].result;
        fates.fates[i]->device = asked->devices[i]->device;
        fates.fates[i]->number = asked->devices[i]->number;
        fates.fates[i]->reason = (char *)job->notifications[i].reason;
    }
    MESH_MSG(answer, PUSH_FATES, push_fates, &fates);
    answer.corr = msg->corr;
    answer.key = msg->key;
    answer.trace = msg->trace;
    mesh_out_put(out, job->from, &answer);
}
