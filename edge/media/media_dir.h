/* File storage in a directory. The layout is:
 *
 *   <media.dir>/key              signs references and URLs; created by the first edge that starts
 *   <media.dir>/clock            the retention clock (edge/media/media_clock.h)
 *   <media.dir>/parley.owner*    the owner objects (edge/media/media_owner.h)
 *   <media.dir>/edges/<node>     written for `parley doctor` (edge/media/media_sharing.h)
 *   <media.dir>/damaged/<id>     records a missing or damaged file (edge/media/media_damage.h)
 *   <media.dir>/3f/<id>          a complete file; 3f is the last two digits of its ID
 *   <media.dir>/3f/<id>.sum      its size and checksums (edge/media/media_sum.h)
 *   <media.dir>/3f/<id>.named    the messages that reference it (edge/media/media_usage.h)
 *   <media.dir>/3f/<id>.part-*   an upload in progress, or an unfinished resumable one (edge/media/media_resume.h)
 *
 * There are 256 subdirectories. All paths are built from validated IDs, relative to an open directory descriptor, so a
 * request cannot reach any other file.
 *
 * edge_media_usage_sweep scans one subdirectory at a time and covers all of them every few hours. It deletes files and
 * their metadata by the rules of edge/media/media_retention.h. It also deletes partial uploads that have been idle for
 * an hour, which a crashed edge leaves behind, and resumable uploads that have expired. A resumable upload that has
 * been idle for an hour loses its reserved space.
 *
 * Several edges can use one directory on a shared file system. The functions below block on disk I/O, so after startup
 * they are called from the libuv thread pool. The threads share only the edge_media_dir, which is immutable. */
#ifndef EDGE_MEDIA_DIR_H
#define EDGE_MEDIA_DIR_H

#include <dirent.h>

#include "edge/media/media_ref.h"
#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define EDGE_MEDIA_SUBDIRS 256
#define EDGE_MEDIA_KEY 32                         /* size of the signing key in bytes */
#define EDGE_MEDIA_NAME_SIZE (EDGE_MEDIA_ID + 32) /* buffer size for a relative path: 3f/<id><suffix> */

typedef struct edge_media_dir {
    int fd;
    uint64_t free_min; /* minimum free bytes; an upload that would leave less is rejected */
    mesh_ms keep_ms;   /* retention period; 0 means unlimited */
    mesh_ms trash_ms;  /* how long a file is kept after its last message */
    bool is_trial;     /* cluster.trial: checks leave no trace in the directory */
    uint8_t key[EDGE_MEDIA_KEY];
} edge_media_dir;

typedef struct edge_media_part { /* temporary file of an upload in progress */
    int fd;                      /* -1 if there is none */
    char name[EDGE_MEDIA_NAME_SIZE];
    mesh_slice sum; /* borrowed; what edge_media_dir_finish stores as <id>.sum, if anything */
    uint64_t size;  /* of the complete file; set only for a resumable upload */
    bool is_kept;   /* the functions below close the file, but do not delete it */
} edge_media_part;

/* Opens the directory. If necessary, creates the directory and the key file that signs file references and URLs.
 * Errors, all logged: MESH_IO, MESH_NO_SPACE. */
mesh_err edge_media_dir_open(const char *path, edge_media_dir *dir);
void edge_media_dir_close(edge_media_dir *dir);

/* Creates the temporary file of an upload and reserves `size` bytes for it. Errors: MESH_NO_SPACE, MESH_IO. */
mesh_err edge_media_dir_begin(const edge_media_dir *dir, const char *id, uint64_t size, edge_media_part *part);
/* Syncs a completed upload and gives it its final name. An existing file is never replaced. Always closes `part`.
 * Deletes an unfinished resumable upload of the same file. Errors: MESH_NO_SPACE, MESH_IO. */
MESH_MUST mesh_err edge_media_dir_finish(const edge_media_dir *dir, const char *id, edge_media_part *part);
void edge_media_dir_drop(const edge_media_dir *dir, edge_media_part *part); /* deletes the temporary file, if any */

/* Returns MESH_OK if the file's upload was completed, even if only its sum is left. Errors: MESH_NOT_FOUND, MESH_IO. */
mesh_err edge_media_dir_find(const edge_media_dir *dir, const char *id);
/* Opens a file for reading. Errors: MESH_NOT_FOUND, MESH_IO. */
mesh_err edge_media_dir_read(const edge_media_dir *dir, const char *id, int *fd, uint64_t *size);

/* Appends up to `max` bytes of a file at the top of the directory. Errors: MESH_NOT_FOUND, MESH_IO. */
mesh_err edge_media_dir_get(const edge_media_dir *dir, const char *name, size_t max, mesh_buf *bytes);
/* Replaces such a file atomically and durably. Errors: MESH_NO_SPACE, MESH_IO. */
mesh_err edge_media_dir_put(const edge_media_dir *dir, const char *name, const char *text);

/* Helpers for the other modules that work in the directory. */
#define EDGE_MEDIA_SUM ".sum"
#define EDGE_MEDIA_PART ".part-"
#define EDGE_MEDIA_RESUMABLE EDGE_MEDIA_PART "resumable"
#define EDGE_MEDIA_NAMED ".named"
#define EDGE_MEDIA_GONE ".gone"
void edge_media_dir_path(const char *id, const char *end, char name[EDGE_MEDIA_NAME_SIZE]);
/* Opens a file for writing, and creates it and its subdirectory if necessary. Returns -1 and sets errno on failure. */
int edge_media_dir_create(const edge_media_dir *dir, const char *name, int flags);
bool edge_media_dir_has_space(const edge_media_dir *dir, uint64_t size); /* for `size` more bytes, above free_min */
/* Reserves space for a file to grow to `size` bytes, of which `missing` are not allocated yet. The size of the file
 * stays the same. On a file system that cannot reserve space, only checks for it. Returns false if there is too little;
 * a part of it may then be reserved. */
bool edge_media_dir_reserve(const edge_media_dir *dir, int fd, uint64_t size, uint64_t missing);
/* Syncs the subdirectory of a file. Errors: MESH_NOT_FOUND, MESH_NO_SPACE, MESH_IO. */
MESH_MUST mesh_err edge_media_dir_sync(const edge_media_dir *dir, const char *id);
/* Appends text to the file <id><end>, creating it if necessary, and syncs it. Errors: MESH_NO_SPACE, MESH_IO. */
mesh_err edge_media_dir_append(const edge_media_dir *dir, const char *id, const char *end, const char *text);
/* Opens a subdirectory for listing. Returns NULL if it does not exist or cannot be opened. */
DIR *edge_media_dir_list(const edge_media_dir *dir, unsigned subdir);
/* Returns true, and sets `id`, if this entry of the open subdirectory stands for a completed upload. That is the file
 * itself, or its sum if the file is missing. */
bool edge_media_dir_is_upload(int subdir, const char *name, char id[EDGE_MEDIA_ID + 1]);

/* Tracks the subdirectories in which a periodic job has left work undone. Zero-initialize it. Does no I/O. */
typedef struct edge_media_dir_backlog {
    mesh_ms since[EDGE_MEDIA_SUBDIRS]; /* monotonic time of the first incomplete visit in a row, or 0 */
} edge_media_dir_backlog;

void edge_media_dir_note_visit(edge_media_dir_backlog *backlog, unsigned subdir, bool is_complete, mesh_ms now);
mesh_ms edge_media_dir_backlog_ms(const edge_media_dir_backlog *backlog, mesh_ms now); /* the age of the oldest */

#endif
