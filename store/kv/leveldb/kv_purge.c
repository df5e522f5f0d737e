/* Purges deleted message text from LevelDB's files by forcing compactions (store_kv_purge).
 *
 * LevelDB keeps an overwritten or deleted value until a compaction merges it with the newer version or tombstone, and
 * it compacts only key ranges that receive new writes. The loop thread therefore records the slots in which text was
 * replaced or deleted.
 *
 * A key starts with its table (the kind of row) and its slot. The compaction thread (store/kv/leveldb/kv_compact.c)
 * compacts the recorded slots in every table that can hold text. It compacts whole slots because the same text may also
 * be in other rows, such as a draft or a previously deleted inbox row.
 *
 * The row with the key \0D stores the bitmap of these slots until their compaction completes. After a crash, the
 * compaction is repeated.
 *
 * Snapshot transfers and backups read from a view, which keeps the files that it can see on the disk. Rewriting them
 * would double their space, so the purge pauses while a view exists. New files never keep old values for a view, so the
 * purge then continues where it stopped. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/key.h"
#include "store/kv/leveldb/kv_leveldb.h"

/* The default purge rate in bytes per second. It is low to leave disk bandwidth for writes. The purge runs faster only
 * to finish within the time passed to store_kv_purge, and never faster than store_kv_options.purge_rate_max. */
#define KV_PURGE_RATE (4u * 1024 * 1024)

static const mesh_slice slots_key = { (const uint8_t *)STORE_KV_FILES_PURGE_KEY, sizeof STORE_KV_FILES_PURGE_KEY - 1 };

/* ---- slots to purge ---- */

static bool has(const kv_slots *slots, unsigned slot)
{
    return (slots->bits[slot / 8] >> slot % 8 & 1) != 0;
}

static bool is_empty(const kv_slots *slots)
{
    static const kv_slots none;
    return memcmp(slots, &none, sizeof none) == 0;
}

/* Adds the slot of key to the set. Returns false if the slot was already in the set or the key has no slot. */
static bool add(kv_slots *slots, mesh_slice key)
{
    unsigned slot = key.size >= STORE_KEY_SLOT ? (unsigned)key.data[1] << 8 | key.data[2] : MESH_SLOTS;
    if (slot >= MESH_SLOTS || key.data[0] == 0 || key.data[0] == STORE_TABLE_OUTBOX || has(slots, slot)) {
        return false;
    }
    slots->bits[slot / 8] |= (uint8_t)(1u << slot % 8);
    return true;
}

static void put_slots(const store_kv *kv, store_kv_batch *batch)
{
    kv_slots all = kv->purge_slots;
    for (size_t i = 0; i < sizeof all.bits; i++) {
        all.bits[i] |= kv->merging.bits[i];
    }
    if (is_empty(&all)) {
        store_kv_batch_delete(batch, slots_key);
    } else {
        store_kv_batch_put(batch, slots_key, (mesh_slice){ all.bits, sizeof all });
    }
}

mesh_err store_kv_purge_open(store_kv *kv, char *why, size_t why_size)
{
    mesh_buf value = { 0 };
    mesh_err err = store_kv_get(kv, slots_key, &value);
    if (err == MESH_OK && value.size == sizeof kv->purge_slots.bits) {
        memcpy(kv->purge_slots.bits, value.data, value.size);
    } else if (err != MESH_NOT_FOUND) {
        snprintf(why, why_size, "%s: cannot read the list of slots to purge", kv->path);
        err = err == MESH_OK ? MESH_CORRUPT : err;
    }
    mesh_buf_fini(&value);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

void store_kv_purge_note(store_kv *kv, store_kv_batch *batch)
{
    size_t at = 0;
    store_kv_row row;
    bool more = false;
    if (!batch->needs_purge) {
        return;
    }
    while (store_kv_batch_next(&batch->rows, &at, &row)) {
        more = add(&kv->purge_slots, row.key) || more;
    }
    if (more) {
        put_slots(kv, batch);
    }
    kv->purge_ticket = kv->next_ticket;
    batch->needs_purge = false;
}

/* ---- compaction ---- */

static kv_merge merge_state(const store_kv *kv)
{
    /* Casting away const is safe: taking the lock does not change the handle's state. */
    pthread_mutex_t *lock = (pthread_mutex_t *)&kv->lock;
    pthread_mutex_lock(lock);
    kv_merge state = kv->merge;
    pthread_mutex_unlock(lock);
    return state;
}

static void set_merge(store_kv *kv, kv_merge state)
{
    pthread_mutex_lock(&kv->lock);
    kv->merge = state;
    pthread_cond_signal(&kv->compact_wake);
    pthread_mutex_unlock(&kv->lock);
}

bool store_kv_purge_pending(const store_kv *kv)
{
    return merge_state(kv) != KV_MERGE_NONE || !is_empty(&kv->purge_slots);
}

static void end_merge(store_kv *kv)
{
    store_kv_batch *batch = store_kv_batch_new();
    memset(&kv->merging, 0, sizeof kv->merging);
    set_merge(kv, KV_MERGE_NONE);
    put_slots(kv, batch);
    (void)store_kv_write(kv, batch, false);
    store_kv_batch_destroy(&batch);
}

/* Later deletions are left for the next purge, or a steady stream of them would keep this one from starting. */
static void choose_slots(store_kv *kv)
{
    for (size_t i = 0; i < sizeof kv->merging.bits; i++) {
        kv->merging.bits[i] |= kv->purge_slots.bits[i];
    }
    memset(&kv->purge_slots, 0, sizeof kv->purge_slots);
    kv->merge_ticket = kv->purge_ticket;
    store_kv_request_flush(kv, kv->merge_ticket);
    set_merge(kv, KV_MERGE_WAITS);
}

bool store_kv_purge(store_kv *kv, uint64_t within_ms)
{
    const kv_merge state = merge_state(kv);
    if (state == KV_MERGE_DONE) {
        end_merge(kv);
        return true;
    }
    if (state == KV_MERGE_NONE && is_empty(&kv->purge_slots)) {
        return true;
    }
    if (state == KV_MERGE_NONE) {
        choose_slots(kv);
    }
    if (state != KV_MERGE_RUNS && store_kv_durable(kv) >= kv->merge_ticket) {
        kv->merge_due_us = mesh_clock_us() + within_ms * 1000;
        set_merge(kv, KV_MERGE_RUNS);
    }
    return false;
}

static bool may_have(const store_kv *kv, char table, unsigned slot)
{
    /* Outbox keys contain no slot, but the two bytes after the letter are zero, so treat them as slot 0. */
    return table == STORE_TABLE_OUTBOX
               ? slot == 0
               : store_tables_contain(STORE_TABLES_COPIED, (uint8_t)table) || has(&kv->merging, slot);
}

uint64_t store_kv_purge_rate(uint64_t bytes, uint64_t within_ms, uint64_t max)
{
    uint64_t rate = mesh_max(KV_PURGE_RATE, within_ms > 0 ? bytes * 1000 / within_ms : 0);
    return max > 0 ? mesh_min(rate, max) : rate;
}

uint64_t store_kv_purge_all_ms(store_kv *kv)
{
    /* The steps overlap at their ends (add_range), so a purge writes about 1.5 times the size of the SSTables. */
    const uint64_t bytes = store_kv_size(kv, 0, KV_LAST_PREFIX) * 3 / 2;
    return kv->purge_rate_max > 0 ? bytes * 1000 / kv->purge_rate_max : 0;
}

typedef struct key_range { /* the key prefixes of one compaction step */
    uint32_t first, last;
    uint64_t bytes; /* estimate of the bytes that it rewrites */
} key_range;

static void add_range(store_kv *kv, mesh_buf *ranges, uint32_t first, uint32_t last)
{
    /* Add two SSTables to the size estimate, because LevelDB rewrites the files at both ends of the range in full. */
    key_range range = { first, last, store_kv_size(kv, first, last) + 2 * kv->base.table_bytes };
    mesh_buf_put(ranges, &range, sizeof range);
}

/* Appends the steps of the purge to `ranges`, an array of key_range. It appends at least one step. */
static void plan(store_kv *kv, mesh_buf *ranges)
{
    /* The first and last key prefix (table and slot) of the range being built. It starts with the rows that hold Raft
     * log entries during a rebuild (store/replica/tail.h). In a small store, they share the one step with the tables.
     */
    uint32_t first = STORE_KEY_TAIL << 8, last = first;
    const store_tables tables = store_tables_list(STORE_TABLES_TEXT);
    for (const char *table = tables.letters; *table != '\0'; table++) {
        for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
            uint32_t prefix = (uint32_t)*table << 16 | slot;
            if (!may_have(kv, *table, slot)) {
                continue;
            }
            if (store_kv_size(kv, first, prefix) > store_kv_compact_step(kv)) {
                add_range(kv, ranges, first, last);
                first = prefix;
            }
            last = prefix;
        }
    }
    add_range(kv, ranges, first, last);
}

/* Returns when the next step may start, after one of `bytes` that starts now. bytes_left includes that step. A purge
 * that a view has delayed runs faster. */
static uint64_t next_step_us(const store_kv *kv, uint64_t bytes, uint64_t bytes_left)
{
    const uint64_t now_us = mesh_clock_us();
    const uint64_t left_ms = kv->merge_due_us > now_us + 1000 ? (kv->merge_due_us - now_us) / 1000 : 1;
    return now_us + bytes * 1000000 / store_kv_purge_rate(bytes_left, left_ms, kv->purge_rate_max);
}

/* Errors: MESH_AGAIN if kv is closing or has failed; as store_kv_error. */
static mesh_err rewrite_ranges(store_kv *kv, const key_range *ranges, size_t n)
{
    uint64_t bytes_left = 0, start_us = 0;
    for (size_t i = 0; i < n; i++) {
        bytes_left += ranges[i].bytes;
    }
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < n && err == MESH_OK; i++) {
        if (!store_kv_compact_wait(kv, start_us)) {
            return MESH_AGAIN;
        }
        start_us = next_step_us(kv, ranges[i].bytes, bytes_left);
        bytes_left -= ranges[i].bytes;
        err = store_kv_compact_rewrite(kv, ranges[i].first, ranges[i].last);
    }
    return err;
}

/* Waits for the views that may pin replaced files, and then deletes those files. Later views see only the new files, so
 * the purge does not wait for them. Errors: as rewrite_ranges. */
static mesh_err delete_replaced_files(store_kv *kv)
{
    pthread_mutex_lock(&kv->lock);
    kv->view_epoch++;
    kv->older_views = kv->views;
    while (kv->older_views > 0) {
        pthread_cond_wait(&kv->compact_wake, &kv->lock);
    }
    const bool has_failed = kv->error != MESH_OK;
    pthread_mutex_unlock(&kv->lock);
    return has_failed ? MESH_AGAIN : store_kv_compact_flush(kv);
}

bool store_kv_purge_compact(store_kv *kv)
{
    mesh_buf planned = { 0 };
    mesh_err err = store_kv_compact_flush(kv);
    if (err == MESH_OK) {
        plan(kv, &planned);
        err = rewrite_ranges(kv, (const key_range *)(void *)planned.data, planned.size / sizeof(key_range));
    }
    if (err == MESH_OK) {
        err = delete_replaced_files(kv);
    }
    if (err != MESH_OK && err != MESH_AGAIN) {
        store_kv_fail(kv, err);
    }
    mesh_buf_fini(&planned);
    return err == MESH_OK;
}
