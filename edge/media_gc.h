/* Garbage collection of uploaded files: records which messages reference each file, and deletes unreferenced and
 * expired files.
 *
 * A sweep runs every EDGE_MEDIA_SWEEP_MS, if the cluster owns the file store (mesh/msg/owner.h). What it scans depends
 * on the storage backend:
 * - A directory (edge/media/media_dir.h): one of the 256 subdirectories. A full pass takes about four hours.
 * - An S3 bucket (edge/media/media_s3_gc.h): the next part of the object listing.
 * While that subdirectory or the bucket has more to check, further sweeps follow at the pace of `media.scan_rate`.
 *
 * After a sweep, the edge asks the stores whether the messages that reference the scanned files still exist. Each
 * file's references are checked in batches of EDGE_MEDIA_USES, until the edge finds an existing message or runs out of
 * references. If a query fails, its file waits for the next scan. If an overloaded store sheds it, the scan waits.
 *
 * I/O runs in two jobs on the libuv thread pool. One job only records references, because clients wait for that work.
 * The other job does everything else. */
#ifndef EDGE_MEDIA_GC_H
#define EDGE_MEDIA_GC_H

#include <uv.h>

#include "edge/handler/handle_media.h"
#include "edge/media/media.h"
#include "edge/media_check.h"
#include "mesh/os/io_wait.h"

#define EDGE_MEDIA_SWEEP_MS 60000
#define EDGE_MEDIA_QUERY_MS 10000
#define EDGE_MEDIA_MARKS 64    /* Maximum number of message-to-file references that one job starts or reports. */
#define EDGE_MEDIA_CHECKS 4096 /* maximum number of messages whose existence one sweep checks */
/* The edge sends this many queries at once. The next ones follow the last response, or after EDGE_MEDIA_QUERIES_MS. The
 * last ones of a sweep have EDGE_MEDIA_QUERY_MS. */
#define EDGE_MEDIA_QUERIES 64
#define EDGE_MEDIA_QUERIES_MS 1000
#define EDGE_MEDIA_BACKOFF_MS 1000 /* before queries that a store has shed are sent again */
/* After the next check, the queries continue where they stopped. */
#define EDGE_MEDIA_VERDICT_MS (5 * 60 * 1000) /* the responses delete no file this long after the ownership check */

typedef struct edge_media_gc edge_media_gc;

/* All arguments must outlive the returned object. `check` may be NULL. */
edge_media_gc *edge_media_gc_new(uv_loop_t *uv, const mesh_conf *conf, const edge_media *media, edge_media_check *check,
                                 edge_core *core, mesh_out *out);
void edge_media_gc_destroy(edge_media_gc **gc_p); /* waits for running jobs */
/* Call this once per event loop iteration; gc may be NULL. Returns the next deadline. */
mesh_ms edge_media_gc_turn(edge_media_gc *gc, mesh_time now);
/* Exports the timing of the edge's background jobs (mesh/os/job.h). gc may be NULL. */
void edge_media_gc_print_jobs(const edge_media_gc *gc, const char *node, mesh_ms now, mesh_buf *out);
/* Adds the short jobs to a gauge, which must outlive gc. One of them runs in every cycle, also on an idle edge. Call
 * this before the first turn. */
void edge_media_gc_measure(edge_media_gc *gc, mesh_io_wait *wait);

#endif
