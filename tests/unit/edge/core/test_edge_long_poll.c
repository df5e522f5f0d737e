/* Sessions that are made of polls: which poll goes on with which session, and how long one waits. */
#include "edge/core/api_request.h"
#include "edge/core/long_poll.h"
#include "edge/session/core_state.h"
#include "tests/fixtures/edge/edge.h"

typedef struct last { /* what the client has */
    char session[17];
    uint64_t answer, inbox_seq;
    uint64_t held; /* not stored yet */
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

/* The next answer, as text, is w->heard; its `polled` goes to has. Returns the status, 0: there is none. */
static unsigned reply(world *w, uint64_t caller, last *has)
{
    edge_reply r;
    if (!edge_api_request_next(w->core, w->now, w->out, &r)) {
        return 0;
    }
    mesh_buf_clear(&w->heard);
    mesh_buf_put(&w->heard, r.body.data, r.body.size);
    mesh_buf_put(&w->heard, "", 1);
    mesh_buf_fini(&r.body);
    assert_int_equal(r.caller, caller);
    unsigned long long answer;
    const char *polled = strstr((char *)w->heard.data, "{\"type\":\"polled\"");
    if (has != NULL && polled != NULL) {
        assert_int_equal(
            sscanf(polled, "{\"type\":\"polled\",\"session\":\"%16[^\"]\",\"answer\":%llu}", has->session, &answer), 2);
        has->answer = answer;
    }
    return r.status;
}

static bool heard(const world *w, const char *part)
{
    return strstr((const char *)w->heard.data, part) != NULL;
}

/* A session with entry 10 forwarded; caller 1 has got the answer. */
static edge_session_id begin(world *w, last *has)
{
    poll(w, 1, w->token,
         "{\"type\":\"hello\",\"device\":\"tab\",\"attempt\":1,\"cursor\":{\"era\":\"" ERA_TEXT
         "\",\"inbox_seq\":10}}");
    assert_int_equal(reply(w, 1, has), 0);
    attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10 });
    assert_int_equal(reply(w, 1, has), 200);
    assert_true(heard(w, "\"welcome\"") && heard(w, "\"live\""));
    has->inbox_seq = 10;
    has->held = 0;
    return strtoull(has->session, NULL, 16);
}

EDGE_TEST(a_session_goes_on_from_answer_to_answer)
{
    world *w = *state;
    last has;
    edge_session_id id = begin(w, &has);
    poll_on(w, 2, &has, "{\"type\":\"ping\",\"id\":5}");
    assert_int_equal(reply(w, 2, &has), 200);
    assert_true(heard(w, "{\"type\":\"pong\",\"id\":5") && has.answer == 2);
    poll_on(w, 3, &has, "");
    assert_int_equal(reply(w, 3, &has), 0);
    live(w, ROUTER1, &id, 1, 11, "hi");
    assert_int_equal(reply(w, 3, &has), 200);
    assert_true(heard(w, "\"inbox_seq\":11"));
    edge_turn(w);
    quiet(w); /* neither attach nor ack: nothing of it was stored yet */
    has.inbox_seq = 11;
    poll_on(w, 4, &has, "");
    edge_turn(w);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 11);
}

EDGE_TEST(a_lost_answer_is_given_again)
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
    assert_true(heard(w, "\"inbox_seq\":11") && !heard(w, "pong") && has.answer == 2);
    has.inbox_seq = 11;
    poll_on(w, 4, &has, "");
    assert_int_equal(reply(w, 4, &has), 200);
    assert_true(heard(w, "\"pong\""));
}

EDGE_TEST(another_cursor_begins_anew)
{
    world *w = *state;
    last has;
    begin(w, &has);
    has.inbox_seq = 9;
    poll_on(w, 2, &has, "");
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(ask->attach->fresh && ask->attach->after == 9 && ask->attach->attempt == 2);
}

EDGE_TEST(entries_that_wait_for_their_listener_do_not_come_again)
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
    assert_true(heard(w, "\"pong\"") && !heard(w, "\"welcome\"") && !heard(w, "\"inbox_seq\":11"));
    edge_turn(w);
    quiet(w);      /* they are not acknowledged either */
    has.held = 12; /* from an earlier session: it has these, too */
    poll_on(w, 4, &has, "{\"type\":\"ping\",\"id\":6}");
    assert_int_equal(reply(w, 4, &has), 200);
    assert_true(heard(w, "\"pong\"") && !heard(w, "\"welcome\""));
    has.held = 10;
    poll_on(w, 5, &has, "");
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->after, 10);
}

EDGE_TEST(nobody_gets_anothers_answers)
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
    assert_false(heard(w, "secret"));
    w->token = mine;
}

EDGE_TEST(a_wait_has_an_end_and_so_has_a_pause)
{
    world *w = *state;
    last has;
    begin(w, &has);
    poll_on(w, 2, &has, "");
    later(w, EDGE_LONG_POLL_WAIT_MS - 1000);
    assert_int_equal(reply(w, 2, &has), 0);
    later(w, 1500);
    assert_int_equal(reply(w, 2, &has), 200);
    assert_true(has.answer == 2);
    later(w, EDGE_LONG_POLL_GAP_MS - 1000);
    edge_collect(w);
    assert_int_equal(edge_core_sessions(w->core), 1);
    later(w, 1500);
    assert_int_equal(reply(w, 0, NULL), 0);
    assert_int_equal(edge_core_sessions(w->core), 0);
    size_t n = edge_collect(w); /* attaches, too: the test's router sends no heads */
    assert_int_equal(w->sent[n - 1].msg->body_case, MESH__MSG__BODY_DETACH);
}

EDGE_TEST(the_later_poll_counts)
{
    world *w = *state;
    last has;
    begin(w, &has);
    poll_on(w, 3, &has, "");
    poll_on(w, 2, &has, ""); /* was on its way for longer */
    assert_int_equal(reply(w, 2, NULL), 409);
    poll_on(w, 4, &has, "");
    assert_int_equal(reply(w, 3, NULL), 409);
    assert_true(heard(w, "\"replaced\""));
    assert_int_equal(reply(w, 4, NULL), 0);
    quiet(w);
}

EDGE_TEST(a_poll_begins_with_hello)
{
    world *w = *state;
    static const char *const bad[] = { "", "{\"type\":\"ping\",\"id\":1}", "nonsense" };
    static const char *const names[] = { "hello_first", "hello_first", "malformed" };
    for (uint64_t i = 0; i < 3; i++) {
        poll(w, i + 1, w->token, bad[i]);
        assert_int_equal(reply(w, i + 1, NULL), 400);
        assert_true(heard(w, names[i]));
    }
    assert_int_equal(edge_core_sessions(w->core), 0);
}

EDGE_TEST(a_token_is_good_as_long_as_it_lasts)
{
    world *w = *state;
    last has;
    begin(w, &has);
    for (uint64_t i = 2; i < 400; i++) { /* 20 s each: the token ends after an hour */
        poll_on(w, i, &has, "");
        later(w, 20000);
        edge_collect(w);
        poll_on(w, ++i, &has, "{\"type\":\"ping\",\"id\":1}");
        (void)reply(w, i - 1, NULL);
        unsigned status = reply(w, i, &has);
        if (status != 200) {
            assert_int_equal(status, 401);
            assert_true(heard(w, "token_expired"));
            return;
        }
    }
    fail_msg("the token never ended");
}

EDGE_TEST(polls_have_the_rate_of_frames)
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
    assert_true(heard(w, "\"rate_limited\"") && heard(w, "\"after_ms\":"));
    assert_int_equal(edge_metric(w, "parley_edge_limited_total{node=\"edge1\"}"), limited + 1);
}

/* Each poll goes to another edge. Told at once that a session begins, the client would never hear of more. */
EDGE_TEST(who_knows_that_sessions_begin_is_told_more_than_that)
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
        if (caller == 1) { /* there is no news */
            later(w, EDGE_LONG_POLL_WAIT_MS - 1000);
            assert_int_equal(reply(w, caller, &has), 0);
            later(w, 1000);
        } else if (caller == 3) {
            assert_int_equal(reply(w, caller, &has), 0);
            edge_session_id id = TAILQ_LAST(&w->core->all, edge_session_list)->id;
            live(w, ROUTER1, &id, 1, 11, "hi");
        }
        assert_int_equal(reply(w, caller, &has), 200);
        assert_true(heard(w, "\"welcome\"") && heard(w, "\"live\""));
        assert_true(heard(w, "\"pong\"") == (caller == 2) && heard(w, "\"inbox_seq\":11") == (caller == 3));
        edge_turn(w);
        edge_collect(w); /* acks */
    }
}

/* Continues a session that has an undelivered message, with a token that the store has not seen. */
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
    assert_true(heard(w, "secret") && heard(w, "\"pong\"") && !heard(w, "welcome"));
}

EDGE_TEST(a_poll_with_a_revoked_token_gets_no_queued_events)
{
    world *w = *state;
    last has;
    poll_with_new_token(w, &has);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->corr, FAULT_UNAUTHORIZED);
    assert_int_equal(reply(w, 2, &has), 401);
    assert_true(heard(w, "revoked") && !heard(w, "secret") && !heard(w, "pong"));
}

EDGE_TEST(a_poll_whose_token_cannot_be_checked_gets_no_queued_events)
{
    world *w = *state;
    last has;
    poll_with_new_token(w, &has);
    later(w, EDGE_LONG_POLL_WAIT_MS + 1000);
    assert_int_equal(reply(w, 2, &has), 503);
    assert_false(heard(w, "secret"));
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
