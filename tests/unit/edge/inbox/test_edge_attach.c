/* Tests how an edge attaches sessions: retries, reattaching after a ring change or router restart, and idle
 * timeouts. */
#include "tests/fixtures/edge/edge.h"

#include "edge/inbox/acks.h"

EDGE_TEST(attach_is_retried_until_it_succeeds)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\",\"attempt\":9007199254740991}");
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(ask->attach->attempt == 9007199254740991);
    uint64_t first = ask->corr;
    advance_clock(w, 1900);
    assert_mesh_idle(w);
    advance_clock(w, 100); /* no response for 2 s */
    Mesh__Msg *again = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(again->attach->fresh && again->corr != first && again->attach->attempt == 9007199254740991);
    assert_true(again->attach->age_ms == 2000); /* the router uses the age to find a device's newest session */
    uint64_t corr = again->corr;
    static const uint32_t faults[] = { FAULT_NOT_OWNER, FAULT_UNAVAILABLE, FAULT_BUSY, FAULT_NOT_LEADER,
                                       FAULT_DISK_FULL };
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        fault(w, ROUTER1, corr, faults[i]);
        edge_turn(w);
        assert_mesh_idle(w); /* the retry is not sent immediately */
        advance_clock(w, 3100);
        again = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
        assert_true(again->attach->fresh);
        corr = again->corr;
    }
    /* Of these attach errors, only disk_full is reported to the client, because a disk stays full until an operator
     * intervenes. */
    const char *told = read_output(w, id);
    assert_non_null(strstr(told, "\"disk_full\""));
    assert_null(strstr(strstr(told, "\"disk_full\"") + 1, "\"error\""));
    fault(w, ROUTER1, first, FAULT_REPLACED); /* a response to an abandoned attempt is ignored */
    assert_int_equal(edge_metric(w, "parley_edge_late_answers_total"), 1);
    Mesh__Attached a = MESH__ATTACHED__INIT;
    a.session = id;
    a.era = ERA;
    a.resync = true;
    MESH_MSG(msg, ATTACHED, attached, &a);
    msg.corr = corr;
    feed_mesh(w, ROUTER1, &msg);
    assert_non_null(strstr(read_output(w, id), "\"welcome\""));
}

EDGE_TEST(attach_waits_for_a_router)
{
    world *w = *state;
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\"}");
    edge_turn(w);
    assert_mesh_idle(w);
    edge_core_up(w->core, ROUTER1, 103, w->now, w->out);
    assert_true(edge_turn(w) > w->now.mono);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    assert_non_null(strstr(read_output(w, id), "\"welcome\""));
}

EDGE_TEST(a_new_ring_moves_the_session)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_core_up(w->core, ROUTER2, 102, w->now, w->out);
    live(w, ROUTER1, &id, 1, 11, "x");
    send_json(w, id, "{\"type\":\"ack\",\"inbox_seq\":11}");
    advance_clock(w, EDGE_ACK_DELAY_MS);
    assert_true(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq == 11);
    read_output(w, id);
    set_ring(w, false, true);
    edge_turn(w);
    Mesh__Msg *ask = edge_only(w, ROUTER2, MESH__MSG__BODY_ATTACH);
    const Mesh__Attach *attach = ask->attach;
    assert_true(!attach->fresh && attach->has_cursor && attach->era == ERA && attach->after == 11 &&
                attach->acked == 11);
    assert_true(attach->generation == 3 && attach->session == id && attach->attempt == ATTEMPT);
    uint64_t corr = ask->corr;
    live(w, ROUTER1, &id, 1, 12, "stray"); /* an entry from the user's previous router is ignored */
    assert_string_equal(read_output(w, id), "");
    assert_int_equal(edge_metric(w, "parley_edge_strays_total"), 1);
    Mesh__Attached a = MESH__ATTACHED__INIT;
    a.session = id;
    a.era = ERA;
    a.head = 11;
    a.after = 11;
    a.generation = 3;
    MESH_MSG(msg, ATTACHED, attached, &a);
    msg.corr = corr;
    feed_mesh(w, ROUTER1, &msg); /* from the wrong router */
    assert_int_equal(edge_metric(w, "parley_edge_mesh_malformed_total"), 1);
    a.session = id + 1; /* for the wrong session */
    feed_mesh(w, ROUTER2, &msg);
    assert_int_equal(edge_metric(w, "parley_edge_mesh_malformed_total"), 2);
    a.session = id;
    feed_mesh(w, ROUTER2, &msg);
    assert_string_equal(read_output(w, id), ""); /* the client notices nothing */
    edge_turn(w);                                /* the ack is resent, since the previous router may have lost it */
    assert_true(edge_only(w, ROUTER2, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq == 11);
    live(w, ROUTER2, &id, 1, 12, "y");
    char want[256];
    message_text(want, 12, "y");
    assert_string_equal(read_output(w, id), want);
    set_ring(w, false, true); /* router1 leaves the ring, but the user is already on router2 */
    edge_turn(w);
    assert_mesh_idle(w);
}

EDGE_TEST(session_reattaches_after_a_router_restart)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    edge_turn(w);
    assert_mesh_idle(w);
    edge_core_up(w->core, ROUTER1, 104, w->now, w->out);
    edge_turn(w);
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(!ask->attach->fresh && ask->attach->after == 10);
    /* The edge also attaches again if the router comes back with a new boot ID, without an edge_core_down call in
     * between. */
    edge_core_up(w->core, ROUTER1, 105, w->now, w->out);
    edge_turn(w);
    attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10 });
    edge_turn(w);
    edge_collect(w);
    assert_string_equal(read_output(w, id), "");
    live(w, ROUTER1, &id, 1, 11, "x");
    assert_non_null(strstr(read_output(w, id), "\"inbox_seq\":11"));
}

EDGE_TEST(attaches_are_paced)
{
    world *w = *state;
    for (int i = 0; i < 600; i++) {
        char device[16];
        snprintf(device, sizeof device, "d%d", i);
        free(w->token); /* separate users, to avoid the login rate limit */
        w->token = edge_jwt_create(world_key, device, NULL, NULL, w->now.wall / 1000, 3600);
        login_at(w, EDGE_JSON, device, 5);
    }
    edge_core_up(w->core, ROUTER2, 102, w->now, w->out);
    set_ring(w, false, true);
    size_t want[] = { 256, 256, 88, 0 };
    for (size_t i = 0; i < 4; i++) {
        assert_true((edge_turn(w) == w->now.mono) == (i < 2));
        assert_int_equal(edge_collect(w), want[i]);
    }
}

EDGE_TEST(reattach_can_cause_a_resync)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_core_up(w->core, ROUTER1, 104, w->now, w->out);
    edge_turn(w);
    /* the store was restored from a backup, so the inbox head went back */
    attached(w, ROUTER1, (attached_as){ .head = 3, .resync = true });
    assert_string_equal(read_output(w, id), "{\"type\":\"resync\",\"era\":\"" ERA_TEXT "\",\"inbox_seq\":3}\n"
                                            "{\"type\":\"live\",\"inbox_seq\":3,\"era\":\"" ERA_TEXT "\"}\n");
    live(w, ROUTER1, &id, 1, 4, "x");
    assert_non_null(strstr(read_output(w, id), "\"inbox_seq\":4"));
}

EDGE_TEST(replaced_session_is_closed)
{
    world *w = *state;
    edge_session_id id = login(w);
    Mesh__Replaced r = MESH__REPLACED__INIT;
    r.session = id;
    r.code = FAULT_REPLACED;
    MESH_MSG(msg, REPLACED, replaced, &r);
    feed_mesh(w, ROUTER2, &msg); /* not the session's router */
    assert_string_equal(read_output(w, id), "");
    feed_mesh(w, ROUTER1, &msg);
    assert_error(w, id, 0, FAULT_REPLACED);
    assert_int_equal(w->close_code, 4001);
    edge_core_closed(w->core, id, w->now, w->out);

    edge_collect(w);
    id = login(w); /* FAULT_REPLACED can also arrive as the response to an attach. */
    edge_core_up(w->core, ROUTER1, 104, w->now, w->out);
    edge_turn(w);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->corr, FAULT_REPLACED);
    assert_error(w, id, 0, FAULT_REPLACED);
    assert_int_equal(w->close_code, 4001);

    /* If the router drops the session with any code other than FAULT_REPLACED, the edge attaches again. */
    id = login(w);
    r.session = id;
    r.code = FAULT_NOT_OWNER;
    feed_mesh(w, ROUTER1, &msg);
    advance_clock(w, 300);
    assert_false(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->fresh);
    assert_string_equal(read_output(w, id), "");
}

EDGE_TEST(idle_session_is_closed)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_session_id talker = login_at(w, EDGE_JSON, "talker", 10);
    for (int i = 0; i < 75; i++) {
        advance_clock(w, 990);
        heads(w, ROUTER1, id, 10); /* router messages do not count as client activity */
        heads(w, ROUTER1, talker, 10);
        if (i % 20 == 0) {
            edge_core_pong(w->core, talker, w->now);
        }
    }
    read_output(w, id);
    assert_int_equal(w->close_code, 0);
    advance_clock(w, 850);
    assert_closed(w, id, 4101);
    read_output(w, talker);
    assert_int_equal(w->close_code, 0);
    const Mesh__Activity *last = edge_only(w, ROUTER1, MESH__MSG__BODY_ACTIVITY)->activity;
    assert_int_equal(last->state, MESH__ACTIVITY_STATE__ACTIVITY_NONE); /* the user goes offline immediately */
    assert_in_range(last->idle_ms, 75000, 75200);
    edge_core_closed(w->core, id, w->now, w->out);
    Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_DETACH);
    assert_string_equal(msg->detach->user, "default/alice");
    assert_true(msg->detach->session == id);
    live(w, ROUTER1, &id, 1, 11, "x"); /* calls for a closed session are ignored */
    send_json(w, id, "{\"type\":\"ping\"}");
    edge_core_pong(w->core, id, w->now);
    edge_core_wrote(w->core, id, 0, w->now, w->out);
    edge_core_closed(w->core, id, w->now, w->out);
    assert_mesh_idle(w);
}

/* A client that sends only once every two heartbeat intervals, like a hidden browser tab, stays connected. Before an
 * idle session times out, the core asks the I/O layer to check the connection for activity. */
EDGE_TEST(idle_session_is_probed_before_it_is_closed)
{
    world *w = *state;
    edge_session_id id = login(w);
    read_output(w, id);
    for (int minute = 0; minute < 5; minute++) {
        int asked = 0;
        for (int i = 0; i < 600; i++) {
            advance_clock(w, 100);
            heads(w, ROUTER1, id, 10);
            edge_session_id ready;
            while (edge_core_next_ready(w->core, &ready)) {
                asked += edge_core_take_silent(w->core, ready);
                assert_false(edge_core_take_silent(w->core, ready));
                edge_core_wrote(w->core, ready, 0, w->now, w->out);
            }
            assert_true(asked == 0 || i >= 299);
        }
        assert_in_range(asked, 3, 4);
        advance_clock(w, 1000);
        send_json(w, id, "{\"type\":\"ping\"}");
        assert_non_null(strstr(read_output(w, id), "pong"));
    }
    mesh_time earlier = w->now; /* activity with an older timestamp does not move the deadline back */
    earlier.mono -= 50000;
    edge_core_pong(w->core, id, earlier);
    advance_clock(w, 40000);
    read_output(w, id);
    assert_int_equal(w->close_code, 0);
}

EDGE_TEST(turn_returns_the_next_deadline)
{
    world *w = *state;
    assert_true(edge_turn(w) == MESH_NEVER);
    login(w);
    mesh_ms next = edge_turn(w);
    assert_true(next > w->now.mono && next <= w->now.mono + 5000);
    int wakes = 0; /* an idle session causes few wake-ups */
    while (w->now.mono < 1000000 + 55000) {
        w->now.mono = edge_turn(w);
        wakes++;
    }
    assert_true(wakes < 30);
}

EDGE_TEST(all_timers_fire_after_a_long_pause)
{
    world *w = *state;
    edge_session_id ids[200];
    for (size_t i = 0; i < 200; i++) {
        advance_clock(w, 37);
        ids[i] = open_socket(w, EDGE_JSON, NULL);
    }
    w->now.mono += 3600 * 1000;
    edge_turn(w);
    edge_turn(w);
    for (size_t i = 0; i < 200; i++) {
        assert_closed(w, ids[i], 4100);
    }
}
