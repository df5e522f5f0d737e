/* Handles database files that the disk cannot read. Private to store/kv/, except for store_kv_unreadable
 * (store/kv/kv.h), and for salvage, which names a damaged file.
 *
 * If a block of an SSTable cannot be read, because the disk is failing or the file was truncated, it is not safe to
 * continue: LevelDB's iterators would skip its rows. The process therefore writes the SSTable's name to stderr and to
 * the marker file UNREADABLE in the same directory, and exits with status 1. The next open reads the SSTable again and
 * rejects the database if the read still fails. */
#ifndef STORE_KV_FAULT_H
#define STORE_KV_FAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "mesh/base/err.h"

/* Call after a pread up to offset `end` has failed or was short. Exits if the file is an unreadable SSTable. */
void store_kv_fault_incomplete_read(int fd, uint64_t end);
/* While this is on, a failed pread of the calling thread only sets the error of its iterator, which the caller must
 * check after every move. */
void store_kv_fault_tolerate(bool is_on);
/* Call after each complete pread. While reads are tolerated, it verifies the checksum of a table's block, because
 * LevelDB's error for a wrong one does not name the file. */
void store_kv_fault_complete_read(int fd, const uint8_t *bytes, size_t size);
/* Returns true if a tolerated read has met a damaged table, and copies its path. Call it before the tolerance ends. */
bool store_kv_fault_damaged_file(char *file, size_t size);
/* Records file in the UNREADABLE marker. */
void store_kv_fault_mark(const char *file);
/* If the directory `path` has an UNREADABLE marker, tries to read the file that the marker names, and deletes the
 * marker on success. Errors: MESH_CORRUPT if the file is still unreadable; `why` then contains the file's name. */
mesh_err store_kv_fault_check(const char *path, char *why, size_t why_size);

#endif
