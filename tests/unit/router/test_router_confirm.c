/* Tests when a router sends the confirmations of successful deliveries. */
#include "tests/fixtures/router/router_steps.h"

#include "router/inbox/confirm.h"

#define CONFIRM_TEST(name) TEST_WITH(name, steps_setup, router_teardown)

/* Completes a delivery and returns the number of confirmations that the router sent in response. */
static size_t complete(fixture *f, uint64_t item)
{
    steps_appended(f, steps_deliver(f, item, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
    return count(f, MESH__MSG__BODY_DELIVERED);
}

static fixture *with_one_waiting(void **state)
{
    fixture *f = *state;
    router_advance(f, 0);
    assert_int_equal(complete(f, 900), 0);
    return f;
}

CONFIRM_TEST(confirmations_leave_at_the_deadline_of_the_first)
{
    fixture *f = with_one_waiting(state);
    mesh_ms due = f->now.mono + ROUTER_CONFIRM_DELAY_MS;
    f->now.mono = due - 1;
    assert_int_equal(complete(f, 901), 0);
    assert_int_equal(router_core_turn(f->core, f->now, f->out), due);
    router_collect(f);
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 0);
    router_advance(f, 1);
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 2);
}

CONFIRM_TEST(confirmation_joins_a_frame_to_the_same_store_only)
{
    fixture *f = with_one_waiting(state);
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(other, DONE, done, &done);
    mesh_out_put(f->out, EDGE1, &other);
    router_advance(f, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 0);
    mesh_out_put(f->out, STORE1, &other);
    router_advance(f, 0);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_DELIVERED)->delivered->item, 900);
}

CONFIRM_TEST(full_batch_of_confirmations_leaves_at_once)
{
    fixture *f = with_one_waiting(state);
    for (size_t n = 2; n <= ROUTER_CONFIRM_MAX; n++) {
        assert_int_equal(complete(f, 900 + n), n == ROUTER_CONFIRM_MAX ? n : 0);
    }
}

CONFIRM_TEST(confirmation_of_a_large_delivery_leaves_at_once)
{
    fixture *f = with_one_waiting(state);
    const mesh_turn turn = { f->now, f->out, f->arena };
    const Mesh__Deliver deliver = MESH__DELIVER__INIT;
    router_confirm_put(&turn, f->core, STORE1, &deliver, ROUTER_CONFIRM_BYTES);
    router_collect(f);
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 2);
}

CONFIRM_TEST(leaving_router_delays_no_confirmations)
{
    fixture *f = with_one_waiting(state);
    router_core_leave(f->core, f->now, f->out);
    router_collect(f);
    router_advance(f, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 1);
}

/* A restarted store reuses delivery numbers, so an old confirmation could match a different delivery. */
CONFIRM_TEST(confirmation_does_not_outlive_the_link_to_its_store)
{
    fixture *f = with_one_waiting(state);
    down(f, STORE1);
    up(f, STORE1);
    router_advance(f, ROUTER_CONFIRM_DELAY_MS);
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 0);
}
