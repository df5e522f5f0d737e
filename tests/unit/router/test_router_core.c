
/* Tests the router core: forwarding, deadlines, limits and attaches. The test acts as the edges and the store. */
#include "tests/fixtures/router/router.h"
#include "tests/fixtures/router/router_steps.h"

static void send_request(fixture *f, uint64_t corr)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = "default/ann";
    send.chat = "default/g:x";
    send.client_msg_id = "m1";
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.corr = corr;
    msg.trace = 9;
    router_feed(f, EDGE1, &msg);
}

static void expect_fault(fixture *f, mesh_peer to, uint64_t corr, uint32_t code)
{
    Mesh__Msg *msg = router_only(f, to, MESH__MSG__BODY_FAULT);
    assert_int_equal(msg->corr, corr);
    assert_int_equal(msg->fault->code, code);
}

TEST_WITH(request_is_forwarded_and_answered, steps_setup, router_teardown)
{
    fixture *f = *state;
    send_request(f, 42);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_SEND)->corr;
    assert_int_not_equal(corr, 42);
    Mesh__Sent sent = MESH__SENT__INIT;
    sent.seq = 7;
    MESH_MSG(answer, SENT, sent, &sent);
    answer.corr = corr;
    router_feed(f, STORE1, &answer);
    Mesh__Msg *back = router_only(f, EDGE1, MESH__MSG__BODY_SENT);
    assert_int_equal(back->corr, 42);
    assert_int_equal(back->trace, 9);
    assert_int_equal(back->sent->seq, 7);
    router_feed(f, STORE1, &answer); /* a duplicate response is ignored */
    assert_int_equal(f->n_sent, 0);
}

TEST_WITH(timeout_or_down_store_returns_unavailable, steps_setup, router_teardown)
{
    fixture *f = *state;
    send_request(f, 42);
    f->now.mono += mesh_conf_int(f->conf, "router.ttl_ms");
    router_core_turn(f->core, f->now, f->out);
    router_collect(f);
    expect_fault(f, EDGE1, 42, FAULT_UNAVAILABLE);
    send_request(f, 43);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_SEND)->corr;
    router_core_down(f->core, STORE1, f->now, f->out);
    router_collect(f);
    /* The pending request does not fail yet, because the store may recover before its deadline. */
    assert_int_equal(f->n_sent, 0);
    send_request(f, 44);
    expect_fault(f, EDGE1, 44, FAULT_UNAVAILABLE); /* a new request fails, because the shard's only store is down */
    f->now.mono += 100;
    router_core_up(f->core, STORE1, 7, f->now, f->out);
    router_collect(f);
    assert_int_not_equal(router_only(f, STORE1, MESH__MSG__BODY_SEND)->corr, corr);
    router_core_down(f->core, STORE1, f->now, f->out);
    f->now.mono += mesh_conf_int(f->conf, "router.ttl_ms");
    router_core_turn(f->core, f->now, f->out);
    router_collect(f);
    expect_fault(f, EDGE1, 43, FAULT_UNAVAILABLE);
}

static void ask_with_ttl(fixture *f, uint64_t corr, uint32_t ttl_ms)
{
    Mesh__Read read = MESH__READ__INIT;
    read.user = "default/ann";
    read.chat = "default/g:x";
    read.seq = 1;
    MESH_MSG(msg, READ, read, &read);
    msg.key = read.chat;
    msg.corr = corr;
    msg.ttl_ms = ttl_ms;
    router_feed(f, EDGE1, &msg);
}

/* Each request expires after the TTL that the edge set or after the router's limit, whichever is shorter. The order in
 * which requests arrive does not matter. */
TEST_WITH(requests_expire_at_their_own_deadlines, steps_setup, router_teardown)
{
    static const struct {
        uint32_t ttl_ms;
        uint32_t passed_on;
    } asks[] = { { 0, 5000 }, { 300, 300 }, { 60000, 5000 }, { 100, 100 }, { 200, 200 }, { 100, 100 }, { 1, 1 } };
    static const struct {
        mesh_ms at;
        size_t n; /* number of requests that expire at that time */
        uint64_t first, last;
    } ends[] = { { 1, 1, 7, 7 },   { 99, 0, 0, 0 },  { 100, 2, 4, 6 },
                 { 299, 1, 5, 5 }, { 300, 1, 2, 2 }, { 5000, 2, 1, 3 } };
    fixture *f = *state;
    mesh_ms start = f->now.mono;
    for (uint64_t i = 0; i < sizeof asks / sizeof *asks; i++) {
        ask_with_ttl(f, i + 1, asks[i].ttl_ms);
        assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_READ)->ttl_ms, asks[i].passed_on);
    }
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        f->now.mono = start + ends[i].at;
        mesh_ms next = router_core_turn(f->core, f->now, f->out);
        router_collect(f);
        assert_int_equal(count(f, MESH__MSG__BODY_FAULT), ends[i].n);
        uint64_t seen[2] = { 0, 0 };
        size_t n = 0;
        for (size_t k = 0; k < f->n_sent; k++) {
            if (f->sent[k].msg->body_case == MESH__MSG__BODY_FAULT) {
                seen[n++ > 0] = f->sent[k].msg->corr;
            }
        }
        if (n > 0) {
            assert_int_equal(seen[0], ends[i].first);
            assert_int_equal(seen[n - 1], ends[i].last);
        }
        if (i == 1) {
            assert_int_equal(next, start + 100); /* the next turn is due at the next deadline */
        }
    }
    assert_true(router_core_turn(f->core, f->now, f->out) > f->now.mono);
}

/* An edge retries an attach after two seconds. The router must not fail the first request at that point, and the retry
 * must not send a second request to the store. */
TEST_WITH(attach_outlives_the_edge_timeout, steps_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.user = "default/bob";
    body.device = "phone";
    body.session = 1;
    body.fresh = true;
    MESH_MSG(msg, ATTACH, attach, &body);
    msg.key = body.user;
    msg.corr = 8;
    msg.ttl_ms = 2000;
    router_feed(f, EDGE1, &msg);
    router_only(f, STORE1, MESH__MSG__BODY_ATTACH);
    f->now.mono += 2000;
    router_core_turn(f->core, f->now, f->out);
    router_collect(f);
    assert_int_equal(count(f, MESH__MSG__BODY_FAULT), 0);
    msg.corr = 9;
    router_feed(f, EDGE1, &msg);
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACH), 0);
}

TEST_WITH(inflight_requests_are_limited, steps_setup, router_teardown)
{
    fixture *f = *state;
    for (uint64_t i = 1; i <= ROUTER_INFLIGHT_MAX; i++) {
        send_request(f, i);
        assert_int_equal(f->n_sent, 1);
        mesh_arena_reset(f->arena);
    }
    send_request(f, 99999);
    expect_fault(f, EDGE1, 99999, FAULT_BUSY);
}

/* Sends deliveries of 512 KiB each. The recipients' store does not respond, so they pile up until they reach
 * ROUTER_DELIVER_BYTES_MAX. */
TEST_WITH(pending_deliveries_are_limited_in_bytes, steps_setup, router_teardown)
{
    fixture *f = *state;
    const size_t size = 512 * 1024;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:x";
    entry.body = (ProtobufCBinaryData){ size, mesh_alloc(size) };
    Mesh__Recipient recipient = MESH__RECIPIENT__INIT;
    Mesh__Recipient *users[] = { &recipient };
    recipient.user = "default/bob";
    Mesh__Deliver body = MESH__DELIVER__INIT;
    body.entry = &entry;
    body.users = users;
    body.n_users = 1;
    MESH_MSG(msg, DELIVER, deliver, &body);
    size_t fits = 0;
    uint64_t corr = 0;
    for (bool full = false; !full; fits += !full) {
        assert_true(fits <= ROUTER_DELIVER_BYTES_MAX / size);
        body.item = entry.seq = fits + 1;
        mesh_arena_reset(f->arena);
        router_feed(f, STORE1, &msg);
        full = count(f, MESH__MSG__BODY_DELIVERED) > 0;
        corr = full ? corr : router_only(f, STORE1, MESH__MSG__BODY_APPEND)->corr;
    }
    /* One delivery fewer fits than the body sizes suggest, because the limit counts the whole encoded request. */
    assert_int_equal(fits, ROUTER_DELIVER_BYTES_MAX / size - 1);
    Mesh__Delivered *refused = router_only(f, STORE1, MESH__MSG__BODY_DELIVERED)->delivered;
    assert_true(refused->retry && refused->item == fits + 1);
    /* completing one request frees capacity for another */
    steps_appended(f, corr, MESH__APPEND_STATE__APPEND_DONE, 1, 0);
    router_feed(f, STORE1, &msg);
    router_only(f, STORE1, MESH__MSG__BODY_APPEND);
    free(entry.body.data);
}

TEST_WITH(sessions_are_limited, steps_setup, router_teardown)
{
    fixture *f = *state;
    router_core_destroy(&f->core);
    assert_int_equal(mesh_conf_int(f->conf, "router.sessions_max"), 1000000);
    assert_int_equal(mesh_conf_set(f->conf, "router.sessions_max", "2"), MESH_OK);
    f->core = router_core_new(&(router_core_conf){ .conf = f->conf, .self = ROUTER1, .boot = BOOT }, f->now);
    router_core_up(f->core, EDGE1, 5, f->now, f->out);
    router_core_up(f->core, STORE1, 6, f->now, f->out);
    steps_set_ring(f, false);
    steps_attach(f, EDGE1, 1, "a", 10);
    steps_attach(f, EDGE1, 2, "b", 10);
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.user = "default/bob";
    body.device = "c";
    body.session = 3;
    body.fresh = true;
    MESH_MSG(msg, ATTACH, attach, &body);
    msg.key = body.user;
    msg.corr = 9;
    router_feed(f, EDGE1, &msg);
    expect_fault(f, EDGE1, 9, FAULT_BUSY);
    Mesh__Detach gone = MESH__DETACH__INIT;
    gone.user = "default/bob";
    gone.session = 1;
    MESH_MSG(detach, DETACH, detach, &gone);
    detach.key = gone.user;
    router_feed(f, EDGE1, &detach);
    router_feed(f, EDGE1, &msg);
    router_only(f, STORE1, MESH__MSG__BODY_ATTACH);
}

TEST_WITH(retried_attach_is_sent_once_and_answered_to_the_last_request, steps_setup, router_teardown)
{
    fixture *f = *state;
    uint64_t corr = steps_start_attach(f, EDGE1, 1, "phone", 10)->corr;
    Mesh__Attach again = MESH__ATTACH__INIT;
    again.user = "default/bob";
    again.device = "phone";
    again.session = 1;
    again.has_cursor = true;
    again.after = 10;
    again.fresh = true;
    MESH_MSG(msg, ATTACH, attach, &again);
    msg.key = again.user;
    msg.corr = 777;
    router_feed(f, EDGE1, &msg);
    assert_int_equal(f->n_sent, 0);
    steps_attached(f, corr, 1, 1, 10, 10, false);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_ATTACHED)->corr, 777);
}

TEST_WITH(user_is_limited_to_twenty_sessions, steps_setup, router_teardown)
{
    fixture *f = *state;
    char device[16];
    for (uint64_t i = 1; i <= ROUTER_USER_SESSIONS_MAX; i++) {
        f->now.mono++;
        snprintf(device, sizeof device, "d%d", (int)i);
        steps_attach(f, EDGE1, i, device, 10);
    }
    f->now.mono++;
    Mesh__Msg *ask = steps_start_attach(f, EDGE2, 99, "one-more", 10);
    /* No session is evicted yet, because the store has not validated the new session's token. */
    assert_int_equal(count(f, MESH__MSG__BODY_REPLACED), 0);
    steps_attached(f, ask->corr, 99, 1, 10, 10, false);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->session, 1);
}

TEST_WITH(later_hello_of_a_device_wins, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    router_advance(f, ROUTER_AGE_ERROR_MS + 1);
    Mesh__Msg *ask = steps_start_attach(f, EDGE2, 2, "phone", 10);
    steps_attached(f, ask->corr, 2, 2, 10, 10, false);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->session, 1);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
    assert_int_equal(router_only(f, EDGE2, MESH__MSG__BODY_LIVE)->live->n_targets, 1);
}

/* Sends an attach for bob's phone. age_ms is the age of its socket. */
static void hello(fixture *f, mesh_peer edge, uint64_t session, uint64_t attempt, uint64_t age_ms, uint64_t generation)
{
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.user = "default/bob";
    body.device = "phone";
    body.session = session;
    body.has_cursor = true;
    body.after = 10;
    body.fresh = generation == 0;
    body.generation = generation;
    body.attempt = attempt;
    body.age_ms = age_ms;
    MESH_MSG(msg, ATTACH, attach, &body);
    msg.key = body.user;
    msg.corr = 500 + session;
    router_feed(f, edge, &msg);
}

/* A client abandons a socket and opens another, but a stalled edge accepts the abandoned socket last, so it appears
 * newer. The attempt number in hello gives the true order. */
TEST_WITH(higher_attempt_wins_regardless_of_socket_age, steps_setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 7, 3000, 0);
    Mesh__Msg *ask = router_only(f, STORE1, MESH__MSG__BODY_ATTACH);
    assert_int_equal(ask->attach->attempt, 7);
    steps_attached(f, ask->corr, 1, 1, 10, 10, false);
    hello(f, EDGE2, 2, 6, 0, 0); /* an older attempt on a newer socket */
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACH), 0);
    expect_fault(f, EDGE2, 502, FAULT_REPLACED);
    assert_int_equal(count(f, MESH__MSG__BODY_REPLACED), 0);
    hello(f, EDGE2, 3, 8, 9000, 0); /* a newer attempt on an older socket */
    steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, 3, 2, 10, 10, false);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->session, 1);
    hello(f, EDGE1, 1, 7, 0, 1); /* a session that attaches again keeps its attempt number */
    expect_fault(f, EDGE1, 501, FAULT_REPLACED);
}

TEST_WITH(a_revoked_hello_does_not_replace_a_session_that_is_attaching, steps_setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 7, 0, 0);
    hello(f, EDGE2, 2, 99, 0, 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->code, FAULT_BUSY);
    Mesh__Fault revoked = MESH__FAULT__INIT;
    revoked.code = FAULT_UNAUTHORIZED;
    MESH_MSG(msg, FAULT, fault, &revoked);
    msg.corr = router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr;
    hello(f, EDGE1, 1, 7, 0, 0);
    expect_fault(f, EDGE1, 501, FAULT_BUSY);
    router_feed(f, STORE1, &msg);
    expect_fault(f, EDGE2, 502, FAULT_UNAUTHORIZED);
    hello(f, EDGE1, 1, 7, 0, 0);
    steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, 1, 1, 10, 10, false);
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACHED), 1);
}

TEST_WITH(socket_age_decides_if_attempts_are_equal_or_absent, steps_setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 7, 4 * ROUTER_AGE_ERROR_MS, 0);
    steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, 1, 1, 10, 10, false);
    hello(f, EDGE2, 2, 7, 2 * ROUTER_AGE_ERROR_MS, 0);
    steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, 2, 2, 10, 10, false);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->session, 1);
    hello(f, EDGE1, 3, 0, 0, 0);
    steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, 3, 3, 10, 10, false);
    assert_int_equal(router_only(f, EDGE2, MESH__MSG__BODY_REPLACED)->replaced->session, 2);
    /* Session 4 now attaches with an older socket than session 3. Session 3 has no attempt number, so only the socket
     * ages can show which is newer. Its age was reported only once, and a delay would have made it look too young. The
     * router therefore makes session 4 retry. */
    hello(f, EDGE2, 4, 9, 9 * ROUTER_AGE_ERROR_MS, 0);
    expect_fault(f, EDGE2, 504, FAULT_BUSY);
    hello(f, EDGE1, 3, 0, 100, 3);
    steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, 3, 3, 10, 10, false);
    /* Each socket's age has now been reported twice, so the router can use the less delayed reports. It rejects session
     * 4 as the older one. */
    hello(f, EDGE2, 4, 9, 9 * ROUTER_AGE_ERROR_MS, 0);
    expect_fault(f, EDGE2, 504, FAULT_REPLACED);
}

TEST_WITH(resync_sends_the_chat_list_before_live_entries, steps_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Msg *ask = steps_start_attach(f, EDGE1, 1, "phone", 0);
    steps_attached(f, ask->corr, 1, 1, 0, 40, true);
    Mesh__Msg *rows_ask = router_only(f, STORE1, MESH__MSG__BODY_USER_CHATS);
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACHED), 0);
    uint64_t rows_corr = rows_ask->corr;
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 41, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    Mesh__HeadAsk head = MESH__HEAD_ASK__INIT;
    Mesh__HeadAsk *heads[] = { &head };
    head.chat = "default/g:x";
    Mesh__UserChatPage rows = MESH__USER_CHAT_PAGE__INIT;
    rows.chats = heads;
    rows.n_chats = 1;
    rows.has_more = true;
    MESH_MSG(rows_msg, USER_CHAT_PAGE, user_chat_page, &rows);
    rows_msg.corr = rows_corr;
    router_feed(f, STORE1, &rows_msg);
    Mesh__Msg *heads_ask = router_only(f, STORE1, MESH__MSG__BODY_HEADS);
    assert_string_equal(heads_ask->heads->user, "default/bob");
    Mesh__Summary summary = MESH__SUMMARY__INIT;
    Mesh__Summary *summaries[] = { &summary };
    summary.chat = "default/g:x";
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    list.chats = summaries;
    list.n_chats = 1;
    MESH_MSG(list_msg, CHAT_LIST, chat_list, &list);
    list_msg.corr = heads_ask->corr;
    router_feed(f, STORE1, &list_msg);
    Mesh__Attached *answer = router_only(f, EDGE1, MESH__MSG__BODY_ATTACHED)->attached;
    assert_true(answer->resync);
    assert_true(answer->has_more);
    assert_int_equal(answer->head, 40);
    assert_int_equal(answer->n_chats, 1);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ)->inbox_read->after, 40);
}

TEST_WITH(ring_change_rejects_users_of_moved_slots, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    steps_set_ring(f, true);
    bool mine = false;
    Mesh__Msg *append = steps_deliver(f, 900, 5);
    mine = append != NULL;
    if (!mine) { /* the slot moved to router2, so the outbox must retry with the new ring */
        assert_true(router_only(f, STORE1, MESH__MSG__BODY_DELIVERED)->delivered->retry);
    } else {
        steps_appended(f, append->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
        assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 1);
    }
    size_t owned = 0;
    size_t refused = 0;
    for (int i = 0; i < 200; i++) {
        char user[32];
        snprintf(user, sizeof user, "default/u%d", i);
        Mesh__Attach body = MESH__ATTACH__INIT;
        body.user = user;
        body.device = "phone";
        body.session = 1000 + (uint64_t)i;
        MESH_MSG(msg, ATTACH, attach, &body);
        msg.key = user;
        msg.corr = 1;
        router_feed(f, EDGE1, &msg);
        if (count(f, MESH__MSG__BODY_FAULT)) {
            expect_fault(f, EDGE1, 1, FAULT_NOT_OWNER);
            refused++;
        } else {
            owned++;
        }
    }
    assert_in_range(owned, 60, 140);
    assert_int_equal(owned + refused, 200);
}

TEST_WITH(sessions_of_a_disconnected_edge_are_removed, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    router_core_down(f->core, EDGE1, f->now, f->out);
    router_collect(f);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    assert_int_equal(steps_confirmed(f)->item, 900);
}

TEST_WITH(malformed_messages_change_nothing, steps_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Send send = MESH__SEND__INIT;
    MESH_MSG(bad_key, SEND, send, &send);
    bad_key.key = "no tenant";
    bad_key.corr = 5;
    router_feed(f, EDGE1, &bad_key);
    expect_fault(f, EDGE1, 5, FAULT_MALFORMED);
    Mesh__Deliver body = MESH__DELIVER__INIT;
    MESH_MSG(empty, DELIVER, deliver, &body);
    router_feed(f, STORE1, &empty);
    assert_int_equal(f->n_sent, 0);
    Mesh__Genesis genesis = MESH__GENESIS__INIT;
    MESH_MSG(wrong, GENESIS, genesis, &genesis);
    wrong.key = "default/x";
    wrong.corr = 6;
    router_feed(f, EDGE1, &wrong);
    expect_fault(f, EDGE1, 6, FAULT_MALFORMED);
}

TEST_WITH(leaving_router_releases_its_lease_and_stops, steps_setup, router_teardown)
{
    fixture *f = *state;
    router_core_leave(f->core, f->now, f->out);
    router_collect(f);
    assert_true(router_only(f, STORE1, MESH__MSG__BODY_LEASE)->lease->leaving);
    assert_false(router_core_is_drained(f->core, f->now));
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = ++f->epoch;
    MESH_MSG(msg, RING, ring, &ring);
    router_feed(f, STORE1, &msg);
    assert_true(router_core_is_drained(f->core, f->now));
}
