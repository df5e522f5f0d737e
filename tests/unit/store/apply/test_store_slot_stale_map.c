/* Tests an outdated slot map, which is the ring's assignment of slots to shards. A slot starts moving from shard 1 to
 * shard 2. Then shard 0 is recovered from older data. It publishes a ring that has a higher version number (epoch) but
 * assigns the slot to shard 0. */
#include "store/apply/model/slot_move_state.h"
#include "store/core/core_state.h"
#include "store/kv/kv_rows.h"
#include "store/leader/slot_move.h"
#include "store/recovery/salvage.h"
#include "tests/fixtures/store/store.h"

static void store_node(harness *r, const char *name, uint32_t shard)
{
    mesh_node_conf other = { .role = MESH_STORE, .shard = shard };
    snprintf(other.name, sizeof other.name, "%s", name);
    snprintf(other.endpoint, sizeof other.endpoint, "inproc://%s", name);
    assert_int_equal(mesh_conf_add_node(r->conf, &other), MESH_OK);
}

static void give_ring(harness *r, uint64_t epoch, uint32_t shard)
{
    Mesh__RingNode router = MESH__RING_NODE__INIT;
    Mesh__RingNode *routers[1] = { &router };
    router.name = (char[]){ "router1" };
    router.boot = 11;
    Mesh__SlotRange range = MESH__SLOT_RANGE__INIT;
    Mesh__SlotRange *map[1] = { &range };
    Mesh__Ring ring = MESH__RING__INIT;
    ring.level = STORE_GROUP_LEVEL;
    range.first = 0;
    range.last = MESH_SLOTS - 1;
    range.shard = shard;
    ring.epoch = epoch;
    ring.n_routers = 1;
    ring.routers = routers;
    ring.n_map = shard > 0 ? 1 : 0;
    ring.map = map;
    MESH_MSG(msg, RING, ring, &ring);
    r->epoch = epoch;
    fixture_inject(r, FIXTURE_R1, &msg);
}

static void apply_ring(harness *r, uint64_t epoch, uint32_t shard)
{
    give_ring(r, epoch, shard);
    fixture_run(r);
}

static harness *fixture_of_shard_1(void)
{
    harness *r = mesh_alloc(sizeof *r);
    r->conf = mesh_conf_new();
    store_node(r, "store1", 1);
    fixture_node(r, "router1", MESH_ROUTER);
    fixture_node(r, "router2", MESH_ROUTER);
    fixture_node(r, "edge1", MESH_EDGE);
    store_node(r, "store0", 0);
    store_node(r, "store2", 2);
    r->disk = sim_disk_new("/rig", 3);
    r->arena = mesh_arena_new();
    r->now = (mesh_time){ 1000000, FIXTURE_WALL };
    r->out = mesh_out_new(mesh_conf_nodes(r->conf));
    r->epoch = 1;
    r->corr = 1000;
    fixture_open(r);
    fixture_run(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_run(r);
    return r;
}

/* Every router sends the same ring to the store, but only one copy may be written to the log. */
TEST(repeated_ring_is_logged_once)
{
    harness *r = fixture_of_shard_1();
    uint64_t before = store_consensus_last_index(r->core->cons);
    for (int i = 0; i < 3; i++) { /* The same ring arrives three times before the store has applied it. */
        give_ring(r, 7, 1);
        fixture_turn(r);
    }
    fixture_run(r);
    assert_int_equal(store_consensus_last_index(r->core->cons), before + 1);
    fixture_destroy(r);
}

TEST(stale_map_does_not_delete_untransferred_rows)
{
    harness *r = fixture_of_shard_1();
    apply_ring(r, 7, 1);
    Mesh__Msg *m = fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    ASSERT_KIND(m, ATTACHED);
    assert_int_equal(fixture_rows(r, "v"), 1);
    Mesh__SlotMove move = MESH__SLOT_MOVE__INIT;
    move.slot = mesh_id_slot(mesh_conf_hash_key(r->conf), fixture_qualify(r, "ann"));
    move.shard = 2;
    MESH_MSG(msg, SLOT_MOVE, slot_move, &move);
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    fixture_run(r);
    assert_int_equal(fixture_rows(r, "v"), 1); /* no shard has received the rows yet */
    apply_ring(r, 7 + STORE_SALVAGE_EPOCHS, 0);
    fixture_sleep(r, 1000);
    assert_int_equal(fixture_rows(r, "v"), 1);
    fixture_destroy(r);
}
