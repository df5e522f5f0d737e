/* Tests when the C client reconnects, how long it backs off, and when it stops. */
#include "tests/fixtures/client/client.h"
#include "tests/fixtures/client/client_steps.h"

static void pong(fixture *f, uint64_t id, uint64_t head)
{
    Client__Pong pong = CLIENT__PONG__INIT;
    pong.inbox_head = head;
    Client__Event e = CLIENT__EVENT__INIT;
    e.id = id;
    e.body_case = CLIENT__EVENT__BODY_PONG;
    e.pong = &pong;
    input(f, &e);
}

TEST_WITH(backoff_is_jittered_and_capped, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    mesh_ms most = 0;
    for (int i = 0; i < 200; i++) {
        client_session_connecting(f->s, f->now);
        client_session_closed(f->s, 0, f->now);
        mesh_ms at = client_session_turn(f->s, f->now);
        mesh_ms limit = CLIENT_BACKOFF_BASE_MS << (i < 10 ? i : 10);
        limit = limit < CLIENT_BACKOFF_CAP_MS ? limit : CLIENT_BACKOFF_CAP_MS;
        assert_in_range(at, f->now, f->now + limit);
        most = at - f->now > most ? at - f->now : most;
        f->now = at;
    }
    assert_in_range(most, CLIENT_BACKOFF_CAP_MS * 9 / 10, CLIENT_BACKOFF_CAP_MS);
}

TEST_WITH(failure_reason_distinguishes_no_server_from_a_lost_connection, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    client_session_connecting(f->s, f->now);
    client_session_closed(f->s, 0, f->now);
    assert_string_equal(client_session_why(f->s), "cannot connect to the server");
    f->now = client_session_turn(f->s, f->now);
    dial_and_welcome(f);
    client_session_closed(f->s, 0, f->now);
    assert_string_equal(client_session_why(f->s), "the connection was lost");
}

TEST_WITH(reconnect_event_sets_delay_and_jitter, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    Client__Reconnect r = CLIENT__RECONNECT__INIT;
    r.after_ms = 1000;
    r.jitter_ms = 4000;
    Client__Event e = CLIENT__EVENT__INIT;
    e.body_case = CLIENT__EVENT__BODY_RECONNECT;
    e.reconnect = &r;
    input(f, &e);
    mesh_ms begin = f->now;
    assert_int_equal(client_session_want(f->s, f->now), CLIENT_WANT_NOTHING);
    client_steps_wait_for(f, CLIENT_WANT_CLOSE, 5000);
    assert_in_range(f->now, begin + 1000, begin + 5000);
    client_steps_hang_up(f);
    assert_int_equal(client_session_want(f->s, f->now), CLIENT_WANT_CONNECT);
}

TEST_WITH(pong_reveals_a_lost_last_entry, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 3);
    f->now += 30000;
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->requests[0]->body_case, CLIENT__REQUEST__BODY_PING);
    pong(f, f->requests[0]->id, 4);
    /* The pong says that the inbox ends at entry 4, which the client lacks. That entry may still be in flight, so the
     * client stays connected. */
    assert_int_equal(client_session_state(f->s), CLIENT_READY);
    f->now += CLIENT_GAP_RECHECK_MS;
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 1);
    pong(f, f->requests[0]->id, 4);
    client_steps_hang_up(f);
    assert_int_equal(client_session_counts(f->s)->gaps, 1);
}

TEST_WITH(progress_clears_a_suspected_gap, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 3);
    f->now += 30000;
    client_session_turn(f->s, f->now);
    take(f);
    pong(f, f->requests[0]->id, 5);
    client_steps_message(f, 4, "a", 1);
    f->now += CLIENT_GAP_RECHECK_MS;
    client_session_turn(f->s, f->now);
    take(f);
    pong(f, f->requests[f->n_requests - 1]->id, 5);
    assert_int_equal(client_session_state(f->s), CLIENT_READY);
}

TEST_WITH(response_timeout_closes_the_connection, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", NULL), MESH_OK);
    take(f);
    mesh_ms begin = f->now;
    client_steps_wait_for(f, CLIENT_WANT_CLOSE, 20000);
    assert_in_range(f->now, begin + CLIENT_STEP_MS, begin + CLIENT_STEP_MS + 1);
}

TEST_WITH(welcome_timeout_closes_the_connection, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial(f);
    mesh_ms begin = f->now;
    client_steps_wait_for(f, CLIENT_WANT_CLOSE, 20000);
    assert_in_range(f->now, begin + CLIENT_STEP_MS, begin + CLIENT_STEP_MS + 1);
}

TEST_WITH(close_code_decides_between_retry_and_stop, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_session_closed(f->s, 4200, f->now);
    assert_int_equal(client_session_state(f->s), CLIENT_WAITING);
    assert_in_range(client_session_turn(f->s, f->now), f->now, f->now + CLIENT_BACKOFF_BASE_MS);
    client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_BASE_MS);
    dial_and_welcome(f);
    client_session_closed(f->s, 4301, f->now);
    assert_int_equal(client_session_state(f->s), CLIENT_STOPPED);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", NULL), MESH_CLOSED);
    client_session_set_token(f->s, "new");
    dial(f);
    assert_string_equal(f->requests[0]->hello->token, "new");
    welcome(f);
    client_session_closed(f->s, 4004, f->now);
    assert_int_equal(client_session_state(f->s), CLIENT_STOPPED);
    assert_int_equal(client_session_turn(f->s, f->now), MESH_NEVER);
}

TEST_WITH(rejected_token_stops_the_session, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial(f);
    client_steps_error(f, f->requests[0]->id, FAULT_UNAUTHORIZED, CLIENT__RETRY__RETRY_REAUTH, 0);
    client_steps_hang_up(f);
    assert_int_equal(client_session_state(f->s), CLIENT_STOPPED);
    assert_int_equal(client_session_stop_code(f->s), FAULT_UNAUTHORIZED);
}

TEST_WITH(a_ban_refuses_pending_messages_and_edits, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    uint64_t deletion, edit;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", NULL), MESH_OK);
    assert_int_equal(client_session_delete(f->s, "b", 1, false, &deletion), MESH_OK);
    take(f);
    assert_int_equal(client_session_edit(f->s, "c", 1, "y", &edit), MESH_OK);
    client_steps_error(f, 0, FAULT_BANNED, CLIENT__RETRY__RETRY_NO, 0);
    assert_int_equal(f->answered, edit);
    assert_int_equal(f->answer_code, FAULT_BANNED);
    client_steps_hang_up(f);
    assert_int_equal(client_session_stop_code(f->s), FAULT_BANNED);

    client_session_set_token(f->s, "new");
    dial_and_welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, deletion);
}

TEST_WITH(a_new_token_keeps_the_connection, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_session_set_token(f->s, "new");
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->body_case, CLIENT__REQUEST__BODY_REFRESH);
    assert_string_equal(f->requests[0]->refresh->token, "new");
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 0);

    /* The token is replaced while the server's expiry error for the previous token is already in flight. */
    client_session_set_token(f->s, "newer");
    client_steps_error(f, 0, FAULT_TOKEN_EXPIRED, CLIENT__RETRY__RETRY_REAUTH, 0);
    client_steps_hang_up(f);
    dial(f);
    assert_string_equal(f->requests[0]->hello->token, "newer");
}

TEST_WITH(a_stopped_session_stays_closed, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 3);
    client_steps_message(f, 4, "a", 1);
    take(f);
    client_session_stop(f->s, f->now);
    take(f); /* stored entries are acknowledged before closing */
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->body_case, CLIENT__REQUEST__BODY_ACK);
    assert_int_equal(f->requests[0]->ack->inbox_seq, 4);
    client_steps_hang_up(f);
    assert_int_equal(client_session_state(f->s), CLIENT_STOPPED);
    assert_int_equal(client_session_turn(f->s, f->now), MESH_NEVER);
    assert_int_equal(client_session_want(f->s, f->now + CLIENT_BACKOFF_CAP_MS), CLIENT_WANT_NOTHING);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", NULL), MESH_CLOSED);
}

TEST_WITH(resync_error_clears_the_cursor, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 3);
    client_steps_error(f, 0, FAULT_ACK_BEYOND, CLIENT__RETRY__RETRY_RESYNC, 0);
    client_steps_hang_up(f);
    dial(f);
    assert_null(f->requests[0]->hello->cursor);
}

TEST_WITH(malformed_frame_closes_the_connection, client_steps_setup, client_teardown)
{
    static const uint8_t bad[][6] = { { 0xff, 0xff, 0xff, 0xff, 0xff, 0x01 },
                                      { 5, 1, 2, 0, 0, 0 },
                                      { 2, 0x0f, 0x0f, 0, 0, 0 } };
    static const size_t sizes[] = { 6, 3, 3 };
    fixture *f = *state;
    for (size_t i = 0; i < 3; i++) {
        client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_CAP_MS);
        dial_and_welcome(f);
        client_session_input(f->s, (mesh_slice){ bad[i], sizes[i] }, f->arena, f->now);
        client_steps_hang_up(f);
        assert_int_equal(client_session_counts(f->s)->malformed, i + 1);
    }
}

/* When the transport switches to a better connection, the session sends hello on it without notifying the
 * application. */
TEST_WITH(session_continues_on_a_replacement_connection, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 3);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", &id), MESH_OK);
    take(f);
    client_session_opened(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->hello->cursor->inbox_seq, 3);
    welcome(f);
    take(f); /* unanswered requests are resent */
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, id);
}

/* The client receives a second welcome when one of its long polls reaches a different edge, which starts a new
 * session. */
TEST_WITH(second_welcome_resends_pending_requests, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", &id), MESH_OK);
    take(f);
    welcome(f);
    assert_int_equal(client_session_state(f->s), CLIENT_READY);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, id);
}
