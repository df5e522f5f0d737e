/* Makes the restored chats repeat their thread notices, and the restored users accept them. */
#include "store/recovery/restore_threads.h"

#include <string.h>

#include "store.pb-c.h"
#include "store/kv/scan.h"

typedef struct repairer {
    const mesh_ring *ring;
    restore_shard *shard;
    size_t at;
    restore_notice_fn *queue;
    void *ctx;
    mesh_arena *arena; /* scratch memory for one row */
} repairer;

/* `owner` is the first ID in the key. */
typedef void row_fn(repairer *m, const store_key *key, const char *owner, ProtobufCMessage *row);

static bool is_here(const repairer *m, const char *id)
{
    return mesh_ring_shard_of(m->ring, id) == m->at;
}

static void queue_check(repairer *m, const char *chat, const char *user, uint64_t thread)
{
    Mesh__ThreadRequest request = MESH__THREAD_REQUEST__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    request.thread = thread;
    marks.to = (char *)(uintptr_t)chat;
    marks.user = (char *)(uintptr_t)user;
    marks.thread_request = &request;
    m->queue(m->ctx, &marks);
}

/* The row's version may be from after the chat's backup, and would then outrank the chat's answer. */
static void on_followed(repairer *m, const store_key *key, const char *user, ProtobufCMessage *row)
{
    Mesh__ThreadState *state = (Mesh__ThreadState *)row;
    if (!is_here(m, state->chat)) {
        state->version = 1;
        restore_put_row(m->shard, key, state);
        queue_check(m, state->chat, user, state->thread);
    }
}

static void on_floor(repairer *m, const store_key *key, const char *user, ProtobufCMessage *row)
{
    (void)user;
    (void)row;
    store_kv_batch_delete(m->shard->extra, store_key_slice(key));
}

static void on_followers(repairer *m, const store_key *key, const char *chat, ProtobufCMessage *row)
{
    const Store__FollowersRow *thread = (const Store__FollowersRow *)row;
    for (size_t i = 0; i < thread->n_followers; i++) {
        if (!is_here(m, thread->followers[i]->user)) {
            queue_check(m, chat, thread->followers[i]->user, store_key_number(store_key_slice(key)));
        }
    }
}

static mesh_err each_row(repairer *m, char table, const ProtobufCMessageDescriptor *desc, row_fn *fn)
{
    mesh_err err = MESH_OK;
    store_scan scan = store_scan_table(m->shard->kv, table);
    while (store_scan_next(&scan) && err == MESH_OK) {
        store_key key;
        store_key_from(&key, scan.key);
        mesh_arena_reset(m->arena);
        ProtobufCMessage *row = store_scan_unpack(&scan, desc, m->arena);
        const char *owner = (const char *)key.data + STORE_KEY_SLOT;
        if (row == NULL || key.size <= STORE_KEY_SLOT || memchr(owner, '\0', key.size - STORE_KEY_SLOT) == NULL) {
            err = MESH_CORRUPT;
        } else if (is_here(m, owner)) { /* skip leftover rows of a slot that has moved away */
            fn(m, &key, owner, row);
        }
    }
    return store_scan_close(&scan, err);
}

mesh_err restore_threads_repair(const mesh_ring *ring, restore_shard *shards, size_t at, restore_notice_fn *queue,
                                void *ctx)
{
    repairer m = { ring, &shards[at], at, queue, ctx, mesh_arena_new() };
    mesh_err err = each_row(&m, STORE_TABLE_FOLLOWED, &mesh__thread_state__descriptor, on_followed);
    err = err == MESH_OK ? each_row(&m, STORE_TABLE_THREAD_FLOOR, &store__thread_floor_row__descriptor, on_floor) : err;
    err = err == MESH_OK ? each_row(&m, STORE_TABLE_FOLLOWERS, &store__followers_row__descriptor, on_followers) : err;
    mesh_arena_destroy(&m.arena);
    return err;
}
