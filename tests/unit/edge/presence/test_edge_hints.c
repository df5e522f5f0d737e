/* Tests focus and typing indicators at the edge: messages to routers, and hints to clients. */
#include "edge/presence/focus.h"
#include "edge/presence/hints.h"
#include "edge/session/hint_source.h"
#include "tests/fixtures/edge/edge.h"

#define BOOT 101 /* boot ID of router1 */

typedef struct frame_of {
    uint64_t boot, number, first, epoch;
} frame_of;

/* Plays the router and tells the sessions `to` that `user` is typing in the chat. If `user` is NULL, no one is
 * typing. */
static void hint(world *w, mesh_peer from, frame_of as, const uint64_t *to, size_t n, const char *user,
                 uint64_t session)
{
    char *users[] = { (char *)(uintptr_t)user };
    Mesh__TypingNow typing = MESH__TYPING_NOW__INIT;
    Mesh__TypingNow *list[] = { &typing };
    typing.chat = (char *)"default/room";
    typing.users = users;
    typing.sessions = &session;
    typing.n_users = typing.n_sessions = user != NULL;
    typing.to = (uint64_t *)(uintptr_t)to;
    typing.n_to = n;
    Mesh__Hints hints = MESH__HINTS__INIT;
    hints.boot = as.boot;
    hints.number = as.number;
    hints.first = as.first;
    hints.epoch = as.epoch;
    hints.typing = list;
    hints.n_typing = n > 0;
    MESH_MSG(msg, HINTS, hints, &hints);
    feed_mesh(w, from, &msg);
    edge_turn(w);
}

/* Collects the core's output and counts the Focus messages to this router. */
static size_t focuses_to(world *w, mesh_peer router)
{
    size_t n = 0;
    for (size_t i = edge_collect(w); i-- > 0;) {
        n += w->sent[i].to == router && w->sent[i].msg->body_case == MESH__MSG__BODY_FOCUS;
    }
    return n;
}

static edge_session_id login_and_focus(world *w)
{
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"focus\",\"id\":5,\"chat\":\"room\"}");
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":5}\n");
    edge_turn(w);
    const Mesh__Focus *focus = edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS)->focus;
    assert_string_equal(focus->chat, "default/room");
    assert_string_equal(focus->user, "default/alice");
    assert_int_equal(focus->session, id);
    assert_false(focus->off);
    return id;
}

EDGE_TEST(typing_goes_to_the_router_and_back)
{
    world *w = *state;
    edge_session_id id = login_and_focus(w);
    send_json(w, id, "{\"type\":\"typing\",\"chat\":\"room\"}"); /* a request without an ID gets no response */
    assert_string_equal(read_output(w, id), "");
    edge_turn(w);
    const Mesh__Typing *typing = edge_only(w, ROUTER1, MESH__MSG__BODY_TYPING)->typing;
    assert_int_equal(typing->session, id);
    assert_false(typing->off);
    frame_of frame = { BOOT, 1, 1, w->epoch };
    hint(w, ROUTER1, frame, &id, 1, "default/bob", 77);
    assert_string_equal(read_output(w, id), "{\"type\":\"typing\",\"chat\":\"room\",\"users\":[\"bob\"]}\n");
    frame.number++;
    hint(w, ROUTER1, frame, &id, 1, "default/alice", 78); /* alice is typing on another device */
    assert_string_equal(read_output(w, id), "{\"type\":\"typing\",\"chat\":\"room\",\"users\":[\"alice\"]}\n");
    frame.number++;
    hint(w, ROUTER1, frame, &id, 1, "default/alice", id); /* a session does not see its own typing */
    assert_string_equal(read_output(w, id), "{\"type\":\"typing\",\"chat\":\"room\"}\n");
    frame.number++;
    hint(w, ROUTER1, frame, &id, 1, NULL, 0);
    assert_string_equal(read_output(w, id), ""); /* an unchanged state is not resent */
    assert_mesh_idle(w);
}

EDGE_TEST(invalid_focus_and_typing_requests_are_rejected)
{
    world *w = *state;
    edge_session_id id = login(w);
    static const char *const bad[] = {
        "{\"type\":\"focus\",\"id\":9,\"chat\":\"\"}", "{\"type\":\"focus\",\"id\":9,\"chat\":\"acme/room\"}",
        "{\"type\":\"typing\",\"id\":9,\"chat\":\"no room\"}",
        "{\"type\":\"typing\",\"id\":9,\"chat\":\"room\"}", /* not focused */
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        send_json(w, id, "%s", bad[i]);
        assert_error(w, id, 9, FAULT_INVALID);
    }
    edge_turn(w);
    assert_mesh_idle(w);
}

EDGE_TEST(at_most_8_chats_are_focused)
{
    world *w = *state;
    edge_session_id id = login(w);
    for (int i = 0; i <= EDGE_FOCUS_MAX; i++) {
        send_json(w, id, "{\"type\":\"focus\",\"chat\":\"room%d\"}", i);
        edge_turn(w);
    }
    assert_int_equal(edge_collect(w), EDGE_FOCUS_MAX + 2);
    assert_string_equal(w->sent[EDGE_FOCUS_MAX].msg->focus->chat, "default/room0");
    assert_true(w->sent[EDGE_FOCUS_MAX].msg->focus->off); /* the oldest focus is removed */
    edge_core_closed(w->core, id, w->now, w->out);
    edge_turn(w);
    assert_int_equal(edge_collect(w), 1 + EDGE_FOCUS_MAX); /* a detach, and an unfocus for each chat */
}

EDGE_TEST(missed_frame_causes_a_refocus)
{
    world *w = *state;
    edge_session_id id = login_and_focus(w);
    frame_of frame = { BOOT, 5, 5, w->epoch };
    hint(w, ROUTER1, frame, &id, 1, "default/bob", 77);
    advance_clock(w, EDGE_HINTS_RESUBSCRIBE_MS);
    assert_mesh_idle(w); /* frame 5 is the first that the edge receives, so it is not a gap */
    frame.number = 7;
    hint(w, ROUTER1, frame, NULL, 0, NULL, 0);
    edge_turn(w);
    edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS);
    assert_int_equal(edge_metric(w, "parley_edge_hints_missed_total"), 1);
    frame.number = 9;
    /* Frame 8 is lost too. The edge has just renewed its subscription to the open chat, so it waits
     * EDGE_HINTS_RESUBSCRIBE_MS before renewing it again. */
    hint(w, ROUTER1, frame, NULL, 0, NULL, 0);
    advance_clock(w, EDGE_HINTS_RESUBSCRIBE_MS - 1);
    assert_mesh_idle(w);
    advance_clock(w, 1);
    edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS);
    read_output(w, id);
    hint(w, ROUTER1, frame, &id, 1, NULL, 0); /* a duplicate */
    frame.number = 6;
    hint(w, ROUTER1, frame, &id, 1, NULL, 0); /* out of order */
    frame.boot++;
    frame.number = 10;
    hint(w, ROUTER1, frame, &id, 1, NULL, 0); /* from another boot of the router */
    assert_string_equal(read_output(w, id), "");
    assert_int_equal(edge_metric(w, "parley_edge_hints_late_total"), 3);
    frame.boot--;
    frame.epoch++;
    /* The ring has changed, so the router may have lost the subscription to the open chat. */
    hint(w, ROUTER1, frame, NULL, 0, NULL, 0);
    advance_clock(w, EDGE_HINTS_RESUBSCRIBE_MS);
    edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS);
}

EDGE_TEST(router_silence_clears_typing_indicators)
{
    world *w = *state;
    edge_session_id id = login_and_focus(w);
    frame_of frame = { BOOT, 1, 1, w->epoch };
    hint(w, ROUTER1, frame, &id, 1, "default/bob", 77);
    read_output(w, id);
    advance_clock(w, EDGE_HINTS_SILENT_MS - 1);
    assert_string_equal(read_output(w, id), "");
    assert_mesh_idle(w);
    advance_clock(w, 1);
    assert_string_equal(read_output(w, id), "{\"type\":\"typing\",\"chat\":\"room\"}\n");
    edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS);
    advance_clock(w, EDGE_HINTS_SILENT_MS); /* the timeout doubles while the router sends no hints */
    assert_mesh_idle(w);
    advance_clock(w, EDGE_HINTS_SILENT_MS);
    assert_int_equal(focuses_to(w, ROUTER1), 1);
}

EDGE_TEST(focus_is_resent_to_a_new_or_restarted_router)
{
    world *w = *state;
    edge_session_id id = login_and_focus(w);
    frame_of frame = { BOOT, 1, 1, w->epoch };
    hint(w, ROUTER1, frame, &id, 1, "default/bob", 77);
    read_output(w, id);
    edge_core_up(w->core, ROUTER2, 102, w->now, w->out);
    set_ring(w, false, true);
    edge_turn(w);
    assert_int_equal(focuses_to(w, ROUTER2), 1);
    edge_core_down(w->core, ROUTER2, w->now, w->out);
    edge_core_up(w->core, ROUTER2, 103, w->now, w->out); /* restarted */
    edge_turn(w);
    assert_int_equal(focuses_to(w, ROUTER2), 1);
}

EDGE_TEST(refocus_is_paced)
{
    world *w = *state;
    enum { SESSIONS = 60 };
    edge_session_id ids[SESSIONS];
    for (int i = 0; i < SESSIONS; i++) {
        char device[16];
        snprintf(device, sizeof device, "d%d", i);
        ids[i] = login_at(w, EDGE_JSON, device, 1);
        for (int j = 0; j < EDGE_FOCUS_MAX; j++) {
            send_json(w, ids[i], "{\"type\":\"focus\",\"chat\":\"room%d\"}", j);
        }
        read_output(w, ids[i]);
        w->now.mono += 1000;
        edge_turn(w);
        edge_collect(w);
    }
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    edge_turn(w);
    edge_core_up(w->core, ROUTER1, 200, w->now, w->out);
    size_t told = 0;
    for (int i = 0; i < 100 && told < (size_t)SESSIONS * EDGE_FOCUS_MAX; i++) {
        edge_turn(w);
        size_t now = focuses_to(w, ROUTER1);
        assert_true(now <= EDGE_FOCUS_PER_TICK);
        told += now;
        w->now.mono += EDGE_FOCUS_TICK_MS;
    }
    assert_int_equal(told, SESSIONS * EDGE_FOCUS_MAX);
}

EDGE_TEST(slow_reader_gets_no_hints)
{
    world *w = *state;
    edge_session_id id = login_and_focus(w);
    char *body = mesh_alloc(EDGE_HINTS_QUEUE_MAX + 2);
    memset(body, 'x', EDGE_HINTS_QUEUE_MAX + 1);
    live(w, ROUTER1, &id, 1, 11, body); /* the client does not read this, so its send queue stays full */
    free(body);
    frame_of frame = { BOOT, 1, 1, w->epoch };
    hint(w, ROUTER1, frame, &id, 1, "default/bob", 77);
    assert_null(strstr(read_output(w, id), "typing"));
    assert_int_equal(edge_metric(w, "parley_edge_hints_dropped_total"), 1);
}

EDGE_TEST(hints_to_many_clients_are_sent_in_batches)
{
    world *w = *state;
    enum { SESSIONS = EDGE_PACER + 5 };
    edge_session_id ids[SESSIONS];
    for (int i = 0; i < SESSIONS; i++) {
        char device[16];
        snprintf(device, sizeof device, "d%d", i);
        ids[i] = login_at(w, EDGE_JSON, device, 1);
        w->now.mono += 250; /* stay below the login rate limit */
        send_json(w, ids[i], "{\"type\":\"focus\",\"chat\":\"room\"}");
        edge_turn(w);
        edge_collect(w);
    }
    hint(w, ROUTER1, (frame_of){ BOOT, 1, 1, w->epoch }, ids, SESSIONS, "default/bob", 77);
    assert_int_equal(edge_metric(w, "parley_edge_hints_total"), EDGE_PACER);
    assert_int_equal(edge_turn(w), w->now.mono + EDGE_PACER_MS);
    w->now.mono += EDGE_PACER_MS;
    assert_true(edge_turn(w) > w->now.mono); /* the edge does not request an immediate turn */
    assert_int_equal(edge_metric(w, "parley_edge_hints_total"), SESSIONS);
    for (int i = 0; i < SESSIONS; i++) {
        assert_string_equal(read_output(w, ids[i]), "{\"type\":\"typing\",\"chat\":\"room\",\"users\":[\"bob\"]}\n");
    }
}

EDGE_TEST(session_without_focus_gets_no_hints)
{
    world *w = *state;
    edge_session_id id = login(w);
    uint64_t to[] = { id, 12345 };
    frame_of frame = { BOOT, 1, 1, w->epoch };
    hint(w, ROUTER1, frame, to, 2, "default/bob", 77);
    assert_string_equal(read_output(w, id), "");
}
