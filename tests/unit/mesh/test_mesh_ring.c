/* Tests the hash ring: all nodes compute the same ring, few slots move on a change, and old epochs are rejected. Also
 * tests the shard map, which store/leader/leases.c creates and store/outbox/split.c uses. */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/msg/ring.h"
#include "store/leader/leases.h"
#include "store/outbox/split.h"
#include "tests/fixtures/test.h"

#define ROUTERS 5

static mesh_conf *conf_new(bool reversed)
{
    mesh_conf *conf = mesh_conf_new();
    for (int i = 0; i < ROUTERS; i++) {
        mesh_node_conf node = { .role = MESH_ROUTER };
        int n = reversed ? ROUTERS - i : i + 1;
        (void)snprintf(node.name, sizeof node.name, "router%d", n);
        (void)snprintf(node.endpoint, sizeof node.endpoint, "inproc://router%d", n);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
    }
    mesh_node_conf other = { .name = "store2", .role = MESH_STORE, .endpoint = "inproc://store2", .shard = 1 };
    mesh_node_conf store = { .name = "store1", .role = MESH_STORE, .endpoint = "inproc://store1" };
    assert_int_equal(mesh_conf_add_node(conf, &other), MESH_OK);
    assert_int_equal(mesh_conf_add_node(conf, &store), MESH_OK);
    return conf;
}

/* Sets the ring. `routers` is a list of router numbers terminated by 0. */
static mesh_err set(mesh_ring *ring, uint64_t epoch, const int *routers)
{
    char names[8][16];
    Mesh__RingNode nodes[8];
    Mesh__RingNode *pointers[8];
    Mesh__Ring message = MESH__RING__INIT;
    message.epoch = epoch;
    message.routers = pointers;
    for (; routers[message.n_routers] != 0; message.n_routers++) {
        size_t i = message.n_routers;
        (void)snprintf(names[i], sizeof names[i], "router%d", routers[i]);
        nodes[i] = (Mesh__RingNode)MESH__RING_NODE__INIT;
        nodes[i].name = names[i];
        nodes[i].boot = 100u + (uint64_t)routers[i];
        pointers[i] = &nodes[i];
    }
    return mesh_ring_set(ring, &message);
}

static const char *owner_name(const mesh_conf *conf, const mesh_ring *ring, mesh_slot slot)
{
    mesh_peer peer = mesh_ring_router(ring, slot);
    return peer == MESH_NO_PEER ? "" : mesh_conf_node(conf, peer)->name;
}

TEST(an_empty_ring_owns_nothing)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *ring = mesh_ring_new(conf);
    assert_true(mesh_ring_epoch(ring) == 0);
    assert_int_equal(mesh_ring_router(ring, 0), MESH_NO_PEER);
    assert_int_equal(mesh_ring_router_of(ring, "default/ann"), MESH_NO_PEER);
    assert_int_equal(mesh_ring_store_of(ring, "default/ann"), mesh_conf_find(conf, "store1"));
    assert_false(mesh_ring_has(ring, 0));
    assert_int_equal(set(ring, 1, (int[]){ 1, 2, 0 }), MESH_OK);
    assert_int_not_equal(mesh_ring_router(ring, 0), MESH_NO_PEER);
    assert_int_equal(set(ring, 2, (int[]){ 0 }), MESH_OK); /* all routers are down */
    assert_int_equal(mesh_ring_router(ring, 0), MESH_NO_PEER);
    mesh_ring_destroy(&ring);
    assert_null(ring);
    mesh_conf_destroy(&conf);
}

TEST(only_newer_rings_are_accepted)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *ring = mesh_ring_new(conf);
    assert_int_equal(set(ring, 5, (int[]){ 1, 2, 77, 2, 0 }), MESH_OK); /* 77 is unknown and 2 is a duplicate */
    assert_true(mesh_ring_epoch(ring) == 5);
    assert_int_equal(set(ring, 5, (int[]){ 3, 0 }), MESH_STALE);
    assert_int_equal(set(ring, 4, (int[]){ 3, 0 }), MESH_STALE);
    mesh_peer one = mesh_conf_find(conf, "router1");
    assert_true(mesh_ring_has(ring, one));
    assert_true(mesh_ring_boot(ring, one) == 101);
    assert_false(mesh_ring_has(ring, mesh_conf_find(conf, "router3")));
    assert_true(mesh_ring_boot(ring, mesh_conf_find(conf, "router3")) == 0);
    assert_false(mesh_ring_has(ring, MESH_NO_PEER));
    mesh_ring_destroy(&ring);
    mesh_conf_destroy(&conf);
}

TEST(all_nodes_compute_the_same_ring)
{
    mesh_conf *a = conf_new(false);
    mesh_conf *b = conf_new(true);
    mesh_ring *ra = mesh_ring_new(a);
    mesh_ring *rb = mesh_ring_new(b);
    assert_int_equal(set(ra, 1, (int[]){ 1, 2, 3, 4, 0 }), MESH_OK);
    assert_int_equal(set(rb, 9, (int[]){ 4, 2, 1, 3, 0 }), MESH_OK);
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        assert_string_equal(owner_name(a, ra, (mesh_slot)slot), owner_name(b, rb, (mesh_slot)slot));
    }
    mesh_ring_destroy(&ra);
    mesh_ring_destroy(&rb);
    mesh_conf_destroy(&a);
    mesh_conf_destroy(&b);
}

TEST(slots_are_spread_and_few_move)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *four = mesh_ring_new(conf);
    mesh_ring *five = mesh_ring_new(conf);
    assert_int_equal(set(four, 1, (int[]){ 1, 2, 3, 4, 0 }), MESH_OK);
    assert_int_equal(set(five, 1, (int[]){ 1, 2, 3, 4, 5, 0 }), MESH_OK);
    unsigned owned[ROUTERS] = { 0 };
    unsigned moved = 0;
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        mesh_peer before = mesh_ring_router(four, (mesh_slot)slot);
        mesh_peer after = mesh_ring_router(five, (mesh_slot)slot);
        owned[after]++;
        if (before != after) {
            assert_int_equal(after, mesh_conf_find(conf, "router5")); /* slots move only to the new router */
            moved++;
        }
    }
    assert_in_range(moved, MESH_SLOTS / 5 - 150, MESH_SLOTS / 5 + 150);
    for (unsigned i = 0; i < ROUTERS; i++) {
        assert_in_range(owned[i], MESH_SLOTS / 5 - 150, MESH_SLOTS / 5 + 150);
    }
    mesh_ring_destroy(&four);
    mesh_ring_destroy(&five);
    mesh_conf_destroy(&conf);
}

TEST(ring_round_trips_through_a_message)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *ring = mesh_ring_new(conf);
    mesh_ring *copy = mesh_ring_new(conf);
    mesh_arena *arena = mesh_arena_new();
    assert_int_equal(set(ring, 7, (int[]){ 5, 2, 0 }), MESH_OK);
    Mesh__Ring *message = mesh_ring_message(ring, arena);
    assert_int_equal(message->n_routers, 2);
    mesh_buf packed = { 0 };
    mesh_wire_pack(message, &packed);
    ProtobufCMessage *out;
    assert_int_equal(mesh_wire_unpack(&mesh__ring__descriptor, mesh_buf_slice(&packed), arena, &out), MESH_OK);
    assert_int_equal(mesh_ring_set(copy, (Mesh__Ring *)out), MESH_OK);
    assert_true(mesh_ring_epoch(copy) == 7);
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        assert_int_equal(mesh_ring_router(ring, (mesh_slot)slot), mesh_ring_router(copy, (mesh_slot)slot));
    }
    assert_true(mesh_ring_boot(copy, mesh_conf_find(conf, "router5")) == 105);
    mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(conf), "default/ann");
    assert_int_equal(mesh_ring_router_of(copy, "default/ann"), mesh_ring_router(copy, slot));
    mesh_buf_fini(&packed);
    mesh_arena_destroy(&arena);
    mesh_ring_destroy(&ring);
    mesh_ring_destroy(&copy);
    mesh_conf_destroy(&conf);
}

/* Individual slots can be assigned to another shard, and the assignments survive when the ring is serialized. */
TEST(map_assigns_slots_to_shards)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *ring = mesh_ring_new(conf);
    mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(conf), "default/ann");
    assert_string_equal(mesh_conf_node(conf, mesh_ring_store_of(ring, "default/ann"))->name, "store1");
    Mesh__SlotRange range = MESH__SLOT_RANGE__INIT;
    Mesh__SlotRange *map[] = { &range };
    Mesh__Ring from = MESH__RING__INIT;
    from.epoch = 1;
    from.map = map;
    from.n_map = 1;
    range.shard = 1;
    range.last = MESH_SLOTS; /* slot out of range */
    assert_int_equal(mesh_ring_set(ring, &from), MESH_MALFORMED);
    range.last = 0;
    range.shard = MESH_NODES_MAX; /* shard out of range */
    assert_int_equal(mesh_ring_set(ring, &from), MESH_MALFORMED);
    range.shard = 1;
    assert_int_equal(mesh_ring_epoch(ring), 0);
    range.first = range.last = slot;
    assert_int_equal(mesh_ring_set(ring, &from), MESH_OK);
    assert_string_equal(mesh_conf_node(conf, mesh_ring_store_of(ring, "default/ann"))->name, "store2");
    mesh_arena *arena = mesh_arena_new();
    Mesh__Ring *sent = mesh_ring_message(ring, arena);
    assert_int_equal(sent->n_map, 1);
    assert_int_equal(sent->map[0]->first, slot);
    assert_int_equal(sent->map[0]->last, slot);
    assert_int_equal(sent->map[0]->shard, 1);
    mesh_arena_destroy(&arena);
    mesh_ring_destroy(&ring);
    mesh_conf_destroy(&conf);
}

/* mesh_ring_even_map splits the slots into one range per shard. Every slot must be in exactly one range, and range
 * sizes must differ by at most one. A ring built from these ranges must assign each to the expected shard. */
TEST(even_map_divides_the_slots_equally)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *ring = mesh_ring_new(conf);
    mesh_arena *arena = mesh_arena_new();
    for (uint32_t shards = 1; shards <= 7; shards++) {
        Mesh__RingSet set = MESH__RING_SET__INIT;
        mesh_ring_even_map(shards, arena, &set);
        assert_int_equal(set.n_map, shards);
        uint32_t next = 0;
        for (uint32_t i = 0; i < shards; i++) {
            assert_int_equal(set.map[i]->first, next);
            assert_int_equal(set.map[i]->shard, i);
            next = set.map[i]->last + 1;
            assert_in_range(next - set.map[i]->first, MESH_SLOTS / shards, MESH_SLOTS / shards + 1);
        }
        assert_int_equal(next, MESH_SLOTS);
        Mesh__Ring from = MESH__RING__INIT;
        from.epoch = shards;
        from.map = set.map;
        from.n_map = set.n_map;
        assert_int_equal(mesh_ring_set(ring, &from), MESH_OK);
        for (uint32_t i = 0; i < shards; i++) {
            assert_int_equal(mesh_ring_shard(ring, (mesh_slot)set.map[i]->first), i);
            assert_int_equal(mesh_ring_shard(ring, (mesh_slot)set.map[i]->last), i);
        }
    }
    mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(conf), "default/ann");
    assert_int_equal(mesh_ring_slot(ring, "default/ann"), slot);
    assert_int_equal(mesh_ring_shard_of(ring, "default/ann"), mesh_ring_shard(ring, slot));
    mesh_arena_destroy(&arena);
    mesh_ring_destroy(&ring);
    mesh_conf_destroy(&conf);
}

/* In a cluster with several shards, only the first ring update (RingSet) assigns slots to shards. A later update must
 * not reassign them, because the stored data would not move with the slots. */
TEST(only_the_first_ring_has_the_map)
{
    mesh_conf *conf = conf_new(false); /* two shards */
    mesh_ring *ring = mesh_ring_new(conf);
    mesh_arena *arena = mesh_arena_new();
    store_leases *leases = store_leases_new(conf, ring, NULL);
    mesh_time now = { 1000, 1000 };
    Mesh__RingSet first;
    Mesh__RingSet second;
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = (char *)"router1";
    lease.boot = 7;
    assert_int_equal(store_leases_renew(leases, mesh_conf_find(conf, "router1"), &lease, now), MESH_OK);
    assert_false(store_leases_differ(leases, 0, now, arena, &first)); /* waits for the other routers */
    now.mono += STORE_LEASES_FIRST_RING_MS;
    assert_true(store_leases_differ(leases, 0, now, arena, &first));
    assert_int_equal(first.n_map, 2);
    assert_int_equal(first.map[1]->first, MESH_SLOTS / 2);
    assert_int_equal(set(ring, 1, (int[]){ 1, 0 }), MESH_OK); /* a ring from before the second shard was added */
    lease.boot = 8;
    assert_int_equal(store_leases_renew(leases, mesh_conf_find(conf, "router1"), &lease, now), MESH_OK);
    assert_true(store_leases_differ(leases, 0, now, arena, &second));
    assert_int_equal(second.n_routers, 1);
    assert_int_equal(second.n_map, 0);
    store_leases_destroy(&leases);
    mesh_arena_destroy(&arena);
    mesh_ring_destroy(&ring);
    mesh_conf_destroy(&conf);
}

/* store_split divides a message's recipients into groups ("shares"), one for each pair of a router and a shard. Every
 * user is in exactly one share. */
TEST(each_share_has_one_router_and_one_shard)
{
    mesh_conf *conf = conf_new(false);
    mesh_ring *ring = mesh_ring_new(conf);
    mesh_arena *arena = mesh_arena_new();
    const uint64_t eras[MESH_SLOTS] = { 0 };
    store_split *split = store_split_new(ring, eras);
    char users[100][24];
    /* Round 0 runs without a ring, so all users have no router and belong to shard 0. */
    for (int round = 0; round < 2; round++) {
        size_t n;
        size_t seen = 0;
        store_split_begin(split, STORE_SPLIT_ALL);
        for (int i = 0; i < 100; i++) {
            (void)snprintf(users[i], sizeof users[i], "default/user%02d", i);
            store_split_add(split, users[i], 1, 0);
        }
        const store_share *shares = store_split_end(split, &n);
        assert_int_equal(n, round == 0 ? 1 : 4);
        for (size_t i = 0; i < n; i++) {
            seen += shares[i].n_users;
            for (size_t k = 0; k < shares[i].n_users; k++) {
                mesh_slot slot = mesh_ring_slot(ring, shares[i].users[k]->user);
                assert_int_equal(store_split_route_of(split, slot), shares[i].route);
                assert_int_equal(shares[i].route,
                                 store_split_route(split, mesh_ring_router(ring, slot), mesh_ring_shard(ring, slot)));
            }
        }
        assert_int_equal(seen, 100);
        Mesh__RingSet map = MESH__RING_SET__INIT;
        Mesh__RingNode nodes[2] = { MESH__RING_NODE__INIT, MESH__RING_NODE__INIT };
        Mesh__RingNode *routers[] = { &nodes[0], &nodes[1] };
        nodes[0].name = (char *)"router1";
        nodes[1].name = (char *)"router2";
        mesh_ring_even_map(2, arena, &map);
        Mesh__Ring from = MESH__RING__INIT;
        from.epoch = 1 + (uint64_t)round;
        from.map = map.map;
        from.n_map = map.n_map;
        from.routers = routers;
        from.n_routers = 2;
        assert_int_equal(mesh_ring_set(ring, &from), MESH_OK);
    }
    store_split_destroy(&split);
    mesh_arena_destroy(&arena);
    mesh_ring_destroy(&ring);
    mesh_conf_destroy(&conf);
}
