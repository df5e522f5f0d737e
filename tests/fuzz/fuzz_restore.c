/* Fuzzes the part of a restore that reconciles two shards, with rows from the input (tests/fuzz/restore.h). */
#include <assert.h>

#include "store/recovery/restore_rows.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/restore.h"
#include "tests/simulator/kv_mem.h"

#define SHARDS 2
#define CHAT_SLOT 0
#define USER_SLOT (MESH_SLOTS - 1)

static mesh_qid chat, user;

static store_key key_of(fuzz_restore_row row, uint64_t *seq)
{
    store_key key;
    switch (row) {
    case FUZZ_RESTORE_CHAT:
        store_key_chat(&key, CHAT_SLOT, chat.s);
        break;
    case FUZZ_RESTORE_MEMBER:
        store_key_member(&key, CHAT_SLOT, chat.s, user.s);
        break;
    case FUZZ_RESTORE_ENTRY:
        store_key_entry(&key, CHAT_SLOT, chat.s, ++*seq);
        break;
    case FUZZ_RESTORE_USER:
        store_key_user(&key, USER_SLOT, user.s);
        break;
    case FUZZ_RESTORE_USER_CHAT:
        store_key_user_chat(&key, USER_SLOT, user.s, chat.s);
        break;
    case FUZZ_RESTORE_STATE:
        store_key_state(&key, USER_SLOT, user.s, chat.s);
        break;
    default:
        store_key_applied(&key);
    }
    return key;
}

static void write_rows(const restore_shard *shards, mesh_slice input)
{
    store_kv_batch *batch = store_kv_batch_new();
    for (size_t i = 0; i < SHARDS; i++) { /* store_backup_check rejects a shard without this row */
        store_key key;
        store_key_shard(&key);
        store_kv_batch_put(batch, store_key_slice(&key), fuzz_slice(""));
        (void)store_kv_write(shards[i].kv, batch, true);
    }
    uint64_t seq = 0;
    for (mesh_slice chunk; fuzz_chunk(&input, &chunk) && chunk.size > 0;) {
        const fuzz_restore_row row = chunk.data[0] % FUZZ_RESTORE_ROWS;
        const store_key key = key_of(row, &seq);
        store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ chunk.data + 1, chunk.size - 1 });
        (void)store_kv_write(shards[row < FUZZ_RESTORE_APPLIED_1 ? 0 : 1].kv, batch, true);
    }
    store_kv_batch_destroy(&batch);
}

static void reconcile(restore_shard *shards)
{
    char why[256] = "";
    store_restore_counts counts = { 0 };
    restore r = {
        .conf = fuzz_conf_nodes(),
        .dir = "fuzz",
        .n = SHARDS,
        .shards = shards,
        .ring = mesh_ring_new(fuzz_conf_nodes()),
        .arena = mesh_arena_new(),
        .rand = { 1 },
        .wall = 1700000000000,
        .counts = &counts,
        .why = why,
        .why_size = sizeof why,
    };
    fuzz_must(mesh_ring_set(r.ring, mesh_ring_moved(r.ring, USER_SLOT, 1, r.arena)));
    uint64_t epoch;
    mesh_err err = restore_rows_check(&r, &epoch);
    if (err == MESH_OK) {
        err = restore_rows_make(&r, epoch);
    }
    assert(err == MESH_OK || why[0] != '\0');
    mesh_ring_destroy(&r.ring);
    mesh_arena_destroy(&r.arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const paths[SHARDS] = { "shard0", "shard1" };
    if (chat.s[0] == '\0') {
        mesh_id_in_slot(mesh_conf_hash_key(fuzz_conf_nodes()), "default/", CHAT_SLOT, &chat);
        mesh_id_in_slot(mesh_conf_hash_key(fuzz_conf_nodes()), "default/", USER_SLOT, &user);
    }
    sim_disk *disks[SHARDS];
    restore_shard shards[SHARDS] = { 0 };
    for (size_t i = 0; i < SHARDS; i++) {
        char why[256];
        disks[i] = sim_disk_new(paths[i], 1);
        fuzz_must(store_kv_open(paths[i], &(store_kv_options){ 0 }, &shards[i].kv, why, sizeof why));
    }
    write_rows(shards, (mesh_slice){ data, size });
    reconcile(shards);
    for (size_t i = 0; i < SHARDS; i++) {
        store_kv_batch_destroy(&shards[i].extra);
        store_kv_close(&shards[i].kv);
        sim_disk_destroy(&disks[i]);
    }
    return 0;
}
