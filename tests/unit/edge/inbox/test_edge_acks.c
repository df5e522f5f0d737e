/* Tests when an edge forwards a client's ack. A delayed ack must never be lost, and must not stall delivery. */
#include "tests/fixtures/edge/edge.h"

#include "edge/inbox/acks.h"
#include "edge/inbox/attach.h"
#include "edge/limit/load_shed.h"
#include "edge/session/core_state.h"

static void receive_and_ack(world *w, edge_session_id id, uint64_t seq)
{
    live(w, ROUTER1, &id, 1, seq, "x");
    read_output(w, id);
    send_json(w, id, "{\"type\":\"ack\",\"inbox_seq\":%u}", (unsigned)seq);
}

/* Returns a session whose client has acked entry 11. The edge has not forwarded the ack yet. */
static edge_session_id with_delayed_ack(world *w)
{
    edge_session_id id = login(w);
    receive_and_ack(w, id, 11);
    edge_turn(w);
    assert_mesh_idle(w);
    return id;
}

static void assert_acked(world *w, uint64_t seq)
{
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, seq);
}

static void assert_ack_then_detach(world *w)
{
    assert_int_equal(edge_collect(w), 2);
    assert_int_equal(w->sent[0].msg->body_case, MESH__MSG__BODY_INBOX_ACK);
    assert_int_equal(w->sent[0].msg->inbox_ack->inbox_seq, 11);
    assert_int_equal(w->sent[1].msg->body_case, MESH__MSG__BODY_DETACH);
}

EDGE_TEST(later_acks_join_a_delayed_ack_and_do_not_postpone_it)
{
    world *w = *state;
    mesh_ms latest = w->now.mono + EDGE_ACK_DELAY_MS;
    edge_session_id id = with_delayed_ack(w);
    advance_clock(w, EDGE_ACK_DELAY_MS / 2);
    receive_and_ack(w, id, 12);
    assert_in_range(edge_turn(w), w->now.mono + 1, latest); /* the event loop wakes up in time to forward the ack */
    assert_mesh_idle(w);
    advance_clock(w, latest - w->now.mono);
    assert_acked(w, 12);
}

EDGE_TEST(ack_with_a_request_id_overtakes_the_delayed_acks_of_other_sessions)
{
    world *w = *state;
    with_delayed_ack(w);
    edge_session_id id = login_at(w, EDGE_JSON, "laptop", 20);
    receive_and_ack(w, id, 21);
    send_json(w, id, "{\"type\":\"ack\",\"id\":4,\"inbox_seq\":21}");
    edge_turn(w);
    assert_acked(w, 21);
    advance_clock(w, EDGE_ACK_DELAY_MS);
    assert_acked(w, 11);
}

EDGE_TEST(ack_is_not_delayed_once_half_of_the_credit_is_used)
{
    world *w = *state;
    edge_session_id id = with_delayed_ack(w);
    uint64_t half = 10 + EDGE_CREDIT / 2;
    for (uint64_t seq = 12; seq <= half; seq++) {
        assert_mesh_idle(w);
        receive_and_ack(w, id, seq);
        edge_turn(w);
    }
    assert_acked(w, half);
}

EDGE_TEST(delayed_ack_precedes_the_detach_when_the_client_leaves)
{
    world *w = *state;
    edge_core_closed(w->core, with_delayed_ack(w), w->now, w->out);
    assert_ack_then_detach(w);
}

EDGE_TEST(delayed_ack_precedes_the_detach_when_the_edge_closes_the_session)
{
    world *w = *state;
    edge_session_id id = with_delayed_ack(w);
    const mesh_turn turn = { w->now, w->out, w->arena };
    edge_session_close(&turn, w->core, edge_session_find(w->core, id), EDGE_CLOSE_SLOW);
    edge_core_closed(w->core, id, w->now, w->out);
    assert_ack_then_detach(w);
}

EDGE_TEST(draining_edge_delays_no_acks)
{
    world *w = *state;
    with_delayed_ack(w);
    edge_core_drain(w->core, w->now);
    edge_turn(w);
    assert_acked(w, 11);
}

EDGE_TEST(delayed_ack_reaches_a_restarted_router)
{
    world *w = *state;
    with_delayed_ack(w);
    edge_core_up(w->core, ROUTER1, 104, w->now, w->out);
    advance_clock(w, EDGE_ACK_DELAY_MS);
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 11 });
    assert_int_equal(w->sent[0].msg->attach->acked, 11);
    edge_turn(w);
    assert_acked(w, 11);
}

static edge_session_id with_pending_read(world *w)
{
    edge_session_id id = with_delayed_ack(w);
    send_json(w, id, "{\"type\":\"read\",\"id\":5,\"chat\":\"g:a\",\"seq\":%u}",
              (unsigned)edge_session_find(w->core, id)->received_seq);
    edge_only(w, ROUTER1, MESH__MSG__BODY_READ);
    advance_clock(w, EDGE_ACK_DELAY_MS);
    assert_mesh_idle(w);
    return id;
}

EDGE_TEST(ack_waits_for_a_pending_read_for_a_limited_time)
{
    with_pending_read(*state);
    advance_clock(*state, EDGE_ACK_READ_MS);
    assert_acked(*state, 11);
}

EDGE_TEST(pending_read_does_not_delay_the_ack_of_another_message)
{
    receive_and_ack(*state, with_pending_read(*state), 12);
    advance_clock(*state, EDGE_ACK_DELAY_MS);
    assert_acked(*state, 12);
}

static void wait_under_load(world *w)
{
    w->core->write_delay.busy_until = MESH_NEVER;
    edge_load_shed_served(w->core->load_shed, 0, w->now.mono - EDGE_LOAD_SHED_LOADED - 1, w->now.mono);
    advance_clock(w, EDGE_ACK_DELAY_MS);
}

EDGE_TEST(only_frequent_acks_wait_for_a_loaded_shard_and_for_a_limited_time)
{
    world *w = *state;
    edge_session_id id = with_delayed_ack(w);
    wait_under_load(w);
    assert_acked(w, 11);
    receive_and_ack(w, id, 12);
    for (unsigned i = 0; i <= EDGE_ACK_LOADED_REPEATS; i++) {
        assert_mesh_idle(w);
        wait_under_load(w);
    }
    assert_acked(w, 12);
}
