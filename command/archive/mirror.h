/* Keeps a copy of media.dir or cold.dir in the archive, and restores it. All calls block. Errors are those of
 * command/archive/storage.h; a local file that cannot be read or written is MESH_CLOSED.
 *
 * The source's subdirectories map to a fixed set of directories in the archive, the shelves:
 *   media-3f/HASH-SIZE-PART    a part of a file. HASH is a keyed hash of its path, and SIZE is in hex.
 *   media-3f/HASH-gone-TIME    the file has left its directory
 * Files never change, except that the metadata of an upload grows. Each size is a version, and the largest one counts.
 */
#ifndef CMD_MIRROR_H
#define CMD_MIRROR_H

#include "command/archive/storage.h"
#include "mesh/base/clock.h"

#define CMD_MIRROR_LAG_MS                                                                                              \
    120000 /* ArchiveOwner.files_ms can be this far behind the log although no file is missing                         \
            */

typedef enum cmd_mirror_kind { CMD_MIRROR_MEDIA, CMD_MIRROR_COLD, CMD_MIRROR_KINDS } cmd_mirror_kind;

const char *cmd_mirror_name(cmd_mirror_kind kind); /* media or cold, which is also its directory in a backup */
unsigned cmd_mirror_shelves(cmd_mirror_kind kind);

/* ---- copying new files ---- */

typedef struct cmd_mirror cmd_mirror;

/* The files that were written before since_wall are known to be archived. `root` is copied. */
cmd_mirror *cmd_mirror_new(cmd_mirror_kind kind, const char *root, mesh_ms since_wall);
void cmd_mirror_destroy(cmd_mirror **mirror_p);
/* Copies what has changed since the last successful call. It reads only the subdirectories that have changed. A file
 * that cannot be read does not stop the others. */
mesh_err cmd_mirror_update(cmd_mirror *mirror, cmd_storage *storage, const atomic_bool *stop);

/* ---- comparing a whole shelf ---- */

typedef struct cmd_mirror_review {
    cmd_mirror_kind kind;
    const char *root; /* NULL if this host lacks the directory */
    /* Files whose hash is `phase` modulo `one_in` are read back. With 1, all are. */
    unsigned one_in, phase;
    bool repairs;          /* copies missing and damaged files again, instead of reporting them */
    mesh_ms archived_wall; /* without `repairs`, a later file is not reported as missing */
    mesh_ms settled_wall;  /* likewise for an upload of which only the sum is archived */
    bool owns_source;      /* absence proves that a file was deleted. Needs `repairs`. */
    mesh_ms now_wall;
    mesh_ms expire_wall; /* with owns_source, a file that has been gone since before this time is deleted */
    void (*damaged)(void *arg, const char *what);
    void *arg;
    uint64_t files, bytes; /* the review adds what the archive has */
} cmd_mirror_review;

mesh_err cmd_mirror_review_shelf(cmd_mirror_review *review, cmd_storage *storage, unsigned shelf);

/* Checks that the archive has a segment of cold.dir. *index_p caches the listings, and is NULL at first. Errors:
 * MESH_IO; MESH_NOT_FOUND, but only once for each segment. */
typedef struct cmd_mirror_index cmd_mirror_index;
mesh_err cmd_mirror_find_segment(cmd_mirror_index **index_p, cmd_storage *storage, const char *segment);
void cmd_mirror_index_destroy(cmd_mirror_index **index_p);

/* ---- restoring ---- */

typedef struct cmd_mirror_restore {
    cmd_mirror_kind kind;
    const char *dir;    /* receives media/ or cold/ */
    mesh_ms until_wall; /* files that were gone by then are left out */
    /* Called for each file with its path below `dir` and its digest (command/backup/contents.h), and for each file that
     * is left out because it is damaged. */
    bool (*restored)(void *arg, const char *path, const char *digest);
    void (*damaged)(void *arg, const char *what);
    void *arg;
} cmd_mirror_restore;

/* Keeps the intact files that an interrupted call has written. */
mesh_err cmd_mirror_restore_shelf(const cmd_mirror_restore *restore, cmd_storage *storage, unsigned shelf);

#endif
