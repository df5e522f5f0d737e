/* Remembers the blocks of files that downloads have recently verified (edge/media/media_sum.h), so that a file with
 * many readers is not hashed for each of them.
 *
 * A block is remembered together with its file's inode and times, so a write to the file or a replacement shows at
 * once. Only damage that bypasses the file system goes unnoticed, for up to EDGE_MEDIA_VERIFIED_MS. Threads can share
 * the cache. */
#ifndef EDGE_MEDIA_VERIFIED_H
#define EDGE_MEDIA_VERIFIED_H

#include "edge/media/media_sum.h"

#define EDGE_MEDIA_VERIFIED_MS ((mesh_ms)5 * 60 * 1000)
#define EDGE_MEDIA_VERIFIED_MAX 8192 /* blocks; a further one replaces the oldest */

typedef struct edge_media_verified edge_media_verified;

edge_media_verified *edge_media_verified_new(void);
void edge_media_verified_destroy(edge_media_verified **cache_p);

/* Like edge_media_sum_verify for the file `id`, but does not read a block that is remembered. Blocks. */
edge_media_health edge_media_verified_check(edge_media_verified *cache, const char *id, const edge_media_reader *reader,
                                            uint64_t *at, mesh_ms now);

#endif
