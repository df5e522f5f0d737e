/* Reads and writes the owner objects (mesh/msg/owner.h) of the file store. These functions block, except for the first.
 */
#ifndef EDGE_MEDIA_OWNER_H
#define EDGE_MEDIA_OWNER_H

#include "edge/media/media.h"
#include "edge/media/media_retention.h"
#include "mesh/msg/owner.h"

typedef struct edge_media_owner { /* must not be copied */
    const edge_media *media;
    Mesh__OwnerCheck check;
    char texts[MESH_OWNER_OBJECTS][MESH_OWNER_TEXT_SIZE]; /* those of `check` */
    Mesh__OwnerHistory history;                           /* that of `check` */
    unsigned subdir;                                      /* where the next sample of a directory starts */
} edge_media_owner;

typedef struct edge_media_verdict { /* a copy of an OwnerVerdict */
    uint64_t corr;
    Mesh__OwnerState state;
    uint32_t keep_days; /* the retention period in effect */
    char texts[MESH_OWNER_OBJECTS][MESH_OWNER_TEXT_SIZE];
} edge_media_verdict;

void edge_media_owner_init(edge_media_owner *owner, const edge_media *media, const mesh_conf *conf);
/* Fills in owner->check. Returns true if the store works, but has no claim. */
bool edge_media_owner_read(edge_media_owner *owner);
/* Collects up to `max` references to files, other ones in each call, and returns their number. The caller sets
 * check.found if the stores know one of these messages. This function sets it if no file has a reference. */
size_t edge_media_owner_sample(edge_media_owner *owner, edge_media_use *uses, size_t max);
void edge_media_owner_write(edge_media_owner *owner, const edge_media_verdict *verdict); /* sets check.write_failed */

#endif
