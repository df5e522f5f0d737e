/* Decides how much of a memory-mapped SSTable the kernel reads from the disk. Private to store/kv/.
 *
 * By default, the kernel reads hundreds of KiB around each page fault, although a point read needs one block of 4 KiB.
 * Each table is therefore marked for random access. Compactions, backups and long scans share that mapping, so this
 * module recognizes a thread that reads one block after another, and requests the following blocks for it.
 *
 * LevelDB maps at most 1,000 tables. It reads the others with pread, for which the kernel makes that distinction
 * itself.
 *
 * All functions are thread-safe, and only give hints to the kernel.
 *
 * Mappings get MADV_RANDOM. After 24 KiB of adjacent blocks in either direction, the next ones get MADV_WILLNEED, in a
 * window that grows to 2 MiB. A compaction gets that window at once. LevelDB has no option for this, so the linker
 * redirects its calls of mmap and of its checksum function to store/kv/kv_overrides.c. */
#ifndef STORE_KV_READ_AHEAD_H
#define STORE_KV_READ_AHEAD_H

#include <stdbool.h>
#include <stddef.h>

void store_kv_read_ahead_mapped(const void *table, size_t size);
void store_kv_read_ahead_unmapped(const void *address); /* ignores an address that is not a table's */
/* Call before the calling thread reads a block. Ignores bytes that are not in a mapped table. */
void store_kv_read_ahead_block(const void *block, size_t size, bool is_compaction);

#endif
