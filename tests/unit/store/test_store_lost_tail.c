/* Tests a shard whose only voting replica may have lost the end of its Raft log. The replica must start a new history
 * ID (era), which invalidates the inbox cursors of all devices. */
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/core/lost_tail.h"
#include "tests/fixtures/store/two_shards.h"

static void note_lost_tail(harness *r)
{
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, STORE_KV_LOST_TAIL_KEY, (mesh_slice){ (const uint8_t *)"", 0 });
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

TEST(new_era_also_covers_a_slot_that_came_from_another_shard)
{
    pair *p = pair_new();
    harness *r = p->shards[0];
    const char *ann = pair_name_on_shard(p, "ann", 1);
    uint64_t era = fixture_hello(p->shards[1], ann, "phone", 0, UINT64_MAX)->attached->era;
    pair_move(p, fixture_qualify(r, ann), 0);
    assert_int_equal(fixture_hello(r, ann, "phone", era, 0)->attached->era, era);
    note_lost_tail(r);
    pair_restart(p, 0);
    uint64_t renewed = fixture_hello(r, ann, "phone", era, 0)->attached->era;
    assert_int_not_equal(renewed, era);
    assert_false(store_lost_tail_noted(r->kv));
    pair_restart(p, 0);
    assert_int_equal(fixture_hello(r, ann, "phone", renewed, 0)->attached->era, renewed);
    pair_destroy(p);
}

TEST(data_of_an_older_release_gets_its_new_era_at_the_first_start)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    harness *r = fixture_new();
    fixture_run(r);
    uint64_t era = r->core->fsm->era;
    note_lost_tail(r);
    fixture_close(r);
    fixture_at_level(STORE_GROUP_LEVEL_MIN);
    fixture_open(r);
    fixture_run(r);
    assert_int_not_equal(r->core->fsm->era, era);
    fixture_destroy(r);
}
