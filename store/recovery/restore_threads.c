/* Makes the chats repeat their thread notices, and restored users accept them. */
#include "store/recovery/restore_threads.h"

#include <string.h>

#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/notice/notice.h"
#include "store/kv/scan.h"

typedef struct repairer {
    const mesh_ring *ring; /* NULL for a salvage, whose ring may be outdated */
    restore_shard *shard;
    size_t at;
    mesh_arena *arena; /* scratch memory for one row */
    /* The requests that are not in an outbox row yet. */
    mesh_arena *check_arena;
    Mesh__Marks *checks[STORE_NOTICES_PER_ITEM];
    size_t n_checks;
} repairer;

/* `owner` is the first ID in the key. */
typedef void row_fn(repairer *m, const store_key *key, const char *owner, ProtobufCMessage *row);

static bool may_be_here(const repairer *m, const char *id)
{
    return m->ring == NULL || mesh_ring_shard_of(m->ring, id) == m->at;
}

static bool may_be_elsewhere(const repairer *m, const char *id)
{
    return m->ring == NULL || mesh_ring_shard_of(m->ring, id) != m->at;
}

static void flush_checks(repairer *m)
{
    if (m->n_checks == 0) {
        return;
    }
    Mesh__Entry envelope = MESH__ENTRY__INIT;
    envelope.chat = m->checks[0]->to;
    envelope.marks = m->checks;
    envelope.n_marks = m->n_checks;
    mesh_buf packed = { 0 };
    mesh_wire_pack(&envelope, &packed);
    Store__OutboxItem item = STORE__OUTBOX_ITEM__INIT, *items[] = { &item };
    item.marks = (ProtobufCBinaryData){ packed.size, packed.data };
    Store__OutboxRow row = STORE__OUTBOX_ROW__INIT;
    row.items = items;
    row.n_items = 1;
    store_key key;
    store_key_outbox(&key, ++m->shard->index);
    restore_put_row(m->shard, &key, &row);
    mesh_buf_fini(&packed);
    mesh_arena_reset(m->check_arena);
    m->n_checks = 0;
}

static void queue_check(repairer *m, const char *chat, const char *user, uint64_t thread)
{
    Mesh__Marks *marks = m->checks[m->n_checks++] = mesh_arena_alloc(m->check_arena, sizeof *marks);
    mesh__marks__init(marks);
    marks->to = mesh_arena_strdup(m->check_arena, chat);
    marks->user = mesh_arena_strdup(m->check_arena, user);
    marks->thread_request = mesh_arena_alloc(m->check_arena, sizeof *marks->thread_request);
    mesh__thread_request__init(marks->thread_request);
    marks->thread_request->thread = thread;
    if (m->n_checks == STORE_NOTICES_PER_ITEM) {
        flush_checks(m);
    }
}

static void on_followed(repairer *m, const store_key *key, const char *user, ProtobufCMessage *row)
{
    Mesh__ThreadState *state = (Mesh__ThreadState *)row;
    if (!may_be_elsewhere(m, state->chat)) {
        return;
    }
    queue_check(m, state->chat, user, state->thread);
    if (m->ring != NULL) { /* the version may be from after the chat's backup, and would then outrank the answer */
        state->version = 1;
        restore_put_row(m->shard, key, state);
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
        if (may_be_elsewhere(m, thread->followers[i]->user)) {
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
        ProtobufCMessage *row = store_row_unpack(scan.value, desc, m->arena);
        const char *owner = (const char *)key.data + STORE_KEY_SLOT;
        if (row == NULL || key.size <= STORE_KEY_SLOT || memchr(owner, '\0', key.size - STORE_KEY_SLOT) == NULL) {
            err = restore_pass_bad_row(m->shard, MESH_CORRUPT);
        } else if (may_be_here(m, owner)) { /* skip leftover rows of a slot that has moved away */
            fn(m, &key, owner, row);
        }
    }
    return store_scan_close(&scan, err);
}

static mesh_err repair(const mesh_ring *ring, restore_shard *shard, size_t at)
{
    repairer m = { .ring = ring, .shard = shard, .at = at, .arena = mesh_arena_new(), .check_arena = mesh_arena_new() };
    mesh_err err = each_row(&m, STORE_TABLE_FOLLOWED, &mesh__thread_state__descriptor, on_followed);
    if (err == MESH_OK && ring != NULL) {
        err = each_row(&m, STORE_TABLE_THREAD_FLOOR, &store__thread_floor_row__descriptor, on_floor);
    }
    err = err == MESH_OK ? each_row(&m, STORE_TABLE_FOLLOWERS, &store__followers_row__descriptor, on_followers) : err;
    flush_checks(&m);
    mesh_arena_destroy(&m.arena);
    mesh_arena_destroy(&m.check_arena);
    return err;
}

mesh_err restore_threads_repair(const mesh_ring *ring, restore_shard *shards, size_t at)
{
    return repair(ring, &shards[at], at);
}

mesh_err restore_threads_rejoin(restore_shard *shard)
{
    return repair(NULL, shard, 0);
}
