/* Tests that requests wait until the user's store has accepted the session's token. */
#include "edge/inbox/attach.h"
#include "edge/session/auth_gate.h"
#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"
#include "mesh/fairness/tenant_usage.h"
#include "tests/fixtures/edge/edge.h"

#define HELLO "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\"}\n"
#define CHATS "{\"type\":\"chats\",\"id\":2}\n"

static const attached_as unchanged = { .head = 10, .after = 10 };

static void refresh_then(world *w, edge_session_id id, const char *frames)
{
    char *token = edge_jwt_create(world_key, "alice", NULL, NULL, w->now.wall / 1000 - 5, 7200);
    send_json(w, id, "{\"type\":\"refresh\",\"id\":9,\"token\":\"%s\"}\n%s", token, frames);
    free(token);
}

EDGE_TEST(requests_behind_hello_run_in_order_after_welcome)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, HELLO "{\"type\":\"ping\",\"id\":3}\n{\"type\":\"ping\",\"id\":4}");
    send_json(w, id, CHATS);
    assert_string_equal(read_output(w, id), "");
    attached(w, ROUTER1, (attached_as){ .resync = true });
    edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
    const char *welcome = strstr(read_output(w, id), "\"welcome\"");
    assert_non_null(welcome);
    assert_non_null(strstr(welcome, "\"pong\",\"id\":3"));
    assert_non_null(strstr(strstr(welcome, "\"pong\",\"id\":3"), "\"pong\",\"id\":4"));
    assert_int_equal(mesh_tenant_usage_total(w->core->held_bytes), 0);
}

EDGE_TEST(requests_behind_a_revoked_hello_never_run)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, HELLO CHATS "{\"type\":\"ping\",\"id\":3}");
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->corr, FAULT_UNAUTHORIZED);
    assert_error(w, id, 1, FAULT_UNAUTHORIZED);
    assert_int_equal(w->close_code, 4300);
    assert_mesh_idle(w);
    assert_int_equal(mesh_tenant_usage_total(w->core->held_bytes), 0);
}

EDGE_TEST(refresh_is_answered_after_the_store_accepts_the_token)
{
    world *w = *state;
    edge_session_id id = login(w);
    refresh_then(w, id, CHATS);
    edge_turn(w);
    assert_string_equal(read_output(w, id), "");
    attached(w, ROUTER1, unchanged);
    edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":9}\n");
}

EDGE_TEST(requests_behind_a_revoked_refresh_never_run)
{
    world *w = *state;
    edge_session_id id = login(w);
    refresh_then(w, id, CHATS);
    edge_turn(w);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->corr, FAULT_UNAUTHORIZED);
    assert_error(w, id, 0, FAULT_UNAUTHORIZED);
    assert_int_equal(w->close_code, 4300);
    assert_mesh_idle(w);
}

EDGE_TEST(a_held_refresh_holds_the_requests_behind_it)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, HELLO);
    refresh_then(w, id, CHATS);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    edge_turn(w);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->corr, FAULT_UNAUTHORIZED);
    assert_mesh_idle(w);
    read_output(w, id);
    assert_int_equal(w->close_code, 4300);
}

/* The store checks a session's token for revocation during an attach. Here the client refreshes its token while an
 * attach is pending, and the edge retries the attach. The response belongs to the first try, which carried the old
 * token, so the new token still needs its own check. */
EDGE_TEST(a_repeated_attach_does_not_verify_a_new_token)
{
    world *w = *state;
    edge_session_id id = login(w);
    live(w, ROUTER1, &id, 1, 12, "gap");
    edge_turn(w);
    edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    refresh_then(w, id, CHATS);
    advance_clock(w, EDGE_ATTACH_MS);
    attached(w, ROUTER1, unchanged);
    assert_mesh_idle(w);
    assert_string_equal(read_output(w, id), "");
    edge_turn(w);
    attached(w, ROUTER1, unchanged);
    edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
}

EDGE_TEST(a_revocation_holds_requests_until_the_token_is_checked_again)
{
    world *w = *state;
    edge_session_id id = login(w);
    Mesh__Replaced revoked = MESH__REPLACED__INIT;
    revoked.session = id;
    revoked.code = FAULT_BUSY;
    MESH_MSG(msg, REPLACED, replaced, &revoked);
    feed_mesh(w, ROUTER1, &msg);
    send_json(w, id, CHATS);
    assert_mesh_idle(w);
    advance_clock(w, 1000);
    attached(w, ROUTER1, unchanged);
    edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
}

EDGE_TEST(a_starved_session_attaches_to_a_restarted_router)
{
    world *w = *state;
    edge_attach_pause(w->core, edge_session_find(w->core, login(w)));
    edge_core_up(w->core, ROUTER1, 99, w->now, w->out);
    assert_int_equal(TAILQ_FIRST(&w->core->all)->attach_state, EDGE_ATTACH_QUEUED);
}

EDGE_TEST(held_requests_time_out_but_acks_are_kept)
{
    world *w = *state;
    edge_session_id id = login(w);
    live(w, ROUTER1, &id, 1, 11, "hi");
    read_output(w, id);
    refresh_then(w, id, CHATS "{\"type\":\"ack\",\"inbox_seq\":11}");
    advance_clock(w, w->core->ttl_ms + 1000);
    const char *errors = read_output(w, id);
    assert_non_null(strstr(errors, "\"error\",\"id\":9"));
    assert_non_null(strstr(errors, "\"error\",\"id\":2"));
    assert_non_null(strstr(errors, "\"unavailable\""));
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 11 });
    edge_turn(w);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 11);
}

EDGE_TEST(the_number_of_held_requests_is_limited)
{
    world *w = *state;
    w->core->burst = 2 * EDGE_AUTH_GATE_REQUESTS_MAX;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, HELLO);
    for (int i = 0; i < EDGE_AUTH_GATE_REQUESTS_MAX; i++) {
        send_json(w, id, "{\"type\":\"ping\"}");
    }
    assert_string_equal(read_output(w, id), "");
    send_json(w, id, CHATS);
    assert_error(w, id, 2, FAULT_BUSY);
}

EDGE_TEST(the_size_of_held_requests_is_limited)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, HELLO);
    const size_t size = EDGE_AUTH_GATE_BYTES_MAX / 4;
    uint8_t *frame = mesh_alloc(size);
    memset(frame, ' ', size);
    memcpy(frame, CHATS, sizeof CHATS - 2);
    for (int i = 0; i < 4; i++) {
        assert_string_equal(read_output(w, id), "");
        edge_core_input(w->core, id, (mesh_slice){ frame, size }, w->now, w->out);
    }
    assert_error(w, id, 2, FAULT_BUSY);
    free(frame);
}

EDGE_TEST(held_requests_of_another_tenant_leave_room)
{
    world *w = *state;
    mesh_tenant_usage_add(w->core->held_bytes, mesh_suspects_tenant("acme"), EDGE_REVOCATION_CHECK_HELD_MAX);
    assert_false(edge_auth_gate_has_room(w->core, &(edge_session){ .user = (char *)"acme/ann" }, 1));
    send_json(w, open_socket(w, EDGE_JSON, w->token), HELLO CHATS);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
}
