/* Compares a shelf of the archive with its source: finds missing and damaged files, and expires deleted ones. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/archive/mirror_priv.h"
#include "edge/media/media_dir.h"
#include "mesh/base/array.h"
#include "mesh/os/file.h"
#include "mesh/text/utf8.h"

typedef struct entry {
    mirror_archived file;
    bool is_needed; /* the source has the file, or a record that it should have it */
    bool is_checked;
} entry;

typedef struct shelf {
    cmd_mirror_review *review;
    cmd_storage *storage;
    unsigned number;
    entry *entries; /* sorted by stem */
    size_t n, capacity;
    bool has_unreadable;
} shelf;

static int by_stem(const void *stem, const void *e)
{
    return strcmp(stem, ((const entry *)e)->file.stem);
}

static entry *find(const shelf *s, const char *stem)
{
    return s->n > 0 ? bsearch(stem, s->entries, s->n, sizeof *s->entries, by_stem) : NULL;
}

/* Returns the entry of the upload whose sum has this path. *is_sum_p is false if the path is no sum. */
static entry *find_upload(const shelf *s, const char *path, bool *is_sum_p)
{
    char upload[MIRROR_PATH], stem[MIRROR_STEM];
    const char *end = strstr(path, EDGE_MEDIA_SUM);
    *is_sum_p = end != NULL;
    if (end == NULL) {
        return NULL;
    }
    mesh_utf8_format(upload, sizeof upload, "%.*s", (int)(end - path), path);
    mirror_stem(s->review->kind, s->storage, s->number, upload, stem);
    return find(s, stem);
}

/* A sum is written after its upload, and deleted before it. */
static mesh_err check_upload(void *arg, const Store__ArchiveFile *header, mesh_slice bytes)
{
    const shelf *s = arg;
    bool is_sum;
    const entry *upload = find_upload(s, header->path, &is_sum);
    (void)bytes;
    if (is_sum && (upload == NULL || !upload->file.is_complete) && !s->review->repairs &&
        (mesh_ms)header->modified_ms < s->review->settled_wall) {
        return cmd_storage_fail(s->storage, MESH_NOT_FOUND, "the copy of media/%.*s is missing from %s",
                                (int)strcspn(header->path, "."), header->path,
                                mirror_shelf_name(s->review->kind, s->number).s);
    }
    return MESH_OK;
}

static mesh_err check(shelf *s, entry *e)
{
    const cmd_mirror_review *r = s->review;
    const bool reads = strtoul(e->file.stem + strlen(e->file.stem) - 8, NULL, 16) % r->one_in == r->phase;
    e->is_checked = true;
    const mesh_err err = mirror_check_parts(&e->file, s->storage);
    return err == MESH_OK && reads ? mirror_read(&e->file, s->storage, check_upload, s) : err;
}

static mesh_err report(const shelf *s, mesh_err err)
{
    if (cmd_storage_is_damage(err)) {
        s->review->damaged(s->review->arg, cmd_storage_why(s->storage));
    }
    return cmd_storage_is_damage(err) ? MESH_OK : err;
}

static mesh_err compare(void *arg, const mirror_source *file)
{
    shelf *s = arg;
    const cmd_mirror_review *r = s->review;
    bool is_sum;
    entry *e = find(s, file->stem), *upload = find_upload(s, file->path, &is_sum);
    if (upload != NULL) {
        upload->is_needed = true; /* if the source has lost it, this is the only copy */
    }
    if (e != NULL) {
        e->is_needed = true;
    }
    const bool is_archived = e != NULL && e->file.is_complete && e->file.size >= (uint64_t)file->st.st_size;
    if (!is_archived && !r->repairs) {
        return mirror_ms(file->st.st_ctim) >= r->archived_wall
                   ? MESH_OK
                   : report(s, cmd_storage_fail(s->storage, MESH_NOT_FOUND, "%s*, the copy of %s/%s, is missing",
                                                file->stem, cmd_mirror_name(r->kind), file->path));
    }
    const mesh_err err = is_archived ? check(s, e) : MESH_NOT_FOUND;
    const bool is_same = !is_archived || e->file.size == (uint64_t)file->st.st_size;
    return r->repairs && is_same && cmd_storage_is_damage(err) ? mirror_copy(r->root, file, s->storage)
                                                               : report(s, err);
}

/* Deletes the objects of a file from the first to the last, which is its marker if it is gone. */
static mesh_err delete_objects(const shelf *s, const mirror_archived *file, size_t first, size_t end)
{
    mesh_err err = MESH_OK;
    for (size_t i = first; i < end && err == MESH_OK; i++) {
        err = cmd_storage_delete(s->storage, file->objects[i].name);
    }
    return err;
}

/* Deletes the smaller versions of a file that the source still has, and its marker if it has reappeared. */
static mesh_err delete_outdated(const shelf *s, const entry *e)
{
    const mirror_archived *file = &e->file;
    const store_archive_name first = mirror_part_name(file->stem, file->size, 0);
    size_t n = 0;
    while (e->is_checked && n < file->n_objects && strcmp(file->objects[n].name, first.s) < 0) {
        n++;
    }
    const mesh_err err = delete_objects(s, file, 0, n);
    return err == MESH_OK && file->gone_at != 0 ? delete_objects(s, file, file->n_objects - 1, file->n_objects) : err;
}

static mesh_err settle(const shelf *s, const entry *e)
{
    const cmd_mirror_review *r = s->review;
    const mirror_archived *file = &e->file;
    if (e->is_needed) {
        return r->repairs ? delete_outdated(s, e) : MESH_OK;
    }
    if (!r->owns_source || s->has_unreadable) {
        return MESH_OK;
    }
    if (file->gone_at == 0) {
        store_archive_name marker;
        mesh_utf8_format(marker.s, sizeof marker.s, "%sgone-%013" PRId64, file->stem, r->now_wall);
        return cmd_storage_put_message(s->storage, marker.s, NULL, (mesh_slice){ 0 });
    }
    return file->gone_at < r->expire_wall ? delete_objects(s, file, 0, file->n_objects) : MESH_OK;
}

mesh_err cmd_mirror_review_shelf(cmd_mirror_review *r, cmd_storage *storage, unsigned number)
{
    shelf s = { .review = r, .storage = storage, .number = number };
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(storage, mirror_shelf_name(r->kind, number).s, &listing);
    mirror_archived file;
    for (size_t at = 0; mirror_next(&listing, &at, &file);) {
        MESH_ARRAY_GROW(s.entries, s.n, s.capacity, 64);
        s.entries[s.n++] = (entry){ .file = file };
        r->files += file.is_complete;
        r->bytes += file.bytes;
    }
    for (unsigned i = number; r->root != NULL && i < mirror_subdirs(r->kind) && err != MESH_IO;
         i += cmd_mirror_shelves(r->kind)) {
        err = mirror_walk(r->kind, r->root, i, storage, compare, &s);
        s.has_unreadable = s.has_unreadable || err != MESH_OK;
    }
    err = err == MESH_IO ? err : MESH_OK; /* cmd_mirror_update reports an unreadable source */
    for (size_t i = 0; i < s.n && err == MESH_OK; i++) {
        entry *e = &s.entries[i];
        const bool is_expiring = e->file.gone_at != 0 && !e->is_needed;
        err = e->file.is_complete && !e->is_checked && !is_expiring ? report(&s, check(&s, e)) : MESH_OK;
        if (err == MESH_OK) {
            err = settle(&s, e);
        }
    }
    free(s.entries);
    free(listing.objects);
    return err;
}

/* ---- looking up segments ---- */

struct cmd_mirror_index {
    cmd_storage_listing shelves[MIRROR_COLD_SHELVES];
    bool is_listed[MIRROR_COLD_SHELVES];
    mesh_buf reported; /* stems */
};

static int by_start(const void *stem, const void *object)
{
    return strncmp(stem, ((const store_cold_object *)object)->name, strlen(stem));
}

mesh_err cmd_mirror_find_segment(cmd_mirror_index **index_p, cmd_storage *storage, const char *segment)
{
    char stem[MIRROR_STEM];
    cmd_mirror_index *index = *index_p = *index_p != NULL ? *index_p : mesh_alloc(sizeof *index);
    const unsigned number = (unsigned)strtoul(segment, NULL, 10) % MIRROR_COLD_SHELVES;
    cmd_storage_listing *listing = &index->shelves[number];
    if (!index->is_listed[number] &&
        cmd_storage_list(storage, mirror_shelf_name(CMD_MIRROR_COLD, number).s, listing) != MESH_OK) {
        return MESH_IO;
    }
    index->is_listed[number] = true;
    mirror_stem(CMD_MIRROR_COLD, storage, number, segment, stem);
    if ((listing->n > 0 && bsearch(stem, listing->objects, listing->n, sizeof *listing->objects, by_start) != NULL) ||
        (index->reported.size > 0 && memmem(index->reported.data, index->reported.size, stem, strlen(stem)) != NULL)) {
        return MESH_OK;
    }
    mesh_buf_puts(&index->reported, stem);
    return cmd_storage_fail(storage, MESH_NOT_FOUND, "%s*, the copy of cold/%s, is missing", stem, segment);
}

void cmd_mirror_index_destroy(cmd_mirror_index **index_p)
{
    cmd_mirror_index *index = *index_p;
    if (index != NULL) {
        for (size_t i = 0; i < MIRROR_COLD_SHELVES; i++) {
            free(index->shelves[i].objects);
        }
        mesh_buf_fini(&index->reported);
        free(index);
        *index_p = NULL;
    }
}
