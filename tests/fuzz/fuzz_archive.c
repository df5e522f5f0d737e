/* Writes the input as an archive in a directory (tests/fuzz/archive.h), and runs one of the commands that read it.
 * A restore that succeeds must leave a valid backup. Unlike the other targets, this one uses LevelDB. */
#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "command/archive/catalog.h"
#include "command/archive/extract.h"
#include "command/archive/inspect.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/backup/workers.h"
#include "store/recovery/backup.h"
#include "tests/fuzz/archive.h"
#include "tests/fuzz/fuzz.h"

#define KEY "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define NAME_CHARACTERS "-0123456789abcdefghijklmnopqrstuvwxyz"

static struct {
    mesh_conf *conf;
    cmd_storage *storage;
    char dir[MESH_FILE_PATH], backup_dir[MESH_FILE_PATH];
    crypto_generichash_state parts; /* of the rows since the previous manifest */
} archive;

/* Replaces cmd_workers_run (see fuzz.mk), because the fuzzer would not see what happens in another process. */
int work_here(const cmd_workers *workers) __asm__("__wrap_cmd_workers_run");
int work_here(const cmd_workers *workers)
{
    int status = 0;
    for (size_t part = 0; part < workers->n && status == 0; part++) {
        status = workers->work(workers->arg, part);
    }
    return status;
}

static void configure(void)
{
    char key_file[MESH_FILE_PATH];
    cmd_contents_path(key_file, "%s/key", fuzz_dir());
    cmd_contents_path(archive.dir, "%s/archive", fuzz_dir());
    cmd_contents_path(archive.backup_dir, "%s/backup", fuzz_dir());
    fuzz_must(mesh_file_write(key_file, 0600, fuzz_slice(KEY)));
    archive.conf = mesh_conf_new();
    fuzz_must(mesh_conf_set(archive.conf, "backup.dir", archive.dir));
    fuzz_must(mesh_conf_set(archive.conf, "backup.key_file", key_file));
    archive.storage = cmd_storage_new(archive.conf, NULL);
    fuzz_must(cmd_storage_read_key(archive.storage));
}

/* ---- writing the archive ---- */

/* Creates the directory of an object. Returns false if no listing could have this name. */
static bool make_path(const char *name, char path[MESH_FILE_PATH])
{
    const size_t n = strspn(name, NAME_CHARACTERS);
    const char *file = n > 0 && name[n] == '/' ? name + n + 1 : name;
    if (strlen(name) > STORE_COLD_NAME_MAX || file[0] == '\0' || file[strspn(file, NAME_CHARACTERS)] != '\0') {
        return false;
    }
    const mesh_err err = mesh_file_make_dirs(cmd_contents_path(path, "%s/%.*s", archive.dir, (int)(file - name), name));
    cmd_contents_path(path, "%s/%s", archive.dir, name);
    return err == MESH_OK;
}

static void restart_digest(void)
{
    (void)crypto_generichash_init(&archive.parts, NULL, 0, STORE_BACKUP_DIGEST);
}

/* The fuzzer cannot guess a digest, so a manifest without one gets that of the parts before it. */
static void complete_digest(const char *name, mesh_buf *plain, mesh_arena *arena)
{
    uint8_t digest[STORE_BACKUP_DIGEST];
    Store__ArchiveBase *base;
    mesh_slice rows;
    if (strncmp(name, "base-", 5) == 0 &&
        store_archive_object_unpack(mesh_buf_slice(plain), NULL, NULL, NULL, &rows) == MESH_OK) {
        (void)crypto_generichash_update(&archive.parts, rows.data, rows.size);
    } else if (strncmp(name, STORE_ARCHIVE_BASES, strlen(STORE_ARCHIVE_BASES)) == 0 &&
               store_archive_object_unpack(mesh_buf_slice(plain), &store__archive_base__descriptor, arena, &base,
                                           NULL) == MESH_OK) {
        mesh_buf completed = { 0 };
        (void)crypto_generichash_final(&archive.parts, digest, sizeof digest);
        restart_digest();
        base->digest = base->digest.len > 0 ? base->digest : (ProtobufCBinaryData){ sizeof digest, digest };
        store_archive_object_pack(base, (mesh_slice){ 0 }, &completed);
        mesh_buf_fini(plain);
        *plain = completed;
    }
}

/* Also checks that the sealed object opens to the same bytes, and only under its own name. */
static void seal(const char *name, mesh_slice plain, mesh_buf *sealed)
{
    const cmd_seal_key *key = cmd_storage_key(archive.storage);
    mesh_buf opened = { 0 };
    cmd_seal(key, name, plain, sealed);
    fuzz_must(cmd_seal_open(key, name, mesh_buf_slice(sealed), &opened));
    assert(opened.size == plain.size && (plain.size == 0 || memcmp(opened.data, plain.data, plain.size) == 0));
    const mesh_err err = cmd_seal_open(key, "another name", mesh_buf_slice(sealed), &opened);
    assert(err == MESH_CORRUPT);
    mesh_buf_fini(&opened);
}

static void put_object(mesh_slice bytes, mesh_arena *arena)
{
    char path[MESH_FILE_PATH];
    const char *name = fuzz_string(fuzz_split(&bytes, ' '), arena);
    const bool is_sealed = name[0] == '!';
    if (!make_path(name + is_sealed, path)) {
        return;
    }
    mesh_buf plain = { 0 }, sealed = { 0 };
    if (!is_sealed) {
        mesh_buf_put(&plain, bytes.data, bytes.size);
        complete_digest(name, &plain, arena);
        seal(name, mesh_buf_slice(&plain), &sealed);
        bytes = mesh_buf_slice(&sealed);
    }
    const mesh_err err = mesh_file_write(path, 0600, bytes);
    (void)err; /* the name may be that of a directory */
    mesh_buf_fini(&plain);
    mesh_buf_fini(&sealed);
}

/* ---- reading it ---- */

static void resume(void)
{
    cmd_catalog catalog;
    store_shipper_state state;
    mesh_err err = cmd_catalog_open(&catalog, archive.storage);
    for (uint32_t shard = 0; err == MESH_OK && shard < cmd_catalog_shards(&catalog); shard++) {
        err = cmd_catalog_find_end(&catalog, shard, &state);
    }
    cmd_catalog_close(&catalog);
}

/* The second extraction continues with the work of the first. */
static void restore(uint64_t at_ms)
{
    char why[MESH_FILE_PATH];
    bool ok = cmd_backup_files_remove(archive.backup_dir);
    for (unsigned i = 0; i < 2 && ok; i++) {
        cmd_extract extract = { .conf = archive.conf, .at_ms = at_ms, .jobs = 1, .dir = archive.backup_dir };
        ok = cmd_extract_run(&extract);
        if (ok) {
            store_backup *backup = NULL;
            assert(at_ms == 0 || extract.report.reached_ms <= at_ms);
            fuzz_must(store_backup_load(archive.backup_dir, &backup, why, sizeof why));
            fuzz_must(store_backup_check(backup, archive.backup_dir, why, sizeof why));
            store_backup_destroy(&backup);
        }
    }
}

static void run(fuzz_archive_command command)
{
    const cmd_inspect inspect = { .conf = archive.conf, .temp = fuzz_dir() };
    if (command == FUZZ_ARCHIVE_RESUME) {
        resume();
    } else if (command == FUZZ_ARCHIVE_LIST) {
        (void)cmd_inspect_list(&inspect);
    } else if (command == FUZZ_ARCHIVE_CHECK) {
        (void)cmd_inspect_check(&inspect);
    } else {
        restore(command == FUZZ_ARCHIVE_RESTORE_AT ? FUZZ_ARCHIVE_CUT_MS : 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    if (archive.conf == NULL) {
        configure();
    }
    mesh_arena *arena = mesh_arena_new();
    fuzz_must(cmd_backup_files_remove(archive.dir) ? mesh_file_make_dirs(archive.dir) : MESH_IO);
    restart_digest();
    for (mesh_slice rest = { data + 1, size - 1 }, chunk; fuzz_chunk(&rest, &chunk);) {
        put_object(chunk, arena);
    }
    mesh_arena_destroy(&arena);
    run((fuzz_archive_command)(data[0] % FUZZ_ARCHIVE_COMMANDS));
    return 0;
}
