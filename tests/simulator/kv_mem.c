/* In-memory implementation of store/kv/kv.h. One ordered map holds the current value of every row, including writes
 * that are not yet flushed. Each queued batch keeps undo records, so that a simulated crash can roll batches back,
 * newest first. A flush discards the undo records. */
#include "tests/simulator/kv_mem.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/kv/kv_batch.h"
#include "store/kv/kv_rows.h"
#include "store/kv/log/kv_log_key.h"
#include "store/kv/omap.h"
#include "store/kv/replace/kv_plan.h"
#include "store/kv/tables.h"

#define FREE_BYTES (1ull << 40)

typedef struct row { /* a row in one allocation, with the key followed by the value */
    size_t key_size, value_size;
    uint64_t hash;                  /* of key and value */
    unsigned written_in, cached_in; /* the disk's number of evictions at the last write, and at the last use */
    uint8_t bytes[];
} row;

typedef struct undo {
    row *now; /* the row that the batch wrote, or NULL for a delete */
    row *old; /* the previous row, or NULL */
} undo;

typedef struct queued {
    struct queued *prev, *next;
    uint64_t ticket;
    bool sync;
    bool log; /* the batch writes only Raft log entries */
    size_t bytes, count;
    undo undos[];
} queued;

typedef struct incoming_rows { /* the database that receives a snapshot (<path>.incoming on a real disk) */
    store_omap *rows;          /* NULL if there is no incoming database */
    mesh_buf note;
    bool finished;
    store_kv_incoming *open;
} incoming_rows;

#define SWITCH_STEPS 3 /* steps of a database switch: move the old one out, move the new one in, delete the old one */

struct sim_disk {
    sim_disk *next; /* next disk in the registry */
    char *path;
    mesh_rand rand;
    store_omap *rows; /* the `tag` field of each map node points to the `row` struct */
    queued *oldest, *newest;
    uint64_t flushing; /* the newest ticket at sim_disk_begin_flush */
    store_kv *open;
    mesh_err fail, refuse;
    uint64_t free_bytes;
    /* Number of deletes so far. If it changes, the map node that an iterator points to may have been freed. */
    uint64_t deletes;
    bool there;       /* the path holds a database; otherwise rows is empty */
    store_omap *old;  /* the database that a switch moved aside (<path>.old), or NULL */
    store_omap *kept; /* image saved by sim_disk_keep, or NULL */
    uint64_t digest;  /* sum of the row hashes, except for keys that begin with a zero byte */
    uint8_t stray;    /* see sim_disk_undeclared_table */
    mesh_buf watched; /* the key given to sim_disk_watch */
    sim_disk_wrote *wrote;
    void *wrote_arg;
    mesh_buf flipped; /* key of the corrupt row; empty if there is none */
    bool flipped_at_open, lost, needs_purge;
    bool is_large;                /* see sim_disk_purge_for_ever */
    unsigned purge_polls, purges; /* calls of store_kv_purge since it last started, and completed purges */
    unsigned paused_polls;
    uint64_t purge_ms, purge_all_ms; /* see sim_disk_set_purge_ms */
    unsigned quarantines, reads;
    incoming_rows incoming;
    unsigned switch_steps; /* number of steps after which the next store_kv_switch crashes */
    sim_disk_speed speed;
    bool is_bound;
    unsigned evictions;
    char loop_reads[256];
    int64_t loop_us;
    int64_t now_us; /* the time of the event loop */
    struct {
        int64_t us, until_us;
    } delays[STORE_KV_IOS];
};

typedef struct warm_thread {
    store_kv_job *job; /* NULL if the thread is idle */
    int64_t done_us;
} warm_thread;

struct store_kv {
    sim_disk *disk; /* NULL after a crash */
    uint64_t next_ticket, logged, durable;
    uint64_t wanted; /* sequence number of the newest write batch passed to store_kv_request_flush */
    mesh_err error;
    unsigned iterators, views, long_views;
    bool met_damage; /* see store_kv_take_damage */
    store_work work;
    store_kv_counts counts;
    uint64_t timed_work; /* the part of work.done that sim_disk_take_loop_us has returned */
    store_kv_job_queue waiting;
    warm_thread threads[SIM_DISK_THREADS];
    store_kv_jobs finished;
    uint64_t job_ns, read_us, queued_read_us;
    int64_t next_read_us;  /* with a limit on IOPS: when the disk can start another read */
    int64_t read_until_us; /* when read_us is no longer recent */
};

static sim_disk *registry; /* all disks, because store_kv_open receives only a path */

static sim_disk *find_disk(const char *path)
{
    sim_disk *disk = registry;
    while (disk != NULL && strcmp(disk->path, path) != 0) {
        disk = disk->next;
    }
    return disk;
}

#include "tests/simulator/kv_mem_rows.h"

#include "tests/simulator/kv_mem_sick.h"

#include "tests/simulator/kv_mem_warm.h"

/* ---- the disk ---- */

sim_disk *sim_disk_new(const char *path, uint64_t seed)
{
    for (const sim_disk *d = registry; d != NULL; d = d->next) {
        assert(strcmp(d->path, path) != 0);
    }
    sim_disk *disk = mesh_alloc(sizeof *disk);
    disk->path = mesh_strdup(path);
    disk->rand.state = seed;
    disk->rows = store_omap_new(seed);
    disk->free_bytes = FREE_BYTES;
    disk->switch_steps = SWITCH_STEPS;
    disk->next = registry;
    registry = disk;
    return disk;
}

static queued *queue_take(sim_disk *disk, queued *q)
{
    *(q->prev != NULL ? &q->prev->next : &disk->oldest) = q->next;
    *(q->next != NULL ? &q->next->prev : &disk->newest) = q->prev;
    return q;
}

/* Makes the oldest batch durable. */
static void settle_oldest(sim_disk *disk)
{
    queued *q = queue_take(disk, disk->oldest);
    for (size_t i = 0; i < q->count; i++) {
        free(q->undos[i].old);
    }
    if (disk->open != NULL) {
        disk->open->durable = q->ticket;
        disk->open->logged = disk->open->logged > q->ticket ? disk->open->logged : q->ticket;
        disk->open->counts.queued_bytes -= q->bytes;
    }
    free(q);
}

/* Rolls back a batch. Later batches that wrote the same rows must already be rolled back. */
static void undo_batch(sim_disk *disk, queued *q)
{
    (void)queue_take(disk, q);
    for (size_t i = q->count; i-- > 0;) {
        undo *u = &q->undos[i];
        if (u->now != NULL || u->old != NULL) {
            mesh_slice key = row_key(u->old != NULL ? u->old : u->now);
            row *was = rows_set(disk, key, u->old);
            assert(was == u->now);
            free(was);
        }
    }
    free(q);
}

static void drop_incoming(sim_disk *disk)
{
    assert(disk->incoming.open == NULL);
    map_destroy(&disk->incoming.rows);
    mesh_buf_fini(&disk->incoming.note);
    disk->incoming.finished = false;
}

void sim_disk_destroy(sim_disk **disk_p)
{
    sim_disk *disk = *disk_p;
    if (disk == NULL) {
        return;
    }
    assert(disk->open == NULL);
    while (disk->oldest != NULL) {
        settle_oldest(disk);
    }
    drop_incoming(disk);
    map_destroy(&disk->old);
    map_destroy(&disk->kept);
    map_destroy(&disk->rows);
    mesh_buf_fini(&disk->flipped);
    mesh_buf_fini(&disk->watched);
    sim_disk **link = &registry;
    while (*link != disk) {
        link = &(*link)->next;
    }
    *link = disk->next;
    free(disk->path);
    free(disk);
    *disk_p = NULL;
}

static bool flush_to(sim_disk *disk, uint64_t ticket)
{
    store_kv *kv = disk->open;
    if (kv == NULL || kv->error != MESH_OK || disk->oldest == NULL || disk->oldest->ticket > ticket) {
        return false;
    }
    if (disk->fail != MESH_OK) {
        kv->error = disk->fail;
        return true;
    }
    while (disk->oldest != NULL && disk->oldest->ticket <= ticket) {
        settle_oldest(disk);
    }
    kv->counts.syncs++;
    return true;
}

static uint64_t last_synced(const sim_disk *disk)
{
    const queued *q = disk->newest;
    while (q != NULL && !q->sync) {
        q = q->prev;
    }
    return q != NULL ? q->ticket : 0;
}

bool sim_disk_flush(sim_disk *disk)
{
    return flush_to(disk, last_synced(disk));
}

bool sim_disk_flush_all(sim_disk *disk)
{
    return flush_to(disk, UINT64_MAX);
}

void sim_disk_begin_flush(sim_disk *disk)
{
    disk->flushing = disk->newest != NULL ? disk->newest->ticket : 0;
}

bool sim_disk_end_flush(sim_disk *disk)
{
    return flush_to(disk, disk->flushing);
}

/* Returns the ticket (sequence number) of the last queued batch that requested a sync and writes rows other than Raft
 * log entries. Returns 0 if there is no such batch, or while flushes are delayed. */
static uint64_t last_wanted(const sim_disk *disk)
{
    if (sim_disk_delay_us(disk, STORE_KV_IO_FLUSH, disk->now_us) > 0) {
        return 0;
    }
    const queued *q = disk->newest;
    while (q != NULL && (!q->sync || q->log)) {
        q = q->prev;
    }
    return q != NULL ? q->ticket : 0;
}

bool sim_disk_flush_log(sim_disk *disk)
{
    store_kv *kv = disk->open;
    uint64_t last = last_synced(disk);
    if (last_wanted(disk) > 0) {
        return flush_to(disk, last);
    }
    if (kv == NULL || kv->error != MESH_OK || last <= kv->logged) {
        return false;
    }
    if (disk->fail != MESH_OK) {
        kv->error = disk->fail;
        return true;
    }
    kv->logged = last;
    kv->counts.syncs++;
    return true;
}

bool sim_disk_is_queued(const sim_disk *disk)
{
    return disk->open != NULL && disk->oldest != NULL;
}

bool sim_disk_has_pending(const sim_disk *disk)
{
    return disk->open != NULL && disk->open->error == MESH_OK &&
           (last_synced(disk) > disk->open->logged || last_wanted(disk) > 0);
}

/* Simulates the data loss of a crash by rolling back a random number of the newest queued writes. Writes to the Raft
 * log may survive even if older writes of other rows do not, because a real store keeps that log in separate files.
 * Raft log writes with a sequence number (ticket) up to `logged` always survive. */
static void lose_tail(sim_disk *disk, mesh_rand *rand, uint64_t logged)
{
    uint64_t n = 0, known = 0;
    for (const queued *q = disk->oldest; q != NULL; q = q->next) {
        n++;
        known = q->ticket <= logged ? n : known;
    }
    uint64_t log = known + mesh_rand_below(rand, n - known + 1);
    uint64_t all = mesh_rand_below(rand, log + 1);
    for (queued *q = disk->newest; n > all; n--) {
        queued *before = q->prev;
        if (n > log || !q->log) {
            undo_batch(disk, q);
        }
        q = before;
    }
    while (disk->oldest != NULL) {
        settle_oldest(disk);
    }
}

static void kill_incoming(sim_disk *disk);
static mesh_err settle(sim_disk *disk);

void sim_disk_crash(sim_disk *disk, mesh_rand *rand)
{
    store_kv *kv = disk->open;
    disk->open = NULL;
    lose_tail(disk, rand, kv != NULL ? kv->logged : 0);
    if (kv != NULL) {
        kv->disk = NULL;
    }
    kill_incoming(disk);
}

#include "tests/simulator/kv_mem_faults.h"

/* ---- store/kv/kv.h ---- */

mesh_err store_kv_open(const char *path, const store_kv_options *options, store_kv **kv_p, char *why, size_t why_size)
{
    (void)options;
    sim_disk *disk = find_disk(path);
    if (disk == NULL || disk->open != NULL) {
        snprintf(why, why_size, "%s: %s", path, disk == NULL ? "no such disk" : "already open in another handle");
        return MESH_IO;
    }
    mesh_err err = disk->refuse != MESH_OK ? disk->refuse : disk->fail;
    err = err == MESH_OK ? settle(disk) : err;
    if (err == MESH_OK && disk->flipped.size > 0 && disk->flipped_at_open) {
        err = MESH_CORRUPT;
    }
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s: simulated disk error: %s", path, mesh_err_name(err));
        return err;
    }
    store_kv *kv = mesh_alloc(sizeof *kv);
    kv->disk = disk;
    kv->next_ticket = 1;
    store_kv_job_queue_init(&kv->waiting);
    STAILQ_INIT(&kv->finished);
    disk->open = kv;
    disk->there = true;
    *kv_p = kv;
    return MESH_OK;
}

void store_kv_close(store_kv **kv_p)
{
    store_kv *kv = *kv_p;
    if (kv == NULL) {
        return;
    }
    assert(kv->iterators == 0 && kv->views == 0);
    sim_disk *disk = kv->disk;
    if (disk != NULL) {
        (void)sim_disk_flush_all(disk);
        disk->open = NULL;
        lose_tail(disk, &disk->rand, kv->logged); /* at this point, batches are still queued only if the disk failed */
    }
    stop_threads(kv);
    free(kv);
    *kv_p = NULL;
}

store_work *store_kv_work(store_kv *kv)
{
    return &kv->work;
}

mesh_err store_kv_get(store_kv *kv, mesh_slice key, mesh_buf *out)
{
    mesh_buf_clear(out);
    const store_omap_node *node = kv->disk != NULL ? store_omap_get(kv->disk->rows, key) : NULL;
    if (kv->disk != NULL) {
        kv->disk->reads++;
    }
    if (node == NULL) {
        return MESH_NOT_FOUND;
    }
    if (is_flipped(kv->disk, key)) {
        return kv->error = MESH_CORRUPT;
    }
    (void)load_on_loop(kv->disk, node, false);
    mesh_buf_put(out, node->value.data, node->value.size);
    return MESH_OK;
}

/* Key of the row whose presence means that the Raft log has been initialized. */
static const mesh_slice begun = { (const uint8_t *)"\0F", 2 };

bool store_kv_log_begun(const store_kv *kv)
{
    return kv->disk == NULL || store_omap_get(kv->disk->rows, begun) != NULL;
}

uint64_t store_kv_write(store_kv *kv, store_kv_batch *batch, bool sync)
{
    sim_disk *disk = kv->disk;
    uint64_t ticket = kv->next_ticket++;
    if (disk != NULL) {
        queued *q = mesh_alloc(sizeof *q + batch->count * sizeof(undo));
        q->ticket = ticket;
        q->sync = sync;
        q->log = batch->count > 0;
        q->count = batch->count;
        q->bytes = batch->rows.size;
        size_t at = 0;
        store_kv_row r;
        bool begins = !store_kv_log_begun(kv);
        size_t entries = 0; /* log entries written */
        mesh_slice watched = { NULL, 0 };
        for (size_t i = 0; store_kv_batch_next(&batch->rows, &at, &r); i++) {
            q->log = q->log && kv_log_index(r.key) != 0;
            if (disk->watched.size > 0 && store_omap_compare(mesh_buf_slice(&disk->watched), r.key) == 0) {
                watched = r.value;
            }
            if (r.key.size > 0 && r.key.data[0] != 0 && !store_tables_contain(STORE_TABLES_ALL, r.key.data[0])) {
                disk->stray = r.key.data[0];
            }
            q->undos[i].now = r.deleted ? NULL : row_new(r.key, r.value);
            q->undos[i].old = rows_set(disk, r.key, q->undos[i].now);
            assert(!r.added || q->undos[i].old == NULL);
            entries += !r.deleted && kv_log_index(r.key) != 0 ? 1 : 0;
        }
        assert(entries == 0 || q->log || begins);
        q->prev = disk->newest;
        *(q->prev != NULL ? &q->prev->next : &disk->oldest) = q;
        disk->newest = q;
        kv->counts.batches++;
        kv->counts.rows += batch->count;
        kv->counts.row_bytes += batch->rows.size;
        kv->counts.queued_bytes += batch->rows.size;
        if (watched.size > 0) {
            disk->wrote(disk->wrote_arg, watched);
        }
    }
    mesh_buf_clear(&batch->rows);
    batch->count = 0;
    return ticket;
}

void store_kv_prefetch(const store_kv *kv, const mesh_slice *keys, size_t n)
{
    (void)kv;
    (void)keys;
    (void)n;
}

void store_kv_request_flush(store_kv *kv, uint64_t ticket)
{
    if (kv->disk == NULL || ticket <= kv->wanted) {
        return;
    }
    kv->wanted = ticket;
    for (queued *q = kv->disk->newest; q != NULL && q->ticket >= ticket; q = q->prev) {
        q->sync = q->sync || q->ticket == ticket;
    }
}

uint64_t store_kv_durable(store_kv *kv)
{
    return kv->durable;
}

uint64_t store_kv_logged(store_kv *kv)
{
    return kv->logged;
}

mesh_err store_kv_log_begin(store_kv *kv, store_kv_batch *batch)
{
    assert(!store_kv_log_begun(kv) || kv->disk == NULL);
    store_kv_batch_put(batch, begun, (mesh_slice){ NULL, 0 });
    return store_kv_wait(kv, store_kv_write(kv, batch, true));
}

mesh_err store_kv_wait(store_kv *kv, uint64_t ticket)
{
    assert(ticket < kv->next_ticket);
    if (kv->disk == NULL) {
        return MESH_IO;
    }
    if (flush_to(kv->disk, ticket)) {
        delay_loop(kv->disk, STORE_KV_IO_FLUSH);
    }
    return kv->durable >= ticket ? MESH_OK : kv->error;
}

void store_kv_deleted(store_kv *kv, mesh_slice key, uint64_t bytes)
{
    (void)kv, (void)key, (void)bytes;
}

/* Does nothing: there are no files that could retain deleted data. */
void store_kv_log_next_file(store_kv *kv)
{
    (void)kv;
}

bool store_kv_purge_pending(const store_kv *kv)
{
    return kv->disk != NULL && kv->disk->needs_purge;
}

bool store_kv_purge(store_kv *kv, uint64_t within_ms)
{
    sim_disk *disk = kv->disk;
    if (disk != NULL && disk->is_large) {
        if (kv->long_views > 0) {
            disk->paused_polls++;
            return false;
        }
        disk->purge_polls++;
        if (disk->purge_polls <= within_ms / 1000 || disk->purge_polls <= disk->purge_ms / 1000) {
            return false;
        }
        disk->purge_polls = 0;
        disk->purges++;
        return true;
    }
    if (kv->disk != NULL && kv->views == 0) {
        kv->disk->needs_purge = false;
    }
    return !store_kv_purge_pending(kv);
}

uint64_t store_kv_purge_all_ms(store_kv *kv)
{
    return kv->disk != NULL ? kv->disk->purge_all_ms : 0;
}

bool store_kv_full(const store_kv *kv)
{
    return kv->counts.queued_bytes > STORE_KV_QUEUE_MAX;
}

mesh_err store_kv_error(const store_kv *kv)
{
    return kv->error;
}

int store_kv_fd(store_kv *kv)
{
    (void)kv;
    return -1;
}

void store_kv_fd_clear(store_kv *kv)
{
    (void)kv;
}

uint64_t store_kv_free_bytes(store_kv *kv)
{
    return kv->disk != NULL ? kv->disk->free_bytes : 0;
}

uint64_t store_kv_used_bytes(store_kv *kv)
{
    (void)kv;
    return 0;
}

store_kv_counts store_kv_counted(const store_kv *kv)
{
    return kv->counts;
}

#include "tests/simulator/kv_mem_iter.h"

#include "tests/simulator/kv_mem_beside.h"
