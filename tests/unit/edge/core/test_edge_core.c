
/* Tests sessions in the edge core: hello, attach, token expiry, timeouts and draining. */
#include "tests/fixtures/edge/edge.h"

#include "edge/inbox/acks.h"

EDGE_TEST(hello_without_cursor_is_welcomed_and_resynced)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, NULL);
    send_json(w, id, "{\"type\":\"hello\",\"id\":1,\"token\":\"%s\",\"device\":\"phone\"}", w->token);
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_string_equal(ask->key, "default/alice");
    assert_string_equal(ask->attach->user, "default/alice");
    assert_string_equal(ask->attach->device, "phone");
    assert_string_equal(ask->attach->edge, "edge1");
    assert_true(ask->attach->session == id && ask->attach->fresh && !ask->attach->has_cursor && ask->corr != 0);
    /* `welcome` waits for the attach response, which has the user's name */
    assert_string_equal(read_output(w, id), "");

    Mesh__Entry last = MESH__ENTRY__INIT;
    last.chat = (char *)"default/d:x";
    last.seq = 4;
    last.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    last.sender = (char *)"default/bob";
    Mesh__Summary summary = MESH__SUMMARY__INIT;
    Mesh__Summary *list[] = { &summary };
    summary.chat = (char *)"default/d:x";
    summary.kind = MESH__CHAT_KIND__CHAT_DIRECT;
    summary.peer = (char *)"default/bob";
    summary.last = &last;
    summary.unread = 2;
    Mesh__Attached a = MESH__ATTACHED__INIT;
    a.session = id;
    a.era = ERA;
    a.head = 10;
    a.resync = true;
    a.name = (char *)"Alice";
    a.n_chats = 1;
    a.chats = list;
    a.has_more = a.incomplete = true;
    MESH_MSG(msg, ATTACHED, attached, &a);
    msg.corr = ask->corr;
    feed_mesh(w, ROUTER1, &msg);
    char want[1024];
    snprintf(want, sizeof want,
             "{\"type\":\"welcome\",\"id\":1,\"session\":\"%016llx\",\"user\":\"alice\",\"name\":\"Alice\","
             "\"server_time_ms\":1800000000000,\"heartbeat_ms\":30000,\"limits\":{\"frame_bytes\":1310720,"
             "\"text_code_points\":100000,\"group_members\":1000,\"page\":200,\"unacked\":256},\"node\":\"edge1\"}\n"
             "{\"type\":\"resync\",\"era\":\"" ERA_TEXT "\",\"inbox_seq\":10,\"chats\":[{\"chat\":\"d:x\","
             "\"kind\":\"direct\",\"peer\":\"bob\",\"last\":{\"chat\":\"d:x\",\"seq\":4,\"kind\":\"text\","
             "\"sender\":\"bob\"},\"unread\":2,\"read_seq\":0,\"role\":\"none\"}],\"has_more\":true,"
             "\"incomplete\":true}\n"
             "{\"type\":\"live\",\"inbox_seq\":10,\"era\":\"" ERA_TEXT "\"}\n",
             (unsigned long long)id);
    assert_string_equal(read_output(w, id), want);
    assert_mesh_idle(w);
    /* The inbox head is 10, so the next entry is 11. The client may also ack 10, because the resync set its cursor
     * there. */
    live(w, ROUTER1, &id, 1, 11, "hi");
    message_text(want, 11, "hi");
    assert_string_equal(read_output(w, id), want);
    send_json(w, id, "{\"type\":\"ack\",\"inbox_seq\":10}");
    advance_clock(w, EDGE_ACK_DELAY_MS);
    assert_true(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq == 10);
}

EDGE_TEST(replay_ends_with_live)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token); /* the token is part of the WebSocket upgrade */
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\",\"cursor\":{\"era\":\"" ERA_TEXT "\",\"inbox_seq\":7}}");
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    assert_true(ask->attach->has_cursor && ask->attach->era == ERA && ask->attach->after == 7 && ask->attach->fresh);
    assert_true(ask->attach->acked == 7);
    Mesh__Attached a = MESH__ATTACHED__INIT;
    a.session = id;
    a.era = ERA;
    a.head = 9;
    a.after = 7;
    MESH_MSG(msg, ATTACHED, attached, &a);
    msg.corr = ask->corr;
    feed_mesh(w, ROUTER1, &msg);
    assert_non_null(strstr(read_output(w, id), "\"welcome\""));
    assert_null(strstr((char *)w->output.data, "\"live\""));
    char want[600];
    live(w, ROUTER1, &id, 1, 8, "a");
    message_text(want, 8, "a");
    assert_string_equal(read_output(w, id), want);
    live(w, ROUTER1, &id, 1, 9, "b");
    message_text(want, 9, "b");
    strcat(want, "{\"type\":\"live\",\"inbox_seq\":9,\"era\":\"" ERA_TEXT "\"}\n");
    assert_string_equal(read_output(w, id), want);
    live(w, ROUTER1, &id, 1, 10, "c");
    message_text(want, 10, "c");
    assert_string_equal(read_output(w, id), want);
}

EDGE_TEST(stored_name_overrides_the_name_in_the_token)
{
    world *w = *state;
    char *token = edge_jwt_create(world_key, "alice", NULL, "Tok", w->now.wall / 1000, 3600);
    edge_session_id id = open_socket(w, EDGE_JSON, token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"a\"}");
    attached(w, ROUTER1, (attached_as){ .resync = true });
    assert_non_null(strstr(read_output(w, id), "\"name\":\"Tok\""));
    id = open_socket(w, EDGE_JSON, token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"b\"}");
    attached(w, ROUTER1, (attached_as){ .resync = true, .name = "Stored" });
    assert_non_null(strstr(read_output(w, id), "\"name\":\"Stored\""));
    free(token);
}

EDGE_TEST(requests_before_hello_are_rejected)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, "{\"type\":\"ping\",\"id\":5}");
    assert_error(w, id, 5, FAULT_HELLO_FIRST);
    send_json(w, id, "{\"type\":\"send\",\"id\":6,\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"x\"}");
    assert_error(w, id, 6, FAULT_HELLO_FIRST);
    send_json(w, id, "rubbish");
    assert_error(w, id, 0, FAULT_MALFORMED);
    assert_int_equal(w->close_code, 0);
    assert_mesh_idle(w);
    send_json(w, id, "{\"type\":\"hello\",\"id\":7,\"device\":\"phone\"}"); /* hello is still accepted */
    attached(w, ROUTER1, (attached_as){ .resync = true });
    assert_non_null(strstr(read_output(w, id), "\"welcome\",\"id\":7"));
}

EDGE_TEST(socket_is_closed_after_the_hello_timeout)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    advance_clock(w, EDGE_HELLO_MS - 200);
    assert_string_equal(read_output(w, id), "");
    assert_int_equal(w->close_code, 0);
    advance_clock(w, 300);
    assert_closed(w, id, 4100);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\"}"); /* too late, so ignored */
    assert_mesh_idle(w);
    edge_core_closed(w->core, id, w->now, w->out);
    assert_int_equal(edge_core_sessions(w->core), 0);
    assert_mesh_idle(w);
}

EDGE_TEST(second_hello_changes_nothing)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"hello\",\"id\":9,\"device\":\"other\"}");
    assert_error(w, id, 9, FAULT_HELLO_TWICE);
    assert_int_equal(w->close_code, 0);
    assert_mesh_idle(w);
    live(w, ROUTER1, &id, 1, 11, "x");
    char want[256];
    message_text(want, 11, "x");
    assert_string_equal(read_output(w, id), want);
}

EDGE_TEST(invalid_hello_can_be_retried)
{
    world *w = *state;
    static const char *bad[] = {
        "{\"type\":\"hello\",\"id\":2}",
        "{\"type\":\"hello\",\"id\":2,\"device\":\"a b\"}",
        "{\"type\":\"hello\",\"id\":2,\"device\":"
        "\"0123456789012345678901234567890123456789012345678901234567890123x\"}",
        "{\"type\":\"hello\",\"id\":2,\"device\":\"d\",\"features\":["
        "\"0123456789012345678901234567890123456789012345678901234567890123x\"]}",
        "{\"type\":\"hello\",\"id\":2,\"device\":\"d\",\"features\":[\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\","
        "\"\","
        "\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\",\"\"]"
        "}",
    };
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        send_json(w, id, "%s", bad[i]);
        assert_error(w, id, 2, FAULT_INVALID);
        assert_int_equal(w->close_code, 0);
        assert_mesh_idle(w);
    }
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"d\"}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
}

EDGE_TEST(invalid_token_closes_the_socket)
{
    world *w = *state;
    int64_t now_s = w->now.wall / 1000;
    char *old = edge_jwt_create(world_key, "alice", NULL, NULL, now_s - 7200, 3600);
    char *stranger = edge_jwt_create(world_key, "alice", "nobody", NULL, now_s, 3600);
    const struct {
        const char *token;
        uint32_t fault;
        uint16_t close;
    } rows[] = {
        { NULL, FAULT_UNAUTHORIZED, 4300 },     { "", FAULT_UNAUTHORIZED, 4300 },
        { "x.y.z", FAULT_UNAUTHORIZED, 4300 },  { old, FAULT_TOKEN_EXPIRED, 4301 },
        { stranger, FAULT_UNAUTHORIZED, 4300 }, /* unknown tenant */
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_session_id id = open_socket(w, EDGE_JSON, rows[i].token);
        send_json(w, id, "{\"type\":\"hello\",\"id\":3,\"device\":\"d\"}\n{\"type\":\"ping\",\"id\":4}");
        assert_error(w, id, 3, rows[i].fault);
        assert_int_equal(w->close_code, rows[i].close);
        assert_mesh_idle(w);
        edge_core_closed(w->core, id, w->now, w->out);
    }
    /* The token in hello overrides the socket's token. */
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, "{\"type\":\"hello\",\"id\":3,\"device\":\"d\",\"token\":\"%s\"}", old);
    assert_error(w, id, 3, FAULT_TOKEN_EXPIRED);
    assert_int_equal(edge_metric(w, "parley_edge_refused_tokens_total"), 6);
    free(old);
    free(stranger);
}

/* The error says why the token was rejected, so that the client can pass the reason on to the token issuer. */
EDGE_TEST(token_error_includes_the_reason)
{
    world *w = *state;
    int64_t now_s = w->now.wall / 1000;
    char *stranger = edge_jwt_create(world_key, "alice", "nobody", NULL, now_s, 3600);
    char *old = edge_jwt_create(world_key, "alice", NULL, NULL, now_s - 7200, 3600);
    const struct {
        const char *token;
        const char *message;
    } rows[] = {
        { "", "no token: send it in hello, as a subprotocol entry, or in the `Authorization: Bearer` header" },
        { stranger, "token: this server has no such tenant" },
        { old, "token: expired (exp is in the past)" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_session_id id = open_socket(w, EDGE_JSON, NULL);
        send_json(w, id, "{\"type\":\"hello\",\"id\":3,\"device\":\"d\",\"token\":\"%s\"}", rows[i].token);
        assert_non_null(strstr(read_output(w, id), rows[i].message));
        assert_mesh_idle(w);
        edge_core_closed(w->core, id, w->now, w->out);
    }
    free(stranger);
    free(old);
}

EDGE_TEST(token_expires_unless_it_is_refreshed)
{
    world *w = *state;
    free(w->token);
    int64_t now_s = w->now.wall / 1000;
    w->token = edge_jwt_create(world_key, "alice", NULL, NULL, now_s, 20);
    edge_session_id id = login(w);
    char *bob = edge_jwt_create(world_key, "bob", NULL, NULL, now_s, 3600);
    char *tenant = edge_jwt_create(world_key, "alice", "acme", NULL, now_s, 3600);
    char *longer = edge_jwt_create(world_key, "alice", NULL, NULL, now_s, 100);
    send_json(w, id, "{\"type\":\"refresh\",\"id\":1,\"token\":\"%s\"}", bob);
    assert_error(w, id, 1, FAULT_UNAUTHORIZED);
    send_json(w, id, "{\"type\":\"refresh\",\"id\":1,\"token\":\"%s\"}", tenant);
    assert_error(w, id, 1, FAULT_UNAUTHORIZED);
    send_json(w, id, "{\"type\":\"refresh\",\"id\":1}");
    assert_error(w, id, 1, FAULT_UNAUTHORIZED);
    assert_int_equal(w->close_code, 0);
    /* The token is valid for 20 s plus 60 s of allowed clock skew, so the session is still open at 70 s. */
    for (int i = 0; i < 7; i++) {
        advance_clock(w, 10000);
        send_json(w, id, "{\"type\":\"ping\"}");
        read_output(w, id);
    }
    read_output(w, id);
    assert_int_equal(w->close_code, 0);
    send_json(w, id, "{\"type\":\"refresh\",\"id\":2,\"token\":\"%s\"}", longer);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":2}\n");
    for (int i = 0; i < 8; i++) { /* the refreshed session is still open at 150 s */
        advance_clock(w, 10000);
        send_json(w, id, "{\"type\":\"ping\"}");
        read_output(w, id);
    }
    read_output(w, id);
    assert_int_equal(w->close_code, 0);
    advance_clock(w, 11000);
    assert_error(w, id, 0, FAULT_TOKEN_EXPIRED);
    assert_int_equal(w->close_code, 4301);
    free(bob);
    free(tenant);
    free(longer);
}

EDGE_TEST(drain_spreads_reconnects_over_time)
{
    world *w = *state;
    edge_session_id ids[10];
    for (int i = 0; i < 10; i++) {
        char device[2] = { (char)('a' + i), '\0' };
        ids[i] = login_at(w, EDGE_JSON, device, 10);
    }
    edge_session_id unproven = open_socket(w, EDGE_JSON, NULL);
    edge_core_drain(w->core, w->now);
    edge_core_drain(w->core, w->now);
    edge_session_id more;
    assert_int_equal(edge_core_open(w->core, EDGE_JSON, NULL, w->now, &more), MESH_FULL);
    assert_closed(w, unproven, 4200);
    edge_core_closed(w->core, unproven, w->now, w->out);
    size_t told = 0;
    for (int step = 0; step <= 11; step++) {
        advance_clock(w, step == 0 ? 100 : EDGE_DRAIN_EACH_MS);
        for (int i = 0; i < 10; i++) {
            edge_core_pong(w->core, ids[i], w->now);
            const char *output = read_output(w, ids[i]);
            if (output[0] != '\0') {
                assert_string_equal(output, "{\"type\":\"reconnect\",\"jitter_ms\":1000}\n");
                told++;
            }
        }
        size_t due = (size_t)(100 + step * EDGE_DRAIN_EACH_MS) / EDGE_DRAIN_EACH_MS;
        assert_in_range(told, due < 10 ? due : 10, due + 1);
    }
    advance_clock(w, 2000);
    assert_int_equal(told, 10);
    for (int i = 0; i < 10; i++) {
        assert_closed(w, ids[i], 4200);
    }
}

EDGE_TEST(transport_error_closes_the_session)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_core_refuse(w->core, id, FAULT_TOO_BIG, w->now);
    edge_core_refuse(w->core, id, FAULT_TOO_BIG, w->now);
    assert_error(w, id, 0, FAULT_TOO_BIG);
    assert_int_equal(w->close_code, 1009);
    id = login_at(w, EDGE_JSON, "d", 10);
    edge_core_refuse(w->core, id, FAULT_MALFORMED, w->now);
    assert_error(w, id, 0, FAULT_MALFORMED);
    assert_int_equal(w->close_code, 4000);
    assert_int_equal(edge_metric(w, "parley_edge_malformed_total"), 2);
}

/* The I/O layer asks the core for a session's message size limit, which is lower before hello than after it. A message
 * of exactly the limit is accepted. */
EDGE_TEST(message_size_limit_is_raised_after_hello)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    assert_int_equal(edge_core_input_max(w->core, id), EDGE_HELLO_FRAME_MAX);
    send_json(w, id, "rubbish");
    assert_error(w, id, 0, FAULT_MALFORMED);
    assert_int_equal(edge_core_input_max(w->core, id), EDGE_HELLO_FRAME_MAX);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"x\"}");
    /* The limit is raised at once, because requests may directly follow hello. */
    assert_int_equal(edge_core_input_max(w->core, id), EDGE_FRAME_MAX);
    edge_collect(w);
    id = login(w);
    assert_int_equal(edge_core_input_max(w->core, id), EDGE_FRAME_MAX);
    assert_int_equal(edge_core_input_max(w->core, id + 1), EDGE_HELLO_FRAME_MAX); /* unknown session */
    char *ping = mesh_alloc(EDGE_FRAME_MAX + 1);
    memset(ping, ' ', EDGE_FRAME_MAX);
    memcpy(ping, "{\"type\":\"state\",\"id\":5,\"pad\":\"", 30);
    ping[EDGE_FRAME_MAX - 2] = '"';
    ping[EDGE_FRAME_MAX - 1] = '}';
    edge_core_input(w->core, id, (mesh_slice){ (uint8_t *)ping, EDGE_FRAME_MAX }, w->now, w->out);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":5}\n");
    free(ping);
}

EDGE_TEST(sockets_are_limited)
{
    world *w = *state;
    edge_core_destroy(&w->core);
    assert_int_equal(mesh_conf_set(w->conf, "edge.max_sockets", "3"), MESH_OK);
    w->core = edge_core_new(
        &(edge_core_conf){ .conf = w->conf, .self = EDGE1, .seed = 7, .keys = edge_jwt_keys_of_text(world_key) },
        w->now);
    edge_session_id id = 0;
    for (int i = 0; i < 3; i++) {
        id = open_socket(w, EDGE_JSON, NULL);
    }
    edge_session_id more = 42;
    assert_int_equal(edge_core_open(w->core, EDGE_JSON, NULL, w->now, &more), MESH_FULL);
    assert_true(more == 42);
    edge_core_closed(w->core, id, w->now, w->out);
    open_socket(w, EDGE_JSON, NULL);
}

EDGE_TEST(invalid_mesh_messages_are_counted)
{
    world *w = *state;
    edge_session_id id = login(w);
    Mesh__Lease lease = MESH__LEASE__INIT;
    MESH_MSG(msg, LEASE, lease, &lease);
    feed_mesh(w, ROUTER1, &msg);
    Mesh__Msg empty = MESH__MSG__INIT;
    feed_mesh(w, ROUTER1, &empty);
    assert_int_equal(edge_metric(w, "parley_edge_mesh_malformed_total"), 2);
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(answer, DONE, done, &done);
    answer.corr = 999;
    feed_mesh(w, ROUTER1, &answer);
    assert_int_equal(edge_metric(w, "parley_edge_late_answers_total"), 1);
    assert_string_equal(read_output(w, id), "");
    assert_mesh_idle(w);
}
