/* Reads and deletes the marker row that says that the end of the Raft log may have been lost. */
#include "store/core/lost_tail.h"

bool store_lost_tail_noted(store_kv *kv)
{
    mesh_buf value = { 0 };
    mesh_err err = store_kv_get(kv, STORE_KV_LOST_TAIL_KEY, &value); /* a read error puts kv into the failed state */
    mesh_buf_fini(&value);
    return err == MESH_OK;
}

void store_lost_tail_clear(store_kv *kv)
{
    if (store_lost_tail_noted(kv)) {
        store_kv_batch *batch = store_kv_batch_new();
        store_kv_batch_delete(batch, STORE_KV_LOST_TAIL_KEY);
        (void)store_kv_write(kv, batch, true);
        store_kv_batch_destroy(&batch);
    }
}
