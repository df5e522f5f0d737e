/* Implements scans with the iterators of store/kv/kv.h. */
#include "store/kv/scan.h"

#include "store/kv/omap.h"

static store_scan open_scan(store_kv *kv, mesh_slice prefix)
{
    return (store_scan){ .it = store_kv_iter_new(kv, prefix), .work = store_kv_work(kv), .rows_left = SIZE_MAX };
}

store_scan store_scan_prefix(store_kv *kv, const store_key *prefix)
{
    return open_scan(kv, store_key_slice(prefix));
}

store_scan store_scan_table(store_kv *kv, char table)
{
    return open_scan(kv, (mesh_slice){ (const uint8_t *)&table, 1 });
}

store_scan store_scan_numbered(store_kv *kv, const store_key *first)
{
    store_scan scan = open_scan(kv, (mesh_slice){ first->data, first->size - sizeof(uint64_t) });
    store_scan_from(&scan, store_key_slice(first));
    return scan;
}

store_scan store_scan_resume(store_kv *kv, char table, store_key *cursor, size_t max_rows)
{
    store_scan scan = store_scan_table(kv, table);
    scan.cursor = cursor;
    scan.rows_left = max_rows;
    store_scan_from(&scan, store_key_slice(cursor));
    return scan;
}

mesh_err store_scan_status(const store_scan *scan)
{
    return scan->corrupt ? MESH_CORRUPT : store_kv_iter_status(scan->it);
}

mesh_err store_scan_close(store_scan *scan, mesh_err err)
{
    if (scan->cursor != NULL) {
        store_key_from(scan->cursor, scan->key);
    }
    err = err == MESH_OK ? store_scan_status(scan) : err;
    store_kv_iter_destroy(&scan->it);
    return err;
}

/* Every row that a scan reads passes through this function. */
static bool read_row(store_scan *scan, unsigned units)
{
    scan->started = true;
    scan->held = false;
    scan->valid = !scan->corrupt && store_kv_iter_valid(scan->it);
    scan->key = scan->valid ? store_kv_iter_key(scan->it) : (mesh_slice){ 0 };
    scan->value = scan->valid ? store_kv_iter_value(scan->it) : (mesh_slice){ 0 };
    store_work_count(scan->work, units, scan->value.size);
    if (scan->valid) {
        store_row_note_read(scan->work, scan->key);
    }
    return scan->valid;
}

bool store_scan_seek(store_scan *scan, mesh_slice key)
{
    key.size > 0 ? store_kv_iter_seek(scan->it, key) : store_kv_iter_first(scan->it);
    return read_row(scan, STORE_WORK_LOOKUP);
}

bool store_scan_seek_back(store_scan *scan, mesh_slice key)
{
    store_kv_iter_seek_back(scan->it, key);
    return read_row(scan, STORE_WORK_LOOKUP);
}

void store_scan_from(store_scan *scan, mesh_slice key)
{
    scan->held = store_scan_seek(scan, key);
}

void store_scan_after(store_scan *scan, mesh_slice key)
{
    scan->held = store_scan_seek(scan, key) && (key.size == 0 || store_omap_compare(scan->key, key) != 0);
}

bool store_scan_next(store_scan *scan)
{
    if (scan->held) {
        scan->held = false;
    } else if (scan->valid || !scan->started) {
        scan->started ? store_kv_iter_next(scan->it) : store_kv_iter_first(scan->it);
        read_row(scan, STORE_WORK_STEP);
    }
    if (!scan->valid || scan->rows_left == 0) {
        scan->held = true; /* the row is unvisited, so a further call must not skip it */
        return false;
    }
    scan->rows_left--;
    return true;
}

bool store_scan_prev(store_scan *scan)
{
    if (scan->started && !scan->valid) {
        return false;
    }
    scan->started ? store_kv_iter_prev(scan->it) : store_kv_iter_last(scan->it);
    return read_row(scan, STORE_WORK_STEP);
}

void *store_scan_try_unpack(store_scan *scan, const ProtobufCMessageDescriptor *desc, mesh_arena *arena)
{
    void *row = store_row_unpack(scan->value, desc, arena);
    if (row == NULL) {
        store_row_note_read(scan->work, scan->key);
        store_row_note_undecodable(scan->work);
    }
    return row;
}

void *store_scan_unpack(store_scan *scan, const ProtobufCMessageDescriptor *desc, mesh_arena *arena)
{
    void *row = store_scan_try_unpack(scan, desc, arena);
    scan->corrupt = scan->corrupt || row == NULL;
    return row;
}

mesh_err store_scan_any(store_kv *kv, const store_key *prefix, bool *found_p)
{
    store_scan scan = store_scan_prefix(kv, prefix);
    *found_p = store_scan_next(&scan);
    return store_scan_close(&scan, MESH_OK);
}

mesh_err store_scan_last_number(store_kv *kv, const store_key *prefix, uint64_t *number_p)
{
    store_scan scan = store_scan_prefix(kv, prefix);
    *number_p = store_scan_prev(&scan) ? store_key_number(scan.key) : 0;
    return store_scan_close(&scan, MESH_OK);
}
