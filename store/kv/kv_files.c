/* Parses LevelDB's write-ahead logs and manifests to find corruption that LevelDB would miss. Used by store_kv_open
 * before LevelDB opens a database, and by salvage before it truncates a torn write. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/buf.h"
#include "mesh/file.h"
#include "mesh/hard_link.h"
#include "mesh/num.h"
#include "store/kv/kv_crc.h"
#include "store/kv/kv_files.h"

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

typedef void record_fn(void *arg, mesh_slice record);

/* Reassembles fragments into logical records, as LevelDB does, and stops at the first bad one. Passes each complete
 * record to `each` unless that is NULL. */
static void walk(mesh_slice file, store_kv_files_found *found, record_fn *each, void *arg)
{
    mesh_buf whole = { 0 };
    bool open = false; /* inside a fragmented record */
    size_t begun = 0;
    size_t at = 0;
    size_t size = file.size;
    *found = (store_kv_files_found){ .size = size };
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
            if (each != NULL) {
                each(arg, mesh_buf_slice(&whole));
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

static mesh_err scan(const char *file, store_kv_files_found *found, record_fn *each, void *arg)
{
    mesh_buf bytes = { 0 };
    mesh_err err = mesh_file_read(file, SIZE_MAX, &bytes);
    if (err == MESH_OK) {
        walk(mesh_buf_slice(&bytes), found, each, arg);
    }
    mesh_buf_fini(&bytes);
    return err;
}

mesh_err store_kv_files_scan(const char *file, store_kv_files_found *found)
{
    return scan(file, found, NULL, NULL);
}

/* ---- the manifest: LevelDB's VersionEdit records ---- */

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

static bool skip_bytes(mesh_slice *in)
{
    uint64_t n;
    if (!get_varint(in, &n) || n > in->size) {
        return false;
    }
    in->data += n;
    in->size -= (size_t)n;
    return true;
}

typedef struct table_file { /* a manifest's record of an SSTable */
    uint64_t number, size;  /* size is 0 if the file was deleted */
    /* Position of this record in the manifest. If a file has several records, the last one applies. */
    size_t at;
} table_file;

typedef struct manifest {
    uint64_t log_number; /* 0 if unknown */
    mesh_buf tables;     /* an array of table_file */
} manifest;

static void note_table(manifest *m, uint64_t number, uint64_t size)
{
    table_file file = { number, size, m->tables.size };
    mesh_buf_put(&m->tables, &file, sizeof file);
}

/* Callback for each VersionEdit record. Adds its log number and SSTables to the `manifest` that arg points to. */
static void read_edit(void *arg, mesh_slice edit)
{
    manifest *m = arg;
    uint64_t tag, x, number, size;
    bool ok = true;
    while (ok && get_varint(&edit, &tag)) {
        switch (tag) {
        case 1: /* comparator */
            ok = skip_bytes(&edit);
            break;
        case 2: /* log number */
            ok = get_varint(&edit, &x);
            m->log_number = ok ? x : m->log_number;
            break;
        case 3: /* next file */
        case 4: /* last sequence */
        case 9: /* previous log, no longer used */
            ok = get_varint(&edit, &x);
            break;
        case 5: /* compaction pointer: level, key */
            ok = get_varint(&edit, &x) && skip_bytes(&edit);
            break;
        case 6: /* deleted file: level, number */
            ok = get_varint(&edit, &x) && get_varint(&edit, &number);
            if (ok) {
                note_table(m, number, 0);
            }
            break;
        case 7: /* new file: level, number, size, smallest, largest */
            ok = get_varint(&edit, &x) && get_varint(&edit, &number) && get_varint(&edit, &size) && skip_bytes(&edit) &&
                 skip_bytes(&edit);
            if (ok) {
                note_table(m, number, size);
            }
            break;
        default:
            ok = false;
        }
    }
}

/* Reads the current manifest up to its first bad record. The caller frees m->tables. */
static void read_manifest(const char *path, manifest *m)
{
    char file[4096];
    mesh_buf current = { 0 };
    *m = (manifest){ 0 };
    snprintf(file, sizeof file, "%s/CURRENT", path);
    mesh_err err = mesh_file_read(file, SIZE_MAX, &current);
    int n = err == MESH_OK && current.size > 1 && current.size < 256
                ? snprintf(file, sizeof file, "%s/%.*s", path, (int)current.size - 1, (const char *)current.data)
                : 0;
    mesh_buf_fini(&current);
    store_kv_files_found found;
    if (n > 0 && scan(file, &found, read_edit, m) != MESH_OK) {
        m->log_number = 0;
    }
}

/* Returns the number of the first write-ahead log that the manifest still needs, or 0 if unknown. */
static uint64_t manifest_log_number(const char *path)
{
    manifest m;
    read_manifest(path, &m);
    mesh_buf_fini(&m.tables);
    return m.log_number;
}

static int compare_tables(const void *a, const void *b)
{
    const table_file *x = a, *y = b;
    return x->number != y->number ? (x->number > y->number) - (x->number < y->number)
                                  : (x->at > y->at) - (x->at < y->at);
}

/* Returns true if an SSTable is shorter than the size recorded in the manifest. LevelDB detects missing SSTables at
 * open, but a truncated one only when it reads the missing part. */
static bool find_cut_table(const char *path, char *why, size_t why_size)
{
    manifest m;
    read_manifest(path, &m);
    table_file *t = (table_file *)(void *)m.tables.data;
    size_t n = m.tables.size / sizeof *t;
    bool found = false;
    if (n > 0) {
        qsort(t, n, sizeof *t, compare_tables);
    }
    for (size_t i = 0; i < n && !found; i++) {
        char file[4096];
        struct stat st;
        if (t[i].size == 0 || (i + 1 < n && t[i + 1].number == t[i].number)) {
            continue;
        }
        snprintf(file, sizeof file, "%s/%06llu.ldb", path, (unsigned long long)t[i].number);
        if (stat(file, &st) == 0 && (uint64_t)st.st_size < t[i].size) {
            snprintf(why, why_size, "%s: truncated to %llu of %llu bytes", file, (unsigned long long)st.st_size,
                     (unsigned long long)t[i].size);
            found = true;
        }
    }
    mesh_buf_fini(&m.tables);
    return found;
}

/* ---- the files of a database ---- */

uint64_t store_kv_files_log_of(const char *name)
{
    char *end;
    uint64_t n = strtoull(name, &end, 10);
    return end != name && strcmp(end, ".log") == 0 ? n : 0;
}

void store_kv_files_logs(const char *path, store_kv_files_range *logs)
{
    struct dirent **names;
    int n = scandir(path, &names, NULL, alphasort);
    *logs = (store_kv_files_range){ .first = manifest_log_number(path) };
    for (int i = 0; i < n; i++) {
        char file[4096];
        struct stat st;
        uint64_t number = store_kv_files_log_of(names[i]->d_name);
        snprintf(file, sizeof file, "%s/%s", path, names[i]->d_name);
        if (number > logs->newest && stat(file, &st) == 0 && st.st_size > 0) {
            logs->newest = number;
        }
        free(names[i]);
    }
    if (n >= 0) {
        free(names);
    }
}

static bool has_suffix(const char *name, const char *suffix)
{
    size_t n = strlen(name), s = strlen(suffix);
    return n > s && strcmp(name + n - s, suffix) == 0;
}

bool store_kv_files_is_data(const char *name)
{
    return has_suffix(name, ".ldb") || has_suffix(name, ".sst") || has_suffix(name, ".log") ||
           has_suffix(name, ".raft");
}

bool store_kv_files_is_needed(const char *name)
{
    return strcmp(name, "CURRENT") == 0 || strcmp(name, STORE_KV_FILES_FORMAT) == 0 ||
           strncmp(name, "MANIFEST-", 9) == 0 || store_kv_files_is_data(name);
}

bool store_kv_files_any(const char *path, char *name, size_t name_size)
{
    DIR *dir = opendir(path);
    bool any = false;
    for (struct dirent *e; dir != NULL && !any && (e = readdir(dir)) != NULL;) {
        any = store_kv_files_is_data(e->d_name);
        snprintf(name, name_size, "%s", any ? e->d_name : "");
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return any;
}

mesh_err store_kv_files_clone(const char *from, const char *to)
{
    DIR *dir = mesh_file_make_dirs(to) == MESH_OK ? opendir(from) : NULL;
    if (dir == NULL) {
        return mesh_file_error();
    }
    mesh_err err = MESH_OK;
    for (const struct dirent *e; err == MESH_OK && (e = readdir(dir)) != NULL;) {
        char source[MESH_FILE_PATH], copy[MESH_FILE_PATH];
        snprintf(source, sizeof source, "%s/%s", from, e->d_name);
        snprintf(copy, sizeof copy, "%s/%s", to, e->d_name);
        const bool is_shared = has_suffix(e->d_name, ".ldb") && mesh_hard_link(source, copy);
        if (!is_shared && store_kv_files_is_needed(e->d_name)) {
            err = mesh_file_copy(source, copy, 0600);
        }
    }
    closedir(dir);
    return err;
}

bool store_kv_files_in_use(const char *path)
{
    char file[4096];
    snprintf(file, sizeof file, "%s/LOCK", path);
    int fd = open(file, O_RDONLY | O_CLOEXEC);
    struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
    bool held = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (fd >= 0) {
        close(fd);
    }
    return held;
}

static void describe(const char *file, const store_kv_files_found *found, char *why, size_t why_size)
{
    snprintf(why, why_size, "%s: %s at offset %llu of %llu%s", file, found->reason,
             (unsigned long long)found->bad_offset, (unsigned long long)found->size,
             found->valid_after ? ", valid records follow" : ", no valid records follow");
}

/* Scans the live write-ahead logs and the manifests until it finds a corrupt one. With fatal_only, skips the manifests
 * and accepts a torn last record in the newest log. */
static bool find_bad(const char *path, bool fatal_only, char *why, size_t why_size)
{
    store_kv_files_range logs;
    struct dirent **names;
    bool bad = false;
    store_kv_files_logs(path, &logs);
    int n = scandir(path, &names, NULL, alphasort);
    for (int i = 0; i < n; i++) {
        char file[4096];
        store_kv_files_found found;
        const char *name = names[i]->d_name;
        uint64_t number = store_kv_files_log_of(name);
        bool look = number > 0 ? number >= logs.first : !fatal_only && strncmp(name, "MANIFEST-", 9) == 0;
        snprintf(file, sizeof file, "%s/%s", path, name);
        if (!bad && look && store_kv_files_scan(file, &found) == MESH_OK && found.bad &&
            (!fatal_only || !found.cut || found.valid_after || number != logs.newest)) {
            describe(file, &found, why, why_size);
            bad = true;
        }
        free(names[i]);
    }
    if (n >= 0) {
        free(names);
    }
    return bad;
}

bool store_kv_files_find_bad(const char *path, char *why, size_t why_size)
{
    return find_bad(path, false, why, why_size);
}

mesh_err store_kv_files_check(const char *path, char *why, size_t why_size)
{
    char file[4096];
    uint64_t first = manifest_log_number(path);
    snprintf(file, sizeof file, "%s/%06llu.log", path, (unsigned long long)first);
    if (first > 0 && access(file, F_OK) != 0 && errno == ENOENT) {
        snprintf(why, why_size, "%s is missing", file);
        return MESH_CORRUPT;
    }
    return find_bad(path, true, why, why_size) || find_cut_table(path, why, why_size) ? MESH_CORRUPT : MESH_OK;
}
