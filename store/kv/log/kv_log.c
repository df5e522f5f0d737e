/* Appends entries to the Raft log files and deletes old files. The writer thread (store/kv/leveldb/kv_writer.c)
 * appends; the loop thread reads entries through store/kv/log/kv_log_index.c. */
#include "store/kv/log/kv_log.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/os/file.h"
#include "store/kv/log/kv_log_priv.h"

struct kv_log {
    char *dir;
    uint64_t number;  /* number of the open file, or of the next file if none is open */
    int fd;           /* -1 if the file is not open yet */
    size_t end;       /* append offset in the file */
    mesh_buf frame;   /* the frame (entries that are synced together) being built; empty if none */
    kv_log_head head; /* header of the frame being built */
};

bool kv_log_path(char path[KV_LOG_PATH], const char *dir, uint64_t number)
{
    int n = snprintf(path, KV_LOG_PATH, "%s/%016llx.raft", dir, (unsigned long long)number);
    return n > 0 && n < KV_LOG_PATH;
}

uint64_t kv_log_number(const char *name)
{
    char *end;
    uint64_t number = strspn(name, "0123456789abcdef") == 16 ? strtoull(name, &end, 16) : 0;
    return number > 0 && strcmp(end, ".raft") == 0 ? number : 0;
}

/* ---- frames ---- */

static void put_u64le(uint8_t *to, uint64_t value)
{
    mesh_put_u32le(to, (uint32_t)value);
    mesh_put_u32le(to + 4, (uint32_t)(value >> 32));
}

static uint64_t get_u64le(const uint8_t *from)
{
    return mesh_get_u32le(from) | (uint64_t)mesh_get_u32le(from + 4) << 32;
}

/* Computes one checksum over the frame header and all entry headers. Payloads are not included, because each entry
 * header has its payload's checksum. Returns false if the entries overrun the frame. */
static bool header_checksum(const uint8_t *frame, const kv_log_head *head, uint32_t *sum)
{
    *sum = store_kv_crc_of(0, frame + 4, KV_LOG_HEAD - 4);
    size_t at = KV_LOG_HEAD;
    for (uint32_t i = 0; i < head->count; i++) {
        if (head->size - at < KV_LOG_ENTRY_HEAD || mesh_get_u32le(frame + at) > head->size - at - KV_LOG_ENTRY_HEAD) {
            return false;
        }
        *sum = store_kv_crc_of(*sum, frame + at, KV_LOG_ENTRY_HEAD);
        at += KV_LOG_ENTRY_HEAD + mesh_get_u32le(frame + at);
    }
    return true;
}

void kv_log_frame_write(uint8_t *frame, const kv_log_head *head)
{
    uint32_t sum = 0;
    mesh_put_u32le(frame + 4, head->size);
    put_u64le(frame + 8, head->number);
    put_u64le(frame + 16, head->index);
    mesh_put_u32le(frame + 24, head->count);
    (void)header_checksum(frame, head, &sum);
    mesh_put_u32le(frame, sum);
}

/* Returns true if every payload matches its checksum and valid padding follows the last one. */
static bool payloads_valid(const uint8_t *frame, const kv_log_head *head)
{
    size_t at = KV_LOG_HEAD;
    for (uint32_t i = 0; i < head->count; i++) {
        uint32_t size = mesh_get_u32le(frame + at);
        if (store_kv_crc_of(0, frame + at + KV_LOG_ENTRY_HEAD, size) != mesh_get_u32le(frame + at + 4)) {
            return false;
        }
        at += KV_LOG_ENTRY_HEAD + size;
    }
    size_t end = at;
    while (at < head->size && frame[at] == KV_LOG_END) {
        at++;
    }
    return at == head->size && at > end;
}

bool kv_log_frame_read(uint64_t number, mesh_slice bytes, kv_log_head *head)
{
    uint32_t sum;
    if (bytes.size < KV_LOG_HEAD || get_u64le(bytes.data + 8) != number) {
        return false;
    }
    *head = (kv_log_head){
        .crc = mesh_get_u32le(bytes.data),
        .size = mesh_get_u32le(bytes.data + 4),
        .number = number,
        .index = get_u64le(bytes.data + 16),
        .count = mesh_get_u32le(bytes.data + 24),
    };
    return head->size >= KV_LOG_HEAD && head->size <= bytes.size && head->size % 8 == 0 && head->index > 0 &&
           header_checksum(bytes.data, head, &sum) && sum == head->crc && payloads_valid(bytes.data, head);
}

/* ---- files ---- */

static int open_file(const kv_log *log, uint64_t number)
{
    char path[KV_LOG_PATH];
    return kv_log_path(path, log->dir, number) ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
}

/* Creates the file with this number if it does not exist. */
static mesh_err make_file(const kv_log *log, uint64_t number)
{
    int fd = open_file(log, number);
    return fd >= 0 && close(fd) == 0 ? mesh_file_sync(log->dir) : mesh_file_error();
}

/* Opens the current log file for writing. Before that, it creates an empty file with the next number, so that losing
 * the current file would leave a detectable gap in the numbers. */
static mesh_err begin_file(kv_log *log)
{
    mesh_err err = make_file(log, log->number + 1);
    if (err == MESH_OK) {
        log->fd = open_file(log, log->number);
        log->end = 0;
        err = log->fd >= 0 ? MESH_OK : mesh_file_error();
    }
    return err;
}

static void end_file(kv_log *log)
{
    if (log->fd >= 0) {
        close(log->fd);
        log->fd = -1;
        log->number++;
    }
}

static mesh_err begin_frame(kv_log *log, uint64_t index)
{
    if (log->end >= KV_LOG_FILE_BYTES) {
        end_file(log);
    }
    mesh_err err = log->fd < 0 ? begin_file(log) : MESH_OK;
    log->head = (kv_log_head){ .number = log->number, .index = index };
    mesh_buf_clear(&log->frame);
    memset(mesh_buf_grow(&log->frame, KV_LOG_HEAD), 0, KV_LOG_HEAD);
    return err;
}

/* Writes log->frame at offset log->end and syncs it. */
static mesh_err write_frame(kv_log *log)
{
    const uint8_t *from = log->frame.data;
    size_t left = log->frame.size;
    while (left > 0) {
        ssize_t n = pwrite(log->fd, from, left, (off_t)log->end);
        if (n < 0 && errno != EINTR) {
            return mesh_file_error();
        }
        size_t done = n > 0 ? (size_t)n : 0;
        from += done;
        left -= done;
        log->end += done;
    }
    return fdatasync(log->fd) == 0 ? MESH_OK : mesh_file_error();
}

mesh_err kv_log_sync(kv_log *log)
{
    if (log->frame.size == 0) {
        return MESH_OK;
    }
    size_t pad = 8 - log->frame.size % 8;
    memset(mesh_buf_grow(&log->frame, pad), KV_LOG_END, pad);
    log->head.size = (uint32_t)log->frame.size;
    kv_log_frame_write(log->frame.data, &log->head);
    size_t before = log->end;
    mesh_err err = write_frame(log);
    if (err == MESH_NO_SPACE) {
        /* Remove the partly written frame, which was never acknowledged. Otherwise the next open would find the frame
         * and report that acknowledged entries may be lost. If ftruncate fails, that false report is the only
         * consequence, so the result is ignored. */
        (void)!ftruncate(log->fd, (off_t)before);
    }
    mesh_buf_clear(&log->frame);
    return err;
}

/* Prepares to append the entry with this index. A frame holds consecutive entries, so if the index does not continue
 * the frame being built, that frame is synced and a new one is started. Without that sync, a crash could leave a torn
 * frame followed by a complete one, which the next open would reject as corruption. */
static mesh_err continue_at(kv_log *log, uint64_t index)
{
    if (log->frame.size > 0 && index != log->head.index + log->head.count) {
        mesh_err err = kv_log_sync(log);
        if (err != MESH_OK) {
            return err;
        }
    }
    return log->frame.size == 0 ? begin_frame(log, index) : MESH_OK;
}

mesh_err kv_log_put(kv_log *log, uint64_t index, mesh_slice bytes, kv_log_place *place)
{
    mesh_err err = continue_at(log, index);
    if (err != MESH_OK) {
        return err;
    }
    *place = (kv_log_place){ .file = log->number,
                             .at = (uint32_t)(log->end + log->frame.size),
                             .size = (uint32_t)bytes.size };
    uint8_t *head = mesh_buf_grow(&log->frame, KV_LOG_ENTRY_HEAD);
    mesh_put_u32le(head, (uint32_t)bytes.size);
    mesh_put_u32le(head + 4, store_kv_crc_of(0, bytes.data, bytes.size));
    mesh_buf_put(&log->frame, bytes.data, bytes.size);
    log->head.count++;
    return MESH_OK;
}

mesh_err kv_log_cut_tail(kv_log *log, uint64_t from)
{
    mesh_err err = kv_log_sync(log);
    return err == MESH_OK ? begin_frame(log, from) : err;
}

mesh_err kv_log_next_file(kv_log *log)
{
    mesh_err err = kv_log_sync(log);
    end_file(log);
    return err;
}

mesh_err kv_log_make(kv_log *log)
{
    mesh_err err = kv_log_sync(log);
    return err == MESH_OK ? make_file(log, log->number) : err;
}

mesh_err kv_log_restart(kv_log *log, uint64_t *number_p)
{
    mesh_err err = kv_log_next_file(log);
    *number_p = log->number;
    return err == MESH_OK ? make_file(log, log->number) : err;
}

mesh_err kv_log_delete_before(const char *dir, uint64_t first)
{
    char path[KV_LOG_PATH];
    mesh_err err = MESH_OK;
    DIR *names = opendir(dir);
    for (const struct dirent *e; names != NULL && err == MESH_OK && (e = readdir(names)) != NULL;) {
        uint64_t number = kv_log_number(e->d_name);
        if (number > 0 && number < first && kv_log_path(path, dir, number) && unlink(path) != 0) {
            err = mesh_file_error();
        }
    }
    if (names == NULL) {
        return mesh_file_error();
    }
    closedir(names);
    return err;
}

/* ---- open and close ---- */

/* Rewrites the last complete frame, and resumes appending after it. If the previous process was killed or its sync
 * failed, that frame may exist only in the page cache. Syncing without rewriting is not enough: after a failed sync,
 * the kernel no longer treats the pages as dirty. */
static mesh_err continue_file(kv_log *log, const kv_log_end *end, char *why, size_t why_size)
{
    log->number = end->number;
    log->fd = open_file(log, end->number);
    log->end = end->at - end->frame.size;
    mesh_buf_put(&log->frame, end->frame.data, end->frame.size);
    bool cut = log->fd >= 0 && ftruncate(log->fd, (off_t)end->at) == 0;
    mesh_err err = cut ? write_frame(log) : mesh_file_error();
    mesh_buf_clear(&log->frame);
    if (err != MESH_OK) {
        snprintf(why, why_size, "%s/%016llx.raft: %s", log->dir, (unsigned long long)end->number, strerror(errno));
    }
    return err;
}

mesh_err kv_log_open(const kv_log_source *source, kv_log **log_p, kv_log_places **places_p, char *why, size_t why_size)
{
    kv_log_end end = { 0 };
    kv_log *log = mesh_alloc(sizeof *log);
    kv_log_places *places = kv_log_places_new(source->dir);
    log->dir = mesh_strdup(source->dir);
    log->fd = -1;
    log->number = source->first > 0 ? source->first : 1;
    mesh_err err = source->first > 0 ? kv_log_load(source, places, &end, why, why_size) : MESH_OK;
    if (err == MESH_OK && end.lost[0] != '\0') {
        snprintf(why, why_size, "%s", end.lost);
        err = source->lost_tail(source->arg, end.lost);
    }
    if (err == MESH_OK && end.number > 0 && source->damage != NULL && source->damage->found) {
        log->number = end.number + 1; /* leave the damaged files as they are */
    } else if (err == MESH_OK && end.number > 0) {
        err = continue_file(log, &end, why, why_size);
    }
    mesh_buf_fini(&end.frame);
    if (err != MESH_OK) {
        kv_log_places_destroy(&places);
        kv_log_close(&log);
        return err;
    }
    *log_p = log;
    *places_p = places;
    return MESH_OK;
}

void kv_log_close(kv_log **log_p)
{
    kv_log *log = *log_p;
    if (log == NULL) {
        return;
    }
    if (log->fd >= 0) {
        close(log->fd);
    }
    mesh_buf_fini(&log->frame);
    free(log->dir);
    free(log);
    *log_p = NULL;
}
