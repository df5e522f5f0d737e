/* Tests the age of the oldest unapplied entry against the exact one. Entry n is committed at n ms. */
#include "store/replica/apply_lag.h"
#include "tests/fixtures/test.h"

TEST(a_replica_that_has_applied_everything_has_no_lag)
{
    store_apply_lag lag = { 0 };
    assert_int_equal(store_apply_lag_turn(&lag, 5, 4, 1000), 0);
    assert_int_equal(store_apply_lag_turn(&lag, 5, 4, 3000), 2000);
    assert_int_equal(store_apply_lag_turn(&lag, 5, 5, 4000), 0);
    assert_int_equal(store_apply_lag_turn(&lag, 6, 5, 9000), 0);
}

TEST(a_growing_lag_is_at_most_slightly_overestimated)
{
    for (mesh_ms percent = 0; percent <= 90; percent += 30) {
        store_apply_lag lag = { 0 };
        for (mesh_ms now = 1; now < 600000; now += 7) {
            const mesh_ms applied = now * percent / 100, exact = now - applied - 1;
            const mesh_ms age = store_apply_lag_turn(&lag, (uint64_t)now, (uint64_t)applied, now);
            assert_in_range(age + 7, exact, exact + exact / 4 + 100);
        }
    }
}
