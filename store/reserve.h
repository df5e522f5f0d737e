/* The disk space reserve: a preallocated file in a store's directory that the store deletes when the disk is full.
 * Opening the database, electing a leader and logging users in all write, so without it a full disk also stops reads.
 *
 * LevelDB rewrites its write-ahead log as a table when it opens, and may then start a compaction. Neither writes much
 * more than the size of the existing files, so the reserve follows that size.
 *
 * All functions are best effort: a store runs without a reserve. path is the store's directory. */
#ifndef STORE_RESERVE_H
#define STORE_RESERVE_H

#include <stdint.h>

#define STORE_RESERVE_BASE (2u << 20)  /* bytes in addition to the size of the database, for elections and logins */
#define STORE_RESERVE_STEP (16u << 20) /* maximum growth per call; without fallocate, libc writes to every block */

/* Returns the size of the reserve in bytes. Deletes a reserve that occupies less than its size, as a sparse copy
 * does. */
uint64_t store_reserve_load(const char *path);

/* Moves the reserve toward the size that the database needs, but at most free_min. It grows only if free_min of the
 * disk's free_bytes would remain free. */
void store_reserve_adjust(const char *path, uint64_t free_bytes, uint64_t free_min);

/* Changes the size of the reserve from `held` to `size` bytes; 0 deletes it. Returns the new size, or held on error. */
uint64_t store_reserve_resize(const char *path, uint64_t held, uint64_t size);

/* Recreates a missing reserve in one step, even if that leaves no free space or yields less than the database needs.
 * Its size is at most free_min. */
void store_reserve_reclaim(const char *path, uint64_t free_min);

#endif
