/* edge/media_gc.h: marks the files that messages name, and deletes what has to go. In a directory
 * (edge/media/media_dir.h, edge/media/media_usage.h) that is a shelf every EDGE_MEDIA_SWEEP_MS, all 256 in about four
 * hours; in a bucket (edge/media/media_bucket.h) the next names, all in a day.
 *
 * This is done in threads of libuv's pool: one for the marks, for which clients wait, and one for all else. After a
 * shelf was swept, the stores are asked for the messages that use its files, and what they said within
 * EDGE_MEDIA_ASK_MS is noted. If none of them uses a file any more, the next EDGE_MEDIA_USES of it are asked for, until
 * one does or there are no more. */
#ifndef EDGE_MEDIA_GC_H
#define EDGE_MEDIA_GC_H

#include <uv.h>

#include "edge/handler/handle_media.h"
#include "edge/media/media.h"

#define EDGE_MEDIA_SWEEP_MS 60000
#define EDGE_MEDIA_ASK_MS 10000
#define EDGE_MEDIA_MARKS 64  /* at once */
#define EDGE_MEDIA_LOOKS 256 /* uses that are looked for at once: of 360,000 files a day */

typedef struct edge_media_gc edge_media_gc;

/* All are borrowed for the life of the edge_media_gc. */
edge_media_gc *edge_media_gc_new(uv_loop_t *uv, const edge_media *media, edge_core *core, mesh_out *out);
void edge_media_gc_destroy(edge_media_gc **keep_p); /* waits for the thread */
/* Once per turn; keep may be NULL. Returns when it has to be called again. */
mesh_ms edge_media_gc_turn(edge_media_gc *keep, mesh_time now);

#endif
