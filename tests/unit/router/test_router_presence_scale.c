/* Tests that the amount of presence work at a router scales with the size of a ring change and the size of the
 * cluster. */
#include "router/presence/hints.h"
#include "router/presence/presence.h"
#include "tests/fixtures/router/router_steps.h"

/* Makes the router send a frame to edge1, and returns the frame's bitmap of the slots that the router has gained. */
static ProtobufCBinaryData gained_slots(fixture *f)
{
    const mesh_turn turn = { f->now, f->out, f->arena };
    assert_non_null(router_hints_frame(&turn, f->core, EDGE1, 0));
    router_hints_flush(&turn, f->core);
    router_collect(f);
    return router_only(f, EDGE1, MESH__MSG__BODY_HINTS)->hints->gained_slots;
}

static void assert_gained(fixture *f, const uint8_t expected[MESH_SLOTS / 8])
{
    ProtobufCBinaryData gained = gained_slots(f);
    assert_int_equal(gained.len, MESH_SLOTS / 8);
    assert_memory_equal(gained.data, expected, gained.len);
    assert_int_equal(gained_slots(f).len, 0); /* only the first frame of an epoch has the bitmap */
}

TEST_WITH(frame_lists_the_slots_gained_since_the_previous_frame, steps_setup, router_teardown)
{
    fixture *f = *state;
    uint8_t none[MESH_SLOTS / 8] = { 0 }, of_router2[MESH_SLOTS / 8] = { 0 };
    assert_int_equal(gained_slots(f).len, 0);
    steps_set_ring(f, false); /* the same routers, as after a slot move between shards */
    assert_gained(f, none);
    steps_set_ring(f, true);
    assert_gained(f, none);
    for (mesh_slot i = 0; i < MESH_SLOTS; i++) {
        of_router2[i / 8] |= (uint8_t)((mesh_ring_router(f->core->ring, i) == ROUTER2) << i % 8);
    }
    steps_set_ring(f, false);
    assert_gained(f, of_router2);
    /* The slots move to another router and back before this router sends its next frame to the edge. It dropped the
     * presence subscriptions in those slots, so it must list the slots as newly gained. The edge then subscribes
     * again. */
    steps_set_ring(f, true);
    steps_set_ring(f, false);
    steps_set_ring(f, false);
    assert_gained(f, of_router2);
}

/* Returns the number of last-seen times that a router writes in the first second after many users went offline. */
static unsigned long long last_seen_per_s(uint32_t shards)
{
    static const char *const stores[] = { "store1", "store2", "store3" };
    mesh_conf *conf = mesh_conf_new();
    add_node(conf, "edge1", MESH_EDGE, 0);
    add_node(conf, "edge2", MESH_EDGE, 0);
    add_node(conf, "router1", MESH_ROUTER, 0);
    add_node(conf, "router2", MESH_ROUTER, 0);
    for (uint32_t i = 0; i < shards; i++) {
        add_node(conf, stores[i], MESH_STORE, i);
    }
    fixture *f = router_fixture_new(conf, ROUTER1, BOOT);
    up(f, STORE1);
    steps_set_ring(f, false);
    for (unsigned i = 0; i < 4 * ROUTER_LAST_SEEN_PER_S; i++) {
        char id[32];
        (void)snprintf(id, sizeof id, "default/u%u", i);
        presence_core_set(f->core->presence->core, id, PRESENCE_ACTIVE, f->now.mono, f->now.mono);
        presence_core_set(f->core->presence->core, id, PRESENCE_GONE, f->now.mono, f->now.mono);
    }
    unsigned long long written = 0;
    for (mesh_ms ms = 0, writing_ms = 0; writing_ms < 1000 && ms < 2 * PRESENCE_GRACE_MS; ms += 50) {
        router_advance(f, 50);
        (void)router_core_hints(f->core, f->now, f->out);
        written = metric_of(f, "parley_router_last_seen_total");
        writing_ms += written > 0 ? 50 : 0;
    }
    void *state = f;
    router_teardown(&state);
    return written;
}

TEST(last_seen_rate_grows_with_the_number_of_shards)
{
    assert_int_equal(last_seen_per_s(1), ROUTER_LAST_SEEN_PER_S);
    assert_int_equal(last_seen_per_s(3), 3 * ROUTER_LAST_SEEN_PER_S);
}
