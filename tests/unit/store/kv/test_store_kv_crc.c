/* Tests the CRC-32C function. Its results are stored on disk, so they must never change. */
#include <sys/mman.h>
#include <unistd.h>

#include "mesh/base/rand.h"
#include "store/kv/files/kv_crc.h"
#include "tests/fixtures/test.h"

static uint32_t crc_bit_by_bit(const uint8_t *bytes, size_t n)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < n; i++) {
        crc ^= bytes[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ ((crc & 1) != 0 ? 0x82f63b78u : 0);
        }
    }
    return ~crc;
}

TEST(checksum_matches_the_standard_check_value)
{
    assert_int_equal(store_kv_crc_of(0, "123456789", 9), 0xe3069283u);
}

TEST(checksum_can_be_computed_in_parts)
{
    static const char text[] = "123456789";
    for (size_t cut = 0; cut <= 9; cut++) {
        assert_int_equal(store_kv_crc_of(store_kv_crc_of(0, text, cut), text + cut, 9 - cut), 0xe3069283u);
    }
}

/* The library has separate assembly code for several ranges of lengths, which the sanitizers cannot check. The input
 * therefore lies next to an unreadable page. */
TEST(checksum_of_any_length_is_correct_and_reads_only_its_input)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    uint8_t *pages = mmap(NULL, 3 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(pages, MAP_FAILED);
    uint8_t *bytes = pages + page;
    assert_int_equal(mprotect(bytes, page, PROT_READ | PROT_WRITE), 0);
    mesh_rand rand = { 1 };
    for (size_t i = 0; i < page; i++) {
        bytes[i] = (uint8_t)mesh_rand_next(&rand);
    }
    for (size_t n = 0; n <= 4096; n++) {
        assert_int_equal(store_kv_crc_of(0, bytes, n), crc_bit_by_bit(bytes, n));
        assert_int_equal(store_kv_crc_of(0, bytes + page - n, n), crc_bit_by_bit(bytes + page - n, n));
    }
    assert_int_equal(munmap(pages, 3 * page), 0);
}
