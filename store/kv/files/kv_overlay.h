/* Lets LevelDB open a database on read-only storage. LevelDB has no read-only mode: every open takes a lock and writes
 * a new manifest. An overlay is a temporary directory that receives these writes. It has symbolic links to the
 * SSTables, which LevelDB never modifies, and copies of the other files. */
#ifndef STORE_KV_OVERLAY_H
#define STORE_KV_OVERLAY_H

#include "mesh/os/file.h"

/* Returns true if this process cannot write to the directory or to one of its files, or would leave files there
 * that the directory's owner cannot read. */
bool store_kv_overlay_is_needed(const char *path);
/* Creates an overlay for the database in `path` under $TMPDIR or /tmp. Errors: MESH_IO, with the reason in why. */
mesh_err store_kv_overlay_create(const char *path, char overlay[MESH_FILE_PATH], char *why, size_t why_size);
void store_kv_overlay_remove(const char *overlay);

#endif
