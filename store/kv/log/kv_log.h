/* Stores the Raft log in append-only segment files next to LevelDB's files. Private to store/kv/, except for
 * kv_log_repair.
 *
 * LevelDB writes each row to its write-ahead log, then to an SSTable, rewrites it in compactions and finally deletes
 * it. Raft entries need none of this: they are appended once, rarely read, and removed from the front. Rows with a log
 * key (store/kv/log/kv_log_key.h) are therefore stored here.
 *
 * Files are named <number>.raft, with consecutive numbers of 16 hex digits. When a file is full, writing continues in
 * the next one, and old files are deleted from the front. An empty file always exists after the current one, so a
 * missing file is detected even if it was the last one in use.
 *
 * A file is a sequence of frames. Each frame is synced before the next one is written. All integers are little-endian:
 *   u32 CRC-32C of the rest of the frame header and of all entry headers
 *   u32 frame size in bytes, u64 file number, u64 index of the first entry, u32 number of entries
 *   for each entry: u32 size, u32 CRC-32C, payload
 *   1 to 8 bytes of 0xff, padding the frame to a multiple of 8
 * A frame whose first entry has index N replaces all previously written entries from N onward. This is how Raft
 * truncates a follower's log.
 *
 * Opening the log handles these failures:
 *   - The very last frame is incomplete: the file ends inside it, or one of its sectors is all zeros. A crash can cause
 *     this, so kv_log_open removes the frame. However, a disk that lost an acknowledged write leaves the same damage,
 *     so kv_log_open first notifies the caller (kv_log_lost_tail).
 *   - The last frame is complete in the page cache, but its sync failed, and the kernel does not retry such pages.
 *     Opening the log therefore always rewrites the last frame.
 *   - Everything else is MESH_CORRUPT: a missing file or entry, a checksum mismatch, or a valid frame after a bad one.
 *     A repair can ask to skip such damage instead (store_kv_options.log_damage).
 *
 * Two threads use a log. The writer thread appends (kv_log), and the loop thread keeps the index of entry positions
 * (kv_log_places). */
#ifndef STORE_KV_LOG_H
#define STORE_KV_LOG_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "store/kv/kv.h"

#define KV_LOG_FILE_BYTES (16u * 1024 * 1024) /* size at which writing continues in the next file */

typedef struct kv_log kv_log;
typedef struct kv_log_places kv_log_places;

typedef struct kv_log_place {
    const uint8_t *bytes; /* borrowed payload of an entry that is not on disk yet; NULL once it is in a file */
    uint64_t file;        /* file number; 0 if not in a file yet */
    uint32_t at, size;    /* at: file offset of the entry's header. size: size of its payload. */
} kv_log_place;

/* Verifies all existing log files. Opening the database calls this before LevelDB modifies anything. It cannot detect
 * missing files, because the number of the first file is stored in LevelDB, which is not open yet. Errors:
 * MESH_CORRUPT, MESH_IO. On error, the file name is written to `why`. */
mesh_err kv_log_check(const char *dir, char *why, size_t why_size);

/* kv_log_open calls this before it removes an incomplete last frame. The callback must durably record that entries may
 * be missing from the end of the log, because the frame is the only evidence. `reason` contains the file name. If the
 * callback returns an error, kv_log_open fails. */
typedef mesh_err kv_log_lost_tail(void *arg, const char *reason);

typedef struct kv_log_source {
    const char *dir;
    uint64_t first;              /* number of the first file; if 0, the log is not initialized and files are ignored */
    store_kv_log_damage *damage; /* as store_kv_options.log_damage */
    kv_log_lost_tail *lost_tail;
    void *arg;
} kv_log_source;

/* Loads and verifies the log files. Errors: MESH_CORRUPT, MESH_IO, MESH_NO_SPACE; why contains the file name. */
mesh_err kv_log_open(const kv_log_source *source, kv_log **log_p, kv_log_places **places_p, char *why, size_t why_size);
void kv_log_close(kv_log **log_p);

/* ---- writing. Errors: MESH_IO, MESH_NO_SPACE; the log is unusable after an error ---- */

/* Appends the entry with this index, replacing any entries with the same or a higher index. It is durable after the
 * next sync. */
MESH_MUST mesh_err kv_log_put(kv_log *log, uint64_t index, mesh_slice bytes, kv_log_place *place);
MESH_MUST mesh_err kv_log_cut_tail(kv_log *log, uint64_t from); /* removes entries >= from; durable after a sync */
MESH_MUST mesh_err kv_log_sync(kv_log *log);
mesh_err kv_log_next_file(kv_log *log); /* syncs; the next entry starts a new file */
mesh_err kv_log_make(kv_log *log);      /* syncs, and creates the first file if the log is empty */
/* Starts a new log in a new, durably created file, and stores its number in *number_p. The next entry may have any
 * index. Earlier files must never be loaded again, so the caller must persist the new first file number. */
mesh_err kv_log_restart(kv_log *log, uint64_t *number_p);
/* Deletes the files with numbers below first. */
mesh_err kv_log_delete_before(const char *dir, uint64_t first);

/* Removes the very last frame if it is damaged in any way. Salvage calls this on a copy of the database. Any other
 * corruption, such as a bad frame followed by valid ones, is left for kv_log_open to reject. `cut` receives a
 * description of what was removed ("" if nothing), or of the error. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err kv_log_repair(const char *dir, char *cut, size_t cut_size);
/* Returns the number of the last file that the writer opened if that file is empty, and otherwise 0. The file has
 * either lost its entries, or the store stopped just before it wrote the first one. */
uint64_t kv_log_find_emptied(const char *dir);

/* ---- index of entry positions ---- */

void kv_log_places_destroy(kv_log_places **places_p);
uint64_t kv_log_places_first(const kv_log_places *places); /* first > last if the log is empty */
uint64_t kv_log_places_last(const kv_log_places *places);
/* Records the position of an entry, replacing any entries with the same or a higher index. If `index` would leave a gap
 * after the last entry, all recorded positions are dropped and the log starts again at `index`. */
void kv_log_places_put(kv_log_places *places, uint64_t index, kv_log_place place);
/* Records that the entry at index is now on disk, at `place`. `bytes` is the in-memory payload that was written.
 * Does nothing if the entry has since been replaced by one with another payload. */
void kv_log_places_settle(kv_log_places *places, uint64_t index, const uint8_t *bytes, kv_log_place place);
void kv_log_places_cut_tail(kv_log_places *places, uint64_t from);
void kv_log_places_cut_head(kv_log_places *places, uint64_t first);
uint64_t kv_log_places_file(const kv_log_places *places, uint64_t index); /* 0 if unknown or not on disk yet */
/* Appends the entry's payload to out. Errors: MESH_NOT_FOUND; MESH_CORRUPT, which includes disk read errors;
 * MESH_IO. */
mesh_err kv_log_places_read(kv_log_places *places, uint64_t index, mesh_buf *out);

#endif
