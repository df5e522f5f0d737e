/* The boundary between the store's core and the object store that holds cold history (a directory or an S3 bucket).
 *
 * The core does no I/O. After each turn, its owner collects jobs with store_core_cold_take, runs them on other threads,
 * and returns each one with store_core_cold_done (store/core/core.h). A job owns all of its memory, so it may outlive
 * the core. Every job must be returned, in any order, unless the core has been destroyed. */
#ifndef STORE_COLD_JOB_H
#define STORE_COLD_JOB_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define STORE_COLD_NAME_MAX 63                     /* bytes in the name of a segment or an owner object */
#define STORE_COLD_SEGMENT_MAX (16u * 1024 * 1024) /* bytes in an object */
#define STORE_COLD_LIST_MAX 500000                 /* objects of one slot; a longer listing fails with MESH_TOO_BIG */
#define STORE_COLD_FETCHES_MAX 32                  /* urgent jobs that a leader runs at once */
#define STORE_COLD_FETCH_MS 5000                   /* the core ignores the result of an urgent job after this time */
#define STORE_COLD_JOB_MS 120000                   /* likewise for the other jobs, of which one runs at a time */

/* The `cold.*` settings. All zeros means that there is no cold store. */
typedef struct store_cold_conf {
    bool enabled; /* a directory or a bucket is configured */
    bool bucket;
    bool trial;          /* cluster.trial: the cold store is only read */
    uint32_t location;   /* see mesh_owner_location */
    uint32_t after_days; /* 0 stops the daily offloading */
    uint32_t trash_days, rewrite_days, verify_days;
    bool recall_all;
    size_t segment_min_bytes, cache_bytes;
    /* Fills a block's key, or the value of a claim, with secret random bytes. Called on the core's thread. */
    void (*random)(void *bytes, size_t size);
} store_cold_conf;

typedef enum store_cold_job_op {
    STORE_COLD_GET,    /* appends `size` bytes from `offset` to `data`; fewer or none if the object is too short */
    STORE_COLD_PUT,    /* stores `data` atomically and durably */
    STORE_COLD_LIST,   /* reports every object whose name starts with `name` ("SLOT/"), in any order */
    STORE_COLD_DELETE, /* succeeds also if the object does not exist */
    STORE_COLD_OPS
} store_cold_job_op;

typedef struct store_cold_object {
    char name[STORE_COLD_NAME_MAX + 1]; /* including "SLOT/" */
    uint64_t size;
} store_cold_object;

typedef struct store_cold_job {
    struct store_cold_job *next; /* for the queue of the job's current owner */
    uint64_t id;
    store_cold_job_op op;
    bool urgent;       /* a GET that a client waits for; it must not queue behind the other jobs */
    bool replaces;     /* a PUT of an object that exists, unless the volume of cold.dir has just been unmounted */
    bool keeps_drafts; /* a LIST that must not delete the old files of interrupted PUTs */
    char name[STORE_COLD_NAME_MAX + 1];
    /* If not 0, a LIST has this limit instead of STORE_COLD_LIST_MAX. In a bucket, its timeout then applies to each
     * page, and it continues after the objects that `data` has from a failed attempt. */
    size_t list_max;
    uint64_t offset;
    size_t size;
    mesh_buf data; /* for a LIST, an array of store_cold_object */
    /* The result. MESH_NOT_FOUND means that the store works, but does not have the object of a GET. */
    mesh_err err;
    bool is_transient; /* a bucket has failed, and the same job may succeed later */
    char why[160];     /* explains an error to the operator; may be empty */
} store_cold_job;

store_cold_job *store_cold_job_new(store_cold_job_op op, const char *name);
void store_cold_job_destroy(store_cold_job **job_p);
/* Explains why the job failed. If it succeeded, the caller must have found its data unusable. */
const char *store_cold_job_why(const store_cold_job *job);
/* Adds an object to the result of a LIST. Ignores a name that is too long for a segment. At the limit, sets
 * job->err instead. */
void store_cold_job_add_object(store_cold_job *job, const char *name, uint64_t size);

#endif
