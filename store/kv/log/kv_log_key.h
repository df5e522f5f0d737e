/* The key format of Raft log entries: 0, 'L', u64be index. */
#ifndef STORE_KV_LOG_KEY_H
#define STORE_KV_LOG_KEY_H

#include "mesh/base/buf.h"

#define KV_LOG_KEY_SECOND 'L'
#define KV_LOG_KEY_SIZE 10

/* Returns the log index encoded in key, or 0 if key is not a log key. */
static inline uint64_t kv_log_index(mesh_slice key)
{
    return key.size == KV_LOG_KEY_SIZE && key.data[0] == 0 && key.data[1] == KV_LOG_KEY_SECOND
               ? mesh_get_u64be(key.data + 2)
               : 0;
}

static inline void kv_log_key(uint64_t index, uint8_t key[KV_LOG_KEY_SIZE])
{
    key[0] = 0;
    key[1] = KV_LOG_KEY_SECOND;
    mesh_put_u64be(key + 2, index);
}

#endif
