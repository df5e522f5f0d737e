/* edge/media/media_dir.h: files that messages name, on a disk.
 *
 *   <media.dir>/key              signs references and links; made by the first edge that starts
 *   <media.dir>/clock            how late it is: edge/media/media_clock.h
 *   <media.dir>/3f/<id>          a file, once all of it is on disk; 3f: the end of its id
 *   <media.dir>/3f/<id>.named    messages have named it: edge/media/media_usage.h
 *   <media.dir>/3f/<id>.part-*   an upload that is under way
 *
 * All names are made of ids that were checked, below a directory that is open: no request can reach anything else.
 *
 * What is deleted (edge_media_usage_sweep, a shelf at a time, so that all are looked at every few hours):
 *   files, by the rules of edge/media/media_retention.h, and what is noted with them
 *   an upload that got nothing more for an hour: its edge died
 *
 * Several edges may have one directory, if it is on a file system that they share. Every call but the first may block
 * for as long as the disk takes, so edge/http/http_media.c and edge/media_gc.c make them in threads of libuv's pool.
 * They share no memory but the edge_media_dir, which does not change. */
#ifndef EDGE_MEDIA_DIR_H
#define EDGE_MEDIA_DIR_H

#include <dirent.h>

#include "edge/media/media_ref.h"
#include "mesh/err.h"

#define EDGE_MEDIA_SHELVES 256
#define EDGE_MEDIA_KEY 32                         /* bytes */
#define EDGE_MEDIA_NAME_SIZE (EDGE_MEDIA_ID + 32) /* of a name below the directory: 3f/<id><end> */

typedef struct edge_media_dir {
    int fd;
    uint64_t free_min; /* bytes; an upload that would leave less is refused */
    mesh_ms keep_ms;   /* 0: for ever */
    uint8_t key[EDGE_MEDIA_KEY];
} edge_media_dir;

typedef struct edge_media_part { /* an upload that is under way */
    int fd;                      /* -1: there is none */
    char name[EDGE_MEDIA_NAME_SIZE];
} edge_media_part;

/* Make the directory if there is none, and its key. Errors: MESH_IO, MESH_NO_SPACE; with a log line. */
MESH_MUST mesh_err edge_media_dir_open(const char *path, edge_media_dir *dir);
void edge_media_dir_close(edge_media_dir *dir);

/* Begin a file of so many bytes, for which room is kept. Errors: MESH_NO_SPACE, MESH_IO. */
MESH_MUST mesh_err edge_media_dir_begin(const edge_media_dir *dir, const char *id, uint64_t size,
                                        edge_media_part *part);
/* All bytes are written: sync the file and give it its name. One that is there already stays. Ends part in any case.
 * Errors: MESH_NO_SPACE, MESH_IO. */
MESH_MUST mesh_err edge_media_dir_finish(const edge_media_dir *dir, const char *id, edge_media_part *part);
void edge_media_dir_drop(const edge_media_dir *dir, edge_media_part *part); /* nothing, if there is none */

/* Open a file for reading. Errors: MESH_NOT_FOUND, MESH_IO. */
MESH_MUST mesh_err edge_media_dir_read(const edge_media_dir *dir, const char *id, int *fd, uint64_t *size);

/* For edge/media/media_usage.h. */
#define EDGE_MEDIA_PART ".part-"
#define EDGE_MEDIA_NAMED ".named"
#define EDGE_MEDIA_GONE ".gone"
void edge_media_dir_path(const char *id, const char *end, char name[EDGE_MEDIA_NAME_SIZE]);
/* Append the text to this file, which need not be there, and sync it. Errors: MESH_NO_SPACE, MESH_IO. */
MESH_MUST mesh_err edge_media_dir_append(const edge_media_dir *dir, const char *id, const char *end, const char *text);
/* The names of a shelf; NULL: there are none. */
DIR *edge_media_dir_list(const edge_media_dir *dir, unsigned shelf);

#endif
