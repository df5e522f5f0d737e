/* CRC-32C, the checksum of LevelDB's files and of the Raft log files. */
#ifndef STORE_KV_CRC_H
#define STORE_KV_CRC_H

#include <stddef.h>
#include <stdint.h>

/* Extends the checksum `before` by n bytes, at most INT_MAX. Pass 0 to start a new checksum. */
uint32_t store_kv_crc_of(uint32_t before, const void *bytes, size_t n);

#endif
