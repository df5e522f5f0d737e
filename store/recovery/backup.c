/* Writes and parses the backup manifest, and verifies a backup's databases against it. Used by `parley backup` and by
 * restore. */
#include "store/recovery/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/version.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/cold/cold_block.h"
#include "store/consensus/consensus_log.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "store/kv/scan.h"
#include "store/recovery/budget.h"

#define OPEN_TABLE_BYTES (1u << 20) /* of the memory, for the index and filter of a large table file */
#define READ_BYTES (1024u * 1024)
#define HEX STORE_BACKUP_HEX

/* ---- lifecycle ---- */

store_backup *store_backup_new(const mesh_conf *conf)
{
    store_backup *backup = mesh_alloc(sizeof *backup);
    backup->version = mesh_strdup(MESH_VERSION);
    backup->time = mesh_strdup("");
    backup->cluster = mesh_strdup(mesh_conf_str(conf, "cluster.name"));
    backup->hash_key = mesh_strdup(mesh_conf_str(conf, "cluster.hash_key"));
    backup->tenants = mesh_strdup(mesh_conf_str(conf, "cluster.tenants"));
    backup->data_format = STORE_FORMAT;
    backup->n_shards = mesh_conf_shards(conf);
    backup->shards = mesh_alloc(backup->n_shards * sizeof *backup->shards + 1);
    return backup;
}

void store_backup_destroy(store_backup **backup_p)
{
    store_backup *backup = *backup_p;
    if (backup != NULL) {
        free(backup->version);
        free(backup->time);
        free(backup->cluster);
        free(backup->hash_key);
        free(backup->tenants);
        free(backup->contents);
        free(backup->shards);
        free(backup);
        *backup_p = NULL;
    }
}

/* ---- databases ---- */

/* Checks the result n of an snprintf into `out`. If the path was truncated, replaces it with an empty string, which
 * matches no file. */
static void check_path(char out[STORE_BACKUP_PATH], int n)
{
    if (n >= STORE_BACKUP_PATH) {
        out[0] = '\0';
    }
}

char *store_backup_path(char out[STORE_BACKUP_PATH], const char *dir, size_t shard)
{
    check_path(out, snprintf(out, STORE_BACKUP_PATH, "%s/shard-%zu", dir, shard));
    return out;
}

mesh_err store_backup_open(const char *dir, size_t shard, store_kv **kv_p, char *why, size_t why_size)
{
    char path[STORE_BACKUP_PATH], file[STORE_BACKUP_PATH + 16];
    const uint64_t share = store_budget_share(1);
    const int tables = (int)mesh_min(500, mesh_max(share / OPEN_TABLE_BYTES, 64));
    const store_kv_options wanted = {
        .write_buffer = 4u << 20, .block_cache = 16u << 20, .max_open_files = tables, .read_only = true
    };
    const store_kv_options options = store_budget_options(share, wanted);
    store_backup_path(path, dir, shard);
    snprintf(file, sizeof file, "%s/CURRENT", path);
    /* Check that the database exists, because store_kv_open would otherwise create an empty one. */
    if (access(file, F_OK) != 0) {
        snprintf(why, why_size, "%s does not contain a database", path);
        return MESH_NOT_FOUND;
    }
    return store_kv_open(path, &options, kv_p, why, why_size);
}

static mesh_err read_era(store_kv_view *view, store_backup_shard *found)
{
    store_key key;
    ProtobufCMessage *row;
    mesh_buf value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    store_key_shard(&key);
    mesh_err err = store_kv_view_get(view, store_key_slice(&key), &value);
    if (err == MESH_OK) {
        err = mesh_wire_unpack(&store__shard_row__descriptor, mesh_buf_slice(&value), arena, &row);
        found->era = err == MESH_OK ? ((const Store__ShardRow *)row)->era : 0;
    }
    store_key_applied(&key);
    err = err == MESH_OK ? store_kv_view_get(view, store_key_slice(&key), &value) : err;
    if (err == MESH_OK) {
        err = mesh_wire_unpack(&store__applied_row__descriptor, mesh_buf_slice(&value), arena, &row);
        found->index = err == MESH_OK ? ((const Store__AppliedRow *)row)->index : 0;
        found->level = err == MESH_OK ? ((const Store__AppliedRow *)row)->level : 0;
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return err == MESH_NOT_FOUND || err == MESH_MALFORMED || (err == MESH_OK && found->index == 0) ? MESH_CORRUPT : err;
}

static mesh_err read_rows(store_kv_view *view, store_backup_shard *found)
{
    crypto_generichash_state state;
    mesh_buf rows = { 0 }, last = { 0 };
    bool end = false;
    mesh_err err = MESH_OK;
    (void)crypto_generichash_init(&state, NULL, 0, STORE_BACKUP_DIGEST);
    while (err == MESH_OK && !end) {
        mesh_buf_clear(&rows);
        err = store_kv_view_read(view, mesh_buf_slice(&last), READ_BYTES, &rows, &end);
        mesh_slice rest = mesh_buf_slice(&rows), key = { NULL, 0 }, value;
        const uint8_t *unhashed = rest.data;
        for (const uint8_t *row = rest.data; err == MESH_OK && store_kv_rows_next(&rest, &key, &value) == MESH_OK;
             row = rest.data) {
            if (store_kv_files_is_purge_key(key)) {
                (void)crypto_generichash_update(&state, unhashed, (size_t)(row - unhashed));
                unhashed = rest.data;
            } else {
                found->rows++;
                found->bytes += (size_t)(rest.data - row);
            }
        }
        if (err == MESH_OK && key.size > 0) {
            mesh_buf_clear(&last);
            mesh_buf_put(&last, key.data, key.size);
        }
        (void)crypto_generichash_update(&state, unhashed, (size_t)(rest.data - unhashed));
    }
    (void)crypto_generichash_final(&state, found->digest, STORE_BACKUP_DIGEST);
    mesh_buf_fini(&rows);
    mesh_buf_fini(&last);
    return err;
}

mesh_err store_backup_digest(store_kv *kv, store_backup_shard *found)
{
    store_kv_view *view = store_kv_view_new(kv);
    const mesh_err err = read_rows(view, found);
    store_kv_view_destroy(&view);
    return err;
}

mesh_err store_backup_read(const char *dir, size_t shard, store_backup_shard *found, char *why, size_t why_size)
{
    store_kv *kv = NULL;
    *found = (store_backup_shard){ .present = true };
    mesh_err err = store_backup_open(dir, shard, &kv, why, why_size);
    if (err != MESH_OK) {
        return err;
    }
    store_kv_view *view = store_kv_view_new(kv);
    err = read_era(view, found);
    err = err == MESH_OK ? read_rows(view, found) : err;
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s/shard-%zu cannot be read: %s", dir, shard, mesh_err_name(err));
    }
    store_kv_view_destroy(&view);
    store_kv_close(&kv);
    return err;
}

mesh_err store_backup_cold_blocks(const char *dir, size_t shard, store_backup_block_visit *visit, void *arg, char *why,
                                  size_t why_size)
{
    store_kv *kv = NULL;
    mesh_err err = store_backup_open(dir, shard, &kv, why, why_size);
    if (err != MESH_OK) {
        return err;
    }
    mesh_arena *arena = mesh_arena_new();
    store_scan scan = store_scan_table(kv, STORE_TABLE_COLD_BLOCK);
    while (store_scan_next(&scan)) {
        const Store__ColdBlockRow *row = store_row_unpack(scan.value, &store__cold_block_row__descriptor, arena);
        if (row != NULL) { /* a bad row must not prevent all backups */
            visit(arg, row, arena);
        }
        mesh_arena_reset(arena);
    }
    err = store_scan_close(&scan, MESH_OK);
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s/shard-%zu cannot be read: %s", dir, shard, mesh_err_name(err));
    }
    mesh_arena_destroy(&arena);
    store_kv_close(&kv);
    return err;
}

bool store_backup_has_block(const char *path, const Store__ColdBlockRow *row, mesh_arena *arena)
{
    bool valid = row->size <= STORE_COLD_SEALED_MAX && row->key.len == STORE_COLD_KEY_SIZE;
    int fd = valid ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    if (fd < 0) {
        return false;
    }
    uint8_t *sealed = mesh_arena_alloc(arena, row->size);
    ssize_t n = pread(fd, sealed, row->size, (off_t)row->offset);
    (void)close(fd);
    return n == (ssize_t)row->size && store_cold_block_decode(row, (mesh_slice){ sealed, row->size }, arena) != NULL;
}

mesh_err store_backup_check(const store_backup *backup, const char *dir, char *why, size_t why_size)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < backup->n_shards && err == MESH_OK; i++) {
        const store_backup_shard *want = &backup->shards[i];
        store_backup_shard found;
        if (!want->present || want->is_scratch) {
            continue;
        }
        dir = want->dir != NULL ? want->dir : dir;
        err = store_backup_read(dir, i, &found, why, why_size);
        if (err == MESH_OK &&
            (found.rows != want->rows || found.bytes != want->bytes || found.index != want->index ||
             found.era != want->era || memcmp(found.digest, want->digest, sizeof found.digest) != 0)) {
            snprintf(why, why_size, "%s/shard-%zu does not match the manifest: %" PRIu64 " of %" PRIu64 " rows", dir, i,
                     found.rows, want->rows);
            err = MESH_CORRUPT;
        }
    }
    return err;
}

/* ---- the manifest ---- */

static void manifest_path(char out[STORE_BACKUP_PATH], const char *dir)
{
    check_path(out, snprintf(out, STORE_BACKUP_PATH, "%s/manifest", dir));
}

static void sum_of(mesh_slice text, char hex[HEX])
{
    uint8_t sum[STORE_BACKUP_DIGEST];
    (void)crypto_generichash(sum, sizeof sum, text.data, text.size, NULL, 0);
    sodium_bin2hex(hex, HEX, sum, sizeof sum);
}

void store_backup_add_finding(store_backup_shard *shard, const char *line)
{
    const size_t used = strlen(shard->findings), size = strlen(line);
    if (used + size + 1 < sizeof shard->findings) {
        memcpy(shard->findings + used, line, size);
        memcpy(shard->findings + used + size, "\n", sizeof "\n");
    }
}

static void print_findings(const store_backup_shard *s, size_t shard, mesh_buf *text)
{
    for (const char *line = s->findings, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        mesh_buf_printf(text, "finding %zu %.*s\n", shard, (int)(end - line), line);
    }
}

static void print_manifest(const store_backup *backup, mesh_buf *text)
{
    char hex[HEX], at[32];
    time_t seconds = (time_t)(mesh_clock_now().wall / 1000);
    struct tm tm;
    (void)strftime(at, sizeof at, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&seconds, &tm));
    mesh_buf_printf(text, "parley-backup %d\nversion %s\ntime %s\n", STORE_BACKUP_FORMAT, backup->version, at);
    mesh_buf_printf(text, "cluster %s\nhash_key %s\ntenants %s\n", backup->cluster, backup->hash_key, backup->tenants);
    mesh_buf_printf(text, "data_format %u\nshards %zu\n", backup->data_format, backup->n_shards);
    for (size_t i = 0; i < backup->n_shards; i++) {
        const store_backup_shard *s = &backup->shards[i];
        if (s->present) {
            sodium_bin2hex(hex, sizeof hex, s->digest, sizeof s->digest);
            mesh_buf_printf(
                text, "shard %zu index %" PRIu64 " era %016" PRIx64 " rows %" PRIu64 " bytes %" PRIu64 " digest %s\n",
                i, s->index, s->era, s->rows, s->bytes, hex);
            print_findings(s, i, text);
        }
    }
    if (backup->contents != NULL) {
        mesh_buf_printf(text, "contents %s\n", backup->contents);
    }
    sum_of(mesh_buf_slice(text), hex);
    mesh_buf_printf(text, "end %s\n", hex);
}

mesh_err store_backup_save(const store_backup *backup, const char *dir, char *why, size_t why_size)
{
    char path[STORE_BACKUP_PATH];
    mesh_buf text = { 0 };
    print_manifest(backup, &text);
    manifest_path(path, dir);
    mesh_err err = mesh_file_write(path, 0600, mesh_buf_slice(&text));
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s: %s", path, strerror(errno));
    }
    mesh_buf_fini(&text);
    return err;
}

bool store_backup_is_saved(const char *dir)
{
    char path[STORE_BACKUP_PATH];
    manifest_path(path, dir);
    return access(path, F_OK) == 0;
}

/* Reads the file and NUL-terminates it. Errors: MESH_NOT_FOUND, MESH_IO, MESH_MALFORMED if the file is too large. */
static mesh_err read_manifest(const char *path, mesh_buf *text)
{
    mesh_err err = mesh_file_read(path, STORE_BACKUP_MANIFEST_MAX, text);
    mesh_buf_put(text, "", 1);
    return err == MESH_TOO_BIG ? MESH_MALFORMED : err;
}

/* Verifies and removes the manifest's last line. Returns false unless it is an "end" line with the digest of the
 * preceding lines. */
static bool take_end(char *text)
{
    char hex[HEX], want[HEX];
    char *end = strstr(text, "\nend ");
    if (end == NULL || sscanf(end, "\nend %64[0-9a-f]", want) != 1 || strlen(want) != 2 * STORE_BACKUP_DIGEST ||
        strcmp(end + 5 + 2 * STORE_BACKUP_DIGEST, "\n") != 0) {
        return false;
    }
    end[1] = '\0';
    sum_of((mesh_slice){ (const uint8_t *)text, strlen(text) }, hex);
    return strcmp(hex, want) == 0;
}

static bool take_shard(store_backup *backup, const char *rest)
{
    size_t i;
    char hex[HEX];
    store_backup_shard s = { .present = true };
    if (sscanf(rest, "%zu index %" SCNu64 " era %" SCNx64 " rows %" SCNu64 " bytes %" SCNu64 " digest %64[0-9a-f]", &i,
               &s.index, &s.era, &s.rows, &s.bytes, hex) != 6 ||
        i >= backup->n_shards || backup->shards[i].present ||
        sodium_hex2bin(s.digest, sizeof s.digest, hex, strlen(hex), NULL, NULL, NULL) != 0) {
        return false;
    }
    backup->shards[i] = s;
    return true;
}

static bool take_finding(store_backup *backup, const char *rest)
{
    char *text;
    const size_t i = strtoul(rest, &text, 10);
    if (i >= backup->n_shards || !backup->shards[i].present || *text != ' ') {
        return false;
    }
    store_backup_add_finding(&backup->shards[i], text + 1);
    return true;
}

static bool take_shards(store_backup *backup, const char *rest)
{
    size_t n = strtoul(rest, NULL, 10);
    if (n == 0 || n > MESH_SLOTS || backup->shards != NULL) {
        return false;
    }
    backup->n_shards = n;
    backup->shards = mesh_alloc(n * sizeof *backup->shards);
    return true;
}

/* Parses one line, given without its newline. Unknown keywords come from later versions and are ignored. */
static bool take_line(store_backup *backup, char *line)
{
    char *rest = strchr(line, ' ');
    if (rest == NULL) {
        return false;
    }
    *rest++ = '\0';
    const struct {
        const char *word;
        char **to;
    } texts[] = {
        { "version", &backup->version },   { "time", &backup->time },         { "cluster", &backup->cluster },
        { "hash_key", &backup->hash_key }, { "contents", &backup->contents }, { "tenants", &backup->tenants }
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(line, texts[i].word) == 0) {
            free(*texts[i].to);
            *texts[i].to = mesh_strdup(rest);
            return true;
        }
    }
    if (strcmp(line, "data_format") == 0) {
        backup->data_format = (unsigned)strtoul(rest, NULL, 10);
    } else if (strcmp(line, "shards") == 0) {
        return take_shards(backup, rest);
    } else if (strcmp(line, "shard") == 0) {
        return take_shard(backup, rest);
    } else if (strcmp(line, "finding") == 0) {
        return take_finding(backup, rest);
    }
    return true;
}

static mesh_err parse(store_backup *backup, char *text)
{
    unsigned format;
    if (sscanf(text, "parley-backup %u\n", &format) != 1) {
        return MESH_MALFORMED;
    }
    if (format != STORE_BACKUP_FORMAT) {
        return MESH_UNSUPPORTED;
    }
    if (!take_end(text)) {
        return MESH_MALFORMED;
    }
    char *state = NULL;
    bool ok = true;
    for (char *line = strtok_r(text, "\n", &state); ok && line != NULL; line = strtok_r(NULL, "\n", &state)) {
        ok = take_line(backup, line);
    }
    ok = ok && backup->shards != NULL && backup->cluster != NULL && backup->hash_key != NULL &&
         backup->tenants != NULL && backup->version != NULL && backup->time != NULL;
    return ok ? MESH_OK : MESH_MALFORMED;
}

mesh_err store_backup_load(const char *dir, store_backup **backup_p, char *why, size_t why_size)
{
    char path[STORE_BACKUP_PATH];
    mesh_buf text = { 0 };
    store_backup *backup = mesh_alloc(sizeof *backup);
    manifest_path(path, dir);
    mesh_err err = read_manifest(path, &text);
    err = err == MESH_OK ? parse(backup, (char *)text.data) : err;
    mesh_buf_fini(&text);
    if (err == MESH_IO) {
        snprintf(why, why_size, "%s cannot be read: %s", path, mesh_permission_strerror(path));
    } else if (err != MESH_OK) {
        snprintf(why, why_size, "%s %s", path,
                 err == MESH_NOT_FOUND     ? "is missing: this is not a backup, or the backup did not complete"
                 : err == MESH_UNSUPPORTED ? "has a format that this version does not support"
                                           : "is truncated or was modified");
    }
    if (err != MESH_OK) {
        store_backup_destroy(&backup);
        return err;
    }
    for (size_t i = 0; i < backup->n_shards; i++) {
        backup->shards[i].dir = dir;
    }
    *backup_p = backup;
    return MESH_OK;
}

mesh_err store_backup_combine(store_backup **all_p, store_backup **part_p, char *why, size_t why_size)
{
    store_backup *all = *all_p, *part = *part_p;
    *part_p = NULL;
    if (all == NULL) {
        *all_p = part;
        return MESH_OK;
    }
    mesh_err err = MESH_OK;
    if (strcmp(all->hash_key, part->hash_key) != 0 || all->n_shards != part->n_shards ||
        all->data_format != part->data_format) {
        snprintf(why, why_size, "%s and %s differ in their cluster, number of shards or data format",
                 all->shards[0].dir, part->shards[0].dir);
        err = MESH_CONFLICT;
    }
    for (size_t i = 0; i < all->n_shards && err == MESH_OK; i++) {
        if (part->shards[i].present && all->shards[i].present) {
            snprintf(why, why_size, "both %s and %s contain shard %zu", all->shards[i].dir, part->shards[i].dir, i);
            err = MESH_CONFLICT;
        } else if (part->shards[i].present) {
            all->shards[i] = part->shards[i];
        }
    }
    if (err == MESH_OK && all->contents == NULL) {
        all->contents = part->contents;
        part->contents = NULL;
    }
    store_backup_destroy(&part);
    return err;
}
