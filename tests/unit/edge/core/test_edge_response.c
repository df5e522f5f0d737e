/* Tests requests in flight at the edge core: timeouts, unexpected responses and tracing in the log. */
#include "edge/limit/load_shed.h"
#include "edge/upstream/pending.h"
#include "tests/fixtures/capture.h"
#include "tests/fixtures/edge/edge.h"

EDGE_TEST(requests_in_flight_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    for (int i = 0; i < EDGE_REQUESTS_MAX; i++) {
        send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    }
    assert_int_equal(edge_collect(w), EDGE_REQUESTS_MAX);
    uint64_t corr = w->sent[0].msg->corr;
    send_json(w, id, "{\"type\":\"chats\",\"id\":2}");
    assert_error(w, id, 2, FAULT_BUSY);
    assert_mesh_idle(w);
    fault(w, ROUTER1, corr, FAULT_NOT_LEADER); /* an internal error, reported as unavailable */
    assert_error(w, id, 1, FAULT_UNAVAILABLE);
    send_json(w, id, "{\"type\":\"chats\",\"id\":3}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
}

EDGE_TEST(added_edges_lower_the_load_shedding_minimum)
{
    enum { EDGES = 128, MINIMUM = EDGE_LOAD_SHED_MIN_TOTAL / EDGES };
    world *w = *state;
    edge_core_destroy(&w->core);
    mesh_conf_allow_growth(w->conf);
    w->core = edge_core_new(
        &(edge_core_conf){ .conf = w->conf, .self = EDGE1, .seed = 7, .keys = edge_jwt_keys_of_text(world_key) },
        w->now);
    edge_core_up(w->core, ROUTER1, 101, w->now, w->out);
    set_ring(w, true, false);
    edge_session_id id = login(w);
    for (unsigned i = 2; i <= EDGES; i++) {
        mesh_node_conf node = { .role = MESH_EDGE };
        (void)snprintf(node.name, sizeof node.name, "edge%u", i);
        assert_int_equal(mesh_conf_add_node(w->conf, &node), MESH_OK);
    }
    edge_core_nodes_added(w->core, w->now, w->out);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    w->now.mono += EDGE_LOAD_SHED_SLOW + 1;
    for (int i = 1; i < MINIMUM / 2 + 1; i++) { /* the session's first list may use a reserved place */
        send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    }
    assert_int_equal(edge_collect(w), MINIMUM / 2 + 1);

    /* The other half is reserved for users who are online. Logins have one place. */
    send_json(w, id, "{\"type\":\"chats\",\"id\":2}");
    assert_error(w, id, 2, FAULT_BUSY);
    send_json(w, open_socket(w, EDGE_JSON, w->token), "{\"type\":\"hello\",\"device\":\"tablet\"}");
    assert_true(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->follow_up);
    for (int i = 0; i < MINIMUM / 2; i++) {
        send_json(w, id, "{\"type\":\"send\",\"id\":3,\"to\":\"bob\",\"client_msg_id\":\"m%d\",\"body\":\"hi\"}", i);
    }
    assert_int_equal(edge_collect(w), MINIMUM / 2);
    send_json(w, id, "{\"type\":\"send\",\"id\":4,\"to\":\"bob\",\"client_msg_id\":\"last\",\"body\":\"hi\"}");
    assert_error(w, id, 4, FAULT_BUSY);
}

/* The router may still complete the attach that has timed out at the edge. */
EDGE_TEST(a_session_whose_attach_retry_was_shed_is_detached)
{
    world *w = *state;
    edge_session_id busy = login(w), late = open_socket(w, EDGE_JSON, w->token);
    send_json(w, late, "{\"type\":\"hello\",\"device\":\"tablet\"}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    for (int i = 0; i < EDGE_LOAD_SHED_MIN / 2 + 1; i++) {
        send_json(w, busy, "{\"type\":\"chats\",\"id\":1}");
    }
    assert_int_equal(edge_collect(w), EDGE_LOAD_SHED_MIN / 2 + 1);
    advance_clock(w, EDGE_ATTACH_MS / 2);
    send_json(w, open_socket(w, EDGE_JSON, w->token), "{\"type\":\"hello\",\"device\":\"watch\"}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH); /* takes the user's reserved place */
    advance_clock(w, EDGE_ATTACH_MS / 2 + 1);
    advance_clock(w, 1);
    assert_mesh_idle(w);
    edge_core_closed(w->core, late, w->now, w->out);
    edge_only(w, ROUTER1, MESH__MSG__BODY_DETACH);
}

EDGE_TEST(response_latency_is_recorded)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    uint64_t corr = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr;
    w->now.mono += 30;
    fault(w, ROUTER1, corr, FAULT_NOT_FOUND);
    assert_int_equal(edge_metric(w, "parley_edge_answer_ms_bucket{node=\"edge1\",le=\"25\"}"), 0);
    assert_int_equal(edge_metric(w, "parley_edge_answer_ms_bucket{node=\"edge1\",le=\"50\"}"), 1);
    assert_int_equal(edge_metric(w, "parley_edge_answer_ms_bucket{node=\"edge1\",le=\"+Inf\"}"), 1);
    assert_int_equal(edge_metric(w, "parley_edge_answer_ms_sum"), 30);
    assert_int_equal(edge_metric(w, "parley_edge_answer_ms_count"), 1);
}

EDGE_TEST(request_times_out_as_unavailable)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    uint64_t corr = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr;
    mesh_ms next = advance_clock(w, 4000);
    assert_true(next <= w->now.mono + 1000);
    assert_string_equal(read_output(w, id), "");
    send_json(w, id, "{\"type\":\"chats\",\"id\":2}");
    edge_collect(w);
    advance_clock(w, 1000);
    assert_error(w, id, 1, FAULT_UNAVAILABLE);
    fault(w, ROUTER1, corr, FAULT_NOT_FOUND); /* a response after the timeout is ignored */
    assert_string_equal(read_output(w, id), "");
    advance_clock(w, 4000);
    assert_error(w, id, 2, FAULT_UNAVAILABLE);
    assert_int_equal(edge_metric(w, "parley_edge_requests_waiting"), 0);
}

EDGE_TEST(requests_fail_immediately_when_their_router_goes_down)
{
    world *w = *state;
    edge_session_id id = login(w);
    for (int i = 1; i <= 3; i++) {
        send_json(w, id, "{\"type\":\"chats\",\"id\":%d}", i);
    }
    edge_collect(w);
    edge_core_down(w->core, ROUTER2, w->now, w->out); /* the requests went to ROUTER1, so they are unaffected */
    assert_string_equal(read_output(w, id), "");
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    const char *output = read_output(w, id);
    for (int i = 1; i <= 3; i++) {
        char want[64];
        snprintf(want, sizeof want, "\"id\":%d,\"code\":402", i);
        assert_non_null(strstr(output, want));
    }
    assert_int_equal(edge_metric(w, "parley_edge_requests_lost_total"), 3);
    send_json(w, id, "{\"type\":\"chats\",\"id\":4}"); /* no router is up */
    assert_error(w, id, 4, FAULT_UNAVAILABLE);
    assert_mesh_idle(w);
}

EDGE_TEST(requests_fail_when_their_router_leaves_the_ring)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_core_up(w->core, ROUTER2, 102, w->now, w->out);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    edge_collect(w);
    set_ring(w, true, true);
    assert_string_equal(read_output(w, id), ""); /* router1 is still in the ring */
    set_ring(w, false, true);
    assert_error(w, id, 1, FAULT_UNAVAILABLE);
    send_json(w, id, "{\"type\":\"chats\",\"id\":2}");
    edge_collect(w);
    assert_int_equal(w->sent[0].to, ROUTER2);
}

EDGE_TEST(responses_for_a_closed_session_are_dropped)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    uint64_t corr = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr;
    edge_core_closed(w->core, id, w->now, w->out);
    edge_collect(w);
    fault(w, ROUTER1, corr, FAULT_NOT_FOUND);
    advance_clock(w, 10000);
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    assert_int_equal(edge_metric(w, "parley_edge_late_answers_total"), 1);
    assert_int_equal(edge_metric(w, "parley_edge_requests_waiting"), 0);
    assert_mesh_idle(w);
}

EDGE_TEST(response_of_the_wrong_type_or_sender_is_ignored)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    uint64_t corr = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr;
    done(w, corr);
    assert_string_equal(read_output(w, id), "");
    fault(w, ROUTER2, corr, FAULT_NOT_FOUND); /* from the wrong router */
    assert_string_equal(read_output(w, id), "");
    assert_int_equal(edge_metric(w, "parley_edge_mesh_malformed_total"), 2);
    fault(w, ROUTER1, corr, FAULT_NOT_FOUND);
    assert_error(w, id, 1, FAULT_NOT_FOUND);
}

EDGE_TEST(request_can_be_traced_in_the_log)
{
    world *w = *state;
    static char log[60000];
    char line[256];
    capture c;
    mesh_log_setup("edge1", MESH_DEBUG);
    capture_start(&c);
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
    uint64_t trace = ask->trace;
    fault(w, ROUTER1, ask->corr, FAULT_BUSY);
    edge_core_closed(w->core, id, w->now, w->out);
    (void)capture_stop(&c, log, sizeof log);
    mesh_log_level(MESH_WARN);
    snprintf(line, sizeof line,
             " level=debug node=edge1 event=request trace=%016llx type=chats session=%016llx user=default/alice "
             "key=default/alice to=router1\n",
             (unsigned long long)trace, (unsigned long long)id);
    assert_non_null(strstr(log, line));
    snprintf(line, sizeof line, " event=answer trace=%016llx type=fault fault=busy session=%016llx\n",
             (unsigned long long)trace, (unsigned long long)id);
    assert_non_null(strstr(log, line));
    snprintf(line, sizeof line,
             " level=info node=edge1 event=session_started session=%016llx user=default/alice device=phone",
             (unsigned long long)id);
    assert_non_null(strstr(log, line));
    snprintf(line, sizeof line,
             " level=info node=edge1 event=session_ended session=%016llx user=default/alice device=phone "
             "reason=left ms=0\n",
             (unsigned long long)id);
    assert_non_null(strstr(log, line));
    assert_null(strstr(log, w->token));
}
