/* Writes the files of a shelf into a directory.
 *
 * The journal DIR/done-SHELF names the complete files, because the archive's names do not reveal their paths. Nothing
 * is synced: a later call trusts a file only if it still has the digest in the journal. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/mirror_priv.h"
#include "command/backup/contents.h"
#include "edge/media/media_dir.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/text/utf8.h"

#define UPLOAD_NAME_SIZE (MIRROR_PATH + sizeof "media/")

typedef struct record {
    uint64_t size;
    char stem[MIRROR_STEM], name[UPLOAD_NAME_SIZE], digest[STORE_BACKUP_HEX];
} record;

typedef struct journal {
    char path[MESH_FILE_PATH];
    mesh_buf records; /* those of earlier calls, sorted */
    int fd;           /* -1 before the first new record */
} journal;

typedef struct output {
    crypto_generichash_state hash;
    const cmd_mirror_restore *restore;
    cmd_storage *storage;
    int fd; /* -1 before the first part */
    char name[MESH_FILE_PATH], path[MESH_FILE_PATH];
    uint64_t modified_ms;
} output;

/* ---- the journal ---- */

static int by_version(const void *a, const void *b)
{
    const record *x = a, *y = b;
    const int order = strncmp(x->stem, y->stem, sizeof x->stem);
    return order != 0 ? order : (x->size > y->size) - (x->size < y->size);
}

static void open_journal(journal *j, const char *dir, const char *shelf)
{
    *j = (journal){ .fd = -1 };
    cmd_contents_path(j->path, "%s/done-%.*s", dir, (int)strcspn(shelf, "/"), shelf);
    if (mesh_file_read(j->path, SIZE_MAX, &j->records) == MESH_OK && j->records.size > 0) {
        j->records.size -= j->records.size % sizeof(record);
        qsort(j->records.data, j->records.size / sizeof(record), sizeof(record), by_version);
    }
}

static void close_journal(journal *j)
{
    if (j->fd >= 0) {
        (void)close(j->fd);
    }
    mesh_buf_fini(&j->records);
}

/* Completes `wanted`, which has a stem and a size, if that file is intact. */
static bool find_record(const journal *j, const char *dir, record *wanted)
{
    char path[MESH_FILE_PATH], digest[STORE_BACKUP_HEX];
    const size_t n = j->records.size / sizeof(record);
    const record *found = n > 0 ? bsearch(wanted, j->records.data, n, sizeof(record), by_version) : NULL;
    if (found == NULL || found->name[sizeof found->name - 1] != '\0' ||
        !cmd_contents_digest(cmd_contents_path(path, "%s/%s", dir, found->name), digest) ||
        memcmp(digest, found->digest, sizeof digest) != 0) {
        return false;
    }
    *wanted = *found;
    return true;
}

static bool add_record(journal *j, const record *file)
{
    if (j->fd < 0) {
        j->fd = open(j->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (j->fd < 0 || lseek(j->fd, (off_t)j->records.size, SEEK_SET) < 0) {
            return false;
        }
    }
    errno = ENOSPC; /* for a short write */
    return write(j->fd, file, sizeof *file) == (ssize_t)sizeof *file;
}

/* ---- files ---- */

static mesh_err unwritable(const output *o)
{
    return cmd_storage_fail(o->storage, MESH_CLOSED, "%s: %s", o->path, mesh_permission_strerror(o->path));
}

static bool create(output *o, const Store__ArchiveFile *header)
{
    char parent[MESH_FILE_PATH];
    mesh_utf8_format(o->name, sizeof o->name, "%s/%s", cmd_mirror_name(o->restore->kind), header->path);
    mesh_utf8_format(o->path, sizeof o->path, "%s/%s", o->restore->dir, o->name);
    mesh_utf8_format(parent, sizeof parent, "%.*s", (int)(strrchr(o->path, '/') - o->path), o->path);
    o->modified_ms = header->modified_ms;
    errno = EINVAL;
    if (strstr(header->path, "..") != NULL || strlen(header->path) >= MIRROR_PATH ||
        mesh_file_make_dirs(parent) != MESH_OK) {
        return false;
    }
    (void)unlink(o->path); /* an earlier version may already be linked to its final place */
    o->fd = open(o->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return o->fd >= 0;
}

static mesh_err write_part(void *arg, const Store__ArchiveFile *header, mesh_slice bytes)
{
    output *o = arg;
    if (o->fd < 0 && !create(o, header)) {
        return unwritable(o);
    }
    (void)crypto_generichash_update(&o->hash, bytes.data, bytes.size);
    errno = ENOSPC; /* for a short write */
    return write(o->fd, bytes.data, bytes.size) == (ssize_t)bytes.size ? MESH_OK : unwritable(o);
}

/* Completes `done`, which has a stem and a size. */
static mesh_err download(const cmd_mirror_restore *r, cmd_storage *storage, const mirror_archived *file, record *done)
{
    uint8_t digest[STORE_BACKUP_DIGEST];
    output o = { .restore = r, .storage = storage, .fd = -1 };
    (void)crypto_generichash_init(&o.hash, NULL, 0, sizeof digest);
    mesh_err err = mirror_read(file, storage, write_part, &o);
    /* The retention of uploads depends on their times. */
    const struct timespec time = { (time_t)(o.modified_ms / 1000), (long)(o.modified_ms % 1000) * 1000000 };
    const struct timespec times[2] = { time, time };
    if (o.fd >= 0 && (futimens(o.fd, times) | close(o.fd)) != 0 && err == MESH_OK) {
        err = unwritable(&o);
    }
    if (cmd_storage_is_damage(err)) {
        (void)unlink(o.path);
    }
    (void)crypto_generichash_final(&o.hash, digest, sizeof digest);
    sodium_bin2hex(done->digest, sizeof done->digest, digest, sizeof digest);
    mesh_utf8_format(done->name, sizeof done->name, "%s", o.name);
    return err;
}

static mesh_err restore_file(const cmd_mirror_restore *r, cmd_storage *storage, const mirror_archived *file, journal *j,
                             mesh_buf *uploads)
{
    record done = { .size = file->size };
    memcpy(done.stem, file->stem, sizeof done.stem);
    const bool is_kept = find_record(j, r->dir, &done);
    const mesh_err err = is_kept ? MESH_OK : download(r, storage, file, &done);
    if (cmd_storage_is_damage(err)) {
        r->damaged(r->arg, cmd_storage_why(storage));
        return MESH_OK;
    }
    if (err != MESH_OK) {
        return err;
    }
    const char *sum = strstr(done.name, EDGE_MEDIA_SUM);
    if (sum != NULL) {
        mesh_utf8_format((char *)mesh_buf_grow(uploads, UPLOAD_NAME_SIZE), UPLOAD_NAME_SIZE, "%.*s",
                         (int)(sum - done.name), done.name);
    }
    if ((!is_kept && !add_record(j, &done)) || !r->restored(r->arg, done.name, done.digest)) {
        return cmd_storage_fail(storage, MESH_CLOSED, "%s: %s", r->dir, mesh_permission_strerror(r->dir));
    }
    return MESH_OK;
}

/* `uploads` names the files whose sums were restored. A sum proves that its upload was complete. */
static void report_missing(const cmd_mirror_restore *r, const mesh_buf *uploads, const char *shelf)
{
    for (size_t at = 0; at < uploads->size; at += UPLOAD_NAME_SIZE) {
        char text[MESH_FILE_PATH];
        mesh_utf8_format(text, sizeof text, "%s/%s", r->dir, (const char *)uploads->data + at);
        if (access(text, F_OK) != 0) {
            mesh_utf8_format(text, sizeof text, "%s has no intact copy of %s", shelf, (const char *)uploads->data + at);
            r->damaged(r->arg, text);
        }
    }
}

mesh_err cmd_mirror_restore_shelf(const cmd_mirror_restore *r, cmd_storage *storage, unsigned shelf)
{
    const store_archive_name dir = mirror_shelf_name(r->kind, shelf);
    cmd_storage_listing listing;
    mirror_archived file;
    mesh_buf uploads = { 0 };
    journal j;
    open_journal(&j, r->dir, dir.s);
    mesh_err err = cmd_storage_list(storage, dir.s, &listing);
    for (size_t at = 0; err == MESH_OK && mirror_next(&listing, &at, &file);) {
        if (file.is_complete && (file.gone_at == 0 || file.gone_at > r->until_wall)) {
            err = restore_file(r, storage, &file, &j, &uploads);
        }
    }
    if (err == MESH_OK) {
        report_missing(r, &uploads, dir.s);
    }
    close_journal(&j);
    mesh_buf_fini(&uploads);
    free(listing.objects);
    return err;
}
