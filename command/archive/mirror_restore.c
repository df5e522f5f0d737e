/* Writes the files of a shelf into a directory. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/mirror_priv.h"
#include "edge/media/media_dir.h"
#include "mesh/file.h"
#include "mesh/permission.h"
#include "mesh/utf8.h"

typedef struct output {
    const cmd_mirror_restore *restore;
    cmd_storage *storage;
    int fd; /* -1 before the first part */
    char name[MESH_FILE_PATH], path[MESH_FILE_PATH];
    uint64_t modified_ms;
} output;

#define UPLOAD_NAME_SIZE (MIRROR_PATH + sizeof "media/")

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
    return strstr(header->path, "..") == NULL && mesh_file_make_dirs(parent) == MESH_OK &&
           (o->fd = open(o->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)) >= 0;
}

static mesh_err write_part(void *arg, const Store__ArchiveFile *header, mesh_slice bytes)
{
    output *o = arg;
    if (o->fd < 0 && !create(o, header)) {
        return unwritable(o);
    }
    errno = ENOSPC; /* for a short write */
    return write(o->fd, bytes.data, bytes.size) == (ssize_t)bytes.size ? MESH_OK : unwritable(o);
}

static mesh_err restore_file(const cmd_mirror_restore *r, cmd_storage *storage, const mirror_archived *file,
                             mesh_buf *uploads)
{
    output o = { .restore = r, .storage = storage, .fd = -1 };
    mesh_err err = mirror_read(file, storage, write_part, &o);
    /* The retention of uploads depends on their times. */
    const struct timespec time = { (time_t)(o.modified_ms / 1000), (long)(o.modified_ms % 1000) * 1000000 };
    const struct timespec times[2] = { time, time };
    if (o.fd >= 0 && (futimens(o.fd, times) | close(o.fd)) != 0 && err == MESH_OK) {
        err = unwritable(&o);
    }
    if (cmd_storage_is_damage(err)) {
        (void)unlink(o.path);
        r->damaged(r->arg, cmd_storage_why(storage));
        return MESH_OK;
    }
    const char *sum = strstr(o.name, EDGE_MEDIA_SUM);
    if (err == MESH_OK && sum != NULL) {
        mesh_utf8_format((char *)mesh_buf_grow(uploads, UPLOAD_NAME_SIZE), UPLOAD_NAME_SIZE, "%.*s",
                         (int)(sum - o.name), o.name);
    }
    return err == MESH_OK && !r->restored(r->arg, o.name) ? unwritable(&o) : err;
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
    mesh_err err = cmd_storage_list(storage, dir.s, &listing);
    for (size_t at = 0; err == MESH_OK && mirror_next(&listing, &at, &file);) {
        if (file.is_complete && (file.gone_at == 0 || file.gone_at > r->until_wall)) {
            err = restore_file(r, storage, &file, &uploads);
        }
    }
    if (err == MESH_OK) {
        report_missing(r, &uploads, dir.s);
    }
    mesh_buf_fini(&uploads);
    free(listing.objects);
    return err;
}
