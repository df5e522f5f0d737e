/* edge/media/media_bucket.h: deletes from a bucket of S3-compatible storage what edge/media/media_dir.h deletes from a
 * disk, by the same rules and times. `media.s3_clean` is for buckets with files of before, and keys that may only read
 * and write: without it nothing is deleted, and nothing is asked of the storage but what is below for files that have
 * been cleaned.
 *
 * What is noted with a file is in names of empty objects (edge/media/media_s3_list.h). A file whose id has no
 * EDGE_MEDIA_CLEANED was uploaded without all this: it goes only by `media.keep_days`.
 *
 * All names are looked at once a day. How far that has come is in the bucket, too (EDGE_MEDIA_BUCKET_PLACE), so edges
 * share the work and a restart loses none. When two do the same part at the same moment, the second finds nothing to
 * do. Nothing is deleted on the word of a long list: the file is listed once more by itself, directly before.
 *
 * Everything but new, give_up and destroy waits for the storage, so edge/media_gc.c calls it in its two threads: one
 * only marks, the other does all else. */
#ifndef EDGE_MEDIA_BUCKET_H
#define EDGE_MEDIA_BUCKET_H

#include "edge/media/media_s3_presign.h"
#include "edge/media/media_usage.h"

#define EDGE_MEDIA_BUCKET_PLACE "parley.sweep"
#define EDGE_MEDIA_BUCKET_PAGES 8 /* lists in one sweep: 11 million names a day */

typedef struct edge_media_bucket edge_media_bucket;

/* s3: borrowed for the bucket's life. keep_ms: 0 is for ever. */
edge_media_bucket *edge_media_bucket_new(const edge_media_s3 *s3, bool is_cleaned, mesh_ms keep_ms);
void edge_media_bucket_destroy(edge_media_bucket **bucket_p);
void edge_media_bucket_give_up(edge_media_bucket *bucket); /* from now on nothing waits for the storage */
bool edge_media_bucket_is_cleaned(const edge_media_bucket *bucket);

/* Note these. errs: for each. Errors: MESH_IO. */
void edge_media_bucket_mark(edge_media_bucket *bucket, const edge_media_named *named, size_t n, mesh_err *errs);
/* The next uses of the file behind this one. If the storage does not say, they are unclear. */
void edge_media_bucket_read(edge_media_bucket *bucket, const edge_media_use *last, edge_media_facts *file);
/* Go on where the last sweep ended, until there are up to max uses to look for, the first of a file or none. Returns
 * how many. deleted: the number of files that went. status: what the storage said when it refused; else 200. */
size_t edge_media_bucket_sweep(edge_media_bucket *bucket, mesh_ms wall, edge_media_use *uses, size_t max,
                               size_t *deleted, long *status);
/* As edge_media_usage_settle, for a file of the last sweep. */
bool edge_media_bucket_settle(edge_media_bucket *bucket, const char *id, bool is_used, mesh_ms wall);

#endif
