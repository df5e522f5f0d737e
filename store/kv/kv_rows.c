/* Encodes, decodes and validates serialized rows. Snapshot transfers, slot moves and backups use this format. */
#include "store/kv/kv_rows.h"

#include <assert.h>
#include <string.h>

#include "store/kv/key.h"
#include "store/kv/kv.h"
#include "store/kv/omap.h"

void store_kv_rows_put(mesh_buf *rows, mesh_slice key, mesh_slice value)
{
    assert(key.size > 0 && key.size <= UINT32_MAX && value.size <= UINT32_MAX);
    uint8_t *p = mesh_buf_grow(rows, STORE_KV_ROW_HEAD + key.size + value.size);
    mesh_put_u32le(p, (uint32_t)key.size);
    mesh_put_u32le(p + 4, (uint32_t)value.size);
    memcpy(p + STORE_KV_ROW_HEAD, key.data, key.size);
    if (value.size > 0) {
        memcpy(p + STORE_KV_ROW_HEAD + key.size, value.data, value.size);
    }
}

mesh_err store_kv_rows_next(mesh_slice *rest, mesh_slice *key, mesh_slice *value)
{
    if (rest->size == 0) {
        return MESH_AGAIN;
    }
    if (rest->size < STORE_KV_ROW_HEAD) {
        return MESH_MALFORMED;
    }
    size_t key_size = mesh_get_u32le(rest->data), value_size = mesh_get_u32le(rest->data + 4);
    size_t left = rest->size - STORE_KV_ROW_HEAD;
    if (key_size == 0 || key_size > left || value_size > left - key_size) {
        return MESH_MALFORMED;
    }
    *key = (mesh_slice){ rest->data + STORE_KV_ROW_HEAD, key_size };
    *value = (mesh_slice){ key->data + key_size, value_size };
    rest->data = value->data + value_size;
    rest->size = left - key_size - value_size;
    return MESH_OK;
}

mesh_err store_kv_rows_check(mesh_slice rows, mesh_slice after, mesh_slice *last_p)
{
    mesh_slice key, value, last = after;
    mesh_err err;
    while ((err = store_kv_rows_next(&rows, &key, &value)) == MESH_OK) {
        if (key.size > STORE_KEY_MAX || (last.size > 0 && store_omap_compare(key, last) <= 0)) {
            return MESH_MALFORMED;
        }
        last = key;
    }
    if (err == MESH_AGAIN && last_p != NULL) {
        *last_p = last;
    }
    return err == MESH_AGAIN ? MESH_OK : err;
}

typedef struct reading {
    mesh_buf *rows;
    size_t before, max_bytes;
    bool is_full;
} reading;

static bool put_if_it_fits(void *arg, mesh_slice key, mesh_slice value)
{
    reading *r = arg;
    const size_t used = r->rows->size - r->before;
    r->is_full = used > 0 && used + STORE_KV_ROW_HEAD + key.size + value.size > r->max_bytes;
    if (!r->is_full) {
        store_kv_rows_put(r->rows, key, value);
    }
    return !r->is_full;
}

mesh_err store_kv_view_read(store_kv_view *view, mesh_slice after, size_t max_bytes, mesh_buf *rows, bool *end_p)
{
    reading r = { .rows = rows, .before = rows->size, .max_bytes = max_bytes };
    const mesh_err err = store_kv_view_scan(view, after, put_if_it_fits, &r);
    if (err != MESH_OK) {
        rows->size = r.before;
        return err;
    }
    *end_p = !r.is_full;
    return MESH_OK;
}
