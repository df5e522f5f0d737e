/* Tests that an edge rejects the write requests that waited while its event loop was stalled, for example by
 * SIGSTOP. */
#include "edge/core/api_request.h"
#include "edge/session/core_state.h"
#include "edge/session/stall.h"
#include "tests/fixtures/edge/edge.h"

#define BLOCK "{\"type\":\"block\",\"id\":5,\"user\":\"bob\"}"
#define HELLO "{\"type\":\"hello\",\"id\":1,\"device\":\"tab\"}\n"

/* Runs the event loop for `ms` without a stall. */
static void run(world *w, mesh_ms ms)
{
    mesh_ms end = w->now.mono + ms;
    for (mesh_ms next = edge_stall_tick(w->core, w->now.mono); w->now.mono < end;) {
        w->now.mono = next < end ? next : end;
        next = edge_stall_tick(w->core, w->now.mono);
    }
}

static void stall(world *w)
{
    run(w, 0);
    w->now.mono += w->core->ttl_ms;
}

static void post(world *w, const char *name, const char *body)
{
    edge_api_request call = { .caller = 1, .name = text(name), .token = text(w->token), .body = text(body) };
    assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
}

static void assert_no_block_is_sent(world *w)
{
    edge_turn(w);
    for (size_t i = 0, n = edge_collect(w); i < n; i++) {
        assert_int_not_equal(w->sent[i].msg->body_case, MESH__MSG__BODY_STATE_SET);
    }
}

EDGE_TEST(websocket_writes_are_rejected_until_the_input_is_drained)
{
    world *w = *state;
    edge_session_id id = login(w);
    run(w, 3 * w->core->ttl_ms); /* an idle edge is not stalled */
    send_json(w, id, BLOCK);
    edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
    stall(w);
    send_json(w, id, BLOCK); /* before the next turn */
    assert_error(w, id, 5, FAULT_UNAVAILABLE);
    run(w, EDGE_STALL_DRAIN_MS - 1);
    send_json(w, id, BLOCK);
    assert_error(w, id, 5, FAULT_UNAVAILABLE);
    send_json(w, id, "{\"type\":\"blocks\",\"id\":6}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS);
    run(w, 1);
    send_json(w, id, BLOCK);
    edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
}

EDGE_TEST(pause_within_the_request_timeout_rejects_nothing)
{
    world *w = *state;
    edge_session_id id = login(w);
    run(w, 0);
    w->now.mono += w->core->ttl_ms - 1;
    send_json(w, id, BLOCK);
    edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
    run(w, 0);
    send_json(w, id, BLOCK);
    edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
}

EDGE_TEST(http_write_is_rejected_before_its_token_check)
{
    world *w = *state;
    edge_reply reply;
    stall(w);
    post(w, "block", "{\"user\":\"bob\"}");
    assert_mesh_idle(w);
    assert_true(edge_api_request_next(w->core, w->now, w->out, &reply));
    mesh_buf_fini(&reply.body);
    assert_int_equal(reply.status, 503);
}

EDGE_TEST(write_in_a_poll_does_not_wait_for_a_slow_attach)
{
    world *w = *state;
    stall(w);
    post(w, "poll", HELLO BLOCK);
    run(w, EDGE_STALL_DRAIN_MS);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    assert_no_block_is_sent(w);
}

EDGE_TEST(write_that_was_held_before_the_stall_is_rejected)
{
    world *w = *state;
    post(w, "poll", HELLO BLOCK);
    stall(w);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    assert_no_block_is_sent(w);
}
