/* Tracks the resumable uploads that hold reserved space, in the order of their last progress. */
#include "edge/media/media_reservations.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "edge/media/media_resume.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"

typedef struct reservation {
    char id[EDGE_MEDIA_ID + 1];
    uint64_t offset;
    mesh_ms until;
} reservation;

struct edge_media_reservations {
    uv_loop_t *uv;
    const edge_media_dir *dir;
    mesh_table *by_id;
    uv_work_t work;
    reservation *releasing; /* belongs to the job; NULL if none is running */
};

edge_media_reservations *edge_media_reservations_new(uv_loop_t *uv, const edge_media_dir *dir)
{
    edge_media_reservations *all = mesh_alloc(sizeof *all);
    all->uv = uv;
    all->dir = dir;
    all->by_id = mesh_table_new(NULL);
    all->work.data = all;
    return all;
}

void edge_media_reservations_destroy(edge_media_reservations **reservations_p)
{
    edge_media_reservations *all = *reservations_p;
    if (all == NULL) {
        return;
    }
    while (all->releasing != NULL) {
        uv_run(all->uv, UV_RUN_ONCE);
    }
    for (reservation *one; (one = mesh_table_take(all->by_id)) != NULL;) {
        edge_media_resume_release(all->dir, one->id, one->offset);
        free(one);
    }
    mesh_table_destroy(&all->by_id);
    free(all);
    *reservations_p = NULL;
}

void edge_media_reservations_renew(edge_media_reservations *all, const char *id, uint64_t offset, mesh_ms now)
{
    reservation *one = mesh_table_touch(all->by_id, mesh_table_str(id));
    if (one == NULL) {
        if (mesh_table_size(all->by_id) == EDGE_MEDIA_RESERVATIONS_MAX) {
            return;
        }
        one = mesh_alloc(sizeof *one);
        snprintf(one->id, sizeof one->id, "%s", id);
        mesh_table_put(all->by_id, mesh_table_str(one->id), one);
    }
    one->offset = mesh_max(one->offset, offset); /* an earlier request may still deliver bytes that are stored */
    one->until = now + EDGE_MEDIA_RESERVATIONS_MS;
}

void edge_media_reservations_forget(edge_media_reservations *all, const char *id)
{
    free(mesh_table_remove(all->by_id, mesh_table_str(id)));
}

static void release(uv_work_t *job)
{
    const edge_media_reservations *all = job->data;
    edge_media_resume_release(all->dir, all->releasing->id, all->releasing->offset);
}

static void on_released(uv_work_t *job, int status)
{
    (void)status;
    edge_media_reservations *all = job->data;
    free(all->releasing);
    all->releasing = NULL;
}

mesh_ms edge_media_reservations_tick(edge_media_reservations *all, mesh_ms now)
{
    const reservation *oldest = mesh_table_first(all->by_id);
    if (oldest == NULL || all->releasing != NULL) { /* the end of the job wakes the loop */
        return MESH_NEVER;
    }
    if (now < oldest->until) {
        return oldest->until;
    }
    all->releasing = mesh_table_take(all->by_id);
    int rc = uv_queue_work(all->uv, &all->work, release, on_released);
    assert(rc == 0);
    return MESH_NEVER;
}
