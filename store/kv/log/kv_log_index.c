/* The in-memory index of the Raft log. It records where each entry is, in memory or in a file, and reads entries for
 * store_kv_get and iterators. Only the loop thread uses it. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "store/kv/files/kv_fault.h"
#include "store/kv/log/kv_log_priv.h"

/* Unused items at the front of the `items` array are reclaimed only when there are more than this many. */
#define SLACK 4096

struct kv_log_places {
    char *dir;
    kv_log_place *items; /* position of each entry: entry `first` + i is at items[gone + i] */
    uint64_t first;
    size_t gone, n, cap;
    uint64_t file; /* number of the file that is open for reading; 0 if none */
    int fd;
};

kv_log_places *kv_log_places_new(const char *dir)
{
    kv_log_places *places = mesh_alloc(sizeof *places);
    places->dir = mesh_strdup(dir);
    places->first = 1;
    places->fd = -1;
    return places;
}

static void close_file(kv_log_places *places)
{
    if (places->fd >= 0) {
        close(places->fd);
        places->fd = -1;
        places->file = 0;
    }
}

void kv_log_places_destroy(kv_log_places **places_p)
{
    kv_log_places *places = *places_p;
    if (places == NULL) {
        return;
    }
    close_file(places);
    free(places->items);
    free(places->dir);
    free(places);
    *places_p = NULL;
}

uint64_t kv_log_places_first(const kv_log_places *places)
{
    return places->first;
}

uint64_t kv_log_places_last(const kv_log_places *places)
{
    return places->first + places->n - 1;
}

static kv_log_place *find(const kv_log_places *places, uint64_t index)
{
    bool there = index >= places->first && index - places->first < places->n;
    return there ? &places->items[places->gone + (index - places->first)] : NULL;
}

void kv_log_places_cut_tail(kv_log_places *places, uint64_t from)
{
    uint64_t keep = from > places->first ? from - places->first : 0;
    places->n = mesh_min(places->n, keep);
    if (places->n == 0) {
        places->first = from;
        places->gone = 0;
    }
}

void kv_log_places_cut_head(kv_log_places *places, uint64_t first)
{
    if (first <= places->first) {
        return;
    }
    size_t cut = mesh_min(places->n, first - places->first);
    places->gone += cut;
    places->n -= cut;
    places->first = first;
    /* Close the file that is open for reading. That file may be about to be deleted, and an open descriptor would keep
     * its disk space in use. */
    close_file(places);
    if (places->gone > SLACK && places->gone > places->n) {
        memmove(places->items, places->items + places->gone, places->n * sizeof *places->items);
        places->gone = 0;
    }
}

void kv_log_places_put(kv_log_places *places, uint64_t index, kv_log_place place)
{
    kv_log_places_cut_tail(places, index);
    if (index != places->first + places->n) {
        places->first = index;
        places->gone = places->n = 0;
    }
    MESH_ARRAY_GROW(places->items, places->gone + places->n, places->cap, SLACK);
    places->items[places->gone + places->n++] = place;
}

void kv_log_places_settle(kv_log_places *places, uint64_t index, const uint8_t *bytes, kv_log_place place)
{
    kv_log_place *old = find(places, index);
    if (old != NULL && old->bytes == bytes) {
        *old = place;
    }
}

uint64_t kv_log_places_file(const kv_log_places *places, uint64_t index)
{
    const kv_log_place *place = find(places, index);
    return place != NULL ? place->file : 0;
}

/* ---- reading ---- */

static bool open_file(kv_log_places *places, uint64_t file, char path[KV_LOG_PATH])
{
    if (!kv_log_path(path, places->dir, file)) {
        return false;
    }
    if (places->file != file) {
        close_file(places);
        places->fd = open(path, O_RDONLY | O_CLOEXEC);
        places->file = places->fd >= 0 ? file : 0;
    }
    return places->fd >= 0;
}

/* Reads exactly `size` bytes at offset `at`. Returns false on failure, with errno 0 if the file is too short. */
static bool read_at(int fd, uint8_t *to, size_t size, off_t at)
{
    while (size > 0) {
        errno = 0;
        ssize_t n = pread(fd, to, size, at);
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return false;
        }
        size_t got = n > 0 ? (size_t)n : 0;
        to += got;
        size -= got;
        at += (off_t)got;
    }
    return true;
}

/* Returns the error code for a failed read. After a disk error, or if the file is missing or too short, marks the file
 * as unreadable for the next open and returns MESH_CORRUPT. Any other failure, such as running out of descriptors or
 * memory, is MESH_IO. */
static mesh_err cannot_read(const char *path)
{
    if (errno != EIO && errno != ENOENT && errno != 0) {
        return MESH_IO;
    }
    store_kv_fault_mark(path);
    return MESH_CORRUPT;
}

static mesh_err read_entry(kv_log_places *places, const kv_log_place *place, uint8_t *bytes)
{
    char path[KV_LOG_PATH];
    uint8_t head[KV_LOG_ENTRY_HEAD];
    if (!open_file(places, place->file, path) || !read_at(places->fd, head, sizeof head, place->at) ||
        !read_at(places->fd, bytes, place->size, (off_t)place->at + KV_LOG_ENTRY_HEAD)) {
        return cannot_read(path);
    }
    bool good =
        mesh_get_u32le(head) == place->size && store_kv_crc_of(0, bytes, place->size) == mesh_get_u32le(head + 4);
    return good ? MESH_OK : MESH_CORRUPT;
}

mesh_err kv_log_places_read(kv_log_places *places, uint64_t index, mesh_buf *out)
{
    const kv_log_place *place = find(places, index);
    if (place == NULL) {
        return MESH_NOT_FOUND;
    }
    if (place->bytes != NULL) {
        mesh_buf_put(out, place->bytes, place->size);
        return MESH_OK;
    }
    size_t before = out->size;
    mesh_err err = read_entry(places, place, mesh_buf_grow(out, place->size));
    out->size = err == MESH_OK ? out->size : before;
    return err;
}
