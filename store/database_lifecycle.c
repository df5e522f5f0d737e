/* Opens, closes and reopens a store's database, monitors disk space, and handles disk failures as store/database.h
 * describes. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "mesh/os/system.h"
#include "store/apply/model/metrics.h"
#include "store/database_priv.h"
#include "store/kv/leveldb/kv_disk.h"
#include "store/kv/leveldb/kv_format.h"
#include "store/refound.h"
#include "store/reserve.h"

#define MIB (1024 * 1024)
#define WHY_SIZE 1024
#define FLUSH_ROOM_MAX (64 * MIB)

/* ---- opening and closing ---- */

/* Closes the core and the database. It first rejects all waiting requests: the links to their routers stay up, so
 * the routers would otherwise wait until the requests time out. */
static void close_database(store_database *d)
{
    if (d->core != NULL) {
        store_core_refuse_all(d->core, d->out);
    }
    store_core_destroy(&d->core);
    if (d->kv != NULL) {
        if (store_kv_fd(d->kv) >= 0) {
            mesh_loop_unwatch_fd(d->loop, store_kv_fd(d->kv));
        }
        store_kv_close(&d->kv);
    }
    mesh_stats_set(d->stats, STAT_OPEN, 0);
}

static uint64_t free_min_bytes(const store_database *d)
{
    return (uint64_t)mesh_conf_int(d->conf, "store.free_min_mib") * MIB;
}

/* Returns the free space beyond what the store needs to stay open: room to flush LevelDB's write buffer, and the space
 * that its reserve has released. */
static uint64_t spare_bytes(const store_database *d, uint64_t free_bytes)
{
    uint64_t needed = mesh_min(free_min_bytes(d) / 4, FLUSH_ROOM_MAX) + d->released_bytes;
    return free_bytes > needed ? free_bytes - needed : 0;
}

static void check_space(store_database *d, mesh_time now)
{
    uint64_t free_bytes = store_kv_free_bytes(d->kv);
    bool low = free_bytes < free_min_bytes(d);
    store_reserve_adjust(d->path, free_bytes, free_min_bytes(d));
    d->space_at = now.mono + STORE_SPACE_MS;
    mesh_stats_set(d->stats, STAT_FREE, free_bytes);
    mesh_stats_set(d->stats, STAT_USED, store_kv_used_bytes(d->kv));
    mesh_stats_set(d->stats, STAT_LOW, low);
    d->released_bytes = low ? d->released_bytes : 0;
    store_core_set_space(d->core, !low);
    store_core_set_spare(d->core, spare_bytes(d, free_bytes));
    store_kv_format_tick(d->kv, low ? 0 : free_bytes - free_min_bytes(d), now.mono);
    if (low != d->space_low) {
        d->space_low = low;
        mesh_log(low ? MESH_ERROR : MESH_INFO, low ? "space_low" : "space_back",
                 "free_mib=%" PRIu64 " store.free_min_mib=%" PRId64 " writes=%s", free_bytes / MIB,
                 mesh_conf_int(d->conf, "store.free_min_mib"), low ? "refused" : "taken");
    }
}

/* The range of LevelDB's write buffer if store.write_buffer_mib is 0. */
#define WRITE_BUFFER_AUTO_MIN (STORE_WRITE_BUFFER_MIB * MIB)
#define WRITE_BUFFER_AUTO_MAX (256 * MIB)

/* Returns an equal share of the memory for each store on this host, as far as the endpoints show. */
static uint64_t memory_share(const store_database *d)
{
    const size_t host_size = (size_t)(strrchr(d->node->endpoint, ':') - d->node->endpoint) + 1;
    uint64_t stores = 0;
    for (size_t i = 0; i < mesh_conf_nodes(d->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(d->conf, (mesh_peer)i);
        if (node->role == MESH_STORE && strncmp(node->endpoint, d->node->endpoint, host_size) == 0) {
            stores++;
        }
    }
    return mesh_min(mesh_system_memory_limit(""), mesh_system_memory() / mesh_max(stores, 1));
}

static store_kv_options kv_options(const store_database *d)
{
    uint64_t fixed = (uint64_t)mesh_conf_int(d->conf, "store.write_buffer_mib") * MIB;
    return (store_kv_options){ .write_buffer = fixed != 0 ? fixed : WRITE_BUFFER_AUTO_MIN,
                               .write_buffer_max = fixed != 0 ? fixed : WRITE_BUFFER_AUTO_MAX,
                               .block_cache = (uint64_t)mesh_conf_int(d->conf, "store.block_cache_mib") * MIB,
                               .max_open_files = (int)mesh_conf_int(d->conf, "store.max_open_files"),
                               .memory = memory_share(d),
                               .read_threads = (unsigned)mesh_conf_int(d->conf, "store.read_threads"),
                               .purge_rate_max = (uint64_t)mesh_conf_int(d->conf, "store.forget_mib_s") * MIB };
}

static uint64_t clock_us(void *arg)
{
    (void)arg;
    return mesh_clock_us();
}

static mesh_err open_core(store_database *d, mesh_time now, char *why)
{
    if (store_kv_fd(d->kv) >= 0) {
        mesh_loop_watch_fd(d->loop, store_kv_fd(d->kv));
    }
    store_core_conf conf = {
        .conf = d->conf, .self = d->self, .seed = mesh_rand_seed(), .path = d->path, .options = kv_options(d)
    };
    conf.clock.now_us = clock_us;
    conf.lost = d->lost;
    conf.peers = d->peers;
    conf.distances = d->distances;
    conf.generations = &d->generations.known;
    conf.may_bootstrap = d->may_bootstrap = store_database_may_bootstrap(d);
    conf.snapshot_source = d->snapshot_source;
    conf.stats = d->core_stats;
    conf.cold = store_cold_workers_conf(d->conf);
    return store_core_new(&conf, d->kv, now, &d->core, why, WHY_SIZE);
}

/* Makes one attempt to open the database. why must hold WHY_SIZE bytes. On error, everything is closed. */
static mesh_err open_once(store_database *d, mesh_time now, char *why)
{
    store_kv_options options = kv_options(d);
    why[0] = '\0';
    d->lost = !d->alone && store_kv_is_lost(d->path);
    mesh_stats_set(d->stats, STAT_LOST, d->lost);
    if (!d->lost && store_kv_is_half_restored(d->path)) {
        snprintf(why, WHY_SIZE, "a restore into this directory was interrupted");
        return MESH_NOT_FOUND;
    }
    mesh_err err = store_kv_open(d->path, &options, &d->kv, why, WHY_SIZE);
    if (err == MESH_OK) {
        err = open_core(d, now, why);
    }
    if (err != MESH_OK) {
        close_database(d);
        return err;
    }
    mesh_stats_set(d->stats, STAT_OPEN, 1);
    mesh_stats_set(d->stats, STAT_MEMORY, options.memory);
    d->opens++;
    d->is_halted = false;
    /* Called for its side effect: it deletes a sparse reserve file (store/reserve.h), which holds no disk space for
     * emergencies. check_space then recreates the file. */
    (void)store_reserve_load(d->path);
    check_space(d, now);
    for (size_t i = 0; i < mesh_conf_peers(d->conf); i++) { /* tell the new core which links are already up */
        if (d->boots[i] != 0) {
            store_core_up(d->core, (mesh_peer)i, d->boots[i], now, d->out);
        }
    }
    mesh_log(MESH_INFO, "database_open", "path=%s epoch=%" PRIu64, d->path,
             mesh_stats_get(store_core_stats(d->core), STORE_M_RING_EPOCH));
    return MESH_OK;
}

/* Logs why the database cannot be opened. Returns the exit status. */
static int log_refused(const store_database *d, mesh_err err, const char *why)
{
    const char *next = NULL; /* advice for the operator if the data was rejected */
    if (err == MESH_FULL) {
        return 2; /* the limit on quarantined databases is reached; the error is already logged */
    }
    if (err == MESH_CORRUPT) {
        next = "nothing was changed; restore a backup, or recover the data into a copy with: parley store salvage";
    } else if (err == MESH_MALFORMED) {
        next = "nothing was changed; if the shard runs on its other replicas, empty the directory; otherwise see "
               "docs/operations/integrity.md";
    } else if (err == MESH_NOT_FOUND) {
        next = "nothing was changed; run the same parley restore again, or delete the directory to start without data";
    } else if (err == MESH_CONFLICT) {
        next = "nothing was changed; this database belongs to another node or cluster";
    } else if (err == MESH_UNSUPPORTED) {
        next = "nothing was changed; run that version again, or restore a backup";
        why = why[0] != '\0' ? why : "a later version wrote it; downgrade is not possible";
    }
    if (next != NULL) {
        mesh_log(MESH_ERROR, "data_refused", "path=%s reason=%s next=%s", d->path, why, next);
        return 2;
    }
    if (strstr(why, STORE_KV_IN_USE) != NULL) {
        mesh_log(MESH_ERROR, "database_in_use", "path=%s reason=%s next=%s", d->path, why,
                 "another process is running this store; stop it first");
        return 1;
    }
    mesh_log(MESH_ERROR, "database_not_open", "path=%s error=%s reason=%s next=%s", d->path, mesh_err_name(err), why,
             strstr(why, strerror(EACCES)) != NULL
                 ? "make the user that runs the store the owner of all files in the directory"
             : strstr(why, strerror(EROFS)) != NULL ? "check the disk, then mount it read-write"
                                                    : "check the disk");
    return 1;
}

static void drop_out(store_database *d)
{
    mesh_out_destroy(&d->out);
    d->out = mesh_out_new(mesh_conf_peers(d->conf));
}

/* Quarantines the closed database. Errors: as store_kv_quarantine. */
static mesh_err quarantine(store_database *d, mesh_time now, const char *found)
{
    char stamp[32], kept[PATH_MAX + 64] = "";
    struct tm tm;
    time_t wall = (time_t)(now.wall / 1000);
    gmtime_r(&wall, &tm);
    strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &tm);
    mesh_err err = store_kv_quarantine(d->path, stamp, kept, sizeof kept);
    if (err == MESH_OK) {
        mesh_stats_add(d->stats, STAT_QUARANTINES, 1);
        mesh_log(MESH_ERROR, "data_quarantined", "path=%s reason=%s kept=%s next=%s", d->path, found, kept,
                 "the store starts empty and recovers from the other replicas; check the disk, then delete the kept "
                 "directory");
    } else if (err == MESH_FULL) {
        mesh_log(MESH_ERROR, "quarantine_full", "path=%s reason=%s max=%d next=%s", d->path, found,
                 STORE_QUARANTINES_MAX,
                 "nothing was changed; this disk has failed repeatedly: replace it, or delete the quarantine-* "
                 "directories, then start again");
    } else {
        mesh_log(MESH_ERROR, "quarantine_failed", "path=%s reason=%s error=%s", d->path, found, mesh_err_name(err));
    }
    return err;
}

/* Schedules the next attempt to open the database, STORE_REOPEN_MS from now. Reads the clock again, because the failed
 * attempt may itself have taken STORE_REOPEN_MS. With the time from before the attempt, attempts could run back to
 * back, and the store answers no requests during an attempt. */
static void schedule_reopen(store_database *d)
{
    d->retry_at = mesh_clock_now().mono + STORE_REOPEN_MS;
}

/* Deletes the disk space reserve. Returns false if there is none. */
static bool release_reserve(store_database *d)
{
    uint64_t size = store_reserve_load(d->path);
    if (size == 0) {
        return false;
    }
    d->released = true;
    d->released_bytes = size;
    (void)store_reserve_resize(d->path, size, 0);
    mesh_log(MESH_WARN, "reserve_released", "path=%s mib=%" PRIu64 " next=%s", d->path, size / MIB,
             "the disk is full, and the store uses its reserve to serve reads; free disk space");
    return true;
}

static void wait_for_space(store_database *d, const char *why)
{
    mesh_stats_add(d->stats, STAT_FULLS, 1);
    mesh_log(MESH_ERROR, "disk_full", "path=%s reason=%s next=%s", d->path, why,
             "no acknowledged data is lost; all requests are rejected until the database has space to reopen");
    close_database(d);
    (void)release_reserve(d);
    d->disk_full = true;
    schedule_reopen(d);
}

static void fail(store_database *d, int status)
{
    d->status = status;
    mesh_loop_stop(d->loop);
}

/* Like open_once, but handles corrupt data. If the shard has other replicas, quarantines the data and opens an empty
 * database. If STORE_QUARANTINES_MAX is already reached, logs an error and returns MESH_FULL instead. If this is the
 * shard's only store, tries to open the database without its damaged Raft log file. */
static mesh_err open_or_quarantine(store_database *d, mesh_time now, char *why)
{
    mesh_err err = open_once(d, now, why);
    if (err == MESH_CORRUPT && !d->alone) {
        err = quarantine(d, now, why);
        err = err == MESH_OK ? open_once(d, now, why) : err;
    } else if (err == MESH_CORRUPT && strstr(why, ".raft") != NULL) {
        err = store_refound_damaged_log(d->conf, d->self, d->path, kv_options(d));
        err = err == MESH_OK ? open_once(d, now, why) : err;
    }
    return err;
}

/* Like open_or_quarantine. If the disk is full, deletes the file that reserves disk space and tries once more. */
static mesh_err open_with_reserve(store_database *d, mesh_time now, char *why)
{
    mesh_err err = open_or_quarantine(d, now, why);
    return err == MESH_NO_SPACE && release_reserve(d) ? open_or_quarantine(d, now, why) : err;
}

/* ---- reopening after a failure ---- */

static void open_again(store_database *d, mesh_time now)
{
    char why[WHY_SIZE];
    mesh_err err = open_with_reserve(d, now, why);
    d->disk_full = err == MESH_NO_SPACE;
    if (d->disk_full) {
        schedule_reopen(d);
    } else if (err != MESH_OK) {
        fail(d, log_refused(d, err, why));
    }
}

/* Quarantines the open database, which is corrupt or stale, and starts empty. Stops the process if that fails. */
static void quarantine_and_reopen(store_database *d, mesh_time now, const char *found)
{
    close_database(d);
    mesh_err err = quarantine(d, now, found);
    if (err == MESH_OK) {
        open_again(d, now);
    } else {
        fail(d, err == MESH_FULL ? 2 : 1);
    }
}

/* Stops the process because the log has an entry of a type that this version does not support. All earlier entries have
 * been applied, and the unsupported entry has changed nothing, so a later version can still use the data. */
static void stop_at_entry(store_database *d)
{
    mesh_log(MESH_ERROR, "data_refused", "path=%s reason=%s next=%s", d->path,
             "the log contains an entry written by a later version; downgrade is not possible",
             "the entry was not applied; run that version again, or restore a backup");
    fail(d, 2);
}

/* Returns a description of the corruption for the log, with the name of the unreadable file if it is known. `why` is a
 * buffer of WHY_SIZE bytes. */
static const char *describe_corruption(const store_database *d, char *why)
{
    return store_kv_unreadable(d->path, why, WHY_SIZE) ? why : "a checksum is wrong, or a file is missing";
}

/* A shard's only store has no peers to wait for. */
static void on_halt(store_database *d)
{
    drop_out(d);
    d->is_halted = true;
    if (d->alone) {
        mesh_log(MESH_ERROR, "data_refused", "path=%s reason=%s next=%s", d->path,
                 "a log entry needs a row that cannot be decoded; see apply_halted",
                 "nothing was lost; see docs/operations/integrity.md");
        fail(d, 2);
    }
}

static void check_error(store_database *d, mesh_time now)
{
    char why[WHY_SIZE];
    mesh_err err = store_core_error(d->core);
    if (store_core_is_halted(d->core)) {
        if (!d->is_halted) {
            on_halt(d);
        }
        return;
    }
    if (err != MESH_OK) {
        drop_out(d);
    }
    if (err == MESH_CORRUPT && !d->alone) {
        quarantine_and_reopen(d, now, describe_corruption(d, why));
    } else if (err == MESH_CORRUPT) {
        mesh_log(MESH_ERROR, "data_refused", "path=%s reason=%s next=%s", d->path, describe_corruption(d, why),
                 "check the disk; restore a backup, or recover the data into a copy with: parley store salvage");
        fail(d, 2);
    } else if (err == MESH_NO_SPACE) {
        wait_for_space(d, "a write failed");
    } else if (err == MESH_UNSUPPORTED) {
        stop_at_entry(d);
    } else if (err != MESH_OK) {
        mesh_log(MESH_ERROR, "disk_failed", "path=%s error=%s free_mib=%" PRIu64 " next=%s", d->path,
                 mesh_err_name(err), store_kv_free_bytes(d->kv) / MIB,
                 "writes can no longer be acknowledged; stopping, check the disk");
        fail(d, 1);
    }
}

/* Carries out the verdict STORE_QUARANTINE. */
static void rebuild(store_database *d, mesh_time now)
{
    const char *source = store_core_snapshot_source(d->core);
    const char *reason = "another replica reports that the data is stale";
    if (store_core_is_stuck(d->core)) {
        reason = "an operator rebuilds this outdated replica";
    } else if (source != NULL) {
        reason = "an operator rebuilds this replica";
    } else if (store_core_is_halted(d->core)) {
        reason = "a majority has applied an entry for which this replica has a bad row";
    } else {
        drop_out(d); /* in the other cases, it holds nothing that rests on stale rows */
    }
    snprintf(d->snapshot_source, sizeof d->snapshot_source, "%s", source != NULL ? source : "");
    quarantine_and_reopen(d, now, reason);
}

/* Reopens, replaces or quarantines the database if the core asks for it (store_verdict). */
static void check_verdict(store_database *d, mesh_time now)
{
    char why[WHY_SIZE] = "";
    store_verdict verdict = d->core != NULL ? store_core_verdict(d->core) : STORE_CONTINUE;
    if (verdict == STORE_CONTINUE) {
        return;
    }
    if (verdict == STORE_QUARANTINE) {
        rebuild(d, now);
        return;
    }
    close_database(d);
    if (verdict == STORE_REOPEN_LATER) {
        d->retry_at = now.mono + STORE_REOPEN_MS;
        return;
    }
    mesh_err err = verdict == STORE_SWITCH ? store_kv_switch(d->path, why, sizeof why) : MESH_OK;
    mesh_log(err == MESH_OK ? MESH_INFO : MESH_ERROR, "database_replaced", "path=%s copy=%d error=%s reason=%s",
             d->path, verdict == STORE_SWITCH, mesh_err_name(err), why);
    /* Reopen even if the switch to the snapshot failed: store_kv_open completes it or rolls it back. */
    open_again(d, now);
}

/* Clears the on-disk marker that says that this replica has lost its data, once the replica is a voter again. The
 * leader promotes a replica only after it has caught up, so the data is back by then. */
static void check_lost(store_database *d)
{
    if (d->lost && d->core != NULL && store_core_votes(d->core)) {
        mesh_err err = store_kv_clear_lost(d->path);
        mesh_log(err == MESH_OK ? MESH_INFO : MESH_ERROR, "data_rebuilt", "path=%s error=%s", d->path,
                 mesh_err_name(err));
        d->lost = false;
        d->snapshot_source[0] = '\0';
        store_core_forget_source(d->core);
        mesh_stats_set(d->stats, STAT_LOST, 0);
    }
}

/* Acts on a store that waits for an operator. A cluster's store keeps running, so that `parley doctor` can ask it. */
static void check_stuck(store_database *d, bool looks_again, mesh_time now)
{
    if (looks_again && !store_core_has_group(d->core) && !d->may_bootstrap && store_database_may_bootstrap(d)) {
        close_database(d);
        open_again(d, now);
    } else if (store_core_is_stuck(d->core) && strncmp(d->node->endpoint, "inproc://", 9) == 0) {
        fail(d, 2);
    }
}

/* ---- entry points ---- */

int store_database_open(store_database *d, mesh_time now)
{
    char why[WHY_SIZE];
    mesh_err err = open_with_reserve(d, now, why);
    if (err == MESH_NO_SPACE) {
        wait_for_space(d, why);
        return 0;
    }
    return err == MESH_OK ? 0 : log_refused(d, err, why);
}

/* Runs one turn of the core, and exchanges jobs between it and the threads of cold storage. */
static mesh_ms turn_core(store_database *d, mesh_time now)
{
    store_cold_job *job;
    while ((job = store_cold_workers_take(d->cold)) != NULL) {
        store_core_cold_done(d->core, &job);
    }
    mesh_ms next = store_core_turn(d->core, now, d->out);
    while ((job = store_core_cold_take(d->core)) != NULL) {
        store_cold_workers_put(d->cold, &job);
    }
    return next;
}

mesh_ms store_database_turn(store_database *d, mesh_time now)
{
    if (d->core == NULL && now.mono >= d->retry_at) {
        open_again(d, now);
    }
    if (d->core == NULL) {
        return d->retry_at;
    }
    bool periodic = now.mono >= d->space_at;
    if (periodic) {
        check_space(d, now);
    }
    store_kv_fd_clear(d->kv);
    store_kv_disk_sample(d->kv, now.mono);
    uint64_t before = d->opens;
    mesh_ms next = turn_core(d, now);
    check_error(d, now);
    check_verdict(d, now);
    check_lost(d);
    if (d->core != NULL) {
        store_database_save_generations(d, periodic);
        check_stuck(d, periodic, now);
    }
    /* If the database was reopened during this turn, schedule the new core's first turn immediately. */
    next = d->opens != before ? now.mono : next;
    return mesh_earlier(next, d->core != NULL ? d->space_at : d->retry_at);
}

void store_database_stop(store_database *d)
{
    close_database(d);
    /* Recreate the file that reserves disk space. Otherwise the program that filled the disk could take that space
     * before the next start. */
    if (d->released) {
        store_reserve_reclaim(d->path, free_min_bytes(d));
    }
}
