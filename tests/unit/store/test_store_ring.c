/* Tests router leases and the ring that shard 0 builds from them. */
#include "tests/fixtures/store/ring.h"
#include "tests/fixtures/store/store.h"

TEST(ring_is_pushed_when_it_changes)
{
    harness *r = fixture_new();
    fixture_run(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    store_core_up(r->core, FIXTURE_R2, 22, r->now, r->out);
    fixture_lease(r, FIXTURE_R1, 11, true); /* the first ring waits until every router has reported */
    fixture_lease(r, FIXTURE_R2, 22, false);
    fixture_run(r);
    const Mesh__Ring *ring = ring_fixture_last_ring(r, FIXTURE_R1);
    assert_non_null(ring);
    assert_int_equal(ring->epoch, 1);
    assert_int_equal(ring->n_routers, 1);
    assert_string_equal(ring->routers[0]->name, "router2");
    assert_int_equal(ring->routers[0]->boot, 22);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R2)->epoch, 2);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R2)->n_routers, 2);
    fixture_clear_seen(r);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    assert_null(ring_fixture_last_ring(r, FIXTURE_R1)); /* nothing changed */
    fixture_lease(r, FIXTURE_R1, 12, false);            /* router1 restarts with a new boot ID */
    fixture_run(r);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->epoch, 3);
    fixture_lease(r, FIXTURE_R2, 22, true); /* router2 leaves the ring */
    fixture_run(r);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->epoch, 4);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->n_routers, 1);
    fixture_destroy(r);
}

TEST(lease_is_answered_with_the_ring)
{
    harness *r = fixture_ready();
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = mesh_arena_strdup(r->arena, "router1");
    lease.boot = 11;
    MESH_MSG(msg, LEASE, lease, &lease);
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, RING);
    assert_int_equal(answer->ring->epoch, 1);
    /* router2 must not be able to renew the ring membership of router1. */
    ASSERT_FAULT(fixture_call_from(r, FIXTURE_R2, &msg), FAULT_MALFORMED);
    fixture_destroy(r);
}

TEST(router_leaves_the_ring_when_its_lease_expires)
{
    harness *r = fixture_ready();
    store_core_up(r->core, FIXTURE_R2, 22, r->now, r->out);
    fixture_lease(r, FIXTURE_R2, 22, false);
    fixture_run(r);
    assert_true(r->next <= r->now.mono + FIXTURE_LEASE_MS);
    for (int i = 0; i < 5; i++) {
        fixture_sleep(r, 500);
        fixture_lease(r, FIXTURE_R1, 11, false);
        fixture_run(r);
    }
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->n_routers, 1);
    assert_string_equal(ring_fixture_last_ring(r, FIXTURE_R1)->routers[0]->name, "router1");
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->epoch, 3);
    fixture_destroy(r);
}

TEST(store_restart_grants_every_router_a_full_lease)
{
    harness *r = fixture_ready();
    r->now.mono += 60000;
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    fixture_clear_seen(r);
    fixture_sleep(r, FIXTURE_LEASE_MS - 100);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_sleep(r, FIXTURE_LEASE_MS - 100);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_drain(r);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->epoch, 1);
    fixture_sleep(r, FIXTURE_LEASE_MS);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->epoch, 2);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->n_routers, 0);
    fixture_destroy(r);
}

TEST(suspended_store_does_not_expire_leases)
{
    harness *r = fixture_ready();
    fixture_clear_seen(r);
    r->now.mono += 30000; /* the process was suspended */
    fixture_turn(r);
    fixture_run(r);
    assert_null(ring_fixture_last_ring(r, FIXTURE_R1));
    fixture_destroy(r);
}
