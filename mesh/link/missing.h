/* Prints the metrics that name a node's missing links. Only the dialing end reports a link. It cannot know whether the
 * peer is running, so the reader of the metrics checks that. */
#ifndef MESH_MISSING_H
#define MESH_MISSING_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

#define MESH_MISSING_NAMED_MAX 64 /* further links are only counted */

typedef struct mesh_missing {
    const char *kind; /* "link" or "hints" */
    const char *node;
    mesh_buf *out;
    size_t n; /* starts at 0 */
} mesh_missing;

void mesh_missing_add(mesh_missing *missing, const char *peer, mesh_ms for_ms); /* parley_KIND_missing_seconds */
void mesh_missing_end(const mesh_missing *missing);                             /* parley_KIND_missing_unnamed */

#endif
