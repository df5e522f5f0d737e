/* Releases the disk space that resumable uploads have reserved (edge/media/media_resume.h), once they have stalled.
 *
 * The space outlasts a request, because a client may send its file in pieces or lose its connection. It must not last
 * as long as the upload, or a request of one byte would occupy the size of a whole file for a day.
 *
 * Each edge tracks only its own requests. An upload that has grown through another edge is that edge's to release. All
 * functions run on the event loop thread, and one job at a time does the I/O in the libuv thread pool. */
#ifndef EDGE_MEDIA_RESERVATIONS_H
#define EDGE_MEDIA_RESERVATIONS_H

#include <uv.h>

#include "edge/media/media_dir.h"

#define EDGE_MEDIA_RESERVATIONS_MS 30000  /* without progress; as long as a stalled PUT keeps its space */
#define EDGE_MEDIA_RESERVATIONS_MAX 16384 /* tracked uploads; the space of further ones waits for the sweep */

typedef struct edge_media_reservations edge_media_reservations;

edge_media_reservations *edge_media_reservations_new(uv_loop_t *uv, const edge_media_dir *dir); /* borrows both */
/* Waits for the job, and releases the space of all tracked uploads. Blocks. */
void edge_media_reservations_destroy(edge_media_reservations **reservations_p);

/* Records that a request has reserved space for an upload, or has written it up to `offset`. */
void edge_media_reservations_renew(edge_media_reservations *reservations, const char *id, uint64_t offset, mesh_ms now);
void edge_media_reservations_forget(edge_media_reservations *reservations, const char *id); /* the file is complete */
/* Starts to release the space of a stalled upload. Returns the next deadline. */
mesh_ms edge_media_reservations_tick(edge_media_reservations *reservations, mesh_ms now);

#endif
