/* Allocates jobs and builds their results. */
#include "store/cold/job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

store_cold_job *store_cold_job_new(store_cold_job_op op, const char *name)
{
    store_cold_job *job = mesh_alloc(sizeof *job);
    job->op = op;
    snprintf(job->name, sizeof job->name, "%s", name);
    return job;
}

void store_cold_job_destroy(store_cold_job **job_p)
{
    if (*job_p != NULL) {
        mesh_buf_fini(&(*job_p)->data);
        free(*job_p);
        *job_p = NULL;
    }
}

const char *store_cold_job_why(const store_cold_job *job)
{
    if (job->err == MESH_OK) {
        return "the cold store returned other bytes than were written";
    }
    return job->why[0] != '\0' ? job->why : mesh_err_name(job->err);
}

void store_cold_job_add_object(store_cold_job *job, const char *name, uint64_t size)
{
    store_cold_object object = { .size = size };
    if (job->data.size / sizeof object == (job->list_max != 0 ? job->list_max : STORE_COLD_LIST_MAX)) {
        job->err = MESH_TOO_BIG;
    } else if (strlen(name) < sizeof object.name) {
        memcpy(object.name, name, strlen(name));
        mesh_buf_put(&job->data, &object, sizeof object);
    }
}
