/* Fetches a snapshot from one store (store/replica/transfer.h), and cuts it into the parts of a base. It keeps only one
 * part in memory, and waits until its owner has taken that. Does no I/O. */
#ifndef STORE_BASE_COPY_H
#define STORE_BASE_COPY_H

#include "mesh/base/clock.h"
#include "mesh/msg/out.h"
#include "store/archive/object.h"

typedef struct store_base_copy store_base_copy;

typedef struct store_base_copy_conf {
    const char *cluster; /* borrowed */
    store_archive_run_id run;
    mesh_peer store;
    uint64_t corr;
    uint64_t era;    /* of the archived history */
    uint64_t wanted; /* the lowest acceptable applied index */
    size_t part_bytes;
} store_base_copy_conf;

store_base_copy *store_base_copy_new(const store_base_copy_conf *conf);
/* Also ends the store's session, unless `out` is NULL. */
void store_base_copy_destroy(store_base_copy **copy_p, mesh_out *out);

void store_base_copy_message(store_base_copy *copy, mesh_peer from, const Mesh__Msg *msg); /* ignores other messages */
mesh_ms store_base_copy_turn(store_base_copy *copy, mesh_time now, mesh_out *out); /* returns the next deadline */

const char *store_base_copy_failure(const store_base_copy *copy);  /* NULL unless the copy cannot be completed */
store_archive_object *store_base_copy_take(store_base_copy *copy); /* the next part, or NULL if it is not full yet */
/* Returns the manifest without its time, once all parts are taken; until then NULL. It is borrowed from the copy. */
const Store__ArchiveBase *store_base_copy_manifest(const store_base_copy *copy);
uint64_t store_base_copy_index(const store_base_copy *copy); /* 0 before the first chunk */

#endif
