/* Decides which scan of a bucket an edge continues next. Does no I/O.
 *
 * The full scan visits every object. It starts once a day, or as soon as the previous one has ended. A large bucket
 * cannot be listed daily, so a second scan runs while the full one is slow. This daily scan visits only the expired and
 * the recent files, which are at the two ends of the listing because a file's ID starts with its time.
 *
 * Each scan has a cursor in the bucket, which names the edge that moved it last. Other edges leave a scan alone while
 * its cursor moves, so two edges run the two scans in parallel. It is harmless if two edges scan the same range. */
#ifndef EDGE_MEDIA_S3_SCHEDULE_H
#define EDGE_MEDIA_S3_SCHEDULE_H

#include "mesh/os/job.h"
#include "mesh/s3/s3_list.h"

#define EDGE_MEDIA_S3_SCHEDULE_FULL_MS (30 * MESH_JOB_DAY_MS) /* the longest full scan that counts as punctual */
#define EDGE_MEDIA_S3_SCHEDULE_SLOW_MS (MESH_JOB_DAY_MS / 2)  /* a full scan of this age starts the daily one */
/* A file is recent for `media.trash_days` and this time, which covers deletions in the first days of its message. */
#define EDGE_MEDIA_S3_SCHEDULE_RECENT_MS (7 * MESH_JOB_DAY_MS)
#define EDGE_MEDIA_S3_SCHEDULE_TAGS 1000

typedef enum edge_media_s3_scan { EDGE_MEDIA_S3_FULL, EDGE_MEDIA_S3_DAILY, EDGE_MEDIA_S3_SCANS } edge_media_s3_scan;

typedef struct edge_media_s3_cursor {
    /* The start of the latest scan. Its milliseconds are the writer's tag, because the object's format, which earlier
     * releases read, has no other room. */
    mesh_ms begun;
    char after[MESH_S3_NAME_SIZE]; /* the last object scanned; empty after a completed scan */
} edge_media_s3_cursor;

typedef struct edge_media_s3_schedule { /* zero-initialize it, and set `tag` */
    unsigned tag;                       /* random, from 1 and below EDGE_MEDIA_S3_SCHEDULE_TAGS */
    bool has_read;
    /* The cursors at the start of this cycle of edge/media_gc.c, and of the previous one. */
    edge_media_s3_cursor latest[EDGE_MEDIA_S3_SCANS], earlier[EDGE_MEDIA_S3_SCANS];
    mesh_job_rounds rounds[EDGE_MEDIA_S3_SCANS];
} edge_media_s3_schedule;

/* Takes the cursors as they are in the bucket now. Returns the scan to continue, whose cursor it prepares for the
 * sweep, or EDGE_MEDIA_S3_SCANS if there is none. */
edge_media_s3_scan edge_media_s3_schedule_next(edge_media_s3_schedule *schedule,
                                               edge_media_s3_cursor cursors[EDGE_MEDIA_S3_SCANS], bool starts_cycle,
                                               mesh_ms wall);

#endif
