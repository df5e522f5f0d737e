/* CRC-32C using the slicing-by-8 algorithm.
 *
 * Source: Kounavis, Berry: A Systematic Approach to Building High Performance, Software-based, CRC Generators
 * (2005). */
#include "store/kv/kv_crc.h"

#include "mesh/buf.h"

void store_kv_crc_init(store_kv_crc *crc)
{
    for (uint32_t i = 0; i < 256; i++) {
        uint32_t c = i;
        for (int bit = 0; bit < 8; bit++) {
            c = (c & 1) != 0 ? (c >> 1) ^ 0x82f63b78u : c >> 1;
        }
        crc->table[0][i] = c;
    }
    for (uint32_t i = 0; i < 256; i++) {
        for (int t = 1; t < 8; t++) {
            crc->table[t][i] = (crc->table[t - 1][i] >> 8) ^ crc->table[0][crc->table[t - 1][i] & 0xff];
        }
    }
}

uint32_t store_kv_crc_of(const store_kv_crc *crc, uint32_t before, const void *bytes, size_t n)
{
    const uint32_t(*t)[256] = crc->table;
    const uint8_t *p = bytes;
    uint32_t c = before ^ 0xffffffffu;
    for (; n >= 8; p += 8, n -= 8) {
        uint32_t lo = mesh_get_u32le(p) ^ c;
        uint32_t hi = mesh_get_u32le(p + 4);
        c = t[7][lo & 0xff] ^ t[6][(lo >> 8) & 0xff] ^ t[5][(lo >> 16) & 0xff] ^ t[4][lo >> 24] ^ t[3][hi & 0xff] ^
            t[2][(hi >> 8) & 0xff] ^ t[1][(hi >> 16) & 0xff] ^ t[0][hi >> 24];
    }
    for (; n > 0; p++, n--) {
        c = (c >> 8) ^ t[0][(c ^ *p) & 0xff];
    }
    return c ^ 0xffffffffu;
}
