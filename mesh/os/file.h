/* File helpers. Reads small files whole and writes them atomically: after a crash, a file has either all of its new
 * content or all of its old content.
 *
 * Errors of every function: MESH_NOT_FOUND if the file or directory does not exist; MESH_NO_SPACE if the disk or quota
 * is full; MESH_IO otherwise. After an error, errno holds the reason. */
#ifndef MESH_FILE_H
#define MESH_FILE_H

#include <stdbool.h>
#include <sys/stat.h>
#include <time.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define MESH_FILE_PATH 4096 /* maximum bytes of a path, including the NUL; longer paths return MESH_IO */

mesh_err mesh_file_error(void); /* maps the current errno to an error; never MESH_OK */

/* Appends the whole file to out. Returns MESH_TOO_BIG if the file exceeds max bytes, or one of the errors above. On
 * error, out is unchanged. */
mesh_err mesh_file_read(const char *path, size_t max, mesh_buf *out);
/* Appends the bytes from `offset` to the end of the file. On error, out is unchanged. */
mesh_err mesh_file_read_from(const char *path, uint64_t offset, mesh_buf *out);
/* Copies a file of any size to `to`, which must not exist, and syncs it. On error, a partial copy may remain. */
mesh_err mesh_file_copy(const char *from, const char *to, unsigned mode);
/* Atomically creates or replaces the file at path with these bytes and this mode. The data is written to `<path>.new`,
 * synced and renamed. On error, the old file remains. */
MESH_MUST mesh_err mesh_file_write(const char *path, unsigned mode, mesh_slice bytes);
/* Renames a file and syncs the directory of `to`, so that the new name survives a crash. */
MESH_MUST mesh_err mesh_file_rename(const char *from, const char *to);
MESH_MUST mesh_err mesh_file_sync(const char *path); /* fsync of a file or directory */
/* Creates the directory and any missing parents with mode 0700. Existing directories are unchanged. */
mesh_err mesh_file_make_dirs(const char *path);
MESH_MUST mesh_err mesh_file_sync_parent(const char *path); /* syncs the directory that contains path */
typedef struct mesh_file_stamp {                            /* all zero if the file does not exist */
    dev_t device;
    ino_t inode;
    off_t size;
    struct timespec changed; /* ctime, which also changes with the mode or owner */
} mesh_file_stamp;

/* Returns true if the file at path was replaced or modified since *stamp was taken, and updates *stamp. */
bool mesh_file_changed(const char *path, mesh_file_stamp *stamp);
/* Returns true if every account on this host can access the file or directory: it has a permission bit set for
 * "others", and they can traverse all of its parent directories. Stores the file's permission bits in *mode. */
bool mesh_file_is_world_accessible(const char *path, unsigned *mode);
/* Returns true if a file is private enough for a secret key: only its owner and a group of this process have access.
 * The group may write only to this user's own file. Kubernetes gives Secrets and data volumes such modes (fsGroup). */
bool mesh_file_is_private(const struct stat *st);

#endif
