/* Checks physical records, and joins their fragments. */
#include "store/kv/files/kv_records.h"

#include <stdint.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "store/kv/files/kv_crc.h"

#define BLOCK 32768u
#define HEADER 7u /* size of a record header: masked CRC-32C (u32le), length (u16le), type (u8) */
enum { ZERO, FULL, FIRST, MIDDLE, LAST };

static size_t block_end(size_t at, size_t size)
{
    return mesh_min((at / BLOCK + 1) * BLOCK, size);
}

/* Returns true if the `length` bytes after the header at `at` match the header's checksum. */
static bool has_checksum(mesh_slice file, size_t at, size_t length)
{
    uint32_t masked = mesh_get_u32le(file.data + at) - 0xa282ead8u;
    return store_kv_crc_of(0, file.data + at + 6, length + 1) == ((masked >> 17) | (masked << 15));
}

/* Returns true if the bytes from `at` to the end of the file match the checksum in the record's header, ignoring the
 * header's length field. If so, the record is complete and only its length field is damaged, which a crash cannot
 * cause. */
static bool is_whole(mesh_slice file, size_t at)
{
    return has_checksum(file, at, file.size - at - HEADER);
}

/* Returns why the physical record at `at` is invalid, or NULL if it is valid. */
static const char *check_record(mesh_slice file, size_t at, size_t *length_p, unsigned *type_p)
{
    const uint8_t *p = file.data + at;
    size_t room = block_end(at, file.size) - at;
    if (room < HEADER) {
        return "truncated record header";
    }
    size_t length = (size_t)(p[4] | p[5] << 8);
    unsigned type = p[6];
    *length_p = length;
    *type_p = type;
    if (type == ZERO && length == 0) {
        return NULL; /* LevelDB treats this as preallocated space and skips the rest of the block */
    }
    if (HEADER + length > room) {
        bool last = block_end(at, file.size) == file.size;
        return last && !is_whole(file, at) ? "truncated record" : "invalid record length";
    }
    if (type > LAST || type == ZERO) {
        return "unknown record type";
    }
    return has_checksum(file, at, length) ? NULL : "record checksum mismatch";
}

/* Returns true if the file ends inside the record at `at` and the file's last block is shorter than BLOCK. LevelDB
 * treats an incomplete record as a normal end of file only in such a short block. */
static bool is_cut(mesh_slice file, size_t at, size_t length)
{
    size_t end = block_end(at, file.size);
    return end == file.size && end % BLOCK != 0 && HEADER + length > end - at &&
           (end - at < HEADER || !is_whole(file, at));
}

/* Returns true if a valid logical record starts at `at`. The caller looks for one after a bad record, to distinguish
 * corruption from a torn write. Every write is synced before the next one starts, so a later valid record proves that
 * the bad record was once durable. Middle and last fragments do not count, because they may belong to the same torn
 * write as the bad record. */
static bool begins_record(mesh_slice file, size_t at)
{
    size_t length;
    unsigned type = at + HEADER <= file.size ? file.data[at + 6] : ZERO;
    return (type == FULL || type == FIRST) && check_record(file, at, &length, &type) == NULL;
}

/* Returns true if a valid record starts anywhere after `at`. Block boundaries are the most likely positions and are
 * tried first. */
static bool valid_record_after(mesh_slice file, size_t at)
{
    for (size_t b = (at / BLOCK + 1) * BLOCK; b < file.size; b += BLOCK) {
        if (begins_record(file, b)) {
            return true;
        }
    }
    for (size_t b = at + 1; b + HEADER <= file.size; b++) {
        if (begins_record(file, b)) {
            return true;
        }
    }
    return false;
}

/* Reassembles fragments into logical records, as LevelDB does, and stops at the first bad one. Passes each complete
 * record to `visit` unless that is NULL. */
static void walk(mesh_slice file, size_t at, store_kv_records_found *found, store_kv_records_visitor *visit, void *arg)
{
    mesh_buf whole = { 0 };
    bool open = false; /* inside a fragmented record */
    size_t begun = 0;
    size_t size = file.size;
    *found = (store_kv_records_found){ .size = size, .good_end = at };
    while (at < size && !found->bad) {
        if ((at / BLOCK + 1) * BLOCK - at < HEADER) {
            at = block_end(at, size); /* the trailer of a block */
            continue;
        }
        size_t length = 0;
        unsigned type = ZERO;
        const char *reason = check_record(file, at, &length, &type);
        if (reason == NULL && open != (type == MIDDLE || type == LAST)) {
            reason = open ? "record without its last fragment" : "record without its first fragment";
            reason = open || type != ZERO ? reason : NULL;
        }
        if (reason != NULL) {
            found->bad = true;
            found->bad_offset = at;
            found->reason = reason;
            found->cut = is_cut(file, at, length);
            found->valid_after = begins_record(file, at) || valid_record_after(file, at);
            break;
        }
        if (type == ZERO) {
            at = block_end(at, size);
            continue;
        }
        if (!open) {
            begun = at;
            mesh_buf_clear(&whole);
        }
        mesh_buf_put(&whole, file.data + at + HEADER, length);
        at += HEADER + length;
        open = type == FIRST || type == MIDDLE;
        if (!open) {
            found->records++;
            found->good_end = at;
            if (visit != NULL) {
                visit(arg, mesh_buf_slice(&whole));
            }
        }
    }
    if (!found->bad && open) {
        found->bad = true;
        found->bad_offset = begun;
        found->reason = "incomplete last record";
        found->cut = true;
    }
    mesh_buf_fini(&whole);
}

mesh_err store_kv_records_read(const char *file, uint64_t from, store_kv_records_found *found,
                               store_kv_records_visitor *visit, void *arg)
{
    const uint64_t skipped = from - from % BLOCK;
    mesh_buf bytes = { 0 };
    const mesh_err err = mesh_file_read_from(file, skipped, &bytes);
    if (err == MESH_OK) {
        walk(mesh_buf_slice(&bytes), (size_t)(from - skipped), found, visit, arg);
        found->size += skipped;
        found->good_end += skipped;
        found->bad_offset += skipped;
    }
    mesh_buf_fini(&bytes);
    return err;
}

mesh_err store_kv_records_scan(const char *file, store_kv_records_found *found)
{
    return store_kv_records_read(file, 0, found, NULL, NULL);
}
