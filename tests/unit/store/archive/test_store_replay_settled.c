/* Tests the comparison of the shards' slots, on which `archive check` and a restore rely. */
#include "store/archive/replay.h"
#include "tests/fixtures/test.h"

#define CHANGES(...)                                                                                                   \
    (const store_replay_change[])                                                                                      \
    {                                                                                                                  \
        __VA_ARGS__,                                                                                                   \
        {                                                                                                              \
            UINT64_MAX, 0                                                                                              \
        }                                                                                                              \
    }

/* The third shard has no changes, like one that comes from a backup. */
static uint64_t last_settled(const store_replay_change *first, const store_replay_change *second)
{
    const store_replay_change *lists[] = { first, second };
    mesh_buf changes[3] = { 0 };
    for (size_t i = 0; i < 2; i++) {
        for (const store_replay_change *change = lists[i]; change->time_ms != UINT64_MAX; change++) {
            mesh_buf_put(&changes[i], change, sizeof *change);
        }
    }
    const uint64_t time_ms = store_replay_last_settled(changes, 3);
    mesh_buf_fini(&changes[0]);
    mesh_buf_fini(&changes[1]);
    return time_ms;
}

TEST(shards_agree_once_the_recovered_one_has_given_up_its_slots)
{
    assert_int_equal(last_settled(CHANGES({ 0, 7 }), CHANGES({ 0, 5 }, { 100, 0 }, { 200, 7 })), UINT64_MAX);
}

TEST(shards_never_agree_if_the_recovered_one_keeps_its_slots)
{
    assert_int_equal(last_settled(CHANGES({ 0, 7 }), CHANGES({ 0, 5 }, { 100, 0 })), 0);
}

TEST(unfinished_move_leaves_the_time_before_it)
{
    assert_int_equal(last_settled(CHANGES({ 0, 7 }, { 120, 0 }), CHANGES({ 0, 7 }, { 100, 0 })), 99);
}
