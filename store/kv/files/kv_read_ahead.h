/* Requests read-ahead for backward scans, such as history and search, because the kernel recognizes only forward ones.
 * Private to store/kv/.
 *
 * After a thread has read 24 KiB of a file backward, the preceding bytes get POSIX_FADV_WILLNEED, in a window that
 * grows to 2 MiB. That is only a hint, so a mistake costs only time. */
#ifndef STORE_KV_READ_AHEAD_H
#define STORE_KV_READ_AHEAD_H

#include <stddef.h>
#include <stdint.h>

/* Call before the calling thread reads a block. Thread-safe. */
void store_kv_read_ahead_block(int fd, uint64_t offset, size_t size);

#endif
