/* CRC-32C through ISA-L, which uses the processor's CRC instructions where they exist. */
#include "store/kv/files/kv_crc.h"

#include <assert.h>
#include <isa-l/crc.h>
#include <limits.h>

uint32_t store_kv_crc_of(uint32_t before, const void *bytes, size_t n)
{
    assert(n <= INT_MAX);
    /* ISA-L leaves the initial and the final inversion to the caller. It does not write to the buffer. */
    return ~crc32_iscsi((unsigned char *)(uintptr_t)bytes, (int)n, ~before);
}
