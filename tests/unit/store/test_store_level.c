/* Tests when a shard's feature level rises, and that the fixtures notice a write below the current level. */
#include "mesh/msg/level.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/two_shards.h"

/* Replaces the real rules. */
const mesh_level_rule mesh_level_table[] = {
    { &mesh__attach__descriptor, "backlog", STORE_GROUP_LEVEL, "backlog", 0 },
    { 0 },
};

static void assert_level(const harness *r, uint32_t level)
{
    assert_int_equal(r->core->fsm->level, level);
    assert_int_equal(store_core_cluster_level(r->core), level);
}

static Mesh__Msg *attach(harness *r, const char *user)
{
    return fixture_hello(r, user, "phone", 0, UINT64_MAX);
}

/* Both routers report that every node runs this release. */
static void report_upgraded(harness *r)
{
    uint32_t level = fixture_level();
    fixture_at_level(STORE_GROUP_LEVEL);
    fixture_report_router2(r);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_at_level(level);
    fixture_sleep(r, 1000);
}

TEST(leader_raises_old_data_to_the_previous_release_only)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "old");
    assert_level(r, STORE_GROUP_LEVEL_APPS);
    fixture_close(r);
    fixture_at_level(STORE_GROUP_LEVEL_MIN);
    fixture_open(r);
    fixture_run(r);
    assert_level(r, STORE_GROUP_LEVEL_MIN);
    report_upgraded(r);
    assert_int_equal(fixture_send_direct(r, "ann", "bob", "new")->seq, 2);
    assert_level(r, STORE_GROUP_LEVEL_MIN);
}

TEST(writes_are_rejected_until_the_ring_of_old_data_is_raised)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    pair *p = pair_new();
    harness *r = p->shards[1];
    const char *bob = pair_name_on_shard(p, "bob", 1);
    fixture_at_level(STORE_GROUP_LEVEL_MIN);
    pair_restart(p, 1);
    assert_int_equal(r->core->fsm->level, STORE_GROUP_LEVEL_MIN);
    assert_int_equal(mesh_ring_level(r->core->fsm->ring), STORE_GROUP_LEVEL_APPS);
    ASSERT_FAULT(attach(r, bob), FAULT_UNAVAILABLE);
    fixture_sleep(r, 1000);
    assert_false(r->core->fsm->has_tenant_index); /* background jobs wait too */
    pair_raise_level(p, STORE_GROUP_LEVEL_MIN);
    ASSERT_KIND(attach(r, bob), ATTACHED);
    assert_level(r, STORE_GROUP_LEVEL_MIN);
}

/* Attach and SlotRows are the requests that carry a level. */
TEST(no_request_raises_the_level)
{
    fixture_at_level(STORE_GROUP_LEVEL_MIN);
    pair *p = pair_new();
    harness *r = p->shards[0];
    report_upgraded(r);
    Mesh__SlotRows rows = MESH__SLOT_ROWS__INIT;
    rows.slot = MESH_SLOTS - 1;
    rows.move = 1;
    rows.level = STORE_GROUP_LEVEL;
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &rows);
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_UNAVAILABLE);
    rows.level = STORE_GROUP_LEVEL_MIN;
    ASSERT_KIND(fixture_call(r, &msg), SLOT_TAKEN);
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.level = STORE_GROUP_LEVEL;
    ASSERT_KIND(fixture_attach(r, &body, pair_name_on_shard(p, "ann", 0), "phone"), ATTACHED);
    assert_level(r, STORE_GROUP_LEVEL_MIN);
}

/* An edge learns of `finalize` before some shards do. */
TEST(leader_logs_a_new_field_only_once_its_shard_has_the_level)
{
    fixture_at_level(STORE_GROUP_LEVEL_MIN);
    harness *r = fixture_ready();
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.backlog = true;
    ASSERT_FAULT(fixture_attach(r, &body, "ann", "phone"), FAULT_UNAVAILABLE);
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    ASSERT_KIND(fixture_attach(r, &body, "ann", "phone"), ATTACHED);
}

/* ---- the fixtures ---- */

TEST(requested_level_ends_with_the_test)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    ASSERT_KIND(attach(fixture_ready(), "ann"), ATTACHED);
    assert_int_equal(fixture_teardown(NULL), 0);
    assert_level(fixture_ready(), STORE_GROUP_LEVEL);
}

TEST(write_below_the_current_shard_level_fails_the_test)
{
    harness *r = fixture_ready();
    r->core->fsm->level = STORE_GROUP_LEVEL - 1;
    ASSERT_KIND(attach(r, "ann"), ATTACHED);
    assert_int_equal(fixture_teardown(NULL), -1);
}

TEST(write_below_the_current_cluster_level_fails_the_test)
{
    harness *r = fixture_new(); /* has no ring */
    fixture_run(r);
    ASSERT_KIND(attach(r, "ann"), ATTACHED);
    assert_int_equal(fixture_teardown(NULL), -1);
}
