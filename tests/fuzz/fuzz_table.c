/* Compares LevelDB's lookups, which use the filters in table files, with an iterator, which does not. Each chunk of the
 * input is a byte of flags and a key. The whole input also serves as the file and the row that select the format.
 * The row check must find the table files intact, and must survive their damage. */
#include <assert.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/backup/backup_files.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/os/file.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/files/kv_table_blocks.h"
#include "store/kv/files/kv_table_filter.h"
#include "store/kv/files/kv_verify.h"
#include "store/kv/key.h"
#include "store/kv/leveldb/kv_format.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fuzz/fuzz.h"

#define ROWS_MAX 64
#define LARGE_WORDS 1500 /* six such values fill the range of one filter */

enum { DELETE = 1, LARGE = 2, FLUSH = 4, OTHER_FORMAT = 8, DAMAGE = 16 };

static atomic_bool is_v2;

static void switch_format(void)
{
    is_v2 = !is_v2;
    if (is_v2) {
        store_kv_table_blocks_start();
    } else {
        store_kv_table_blocks_stop();
    }
}

static void flush(leveldb_t *db)
{
    leveldb_compact_range(db, "", 0, "", 0);
}

static void write_row(leveldb_t *db, uint8_t flags, mesh_slice key, mesh_rand *rand)
{
    uint64_t value[LARGE_WORDS];
    const size_t words = (flags & LARGE) != 0 ? LARGE_WORDS : 1;
    for (size_t i = 0; i < words; i++) {
        value[i] = mesh_rand_next(rand);
    }
    char *error = NULL;
    leveldb_writeoptions_t *options = leveldb_writeoptions_create();
    if ((flags & DELETE) != 0) {
        leveldb_delete(db, options, (const char *)key.data, key.size, &error);
    } else {
        leveldb_put(db, options, (const char *)key.data, key.size, (const char *)value, words * sizeof *value, &error);
    }
    assert(error == NULL);
    leveldb_writeoptions_destroy(options);
    if ((flags & FLUSH) != 0) {
        flush(db);
    }
    if ((flags & OTHER_FORMAT) != 0) {
        switch_format();
    }
}

static void compare(leveldb_t *db, mesh_slice key)
{
    char *error = NULL;
    size_t size, found_size = 0;
    leveldb_readoptions_t *options = leveldb_readoptions_create();
    char *value = leveldb_get(db, options, (const char *)key.data, key.size, &size, &error);
    leveldb_iterator_t *it = leveldb_create_iterator(db, options);
    leveldb_iter_seek(it, (const char *)key.data, key.size);
    const char *found = leveldb_iter_valid(it) ? leveldb_iter_key(it, &found_size) : NULL;
    const bool exists = found != NULL && found_size == key.size && memcmp(found, key.data, key.size) == 0;
    assert(error == NULL && exists == (value != NULL));
    if (value != NULL) {
        found = leveldb_iter_value(it, &found_size);
        assert(found_size == size && memcmp(found, value, size) == 0);
    }
    leveldb_free(value);
    leveldb_iter_destroy(it);
    leveldb_readoptions_destroy(options);
}

/* Returns the key of the last row that has the flag DAMAGE. */
static mesh_slice run(leveldb_t *db, mesh_slice input)
{
    mesh_slice keys[ROWS_MAX], chunk, patch = { 0 };
    mesh_rand rand = { 1 };
    size_t n = 0;
    while (n < ROWS_MAX && fuzz_chunk(&input, &chunk) && chunk.size > 0) {
        keys[n] = (mesh_slice){ chunk.data + 1, chunk.size - 1 };
        write_row(db, chunk.data[0], keys[n], &rand);
        (void)store_kv_table_filter_matches(chunk, keys[0]); /* any bytes are safe as a filter */
        if ((chunk.data[0] & DAMAGE) != 0) {
            patch = keys[n];
        }
        n++;
    }
    flush(db);
    for (size_t i = 0; i < n; i++) {
        compare(db, keys[i]);
    }
    return patch;
}

static bool is_rewriting(store_kv *kv)
{
    pthread_mutex_lock(&kv->lock);
    const bool is_due = kv->rewrite.is_due;
    pthread_mutex_unlock(&kv->lock);
    return is_due;
}

/* The rewrite must finish from any position in the file, and keep the rows next to that position. */
static void rewrite(mesh_slice format)
{
    char dir[STORE_KV_PATH], file[STORE_KV_PATH], why[256];
    store_kv_path_concat(dir, fuzz_dir(), "/rewrite");
    store_kv_path_concat(file, dir, "/" STORE_KV_FILES_FORMAT);
    fuzz_must(mesh_file_make_dirs(dir));
    fuzz_must(mesh_file_write(file, 0600, format));
    const store_kv_options options = { .write_buffer = 1 << 20, .block_cache = 1 << 20, .max_open_files = 100 };
    store_kv *kv;
    fuzz_must(store_kv_open(dir, &options, &kv, why, sizeof why));

    uint8_t key[STORE_KEY_MAX] = { 0 };
    store_kv_put_prefix((char *)key, kv->base.old_from);
    const mesh_slice shortest = { key, STORE_KEY_SLOT }, longest = { key, sizeof key };
    mesh_rand rand = { 1 };
    write_row(kv->base.db, 0, shortest, &rand);
    write_row(kv->base.db, FLUSH, longest, &rand);
    store_kv_format_tick(kv, UINT64_MAX, 0);
    while (is_rewriting(kv)) {
        usleep(100);
    }
    assert(kv->base.old_from == KV_LAST_PREFIX + 1);

    mesh_buf value = { 0 };
    fuzz_must(store_kv_get(kv, shortest, &value));
    fuzz_must(store_kv_get(kv, longest, &value));
    mesh_buf_fini(&value);
    store_kv_close(&kv);
    fuzz_must(cmd_backup_files_remove(dir) ? MESH_OK : MESH_IO);
}

/* A restart must find the format that the database has chosen. */
static void choose_format(mesh_slice input)
{
    char file[STORE_KV_PATH];
    kv_database first = { 0 }, restarted = { 0 };
    store_kv_path_concat(file, fuzz_dir(), "/" STORE_KV_FILES_FORMAT);
    fuzz_must(mesh_file_write(file, 0600, input));
    store_kv_format_open(&first, fuzz_dir());
    if (!first.is_v2) {
        fuzz_must(store_kv_format_choose(&first, fuzz_dir()));
    }
    store_kv_format_open(&restarted, fuzz_dir());
    assert(first.old_from <= KV_LAST_PREFIX + 1);
    assert(restarted.is_v2 == first.is_v2 && restarted.old_from == first.old_from);
    if (first.is_v2 && first.old_from <= KV_LAST_PREFIX) {
        rewrite(input);
    }
    store_kv_format_close(&first);
    store_kv_format_close(&restarted);
}

static mesh_err verify(void)
{
    store_kv_verification verification = { 0 };
    store_kv_manifest manifest = { 0 };
    const mesh_err err = store_kv_verify_range(&verification, &manifest, fuzz_dir());
    assert(err == MESH_OK || verification.damage[0] != '\0');
    store_kv_manifest_fini(&manifest);
    return err;
}

/* Overwrites a part of the first table file, and then deletes it. The first byte of `patch` is the distance from the
 * end, where the footer has no checksum. */
static void damage_file(mesh_slice patch)
{
    char pattern[STORE_KV_PATH];
    glob_t files;
    mesh_buf table = { 0 };
    store_kv_path_concat(pattern, fuzz_dir(), "/*.ldb");
    if (patch.size > 1 && glob(pattern, 0, NULL, &files) == 0) {
        fuzz_must(mesh_file_read(files.gl_pathv[0], SIZE_MAX / 2, &table));
        const size_t distance = mesh_min((size_t)patch.data[0], table.size);
        memcpy(table.data + table.size - distance, patch.data + 1, mesh_min(patch.size - 1, distance));
        fuzz_must(mesh_file_write(files.gl_pathv[0], 0600, mesh_buf_slice(&table)));
        (void)verify();
        fuzz_must(unlink(files.gl_pathv[0]) == 0 ? MESH_OK : MESH_IO);
        (void)verify();
        globfree(&files);
    }
    mesh_buf_fini(&table);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    choose_format((mesh_slice){ data, size });
    char *error = NULL;
    leveldb_filterpolicy_t *policy = store_kv_table_filter_policy(&is_v2);
    leveldb_options_t *options = leveldb_options_create();
    leveldb_options_set_create_if_missing(options, 1);
    leveldb_options_set_filter_policy(options, policy);
    leveldb_t *db = leveldb_open(options, fuzz_dir(), &error);
    assert(error == NULL);
    if (!is_v2) {
        switch_format();
    }
    const mesh_slice patch = run(db, (mesh_slice){ data, size });
    leveldb_close(db);
    fuzz_must(verify());
    damage_file(patch);
    leveldb_destroy_db(options, fuzz_dir(), &error);
    assert(error == NULL);
    leveldb_options_destroy(options);
    leveldb_filterpolicy_destroy(policy);
    return 0;
}
