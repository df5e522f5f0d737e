/* Tests the router's hints (focus and typing indicators): membership checks, recipients and timing. */
#include "mesh/link/hint_socket.h"
#include "router/presence/channel_follow.h"
#include "router/presence/chat_event.h"
#include "router/presence/focus.h"
#include "router/presence/hints.h"
#include "tests/fixtures/router/router_steps.h"

#define CHAT "default/g:x"

static void send_focus(fixture *f, mesh_peer edge, uint64_t session, const char *user, bool off)
{
    Mesh__Focus focus = MESH__FOCUS__INIT;
    focus.user = (char *)user;
    focus.chat = CHAT;
    focus.session = session;
    focus.off = off;
    MESH_MSG(msg, FOCUS, focus, &focus);
    msg.key = CHAT;
    msg.epoch = f->epoch;
    router_feed(f, edge, &msg);
}

static void send_typing(fixture *f, mesh_peer edge, uint64_t session, const char *user, bool off)
{
    Mesh__Typing typing = MESH__TYPING__INIT;
    typing.user = (char *)user;
    typing.chat = CHAT;
    typing.session = session;
    typing.off = off;
    MESH_MSG(msg, TYPING, typing, &typing);
    msg.key = CHAT;
    router_feed(f, edge, &msg);
}

/* Responds to a membership check with the member count. 0 means that the user is not a member. */
static void send_members(fixture *f, uint64_t corr, uint32_t members)
{
    Mesh__MemberList list = MESH__MEMBER_LIST__INIT;
    Mesh__Fault no = MESH__FAULT__INIT;
    list.member_count = members;
    no.code = FAULT_NOT_FOUND;
    MESH_MSG(yes, MEMBER_LIST, member_list, &list);
    MESH_MSG(fault, FAULT, fault, &no);
    Mesh__Msg *msg = members > 0 ? &yes : &fault;
    msg->corr = corr;
    router_feed(f, STORE1, msg);
}

/* Advances the clock and returns the number of membership checks sent. They stay in f->sent. */
static size_t membership_checks(fixture *f, mesh_ms ms)
{
    router_advance(f, ms);
    return count(f, MESH__MSG__BODY_MEMBERS);
}

/* Advances the clock and lets the router send its hints, such as typing indicators, whenever they are due. Returns the
 * number of hint frames sent, which stay in f->sent. */
static size_t hints(fixture *f, mesh_ms ms)
{
    mesh_ms end = f->now.mono + ms;
    for (mesh_ms next; (next = router_core_hints(f->core, f->now, f->out)) <= end;) {
        assert_true(next > f->now.mono);
        f->now.mono = next;
    }
    f->now.mono = end;
    router_collect(f);
    assert_int_equal(count(f, MESH__MSG__BODY_HINTS), f->n_sent);
    return f->n_sent;
}

/* Focuses a member's session on the chat and waits until it receives the current state. */
static void open_chat(fixture *f, mesh_peer edge, uint64_t session, const char *user, uint32_t members)
{
    send_focus(f, edge, session, user, false);
    assert_int_equal(membership_checks(f, 0), 1);
    send_members(f, router_only(f, STORE1, MESH__MSG__BODY_MEMBERS)->corr, members);
    assert_true(hints(f, ROUTER_HINTS_MS) > 0);
}

/* Counts the typing updates for this edge in the collected frames. */
static size_t typing_updates(const fixture *f, mesh_peer edge, const Mesh__TypingNow **last_p)
{
    size_t n = 0;
    for (size_t i = 0; i < f->n_sent; i++) {
        const Mesh__Hints *frame = f->sent[i].msg->hints;
        if (f->sent[i].to == edge && frame->n_typing > 0) {
            n += frame->n_typing;
            *last_p = frame->typing[0];
        }
    }
    return n;
}

static const Mesh__TypingNow *only_typing(fixture *f, mesh_peer edge)
{
    const Mesh__TypingNow *typing = NULL;
    assert_int_equal(typing_updates(f, edge, &typing), 1);
    return typing;
}

TEST_WITH(membership_check_is_cached, steps_setup, router_teardown)
{
    fixture *f = *state;
    send_focus(f, EDGE1, 1, "default/ann", false);
    assert_int_equal(membership_checks(f, 0), 1);
    const Mesh__Msg *ask = router_only(f, STORE1, MESH__MSG__BODY_MEMBERS);
    assert_string_equal(ask->members->user, "default/ann");
    assert_string_equal(ask->members->chat, CHAT);
    assert_int_equal(hints(f, ROUTER_HINTS_MS), 1); /* an empty frame, because ann's membership is not confirmed yet */
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_HINTS)->hints->n_typing, 0);
    uint64_t corr = ask->corr;
    send_members(f, corr, 3);
    for (int i = 0; i < 10; i++) { /* after a lost frame, the edge subscribes to the chat again */
        send_focus(f, EDGE1, 1, "default/ann", false);
        assert_int_equal(membership_checks(f, 0), 0);
        assert_int_equal(hints(f, ROUTER_HINTS_MS), 1);
        assert_int_equal(only_typing(f, EDGE1)->n_users, 0);
    }
    assert_int_equal(membership_checks(f, ROUTER_FOCUS_VALID_MS), 1);
    send_typing(f, EDGE1, 1, "default/ann", false);
    /* The cached membership has expired, but ann still counts as a member while the new check is pending. */
    assert_int_equal(hints(f, 0), 1);
    assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
}

TEST_WITH(focus_of_a_non_member_is_removed, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 3);
    send_focus(f, EDGE2, 2, "default/eve", false);
    send_typing(f, EDGE2, 2, "default/eve", false);
    assert_int_equal(membership_checks(f, 0), 1);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_MEMBERS)->corr;
    assert_int_equal(metric_of(f, "parley_router_focuses"), 2);
    send_members(f, corr, 0);
    assert_int_equal(membership_checks(f, 0), 0);
    assert_int_equal(metric_of(f, "parley_router_focuses"), 1);
    hints(f, ROUTER_HINTS_BEAT_MS);
    for (size_t i = 0; i < f->n_sent; i++) {
        assert_int_equal(f->sent[i].to, EDGE1);
        assert_true(f->sent[i].msg->hints->n_typing == 0 || f->sent[i].msg->hints->typing[0]->n_users == 0);
    }
}

TEST_WITH(each_edge_gets_one_numbered_frame_per_tick, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 3);
    open_chat(f, EDGE2, 2, "default/bob", 3);
    open_chat(f, EDGE2, 3, "default/cyd", 3);
    hints(f, ROUTER_HINTS_BEAT_MS);
    send_typing(f, EDGE1, 1, "default/ann", false);
    assert_int_equal(hints(f, 0), 2); /* sent immediately after an idle period */
    uint64_t last = router_only(f, EDGE2, MESH__MSG__BODY_HINTS)->hints->number;
    for (int i = 0; i < 5; i++) { /* several changes are merged into one update */
        send_typing(f, EDGE1, 1, "default/ann", i % 2 != 0);
        send_typing(f, EDGE2, 3, "default/cyd", false);
    }
    assert_int_equal(hints(f, ROUTER_HINTS_MS - 1), 0);
    assert_int_equal(hints(f, 1), 2);
    const Mesh__Hints *frame = router_only(f, EDGE2, MESH__MSG__BODY_HINTS)->hints;
    assert_int_equal(frame->number, last + 1);
    assert_int_equal(frame->boot, BOOT);
    assert_int_equal(frame->epoch, f->epoch);
    assert_string_equal(frame->edge, "edge2");
    const Mesh__TypingNow *typing = only_typing(f, EDGE2);
    assert_int_equal(typing->n_users, 2);
    assert_int_equal(typing->n_to, 2);
    assert_int_equal(typing->to[0] + typing->to[1], 5);
    assert_int_equal(typing->n_sessions, 2);
    assert_int_equal(only_typing(f, EDGE1)->n_to, 1);
    for (int i = 0; i < 3; i++) { /* a heartbeat every second lets the edge detect lost frames */
        assert_int_equal(hints(f, ROUTER_HINTS_BEAT_MS - 1), 0);
        assert_int_equal(hints(f, 1), 2);
        assert_int_equal(router_only(f, EDGE2, MESH__MSG__BODY_HINTS)->hints->number, last + 2 + (uint64_t)i);
    }
    down(f, EDGE2);
    assert_int_equal(hints(f, ROUTER_HINTS_BEAT_MS), 1); /* EDGE2 has no focused sessions left */
    router_only(f, EDGE1, MESH__MSG__BODY_HINTS);
    up(f, EDGE2);
    open_chat(f, EDGE2, 9, "default/bob", 3);
    for (size_t i = 0; i < f->n_sent; i++) {
        frame = f->sent[i].msg->hints;
        assert_true(f->sent[i].to != EDGE2 || (frame->first > last + 4 && frame->number >= frame->first));
    }
}

TEST_WITH(typing_ends_after_5_s_or_with_the_message, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    send_typing(f, EDGE1, 1, "default/ann", false);
    hints(f, ROUTER_HINTS_MS);
    assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
    hints(f, ROUTER_TYPING_MS - ROUTER_HINTS_MS - 1);
    for (size_t i = 0; i < f->n_sent; i++) {
        assert_int_equal(f->sent[i].msg->hints->n_typing, 0);
    }
    hints(f, ROUTER_HINTS_MS);
    assert_int_equal(only_typing(f, EDGE1)->n_users, 0);

    static const Mesh__Msg__BodyCase kinds[] = { MESH__MSG__BODY_SEND, MESH__MSG__BODY_SEND_MORE,
                                                 MESH__MSG__BODY_SEND_JUDGED };
    for (size_t i = 0; i < 3; i++) {
        send_typing(f, EDGE1, 1, "default/ann", false);
        hints(f, ROUTER_HINTS_MS);
        assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
        Mesh__Send send = MESH__SEND__INIT;
        send.user = "default/ann";
        send.chat = CHAT;
        MESH_MSG(msg, SEND, send, &send);
        msg.body_case = kinds[i];
        msg.key = CHAT;
        msg.corr = 7 + i;
        router_feed(f, EDGE1, &msg);
        hints(f, ROUTER_HINTS_MS);
        assert_int_equal(only_typing(f, EDGE1)->n_users, 0);
    }
}

TEST_WITH(typing_is_hidden_while_a_message_request_is_pending, steps_setup, router_teardown)
{
    fixture *f = *state;
    const Mesh__TypingNow *typing = NULL;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    send_focus(f, EDGE2, 2, "default/bob", false);
    assert_int_equal(membership_checks(f, 0), 1);
    Mesh__MemberList list = MESH__MEMBER_LIST__INIT;
    list.member_count = 2;
    list.silent = true;
    MESH_MSG(answer, MEMBER_LIST, member_list, &list);
    answer.corr = router_only(f, STORE1, MESH__MSG__BODY_MEMBERS)->corr;
    router_feed(f, STORE1, &answer);
    hints(f, ROUTER_HINTS_MS);
    send_typing(f, EDGE2, 2, "default/bob", false);
    /* The router checks again, because bob may have accepted the message request by now. */
    assert_int_equal(membership_checks(f, 0), 1);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_MEMBERS)->corr;
    hints(f, ROUTER_HINTS_MS);
    assert_int_equal(typing_updates(f, EDGE1, &typing), 0);
    send_typing(f, EDGE1, 1, "default/ann", false);
    hints(f, ROUTER_HINTS_MS);
    /* Until bob accepts the chat, typing is hidden in both directions, so he does not see ann typing. */
    assert_int_equal(typing_updates(f, EDGE2, &typing), 0);
    send_typing(f, EDGE1, 1, "default/ann", true);
    send_members(f, corr, 2);
    send_typing(f, EDGE2, 2, "default/bob", false);
    hints(f, ROUTER_HINTS_MS);
    assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
}

TEST_WITH(large_groups_have_typing_indicators, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 1000);
    send_typing(f, EDGE1, 1, "default/ann", false);
    hints(f, ROUTER_HINTS_MS);
    assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
}

TEST_WITH(at_most_20_typing_users_are_listed, steps_setup, router_teardown)
{
    fixture *f = *state;
    for (uint64_t i = 1; i <= ROUTER_TYPING_SHOWN + 5; i++) {
        char user[32];
        snprintf(user, sizeof user, "default/u%d", (int)i);
        open_chat(f, EDGE1, i, user, 100);
    }
    for (uint64_t i = 1; i <= ROUTER_TYPING_SHOWN + 5; i++) {
        char user[32];
        snprintf(user, sizeof user, "default/u%d", (int)i);
        send_typing(f, EDGE1, i, user, false);
    }
    hints(f, ROUTER_HINTS_MS);
    assert_int_equal(only_typing(f, EDGE1)->n_users, ROUTER_TYPING_SHOWN);
}

static void send_edit(fixture *f, Mesh__EditOp op, uint64_t corr)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    char *members[] = { "default/bob" };
    edit.user = "default/ann";
    edit.chat = CHAT;
    edit.op = op;
    edit.members = members;
    edit.n_members = 1;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    msg.key = CHAT;
    msg.corr = corr;
    router_feed(f, EDGE1, &msg);
}

TEST_WITH(banning_a_member_stops_their_hints_immediately, steps_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__BanSet set = MESH__BAN_SET__INIT;
    Mesh__Ban ban = MESH__BAN__INIT;
    const Mesh__TypingNow *nothing;
    MESH_MSG(msg, BAN_SET, ban_set, &set);
    open_chat(f, EDGE1, 1, "default/ann", 2);
    open_chat(f, EDGE2, 2, "default/bob", 2);
    ban.user = "default/bob";
    set.user = "default/ann";
    set.chat = msg.key = CHAT;
    set.ban = &ban;
    msg.corr = 8;
    router_feed(f, EDGE1, &msg);
    send_typing(f, EDGE1, 1, "default/ann", false);
    hints(f, ROUTER_HINTS_BEAT_MS);
    assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
    assert_int_equal(typing_updates(f, EDGE2, &nothing), 0);
}

TEST_WITH(removing_a_member_stops_their_hints_immediately, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    open_chat(f, EDGE2, 2, "default/bob", 2);
    send_edit(f, MESH__EDIT_OP__EDIT_REMOVE, 8);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_CHAT_EDIT)->corr;
    send_typing(f, EDGE1, 1, "default/ann", false);
    hints(f, ROUTER_HINTS_BEAT_MS);
    const Mesh__TypingNow *nothing;
    assert_int_equal(only_typing(f, EDGE1)->n_users, 1);
    assert_int_equal(typing_updates(f, EDGE2, &nothing), 0);
    /* The router does not check the membership again yet, because the store has not applied the removal. */
    assert_int_equal(membership_checks(f, 0), 0);
    Mesh__Sent sent = MESH__SENT__INIT;
    MESH_MSG(msg, SENT, sent, &sent);
    msg.corr = corr;
    router_feed(f, STORE1, &msg);
    assert_int_equal(membership_checks(f, 0), 2);
    uint64_t corrs[2] = { 0 };
    for (size_t i = 0; i < f->n_sent; i++) {
        const Mesh__Msg *ask = f->sent[i].msg;
        if (ask->body_case == MESH__MSG__BODY_MEMBERS) {
            corrs[strcmp(ask->members->user, "default/bob") == 0] = ask->corr;
        }
    }
    send_members(f, corrs[0], 1);
    send_members(f, corrs[1], 0);
    hints(f, ROUTER_HINTS_BEAT_MS);
    assert_true(f->n_sent > 0);
    for (size_t i = 0; i < f->n_sent; i++) {
        assert_int_equal(f->sent[i].to, EDGE1);
    }
}

TEST_WITH(membership_checks_in_flight_are_limited, steps_setup, router_teardown)
{
    fixture *f = *state;
    for (uint64_t i = 1; i <= 2 * ROUTER_FOCUS_CHECKS_MAX; i++) {
        send_focus(f, EDGE1, i, "default/ann", false);
    }
    assert_int_equal(membership_checks(f, 0), ROUTER_FOCUS_CHECKS_MAX);
    uint64_t corr = f->sent[0].msg->corr;
    assert_int_equal(membership_checks(f, 0), 0);
    send_members(f, corr, 2); /* completing one request frees capacity for another */
    assert_int_equal(membership_checks(f, 0), 1);
    corr = router_only(f, STORE1, MESH__MSG__BODY_MEMBERS)->corr;
    Mesh__Fault busy = MESH__FAULT__INIT;
    busy.code = FAULT_BUSY;
    MESH_MSG(msg, FAULT, fault, &busy);
    msg.corr = corr;
    router_feed(f, STORE1, &msg); /* the router backs off from an overloaded store */
    assert_int_equal(membership_checks(f, ROUTER_FOCUS_PAUSE_MS - 1), 0);
    assert_int_equal(membership_checks(f, 1), 1);
}

TEST_WITH(ticks_get_longer_when_the_loop_is_late, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    mesh_ms shortest = ROUTER_HINTS_MS;
    for (int late = 1; late >= 0; late--) { /* The router is overloaded in the first round and idle in the second. */
        for (int i = 0; i < 8; i++) {
            send_typing(f, EDGE1, 1, "default/ann", false);
            send_typing(f, EDGE1, 1, "default/ann", true);
            mesh_ms planned = router_core_hints(f->core, f->now, f->out);
            assert_true(planned - f->now.mono <= ROUTER_HINTS_SLOW_MS);
            shortest = planned - f->now.mono;
            f->now.mono = planned + (late ? ROUTER_HINTS_LATE_MS : 0);
        }
        assert_int_equal(shortest, late ? ROUTER_HINTS_SLOW_MS : ROUTER_HINTS_BEAT_MS);
    }
}

TEST_WITH(hints_that_do_not_fit_go_in_the_next_frame, steps_setup, router_teardown)
{
    fixture *f = *state;
    enum { SESSIONS = ROUTER_HINTS_ELEMENTS + 100 };
    for (uint64_t i = 1; i <= SESSIONS; i++) {
        send_focus(f, EDGE1, i, "default/ann", false);
    }
    for (size_t n; (n = membership_checks(f, 0)) > 0;) {
        uint64_t corrs[ROUTER_FOCUS_CHECKS_MAX];
        for (size_t i = 0; i < n; i++) {
            corrs[i] = f->sent[i].msg->corr;
        }
        for (size_t i = 0; i < n; i++) {
            send_members(f, corrs[i], 2);
        }
    }
    size_t told = 0;
    hints(f, 2 * ROUTER_HINTS_MS);
    assert_true(f->n_sent >= 2);
    for (size_t i = 0; i < f->n_sent;
         i++) { /* each frame was decoded, so it is within the limits of mesh/wire/wire.h */
        told += f->sent[i].msg->hints->n_typing > 0 ? f->sent[i].msg->hints->typing[0]->n_to : 0;
    }
    assert_int_equal(told, SESSIONS);
}

TEST_WITH(focus_is_removed_when_the_chat_moves_to_another_router, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    bool here = true;
    steps_set_ring(f, true);
    router_advance(f, 0);
    mesh_ring *ring = mesh_ring_new(f->conf);
    Mesh__RingNode nodes[2] = { MESH__RING_NODE__INIT, MESH__RING_NODE__INIT };
    Mesh__RingNode *list[2] = { &nodes[0], &nodes[1] };
    nodes[0].name = "router1";
    nodes[1].name = "router2";
    Mesh__Ring message = MESH__RING__INIT;
    message.epoch = 1;
    message.routers = list;
    message.n_routers = 2;
    assert_int_equal(mesh_ring_set(ring, &message), MESH_OK);
    here = mesh_ring_router_of(ring, CHAT) == ROUTER1;
    mesh_ring_destroy(&ring);
    assert_int_equal(metric_of(f, "parley_router_focuses"), here);
}

TEST_WITH(invalid_hints_are_ignored, steps_setup, router_teardown)
{
    fixture *f = *state;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    send_typing(f, EDGE2, 2, "default/bob", false); /* the session has no focus on the chat */
    send_typing(f, EDGE1, 1, "default/bob", false); /* the session belongs to another user */
    send_focus(f, EDGE2, 3, "", false);
    hints(f, ROUTER_HINTS_BEAT_MS);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_HINTS)->hints->n_typing, 0);
    assert_int_equal(metric_of(f, "parley_router_focuses"), 1);
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 1);
}

/* ---- channel heads ---- */

static void send_follow(fixture *f, mesh_peer edge, bool off)
{
    Mesh__Follow follow = MESH__FOLLOW__INIT;
    follow.chat = CHAT;
    follow.off = off;
    MESH_MSG(msg, FOLLOW, follow, &follow);
    msg.key = CHAT;
    router_feed(f, edge, &msg);
}

/* Sends a channel post through the router. Then plays the store and confirms the post with sequence number `seq`. */
static void post(fixture *f, uint64_t seq)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = "default/ann";
    send.chat = CHAT;
    MESH_MSG(request, SEND, send, &send);
    request.key = CHAT;
    router_feed(f, EDGE1, &request);
    Mesh__Sent sent = MESH__SENT__INIT;
    sent.chat = CHAT;
    sent.seq = seq;
    MESH_MSG(response, SENT, sent, &sent);
    response.corr = router_only(f, STORE1, MESH__MSG__BODY_SEND)->corr;
    router_feed(f, STORE1, &response);
}

static uint64_t announced(fixture *f, mesh_peer edge)
{
    return router_only(f, edge, MESH__MSG__BODY_HINTS)->hints->channel_heads[0]->seq;
}

TEST_WITH(channel_heads_are_announced_at_once_and_then_coalesced, steps_setup, router_teardown)
{
    fixture *f = *state;
    send_follow(f, EDGE1, false);
    send_follow(f, EDGE2, false);
    post(f, 1);
    assert_int_equal(hints(f, 0), 2);
    assert_int_equal(announced(f, EDGE2), 1);
    send_follow(f, EDGE2, true);
    post(f, 2);
    post(f, 3);
    assert_int_equal(hints(f, ROUTER_FOLLOW_GAP_MS - 1), 0);
    assert_int_equal(hints(f, 1), 1);
    assert_int_equal(announced(f, EDGE1), 3);
    assert_int_equal(hints(f, ROUTER_FOLLOW_VALID_MS), 0);
    post(f, 4); /* the subscription has expired */
    assert_int_equal(hints(f, 0), 0);
}

TEST_WITH(pieces_and_custom_events_have_separate_queue_limits, steps_setup, router_teardown)
{
    fixture *f = *state;
    const mesh_turn turn = { f->now, f->out, f->arena };
    Mesh__ChatEvent piece = MESH__CHAT_EVENT__INIT, custom = MESH__CHAT_EVENT__INIT;
    open_chat(f, EDGE1, 1, "default/ann", 2);
    piece.chat = custom.chat = CHAT;
    piece.seq = 2;
    custom.name = "cursor";
    for (size_t i = 0; i <= ROUTER_PIECES_MAX; i++) {
        assert_int_equal(router_chat_event_take(&turn, f->core, &piece), i < ROUTER_PIECES_MAX);
    }
    for (size_t i = 0; i <= ROUTER_EVENTS_MAX; i++) {
        assert_int_equal(router_chat_event_take(&turn, f->core, &custom), i < ROUTER_EVENTS_MAX);
    }
    assert_true(hints(f, ROUTER_EVENTS_GAP_MS) > 0);
    assert_int_equal(f->sent[0].msg->hints->n_events, ROUTER_PIECES_MAX + ROUTER_EVENTS_MAX);
}
