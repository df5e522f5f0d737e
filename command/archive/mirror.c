/* Names and copies single files, and finds the new ones by the modification times of their directories. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/mirror_priv.h"
#include "edge/media/media_dir.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/text/utf8.h"

#define HASH_BYTES 12
#define GONE "gone-"
#define SETTLE_MS 2000      /* file times are coarse, so a directory counts as unchanged only after this time */
#define CLOCK_SKEW_MS 60000 /* between this host and a file server */
#define RECENT 4096

static const struct {
    const char *name;
    unsigned subdirs, shelves;
} kinds[CMD_MIRROR_KINDS] = {
    [CMD_MIRROR_MEDIA] = { "media", EDGE_MEDIA_SUBDIRS, EDGE_MEDIA_SUBDIRS },
    [CMD_MIRROR_COLD] = { "cold", MESH_SLOTS, MIRROR_COLD_SHELVES },
};

/* ---- names ---- */

const char *cmd_mirror_name(cmd_mirror_kind kind)
{
    return kinds[kind].name;
}

unsigned cmd_mirror_shelves(cmd_mirror_kind kind)
{
    return kinds[kind].shelves;
}

unsigned mirror_subdirs(cmd_mirror_kind kind)
{
    return kinds[kind].subdirs;
}

store_archive_name mirror_shelf_name(cmd_mirror_kind kind, unsigned shelf)
{
    store_archive_name name;
    snprintf(name.s, sizeof name.s, "%s-%02x/", kinds[kind].name, shelf);
    return name;
}

void mirror_stem(cmd_mirror_kind kind, const cmd_storage *storage, unsigned shelf, const char *path,
                 char stem[MIRROR_STEM])
{
    uint8_t hash[16];
    char hex[2 * HASH_BYTES + 1];
    cmd_seal_hash(cmd_storage_key(storage), (mesh_slice){ (const uint8_t *)path, strlen(path) }, hash);
    mesh_utf8_format(stem, MIRROR_STEM, "%s%s-", mirror_shelf_name(kind, shelf).s,
                     sodium_bin2hex(hex, sizeof hex, hash, HASH_BYTES));
}

store_archive_name mirror_part_name(const char *stem, uint64_t size, uint64_t part)
{
    store_archive_name name = { "" };
    mesh_utf8_format(name.s, sizeof name.s, "%s%010" PRIx64 "-%05" PRIu64, stem, size, part);
    return name;
}

uint64_t mirror_parts(uint64_t size)
{
    return mesh_max(1, (size + MIRROR_PART_BYTES - 1) / MIRROR_PART_BYTES);
}

mesh_ms mirror_ms(struct timespec time)
{
    return (mesh_ms)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* ---- the source ---- */

static void subdir_name(cmd_mirror_kind kind, unsigned subdir, char name[8])
{
    snprintf(name, 8, kind == CMD_MIRROR_MEDIA ? "%02x" : "%04u", subdir % MESH_SLOTS);
}

/* Leaves out temporary files, and the marker .gone: without it, a restored cluster keeps an unused file longer. */
static bool belongs(cmd_mirror_kind kind, const char *name)
{
    const size_t n = strspn(name, kind == CMD_MIRROR_MEDIA ? "0123456789abcdef" : "0123456789abcdef-");
    if (kind == CMD_MIRROR_COLD) {
        return n > 0 && n <= STORE_COLD_NAME_MAX && name[n] == '\0';
    }
    return n == EDGE_MEDIA_ID &&
           (name[n] == '\0' || strcmp(name + n, EDGE_MEDIA_SUM) == 0 || strcmp(name + n, EDGE_MEDIA_NAMED) == 0);
}

static mesh_err unreadable(cmd_storage *storage, const char *root, const char *path)
{
    return cmd_storage_fail(storage, MESH_CLOSED, "%s/%s: %s", root, path, mesh_permission_strerror(root));
}

mesh_err mirror_walk(cmd_mirror_kind kind, const char *root, unsigned subdir, cmd_storage *storage, mirror_visit *visit,
                     void *arg)
{
    char name[8], path[MESH_FILE_PATH];
    subdir_name(kind, subdir, name);
    mesh_utf8_format(path, sizeof path, "%s/%s", root, name);
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return errno == ENOENT ? MESH_OK : unreadable(storage, root, name);
    }
    mesh_err last = MESH_OK;
    for (const struct dirent *entry; last != MESH_IO && (errno = 0, entry = readdir(dir)) != NULL;) {
        mirror_source file = { .subdir = subdir };
        /* A symbolic link could lead to another user's file. */
        if (belongs(kind, entry->d_name) && fstatat(dirfd(dir), entry->d_name, &file.st, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(file.st.st_mode)) {
            mesh_utf8_format(file.path, sizeof file.path, "%s/%s", name, entry->d_name);
            mirror_stem(kind, storage, subdir % kinds[kind].shelves, file.path, file.stem);
            const mesh_err err = visit(arg, &file);
            if (err != MESH_OK) {
                last = err;
            }
        }
    }
    if (last == MESH_OK && errno != 0) {
        last = unreadable(storage, root, name);
    }
    (void)closedir(dir);
    return last;
}

mesh_err mirror_copy(const char *root, const mirror_source *file, cmd_storage *storage)
{
    char path[MESH_FILE_PATH];
    mesh_utf8_format(path, sizeof path, "%s/%s", root, file->path);
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return errno == ENOENT ? MESH_OK : unreadable(storage, root, file->path);
    }
    Store__ArchiveFile header = STORE__ARCHIVE_FILE__INIT;
    header.path = (char *)(uintptr_t)file->path;
    header.size = (uint64_t)file->st.st_size;
    header.modified_ms = (uint64_t)mirror_ms(file->st.st_mtim);
    mesh_buf plain = { 0 };
    mesh_err err = MESH_OK;
    for (uint64_t part = 1; part <= mirror_parts(header.size) && err == MESH_OK; part++) {
        const uint64_t offset = (part - 1) * MIRROR_PART_BYTES,
                       size = mesh_min(header.size - offset, MIRROR_PART_BYTES);
        mesh_buf_clear(&plain);
        store_archive_object_pack(&header, (mesh_slice){ 0 }, &plain);
        errno = EIO; /* for a file that has become shorter */
        err = pread(fd, mesh_buf_grow(&plain, size), size, (off_t)offset) == (ssize_t)size
                  ? cmd_storage_put(storage, mirror_part_name(file->stem, header.size, part).s, mesh_buf_slice(&plain))
                  : unreadable(storage, root, file->path);
    }
    mesh_buf_fini(&plain);
    (void)close(fd);
    return err;
}

/* ---- the archived copy ---- */

bool mirror_next(const cmd_storage_listing *listing, size_t *at, mirror_archived *file)
{
    if (*at == listing->n) {
        return false;
    }
    const char *first = listing->objects[*at].name;
    const size_t length = mesh_min(strlen(first), strcspn(first, "/") + 1 + 2 * HASH_BYTES + 1);
    *file = (mirror_archived){ .objects = &listing->objects[*at] };
    mesh_utf8_format(file->stem, sizeof file->stem, "%.*s", (int)length, first);
    for (; *at < listing->n && strncmp(listing->objects[*at].name, first, length) == 0; ++*at) {
        const store_cold_object *object = &listing->objects[*at];
        const uint64_t size = strtoull(object->name + length, NULL, 16);
        if (strncmp(object->name + length, GONE, strlen(GONE)) == 0) {
            file->gone_at = strtoll(object->name + length + strlen(GONE), NULL, 10);
        } else if (strcmp(object->name, mirror_part_name(file->stem, size, mirror_parts(size)).s) == 0) {
            file->is_complete = true;
            file->size = size;
        }
        file->n_objects++;
        file->bytes += object->size;
    }
    return true;
}

mesh_err mirror_check_parts(const mirror_archived *file, cmd_storage *storage)
{
    uint64_t part = 1;
    for (size_t i = 0; i < file->n_objects; i++) {
        part += strcmp(file->objects[i].name, mirror_part_name(file->stem, file->size, part).s) == 0;
    }
    return part > mirror_parts(file->size) ? MESH_OK
                                           : cmd_storage_fail(storage, MESH_NOT_FOUND, "%s is missing",
                                                              mirror_part_name(file->stem, file->size, part).s);
}

mesh_err mirror_read(const mirror_archived *file, cmd_storage *storage, mirror_part_visit *visit, void *arg)
{
    mesh_arena *arena = mesh_arena_new();
    mesh_err err = MESH_OK;
    for (uint64_t part = 1; part <= mirror_parts(file->size) && err == MESH_OK; part++) {
        const Store__ArchiveFile *header;
        mesh_slice bytes;
        err = cmd_storage_get_message(storage, mirror_part_name(file->stem, file->size, part).s,
                                      &store__archive_file__descriptor, arena, &header, &bytes);
        if (err == MESH_OK && visit != NULL) {
            err = visit(arg, header, bytes);
        }
        mesh_arena_reset(arena);
    }
    mesh_arena_destroy(&arena);
    return err;
}

/* ---- copying new files ---- */

typedef struct watched {
    mesh_ms modified; /* of the subdirectory, before it was last read completely */
    bool is_settled;  /* it cannot have changed again within that timestamp */
    bool is_read;     /* `modified` is its own time, and not yet the initial estimate */
} watched;

struct cmd_mirror {
    cmd_mirror_kind kind;
    char *root;
    watched *subdirs;
    uint64_t recent[RECENT]; /* a cache of the hashes of objects that exist, to save requests */
    cmd_storage *storage;    /* during an update */
    const atomic_bool *stop;
};

cmd_mirror *cmd_mirror_new(cmd_mirror_kind kind, const char *root, mesh_ms since_wall)
{
    cmd_mirror *m = mesh_alloc(sizeof *m);
    m->kind = kind;
    m->root = mesh_strdup(root);
    m->subdirs = mesh_alloc(kinds[kind].subdirs * sizeof *m->subdirs);
    for (unsigned i = 0; i < kinds[kind].subdirs; i++) {
        m->subdirs[i].modified = since_wall - CLOCK_SKEW_MS;
    }
    return m;
}

void cmd_mirror_destroy(cmd_mirror **mirror_p)
{
    if (*mirror_p != NULL) {
        free((*mirror_p)->root);
        free((*mirror_p)->subdirs);
        free(*mirror_p);
        *mirror_p = NULL;
    }
}

/* An existing object is never replaced, because the local file may have been damaged since. */
static mesh_err copy_if_new(void *arg, const mirror_source *file)
{
    cmd_mirror *m = arg;
    if (atomic_load(m->stop)) {
        return cmd_storage_fail(m->storage, MESH_IO, "the archiver is stopping");
    }
    const uint64_t size = (uint64_t)file->st.st_size;
    const store_archive_name last = mirror_part_name(file->stem, size, mirror_parts(size));
    const uint64_t hash = strtoull(file->stem + strlen(file->stem) - 16, NULL, 16) + size + 1;
    if (mirror_ms(file->st.st_ctim) < m->subdirs[file->subdir].modified - SETTLE_MS ||
        m->recent[hash % RECENT] == hash) {
        return MESH_OK;
    }
    mesh_err err = cmd_storage_probe(m->storage, last.s);
    if (err == MESH_NOT_FOUND) {
        err = mirror_copy(m->root, file, m->storage);
    }
    m->recent[hash % RECENT] = err == MESH_OK ? hash : 0;
    return err;
}

static mesh_err update_subdir(cmd_mirror *m, int root, unsigned subdir)
{
    char name[8];
    struct stat st;
    watched *w = &m->subdirs[subdir];
    subdir_name(m->kind, subdir, name);
    if (fstatat(root, name, &st, 0) != 0) {
        return errno == ENOENT ? MESH_OK : unreadable(m->storage, m->root, name);
    }
    const mesh_ms modified = mirror_ms(st.st_ctim);
    if (modified == w->modified && w->is_settled) {
        return MESH_OK;
    }
    const bool is_settled = llabs(mesh_clock_now().wall - modified) >= SETTLE_MS;
    const bool is_known = modified < w->modified && !w->is_read; /* it is older than since_wall */
    w->modified = mesh_earlier(w->modified, modified);           /* in case the clock has gone back */
    const mesh_err err = is_known ? MESH_OK : mirror_walk(m->kind, m->root, subdir, m->storage, copy_if_new, m);
    if (err == MESH_OK) {
        *w = (watched){ modified, is_settled, true };
    }
    return err;
}

mesh_err cmd_mirror_update(cmd_mirror *m, cmd_storage *storage, const atomic_bool *stop)
{
    const int root = open(m->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) {
        return unreadable(storage, m->root, "");
    }
    m->storage = storage;
    m->stop = stop;
    mesh_err last = MESH_OK;
    for (unsigned i = 0; i < kinds[m->kind].subdirs && last != MESH_IO; i++) {
        const mesh_err err = update_subdir(m, root, i);
        if (err != MESH_OK) {
            last = err;
        }
    }
    (void)close(root);
    return last;
}
