/* What the files command/archive/mirror*.c share. */
#ifndef CMD_MIRROR_PRIV_H
#define CMD_MIRROR_PRIV_H

#include <sys/stat.h>

#include "command/archive/mirror.h"

#define MIRROR_COLD_SHELVES 16
#define MIRROR_PART_BYTES (2u * 1024 * 1024)
#define MIRROR_PATH 80 /* buffer size for a path below the source directory, such as 3f/ID.named */
#define MIRROR_STEM 35 /* buffer size for SHELF/HASH- */

typedef struct mirror_source { /* a file in the source directory */
    char path[MIRROR_PATH], stem[MIRROR_STEM];
    unsigned subdir;
    struct stat st;
} mirror_source;

unsigned mirror_subdirs(cmd_mirror_kind kind); /* subdirectory i belongs to shelf i modulo the number of shelves */
store_archive_name mirror_shelf_name(cmd_mirror_kind kind, unsigned shelf);
void mirror_stem(cmd_mirror_kind kind, const cmd_storage *storage, unsigned shelf, const char *path,
                 char stem[MIRROR_STEM]);
store_archive_name mirror_part_name(const char *stem, uint64_t size, uint64_t part);
uint64_t mirror_parts(uint64_t size);
mesh_ms mirror_ms(struct timespec time);

/* Calls `visit` for each file of a subdirectory that belongs in the archive, until it returns MESH_IO. Returns the last
 * error. A missing subdirectory is none. */
typedef mesh_err mirror_visit(void *arg, const mirror_source *file);
mesh_err mirror_walk(cmd_mirror_kind kind, const char *root, unsigned subdir, cmd_storage *storage, mirror_visit *visit,
                     void *arg);
/* Copies a file. Its last part is written last. It is no error if the file has been deleted meanwhile. */
mesh_err mirror_copy(const char *root, const mirror_source *file, cmd_storage *storage);

typedef struct mirror_archived { /* the objects of one file in a shelf's listing */
    char stem[MIRROR_STEM];
    const store_cold_object *objects;
    size_t n_objects;
    bool is_complete; /* some version has its last part; `size` is the largest of them */
    uint64_t size;
    uint64_t bytes;  /* of all its objects */
    mesh_ms gone_at; /* wall time; 0 if it is not gone */
} mirror_archived;

/* Reads the file that starts at listing->objects[*at], and advances *at. Returns false at the end. */
bool mirror_next(const cmd_storage_listing *listing, size_t *at, mirror_archived *file);
/* Checks that the listing has all parts of a complete file. Errors: MESH_NOT_FOUND. */
mesh_err mirror_check_parts(const mirror_archived *file, cmd_storage *storage);
/* Calls `visit`, unless it is NULL, for each part of a complete file in order. */
typedef mesh_err mirror_part_visit(void *arg, const Store__ArchiveFile *header, mesh_slice bytes);
mesh_err mirror_read(const mirror_archived *file, cmd_storage *storage, mirror_part_visit *visit, void *arg);

#endif
