/* Tests the requests that the edge core rejects: invalid fields, size limits and rate limits. */
#include "mesh/msg/content_check.h"
#include "tests/fixtures/edge/edge.h"

/* ---- invalid input: the client gets the exact error, the mesh gets nothing, and the session continues ---- */

#define ID64 "0123456789012345678901234567890123456789012345678901234567890123"
#define ID256 ID64 ID64 ID64 ID64
#define TEN                                                                                                            \
    "{\"ref\":\"r\"},{\"ref\":\"r\"},{\"ref\":\"r\"},{\"ref\":\"r\"},{\"ref\":\"r\"},{\"ref\":\"r\"},{\"ref\":\"r\"}," \
    "{\"ref\":\"r\"},{\"ref\":\"r\"},{\"ref\":\"r\"}"

/* Marks the session as inactive. A test can then send more "inactive" state frames without causing any mesh
 * messages. */
static edge_session_id set_inactive(world *w, edge_session_id id)
{
    send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}");
    edge_collect(w);
    return id;
}

EDGE_TEST(invalid_requests_are_rejected)
{
    static const struct {
        const char *line; /* the frame after "type":, without the closing brace */
        uint32_t fault;
    } rows[] = {
        { "\"send\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"to\":\"u\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"a b\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"default/c\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"" ID64 "x\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"to\":\"\xc3\xa4\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"to\":\"" ID256 "\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"" ID64 "x\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"a b\",\"body\":\"x\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"x\",\"content_type\":\"" ID256 "x\"",
          FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"x\",\"content_type\":\"a\\n\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"x\",\"content_type\":\"\xc3\xa4\"",
          FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"attachments\":[" TEN ",{\"ref\":\"r\"}]", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"attachments\":[{}]", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"attachments\":[{\"ref\":\"r\",\"name\":\"a\\u0007\"}]",
          FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"attachments\":[{\"ref\":\"r\",\"content_type\":\"" ID256
          "x\"}]",
          FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"a\\u0000b\"", FAULT_MALFORMED },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"\\ud800\"", FAULT_MALFORMED },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":7", FAULT_MALFORMED },
        { "\"read\",\"chat\":\"c\"", FAULT_INVALID },
        { "\"read\",\"seq\":1", FAULT_INVALID },
        { "\"history\"", FAULT_INVALID },
        { "\"history\",\"chat\":\"c\",\"before\":1,\"after\":1", FAULT_INVALID },
        { "\"history\",\"chat\":\"c\",\"before\":1,\"around\":1", FAULT_INVALID },
        { "\"history\",\"chat\":\"c\",\"after\":1,\"from_start\":true", FAULT_INVALID },
        { "\"history\",\"chat\":\"c\",\"limit\":201", FAULT_INVALID },
        { "\"chats\",\"limit\":101", FAULT_INVALID },
        { "\"members\",\"chat\":\"c\",\"limit\":201", FAULT_INVALID },
        { "\"members\",\"chat\":\"c\",\"after\":\"a b\"", FAULT_INVALID },
        { "\"members\"", FAULT_INVALID },
        { "\"chat.create\"", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"members\":[\"\"]", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"members\":[\"a b\"]", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"name\":\"a\\nb\"", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"name\":\"" ID64 ID64 "x\"", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"kind\":\"direct\"", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"kind\":\"direct\",\"members\":[\"a\",\"b\"]", FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"kind\":\"direct\",\"members\":[\"a\"],\"name\":\"x\"",
          FAULT_INVALID },
        { "\"chat.create\",\"client_msg_id\":\"m\",\"kind\":\"channel\"", FAULT_INVALID },
        { "\"chat.update\",\"chat\":\"c\",\"client_msg_id\":\"m\"", FAULT_INVALID },
        { "\"chat.update\",\"chat\":\"c\",\"name\":\"n\"", FAULT_INVALID },
        { "\"chat.add\",\"chat\":\"c\",\"client_msg_id\":\"m\"", FAULT_INVALID },
        { "\"chat.add\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"members\":[\"a b\"]", FAULT_INVALID },
        { "\"chat.remove\",\"client_msg_id\":\"m\",\"members\":[\"a\"]", FAULT_INVALID },
        { "\"chat.leave\",\"chat\":\"c\"", FAULT_INVALID },
        { "\"profile\"", FAULT_INVALID },
        { "\"profile\",\"name\":\"" ID64 "x\"", FAULT_INVALID },
        { "\"profile\",\"name\":\"a\\u0085\"", FAULT_INVALID },
        { "\"ack\",\"inbox_seq\":11", FAULT_ACK_BEYOND },
        { "\"message.edit\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"x\"", FAULT_INVALID },
        { "\"message.edit\",\"chat\":\"c\",\"seq\":1,\"body\":\"x\"", FAULT_INVALID },
        { "\"message.edit\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"seq\":1,\"mentions\":[\"a b\"]", FAULT_INVALID },
        { "\"message.delete\",\"chat\":\"a b\",\"client_msg_id\":\"m\",\"seq\":1", FAULT_INVALID },
        { "\"message.react\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"seq\":1", FAULT_INVALID },
        { "\"message.react\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"seq\":1,\"reaction\":\"" ID64 "x\"",
          FAULT_INVALID },
        { "\"message.pin\",\"chat\":\"c\",\"client_msg_id\":\"m\"", FAULT_INVALID },
        { "\"chat.role\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"user\":\"u\"", FAULT_INVALID },
        { "\"chat.role\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"user\":\"\",\"role\":\"admin\"", FAULT_INVALID },
        { "\"chat.role\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"user\":\"u\",\"role\":\"king\"", FAULT_INVALID },
        { "\"chat.rules\",\"chat\":\"c\",\"add\":\"member\"", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"forward\":{\"chat\":\"d\"}", FAULT_INVALID },
        { "\"send\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"x\",\"forward\":{\"chat\":\"d\",\"seq\":1}",
          FAULT_INVALID },
        { "\"dance\"", FAULT_UNKNOWN_TYPE },
        { "\"hello\",\"device\":\"phone\"", FAULT_HELLO_TWICE },
    };
    world *w = *state;
    edge_session_id id = set_inactive(w, login(w));
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        send_json(w, id, "{\"id\":77,\"type\":%s}", rows[i].line);
        print_message("%s\n", rows[i].line);
        assert_error(w, id, 77, rows[i].fault);
        assert_int_equal(w->close_code, 0);
        edge_turn(w);
        assert_mesh_idle(w);
        send_json(w, id, "{\"type\":\"state\",\"id\":78,\"state\":\"inactive\"}");
        assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":78}\n");
        advance_clock(w, 100);
    }
    assert_int_equal(edge_metric(w, "parley_edge_errors_total"), sizeof rows / sizeof *rows);
    assert_int_equal(edge_metric(w, "parley_edge_requests_total"), 0);
    /* These requests are invalid without an `id`, because their responses must refer to it. */
    static const char *kinds[] = { "send",        "read",     "history",     "chats",      "members", "chat.create",
                                   "chat.update", "chat.add", "chat.remove", "chat.leave", "refresh", "profile" };
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        send_json(w, id, "{\"type\":\"%s\"}", kinds[i]);
        assert_error(w, id, 0, FAULT_INVALID);
    }
    assert_mesh_idle(w);
}

#define ATTACHED                                                                                                       \
    "{\"type\":\"send\",\"id\":1,\"to\":\"bob\",\"client_msg_id\":\"m\",\"attachments\":[{\"ref\":\"%s\",\"name\":\"%" \
    "s\"}]}"

/* The limits are REF_MAX and FILE_NAME_MAX in edge/handler/handle_message.c. */
EDGE_TEST(attachment_ref_and_name_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    char ref[1024 + 2];
    char name[255 + 2];
    for (size_t over = 0; over < 3; over++) {
        memset(ref, 'r', sizeof ref);
        memset(name, 'n', sizeof name);
        ref[1024 + (over == 1)] = '\0';
        name[255 + (over == 2)] = '\0';
        send_json(w, id, ATTACHED, ref, name);
        if (over == 0) {
            Mesh__Attachment *a = edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->send->attachments[0];
            assert_true(strlen(a->ref) == 1024 && strlen(a->name) == 255);
        } else {
            assert_error(w, id, 1, FAULT_INVALID);
            assert_mesh_idle(w);
        }
    }
}

/* 50 mentions are accepted and 51 are rejected. */
EDGE_TEST(mentions_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    for (unsigned n = MESH_MENTIONS_MAX; n <= MESH_MENTIONS_MAX + 1; n++) {
        mesh_buf list = { 0 };
        for (unsigned i = 0; i < n; i++) {
            mesh_buf_printf(&list, "%s\"u%u\"", i > 0 ? "," : "", i);
        }
        mesh_buf_put(&list, "", 1);
        send_json(
            w, id,
            "{\"type\":\"send\",\"id\":1,\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"x\",\"mentions\":[%s]}",
            (const char *)list.data);
        mesh_buf_fini(&list);
        if (n == MESH_MENTIONS_MAX) {
            assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_MORE)->send_more->n_mentions, n);
        } else {
            assert_error(w, id, 1, FAULT_INVALID);
            assert_mesh_idle(w);
        }
    }
}

EDGE_TEST(values_at_the_limits_are_accepted)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id,
              "{\"type\":\"send\",\"id\":1,\"to\":\"" ID64 "\",\"client_msg_id\":\"" ID64 "\",\"content_type\":\"" ID64
              "\",\"attachments\":[" TEN "]}");
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->send->body.len, 0);
    send_json(w, id, "{\"type\":\"chat.create\",\"id\":1,\"client_msg_id\":\"m\",\"name\":\"" ID64 ID64 "\"}");
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_CHAT_CREATE)->chat_create->n_members, 0);
    send_json(w, id, "{\"type\":\"profile\",\"id\":1,\"name\":\"" ID64 "\"}");
    edge_only(w, ROUTER1, MESH__MSG__BODY_PROFILE);
}

EDGE_TEST(text_is_counted_in_code_points)
{
    world *w = *state;
    edge_session_id id = login(w);
    char *body = mesh_alloc(4 * (MESH_TEXT_MAX + 1) + 1);
    for (size_t i = 0; i < MESH_TEXT_MAX; i++) {
        memcpy(body + 4 * i, "\xf0\x9f\x98\x80", 4);
    }
    send_json(w, id, "{\"type\":\"send\",\"id\":1,\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"%s\"}", body);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->send->body.len, 4 * MESH_TEXT_MAX);
    strcat(body, "x");
    send_json(w, id, "{\"type\":\"send\",\"id\":2,\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"%s\"}", body);
    assert_error(w, id, 2, FAULT_TEXT_TOO_LONG);
    assert_mesh_idle(w);
    free(body);
}

EDGE_TEST(member_lists_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    static const struct {
        const char *type;
        const char *chat; /* only an API key may choose the ID of a new chat */
        int limit;
    } kinds[] = { { "chat.create", "", 999 }, { "chat.add", "c", 1000 }, { "chat.remove", "c", 1000 } };
    for (size_t i = 0; i < 3; i++) {
        for (int n = kinds[i].limit; n <= kinds[i].limit + 1; n++) {
            mesh_buf list = { 0 };
            for (int user = 0; user < n; user++) {
                mesh_buf_printf(&list, "%s\"u%d\"", user == 0 ? "" : ",", user);
            }
            mesh_buf_put(&list, "", 1);
            send_json(w, id, "{\"type\":\"%s\",\"id\":1,\"chat\":\"%s\",\"client_msg_id\":\"m\",\"members\":[%s]}",
                      kinds[i].type, kinds[i].chat, (char *)list.data);
            mesh_buf_fini(&list);
            if (n == kinds[i].limit) {
                assert_int_equal(edge_collect(w), 1);
            } else {
                assert_error(w, id, 1, FAULT_TOO_MANY_MEMBERS);
                assert_mesh_idle(w);
            }
        }
    }
}

EDGE_TEST(frames_per_message_are_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    mesh_buf many = { 0 };
    for (int i = 0; i < 300; i++) {
        mesh_buf_puts(&many, "{\"type\":\"state\",\"state\":\"inactive\"}\n");
    }
    edge_core_input(w->core, id, mesh_buf_slice(&many), w->now, w->out);
    mesh_buf_fini(&many);
    assert_error(w, id, 0, FAULT_MALFORMED); /* one error covers all frames over the limit */
    send_json(w, id, "{\"type\":\"state\",\"id\":1}");
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":1}\n");
}

/* ---- rate limits ---- */

EDGE_TEST(rate_limit_allows_a_burst_and_then_refills)
{
    world *w = *state;
    /* The rate limit allows a burst of 500 frames, and set_inactive sends the first one. */
    edge_session_id id = set_inactive(w, login(w));
    for (int i = 0; i < 499; i++) {
        send_json(w, id,
                  i % 2 == 0 ? "{\"type\":\"state\",\"state\":\"inactive\"}"
                             : "rubbish"); /* malformed frames count too */
    }
    read_output(w, id);
    send_json(w, id, "{\"type\":\"send\",\"id\":3,\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"x\"}");
    assert_non_null(strstr(read_output(w, id), "{\"type\":\"error\",\"id\":3,\"code\":400,\"name\":\"rate_limited\","));
    assert_non_null(strstr((char *)w->output.data, "\"retry\":\"same\",\"after_ms\":10}"));
    assert_mesh_idle(w);
    advance_clock(w, 10); /* at 100 frames per second, 10 ms allow one more frame */
    send_json(w, id, "{\"type\":\"state\",\"id\":4}");
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":4}\n");
    send_json(w, id, "{\"type\":\"state\",\"id\":5}");
    assert_error(w, id, 5, FAULT_RATE_LIMITED);
    advance_clock(w, 10);
    for (int i = 0; i < 10; i++) { /* acks cost a tenth */
        send_json(w, id, "{\"type\":\"ack\",\"inbox_seq\":10}");
        assert_string_equal(read_output(w, id), "");
    }
    send_json(w, id, "{\"type\":\"ack\",\"id\":6,\"inbox_seq\":10}");
    assert_error(w, id, 6, FAULT_RATE_LIMITED);
    advance_clock(w, 20000); /* refills to the burst size, but not beyond */
    for (int i = 0; i < 500; i++) {
        send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}");
    }
    assert_string_equal(read_output(w, id), "");
    send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}");
    assert_error(w, id, 0, FAULT_RATE_LIMITED);
}

EDGE_TEST(flooding_session_is_closed)
{
    world *w = *state;
    edge_session_id id = login(w);
    for (int i = 0; i < 499 + 1000; i++) {
        send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}");
        read_output(w, id);
        assert_int_equal(w->close_code, 0);
    }
    send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}\n{\"type\":\"state\"}");
    assert_error(w, id, 0, FAULT_RATE_LIMITED);
    assert_int_equal(w->close_code, 4103);
    assert_int_equal(edge_metric(w, "parley_edge_limited_total"), 1001);
}

/* Sends frames steadily at `times` times the rate limit. Returns the ms until the session is closed, or 0 if it is
 * still open after a minute. */
static mesh_ms flood(world *w, const char *device, unsigned times)
{
    edge_session_id id = set_inactive(w, login_at(w, EDGE_JSON, device, 10));
    mesh_ms start = w->now.mono;
    while (w->now.mono < start + 60000) {
        advance_clock(w, 10); /* one token per 10 ms */
        heads(w, ROUTER1, id, 10);
        for (unsigned i = 0; i < times; i++) {
            send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}");
        }
        read_output(w, id);
        if (w->close_code != 0) {
            assert_int_equal(w->close_code, 4103);
            return w->now.mono - start;
        }
    }
    edge_core_closed(w->core, id, w->now, w->out);
    edge_only(w, ROUTER1, MESH__MSG__BODY_DETACH);
    return 0;
}

EDGE_TEST(sustained_flood_is_closed)
{
    world *w = *state;
    /* The rate limit's token bucket holds 500 frames and gains 1 per 10 ms step. At 5 frames per step, it loses 4 per
     * step and is empty after 125 steps. Each later step adds 4 rejected frames to a count that decays by 1 per step.
     * The session is closed when that count exceeds 1,000. */
    assert_in_range(flood(w, "b", 5), 4000, 5000);
    assert_in_range(flood(w, "c", 10), 1500, 2000);
    assert_in_range(flood(w, "d", 100), 100, 200);
    /* At twice the rate limit, half of the frames are rejected. The session stays open, because the count of rejected
     * frames decays as fast as it grows. */
    assert_int_equal(flood(w, "e", 2), 0);
    assert_int_equal(flood(w, "f", 1), 0);
    assert_int_equal(edge_metric(w, "parley_edge_closed_total{node=\"edge1\",reason=\"flood\"}"), 3);
}
