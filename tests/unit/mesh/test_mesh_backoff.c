/* Tests exponential backoff. */
#include "mesh/base/backoff.h"
#include "tests/fixtures/test.h"

static const mesh_ms delays[] = { 100, 200, 400, 800, 1600, 2000, 2000 };

TEST(delay_doubles_up_to_the_maximum)
{
    for (size_t i = 0; i < sizeof delays / sizeof *delays; i++) {
        assert_int_equal(mesh_backoff(100, 2000, i), delays[i]);
    }
    assert_int_equal(mesh_backoff(100, 401, 2), 400);
    assert_int_equal(mesh_backoff(100, 399, 2), 399);
}

TEST(next_delay_follows_the_same_sequence)
{
    mesh_ms delay = 0;
    for (size_t i = 0; i < sizeof delays / sizeof *delays; i++) {
        delay = mesh_backoff_next(100, 2000, delay);
        assert_int_equal(delay, delays[i]);
    }
}

TEST(large_count_does_not_overflow)
{
    for (size_t i = 5; i < 200; i++) {
        assert_int_equal(mesh_backoff(100, 2000, i), 2000);
    }
    assert_int_equal(mesh_backoff(100, MESH_NEVER, SIZE_MAX), MESH_NEVER);
}

TEST(delay_of_zero_stays_zero)
{
    assert_int_equal(mesh_backoff(0, 2000, SIZE_MAX), 0);
}
