/* Handles database files that the disk cannot read. Private to store/kv/, except for store_kv_unreadable
 * (store/kv/kv.h).
 *
 * LevelDB memory-maps most SSTables. If a mapped page cannot be read, because the disk is failing or the file was
 * truncated, the kernel sends SIGBUS. It is not safe to continue: LevelDB trusts pages that it has verified once, and a
 * compaction would drop the rows of the unreadable pages. The signal handler therefore writes the SSTable's name to
 * stderr and to the marker file UNREADABLE in the same directory, and exits with status 1. The next open reads the
 * SSTable again and rejects the database if the read still fails. */
#ifndef STORE_KV_FAULT_H
#define STORE_KV_FAULT_H

#include <stddef.h>

#include "mesh/err.h"

/* Installs the SIGBUS handler for mapped SSTables. Any other SIGBUS keeps its previous behavior. Repeated calls are
 * harmless. Threads that read SSTables must not block SIGBUS. */
void store_kv_fault_watch(void);
/* Records file in the UNREADABLE marker. Async-signal-safe, because the signal handler calls it. */
void store_kv_fault_mark(const char *file);
/* If the directory `path` has an UNREADABLE marker, tries to read the file that the marker names, and deletes the
 * marker on success. Errors: MESH_CORRUPT if the file is still unreadable; `why` then contains the file's name. */
MESH_MUST mesh_err store_kv_fault_check(const char *path, char *why, size_t why_size);

#endif
