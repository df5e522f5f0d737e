/* Reads and writes the generation file, which is a checksum followed by a GenerationFile. */
#include "store/generation_file.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/msg/owner.h"
#include "mesh/os/file.h"
#include "store/kv/row.h"

#define BOOTSTRAP "/BOOTSTRAP"
#define SUM_SIZE crypto_generichash_BYTES_MIN
#define FILE_MAX (64u * 1024)

/* A name that is too long becomes empty, which matches no file. */
static const char *name_of(char out[MESH_FILE_PATH], const char *path, const char *suffix)
{
    size_t size = strlen(path);
    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    return snprintf(out, MESH_FILE_PATH, "%.*s%s", (int)size, path, suffix) < MESH_FILE_PATH ? out : "";
}

static const Mesh__GenerationFile *decode(mesh_slice bytes, mesh_arena *arena)
{
    uint8_t sum[SUM_SIZE];
    if (bytes.size < SUM_SIZE) {
        return NULL;
    }
    mesh_slice packed = { bytes.data + SUM_SIZE, bytes.size - SUM_SIZE };
    crypto_generichash(sum, sizeof sum, packed.data, packed.size, NULL, 0);
    return memcmp(sum, bytes.data, SUM_SIZE) == 0 ? store_row_unpack(packed, &mesh__generation_file__descriptor, arena)
                                                  : NULL;
}

mesh_err store_generation_file_read(const char *path, store_generation_file *file)
{
    char name[MESH_FILE_PATH];
    mesh_buf bytes = { 0 };
    mesh_arena *arena = mesh_arena_new();
    memset(file, 0, sizeof *file);
    mesh_err err = mesh_file_read(name_of(name, path, STORE_GENERATION_FILE), FILE_MAX, &bytes);
    const Mesh__GenerationFile *stored = err == MESH_OK ? decode(mesh_buf_slice(&bytes), arena) : NULL;
    if (stored != NULL && stored->known != NULL && mesh_generations_validate(stored->known)) {
        mesh_generations_merge(&file->known, stored->known);
        file->cluster = stored->cluster;
        file->lost = stored->lost;
    } else if (err == MESH_OK) {
        err = MESH_CORRUPT;
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&bytes);
    return err;
}

mesh_err store_generation_file_write(const char *path, const store_generation_file *file)
{
    char name[MESH_FILE_PATH];
    mesh_buf bytes = { 0 };
    mesh_arena *arena = mesh_arena_new();
    Mesh__GenerationFile stored = MESH__GENERATION_FILE__INIT;
    stored.known = mesh_generations_message(&file->known, arena);
    stored.cluster = file->cluster;
    stored.lost = file->lost;
    mesh_buf_grow(&bytes, SUM_SIZE);
    mesh_wire_pack(&stored, &bytes);
    crypto_generichash(bytes.data, SUM_SIZE, bytes.data + SUM_SIZE, bytes.size - SUM_SIZE, NULL, 0);
    mesh_err err = mesh_file_write(name_of(name, path, STORE_GENERATION_FILE), 0600, mesh_buf_slice(&bytes));
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&bytes);
    return err;
}

uint64_t store_generation_file_highest(const char *path)
{
    store_generation_file file;
    return store_generation_file_read(path, &file) == MESH_OK ? mesh_generations_highest(&file.known) : 0;
}

static bool has_media_claim(const mesh_conf *conf)
{
    char name[MESH_FILE_PATH], text[MESH_OWNER_TEXT_SIZE];
    const char *dir = mesh_conf_str(conf, "media.dir");
    Mesh__OwnerHistory history;
    mesh_buf bytes = { 0 };
    bool found = dir[0] != '\0' &&
                 mesh_file_read(name_of(name, dir, "/" MESH_OWNER_NAME), MESH_OWNER_TEXT_SIZE, &bytes) == MESH_OK &&
                 mesh_owner_read(mesh_buf_slice(&bytes), text, &history) && history.rank != 0 &&
                 history.cluster == mesh_owner_cluster(mesh_conf_hash_key(conf));
    mesh_buf_fini(&bytes);
    return found;
}

static bool has_cold_claim(const mesh_conf *conf, uint32_t shard)
{
    char name[MESH_FILE_PATH], claim[MESH_OWNER_COLD_NAME_SIZE + 1] = "/";
    const char *dir = mesh_conf_str(conf, "cold.dir");
    mesh_owner_cold_name(mesh_conf_hash_key(conf), MESH_OWNER_CLAIM, shard, claim + 1);
    return dir[0] != '\0' && access(name_of(name, dir, claim), F_OK) == 0;
}

bool store_generation_file_has_claim(const mesh_conf *conf, uint32_t shard)
{
    return has_cold_claim(conf, shard) || (shard == 0 && has_media_claim(conf));
}

mesh_err store_generation_file_allow_bootstrap(const char *path)
{
    char name[MESH_FILE_PATH];
    return mesh_file_write(name_of(name, path, BOOTSTRAP), 0600, (mesh_slice){ 0 });
}

bool store_generation_file_may_bootstrap(const char *path)
{
    char name[MESH_FILE_PATH];
    return access(name_of(name, path, BOOTSTRAP), F_OK) == 0;
}

void store_generation_file_end_bootstrap(const char *path)
{
    char name[MESH_FILE_PATH];
    if (unlink(name_of(name, path, BOOTSTRAP)) == 0) {
        (void)!mesh_file_sync(path);
    }
}
