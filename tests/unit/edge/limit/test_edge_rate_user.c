/* Tests the per-user rate limit: the cost of requests, and that all sessions of a user share one token bucket. */
#include "edge/common/token_bucket.h"
#include "edge/limit/rate_user.h"
#include "tests/fixtures/edge/edge.h"

enum { RATE = 100, BURST = 500 }; /* default rate (per second) and burst of a user */

/* Responds to all pending sends and chat creations, reporting that the chat has `members` members. Returns the number
 * of requests answered. */
static unsigned answer_all(world *w, uint32_t members)
{
    size_t n = edge_collect(w);
    unsigned requests = 0;
    for (size_t i = 0; i < n; i++) {
        Mesh__Msg__BodyCase kind = w->sent[i].msg->body_case;
        if (kind == MESH__MSG__BODY_SEND || kind == MESH__MSG__BODY_CHAT_CREATE) {
            Mesh__Sent sent = MESH__SENT__INIT;
            sent.members = members;
            MESH_MSG(msg, SENT, sent, &sent);
            answer(w, ROUTER1, w->sent[i].msg->corr, &msg);
            requests++;
        }
    }
    return requests;
}

/* Sends one message. Returns true if it was forwarded to the mesh. */
static bool send_one(world *w, edge_session_id id, uint32_t members)
{
    send_json(w, id, "{\"type\":\"send\",\"id\":1,\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"hi\"}");
    bool taken = answer_all(w, members) == 1;
    assert_true((strstr(read_output(w, id), "rate_limited") == NULL) == taken);
    assert_int_equal(w->close_code, 0);
    return taken;
}

/* Returns how many messages the session can send in one burst. */
static unsigned send_burst(world *w, edge_session_id id, uint32_t members)
{
    unsigned n = 0;
    while (send_one(w, id, members)) {
        n++;
    }
    return n;
}

EDGE_TEST(message_costs_one_token)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_in_range(send_burst(w, id, 2), BURST - 1, BURST); /* hello also counts as a frame */
    advance_clock(w, 1000);
    assert_in_range(send_burst(w, id, 50), RATE, RATE + 1);
}

/* Both sessions send as much as they can every 20 ms for the given number of seconds. */
static void send_from_both(world *w, const edge_session_id ids[2], unsigned seconds, unsigned n[2])
{
    n[0] = n[1] = 0;
    for (unsigned i = 0; i < seconds * 50; i++) {
        advance_clock(w, 20);
        for (unsigned j = 0; j < 2; j++) { /* alternate which session goes first */
            unsigned k = (i + j) % 2;
            while (n[k] <= 5 * i && send_one(w, ids[k], 0)) {
                n[k]++;
            }
        }
    }
}

EDGE_TEST(sessions_of_a_user_share_one_token_bucket)
{
    world *w = *state;
    edge_session_id ids[2] = { login_at(w, EDGE_JSON, "a", 10), login_at(w, EDGE_JSON, "b", 10) };
    unsigned n[2];
    assert_true(send_one(w, ids[1], 0));
    assert_true(send_burst(w, ids[0], 0) > BURST - 5);
    assert_true(send_one(w, ids[1], 0)); /* the first session cannot use up this session's share */
    send_burst(w, ids[1], 0);
    advance_clock(w, 10000);
    send_burst(w, ids[0], 0);
    send_burst(w, ids[1], 0);
    send_from_both(w, ids, 20, n);
    /* The bursts above left the token bucket below zero. The two sessions together may therefore send up to BURST fewer
     * messages than the rate allows in 20 seconds. */
    assert_in_range(n[0] + n[1], 20 * RATE - BURST, 20 * RATE + RATE);
    assert_true(n[0] > 20 * RATE / 3 && n[1] > 20 * RATE / 3);
}

EDGE_TEST(rate_is_divided_among_sessions_on_other_edges)
{
    world *w = *state;
    edge_session_id id = login(w);
    Mesh__Target target = MESH__TARGET__INIT;
    Mesh__Target *list[] = { &target };
    Mesh__SessionHeads heads_of = MESH__SESSION_HEADS__INIT;
    target.session = id;
    target.inbox_seq = 10;
    target.sessions = 4; /* three of the user's sessions are at other edges */
    heads_of.heads = list;
    heads_of.n_heads = 1;
    MESH_MSG(msg, SESSION_HEADS, session_heads, &heads_of);
    feed_mesh(w, ROUTER1, &msg);
    assert_in_range(send_burst(w, id, 0), BURST / 4, BURST / 4 + 1);
    advance_clock(w, 1000);
    assert_in_range(send_burst(w, id, 0), RATE / 4, RATE / 4 + 1);
}

EDGE_TEST(token_bucket_survives_a_reconnect)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_burst(w, id, 0);
    edge_core_closed(w->core, id, w->now, w->out);
    edge_collect(w);
    id = login(w);
    assert_true(send_burst(w, id, 0) <= 1); /* reconnecting did not refill the user's token bucket */
    edge_core_closed(w->core, id, w->now, w->out);
    edge_collect(w);
    advance_clock(w, 5000);
    id = login(w);
    assert_true(send_burst(w, id, 0) > BURST - 5);
}

EDGE_TEST(cost_grows_with_the_member_count)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_in_range(send_burst(w, id, 1000), BURST / 20,
                    BURST / 20 + 1); /* a send costs 1 token, plus 1/50 per member above 50 */
    advance_clock(w, 20000);
    mesh_buf list = { 0 };
    for (unsigned i = 0; i < 999; i++) {
        mesh_buf_printf(&list, "%s\"u%u\"", i == 0 ? "" : ",", i);
    }
    mesh_buf_put(&list, "", 1);
    unsigned n = 0;
    do {
        send_json(w, id, "{\"type\":\"chat.create\",\"id\":1,\"client_msg_id\":\"m%u\",\"members\":[%s]}", n,
                  (char *)list.data);
    } while (answer_all(w, 1000) == 1 && ++n);
    mesh_buf_fini(&list);
    assert_in_range(n, 4, 5);
    assert_non_null(strstr(read_output(w, id), "rate_limited"));
}

EDGE_TEST(cost_grows_with_the_message_size)
{
    world *w = *state;
    edge_session_id id = login(w);
    char *body = mesh_alloc(100001);
    memset(body, 'x', 100000);
    unsigned n = 0;
    do {
        send_json(w, id, "{\"type\":\"send\",\"id\":1,\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"%s\"}", body);
    } while (answer_all(w, 2) == 1 && ++n);
    free(body);
    assert_in_range(n, BURST / 26, BURST / 24 + 1);
}

/* Responds with a page of 200 entries of 1,000 bytes each. */
static void answer_page(world *w, uint64_t corr)
{
    static uint8_t body[1000] = "x";
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Entry *entries[200];
    entry.body = (ProtobufCBinaryData){ sizeof body, memset(body, 'x', sizeof body) };
    for (unsigned i = 0; i < 200; i++) {
        entries[i] = &entry;
    }
    Mesh__Page page = MESH__PAGE__INIT;
    page.entries = entries;
    page.n_entries = 200;
    MESH_MSG(msg, PAGE, page, &page);
    answer(w, ROUTER1, corr, &msg);
}

EDGE_TEST(cost_grows_with_the_response_size)
{
    world *w = *state;
    edge_session_id id = login(w);
    unsigned n = 0;
    for (;; n++) {
        send_json(w, id, "{\"type\":\"history\",\"id\":1,\"chat\":\"c\",\"limit\":200}");
        if (edge_collect(w) == 0) {
            break;
        }
        answer_page(w, w->sent[0].msg->corr);
        read_output(w, id);
    }
    assert_in_range(n, BURST / 19, BURST / 16 + 1);
    const char *output = read_output(w, id);
    const char *after = strstr(output, "\"after_ms\":");
    assert_non_null(strstr(output, "\"retry\":\"same\""));
    assert_non_null(after);
    advance_clock(w, strtol(after + strlen("\"after_ms\":"), NULL, 10));
    send_json(w, id, "{\"type\":\"history\",\"id\":1,\"chat\":\"c\",\"limit\":200}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY); /* accepted once after_ms has passed */
}

/* Connects a device with a backlog of `entries` and stores its session in *id_p. Returns false if the hello is
 * rejected. */
static bool connects(world *w, const char *device, uint64_t entries, edge_session_id *id_p)
{
    *id_p = open_socket(w, EDGE_JSON, w->token);
    send_json(w, *id_p,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"%s\",\"cursor\":{\"era\":\"%llu\",\"inbox_seq\":10}}", device,
              (unsigned long long)ERA);
    if (edge_collect(w) == 0) {
        return false;
    }
    Mesh__Attached attached = MESH__ATTACHED__INIT;
    attached.session = *id_p;
    attached.era = ERA;
    attached.after = 10;
    attached.head = 10 + entries;
    MESH_MSG(msg, ATTACHED, attached, &attached);
    answer(w, ROUTER1, w->sent[0].msg->corr, &msg);
    return true;
}

/* Connects and disconnects a device until it is rate limited. Returns the number of successful connections. */
static unsigned connect_all(world *w, uint64_t entries)
{
    edge_session_id id;
    unsigned n = 0;
    while (connects(w, "phone", entries, &id)) {
        edge_core_closed(w->core, id, w->now, w->out);
        edge_collect(w);
        assert_true(++n < 1000);
    }
    const char *output = read_output(w, id);
    const char *after = strstr(output, "\"after_ms\":");
    assert_non_null(strstr(output, "rate_limited"));
    assert_non_null(after);
    assert_int_equal(w->close_code, EDGE_CLOSE_FLOOD);
    long wait = strtol(after + strlen("\"after_ms\":"), NULL, 10);
    edge_core_closed(w->core, id, w->now, w->out);
    advance_clock(w, wait);
    assert_true(connects(w, "phone", 0, &id)); /* accepted once after_ms has passed */
    return n;
}

EDGE_TEST(ten_tabs_can_connect_at_once)
{
    world *w = *state;
    for (unsigned i = 0; i < 10; i++) {
        edge_session_id id;
        char device[16];
        snprintf(device, sizeof device, "tab%u", i);
        assert_true(connects(w, device, 500, &id));
        assert_non_null(strstr(read_output(w, id), "welcome"));
    }
}

EDGE_TEST(logins_are_rate_limited_separately)
{
    world *w = *state;
    edge_session_id id = login_at(w, EDGE_JSON, "laptop", 10);
    assert_int_equal(connect_all(w, 0), BURST / EDGE_COST_LOGIN - 1);
    assert_true(send_burst(w, id, 0) > BURST / 2); /* logins do not use up the message limit */
}

EDGE_TEST(login_cost_grows_with_the_backlog)
{
    assert_in_range(connect_all(*state, 5000), BURST / 120, BURST / 120 + 1);
}

/* The I/O layer reads the clock at the start of each event loop turn, and again for input that arrives during the turn.
 * After that input, the rest of the turn still uses the time from its start. The limiter can therefore be called with
 * a time that is earlier than the time of the previous call. */
TEST(a_limit_accepts_an_earlier_time)
{
    edge_token_bucket limit;
    uint32_t after_ms;
    edge_token_bucket_init(&limit, 2, 1000);
    assert_true(edge_token_bucket_take(&limit, 1000, 2, EDGE_TOKEN_BUCKET_REQUEST, 1000, &after_ms));
    assert_true(edge_token_bucket_take(&limit, 1000, 2, EDGE_TOKEN_BUCKET_REQUEST, 999, &after_ms));
    assert_false(edge_token_bucket_take(&limit, 1000, 2, EDGE_TOKEN_BUCKET_REQUEST, 1000,
                                        &after_ms)); /* the bucket is not refilled twice for the same millisecond */
    assert_true(edge_token_bucket_take(&limit, 1000, 2, EDGE_TOKEN_BUCKET_REQUEST, 1001, &after_ms));
}
