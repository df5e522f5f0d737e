/* Tests the log lines and the histogram of client requests, and their limits. */
#include "edge/session/log_limit.h"
#include "edge/session/request_log.h"
#include "tests/fixtures/capture.h"
#include "tests/fixtures/edge/edge.h"

#define DURATION "parley_edge_request_duration_seconds"

static capture output;
static char logged[60000];

static void start_log(void)
{
    mesh_log_level(MESH_INFO);
    capture_start(&output);
}

static void stop_log(void)
{
    (void)capture_stop(&output, logged, sizeof logged);
    mesh_log_level(MESH_WARN);
}

static unsigned count(const char *part)
{
    unsigned n = 0;
    for (const char *at = strstr(logged, part); at != NULL; at = strstr(at + 1, part)) {
        n++;
    }
    return n;
}

/* Returns the correlation ID of the request to the router. */
static uint64_t send_message(world *w, edge_session_id session, unsigned id)
{
    send_json(w, session, "{\"type\":\"send\",\"id\":%u,\"chat\":\"team\",\"client_msg_id\":\"m%u\",\"body\":\"x\"}",
              id, id);
    return edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->corr;
}

EDGE_TEST(rejections_out_of_order_name_their_own_send)
{
    world *w = *state;
    const edge_session_id id = login(w);
    const uint64_t first = send_message(w, id, 1), second = send_message(w, id, 2);
    start_log();
    fault(w, ROUTER1, second, FAULT_TOO_MANY_CHATS);
    fault(w, ROUTER1, first, FAULT_NOT_LEADER);
    send_json(w, id, "{\"type\":\"history\",\"id\":3}");
    stop_log();
    assert_int_equal(count(" client_msg_id=m2 error=too_many_chats "), 1);
    assert_int_equal(count(" client_msg_id=m1 error=unavailable "), 1);
    assert_int_equal(count("event=send_rejected"), 2);
    assert_int_equal(edge_session_find(w->core, id)->n_timed, 0);
}

EDGE_TEST(input_before_login_is_not_logged_but_an_oversized_frame_after_it_is)
{
    world *w = *state;
    const edge_session_id id = login(w);
    start_log();
    send_json(w, open_socket(w, EDGE_JSON, NULL), "{\"type\":\"send\",\"id\":1}");
    edge_core_refuse(w->core, id, FAULT_TOO_BIG, w->now);
    stop_log();
    assert_int_equal(count("event=send_rejected"), 1);
    assert_int_equal(count(" error=too_big "), 1);
}

EDGE_TEST(repeated_rejections_are_counted_instead_of_logged)
{
    world *w = *state;
    const edge_session_id id = login(w);
    start_log();
    for (unsigned i = 1; i <= 5; i++) {
        fault(w, ROUTER1, send_message(w, id, i), FAULT_DENIED);
    }
    advance_clock(w, EDGE_LOG_LIMIT_USER_MS);
    stop_log();
    assert_int_equal(count("event=send_rejected"), 1);
    assert_int_equal(count("event=request_log_limited user=default/alice kind=denied omitted=4\n"), 1);
}

TEST(lines_are_limited_per_user_and_per_second)
{
    edge_log_limit *limit = edge_log_limit_new(NULL);
    unsigned allowed = 0;
    start_log();
    for (unsigned i = 0; i < EDGE_LOG_LIMIT_PER_SECOND + 7; i++) {
        char user[32];
        (void)snprintf(user, sizeof user, "default/u%u", i);
        allowed += edge_log_limit_take(limit, user, "busy", i);
    }
    const bool other_kind = edge_log_limit_take(limit, "default/u0", "denied", 1000);
    const bool early = edge_log_limit_take(limit, "default/u0", "busy", EDGE_LOG_LIMIT_USER_MS - 1);
    const bool later = edge_log_limit_take(limit, "default/u0", "busy", EDGE_LOG_LIMIT_USER_MS);
    edge_log_limit_destroy(&limit);
    stop_log();
    assert_int_equal(allowed, EDGE_LOG_LIMIT_PER_SECOND);
    assert_true(other_kind);
    assert_false(early);
    assert_true(later);
    assert_int_equal(count("event=request_log_limited omitted=7\n"), 1);
}

EDGE_TEST(histogram_has_timeouts_but_neither_pings_nor_fast_temporary_errors)
{
    world *w = *state;
    const edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"ping\",\"id\":1}");
    fault(w, ROUTER1, send_message(w, id, 2), FAULT_BUSY);
    assert_int_equal(edge_metric(w, DURATION "_count"), 0);
    assert_int_equal(edge_metric(w, "parley_edge_rejected_total{node=\"edge1\",reason=\"busy\"}"), 1);
    (void)send_message(w, id, 3);
    start_log();
    advance_clock(w, 5000);
    stop_log();
    assert_int_equal(count(" client_msg_id=m3 type=send result=unavailable ms=5000 moderation_ms=0 cluster_ms=5000 "),
                     1);
    assert_int_equal(edge_metric(w, DURATION "_bucket{node=\"edge1\",le=\"2\"}"), 0);
    assert_int_equal(edge_metric(w, DURATION "_bucket{node=\"edge1\",le=\"5\"}"), 1);
    assert_int_equal(edge_metric(w, DURATION "_sum"), 5);
    assert_int_equal(edge_metric(w, "parley_edge_answer_ms_count"), 0);
}

EDGE_TEST(slow_request_is_logged_when_its_client_gives_up)
{
    world *w = *state;
    const edge_session_id id = login(w);
    (void)send_message(w, id, 1);
    w->now.mono += 1;
    (void)send_message(w, id, 2);
    w->now.mono += EDGE_REQUEST_LOG_SLOW_MS;
    start_log();
    edge_core_closed(w->core, id, w->now, w->out);
    stop_log();
    assert_int_equal(count(" client_msg_id=m1 type=send result=abandoned ms=1001 "), 1);
    assert_int_equal(edge_metric(w, DURATION "_count"), 1);
}

EDGE_TEST(open_requests_of_a_session_are_limited)
{
    world *w = *state;
    edge_session *s = edge_session_find(w->core, login(w));
    for (unsigned id = 0; id <= EDGE_REQUEST_LOG_MAX; id++) {
        edge_request_log_begin_unparsed(s, id, w->now.mono);
    }
    assert_int_equal(s->n_timed, EDGE_REQUEST_LOG_MAX);
}
