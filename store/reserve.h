/* The disk space reserve: a preallocated file in a store's directory that the store deletes when the disk is full.
 * Without the reserve, a full disk would also stop reads, because opening the database, electing a leader and logging
 * users in all need to write.
 *
 * LevelDB rewrites its write-ahead log as a table when it opens, and may then start a compaction. Neither step writes
 * much more than the size of the existing files, so the reserve grows and shrinks with that size.
 *
 * All functions are best effort, because a store can run without a reserve. `path` is the store's directory. */
#ifndef STORE_RESERVE_H
#define STORE_RESERVE_H

#include <stdint.h>

/* The reserve file holds enough disk space to rewrite the database, plus this many bytes. The extra space lets the
 * store still elect a leader and log users in. */
#define STORE_RESERVE_BASE (2u << 20)
/* Maximum growth of the reserve per store_reserve_adjust call. Growing can be slow: if the file system lacks fallocate,
 * libc has to write to every new block. */
#define STORE_RESERVE_STEP (16u << 20)

/* Returns the size of the reserve file in bytes. Deletes the file if it is sparse, as it may be after being copied,
 * because it then does not reserve that space. */
uint64_t store_reserve_load(const char *path);

/* Grows or shrinks the reserve file toward its target size: the database size plus STORE_RESERVE_BASE, but at most
 * `free_min`. `free_bytes` is the disk's current free space. `free_min` is also the minimum free space, so the file
 * does not grow if that would leave less. */
void store_reserve_adjust(const char *path, uint64_t free_bytes, uint64_t free_min);

/* Changes the size of the reserve from `held` to `size` bytes; 0 deletes it. Returns the new size, or held on error. */
uint64_t store_reserve_resize(const char *path, uint64_t held, uint64_t size);

/* Recreates the reserve file if it is missing. Allocates the whole target size at once (see store_reserve_adjust; at
 * most `free_min` bytes), even if that fills the disk. If less space is free, the file is smaller. */
void store_reserve_reclaim(const char *path, uint64_t free_min);

#endif
