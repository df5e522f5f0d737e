/* A table file consists of blocks and a footer. Each block is followed by its compression type and a checksum. The
 * footer locates the index, which locates the data blocks, and the metaindex, which locates the filter block.
 *
 * Source: leveldb doc/table_format.md, table/format.cc, table/block.cc. */
#include "store/kv/files/kv_verify.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/wire/wire_reader.h"
#include "store/kv/files/kv_crc.h"
#include "store/kv/omap.h"

#define WINDOW (128u * 1024) /* the size of a read, and its alignment in the file and in memory */
#define FOOTER_SIZE 48
#define MAGIC "\x57\xfb\x80\x8b\x24\x75\x47\xdb"
#define MAGIC_SIZE (sizeof MAGIC - 1)
#define BLOCK_TRAILER 5       /* the compression type and the checksum */
#define CRC_DELTA 0xa282ead8u /* LevelDB stores a checksum rotated, and with this added */
#define KEY_TRAILER 8         /* the sequence number and type that LevelDB appends to a key */
#define TYPE_SNAPPY 1

/* From snappy-c.h, which LevelDB's packages do not install. Both functions return 0 on success. */
int snappy_uncompressed_length(const char *compressed, size_t size, size_t *result_p);
int snappy_uncompress(const char *compressed, size_t size, char *result, size_t *result_size_p);

typedef struct handle { /* locates a block, without its trailer */
    uint64_t offset, size;
} handle;

typedef struct table {
    store_kv_verification *verification;
    int fd;
    uint64_t size; /* according to the manifest */
    uint8_t *window;
    uint64_t window_at, window_size;
    mesh_buf bytes; /* the result of the last read */
} table;

/* ---- reading ---- */

/* Uses preadv, because store/kv/files/kv_read.h treats every pread as one of LevelDB's. */
static mesh_err move_window(table *t, uint64_t offset)
{
    const struct iovec into = { t->window, WINDOW };
    t->window_at = offset - offset % WINDOW;
    const ssize_t n = TEMP_FAILURE_RETRY(preadv(t->fd, &into, 1, (off_t)t->window_at));
    t->window_size = n > 0 ? (uint64_t)n : 0;
    t->verification->bytes += t->window_size;
    if (n < 0 && errno != EIO && errno != EBADMSG && errno != EUCLEAN) { /* the last two: a file system's checks */
        return MESH_IO;
    }
    return offset < t->window_at + t->window_size ? MESH_OK : MESH_CORRUPT;
}

static mesh_err read_bytes(table *t, uint64_t offset, uint64_t size)
{
    mesh_buf_clear(&t->bytes);
    for (const uint64_t end = offset + size; offset < end;) {
        const bool is_in_window = offset >= t->window_at && offset < t->window_at + t->window_size;
        const mesh_err err = is_in_window ? MESH_OK : move_window(t, offset);
        if (err != MESH_OK) {
            return err;
        }
        const size_t n = (size_t)(mesh_min(end, t->window_at + t->window_size) - offset);
        mesh_buf_put(&t->bytes, t->window + (offset - t->window_at), n);
        offset += n;
    }
    return MESH_OK;
}

/* Reads a block with its trailer, and verifies its checksum. */
static mesh_err read_block(table *t, handle block)
{
    if (block.size > INT32_MAX - BLOCK_TRAILER || block.offset > t->size ||
        block.size + BLOCK_TRAILER > t->size - block.offset) {
        return MESH_CORRUPT;
    }
    const mesh_err err = read_bytes(t, block.offset, block.size + BLOCK_TRAILER);
    if (err != MESH_OK) {
        return err;
    }
    const size_t covered = (size_t)block.size + 1;
    const uint32_t crc = store_kv_crc_of(0, t->bytes.data, covered);
    return (crc >> 15 | crc << 17) + CRC_DELTA == mesh_get_u32le(t->bytes.data + covered) ? MESH_OK : MESH_CORRUPT;
}

/* Appends the content of the block that has just been read. */
static bool uncompress_block(const table *t, mesh_buf *out)
{
    const char *stored = (const char *)t->bytes.data;
    const size_t size = t->bytes.size - BLOCK_TRAILER;
    if (stored[size] != TYPE_SNAPPY) {
        mesh_buf_put(out, stored, size);
        return true;
    }
    size_t n;
    return snappy_uncompressed_length(stored, size, &n) == 0 &&
           snappy_uncompress(stored, size, (char *)mesh_buf_grow(out, n), &n) == 0;
}

/* ---- the index and the metaindex ---- */

static bool parse_handle(mesh_wire_reader *r, handle *block)
{
    return mesh_wire_read_varint(r, &block->offset) && mesh_wire_read_varint(r, &block->size);
}

/* The entries of a block are followed by the offsets of its restart points, and by their number. */
static bool find_entries(const mesh_buf *content, mesh_wire_reader *entries)
{
    if (content->size < sizeof(uint32_t)) {
        return false;
    }
    const uint64_t restarts = mesh_get_u32le(content->data + content->size - sizeof(uint32_t));
    const uint64_t tail = (restarts + 1) * sizeof(uint32_t);
    if (tail > content->size) {
        return false;
    }
    *entries = (mesh_wire_reader){ content->data, content->data + content->size - tail };
    return true;
}

/* Replaces `key`, with whose start the entry's key begins. */
static bool parse_entry(mesh_wire_reader *entries, mesh_buf *key, handle *block)
{
    uint64_t shared, rest_size, value_size;
    mesh_slice rest, value;
    if (!mesh_wire_read_varint(entries, &shared) || !mesh_wire_read_varint(entries, &rest_size) ||
        !mesh_wire_read_varint(entries, &value_size) || !mesh_wire_read_fixed(entries, rest_size, &rest) ||
        !mesh_wire_read_fixed(entries, value_size, &value) || shared > key->size || shared + rest_size < KEY_TRAILER) {
        return false;
    }
    key->size = (size_t)shared;
    mesh_buf_put(key, rest.data, rest.size);
    return parse_handle(&(mesh_wire_reader){ value.data, value.data + value.size }, block);
}

/* Verifies an index, and those of its blocks that can have keys greater than `after`, up to `last`. */
static mesh_err verify_index(table *t, handle index, mesh_slice after, mesh_slice last)
{
    mesh_buf content = { 0 }, key = { 0 };
    mesh_wire_reader entries = { 0 };
    mesh_err err = read_block(t, index);
    if (err == MESH_OK && !(uncompress_block(t, &content) && find_entries(&content, &entries))) {
        err = MESH_CORRUPT;
    }
    while (err == MESH_OK && entries.p != entries.end) {
        handle block;
        if (!parse_entry(&entries, &key, &block)) {
            err = MESH_CORRUPT;
            break;
        }
        const mesh_slice limit = { key.data, key.size - KEY_TRAILER }; /* no key of the block is greater */
        if (after.size == 0 || store_omap_compare(limit, after) > 0) {
            err = read_block(t, block);
        }
        if (last.size > 0 && store_omap_compare(limit, last) > 0) {
            break;
        }
    }
    mesh_buf_fini(&content);
    mesh_buf_fini(&key);
    return err;
}

/* ---- one file ---- */

/* A footer has no checksum, but a wrong handle leads to a block with a wrong one. */
static mesh_err read_footer(table *t, handle *metaindex, handle *index)
{
    static const uint8_t padding[FOOTER_SIZE];
    const mesh_err err = t->size >= FOOTER_SIZE ? read_bytes(t, t->size - FOOTER_SIZE, FOOTER_SIZE) : MESH_CORRUPT;
    if (err != MESH_OK) {
        return err;
    }
    mesh_wire_reader r = { t->bytes.data, t->bytes.data + FOOTER_SIZE - MAGIC_SIZE };
    const bool is_valid = parse_handle(&r, metaindex) && parse_handle(&r, index) &&
                          memcmp(r.p, padding, (size_t)(r.end - r.p)) == 0 && memcmp(r.end, MAGIC, MAGIC_SIZE) == 0;
    return is_valid ? MESH_OK : MESH_CORRUPT;
}

static mesh_err verify_blocks(table *t, const store_kv_table_file *file)
{
    const store_kv_verification *v = t->verification;
    handle metaindex, index;
    mesh_err err = read_footer(t, &metaindex, &index);
    if (err == MESH_OK) {
        err = verify_index(t, index, v->after, v->last);
    }
    /* The filter belongs to the range in which the file starts. */
    if (err == MESH_OK && (v->after.size == 0 || store_omap_compare(file->first, v->after) > 0)) {
        err = verify_index(t, metaindex, (mesh_slice){ 0 }, (mesh_slice){ 0 });
    }
    return err;
}

/* Errors: MESH_NOT_FOUND, MESH_CORRUPT, MESH_IO. */
static mesh_err verify_file(store_kv_verification *v, const char *name, const store_kv_table_file *file)
{
    table t = { .verification = v, .fd = open(name, O_RDONLY | O_CLOEXEC), .size = file->size };
    if (t.fd < 0) {
        return errno == ENOENT ? MESH_NOT_FOUND : errno == EIO ? MESH_CORRUPT : MESH_IO;
    }
    (void)fcntl(t.fd, F_SETFL, O_DIRECT);
    uint8_t *memory = mesh_alloc(2 * WINDOW);
    t.window = memory + (WINDOW - (uintptr_t)memory % WINDOW);
    const mesh_err err = verify_blocks(&t, file);
    free(memory);
    mesh_buf_fini(&t.bytes);
    close(t.fd);
    return err;
}

/* ---- all files of a range ---- */

static void name_file(char name[MESH_FILE_PATH], const char *path, uint64_t number)
{
    snprintf(name, MESH_FILE_PATH, "%s/%06" PRIu64 ".ldb", path, number);
}

static mesh_err report(store_kv_verification *v, const char *name, const char *remark)
{
    const int name_max = (int)(sizeof v->damage - strlen(remark) - 1);
    snprintf(v->damage, sizeof v->damage, "%.*s%s", name_max, name, remark);
    return MESH_CORRUPT;
}

static mesh_err update_manifest(store_kv_verification *v, store_kv_manifest *manifest, const char *path)
{
    const mesh_err err = store_kv_manifest_update(manifest, path);
    return err == MESH_OK && manifest->is_damaged ? report(v, path, "/MANIFEST-*") : err;
}

static bool overlaps(const store_kv_verification *v, const store_kv_table_file *file)
{
    return (v->after.size == 0 || store_omap_compare(file->last, v->after) > 0) &&
           (v->last.size == 0 || store_omap_compare(file->first, v->last) <= 0);
}

/* A compaction deletes a file only after it has recorded that, so an absent file is lost if it is still listed. */
static mesh_err find_lost(store_kv_verification *v, store_kv_manifest *manifest, const char *path, mesh_slice absent)
{
    char name[MESH_FILE_PATH];
    const mesh_err err = update_manifest(v, manifest, path);
    for (size_t at = 0; err == MESH_OK && at < absent.size; at += sizeof(uint64_t)) {
        uint64_t number;
        memcpy(&number, absent.data + at, sizeof number);
        for (size_t i = 0; i < manifest->n; i++) {
            if (manifest->files[i]->number == number) {
                name_file(name, path, number);
                return report(v, name, " is missing");
            }
        }
    }
    return err;
}

mesh_err store_kv_verify_range(store_kv_verification *v, store_kv_manifest *manifest, const char *path)
{
    char name[MESH_FILE_PATH];
    mesh_buf absent = { 0 }; /* file numbers */
    if (v->after.size == 0) {
        store_kv_manifest_fini(manifest); /* so that its old records are verified too */
    }
    mesh_err err = update_manifest(v, manifest, path);
    for (size_t i = 0; i < manifest->n && err == MESH_OK; i++) {
        const store_kv_table_file *file = manifest->files[i];
        if (!overlaps(v, file)) {
            continue;
        }
        name_file(name, path, file->number);
        err = verify_file(v, name, file);
        if (err == MESH_NOT_FOUND) {
            mesh_buf_put(&absent, &file->number, sizeof file->number);
            err = MESH_OK;
        } else if (err == MESH_CORRUPT) {
            err = report(v, name, "");
        }
    }
    if (err == MESH_OK && absent.size > 0) {
        err = find_lost(v, manifest, path, mesh_buf_slice(&absent));
    }
    mesh_buf_fini(&absent);
    return err;
}
