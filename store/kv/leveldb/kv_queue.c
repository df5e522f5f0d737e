/* The write queue. It accepts batches from the event loop thread and tracks which of them are durable. Raft log
 * entries go to the writer thread (store/kv/leveldb/kv_writer.c), and all other rows go to the flush thread
 * (store/kv/leveldb/kv_flush.c).
 *
 * Rows accumulate in the write buffer (kv_part) named `filling`. When a flush is due and no other flush is in
 * progress, that buffer becomes `leaving` and is flushed as a whole, and a new buffer takes its place. LevelDB
 * therefore never holds a partial batch. A view needs LevelDB to hold the rows up to one batch and no later ones. If a
 * flush is in progress at that batch, `filling` waits as `sealed`. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "store/kv/leveldb/kv_progress.h"

#define SPARE_BYTES_MAX (32u * 1024 * 1024) /* limit on batch buffers kept for reuse */
#define BLOCKED_WARN_S 10                   /* how often a caller that waits for the disk logs a warning */

/* ---- batches and parts ---- */

static kv_pending *pending_new(store_kv *kv)
{
    kv_pending *p = kv->spare;
    if (p == NULL) {
        return mesh_alloc(sizeof *p);
    }
    kv->spare = p->next;
    kv->spare_bytes -= p->rows.cap;
    p->next = NULL;
    return p;
}

static void pending_free(kv_pending *p)
{
    mesh_buf_fini(&p->rows);
    free(p->places);
    free(p);
}

static void pending_release(store_kv *kv, kv_pending *p)
{
    kv->counts.queued_bytes -= p->rows.size;
    if (kv->spare_bytes + p->rows.cap > mesh_min(SPARE_BYTES_MAX, kv->cache_bytes_max)) {
        pending_free(p);
        return;
    }
    mesh_buf_clear(&p->rows);
    p->entries = 0;
    p->next = kv->spare;
    kv->spare = p;
    kv->spare_bytes += p->rows.cap;
}

static kv_part *part_new(store_kv *kv)
{
    kv_part *part = kv->spare_part;
    kv->spare_part = NULL;
    if (part == NULL) {
        part = mesh_alloc(sizeof *part);
        part->map = store_omap_new(0x6b76);
    }
    return part;
}

static void part_empty(store_kv *kv, kv_part *part)
{
    while (part->batches != NULL) {
        kv_pending *p = part->batches;
        part->batches = p->next;
        pending_release(kv, p);
    }
    store_omap_clear(part->map);
    *part = (kv_part){ .map = part->map };
}

static void part_free(kv_part *part)
{
    store_omap_destroy(&part->map);
    free(part);
}

/* Recycles a flushed write buffer. No iterator may still reference its rows. */
static void part_release(store_kv *kv, kv_part *part)
{
    part_empty(kv, part);
    if (kv->spare_part == NULL) {
        kv->spare_part = part;
    } else {
        part_free(part);
    }
}

void store_kv_queue_open(store_kv *kv)
{
    kv->filling = part_new(kv);
    kv->next_ticket = 1;
}

static void free_all(kv_pending *p)
{
    while (p != NULL) {
        kv_pending *next = p->next;
        pending_free(p);
        p = next;
    }
}

void store_kv_queue_close(store_kv *kv)
{
    kv_part *parts[] = { kv->filling, kv->sealed, kv->leaving, kv->spare_part };
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (parts[i] != NULL) {
            free_all(parts[i]->batches);
            part_free(parts[i]);
        }
    }
    while (kv->left != NULL) {
        kv_part *part = kv->left;
        kv->left = part->next;
        free_all(part->batches);
        part_free(part);
    }
    free_all(kv->entries);
    free_all(kv->spare);
}

/* ---- durability tracking ---- */

/* Frees the queued batches of Raft log entries that are now on disk. Batches are numbered in write order by `ticket`,
 * and `synced` is the last one on disk. Later reads of these entries use the log files. */
static void settle_entries(store_kv *kv, uint64_t synced)
{
    while (kv->entries != NULL && kv->entries->ticket <= synced) {
        kv_pending *p = kv->entries;
        size_t at = 0, i = 0;
        store_kv_row row;
        while (store_kv_batch_next(&p->rows, &at, &row)) {
            if (!row.deleted) {
                kv_log_places_settle(kv->places, p->from + i, row.value.data, p->places[i]);
                i++;
            }
        }
        kv->entries = p->next;
        kv->entries_last = kv->entries != NULL ? kv->entries_last : NULL;
        pending_release(kv, p);
    }
}

static kv_part *take_filling(store_kv *kv)
{
    kv_part *part = kv->filling;
    kv->filling = part_new(kv);
    pthread_mutex_lock(&kv->lock);
    kv->held_until = 0;
    kv->flush_due = false;
    pthread_mutex_unlock(&kv->lock);
    return part;
}

static void send_part(store_kv *kv, kv_part *part)
{
    kv->leaving = part;
    pthread_mutex_lock(&kv->lock);
    part->after = kv->queued;
    kv->to_flush = part;
    pthread_cond_signal(&kv->flush);
    pthread_mutex_unlock(&kv->lock);
}

static void send_if_due(store_kv *kv, bool flush_due)
{
    const kv_part *part = kv->filling;
    if (kv->leaving == NULL && part->first != 0 &&
        (flush_due || part->bytes >= STORE_KV_HOLD_BYTES || kv->wanted >= part->first)) {
        send_part(kv, take_filling(kv));
    }
}

/* Processes the work that the background threads have completed, and starts the next flush if one is due. */
static void collect(store_kv *kv)
{
    pthread_mutex_lock(&kv->lock);
    uint64_t synced = kv->synced;
    bool flushed = kv->leaving != NULL && kv->to_flush == NULL;
    bool flush_due = kv->flush_due;
    pthread_mutex_unlock(&kv->lock);
    settle_entries(kv, synced);
    if (flushed) {
        kv->leaving->next = kv->left;
        kv->left = kv->leaving;
        kv->leaving = NULL;
        store_kv_view_open_due(kv);
    }
    if (flushed && kv->sealed != NULL) {
        send_part(kv, kv->sealed);
        kv->sealed = NULL;
    }
    while (kv->left != NULL && kv->iterators == 0) {
        kv_part *part = kv->left;
        kv->left = part->next;
        part_release(kv, part);
    }
    send_if_due(kv, flush_due);
}

static uint64_t logged(const store_kv *kv)
{
    return (kv->entries != NULL ? kv->entries->ticket : kv->next_ticket) - 1;
}

uint64_t store_kv_queue_flushed(const store_kv *kv)
{
    const kv_part *oldest = kv->leaving != NULL ? kv->leaving : kv->sealed != NULL ? kv->sealed : kv->filling;
    return (oldest->first != 0 ? oldest->first : kv->next_ticket) - 1;
}

static uint64_t durable(const store_kv *kv)
{
    return mesh_min(store_kv_queue_flushed(kv), logged(kv));
}

void store_kv_queue_seal(store_kv *kv)
{
    collect(kv);
    store_kv_request_flush(kv, kv->next_ticket - 1);
    if (kv->filling->first != 0 && kv->sealed == NULL) {
        kv->sealed = take_filling(kv);
    }
}

uint64_t store_kv_durable(store_kv *kv)
{
    collect(kv);
    return durable(kv);
}

uint64_t store_kv_logged(store_kv *kv)
{
    collect(kv);
    return logged(kv);
}

store_kv_progress store_kv_progress_of(store_kv *kv)
{
    store_kv_progress progress = { 0 };
    if (kv->disk.sampled_at < kv->disk.recent_until) {
        progress.read_us = kv->disk.recent_read_us;
        progress.queued_read_us = kv->disk.queued_read_us;
    }
    collect(kv);
    if (kv->entries != NULL) {
        progress.step[STORE_KV_IO_LOG] = kv->entries->ticket;
    }
    if (kv->leaving != NULL) {
        /* On a healthy but overloaded disk, LevelDB makes a flush wait for a compaction. */
        progress.step[STORE_KV_IO_FLUSH] = kv->leaving->first + store_kv_overrides_compacted();
    }
    progress.step[STORE_KV_IO_READ] = store_kv_warm_step(kv);
    return progress;
}

/* Waits until a background thread has completed a sync or flush that the function collect() has not processed yet. */
static void wait_for_progress(store_kv *kv)
{
    pthread_mutex_lock(&kv->lock);
    while (kv->error == MESH_OK && (kv->leaving == NULL || kv->to_flush != NULL) &&
           (kv->entries == NULL || kv->synced < kv->entries->ticket)) {
        const struct timespec until = { .tv_sec = (time_t)(mesh_clock_us() / 1000000) + BLOCKED_WARN_S };
        if (pthread_cond_timedwait(&kv->progress, &kv->lock, &until) == ETIMEDOUT) {
            mesh_log(MESH_WARN, "disk_blocks", "path=%s next=%s", kv->path,
                     "this store responds again when a write ends; check the volume");
        }
    }
    pthread_mutex_unlock(&kv->lock);
}

void store_kv_request_flush(store_kv *kv, uint64_t ticket)
{
    assert(ticket < kv->next_ticket);
    kv->wanted = mesh_max(kv->wanted, ticket);
    send_if_due(kv, false);
}

mesh_err store_kv_wait(store_kv *kv, uint64_t ticket)
{
    store_kv_request_flush(kv, ticket);
    for (;;) {
        if (store_kv_durable(kv) >= ticket) {
            return MESH_OK;
        }
        mesh_err err = store_kv_error(kv);
        if (err != MESH_OK) {
            return err;
        }
        wait_for_progress(kv);
    }
}

/* ---- writing ---- */

/* The effect of a batch on the Raft log. New entries replace all existing entries from the first new index onward. */
typedef struct log_change {
    /* `put` is the first index written. `gone` and `gone_last` are the first and last index deleted. Each is 0 if there
     * is none. */
    uint64_t put, gone, gone_last;
    size_t entries; /* number of entries written */
    bool rows;      /* the batch also has rows that are not log entries */
} log_change;

static log_change inspect_log_change(const store_kv *kv, const store_kv_batch *batch)
{
    log_change c = { 0 };
    size_t at = 0;
    store_kv_row row;
    while (store_kv_batch_next(&batch->rows, &at, &row)) {
        uint64_t index = kv_log_index(row.key);
        if (index == 0) {
            c.rows = true;
        } else if (row.deleted) {
            c.gone = c.gone == 0 ? index : c.gone;
            c.gone_last = index;
        } else {
            assert(kv->log_file != 0); /* store_kv_log_begin must be called first */
            c.put = c.put == 0 ? index : c.put;
            assert(index == c.put + c.entries);
            c.entries++;
        }
    }
    return c;
}

/* Queues a batch of log entries for the writer thread. */
static void put_entries(store_kv *kv, kv_pending *p, const log_change *c)
{
    size_t at = 0;
    store_kv_row row;
    p->from = c->entries > 0 ? c->put : c->gone;
    p->entries = c->entries;
    p->new_file = kv->new_file;
    kv->new_file = false;
    if (p->entries > p->places_cap) {
        p->places = mesh_realloc(p->places, p->entries * sizeof *p->places);
        p->places_cap = p->entries;
    }
    kv_log_places_cut_tail(kv->places, p->from);
    for (uint64_t index = p->from; store_kv_batch_next(&p->rows, &at, &row);) {
        if (!row.deleted) {
            kv_log_place place = { .bytes = row.value.data, .size = (uint32_t)row.value.size };
            kv_log_places_put(kv->places, index++, place);
        }
    }
    /* Link the batch and update `todo` under one lock. Otherwise the writer thread could reach the batch through
     * `next`, and then write it a second time when `todo` is set to it. */
    pthread_mutex_lock(&kv->lock);
    *(kv->entries_last != NULL ? &kv->entries_last->next : &kv->entries) = p;
    kv->entries_last = p;
    kv->todo = kv->todo == NULL ? p : kv->todo;
    kv->queued = p->ticket;
    pthread_cond_signal(&kv->wake);
    pthread_mutex_unlock(&kv->lock);
}

static void put_row(store_kv *kv, const store_kv_row *row)
{
    bool added;
    if (!row->deleted) {
        store_kv_filter_add(kv->filter, row->key);
    }
    store_kv_cache_write(kv->cache, row);
    store_omap_node *node = store_omap_put(kv->filling->map, row->key, &added);
    if (row->deleted && node->no_older_row && kv->iterators == 0) {
        /* The row never reached LevelDB, so drop it from the write buffer instead of writing a tombstone. */
        store_omap_delete(kv->filling->map, node);
        return;
    }
    node->no_older_row = added ? row->added : node->no_older_row;
    node->value = row->value;
    node->tombstone = row->deleted;
}

/* Puts the batch's next rows, as many as can be prefetched together, and advances *at past them. */
static void put_next_rows(store_kv *kv, const kv_pending *p, size_t *at)
{
    store_kv_row rows[STORE_OMAP_PREFETCH];
    mesh_slice keys[STORE_OMAP_PREFETCH] = { 0 };
    size_t n = 0;
    for (; n < STORE_OMAP_PREFETCH && store_kv_batch_next(&p->rows, at, &rows[n]); n++) {
        keys[n] = rows[n].key;
    }
    store_omap_prefetch(kv->filling->map, keys, n);
    for (size_t i = 0; i < n; i++) {
        if (kv->log_file == 0 || kv_log_index(keys[i]) == 0) {
            put_row(kv, &rows[i]);
        }
    }
}

static void put_rows(store_kv *kv, kv_pending *p)
{
    kv_part *part = kv->filling;
    for (size_t at = 0; at < p->rows.size;) {
        put_next_rows(kv, p, &at);
    }
    p->next = part->batches;
    part->batches = p;
    part->bytes += p->rows.size;
    part->last = p->ticket;
    if (part->first == 0) {
        part->first = p->ticket;
        pthread_mutex_lock(&kv->lock);
        kv->held_until = mesh_clock_us() + STORE_KV_HOLD_MS * 1000;
        pthread_cond_signal(&kv->flush);
        pthread_mutex_unlock(&kv->lock);
    }
    if (part->bytes >= STORE_KV_BUSY_BYTES && part->bytes - p->rows.size < STORE_KV_BUSY_BYTES) {
        pthread_mutex_lock(&kv->lock);
        kv->held_until += (STORE_KV_BUSY_HOLD_MS - STORE_KV_HOLD_MS) * 1000;
        pthread_mutex_unlock(&kv->lock);
    }
}

/* Drops the log entries before index `first`. If that makes log files obsolete, adds a row to `batch` with the number
 * of the first file that is still needed. The obsolete files are deleted once that row is durable. */
static void cut_head(store_kv *kv, store_kv_batch *batch, uint64_t first)
{
    uint64_t file = kv_log_places_file(kv->places, first);
    kv_log_places_cut_head(kv->places, first);
    if (file > kv->log_file) {
        kv->log_file = kv->filling->log_file = file;
        store_kv_log_put_file(batch, file);
    }
}

/* Drops all entries. The next entry may have any index. */
static void clear_log(store_kv *kv, store_kv_batch *batch)
{
    uint64_t file;
    /* Wait for all queued writes, so that the writer thread is idle while the log is restarted. */
    mesh_err err = store_kv_wait(kv, kv->next_ticket - 1);
    err = err == MESH_OK ? kv_log_restart(kv->log, &file) : err;
    if (err != MESH_OK) {
        store_kv_fail(kv, err);
        return;
    }
    kv_log_places_cut_head(kv->places, kv_log_places_last(kv->places) + 1);
    kv->log_file = kv->filling->log_file = file;
    store_kv_log_put_file(batch, file);
}

void store_kv_log_next_file(store_kv *kv)
{
    kv->new_file = true;
}

uint64_t store_kv_write(store_kv *kv, store_kv_batch *batch, bool sync)
{
    store_kv_purge_note(kv, batch);
    log_change c = inspect_log_change(kv, batch);
    bool cut = kv->log_file != 0 && c.gone != 0 && c.entries == 0;
    bool front = cut && c.gone <= kv_log_places_first(kv->places);
    bool clear = front && c.gone_last >= kv_log_places_last(kv->places);
    if (clear) {
        clear_log(kv, batch);
    } else if (front) {
        cut_head(kv, batch, c.gone_last + 1);
    }
    kv_pending *p = pending_new(kv);
    mesh_buf rows = p->rows;
    p->rows = batch->rows;
    p->ticket = kv->next_ticket++;
    kv->counts.batches++;
    kv->counts.rows += batch->count;
    kv->counts.row_bytes += p->rows.size;
    kv->counts.queued_bytes += p->rows.size;
    batch->rows = rows;
    batch->count = 0;
    if (c.entries > 0 || (cut && !front)) {
        /* This batch appends Raft log entries or truncates the log's tail, so it goes to the writer thread. That thread
         * writes only the log files. Any other row would reach the disk later, and the batch would not be atomic. */
        assert(!c.rows);
        put_entries(kv, p, &c);
    } else {
        put_rows(kv, p);
        if (sync) {
            store_kv_request_flush(kv, p->ticket);
        } else {
            send_if_due(kv, false);
        }
    }
    if (clear) {
        /* The batch has deleted the whole log. No new entry may be written until the deletion is durable, so wait for
         * it. store_kv_error reports any failure. */
        (void)!store_kv_wait(kv, p->ticket);
    }
    return kv->next_ticket - 1;
}
