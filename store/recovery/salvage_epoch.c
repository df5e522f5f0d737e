/* Raises the ring's version (epoch) in a database that `parley store salvage` has recovered. Also raises the lowest
 * epoch that each slot accepts (its fence).
 *
 * The rest of the cluster keeps running, so it may have a newer ring than this database. Without this step, two
 * things could go wrong. The store could give a new ring an epoch that is already in use. It could also accept
 * requests from routers that no longer own their slots. */
#include <inttypes.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/kv/key.h"
#include "store/kv/scan.h"
#include "store/recovery/salvage.h"

static mesh_err read_ring(store_kv *kv, mesh_arena *arena, Mesh__Ring **ring_p)
{
    mesh_buf value = { 0 };
    store_key key;
    store_key_ring(&key);
    mesh_err err = store_row_get(kv, &key, &mesh__ring__descriptor, arena, &value, ring_p);
    mesh_buf_fini(&value);
    return err;
}

static mesh_err highest_fence(store_kv *kv, uint64_t *epoch)
{
    mesh_err err = MESH_OK;
    store_scan scan = store_scan_table(kv, STORE_TABLE_FENCE);
    while (store_scan_next(&scan) && err == MESH_OK) {
        mesh_slice value = scan.value;
        err = value.size == 8 ? MESH_OK : MESH_CORRUPT;
        uint64_t fence = err == MESH_OK ? mesh_get_u64be(value.data) : 0;
        *epoch = mesh_max(*epoch, fence);
    }
    return store_scan_close(&scan, err);
}

static void put_ring(Mesh__Ring *ring, uint64_t epoch, bool whole, store_kv_batch *batch)
{
    mesh_buf value = { 0 };
    store_key key;
    ring->epoch = epoch;
    ring->n_routers = whole ? ring->n_routers : 0;
    store_key_ring(&key);
    mesh_wire_pack(ring, &value);
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    mesh_buf_fini(&value);
}

static void put_fences(uint64_t epoch, store_kv_batch *batch)
{
    uint8_t value[8];
    store_key key;
    mesh_put_u64be(value, epoch);
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        store_key_fence(&key, (mesh_slot)slot);
        store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ value, sizeof value });
    }
}

mesh_err store_salvage_raise_epoch(store_kv *kv, uint32_t shard, bool whole, uint64_t *epoch_p)
{
    mesh_arena *arena = mesh_arena_new();
    store_kv_batch *batch = store_kv_batch_new();
    Mesh__Ring *ring = NULL;
    uint64_t epoch = 0;
    mesh_err err = read_ring(kv, arena, &ring);
    if (err == MESH_OK) {
        epoch = ring->epoch;
        err = highest_fence(kv, &epoch);
    } else if (err == MESH_NOT_FOUND) { /* the shard never had a ring */
        err = MESH_OK;
    }
    if (err == MESH_OK && epoch > 0) {
        if (shard == 0) {
            epoch += STORE_SALVAGE_EPOCHS;
            put_ring(ring, epoch, whole, batch);
        }
        put_fences(epoch, batch);
        err = store_kv_wait(kv, store_kv_write(kv, batch, true));
    }
    if (err == MESH_OK) {
        *epoch_p = epoch;
    }
    store_kv_batch_destroy(&batch);
    mesh_arena_destroy(&arena);
    return err;
}
