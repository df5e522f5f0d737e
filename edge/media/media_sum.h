/* The size and checksums of a file in `media.dir`, and reading the file against them. All functions block.
 *
 * <id>.sum is written after the file has its final name, so it also proves that the upload completed. Its first line is
 * the size, in 20 digits. Each further line is the BLAKE2b hash of one block, in hex, so that a range can be verified
 * without reading the whole file. Its mtime is the time of the last verification.
 *
 * A file from an earlier release has no <id>.sum at first, and later one with only the size. That size may be of a file
 * that was already truncated, so a longer file is valid. A malformed <id>.sum counts as absent. */
#ifndef EDGE_MEDIA_SUM_H
#define EDGE_MEDIA_SUM_H

#include "edge/media/media_dir.h"

#define EDGE_MEDIA_SUM_BLOCK ((uint64_t)1024 * 1024)

typedef enum edge_media_health {
    EDGE_MEDIA_INTACT,
    EDGE_MEDIA_ABSENT,    /* there is no file, and nothing shows that there should be one */
    EDGE_MEDIA_UNCHECKED, /* an error or a deadline has prevented the check */
    /* The remaining values are damage. */
    EDGE_MEDIA_MISSING,
    EDGE_MEDIA_TRUNCATED,
    EDGE_MEDIA_ALTERED,
    EDGE_MEDIA_UNREADABLE
} edge_media_health;

typedef struct edge_media_reader {
    int fd;              /* -1 if the file is not open */
    uint64_t size;       /* of the open file */
    mesh_buf sum;        /* the text of <id>.sum; empty if there is none */
    mesh_ms verified_at; /* wall time */
} edge_media_reader;

/* Completes an upload as edge_media_dir_finish does, and stores its sum. Errors: MESH_NO_SPACE, MESH_IO. */
mesh_err edge_media_sum_finish(const edge_media_dir *dir, const char *id, edge_media_part *part);
/* Stores only the size of a file that has no sum. */
void edge_media_sum_note_size(const edge_media_dir *dir, const char *id, uint64_t size);

/* Opens a file and checks its size. The caller must close the reader, whatever the result. */
edge_media_health edge_media_sum_open(const edge_media_dir *dir, const char *id, edge_media_reader *reader);
bool edge_media_sum_has_hashes(const edge_media_reader *reader);
/* Verifies the block that contains the byte *at of an intact file, and advances *at to the end of that block. Without
 * hashes, advances *at to the end of the file. */
edge_media_health edge_media_sum_verify(const edge_media_reader *reader, uint64_t *at);
void edge_media_sum_close(edge_media_reader *reader);

#endif
