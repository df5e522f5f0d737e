/* Purges deleted message text from LevelDB's files by forcing compactions (store_kv_purge).
 *
 * LevelDB keeps an overwritten or deleted value until a compaction merges it with the newer version or tombstone, and
 * it compacts only key ranges that receive new writes. The loop thread therefore records the slots in which text was
 * replaced or deleted.
 *
 * A key starts with its table (the kind of row) and its slot. The compaction thread (store/kv/kv_compact.c) compacts
 * the recorded slots in every table that can hold text. It compacts whole slots because the same text may also be in
 * other rows, such as a draft or a previously deleted inbox row.
 *
 * The row with the key \0D stores the bitmap of these slots until their compaction completes. After a crash, the
 * compaction is repeated.
 *
 * Snapshot transfers and backups read from a view (a LevelDB snapshot). LevelDB retains the old values that a view can
 * see, so the purge does not start while a view exists. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/clock.h"
#include "mesh/num.h"
#include "store/kv/key.h"
#include "store/kv/kv_files.h"
#include "store/kv/kv_leveldb.h"

/* The default purge rate in bytes per second. It is low to leave disk bandwidth for writes. The purge runs faster only
 * to finish within the time passed to store_kv_purge, and never faster than store_kv_options.purge_rate_max. */
#define KV_PURGE_RATE (4u * 1024 * 1024)

#define KV_TABLE_TRIES 1000
#define KV_LAST_PREFIX 0xfffffeu /* follows the table and slot of every key */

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
    kv->viewed_at_purge_start = kv->viewed;
    kv->merge_ticket = kv->purge_ticket;
    store_kv_request_flush(kv, kv->merge_ticket);
    set_merge(kv, KV_MERGE_WAITS);
}

/* Starts the compaction that purges deleted text, or checks whether it has finished. If a view (LevelDB snapshot) was
 * created while the compaction ran, the view may have kept files with deleted text on disk. The compaction is then
 * repeated. */
bool store_kv_purge(store_kv *kv, uint64_t within_ms)
{
    kv_merge state = merge_state(kv);
    if (state == KV_MERGE_DONE && kv->viewed == kv->viewed_at_purge_start) {
        end_merge(kv);
        return true;
    }
    if (state == KV_MERGE_NONE && is_empty(&kv->purge_slots)) {
        return true;
    }
    if (state == KV_MERGE_RUNS || kv->views > 0) {
        return false;
    }
    if (state != KV_MERGE_WAITS || kv->viewed != kv->viewed_at_purge_start) {
        choose_slots(kv);
    }
    if (store_kv_durable(kv) >= kv->merge_ticket) {
        kv->merge_ms = within_ms;
        set_merge(kv, KV_MERGE_RUNS);
    }
    return false;
}

/* Returns the number in the file name of LevelDB's current write-ahead log. */
static uint64_t current_wal(const store_kv *kv)
{
    uint64_t newest = 0;
    DIR *names = opendir(kv->path);
    for (const struct dirent *e; names != NULL && (e = readdir(names)) != NULL;) {
        char *end;
        uint64_t number = strtoull(e->d_name, &end, 10);
        newest = strcmp(end, ".log") == 0 ? mesh_max(newest, number) : newest;
    }
    if (names != NULL) {
        closedir(names);
    }
    return newest;
}

/* Flushes LevelDB's memtable to an SSTable by compacting an empty key range. LevelDB 1.23 skips the flush if another
 * thread writes at the same moment. A successful flush starts a new write-ahead log, so retry until the log number
 * changes. */
static void flush_memtable(store_kv *kv)
{
    uint64_t before = current_wal(kv);
    for (unsigned tries = 0; tries < KV_TABLE_TRIES; tries++) {
        store_kv_compact_range(kv, 0, 0);
        if (current_wal(kv) != before) {
            return;
        }
    }
    store_kv_fail(kv, MESH_IO); /* LevelDB has stopped writing */
}

/* Forces LevelDB to rewrite every SSTable that has rows in this range.
 *
 * LevelDB compacts an SSTable only together with an overlapping one from the level above. If deleted text and its
 * tombstone are in the same SSTable and nothing newer overlaps it, that SSTable would never be rewritten. This function
 * therefore deletes two unused keys, one at each end of the range. Their tombstones create a newer SSTable that
 * overlaps the whole range.
 *
 * LevelDB would discard the two tombstones immediately unless an older snapshot exists, so a snapshot is taken first.
 * It does not keep the deleted text alive, because it is taken after the text was deleted. */
void store_kv_purge_rewrite(store_kv *kv, mesh_slice from, mesh_slice to)
{
    char *message = NULL;
    const leveldb_snapshot_t *snapshot = leveldb_create_snapshot(kv->base.db);
    leveldb_writebatch_t *ends = leveldb_writebatch_create();
    leveldb_writebatch_delete(ends, (const char *)from.data, from.size);
    leveldb_writebatch_delete(ends, (const char *)to.data, to.size);
    leveldb_write(kv->base.db, kv->base.write, ends, &message);
    leveldb_writebatch_destroy(ends);
    mesh_err err = store_kv_leveldb_error(message);
    if (err == MESH_OK) {
        flush_memtable(kv);
        leveldb_compact_range(kv->base.db, (const char *)from.data, from.size, (const char *)to.data, to.size);
    } else {
        store_kv_fail(kv, err);
    }
    leveldb_release_snapshot(kv->base.db, snapshot);
}

static void rewrite_range(store_kv *kv, uint32_t first, uint32_t last)
{
    uint8_t from[KV_COMPACT_PREFIX], to[KV_COMPACT_PREFIX];
    store_kv_put_prefix((char *)from, first);
    store_kv_put_prefix((char *)to, last + 1);
    store_kv_purge_rewrite(kv, (mesh_slice){ from, sizeof from }, (mesh_slice){ to, sizeof to });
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
    /* The first and last key prefix (table and slot) of the range being built. `first` is 0 while that range is
     * empty. */
    uint32_t first = 0, last = 0;
    const store_tables tables = store_tables_list(STORE_TABLES_TEXT);
    for (const char *table = tables.letters; *table != '\0'; table++) {
        for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
            uint32_t prefix = (uint32_t)*table << 16 | slot;
            if (!may_have(kv, *table, slot)) {
                continue;
            }
            if (first != 0 && store_kv_size(kv, first, prefix) > store_kv_compact_step(kv)) {
                add_range(kv, ranges, first, last);
                first = 0;
            }
            first = first == 0 ? prefix : first;
            last = prefix;
        }
    }
    add_range(kv, ranges, first, last);
}

/* Compacts the range, then sleeps long enough to respect the rate limit. Returns false if the handle is closing or has
 * failed. */
static bool merge(store_kv *kv, const key_range *range, uint64_t rate)
{
    uint64_t until_us = mesh_clock_us() + range->bytes * 1000000 / rate;
    rewrite_range(kv, range->first, range->last);
    struct timespec until = { (time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000 };
    pthread_mutex_lock(&kv->lock);
    while (!kv->closing && kv->error == MESH_OK && mesh_clock_us() < until_us) {
        if (!store_kv_format_step(kv)) { /* a large store may purge constantly, so the conversion uses these pauses */
            pthread_cond_timedwait(&kv->compact_wake, &kv->lock, &until);
        }
    }
    bool more = !kv->closing && kv->error == MESH_OK;
    pthread_mutex_unlock(&kv->lock);
    return more;
}

void store_kv_purge_compact(store_kv *kv)
{
    mesh_buf planned = { 0 };
    flush_memtable(kv);
    plan(kv, &planned);
    const key_range *ranges = (const key_range *)(void *)planned.data;
    size_t n = planned.size / sizeof *ranges;
    uint64_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        bytes += ranges[i].bytes;
    }
    uint64_t rate = store_kv_purge_rate(bytes, kv->merge_ms, kv->purge_rate_max);
    bool more = true;
    for (size_t i = 0; more && i + 1 < n; i++) {
        more = merge(kv, &ranges[i], rate);
    }
    if (more) {
        rewrite_range(kv, ranges[n - 1].first, ranges[n - 1].last);
        /* Also rewrite the rows that hold Raft log entries fetched along with a snapshot (store/replica/tail.h). */
        rewrite_range(kv, STORE_KEY_TAIL << 8, STORE_KEY_TAIL << 8);
        /* LevelDB could not delete obsolete files that a reader still had open during the compaction. It deletes unused
         * files after each flush, so flush once more. */
        flush_memtable(kv);
    }
    mesh_buf_fini(&planned);
}
