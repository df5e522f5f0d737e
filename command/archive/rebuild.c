/* Loads a base into LevelDB, and replays log objects on it. */
#include "command/archive/rebuild.h"

#include <errno.h>
#include <inttypes.h>
#include <malloc.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "command/backup/backup_files.h"
#include "mesh/base/num.h"
#include "mesh/os/system.h"
#include "store/apply/model/cache_limits.h"
#include "store/apply/model/metrics.h"
#include "store/kv/kv_rows.h"
#include "store/recovery/backup.h"
#include "store/recovery/budget.h"

#define WHY_SIZE 512
#define AMPLE_MIB 1024
#define PART_SIZE (512u * 1024)  /* typical, in the archive */
#define READER_BYTES (16u << 20) /* of the memory, for each thread that reads ahead */

static store_kv_options options_of(const cmd_rebuild *r)
{
    const store_kv_options wanted = { .write_buffer = 32u << 20, .block_cache = 32u << 20, .max_open_files = 500 };
    return store_budget_options(r->memory, wanted);
}

static size_t readers_of(const cmd_rebuild *r)
{
    return (size_t)mesh_max(r->memory / READER_BYTES, 1);
}

void cmd_rebuild_prepare(void)
{
    const uint64_t mib = mesh_system_memory() >> 20;
    if (mib < AMPLE_MIB) {
        /* By default, glibc raises this threshold, and its heaps then keep the freed buffers. */
        (void)mallopt(M_MMAP_THRESHOLD, 256 * 1024);
    }
    if (mib < STORE_BUDGET_LIMIT_MIN_MIB) {
        fprintf(stderr,
                "parley: warning: the memory limit is %" PRIu64
                " MiB, so the kernel may kill this command; raise it to at least %d MiB\n",
                mib, STORE_BUDGET_LIMIT_MIN_MIB);
    }
}

static mesh_err fail_locally(const cmd_rebuild *r, mesh_err err, const char *why)
{
    if (err == MESH_OK) {
        return err;
    }
    return cmd_storage_fail(r->storage, MESH_CLOSED, "the database in %s has failed: %s", r->dir,
                            why[0] != '\0' ? why : mesh_err_name(err));
}

/* ---- bases ---- */

mesh_err cmd_rebuild_check_base(cmd_storage *storage, const cmd_catalog_run *run, unsigned one_in, unsigned phase,
                                uint64_t *bytes_p)
{
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(storage, store_archive_object_parts(run->id).s, &listing);
    size_t at = 0;
    for (uint64_t part = 1; part <= run->base->parts && err == MESH_OK; part++) {
        const store_archive_name name = store_archive_object_part(run->id, part);
        mesh_slice plain;
        while (at < listing.n && strcmp(listing.objects[at].name, name.s) < 0) {
            at++;
        }
        if (at == listing.n || strcmp(listing.objects[at].name, name.s) != 0) {
            err = cmd_storage_fail(storage, MESH_NOT_FOUND, "%s is missing", name.s);
        } else {
            *bytes_p += listing.objects[at].size;
            if (one_in != 0 && part % one_in == phase) {
                err = cmd_storage_get(storage, name.s, &plain);
            }
        }
    }
    free(listing.objects);
    return err;
}

static bool is_digest(const Store__ArchiveBase *base, const uint8_t digest[STORE_BACKUP_DIGEST])
{
    return base->digest.len == STORE_BACKUP_DIGEST && memcmp(base->digest.data, digest, STORE_BACKUP_DIGEST) == 0;
}

static store_archive_name part_name(const void *run, size_t index)
{
    return store_archive_object_part(((const cmd_catalog_run *)run)->id, index + 1);
}

/* An interrupted load may have stored one part more than it has recorded. */
static bool is_stored(const store_kv_incoming *in, mesh_slice rows)
{
    const mesh_slice last = store_kv_incoming_last_key(in);
    mesh_slice key = { 0 }, value;
    while (store_kv_rows_next(&rows, &key, &value) == MESH_OK) {
    }
    return last.size > 0 && key.size == last.size && memcmp(key.data, last.data, last.size) == 0;
}

static mesh_err load_part(const cmd_rebuild *r, const cmd_catalog_run *run, cmd_read_ahead *ahead,
                          store_kv_incoming *in, cmd_rebuild_loaded *loaded)
{
    static const uint8_t note[1] = { 'R' };
    mesh_slice plain, rows;
    mesh_err err = cmd_read_ahead_next(ahead, &plain);
    if (err != MESH_OK) {
        return err;
    }
    if (store_archive_object_unpack(plain, NULL, NULL, NULL, &rows) != MESH_OK) {
        return cmd_storage_fail(r->storage, MESH_CORRUPT, "%s has an invalid header", part_name(run, loaded->parts).s);
    }
    err = store_kv_incoming_put(in, rows, (mesh_slice){ note, sizeof note });
    if (err != MESH_OK && (err != MESH_MALFORMED || !is_stored(in, rows))) {
        return fail_locally(r, err, "");
    }
    (void)crypto_generichash_update(&loaded->hash, rows.data, rows.size);
    loaded->parts++;
    return MESH_OK;
}

static mesh_err check_digest(const cmd_rebuild *r, const cmd_catalog_run *run, const cmd_rebuild_loaded *loaded)
{
    uint8_t digest[STORE_BACKUP_DIGEST];
    crypto_generichash_state hash = loaded->hash;
    (void)crypto_generichash_final(&hash, digest, sizeof digest);
    if (is_digest(run->base, digest)) {
        return MESH_OK;
    }
    return cmd_storage_fail(r->storage, MESH_CORRUPT, "%s does not match its manifest",
                            store_archive_object_parts(run->id).s);
}

static mesh_err open_incoming(const cmd_rebuild *r, const char *path, cmd_rebuild_loaded *loaded,
                              store_kv_incoming **in_p)
{
    char why[WHY_SIZE] = "";
    const store_kv_options options = options_of(r);
    if (loaded->parts > 0 && store_kv_incoming_open(path, &options, in_p, why, sizeof why) == MESH_OK &&
        store_kv_incoming_last_key(*in_p).size > 0) {
        return MESH_OK;
    }
    store_kv_incoming_close(in_p);
    loaded->parts = 0;
    (void)crypto_generichash_init(&loaded->hash, NULL, 0, STORE_BACKUP_DIGEST);
    if (!cmd_backup_files_remove(path)) {
        return fail_locally(r, MESH_IO, "");
    }
    return fail_locally(r, store_kv_incoming_open(path, &options, in_p, why, sizeof why), why);
}

static mesh_err finish_incoming(const cmd_rebuild *r, const char *path, store_kv_incoming **in_p)
{
    char why[WHY_SIZE] = "";
    store_kv_batch *nothing = store_kv_batch_new();
    mesh_err err = store_kv_incoming_finish(in_p, nothing);
    store_kv_batch_destroy(&nothing);
    if (err == MESH_OK) {
        err = store_kv_switch(path, why, sizeof why);
    }
    return fail_locally(r, err, why);
}

mesh_err cmd_rebuild_resume_load(cmd_rebuild *r, const cmd_catalog_run *run, cmd_rebuild_loaded *loaded,
                                 mesh_err (*save)(void *arg), void *arg)
{
    char path[STORE_BACKUP_PATH];
    store_kv_incoming *in = NULL;
    mesh_err err = cmd_rebuild_close(r);
    if (err == MESH_OK) {
        err = open_incoming(r, store_backup_path(path, r->dir, run->id.shard), loaded, &in);
    }
    if (err != MESH_OK) {
        return err;
    }
    /* Saved at once, so that no record describes a database that has just been replaced. */
    if (save != NULL) {
        err = save(arg);
    }
    cmd_read_ahead *ahead =
        cmd_read_ahead_new(r->storage, part_name, run, loaded->parts, run->base->parts, PART_SIZE, readers_of(r));
    while (err == MESH_OK && loaded->parts < run->base->parts) {
        err = load_part(r, run, ahead, in, loaded);
        if (err == MESH_OK && save != NULL) {
            err = save(arg);
        }
    }
    cmd_read_ahead_destroy(&ahead);
    if (err == MESH_OK) {
        err = check_digest(r, run, loaded);
    }
    if (err == MESH_OK) {
        err = finish_incoming(r, path, &in);
    }
    store_kv_incoming_close(&in);
    if (err == MESH_OK) {
        err = cmd_rebuild_open(r, run->id.shard);
    }
    return err;
}

mesh_err cmd_rebuild_load(cmd_rebuild *r, const cmd_catalog_run *run)
{
    cmd_rebuild_loaded nothing = { 0 };
    return cmd_rebuild_resume_load(r, run, &nothing, NULL, NULL);
}

/* ---- the database ---- */

mesh_err cmd_rebuild_open(cmd_rebuild *r, uint32_t shard)
{
    char path[STORE_BACKUP_PATH], why[WHY_SIZE] = "";
    const store_kv_options options = options_of(r);
    mesh_err err = store_kv_open(store_backup_path(path, r->dir, shard), &options, &r->kv, why, sizeof why);
    r->stats = store_metrics_new();
    if (err == MESH_OK) {
        err = store_fsm_new(r->conf, shard, r->kv, r->stats, &r->replay.fsm, why, sizeof why);
    }
    if (err == MESH_OK) {
        store_cache_limits_fit(r->replay.fsm, r->memory);
        r->replay.queue_max = store_budget_buffer(r->memory, STORE_KV_QUEUE_MAX);
    }
    return fail_locally(r, err, why);
}

static mesh_err apply(cmd_rebuild *r, const cmd_catalog_step *step, mesh_slice plain)
{
    const store_archive_name name = cmd_catalog_step_name(step);
    const mesh_err err = store_replay_apply(&r->replay, plain);
    if (err == MESH_UNSUPPORTED) {
        return cmd_storage_fail(r->storage, MESH_CLOSED, "%s was written by a later release; use that one", name.s);
    }
    if (err == MESH_OK || err == MESH_AGAIN) {
        return err;
    }
    if (store_kv_error(r->kv) != MESH_OK) {
        return fail_locally(r, err, "");
    }
    return cmd_storage_fail(r->storage, MESH_CORRUPT, "%s does not continue the log at index %" PRIu64, name.s,
                            r->replay.fsm->applied);
}

mesh_err cmd_rebuild_apply(cmd_rebuild *r, const cmd_catalog_step *step)
{
    mesh_slice plain;
    mesh_err err = cmd_storage_get(r->storage, cmd_catalog_step_name(step).s, &plain);
    if (err == MESH_OK) {
        err = apply(r, step, plain);
    }
    return err;
}

static store_archive_name step_name(const void *path, size_t index)
{
    return cmd_catalog_step_name(&((const cmd_catalog_path *)path)->steps[index]);
}

cmd_read_ahead *cmd_rebuild_read_ahead(const cmd_rebuild *r, const cmd_catalog_path *path, size_t first)
{
    uint64_t bytes = 0;
    for (size_t i = first; i < path->n_steps; i++) {
        bytes += path->steps[i].size;
    }
    const uint64_t mean_size = first < path->n_steps ? bytes / (path->n_steps - first) : 0;
    return cmd_read_ahead_new(r->storage, step_name, path, first, path->n_steps, mean_size, readers_of(r));
}

mesh_err cmd_rebuild_apply_next(cmd_rebuild *r, const cmd_catalog_step *step, cmd_read_ahead *ahead)
{
    mesh_slice plain;
    mesh_err err = cmd_read_ahead_next(ahead, &plain);
    if (err == MESH_OK) {
        err = apply(r, step, plain);
    }
    return err;
}

mesh_err cmd_rebuild_find_step(cmd_rebuild *r, const cmd_catalog_path *path, size_t *step_p)
{
    mesh_arena *arena = mesh_arena_new();
    mesh_err err = MESH_OK;
    size_t low = 0, high = path->n_steps;
    while (low + 1 < high && err != MESH_IO) {
        const size_t middle = low + (high - low) / 2;
        const Store__ArchiveLog *header;
        err = cmd_storage_get_message(r->storage, step_name(path, middle).s, &store__archive_log__descriptor, arena,
                                      &header, NULL);
        if (err == MESH_OK && header->after < r->replay.fsm->applied) {
            low = middle;
        } else {
            high = middle;
        }
    }
    mesh_arena_destroy(&arena);
    *step_p = low;
    return err == MESH_IO ? err : MESH_OK;
}

mesh_err cmd_rebuild_compare(cmd_rebuild *r, const cmd_catalog_run *run)
{
    store_backup_shard found = { 0 };
    mesh_err err = store_replay_finish(r->kv);
    if (err == MESH_OK) {
        err = store_backup_digest(r->kv, &found);
    }
    err = fail_locally(r, err, "");
    if (err == MESH_OK && !is_digest(run->base, found.digest)) {
        err = cmd_storage_fail(r->storage, MESH_CORRUPT, "%s differs from the previous base and the log after that",
                               store_archive_object_base(run->id).s);
    }
    return err;
}

mesh_err cmd_rebuild_close(cmd_rebuild *r)
{
    store_fsm_destroy(&r->replay.fsm);
    store_replay_fini(&r->replay);
    r->replay = (store_replay){ 0 };
    mesh_stats_destroy(&r->stats);
    mesh_err err = MESH_OK;
    if (r->kv != NULL) {
        err = store_replay_finish(r->kv);
    }
    store_kv_close(&r->kv);
    return fail_locally(r, err, "");
}
