/* Garbage collection for an S3-compatible bucket, with the same retention rules as for a directory
 * (edge/media/media_retention.h).
 *
 * A *tracked* file has the character EDGE_MEDIA_CLEANED in its ID. For each message that references such a file, the
 * edge writes a marker to the bucket. Danger: a tracked file without a marker counts as never attached, so a message
 * must fail if its marker cannot be written. An edge therefore issues such IDs only after it has written a test object
 * (edge/media/media_multipart.h).
 *
 * Only tracked files and their markers are deleted, also by `media.keep_days`. Any other name of 32 hex digits may
 * belong to another application. Such a file cannot be tracked later either, because its forwards have no markers.
 *
 * A file's metadata is stored in the names of empty objects (edge/media/media_s3_list.h). The cursors of the scans
 * (edge/media/media_s3_schedule.h) are also stored in the bucket, so a restart loses no progress. Immediately before
 * deleting an unreferenced file, the edge lists that file's objects again.
 *
 * Functions that access the bucket are blocking. edge/media_gc.c calls them from two threads: one for the markers and
 * one for the rest. */
#ifndef EDGE_MEDIA_S3_GC_H
#define EDGE_MEDIA_S3_GC_H

#include "edge/media/media_s3_schedule.h"
#include "edge/media/media_usage.h"
#include "mesh/s3/s3_call.h"

/* Approximate maximum number of objects that one sweep lists. The last file's objects still fit in the eighth page. */
#define EDGE_MEDIA_S3_GC_OBJECTS 7900
/* maximum pages that one listing fetches; a longer listing counts as failed */
#define EDGE_MEDIA_S3_GC_PAGES 1000

typedef struct edge_media_s3_gc edge_media_s3_gc;

/* Creates the garbage collector for a bucket. It copies s3. keep_ms is the retention period, or 0 for unlimited.
 * trash_ms is how long a file is kept after its last message. */
edge_media_s3_gc *edge_media_s3_gc_new(const mesh_s3 *s3, mesh_ms keep_ms, mesh_ms trash_ms);
void edge_media_s3_gc_destroy(edge_media_s3_gc **bucket_p);
/* Replaces the credentials with a copy of s3. Safe to call while the other threads send requests. */
void edge_media_s3_gc_set_credentials(edge_media_s3_gc *bucket, const mesh_s3 *s3);
void edge_media_s3_gc_set_keep_ms(edge_media_s3_gc *bucket, mesh_ms keep_ms); /* only between sweeps */
void edge_media_s3_gc_abort(edge_media_s3_gc *bucket);                        /* aborts current and future requests */

/* Starts to record a message-to-file reference by creating a marker object in the bucket. The caller must collect every
 * result with edge_media_s3_gc_await_marks, also after edge_media_s3_gc_abort. */
void edge_media_s3_gc_start_mark(edge_media_s3_gc *bucket, const edge_media_use *use);
/* Runs the started writes until one ends, or another thread calls edge_media_s3_gc_wake_marks. Returns up to `max`
 * references whose writes have ended, and sets errs[i] to MESH_OK or MESH_IO for each. */
size_t edge_media_s3_gc_await_marks(edge_media_s3_gc *bucket, edge_media_use *uses, mesh_err *errs, size_t max);
void edge_media_s3_gc_wake_marks(edge_media_s3_gc *bucket);
/* Reads the next batch of the messages that reference a file, starting after the reference `last`. Sets
 * file->is_unreadable if the request to the bucket fails. */
void edge_media_s3_gc_read(edge_media_s3_gc *bucket, const edge_media_use *last, edge_media_metadata *file);
typedef void edge_media_s3_gc_inspector(edge_media_s3_gc *bucket, const edge_media_metadata *file); /* a listed file */

typedef struct edge_media_s3_sweep {
    mesh_ms wall;
    bool starts_cycle;
    edge_media_s3_gc_inspector *inspect; /* may be NULL */
    edge_media_use *uses;                /* receives up to `max` message-to-file references */
    size_t max;
    /* The result; zero-initialize it. */
    size_t n_uses, n_deleted;
    bool has_scanned; /* false if no scan had work for this edge */
    long status;      /* HTTP status of the last failed request, or 200 if none failed */
    mesh_ms round_ms[EDGE_MEDIA_S3_SCANS];
} edge_media_s3_sweep;

/* Continues a scan of the bucket. The caller then asks the stores whether the messages in `uses` still exist. If the
 * references read for one file do not all fit, that file is left for the next sweep. */
void edge_media_s3_gc_sweep(edge_media_s3_gc *bucket, edge_media_s3_sweep *sweep);
/* Records the result of checking a file from the last sweep. `is_used` is true if any message still references the
 * file. If the file has been unused for trash_ms, deletes it and returns true. */
bool edge_media_s3_gc_settle(edge_media_s3_gc *bucket, const char *id, bool is_used, mesh_ms wall);

/* These are for edge/media/media_s3_damage.h, and return false if a request fails. */
mesh_ms edge_media_s3_gc_keep_ms(const edge_media_s3_gc *bucket);
/* Calls `visit` for each object whose name starts with `prefix`, until it returns false. */
bool edge_media_s3_gc_list(edge_media_s3_gc *bucket, const char *prefix,
                           bool (*visit)(void *arg, const char *name, uint64_t size), void *arg);
/* Lists the objects of one file. file->id stays empty if there are none. */
bool edge_media_s3_gc_list_file(edge_media_s3_gc *bucket, const char *id, edge_media_metadata *file);
bool edge_media_s3_gc_drop(edge_media_s3_gc *bucket, const char *name);
/* Deletes the objects whose names start with the file ID `id` plus `note`. For example, ".gone." selects one kind of
 * metadata object. An empty `note` deletes the file itself and then all of its metadata objects. */
bool edge_media_s3_gc_drop_all(edge_media_s3_gc *bucket, const char *id, const char *note);

/* Signs and sends one request, without logging a failure. For edge/media/media_s3_test.h. */
void edge_media_s3_gc_call(edge_media_s3_gc *bucket, mesh_s3_call *call, mesh_s3_request request);

/* These three are for edge/media/media_owner.h. Errors: MESH_NOT_FOUND, MESH_IO (logged). */
mesh_err edge_media_s3_gc_get(edge_media_s3_gc *bucket, const char *name, mesh_buf *bytes);
bool edge_media_s3_gc_put(edge_media_s3_gc *bucket, const char *name, const char *text);
/* Lists the next part of the bucket, and adds its references to `uses` until *n is `max`. If that part has none, tries
 * the newest files. Returns false if the whole bucket has been listed without finding one. */
bool edge_media_s3_gc_sample(edge_media_s3_gc *bucket, edge_media_use *uses, size_t max, size_t *n);

#endif
