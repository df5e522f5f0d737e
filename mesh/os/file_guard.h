/* Protects an event loop from the disk that holds its config, keys and certificates.
 *
 * Between mesh_file_guard_enter and mesh_file_guard_leave, the thread's mesh_file_read and mesh_file_changed run on a
 * helper thread. If the disk is too slow, a read fails with MESH_IO and ETIMEDOUT, and a change is reported later. */
#ifndef MESH_FILE_GUARD_H
#define MESH_FILE_GUARD_H

#include <stdbool.h>
#include <sys/stat.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define MESH_FILE_GUARD_WAIT_MS 1000 /* half of the time after which peers consider the node dead */
#define MESH_FILE_GUARD_WATCHED 8    /* different paths that one thread may pass to mesh_file_changed (asserted) */

void mesh_file_guard_enter(void); /* calls may be nested */
void mesh_file_guard_leave(void);
void mesh_file_guard_print_stats(const char *node, mesh_buf *out); /* of the calling thread */

/* ---- for mesh/os/file.c; outside a guard, these access the disk directly ---- */

typedef mesh_err mesh_file_guard_reader(const char *path, size_t max, mesh_buf *out);
mesh_err mesh_file_guard_read(mesh_file_guard_reader *reader, const char *path, size_t max, mesh_buf *out);
/* Gets the latest known status of a file, which is all zero if it is missing. Returns false if none is known yet. The
 * status only serves to detect changes: its ctime also advances when a read times out, so that the caller retries. */
bool mesh_file_guard_stat(const char *path, struct stat *st);

#endif
