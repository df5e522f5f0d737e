/* Names the bad rows of a salvaged copy, drops those that may be dropped, and lets the copy run with the others. */
#include "store/recovery/salvage_rows.h"

#include <sodium.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store.pb-c.h"
#include "store/apply/webhooks/webhook_versions.h"
#include "store/kv/row.h"

typedef struct hex_key {
    char text[2 * STORE_KEY_MAX + 1];
} hex_key;

static hex_key hex_of(mesh_slice key)
{
    hex_key hex;
    sodium_bin2hex(hex.text, sizeof hex.text, key.data, mesh_min(key.size, STORE_KEY_MAX));
    return hex;
}

void store_salvage_rows_report_undecodable(mesh_slice key, FILE *report)
{
    fprintf(report, "undecodable: table=%c key=%s\n", key.data[0], hex_of(key).text);
}

void store_salvage_rows_explain(store_kv *kv, char *why, size_t why_size)
{
    const bool is_certain = store_kv_work(kv)->undecodable.size > 0;
    const size_t used = strlen(why);
    store_key key;
    store_row_take_bad_key(kv, &key);
    if (store_kv_error(kv) == MESH_OK && key.size > 0 && key.data[0] != 0) {
        snprintf(why + used, why_size - used, "; %s: table=%c key=%s (see docs/operations/integrity.md)",
                 is_certain ? "this row cannot be decoded" : "this row was read last", key.data[0],
                 hex_of(store_key_slice(&key)).text);
    }
}

bool store_salvage_rows_may_drop(const store_key *key, char *why, size_t why_size)
{
    if (store_tables_contain(STORE_TABLES_DROPPABLE, key->data[0])) {
        return true;
    }
    snprintf(why, why_size, "row %s cannot be dropped, because other data depends on it; %s",
             hex_of(store_key_slice(key)).text,
             key->data[0] == STORE_TABLE_ENTRY
                 ? "keep it, and run `parley cluster replace-message` once the store is running"
                 : "see \"A bad row\" in docs/operations/integrity.md");
    return false;
}

static mesh_err check_droppable(store_kv *kv, const store_key *key, char *why, size_t why_size)
{
    if (!store_salvage_rows_may_drop(key, why, why_size)) {
        return MESH_MALFORMED;
    }
    mesh_buf value = { 0 };
    const mesh_err err = store_row_get_bytes(kv, key, &value);
    mesh_buf_fini(&value);
    if (err != MESH_OK) {
        snprintf(why, why_size, "row %s %s", hex_of(store_key_slice(key)).text,
                 err == MESH_NOT_FOUND ? "does not exist" : "cannot be read");
    }
    return err;
}

static bool is_copy_in_same_queue(const store_key *key, const store_key *copy)
{
    return key->size == copy->size && memcmp(key->data, copy->data, copy->size - sizeof(uint64_t)) == 0;
}

/* Records the dropped copies of one chat and webhook in their cursor, so that the webhook learns of the gap. `copy` is
 * one of the n keys. A cursor that is missing or bad stays so. */
static void note_dropped_copies(store_kv *kv, const store_key *copy, const store_key *keys, size_t n,
                                store_kv_batch *batch)
{
    store_key key = *copy; /* without the seq, it differs from the cursor's key only in the table */
    key.data[0] = STORE_TABLE_WEBHOOK_QUEUE;
    key.size -= sizeof(uint64_t);
    mesh_buf stored = { 0 }, value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    Mesh__HookNews *cursor;
    if (store_row_get(kv, &key, &mesh__hook_news__descriptor, arena, &stored, &cursor) == MESH_OK) {
        for (size_t i = 0; i < n; i++) {
            if (is_copy_in_same_queue(&keys[i], copy)) {
                store_webhook_versions_note_uncopied(arena, cursor, store_key_number(store_key_slice(&keys[i])));
            }
        }
        mesh_wire_pack(cursor, &value);
        store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&stored);
    mesh_buf_fini(&value);
}

static mesh_err delete_rows(store_kv *kv, const store_key *keys, size_t n)
{
    store_kv_batch *batch = store_kv_batch_new();
    for (size_t i = 0; i < n; i++) { /* first, because a cursor may be dropped too */
        if (keys[i].data[0] == STORE_TABLE_WEBHOOK_COPY && keys[i].size > sizeof(uint64_t)) {
            note_dropped_copies(kv, &keys[i], keys, n, batch);
        }
    }
    for (size_t i = 0; i < n; i++) {
        store_kv_batch_delete(batch, store_key_slice(&keys[i]));
    }
    store_kv_batch_needs_purge(batch);
    const mesh_err err = store_kv_wait(kv, store_kv_write(kv, batch, true));
    store_kv_batch_destroy(&batch);
    return err;
}

mesh_err store_salvage_rows_drop(store_kv *kv, const store_key *keys, size_t n, FILE *report, char *why,
                                 size_t why_size)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < n && err == MESH_OK; i++) {
        err = check_droppable(kv, &keys[i], why, why_size);
    }
    if (err != MESH_OK || n == 0) {
        return err;
    }
    err = delete_rows(kv, keys, n);
    if (err != MESH_OK) {
        snprintf(why, why_size, "the rows cannot be dropped: %s", mesh_err_name(err));
        return err;
    }
    for (size_t i = 0; i < n && report != NULL; i++) {
        fprintf(report, "dropped: table=%c key=%s\n", keys[i].data[0], hex_of(store_key_slice(&keys[i])).text);
    }
    return MESH_OK;
}

mesh_err store_salvage_rows_skip_in_sweep(store_kv *kv)
{
    store_key key;
    mesh_buf value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    const Store__SweepRow *stored;
    store_key_sweep(&key);
    mesh_err err = store_row_get(kv, &key, &store__sweep_row__descriptor, arena, &value, &stored);
    if (err == MESH_OK || err == MESH_NOT_FOUND) {
        Store__SweepRow row = STORE__SWEEP_ROW__INIT;
        if (stored != NULL) {
            row = *stored;
        }
        row.skips_bad_rows = true;
        err = store_kv_wait(kv, store_row_put_local(kv, &key, &row));
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return err;
}
