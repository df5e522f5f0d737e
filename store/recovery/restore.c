/* Implements `parley restore`: creates the databases of a new cluster's stores from a backup, ready for their first
 * start.
 *
 * It first verifies the whole backup. It then builds one database per shard, in a temporary subdirectory of the shard's
 * first store. A backup's rows are copied there, and the files of a scratch database are linked. Either way the source
 * stays intact, so an interrupted restore can repeat this. The databases are moved into place only after all of them
 * are complete. */
#include "store/recovery/restore.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/archive_mark.h"
#include "store/consensus/consensus.h"
#include "store/generation_file.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "store/kv/scan.h"
#include "store/recovery/budget.h"
#include "store/recovery/restore_rows.h"
#include "store/recovery/restore_tenants.h"

#define READ_BYTES (256u * 1024)

/* ---- preliminary checks ---- */

/* Formats the name of a store's data directory into `path`. Returns NULL if the name is too long. */
static char *data_dir_of(const restore *r, const char *store, char path[STORE_BACKUP_PATH])
{
    int n = snprintf(path, STORE_BACKUP_PATH, "%s/%s", mesh_conf_str(r->conf, "store.path"), store);
    return n > 0 && n + 16 < STORE_BACKUP_PATH ? path : NULL;
}

/* Returns true if the directory has any entry other than lost+found and the `incoming` directory of an interrupted
 * restore. */
static bool has_anything(const char *path)
{
    static const char *const ignored[] = { ".", "..", "lost+found", "incoming" };
    DIR *dir = opendir(path);
    bool any = dir == NULL && errno != ENOENT;
    for (struct dirent *e = dir != NULL ? readdir(dir) : NULL; e != NULL && !any; e = readdir(dir)) {
        any = true;
        for (size_t i = 0; i < sizeof ignored / sizeof *ignored; i++) {
            any = any && strcmp(e->d_name, ignored[i]) != 0;
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return any;
}

static bool has_log_file(const char *path)
{
    DIR *dir = opendir(path);
    bool found = false;
    for (const struct dirent *e; dir != NULL && !found && (e = readdir(dir)) != NULL;) {
        found = strstr(e->d_name, ".raft") != NULL;
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return found;
}

/* Returns true if the directory has the database of a stopped store that was waiting for its shard's data. Opening a
 * database writes to it, so one that has a Raft log is not opened. */
static bool has_empty_database(const char *path)
{
    char why[256];
    store_kv *kv = NULL;
    store_kv_options options = {
        .write_buffer = 1u << 20, .block_cache = 1u << 20, .max_open_files = 100, .read_only = true
    };
    bool empty = store_kv_files_any(path, why, sizeof why) && !store_kv_files_in_use(path) && !has_log_file(path) &&
                 store_kv_open(path, &options, &kv, why, sizeof why) == MESH_OK && store_consensus_stored_id(kv) == 0;
    store_kv_close(&kv);
    return empty;
}

static mesh_err check_data_dirs(restore *r)
{
    for (size_t i = 0; i < mesh_conf_nodes(r->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(r->conf, (mesh_peer)i);
        char path[STORE_BACKUP_PATH];
        if (node->role != MESH_STORE) {
            continue;
        }
        if (data_dir_of(r, node->name, path) == NULL) {
            return restore_refuse(r, MESH_IO, "the path is too long", node->name);
        }
        if (has_anything(path) && !has_empty_database(path)) {
            return restore_refuse(r, MESH_CONFLICT,
                                  "the directory already contains data; restore requires empty stores", path);
        }
    }
    return MESH_OK;
}

static mesh_err check_manifest(restore *r, const store_backup *backup)
{
    if (strcmp(backup->hash_key, mesh_conf_str(r->conf, "cluster.hash_key")) != 0) {
        return restore_refuse(r, MESH_CONFLICT, "cluster.hash_key in the config differs from the backup's manifest",
                              r->dir);
    }
    if (backup->n_shards != mesh_conf_shards(r->conf)) {
        return restore_refuse(r, MESH_CONFLICT, "the number of shards in the config differs from the backup", r->dir);
    }
    if (backup->data_format < STORE_FORMAT_MIN || backup->data_format > STORE_FORMAT) {
        return restore_refuse(r, MESH_UNSUPPORTED,
                              "the backup has an unsupported data format; restore it with the version that created it",
                              r->dir);
    }
    for (size_t i = 0; i < backup->n_shards; i++) {
        if (restore_first_store(r->conf, i) == NULL) {
            return restore_refuse(r, MESH_CONFLICT, "the config has a shard without stores", r->dir);
        }
        if (!backup->shards[i].present) {
            return restore_refuse(r, MESH_CONFLICT, "the backup does not contain all shards", r->dir);
        }
    }
    return MESH_OK;
}

/* ---- loading ---- */

/* Opens each shard's database in the directory that `backup` lists for it, or in r->dir if `backup` is NULL. */
static mesh_err open_all(restore *r, const store_backup *backup)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < r->n && err == MESH_OK; i++) {
        err = store_backup_open(backup != NULL ? backup->shards[i].dir : r->dir, i, &r->shards[i].kv, r->why,
                                r->why_size);
    }
    return err;
}

/* `key` is the key of a webhook queue row. If that row's webhook is not in the config, adds the webhook's name to
 * r->counts->unknown_hooks. A store deletes such rows after STORE_WEBHOOKS_KEEP_MS. */
static void note_hook(restore *r, mesh_slice key)
{
    const uint8_t *end = key.data + key.size;
    const uint8_t *gap =
        key.size > STORE_KEY_SLOT ? memchr(key.data + STORE_KEY_SLOT, 0, key.size - STORE_KEY_SLOT) : NULL;
    if (gap == NULL || memchr(gap + 1, 0, (size_t)(end - gap - 1)) == NULL) {
        return;
    }
    const char *name = (const char *)gap + 1;
    for (size_t i = 0; i < mesh_conf_webhooks(r->conf); i++) {
        if (strcmp(mesh_conf_hook(r->conf, i)->name, name) == 0) {
            return;
        }
    }
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        char *noted = r->counts->unknown_hooks[i];
        if (noted[0] == '\0' || strcmp(noted, name) == 0) {
            snprintf(noted, sizeof r->counts->unknown_hooks[i], "%s", name);
            return;
        }
    }
}

static mesh_err note_hooks(restore *r, store_kv *kv)
{
    store_key queues;
    store_key_webhook_queues(&queues);
    store_scan scan = store_scan_prefix(kv, &queues);
    while (store_scan_next(&scan)) {
        note_hook(r, scan.key);
    }
    return store_scan_close(&scan, MESH_OK);
}

/* ---- writing ---- */

static mesh_err copy_rows(restore *r, restore_shard *shard, store_kv_incoming *in)
{
    /* A snapshot transfer saves its progress along with the rows, and a store resumes from that record after a restart.
     * Write an invalid record, so that a store cannot mistake an interrupted restore for such a transfer. */
    static const uint8_t note[1] = { 'R' };
    store_kv_view *view = store_kv_view_new(shard->kv);
    mesh_buf rows = { 0 }, last = { 0 };
    bool end = false;
    mesh_err err = MESH_OK;
    while (err == MESH_OK && !end) {
        mesh_buf_clear(&rows);
        err = store_kv_view_read(view, mesh_buf_slice(&last), READ_BYTES, &rows, &end);
        if (err == MESH_OK) {
            err = store_kv_incoming_put(in, mesh_buf_slice(&rows), (mesh_slice){ note, sizeof note });
        }
        mesh_slice rest = mesh_buf_slice(&rows), key = { NULL, 0 }, value;
        while (err == MESH_OK && store_kv_rows_next(&rest, &key, &value) == MESH_OK) {
            r->counts->rows++;
        }
        if (key.size > 0) {
            mesh_buf_clear(&last);
            mesh_buf_put(&last, key.data, key.size);
        }
    }
    store_kv_view_destroy(&view);
    mesh_buf_fini(&rows);
    mesh_buf_fini(&last);
    return err;
}

static mesh_err link_files(restore *r, size_t i, const store_backup_shard *source, const char *path)
{
    char from[STORE_BACKUP_PATH], to[STORE_BACKUP_PATH + 16];
    store_kv_close(&r->shards[i].kv);
    snprintf(to, sizeof to, "%s/incoming", path);
    r->counts->rows += source->rows;
    return store_kv_files_clone(store_backup_path(from, source->dir, i), to);
}

/* Also replaces the fingerprint of an earlier restore, which the backup may have. */
static void put_archive_mark(restore *r, restore_shard *shard, uint64_t fingerprint)
{
    if (fingerprint != store_archive_mark_fingerprint(shard->kv, r->arena)) {
        Store__ArchiveMarkRow row = STORE__ARCHIVE_MARK_ROW__INIT;
        store_key key;
        row.fingerprint = fingerprint;
        store_key_archive_mark(&key);
        restore_put_row(shard, &key, &row);
    }
}

static mesh_err fill(restore *r, size_t i, const store_backup_shard *source)
{
    char path[STORE_BACKUP_PATH];
    const store_kv_options wanted = { .write_buffer = 64u << 20, .block_cache = 4u << 20, .max_open_files = 500 };
    const store_kv_options options = store_budget_options(store_budget_share(1), wanted);
    store_kv_incoming *in = NULL;
    (void)data_dir_of(r, restore_first_store(r->conf, i), path);
    put_archive_mark(r, &r->shards[i], source->fingerprint);
    mesh_err err = note_hooks(r, r->shards[i].kv);
    if (err == MESH_OK) {
        err = store_kv_incoming_discard(path); /* of an interrupted restore */
    }
    if (err == MESH_OK && source->is_scratch) {
        err = link_files(r, i, source, path);
    }
    if (err == MESH_OK) {
        err = store_kv_incoming_open(path, &options, &in, r->why, r->why_size);
    }
    if (err == MESH_OK && !source->is_scratch) {
        err = copy_rows(r, &r->shards[i], in);
        store_kv_close(&r->shards[i].kv); /* the indexes of its table files would add up over the shards */
    }
    if (err == MESH_OK) {
        err = store_kv_incoming_finish(&in, r->shards[i].extra);
    }
    store_kv_incoming_close(&in);
    if (err != MESH_OK) {
        snprintf(r->why, r->why_size, "%s/incoming cannot be written: %s", path, mesh_err_name(err));
    }
    return err;
}

static bool has_database(const char *path, const char *subdirectory)
{
    char file[STORE_BACKUP_PATH + 32];
    snprintf(file, sizeof file, "%s%s/CURRENT", path, subdirectory);
    return access(file, F_OK) == 0;
}

/* Opening a database completes a switch, unless that has yet to move the previous database away. */
static mesh_err resume_switch(const char *path, char *why, size_t why_size)
{
    if (has_database(path, "") && has_database(path, "/incoming")) {
        return store_kv_switch(path, why, why_size);
    }
    const store_kv_options options = { .write_buffer = 64u << 20, .block_cache = 1u << 20, .max_open_files = 500 };
    store_kv *kv = NULL;
    const mesh_err err = store_kv_open(path, &options, &kv, why, why_size);
    store_kv_close(&kv);
    return err == MESH_OK ? store_kv_incoming_discard(path) : err;
}

/* Returns the highest generation that the stores on this host have recorded next to their directories. */
static uint64_t recorded_generation(const restore *r)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < mesh_conf_nodes(r->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(r->conf, (mesh_peer)i);
        char path[STORE_BACKUP_PATH];
        if (node->role == MESH_STORE && data_dir_of(r, node->name, path) != NULL) {
            highest = mesh_max(highest, store_generation_file_highest(path));
        }
    }
    return highest;
}

static mesh_err make(restore *r, const store_backup *backup, store_restore_suspension *suspension)
{
    uint64_t epoch;
    r->above_generation = recorded_generation(r);
    r->wall = mesh_clock_now().wall;
    mesh_err err = open_all(r, backup);
    if (err == MESH_OK) {
        err = restore_rows_check(r, &epoch);
    }
    if (err == MESH_OK) {
        err = restore_rows_make(r, epoch);
    }
    if (err == MESH_OK && suspension != NULL) {
        err = restore_tenants_suspend(r, suspension);
    }
    const char *path = mesh_conf_str(r->conf, "store.path");
    if (err == MESH_OK && mkdir(path, 0700) != 0 && errno != EEXIST) {
        err = restore_refuse(r, MESH_IO, strerror(errno), path);
    }
    for (size_t i = 0; i < r->n && err == MESH_OK; i++) {
        err = fill(r, i, &backup->shards[i]);
    }
    return err;
}

static void begin(restore *r, size_t n)
{
    r->n = n;
    r->shards = mesh_alloc(n * sizeof *r->shards);
    r->ring = mesh_ring_new(r->conf);
    r->arena = mesh_arena_new();
    r->rand.state = mesh_rand_seed();
    r->why[0] = '\0';
}

static void end(restore *r)
{
    for (size_t i = 0; i < r->n; i++) {
        store_kv_batch_destroy(&r->shards[i].extra);
        if (r->shards[i].kv != NULL) {
            store_kv_close(&r->shards[i].kv);
        }
    }
    mesh_arena_destroy(&r->arena);
    mesh_ring_destroy(&r->ring);
    free(r->shards);
}

static mesh_err fits(const mesh_conf *conf, const char *dir, const store_backup *backup, char *why, size_t why_size)
{
    uint64_t epoch;
    store_restore_counts counts = { 0 };
    restore r = { .conf = conf, .dir = dir, .counts = &counts, .why = why, .why_size = why_size };
    begin(&r, mesh_conf_shards(conf));
    mesh_err err = open_all(&r, backup);
    err = err == MESH_OK ? restore_rows_check(&r, &epoch) : err;
    end(&r);
    return err;
}

mesh_err store_restore_fits(const mesh_conf *conf, const char *dir, char *why, size_t why_size)
{
    return fits(conf, dir, NULL, why, why_size);
}

mesh_err store_restore_check_empty(const mesh_conf *conf, char *why, size_t why_size)
{
    return check_data_dirs(&(restore){ .conf = conf, .why = why, .why_size = why_size });
}

mesh_err store_restore_verify(const mesh_conf *conf, const store_backup *backup, char *why, size_t why_size)
{
    restore r = { .conf = conf, .dir = backup->shards[0].dir, .why = why, .why_size = why_size };
    mesh_err err = check_manifest(&r, backup);
    err = err == MESH_OK ? check_data_dirs(&r) : err;
    err = err == MESH_OK ? store_backup_check(backup, r.dir, why, why_size) : err;
    return err == MESH_OK ? fits(conf, r.dir, backup, why, why_size) : err;
}

mesh_err store_restore_write(const mesh_conf *conf, const store_backup *backup, store_restore_suspension *suspension,
                             store_restore_counts *counts, char *why, size_t why_size)
{
    restore r = { .conf = conf, .dir = backup->shards[0].dir, .counts = counts, .why = why, .why_size = why_size };
    *counts = (store_restore_counts){ 0 };
    begin(&r, backup->n_shards);
    mesh_err err = make(&r, backup, suspension);
    end(&r);
    return err;
}

bool store_restore_is_written(const mesh_conf *conf)
{
    const restore r = { .conf = conf };
    for (size_t i = 0; i < mesh_conf_shards(conf); i++) {
        char path[STORE_BACKUP_PATH];
        const char *store = restore_first_store(conf, i);
        if (store == NULL || data_dir_of(&r, store, path) == NULL ||
            (!has_database(path, "") && !has_database(path, "/incoming"))) {
            return false;
        }
    }
    return true;
}

mesh_err store_restore_place(const mesh_conf *conf, bool was_interrupted, char *why, size_t why_size)
{
    const restore r = { .conf = conf };
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < mesh_conf_shards(conf) && err == MESH_OK; i++) {
        char path[STORE_BACKUP_PATH];
        (void)data_dir_of(&r, restore_first_store(conf, i), path);
        err = was_interrupted ? resume_switch(path, why, why_size) : store_kv_switch(path, why, why_size);
    }
    return err;
}

mesh_err store_restore_run(const mesh_conf *conf, const char *dir, store_restore_counts *counts, char *why,
                           size_t why_size)
{
    store_backup *backup = NULL;
    *counts = (store_restore_counts){ 0 };
    why[0] = '\0';
    mesh_err err = store_backup_load(dir, &backup, why, why_size);
    if (err == MESH_OK) {
        err = store_restore_verify(conf, backup, why, why_size);
    }
    if (err == MESH_OK) {
        err = store_restore_write(conf, backup, NULL, counts, why, why_size);
    }
    if (err == MESH_OK) {
        err = store_restore_place(conf, false, why, why_size);
    }
    store_backup_destroy(&backup);
    return err;
}
