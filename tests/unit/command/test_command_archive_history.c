/* Tests the decisions that protect an archive's history. tests/live/archive.test.mjs has real archives. */
#include "command/archive/adopt.h"
#include "command/archive/expiry.h"
#include "tests/fixtures/test.h"

#define WALL_MS INT64_C(1795305600000)
#define DATED ((uint64_t)WALL_MS * 1000) /* the ID of a shard that was founded at level 12 or later */
#define RESTORED (DATED + 5)             /* a generation number */
#define ARCHIVED_ERA 7

static bool is_related(uint64_t archived_id, uint64_t era, mesh_generation own, bool has_same_key)
{
    const store_shipper_state archived = { .run = 1, .era = ARCHIVED_ERA, .generation = { 1, archived_id } };
    Mesh__Generation generation = MESH__GENERATION__INIT;
    Mesh__TailSource leader = MESH__TAIL_SOURCE__INIT;
    generation.number = own.number;
    generation.id = own.id;
    leader.generation = &generation;
    leader.era = era;
    return cmd_adopt_is_related(&archived, &leader, has_same_key);
}

TEST(a_restored_shard_is_related_and_an_empty_one_is_not)
{
    assert_true(is_related(DATED, ARCHIVED_ERA, (mesh_generation){ 1, DATED }, true));
    assert_true(is_related(DATED, 8, (mesh_generation){ RESTORED, DATED }, true));
    assert_false(is_related(DATED, 8, (mesh_generation){ 1, DATED + 1 }, true));
    assert_false(is_related(DATED, 8, (mesh_generation){ 1, 0 }, true)); /* it has not logged its ID yet */
    assert_false(is_related(DATED, 8, (mesh_generation){ RESTORED, DATED + 1 }, true));
}

TEST(a_shard_from_before_level_12_is_related_if_it_was_restored_with_the_same_key)
{
    assert_true(is_related(0, 8, (mesh_generation){ RESTORED, 0 }, true));
    assert_true(is_related(42, 8, (mesh_generation){ RESTORED, 43 }, true));
    assert_false(is_related(0, 8, (mesh_generation){ RESTORED, 0 }, false));
    assert_false(is_related(0, 8, (mesh_generation){ 1, 0 }, true));
    assert_false(is_related(0, 8, (mesh_generation){ RESTORED, DATED }, true));
}

TEST(a_jump_of_the_clock_suspends_the_expiry_for_an_hour)
{
    for (mesh_ms sign = -1; sign <= 1; sign += 2) {
        const mesh_ms day = (mesh_ms)CMD_EXPIRY_DAY_MS, hour = CMD_EXPIRY_JUMP_MS;
        const mesh_ms wrong = WALL_MS + sign * 3 * day;
        cmd_expiry_clock clock = { .last = { 0, WALL_MS } };
        assert_true(cmd_expiry_clock_is_steady(&clock, (mesh_time){ day, WALL_MS + day + sign * 60000 }));
        assert_false(cmd_expiry_clock_is_steady(&clock, (mesh_time){ day + 1, wrong }));
        assert_false(cmd_expiry_clock_is_steady(&clock, (mesh_time){ day + hour, wrong + hour }));
        assert_true(cmd_expiry_clock_is_steady(&clock, (mesh_time){ day + hour + 1, wrong + hour }));
    }
}
