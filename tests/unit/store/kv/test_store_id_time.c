/* Tests which IDs have a time. */
#include "store/kv/id_time.h"
#include "tests/fixtures/test.h"

#define MS UINT64_C(1735689600000) /* 2025-01-01 */

TEST(ulid_and_uuid_v7_have_a_time_in_either_case)
{
    assert_int_equal(store_id_time_ms("01JGFJJZ00ABCDEFGHJKMNPQRS"), MS);
    assert_int_equal(store_id_time_ms("01jgfjjz00abcdefghjkmnpqrs"), MS);
    assert_int_equal(store_id_time_ms("7ZZZZZZZZZZZZZZZZZZZZZZZZZ"), (UINT64_C(1) << 48) - 1);
    assert_int_equal(store_id_time_ms("01941f29-7c00-7abc-9def-0123456789ab"), MS);
    assert_int_equal(store_id_time_ms("01941F29-7C00-7ABC-BDEF-0123456789AB"), MS);
    assert_int_equal(store_id_time_ms("01941f297c007abc8def0123456789ab"), MS);
}

TEST(other_ids_have_no_time)
{
    static const char *const ids[] = {
        "",
        "m1",
        "01JGFJJZ00ABCDEFGHJKMNPQR",            /* too short */
        "01JGFJJZ00ABCDEFGHJKMNPQRS.1",         /* derived from a ULID */
        "01JGFJJZ00ABCDEFGHJKMNPQRU",           /* no digit of a ULID */
        "81JGFJJZ00ABCDEFGHJKMNPQRS",           /* more than 48 bits */
        "01941f29-7c00-4abc-9def-0123456789ab", /* version 4 */
        "01941f29-7c00-7abc-cdef-0123456789ab", /* another variant */
        "01941f29_7c00-7abc-9def-0123456789ab",
        "01941f29-7c00-7abc-9def-0123456789ag",
        "01941f297c007abc9def0123",
    };
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        assert_int_equal(store_id_time_ms(ids[i]), 0);
    }
}
