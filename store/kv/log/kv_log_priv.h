/* The file format of the Raft log. Private to store/kv/log/. */
#ifndef STORE_KV_LOG_PRIV_H
#define STORE_KV_LOG_PRIV_H

#include "store/kv/files/kv_crc.h"
#include "store/kv/log/kv_log.h"

#define KV_LOG_HEAD 28u      /* size of a frame header */
#define KV_LOG_ENTRY_HEAD 8u /* size of an entry header */
#define KV_LOG_END 0xff      /* frame padding; nonzero so that a written sector is never all zeros */
#define KV_LOG_PATH 4096

typedef struct kv_log_head {
    uint32_t crc, size;
    uint64_t number, index;
    uint32_t count;
} kv_log_head;

/* Verifies the first frame in `bytes` and reads its header. Returns false if the frame is corrupt, truncated or belongs
 * to another file. */
bool kv_log_frame_read(uint64_t number, mesh_slice bytes, kv_log_head *head);
void kv_log_frame_write(uint8_t *frame, const kv_log_head *head);

bool kv_log_path(char path[KV_LOG_PATH], const char *dir, uint64_t number); /* false if the path is too long */
/* Returns the number in a log file's name, or 0 if `name` is not a log file. */
uint64_t kv_log_number(const char *name);

kv_log_places *kv_log_places_new(const char *dir);

typedef struct kv_log_end { /* the position at which appending resumes */
    uint64_t number;        /* the last non-empty file; 0 if none */
    size_t at;              /* offset after its last complete frame, which may be before the end of the file */
    mesh_buf frame;         /* a copy of that frame; empty if the file has none */
    char lost[512];         /* why entries may be missing from the end of the log; "" if none are */
} kv_log_end;

/* Loads the Raft log files in source->dir without changing them. The caller frees end->frame, even on error. Errors: as
 * kv_log_open. */
mesh_err kv_log_load(const kv_log_source *source, kv_log_places *places, kv_log_end *end, char *why, size_t why_size);

#endif
