/* Applies the manifest's VersionEdit records to a list of table files. */
#include "store/kv/files/kv_manifest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/array.h"
#include "mesh/base/table.h"
#include "mesh/os/file.h"
#include "store/kv/files/kv_records.h"
#include "store/kv/omap.h"

#define KEY_TRAILER 8 /* the sequence number and type that LevelDB appends to a key */
#define NAME_MAX_BYTES 255

enum {
    TAG_COMPARATOR = 1,
    TAG_LOG_NUMBER = 2,
    TAG_NEXT_FILE = 3,
    TAG_LAST_SEQUENCE = 4,
    TAG_COMPACT_POINTER = 5,
    TAG_DELETED_FILE = 6,
    TAG_NEW_FILE = 7,
    TAG_PREVIOUS_LOG = 9
};

typedef struct reader {
    uint64_t log_number;
    mesh_table *files; /* by number */
} reader;

static bool get_varint(mesh_slice *in, uint64_t *out)
{
    *out = 0;
    for (unsigned shift = 0; shift < 64 && in->size > 0; shift += 7) {
        uint8_t b = *in->data;
        in->data++;
        in->size--;
        *out |= (uint64_t)(b & 0x7f) << shift;
        if ((b & 0x80) == 0) {
            return true;
        }
    }
    return false;
}

static bool get_bytes(mesh_slice *in, mesh_slice *out)
{
    uint64_t n;
    if (!get_varint(in, &n) || n > in->size) {
        return false;
    }
    *out = (mesh_slice){ in->data, (size_t)n };
    in->data += n;
    in->size -= (size_t)n;
    return true;
}

static bool get_key(mesh_slice *in, mesh_slice *key)
{
    if (!get_bytes(in, key) || key->size < KEY_TRAILER) {
        return false;
    }
    key->size -= KEY_TRAILER;
    return true;
}

static void put_file(reader *r, store_kv_table_file *file)
{
    free(mesh_table_remove(r->files, mesh_table_u64(&file->number)));
    mesh_table_put(r->files, mesh_table_u64(&file->number), file);
}

static bool read_new_file(reader *r, mesh_slice *edit)
{
    uint64_t level, number, size;
    mesh_slice first, last;
    if (!get_varint(edit, &level) || !get_varint(edit, &number) || !get_varint(edit, &size) || !get_key(edit, &first) ||
        !get_key(edit, &last) || level >= STORE_KV_LEVELS) {
        return false;
    }
    store_kv_table_file *file = mesh_alloc(sizeof *file + first.size + last.size);
    file->number = number;
    file->size = size;
    file->level = (unsigned)level;
    file->first = (mesh_slice){ memcpy(file->keys, first.data, first.size), first.size };
    file->last = (mesh_slice){ memcpy(file->keys + first.size, last.data, last.size), last.size };
    put_file(r, file);
    return true;
}

static bool read_field(reader *r, uint64_t tag, mesh_slice *edit)
{
    uint64_t level, number;
    mesh_slice unused;
    switch (tag) {
    case TAG_COMPARATOR:
        return get_bytes(edit, &unused);
    case TAG_LOG_NUMBER:
        if (!get_varint(edit, &number)) {
            return false;
        }
        r->log_number = number;
        return true;
    case TAG_NEXT_FILE:
    case TAG_LAST_SEQUENCE:
    case TAG_PREVIOUS_LOG:
        return get_varint(edit, &number);
    case TAG_COMPACT_POINTER:
        return get_varint(edit, &level) && get_bytes(edit, &unused);
    case TAG_DELETED_FILE: /* a record that moves a file to the next level deletes it first */
        if (!get_varint(edit, &level) || !get_varint(edit, &number)) {
            return false;
        }
        free(mesh_table_remove(r->files, mesh_table_u64(&number)));
        return true;
    case TAG_NEW_FILE:
        return read_new_file(r, edit);
    default:
        return false;
    }
}

static void read_edit(void *arg, mesh_slice edit)
{
    uint64_t tag;
    bool ok = true;
    while (ok && get_varint(&edit, &tag)) {
        ok = read_field(arg, tag, &edit);
    }
}

static int compare_files(const void *a, const void *b)
{
    const store_kv_table_file *x = *(store_kv_table_file *const *)a, *y = *(store_kv_table_file *const *)b;
    const int order = store_omap_compare(x->first, y->first);
    return order != 0 ? order : store_omap_compare(x->last, y->last);
}

/* The file CURRENT contains the manifest's name and a newline. */
static mesh_err find_manifest(const char *path, char file[MESH_FILE_PATH])
{
    mesh_buf name = { 0 };
    snprintf(file, MESH_FILE_PATH, "%s/CURRENT", path);
    mesh_err err = mesh_file_read(file, NAME_MAX_BYTES, &name);
    if (err == MESH_OK && name.size > 1) {
        snprintf(file, MESH_FILE_PATH, "%s/%.*s", path, (int)name.size - 1, (const char *)name.data);
    } else if (err == MESH_OK || err == MESH_TOO_BIG) {
        err = MESH_NOT_FOUND;
    }
    mesh_buf_fini(&name);
    return err;
}

mesh_err store_kv_manifest_update(store_kv_manifest *manifest, const char *path)
{
    char file[MESH_FILE_PATH];
    store_kv_records_found found;
    reader r = { manifest->log_number, mesh_table_new(NULL) };
    for (size_t i = 0; i < manifest->n; i++) {
        put_file(&r, manifest->files[i]);
    }
    mesh_err err = find_manifest(path, file);
    if (err == MESH_OK) {
        err = store_kv_records_read(file, manifest->read_to, &found, read_edit, &r);
    }
    if (err == MESH_OK) {
        manifest->read_to = found.good_end;
        manifest->is_damaged = found.bad && found.valid_after;
    } else if (err == MESH_NOT_FOUND) {
        manifest->is_damaged = true;
    }
    manifest->log_number = r.log_number;
    manifest->n = 0;
    for (store_kv_table_file *table; (table = mesh_table_take(r.files)) != NULL;) {
        MESH_ARRAY_GROW(manifest->files, manifest->n, manifest->cap, 64);
        manifest->files[manifest->n++] = table;
    }
    mesh_table_destroy(&r.files);
    if (manifest->n > 0) {
        qsort(manifest->files, manifest->n, sizeof(store_kv_table_file *), compare_files);
    }
    return err == MESH_OK || err == MESH_NOT_FOUND ? MESH_OK : MESH_IO;
}

void store_kv_manifest_fini(store_kv_manifest *manifest)
{
    for (size_t i = 0; i < manifest->n; i++) {
        free(manifest->files[i]);
    }
    free(manifest->files);
    *manifest = (store_kv_manifest){ 0 };
}
