/* Makes LevelDB read its tables with pread instead of mapping them (docs/internals/disk-reads.md), and observes these
 * reads. The linker redirects the program's calls of pread to this module (see LEVELDB_WRAP in the Makefile). */
#ifndef STORE_KV_READ_H
#define STORE_KV_READ_H

#include <stdint.h>

#define STORE_KV_READ_FILES_SHARE 5 /* LevelDB keeps at most 1/N of the process's descriptors open */

/* Counts the calling thread's reads that took long enough to have waited for a disk. */
uint64_t store_kv_read_slow_count(void);
/* Gives the tables of all databases their share of only `files` descriptors, instead of all that the process may open.
 * A further table is opened for each read. Must be called before the process opens a database. */
void store_kv_read_share_files(uint64_t files);

#endif
