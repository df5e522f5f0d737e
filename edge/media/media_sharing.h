/* Tests whether the edges share `media.dir`, for `parley doctor`. Equal signing keys do not prove that, because the
 * directory may have been copied. So each edge writes a random marker to <media.dir>/edges/<node> and reads the markers
 * of the other edges. The disk I/O runs in the libuv thread pool, because a network file system can hang. */
#ifndef EDGE_MEDIA_SHARING_H
#define EDGE_MEDIA_SHARING_H

#include <uv.h>

#include "edge/media/media_dir.h"
#include "mesh/base/buf.h"

typedef struct edge_media_sharing edge_media_sharing;

/* All arguments are borrowed. */
edge_media_sharing *edge_media_sharing_new(uv_loop_t *uv, const edge_media_dir *dir, const char *node);
void edge_media_sharing_destroy(edge_media_sharing **sharing_p); /* waits for a running test */
/* Reports to `parley doctor` (edge/facts.h) whether the edges share `media.dir`, by appending the latest test result to
 * `out` if it is recent. Also starts a new test unless one is running. Does nothing if `sharing` is NULL. */
void edge_media_sharing_report(edge_media_sharing *sharing, mesh_buf *out);

#endif
