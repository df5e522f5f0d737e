/* CRC-32C, the checksum of LevelDB's files and of the Raft log files. */
#ifndef STORE_KV_CRC_H
#define STORE_KV_CRC_H

#include <stddef.h>
#include <stdint.h>

typedef struct store_kv_crc {
    uint32_t table[8][256];
} store_kv_crc;

void store_kv_crc_init(store_kv_crc *crc);
/* Extends the checksum `before` by n bytes. Pass 0 to start a new checksum. */
uint32_t store_kv_crc_of(const store_kv_crc *crc, uint32_t before, const void *bytes, size_t n);

#endif
