/* A table of verified blocks, in the order of their verification. */
#include "edge/media/media_verified.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"

typedef struct block_key { /* has no padding */
    char id[EDGE_MEDIA_ID];
    uint64_t index, inode, mtime_ns, ctime_ns;
} block_key;

typedef struct block {
    block_key key;
    mesh_ms until;
} block;

struct edge_media_verified {
    pthread_mutex_t lock; /* protects blocks */
    mesh_table *blocks;
};

edge_media_verified *edge_media_verified_new(void)
{
    edge_media_verified *cache = mesh_alloc(sizeof *cache);
    (void)pthread_mutex_init(&cache->lock, NULL);
    cache->blocks = mesh_table_new(NULL);
    return cache;
}

void edge_media_verified_destroy(edge_media_verified **cache_p)
{
    edge_media_verified *cache = *cache_p;
    if (cache == NULL) {
        return;
    }
    for (block *one; (one = mesh_table_take(cache->blocks)) != NULL;) {
        free(one);
    }
    mesh_table_destroy(&cache->blocks);
    (void)pthread_mutex_destroy(&cache->lock);
    free(cache);
    *cache_p = NULL;
}

static mesh_slice bytes_of(const block_key *key)
{
    return (mesh_slice){ (const uint8_t *)key, sizeof *key };
}

static bool is_remembered(edge_media_verified *cache, const block_key *key, mesh_ms now)
{
    (void)pthread_mutex_lock(&cache->lock);
    const block *one = mesh_table_get(cache->blocks, bytes_of(key));
    const bool is_recent = one != NULL && now < one->until;
    (void)pthread_mutex_unlock(&cache->lock);
    return is_recent;
}

static void remember(edge_media_verified *cache, const block_key *key, mesh_ms now)
{
    block *one = mesh_memdup(&(block){ *key, now + EDGE_MEDIA_VERIFIED_MS }, sizeof *one);
    (void)pthread_mutex_lock(&cache->lock);
    free(mesh_table_remove(cache->blocks, bytes_of(key)));
    if (mesh_table_size(cache->blocks) == EDGE_MEDIA_VERIFIED_MAX) {
        free(mesh_table_take(cache->blocks));
    }
    mesh_table_put(cache->blocks, bytes_of(&one->key), one);
    (void)pthread_mutex_unlock(&cache->lock);
}

static uint64_t nanoseconds(struct timespec time)
{
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

edge_media_health edge_media_verified_check(edge_media_verified *cache, const char *id, const edge_media_reader *reader,
                                            uint64_t *at, mesh_ms now)
{
    struct stat st;
    if (!edge_media_sum_has_hashes(reader) || fstat(reader->fd, &st) != 0) {
        return edge_media_sum_verify(reader, at);
    }
    block_key key = { .index = *at / EDGE_MEDIA_SUM_BLOCK,
                      .inode = st.st_ino,
                      .mtime_ns = nanoseconds(st.st_mtim),
                      .ctime_ns = nanoseconds(st.st_ctim) };
    memcpy(key.id, id, sizeof key.id);
    if (is_remembered(cache, &key, now)) {
        *at = mesh_min((key.index + 1) * EDGE_MEDIA_SUM_BLOCK, reader->size);
        return EDGE_MEDIA_INTACT;
    }
    const edge_media_health health = edge_media_sum_verify(reader, at);
    if (health == EDGE_MEDIA_INTACT) {
        remember(cache, &key, now);
    }
    return health;
}
