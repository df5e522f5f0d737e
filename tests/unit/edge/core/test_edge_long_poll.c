/* Tests long polling sessions: how a poll resumes a session, and how long it waits. */
#include "edge/core/api_request.h"
#include "edge/core/long_poll.h"
#include "edge/session/core_state.h"
#include "tests/fixtures/edge/edge.h"

typedef struct last { /* the client's position after its last poll */
    char session[17];
    uint64_t answer, inbox_seq;
    uint64_t held; /* highest inbox_seq that the client has received but not stored yet, or 0 */
} last;

static void poll(world *w, uint64_t caller, const char *token, const char *frames)
{
    edge_api_request c = { .caller = caller, .name = text("poll"), .token = text(token), .body = text(frames) };
    assert_int_equal(edge_api_request_take(w->core, &c, w->now, w->out), MESH_OK);
}

static void poll_on(world *w, uint64_t caller, const last *has, const char *frames)
{
    char body[512];
    snprintf(body, sizeof body,
             "{\"type\":\"hello\",\"device\":\"tab\",\"attempt\":%llu,\"cursor\":{\"era\":\"" ERA_TEXT
             "\",\"inbox_seq\":%llu},\"last\":{\"session\":\"%s\",\"answer\":%llu,\"inbox_seq\":%llu}}\n%s",
             (unsigned long long)caller, (unsigned long long)has->inbox_seq, has->session,
             (unsigned long long)has->answer, (unsigned long long)has->held, frames);
    poll(w, caller, w->token, body);
}

/* Reads the next response into w->output and its `polled` event into *has. Returns the HTTP status, or 0 if there is no
 * response. */
static unsigned reply(world *w, uint64_t caller, last *has)
{
    edge_reply r;
    if (!edge_api_request_next(w->core, w->now, w->out, &r)) {
        return 0;
    }
    mesh_buf_clear(&w->output);
    mesh_buf_put(&w->output, r.body.data, r.body.size);
    mesh_buf_put(&w->output, "", 1);
    mesh_buf_fini(&r.body);
    assert_int_equal(r.caller, caller);
    unsigned long long answer;
    const char *polled = strstr((char *)w->output.data, "{\"type\":\"polled\"");
    if (has != NULL && polled != NULL) {
        assert_int_equal(
            sscanf(polled, "{\"type\":\"polled\",\"session\":\"%16[^\"]\",\"answer\":%llu}", has->session, &answer), 2);
        has->answer = answer;
    }
    return r.status;
}

static bool output_has(const world *w, const char *part)
{
    return strstr((const char *)w->output.data, part) != NULL;
}

/* Opens a session at inbox entry 10 with a first poll, and reads that poll's response. */
static edge_session_id begin(world *w, last *has)
{
    poll(w, 1, w->token,
         "{\"type\":\"hello\",\"device\":\"tab\",\"attempt\":1,\"cursor\":{\"era\":\"" ERA_TEXT
         "\",\"inbox_seq\":10}}");
    assert_int_equal(reply(w, 1, has), 0);
    attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10 });
    assert_int_equal(reply(w, 1, has), 200);
    assert_true(output_has(w, "\"welcome\"") && output_has(w, "\"live\""));
    has->inbox_seq = 10;
    has->held = 0;
    return strtoull(has->session, NULL, 16);
}

EDGE_TEST(session_continues_across_polls)
{
    world *w = *state;
    last has;
    edge_session_id id = begin(w, &has);
    poll_on(w, 2, &has, "{\"type\":\"ping\",\"id\":5}");
    assert_int_equal(reply(w, 2, &has), 200);
    assert_true(output_has(w, "{\"type\":\"pong\",\"id\":5") && has.answer == 2);
    poll_on(w, 3, &has, "");
    assert_int_equal(reply(w, 3, &has), 0);
    live(w, ROUTER1, &id, 1, 11, "hi");
    assert_int_equal(reply(w, 3, &has), 200);
    assert_true(output_has(w, "\"inbox_seq\":11"));
    edge_turn(w);
    /* The edge does not attach again. It sends no ack until the client reports that it has stored the entry. */
    assert_mesh_idle(w);
    has.inbox_seq = 11;
    poll_on(w, 4, &has, "");
    edge_turn(w);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 11);
}

EDGE_TEST(lost_response_is_resent)
{
    world *w = *state;
    last has;
    edge_session_id id = begin(w, &has);
    last before = has;
    poll_on(w, 2, &has, "");
    live(w, ROUTER1, &id, 1, 11, "hi");
    assert_int_equal(reply(w, 2, &has), 200);
    poll_on(w, 3, &before, "{\"type\":\"ping\",\"id\":6}");
    assert_int_equal(reply(w, 3, &has), 200);
    assert_true(output_has(w, "\"inbox_seq\":11") && !output_has(w, "pong") && has.answer == 2);
    has.inbox_seq = 11;
    poll_on(w, 4, &has, "");
    assert_int_equal(reply(w, 4, &has), 200);
    assert_true(output_has(w, "\"pong\""));
}

EDGE_TEST(different_cursor_starts_a_new_session)
{
    world *w = *state;
    last has;
    begin(w, &has);
    has.inbox_seq = 9;
    poll_on(w, 2, &has, "");
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(ask->attach->fresh && ask->attach->after == 9 && ask->attach->attempt == 2);
}

EDGE_TEST(received_but_unstored_entries_are_not_resent)
{
    world *w = *state;
    last has;
    edge_session_id id = begin(w, &has);
    poll_on(w, 2, &has, "");
    live(w, ROUTER1, &id, 1, 11, "hi");
    assert_int_equal(reply(w, 2, &has), 200);
    has.held = 11;
    poll_on(w, 3, &has, "{\"type\":\"ping\",\"id\":5}");
    assert_int_equal(reply(w, 3, &has), 200);
    assert_true(output_has(w, "\"pong\"") && !output_has(w, "\"welcome\"") && !output_has(w, "\"inbox_seq\":11"));
    edge_turn(w);
    assert_mesh_idle(w); /* entries that the client has not stored are not acknowledged */
    has.held = 12;       /* the client received entry 12 in an earlier session */
    poll_on(w, 4, &has, "{\"type\":\"ping\",\"id\":6}");
    assert_int_equal(reply(w, 4, &has), 200);
    assert_true(output_has(w, "\"pong\"") && !output_has(w, "\"welcome\""));
    has.held = 10;
    poll_on(w, 5, &has, "");
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->after, 10);
}

EDGE_TEST(another_user_cannot_resume_the_session)
{
    world *w = *state;
    last has;
    edge_session_id id = begin(w, &has);
    live(w, ROUTER1, &id, 1, 11, "a secret");
    char *mine = w->token;
    w->token = edge_jwt_create(world_key, "mallory", NULL, NULL, w->now.wall / 1000, 3600);
    poll_on(w, 2, &has, "");
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->user, "default/mallory");
    assert_int_equal(reply(w, 2, NULL), 0);
    free(w->token);
    w->token = (char *)"x";
    poll_on(w, 3, &has, "");
    assert_int_equal(reply(w, 3, NULL), 401);
    assert_false(output_has(w, "secret"));
    w->token = mine;
}

EDGE_TEST(poll_and_idle_session_time_out)
{
    world *w = *state;
    last has;
    begin(w, &has);
    poll_on(w, 2, &has, "");
    advance_clock(w, EDGE_LONG_POLL_WAIT_MS - 1000);
    assert_int_equal(reply(w, 2, &has), 0);
    advance_clock(w, 1500);
    assert_int_equal(reply(w, 2, &has), 200);
    assert_true(has.answer == 2);
    advance_clock(w, EDGE_LONG_POLL_GAP_MS - 1000);
    edge_collect(w);
    assert_int_equal(edge_core_sessions(w->core), 1);
    advance_clock(w, 1500);
    assert_int_equal(reply(w, 0, NULL), 0);
    assert_int_equal(edge_core_sessions(w->core), 0);
    /* The test's router never reports on the session, so the edge has also attached again several times. */
    size_t n = edge_collect(w);
    assert_int_equal(w->sent[n - 1].msg->body_case, MESH__MSG__BODY_DETACH);
}

EDGE_TEST(later_poll_replaces_the_earlier_one)
{
    world *w = *state;
    last has;
    begin(w, &has);
    poll_on(w, 3, &has, "");
    poll_on(w, 2, &has, ""); /* an older poll that was delayed */
    assert_int_equal(reply(w, 2, NULL), 409);
    poll_on(w, 4, &has, "");
    assert_int_equal(reply(w, 3, NULL), 409);
    assert_true(output_has(w, "\"replaced\""));
    assert_int_equal(reply(w, 4, NULL), 0);
    assert_mesh_idle(w);
}

EDGE_TEST(poll_must_begin_with_hello)
{
    world *w = *state;
    static const char *const bad[] = { "", "{\"type\":\"ping\",\"id\":1}", "nonsense" };
    static const char *const names[] = { "hello_first", "hello_first", "malformed" };
    for (uint64_t i = 0; i < 3; i++) {
        poll(w, i + 1, w->token, bad[i]);
        assert_int_equal(reply(w, i + 1, NULL), 400);
        assert_true(output_has(w, names[i]));
    }
    assert_int_equal(edge_core_sessions(w->core), 0);
}

EDGE_TEST(polling_session_ends_when_its_token_expires)
{
    world *w = *state;
    last has;
    begin(w, &has);
    for (uint64_t i = 2; i < 400; i++) { /* 20 s per round; the token expires after an hour */
        poll_on(w, i, &has, "");
        advance_clock(w, 20000);
        edge_collect(w);
        poll_on(w, ++i, &has, "{\"type\":\"ping\",\"id\":1}");
        (void)reply(w, i - 1, NULL);
        unsigned status = reply(w, i, &has);
        if (status != 200) {
            assert_int_equal(status, 401);
            assert_true(output_has(w, "token_expired"));
            return;
        }
    }
    fail_msg("the token never expired");
}

EDGE_TEST(polls_count_against_the_frame_rate_limit)
{
    world *w = *state;
    last has;
    assert_int_equal(mesh_conf_set(w->conf, "edge.rate", "1"), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "edge.burst", "30"), MESH_OK);
    edge_core_set_limits(w->core, w->conf);
    begin(w, &has);
    uint64_t caller = 2, limited = 0;
    unsigned status = 200;
    while (status == 200 && caller < 99) {
        limited = edge_metric(w, "parley_edge_limited_total{node=\"edge1\"}");
        poll_on(w, caller, &has, "{\"type\":\"ping\",\"id\":5}");
        status = reply(w, caller++, &has);
    }
    assert_int_equal(status, 429);
    assert_true(output_has(w, "\"rate_limited\"") && output_has(w, "\"after_ms\":"));
    assert_int_equal(edge_metric(w, "parley_edge_limited_total{node=\"edge1\"}"), limited + 1);
}

/* Each poll may reach a different edge and start a new session there. If such polls returned right after `welcome`, the
 * client would never receive any events. With `hello.patient`, the edge waits for a further event. */
EDGE_TEST(patient_poll_waits_for_events_after_welcome)
{
    world *w = *state;
    last has = { .answer = 0 };
    for (uint64_t caller = 1; caller < 4; caller++) {
        char body[256];
        snprintf(body, sizeof body,
                 "{\"type\":\"hello\",\"device\":\"tab%llu\",\"attempt\":1,\"cursor\":{\"era\":\"" ERA_TEXT
                 "\",\"inbox_seq\":10},\"patient\":true}\n%s",
                 (unsigned long long)caller, caller == 2 ? "{\"type\":\"ping\",\"id\":5}" : "");
        poll(w, caller, w->token, body);
        attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10 });
        if (caller == 1) { /* no events */
            advance_clock(w, EDGE_LONG_POLL_WAIT_MS - 1000);
            assert_int_equal(reply(w, caller, &has), 0);
            advance_clock(w, 1000);
        } else if (caller == 3) {
            assert_int_equal(reply(w, caller, &has), 0);
            edge_session_id id = TAILQ_LAST(&w->core->all, edge_session_list)->id;
            live(w, ROUTER1, &id, 1, 11, "hi");
        }
        assert_int_equal(reply(w, caller, &has), 200);
        assert_true(output_has(w, "\"welcome\"") && output_has(w, "\"live\""));
        assert_true(output_has(w, "\"pong\"") == (caller == 2) && output_has(w, "\"inbox_seq\":11") == (caller == 3));
        edge_turn(w);
        edge_collect(w); /* discard the acks */
    }
}

EDGE_TEST(patient_poll_gets_the_entries_that_wait_for_the_state)
{
    world *w = *state;
    poll(w, 1, w->token,
         "{\"type\":\"hello\",\"device\":\"tab\",\"features\":[\"state\"],\"patient\":true,"
         "\"cursor\":{\"era\":\"" ERA_TEXT "\",\"inbox_seq\":10,\"state_seq\":4}}");
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 10, .state_head = 6, .has_blocks = true });
    Mesh__StatePage page = MESH__STATE_PAGE__INIT;
    page.era = ERA;
    page.head = 6;
    MESH_MSG(msg, STATE_PAGE, state_page, &page);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_READ)->corr, &msg);
    assert_int_equal(reply(w, 1, NULL), 0);
    edge_session_id id = TAILQ_LAST(&w->core->all, edge_session_list)->id;
    live(w, ROUTER1, &id, 1, 11, "hi");
    assert_int_equal(reply(w, 1, NULL), 200);
    assert_true(output_has(w, "\"state_seq\":6") && output_has(w, "\"inbox_seq\":11"));
}

/* Starts a session and queues a message for it. Then polls with a new token, which the store has not checked yet. */
static void poll_with_new_token(world *w, last *has)
{
    edge_session_id id = begin(w, has);
    live(w, ROUTER1, &id, 1, 11, "secret");
    free(w->token);
    w->token = edge_jwt_create(world_key, "alice", NULL, NULL, w->now.wall / 1000 - 5, 3600);
    poll_on(w, 2, has, "{\"type\":\"ping\",\"id\":5}");
    assert_int_equal(reply(w, 2, has), 0);
    edge_turn(w);
}

EDGE_TEST(a_poll_with_a_new_token_is_answered_after_the_store_accepts_it)
{
    world *w = *state;
    last has;
    poll_with_new_token(w, &has);
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 11 });
    assert_int_equal(reply(w, 2, &has), 200);
    assert_true(output_has(w, "secret") && output_has(w, "\"pong\"") && !output_has(w, "welcome"));
}

EDGE_TEST(a_poll_with_a_revoked_token_gets_no_queued_events)
{
    world *w = *state;
    last has;
    poll_with_new_token(w, &has);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->corr, FAULT_UNAUTHORIZED);
    assert_int_equal(reply(w, 2, &has), 401);
    assert_true(output_has(w, "revoked") && !output_has(w, "secret") && !output_has(w, "pong"));
}

EDGE_TEST(a_poll_whose_token_cannot_be_checked_gets_no_queued_events)
{
    world *w = *state;
    last has;
    poll_with_new_token(w, &has);
    advance_clock(w, EDGE_LONG_POLL_WAIT_MS + 1000);
    assert_int_equal(reply(w, 2, &has), 503);
    assert_false(output_has(w, "secret"));
}

EDGE_TEST(held_requests_do_not_run_with_the_token_of_a_later_poll)
{
    world *w = *state;
    last has;
    poll_with_new_token(w, &has);
    uint64_t first = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->session;
    free(w->token);
    w->token = edge_jwt_create(world_key, "alice", NULL, NULL, w->now.wall / 1000 - 4, 3600);
    poll_on(w, 3, &has, "");
    assert_int_not_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->session, first);
}

static void replace(world *w, edge_session_id id)
{
    Mesh__Replaced replaced = MESH__REPLACED__INIT;
    replaced.session = id;
    MESH_MSG(msg, REPLACED, replaced, &replaced);
    feed_mesh(w, ROUTER1, &msg);
    edge_turn(w);
}

/* Poll 3 is waiting at this edge. The older poll 2 then arrives late at another edge, whose attach replaces this edge's
 * session. */
EDGE_TEST(late_poll_at_another_edge_does_not_end_a_newer_one)
{
    world *w = *state;
    last has;
    edge_session_id id = begin(w, &has);
    edge_turn(w);
    edge_collect(w);
    poll_on(w, 3, &has, "");
    replace(w, id);
    assert_int_equal(reply(w, 3, &has), 0);
    const Mesh__Msg *attach = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(attach->attach->attempt == 3 && !attach->attach->fresh);
    fault(w, ROUTER1, attach->corr, FAULT_REPLACED); /* the other edge's session turns out to be newer */
    assert_int_equal(reply(w, 3, &has), 409);
}
