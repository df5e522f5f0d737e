/* Leases of routers, and the ring that shard 0 makes of them. */
/* Leases and the ring, the outbox, and what a crash may and may not do. */
#include "tests/fixtures/mesh/ring.h"
#include "tests/fixtures/store/store.h"

static void the_ring_is_pushed_when_it_changes(void **state)
{
    (void)state;
    rig *r = rig_new();
    rig_run(r);
    store_core_up(r->core, RIG_R1, 11, r->now, r->out);
    store_core_up(r->core, RIG_R2, 22, r->now, r->out);
    rig_lease(r, RIG_R2, 22, false);
    rig_run(r);
    const Mesh__Ring *ring = ring_rig_last_ring(r, RIG_R1);
    assert_non_null(ring);
    assert_int_equal(ring->epoch, 1);
    assert_int_equal(ring->n_routers, 1);
    assert_string_equal(ring->routers[0]->name, "router2");
    assert_int_equal(ring->routers[0]->boot, 22);
    rig_lease(r, RIG_R1, 11, false);
    rig_run(r);
    assert_int_equal(ring_rig_last_ring(r, RIG_R2)->epoch, 2);
    assert_int_equal(ring_rig_last_ring(r, RIG_R2)->n_routers, 2);
    rig_forget(r);
    rig_lease(r, RIG_R1, 11, false);
    rig_run(r);
    assert_null(ring_rig_last_ring(r, RIG_R1)); /* nothing changed */
    rig_lease(r, RIG_R1, 12, false);            /* reborn */
    rig_run(r);
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->epoch, 3);
    rig_lease(r, RIG_R2, 22, true); /* leaves */
    rig_run(r);
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->epoch, 4);
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->n_routers, 1);
    rig_destroy(r);
}

static void a_lease_is_answered_with_the_ring(void **state)
{
    (void)state;
    rig *r = rig_ready();
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = mesh_arena_strdup(r->arena, "router1");
    lease.boot = 11;
    MESH_MSG(msg, LEASE, lease, &lease);
    Mesh__Msg *answer = rig_ask(r, &msg);
    ASSERT_KIND(answer, RING);
    assert_int_equal(answer->ring->epoch, 1);
    ASSERT_FAULT(rig_ask_from(r, RIG_R2, &msg), FAULT_MALFORMED); /* in another's name */
    rig_destroy(r);
}

static void a_silent_router_leaves_the_ring(void **state)
{
    (void)state;
    rig *r = rig_ready();
    store_core_up(r->core, RIG_R2, 22, r->now, r->out);
    rig_lease(r, RIG_R2, 22, false);
    rig_run(r);
    assert_true(r->next <= r->now.mono + RIG_LEASE_MS);
    for (int i = 0; i < 5; i++) {
        rig_sleep(r, 500);
        rig_lease(r, RIG_R1, 11, false);
        rig_run(r);
    }
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->n_routers, 1);
    assert_string_equal(ring_rig_last_ring(r, RIG_R1)->routers[0]->name, "router1");
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->epoch, 3);
    rig_destroy(r);
}

static void a_restart_gives_every_router_time(void **state)
{
    (void)state;
    rig *r = rig_ready();
    r->now.mono += 60000;
    rig_close(r);
    rig_open(r);
    rig_run(r);
    rig_forget(r);
    rig_sleep(r, RIG_LEASE_MS - 100);
    rig_lease(r, RIG_R1, 11, false);
    rig_sleep(r, RIG_LEASE_MS - 100);
    store_core_up(r->core, RIG_R1, 11, r->now, r->out);
    rig_drain(r);
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->epoch, 1);
    rig_sleep(r, RIG_LEASE_MS);
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->epoch, 2);
    assert_int_equal(ring_rig_last_ring(r, RIG_R1)->n_routers, 0);
    rig_destroy(r);
}

static void a_stopped_store_does_not_blame_the_routers(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_forget(r);
    r->now.mono += 30000; /* this process did not run */
    rig_turn(r);
    rig_run(r);
    assert_null(ring_rig_last_ring(r, RIG_R1));
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ring_is_pushed_when_it_changes),
        cmocka_unit_test(a_lease_is_answered_with_the_ring),
        cmocka_unit_test(a_silent_router_leaves_the_ring),
        cmocka_unit_test(a_restart_gives_every_router_time),
        cmocka_unit_test(a_stopped_store_does_not_blame_the_routers),

    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
