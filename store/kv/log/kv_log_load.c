/* Reads and verifies the Raft log files when the database is opened, and builds the index of entry positions. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "store/kv/log/kv_log_priv.h"

#define SECTOR 512u /* the unit that a disk writes atomically */

typedef struct loader {
    kv_log_places *places;       /* NULL to only verify the files */
    store_kv_log_damage *damage; /* NULL to reject damage instead of skipping it */
    bool gap;                    /* damage was skipped since the last valid frame */
    mesh_buf file;
    char path[KV_LOG_PATH];
    uint64_t number;
    size_t last; /* offset of the last complete frame */
    size_t end;  /* offset just past that frame */
    char *why;
    size_t why_size;
} loader;

static void take_frame(loader *l, const kv_log_head *head)
{
    /* Damaged frames were skipped. A frame overwrites all entries from its first index onward, and the skipped frames'
     * indexes are unknown. Any entry loaded so far may therefore be obsolete, so discard them all. */
    if (l->gap) {
        kv_log_places_cut_head(l->places, kv_log_places_last(l->places) + 1);
        l->gap = false;
    }
    kv_log_places_cut_tail(l->places, head->index);
    size_t at = l->end + KV_LOG_HEAD;
    for (uint32_t i = 0; i < head->count; i++) {
        uint32_t size = mesh_get_u32le(l->file.data + at);
        kv_log_place place = { .file = l->number, .at = (uint32_t)at, .size = size };
        kv_log_places_put(l->places, head->index + i, place);
        at += KV_LOG_ENTRY_HEAD + size;
    }
}

static bool read_frame(const loader *l, size_t at, kv_log_head *head)
{
    mesh_slice rest = { l->file.data + at, l->file.size - at };
    return kv_log_frame_read(l->number, rest, head);
}

/* Returns the offset of the first valid frame after the bad frame at l->end, or 0 if there is none. Every frame is
 * synced before the next is written, so a later valid frame proves that the bad one was not torn by a crash. */
static size_t valid_frame_after(const loader *l)
{
    kv_log_head head;
    for (size_t at = l->end + 8; at + KV_LOG_HEAD <= l->file.size; at += 8) {
        if (read_frame(l, at, &head)) {
            return at;
        }
    }
    return 0;
}

/* Returns true if the next frame, which starts at offset l->end, is truncated. A corrupt size field can make a complete
 * frame look truncated. In that case the result is false. */
static bool is_cut(const loader *l)
{
    size_t left = l->file.size - l->end;
    uint8_t *size = l->file.data + l->end + 4;
    kv_log_head head;
    if (left < KV_LOG_HEAD || mesh_get_u32le(size) <= left) {
        return left < KV_LOG_HEAD;
    }
    mesh_put_u32le(size, (uint32_t)left);
    return !read_frame(l, l->end, &head);
}

/* Returns true if a sector of the last frame was never written. After a power failure, a file can have its new length
 * but contain zeros in place of some data. A written sector is never all zeros: a frame's header and padding are
 * nonzero, and no entry contains a whole sector of zeros. */
static bool has_blank_sector(const loader *l)
{
    for (size_t at = l->end, end; at < l->file.size; at = end) {
        size_t zeros = 0;
        end = mesh_min((at / SECTOR + 1) * SECTOR, l->file.size);
        while (at + zeros < end && l->file.data[at + zeros] == 0) {
            zeros++;
        }
        if (at + zeros == end) {
            return true;
        }
    }
    return false;
}

static mesh_err refuse(const loader *l, const char *reason, const char *more)
{
    snprintf(l->why, l->why_size, "%s: %s at offset %zu of %zu%s", l->path, reason, l->end, l->file.size, more);
    return MESH_CORRUPT;
}

/* Reads the whole file. A disk error (EIO) means that the data is lost, so it is reported as corruption. */
static mesh_err read_file(loader *l)
{
    mesh_buf_clear(&l->file);
    l->last = l->end = 0;
    mesh_err err = mesh_file_read(l->path, SIZE_MAX, &l->file);
    if (err == MESH_NOT_FOUND) {
        snprintf(l->why, l->why_size, "%s is missing", l->path);
        return MESH_CORRUPT;
    }
    if (err != MESH_OK) {
        bool lost = errno == EIO;
        snprintf(l->why, l->why_size, "%s cannot be read: %s", l->path, strerror(errno));
        return lost ? MESH_CORRUPT : err;
    }
    return MESH_OK;
}

static bool follows(const kv_log_places *places, uint64_t index)
{
    uint64_t last = kv_log_places_last(places);
    return kv_log_places_file(places, last) == 0 || index <= last + 1;
}

/* If err is MESH_CORRUPT and the loader is set to skip damage, records l->why and returns MESH_OK. Otherwise returns
 * err. */
static mesh_err skip(loader *l, mesh_err err)
{
    if (err != MESH_CORRUPT || l->damage == NULL) {
        return err;
    }
    l->gap = l->damage->found = true;
    snprintf(l->damage->why, sizeof l->damage->why, "%s", l->why);
    return MESH_OK;
}

/* Loads the valid frames from l->end onward. */
static mesh_err load_frames(loader *l)
{
    kv_log_head head;
    while (read_frame(l, l->end, &head)) {
        if (l->places != NULL && !l->gap && !follows(l->places, head.index) &&
            skip(l, refuse(l, "missing entries", "")) != MESH_OK) {
            return MESH_CORRUPT;
        }
        if (l->places != NULL) {
            take_frame(l, &head);
        }
        l->last = l->end;
        l->end += head.size;
    }
    return MESH_OK;
}

/* Loads one log file. `newest` is true if no later file has entries. Only the newest file may end in a frame that was
 * torn by a crash. */
static mesh_err load_file(loader *l, bool newest)
{
    mesh_err err = read_file(l);
    if (err != MESH_OK) {
        mesh_buf_clear(&l->file);
        return skip(l, err);
    }
    while ((err = load_frames(l)) == MESH_OK && l->end < l->file.size) {
        size_t next = valid_frame_after(l);
        if (next == 0) {
            bool torn = newest && (is_cut(l) || has_blank_sector(l));
            return torn ? MESH_OK : skip(l, refuse(l, "corrupt frame", ", no valid records follow"));
        }
        if (skip(l, refuse(l, "corrupt frame", ", valid records follow")) != MESH_OK) {
            return MESH_CORRUPT;
        }
        l->end = next;
    }
    return err;
}

/* Finds the highest number of a non-empty log file, or 0 if there is none. */
static mesh_err find_used(const char *dir, uint64_t *used_p)
{
    DIR *names = opendir(dir);
    *used_p = 0;
    for (const struct dirent *e; names != NULL && (e = readdir(names)) != NULL;) {
        char path[KV_LOG_PATH];
        struct stat st;
        uint64_t number = kv_log_number(e->d_name);
        if (number > *used_p && kv_log_path(path, dir, number) && stat(path, &st) == 0 && st.st_size > 0) {
            *used_p = number;
        }
    }
    if (names == NULL) {
        return mesh_file_error();
    }
    closedir(names);
    return MESH_OK;
}

mesh_err kv_log_check(const char *dir, char *why, size_t why_size)
{
    loader l = { .why = why, .why_size = why_size };
    uint64_t used;
    mesh_err err = find_used(dir, &used);
    DIR *names = err == MESH_OK ? opendir(dir) : NULL;
    if (names == NULL) {
        snprintf(why, why_size, "%s: %s", dir, strerror(errno));
        return mesh_file_error();
    }
    for (const struct dirent *e; err == MESH_OK && (e = readdir(names)) != NULL;) {
        l.number = kv_log_number(e->d_name);
        if (l.number > 0) {
            err = kv_log_path(l.path, dir, l.number) ? load_file(&l, l.number == used) : MESH_IO;
        }
    }
    closedir(names);
    mesh_buf_fini(&l.file);
    return err;
}

mesh_err kv_log_repair(const char *dir, char *cut, size_t cut_size)
{
    kv_log_head head;
    loader l = { .why = cut, .why_size = cut_size };
    snprintf(cut, cut_size, "%s", "");
    mesh_err err = find_used(dir, &l.number);
    if (err != MESH_OK || l.number == 0) {
        return err;
    }
    err = kv_log_path(l.path, dir, l.number) ? read_file(&l) : MESH_IO;
    while (err == MESH_OK && read_frame(&l, l.end, &head)) {
        l.end += head.size;
    }
    if (err == MESH_OK && l.end < l.file.size && valid_frame_after(&l) == 0) {
        err = truncate(l.path, (off_t)l.end) == 0 ? MESH_OK : mesh_file_error();
        snprintf(cut, cut_size, "%s: corrupt frame at offset %zu; the rest of %zu bytes", l.path, l.end, l.file.size);
    }
    mesh_buf_fini(&l.file);
    return err;
}

static bool exists(const char *dir, uint64_t number)
{
    char path[KV_LOG_PATH];
    return kv_log_path(path, dir, number) && access(path, F_OK) == 0;
}

static bool is_empty(const char *dir, uint64_t number)
{
    char path[KV_LOG_PATH];
    struct stat st;
    return kv_log_path(path, dir, number) && stat(path, &st) == 0 && st.st_size == 0;
}

uint64_t kv_log_find_emptied(const char *dir)
{
    uint64_t spare = 0;
    DIR *names = opendir(dir);
    if (names == NULL) {
        return 0;
    }
    for (const struct dirent *e; (e = readdir(names)) != NULL;) {
        spare = mesh_max(spare, kv_log_number(e->d_name));
    }
    closedir(names);
    return spare > 1 && is_empty(dir, spare) && is_empty(dir, spare - 1) ? spare - 1 : 0;
}

mesh_err kv_log_load(const kv_log_source *source, kv_log_places *places, kv_log_end *end, char *why, size_t why_size)
{
    const char *dir = source->dir;
    loader l = { .places = places, .damage = source->damage, .why = why, .why_size = why_size };
    uint64_t used;
    mesh_err err = find_used(dir, &used);
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s: %s", dir, strerror(errno));
        return err;
    }
    for (l.number = source->first; err == MESH_OK && l.number <= used; l.number++) {
        err = kv_log_path(l.path, dir, l.number) ? load_file(&l, l.number == used) : MESH_IO;
    }
    if (err == MESH_OK && used >= source->first) {
        *end = (kv_log_end){ .number = used, .at = l.end };
        if (!l.gap) {
            mesh_buf_put(&end->frame, l.file.data + l.last, l.end - l.last);
        }
        if (!l.gap && l.end < l.file.size) {
            snprintf(end->lost, sizeof end->lost, "%.400s: incomplete frame at offset %zu of %zu", l.path, l.end,
                     l.file.size);
        }
    }
    /* The writer always keeps one empty file after the file in use, so file l.number should exist. If it is missing,
     * check the next file. If that file exists, the writer had already moved on to the missing file, so entries are
     * lost. Otherwise the missing file was probably still empty, although both files may have been lost. */
    bool intact_end = !l.gap && used >= source->first && !exists(dir, l.number + 1);
    if (err == MESH_OK) {
        err = kv_log_path(l.path, dir, l.number) ? load_file(&l, false) : MESH_IO;
    }
    if (err == MESH_OK && l.gap && intact_end) {
        snprintf(end->lost, sizeof end->lost, "%s", l.damage->why);
    } else if (err == MESH_OK && l.gap) {
        l.damage->at_end = true;
    }
    mesh_buf_fini(&l.file);
    return err;
}
