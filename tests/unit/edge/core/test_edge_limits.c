/* Tests the largest accepted and smallest rejected value of each edge limit. */
#include "edge/codec/json.h"
#include "edge/handler/handle_message.h"
#include "edge/handler/hello.h"
#include "tests/fixtures/edge/edge.h"

/* ---- frames ---- */

/* Sends a ping that has n JSON elements, using an unknown field as padding. Each comma, `[` and `{` counts as one
 * element. */
static void ping_of(world *w, edge_session_id id, uint64_t request, size_t n)
{
    mesh_buf line = { 0 };
    mesh_buf_printf(&line, "{\"type\":\"ping\",\"id\":%llu,\"x\":[0", (unsigned long long)request);
    for (size_t i = 4; i < n; i++) { /* the text so far counts as 4 elements: `{`, two commas and `[` */
        mesh_buf_puts(&line, ",0");
    }
    mesh_buf_puts(&line, "]}");
    mesh_buf_put(&line, "", 1);
    send_json(w, id, "%s", (char *)line.data);
    mesh_buf_fini(&line);
}

EDGE_TEST(json_elements_per_frame_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    ping_of(w, id, 1, EDGE_JSON_ELEMENTS);
    assert_non_null(strstr(read_output(w, id), "{\"type\":\"pong\",\"id\":1"));
    ping_of(w, id, 2, EDGE_JSON_ELEMENTS + 1);
    assert_error(w, id, 2, FAULT_MALFORMED);
    assert_int_equal(w->close_code, 0);
    ping_of(w, id, 3, EDGE_JSON_ELEMENTS);
    assert_non_null(strstr(read_output(w, id), "{\"type\":\"pong\",\"id\":3"));
}

/* ---- hello ---- */

EDGE_TEST(tokens_that_wait_for_hello_are_limited_in_total)
{
    world *w = *state;
    static char token[EDGE_HELLO_TOKENS_MAX / 64 + 1];
    memset(token, 't', sizeof token - 1);
    edge_session_id id, other;
    for (int i = 0; i < 64; i++) {
        assert_int_equal(edge_core_open(w->core, EDGE_JSON, token, w->now, &id), MESH_OK);
    }
    assert_int_equal(edge_core_open(w->core, EDGE_JSON, "t", w->now, &other), MESH_FULL);
    assert_int_equal(edge_core_open(w->core, EDGE_JSON, NULL, w->now, &other), MESH_OK);
    edge_core_closed(w->core, id, w->now, w->out);
    assert_int_equal(edge_core_open(w->core, EDGE_JSON, "t", w->now, &other), MESH_OK);
}

enum { FEATURES = EDGE_HELLO_FEATURES_MAX, WORD = EDGE_HELLO_WORD_MAX };

static void send_hello(world *w, edge_session_id id, unsigned features, int word, int client)
{
    mesh_buf list = { 0 };
    for (unsigned i = 0; i < features; i++) {
        mesh_buf_printf(&list, "%s\"%0*u\"", i == 0 ? "" : ",", word, i);
    }
    mesh_buf_put(&list, "", 1);
    send_json(w, id, "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\",\"client\":\"%0*u\",\"features\":[%s]}", client,
              7u, (char *)list.data);
    mesh_buf_fini(&list);
}

EDGE_TEST(hello_strings_and_features_are_limited)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_hello(w, id, FEATURES + 1, WORD, WORD);
    assert_error(w, id, 1, FAULT_INVALID);
    send_hello(w, id, FEATURES, WORD + 1, WORD);
    assert_error(w, id, 1, FAULT_INVALID);
    send_hello(w, id, FEATURES, WORD, EDGE_HELLO_CLIENT_MAX + 1);
    assert_error(w, id, 1, FAULT_INVALID);
    assert_mesh_idle(w);
    send_hello(w, id, FEATURES, WORD, EDGE_HELLO_CLIENT_MAX);
    attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10 });
    assert_non_null(strstr(read_output(w, id), "{\"type\":\"welcome\",\"id\":1"));
}

/* Creates and verifies a token whose name consists of `characters` 4-byte characters. Returns the length in bytes of
 * the name in the verified claims, or 0 if the name was ignored. */
static size_t name_taken(size_t characters)
{
    char name[EDGE_NAME_MAX + 5] = "";
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    edge_jwt_keys *keys = edge_jwt_keys_of_text(world_key);
    const edge_jwt_rules rules = { .keys = keys, .audience = "" };
    for (size_t i = 0; i < characters; i++) {
        memcpy(name + 4 * i, "\xf0\x9f\x98\x80", 5);
    }
    char *token = edge_jwt_create(world_key, "alice", NULL, name, 1800000000, 3600);
    assert_int_equal(edge_jwt_check(&rules, token, INT64_C(1800000000000), &claims, &reason), MESH_OK);
    free(token);
    edge_jwt_keys_destroy(&keys);
    return strlen(claims.name);
}

EDGE_TEST(name_in_a_token_is_limited)
{
    assert_int_equal(name_taken(MESH_USER_NAME_MAX), EDGE_NAME_MAX);
    assert_int_equal(name_taken(MESH_USER_NAME_MAX + 1), 0); /* the name is ignored */
}

/* ---- lists ---- */

EDGE_TEST(page_sizes_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"history\",\"id\":1,\"chat\":\"c\",\"limit\":%d}", EDGE_PAGE_MAX);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->history->limit, EDGE_PAGE_MAX);
    send_json(w, id, "{\"type\":\"members\",\"id\":2,\"chat\":\"c\",\"limit\":%d}", EDGE_PAGE_MAX);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_MEMBERS)->members->limit, EDGE_PAGE_MAX);
    send_json(w, id, "{\"type\":\"chats\",\"id\":3,\"limit\":%d}", EDGE_CHATS_MAX);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->chats->limit, EDGE_CHATS_MAX);
    send_json(w, id, "{\"type\":\"history\",\"id\":4,\"chat\":\"c\",\"limit\":%d}", EDGE_PAGE_MAX + 1);
    assert_error(w, id, 4, FAULT_INVALID);
    send_json(w, id, "{\"type\":\"members\",\"id\":5,\"chat\":\"c\",\"limit\":%d}", EDGE_PAGE_MAX + 1);
    assert_error(w, id, 5, FAULT_INVALID);
    send_json(w, id, "{\"type\":\"chats\",\"id\":6,\"limit\":%d}", EDGE_CHATS_MAX + 1);
    assert_error(w, id, 6, FAULT_INVALID);
    assert_mesh_idle(w);
}

/* Creates a group with n members in addition to the creator. */
static void create(world *w, edge_session_id id, unsigned n)
{
    mesh_buf list = { 0 };
    for (unsigned i = 0; i < n; i++) {
        mesh_buf_printf(&list, "%s\"u%u\"", i == 0 ? "" : ",", i);
    }
    mesh_buf_put(&list, "", 1);
    send_json(w, id, "{\"type\":\"chat.create\",\"id\":1,\"client_msg_id\":\"m\",\"members\":[%s]}", (char *)list.data);
    mesh_buf_fini(&list);
}

EDGE_TEST(group_size_is_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    create(w, id, MESH_GROUP_MAX - 1);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_CHAT_CREATE)->chat_create->n_members, MESH_GROUP_MAX - 1);
    create(w, id, MESH_GROUP_MAX);
    assert_error(w, id, 1, FAULT_TOO_MANY_MEMBERS);
    assert_mesh_idle(w);
}

/* ---- send queue and rate limit violations ---- */

enum { PAGE_ENTRIES = 4 };

/* Responds to a history request. The message bodies in the response total `size` control characters, each of which
 * takes six bytes in JSON. */
static void answer_page(world *w, uint64_t corr, size_t size)
{
    uint8_t *body = mesh_alloc(size / PAGE_ENTRIES);
    memset(body, 1, size / PAGE_ENTRIES);
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Entry *entries[PAGE_ENTRIES] = { &entry, &entry, &entry, &entry };
    entry.body = (ProtobufCBinaryData){ size / PAGE_ENTRIES, body };
    Mesh__Page page = MESH__PAGE__INIT;
    page.n_entries = PAGE_ENTRIES;
    page.entries = entries;
    MESH_MSG(msg, PAGE, page, &page);
    msg.corr = corr;
    feed_mesh(w, ROUTER1, &msg);
    free(body);
}

/* Returns the session's close code, or 0. Stores the size of its next pending output in *queued_p. */
static uint16_t closed_with(world *w, edge_session_id id, size_t *queued_p)
{
    uint16_t code;
    const char *reason;
    *queued_p = edge_core_pending(w->core, id, &code, &reason).size;
    return code;
}

enum { PAGE_SIZE = 256 * 1024, READS = 12 };

/* The client sends all requests at once and reads the responses one by one. */
EDGE_TEST(large_reads_are_paced_by_backpressure)
{
    world *w = *state;
    edge_session_id id = login(w);
    unsigned asked = 0;
    size_t queued = 0;
    edge_collect(w);
    for (unsigned i = 1; i <= READS; i++) {
        send_json(w, id, "{\"type\":\"history\",\"id\":%u,\"chat\":\"room\"}", i);
    }
    for (unsigned got = 0; got < READS; got++) {
        size_t n = edge_collect(w);
        asked += (unsigned)n;
        for (size_t i = 0; i < n; i++) {
            answer_page(w, w->sent[i].msg->corr, PAGE_SIZE);
            assert_int_equal(closed_with(w, id, &queued), 0);
        }
        assert_in_range(queued, 6 * PAGE_SIZE, 6 * PAGE_SIZE + 1000);
        edge_core_wrote(w->core, id, queued, w->now, w->out);
        assert_int_equal(closed_with(w, id, &queued), 0);
        assert_int_equal(queued, 0); /* one response alone fills the send queue, so no other was queued */
    }
    /* The send queue was full when the responses to all but the first read arrived. The edge dropped those responses
     * and repeated each of those reads once. */
    assert_int_equal(asked, 2 * READS - 1);
    assert_mesh_idle(w);
    /* with an empty queue, a request is forwarded immediately */
    send_json(w, id, "{\"type\":\"history\",\"id\":99,\"chat\":\"room\"}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY);
}

EDGE_TEST(session_is_closed_when_small_responses_pile_up)
{
    world *w = *state;
    edge_session_id id = login(w);
    size_t queued = 0;
    unsigned n = 0;
    for (; closed_with(w, id, &queued) == 0; n++) { /* the client sends but never reads */
        advance_clock(w, 10);
        send_json(w, id, "{\"type\":\"no\",\"id\":1}");
        assert_true(n < EDGE_SENDQ_HARD_MAX / 50);
    }
    assert_int_equal(closed_with(w, id, &queued), 4102);
    assert_int_equal(queued, 0);
}

EDGE_TEST(session_is_closed_after_too_many_rate_limit_errors)
{
    world *w = *state;
    edge_session_id id = login(w);
    unsigned limited = 0;
    for (unsigned n = 0; n < 100000; n++) {
        send_json(w, id, "{\"type\":\"state\",\"id\":1}");
        limited += strstr(read_output(w, id), "rate_limited") != NULL ? 1 : 0;
        if (w->close_code != 0) {
            break;
        }
    }
    assert_int_equal(w->close_code, 4103);
    assert_int_equal(limited, EDGE_LIMITED_MAX + 1);
}
