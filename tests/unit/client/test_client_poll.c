/* Tests long polling in the client: the content and timing of polls, and recovery from lost ones. */
#include "client/poll.h"
#include "tests/fixtures/client/client_steps.h"

static client_poll *poll;

/* Passes the session's output to the poller. */
static void pass_output(fixture *f)
{
    mesh_buf_clear(&f->taken);
    while (client_session_take(f->s, &f->taken, f->now)) {
    }
    client_poll_enqueue(poll, mesh_buf_slice(&f->taken), f->arena);
}

/* Builds the next poll and stores its frames in f->requests. */
static void next(fixture *f)
{
    mesh_buf body = { 0 };
    assert_true(client_poll_due(poll) <= f->now);
    client_poll_next(poll, client_session_cursor(f->s), f->now, f->arena, &body);
    mesh_slice rest = mesh_buf_slice(&body), frame;
    f->n_requests = 0;
    mesh_arena_reset(f->parsed);
    while (client_frame_next_request(&rest, f->parsed, &frame, &f->requests[f->n_requests]) == MESH_OK) {
        f->n_requests++;
    }
    mesh_buf_fini(&body);
}

static void put(mesh_buf *bytes, const Client__Event *event)
{
    uint8_t head = (uint8_t)mesh_wire_size(event);
    mesh_buf_put(bytes, &head, 1);
    mesh_wire_pack(event, bytes);
}

/* Feeds a poll response that has this session ID and response number. With `pong`, the response also contains a pong
 * event. Returns false if the client treats the response as a duplicate. */
static bool answer_with(fixture *f, bool pong, const char *session, uint64_t number)
{
    Client__Polled polled = CLIENT__POLLED__INIT;
    polled.session = (char *)(uintptr_t)session;
    polled.answer = number;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_POLLED;
    event.polled = &polled;
    Client__Pong nothing = CLIENT__PONG__INIT;
    Client__Event news = CLIENT__EVENT__INIT;
    news.body_case = CLIENT__EVENT__BODY_PONG;
    news.pong = &nothing;
    mesh_buf bytes = { 0 };
    if (pong) {
        put(&bytes, &news);
    }
    put(&bytes, &event);
    bool fresh = client_poll_answered(poll, mesh_buf_slice(&bytes), f->arena, f->now);
    mesh_buf_fini(&bytes);
    return fresh;
}

static bool answer(fixture *f, const char *session, uint64_t number)
{
    return answer_with(f, false, session, number);
}

/* Completes the first poll, which carries the hello. */
static void begin(fixture *f)
{
    client_session_connecting(f->s, f->now);
    client_session_opened(f->s, f->now);
    pass_output(f);
    next(f);
    welcome(f);
    assert_true(answer(f, "s", 1));
}

static int setup(void **state)
{
    poll = client_poll_new();
    return client_steps_setup(state);
}

static int teardown(void **state)
{
    client_poll_destroy(&poll);
    return client_teardown(state);
}

TEST_WITH(each_poll_has_a_hello_with_the_cursor_and_last_response, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    assert_int_equal(f->n_requests, 1);
    assert_null(f->requests[0]->hello->cursor);
    assert_null(f->requests[0]->hello->last);
    client_steps_resync(f, ERA, 3);
    client_steps_message(f, 4, "a", 1);
    f->now += CLIENT_ACK_MS;
    /* This queues an ack. The poll omits the ack, because the cursor in its hello has the same effect. */
    client_session_turn(f->s, f->now);
    pass_output(f);
    next(f);
    assert_int_equal(f->n_requests, 1);
    const Client__Hello *hello = f->requests[0]->hello;
    assert_int_equal(hello->cursor->era, ERA);
    assert_int_equal(hello->cursor->inbox_seq, 4);
    assert_string_equal(hello->last->session, "s");
    assert_int_equal(hello->last->answer, 1);
}

TEST_WITH(poll_with_requests_is_not_interrupted, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "one", NULL), MESH_OK);
    pass_output(f);
    next(f);
    assert_int_equal(f->n_requests, 2);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "two", NULL), MESH_OK);
    pass_output(f);
    assert_int_equal(client_poll_due(poll), MESH_NEVER);
    assert_true(answer(f, "s", 2));
    next(f);
    assert_int_equal(f->n_requests, 2);
    assert_string_equal(f->requests[1]->send->body, "two");
}

TEST_WITH(idle_poll_is_interrupted_by_a_request, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    next(f);
    assert_int_equal(client_poll_due(poll), MESH_NEVER);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "one", NULL), MESH_OK);
    pass_output(f);
    assert_int_equal(client_poll_due(poll), f->now + CLIENT_POLL_ARRIVED_MS);
    f->now += CLIENT_POLL_ARRIVED_MS;
    next(f);
    assert_string_equal(f->requests[1]->send->body, "one");
}

TEST_WITH(ping_does_not_interrupt_a_poll, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    next(f);
    f->now += CLIENT_POLL_LIMIT_MS - 1;
    client_session_turn(f->s, f->now);
    pass_output(f);
    assert_true(client_poll_was_pinged(poll));
    assert_int_equal(client_poll_due(poll), MESH_NEVER);
    client_session_alive(f->s, f->now);
    f->now += CLIENT_STEP_MS;
    client_session_turn(f->s, f->now);
    assert_int_equal(client_session_state(f->s), CLIENT_READY);
    assert_true(client_poll_limit(poll) <= f->now); /* the session is alive, but the poll has timed out */
}

TEST_WITH(lost_poll_is_retried_once, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "one", NULL), MESH_OK);
    pass_output(f);
    next(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "two", NULL), MESH_OK);
    pass_output(f);
    assert_true(client_poll_lost(poll, f->now));
    f->now += CLIENT_POLL_RETRY_MS;
    next(f);
    assert_int_equal(f->n_requests, 3);
    assert_string_equal(f->requests[1]->send->body, "one");
    assert_string_equal(f->requests[2]->send->body, "two");
    assert_int_equal(f->requests[0]->hello->last->answer, 1);
    assert_false(client_poll_lost(poll, f->now));
}

TEST_WITH(duplicate_response_is_ignored, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    next(f);
    assert_false(answer(f, "s", 1));
    next(f);
    assert_true(answer(f, "s", 2));
}

/* The edge normally answers a poll that starts a new session immediately, with only a welcome. With the `patient` flag,
 * it waits for more events. The client sets the flag whenever the previous response started a new session. */
TEST_WITH(polls_across_edges_stay_frequent_while_events_arrive, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    char session[] = "s";
    for (uint64_t i = 2; i < 5; i++) {
        f->now = client_poll_due(poll);
        next(f);
        /* Only the first poll of this loop has the `patient` flag, because only that poll follows a response that
         * started a session. */
        assert_int_equal(f->requests[0]->hello->patient, i == 2);
        assert_true(answer_with(f, true, session, i));
    }
    for (int i = 0; i < 20; i++) {
        session[0] = (char)(i % 2 == 0 ? 'a' : 'b');
        f->now = client_poll_due(poll);
        next(f);
        assert_int_equal(f->requests[0]->hello->patient, i > 0);
        assert_true(answer_with(f, true, session, 1));
    }
    assert_int_equal(client_poll_due(poll), f->now + CLIENT_POLL_NEW_SESSION_MS);
}

TEST_WITH(idle_polls_across_edges_back_off, setup, teardown)
{
    fixture *f = *state;
    begin(f);
    char session[] = "a";
    for (int i = 0; i < 20; i++, session[0]++) {
        f->now = client_poll_due(poll);
        next(f);
        assert_true(answer(f, session, 1));
    }
    assert_int_equal(client_poll_due(poll), f->now + CLIENT_POLL_PAUSE_MAX_MS);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "one", NULL), MESH_OK);
    pass_output(f); /* a request is not delayed by the backoff */
    assert_in_range(client_poll_due(poll), f->now, f->now + CLIENT_POLL_ARRIVED_MS);
}
