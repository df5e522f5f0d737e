/* Tests HTTP API requests: their conversion to frames, and their responses. */
#include "edge/api/revocation_check.h"
#include "edge/codec/json.h"
#include "edge/core/api_request.h"
#include "edge/session/core_state.h"
#include "mesh/version.h"
#include "tests/fixtures/edge/edge.h"

/* ---- conversion to a frame ---- */

static void expect_frame(const char *type, const char *query, const char *body, const char *want)
{
    mesh_arena *arena = mesh_arena_new();
    char detail[96] = "";
    edge_json_error error = { FAULT_NONE, detail, sizeof detail };
    Client__Request *request = NULL;
    edge_json_ignored ignored = { .count = 0 };
    mesh_err err = edge_json_http_parse(text(type), query != NULL, text(query != NULL ? query : ""),
                                        text(body != NULL ? body : ""), arena, &request, NULL, &ignored, &error);
    mesh_buf out = { 0 };
    if (err == MESH_OK) {
        edge_json_print(&request->base, &out);
    } else {
        mesh_buf_printf(&out, "%s %s", mesh_fault_get(error.fault)->name, detail);
    }
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data, want);
    mesh_buf_fini(&out);
    mesh_arena_destroy(&arena);
}

#define RESERVED "malformed an HTTP request body must not contain `type` or `id`"

TEST(json_body_is_converted_to_a_frame)
{
    expect_frame("ping", NULL, "", "{\"type\":\"ping\",\"id\":1}");
    expect_frame("ping", NULL, " { } ", "{\"type\":\"ping\",\"id\":1}");
    expect_frame("chat.leave", NULL, "{\n  \"chat\": \"c\"\n}\r\n",
                 "{\"type\":\"chat.leave\",\"id\":1,\"chat\":\"c\"}");
    expect_frame("ping", NULL, "{\"id\":2}", RESERVED);
    expect_frame("ping", NULL, "{\"type\":\"user.erase\"}", RESERVED);
    expect_frame("ping\"", NULL, "", "unknown_type unknown request type; see /v1/openapi.json");
    expect_frame("", NULL, "", "unknown_type unknown request type; see /v1/openapi.json");
}

/* A caller that imports 200 messages in one request needs to locate the invalid one. */
TEST(body_error_reports_its_position)
{
    static const char *const bad[][2] = {
        { "{\"name\":\"Ren\xe9\"}", "12: invalid UTF-8" },
        { "{\"name\":\"\\ud83d\"}", "16: unpaired surrogate, such as \\ud83d" },
        { "{\"name\":\"a\\u0000\"}", "17: \\u0000 is not allowed" },
        { "{}{}", "3" },
        { "{\"name\":\"}", "10" },
        { "{\"name\":\"a\\}", "12" },
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        char want[120];
        (void)snprintf(want, sizeof want, "malformed invalid JSON near byte %s", bad[i][1]);
        expect_frame("profile", NULL, bad[i][0], want);
    }
    expect_frame("profile", NULL, "[]", "malformed the body must be a JSON object, in UTF-8");
    expect_frame("profile", NULL, "{", "malformed the body must be a JSON object, in UTF-8");
    expect_frame("profile", NULL, "\xef\xbb\xbf{\"name\":\"Ann\"}", "{\"type\":\"profile\",\"id\":1,\"name\":\"Ann\"}");
    expect_frame("chat.import", NULL, "{\"messages\":[{},{\"ts_ms\":\"1546300800000\"}]}",
                 "malformed messages[1]: ts_ms must be an integer from 0 to 2^53-1");
}

TEST(query_string_is_converted_to_a_frame)
{
    expect_frame("history", "chat=d%3Ax&limit=5&from_start=true&&nonsense=%20", NULL,
                 "{\"type\":\"history\",\"id\":1,\"chat\":\"d:x\",\"limit\":5,\"from_start\":true}");
    expect_frame("members", "chat=a+b%22%5C", NULL, "{\"type\":\"members\",\"id\":1,\"chat\":\"a b\\\"\\\\\"}");
    expect_frame("members", "chat", NULL, "{\"type\":\"members\",\"id\":1}");
    expect_frame("members", "chat=%e2%82%ac", NULL, "{\"type\":\"members\",\"id\":1,\"chat\":\"\xe2\x82\xac\"}");
    expect_frame("members", "chat=true", NULL, "{\"type\":\"members\",\"id\":1,\"chat\":\"true\"}");
    expect_frame("history", "limit=-1", NULL, "malformed limit: must be a number");
    expect_frame("history", "limit=", NULL, "malformed limit: must be a number");
    expect_frame("history", "from_start=2", NULL, "malformed from_start: must be true or false");
    expect_frame("history", "chat=%0", NULL, "malformed the query has an invalid percent escape");
    expect_frame("history", "chat=%00", NULL, "malformed the query has an invalid percent escape");
    expect_frame("history", "chat=a&chat=b", NULL, "malformed duplicate field near byte 18");
    expect_frame("keys.query", "users=ann&known=x", NULL, "invalid use POST to send an object");
    expect_frame("nothing", "", NULL, "unknown_type unknown request type; see /v1/openapi.json");
}

/* ---- responses ---- */

static void call(world *w, uint64_t caller, const char *type, const char *body, const char *token)
{
    edge_api_request c = { .caller = caller, .name = text(type), .token = text(token), .body = text(body) };
    assert_int_equal(edge_api_request_take(w->core, &c, w->now, w->out), MESH_OK);
}

static void expect_reply(world *w, uint64_t caller, unsigned status, const char *part)
{
    edge_reply reply;
    assert_true(edge_api_request_next(w->core, w->now, w->out, &reply));
    mesh_buf_put(&reply.body, "", 1);
    assert_int_equal(reply.caller, caller);
    assert_int_equal(reply.status, status);
    assert_non_null(strstr((char *)reply.body.data, part));
    mesh_buf_fini(&reply.body);
}

static const Mesh__Msg *asked_about_token(world *w)
{
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS);
    assert_string_equal(ask->blocks->user, "default/alice");
    assert_int_equal(ask->blocks->token->issued_ms, w->now.wall / 1000 * 1000);
    return ask;
}

/* Sends the first request with the fixture's token, and responds as the user's store that the token is not revoked. The
 * edge caches this result for later requests. */
static void admit(world *w)
{
    call(w, 1000, "ping", "", w->token);
    Mesh__BlockList list = MESH__BLOCK_LIST__INIT;
    MESH_MSG(msg, BLOCK_LIST, block_list, &list);
    answer(w, ROUTER1, asked_about_token(w)->corr, &msg);
    expect_reply(w, 1000, 200, "\"pong\"");
}

EDGE_TEST(request_with_a_revoked_token_is_rejected)
{
    world *w = *state;
    admit(w);
    call(w, 1, "ping", "", w->token); /* the revocation check is cached, so the store is not asked */
    expect_reply(w, 1, 200, "\"pong\"");
    assert_mesh_idle(w);
    advance_clock(w, EDGE_REVOCATION_CHECK_MS);
    edge_collect(w);
    call(w, 2, "send", "{\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}", w->token);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_UNAUTHORIZED;
    MESH_MSG(msg, FAULT, fault, &fault);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->corr, &msg);
    expect_reply(w, 2, 401, "revoked");
    assert_mesh_idle(w);
    call(w, 3, "ping", "", w->token); /* if the revocation check times out, the request fails */
    advance_clock(w, 60000);
    expect_reply(w, 3, 503, "\"unavailable\"");
    assert_int_equal(edge_core_sessions(w->core), 0);
}

static void call_with_query(world *w, bool get, const char *query)
{
    edge_api_request c = {
        .caller = 1, .get = get, .name = text("ping"), .query = text(query), .token = text(w->token)
    };
    assert_int_equal(edge_api_request_take(w->core, &c, w->now, w->out), MESH_OK);
}

EDGE_TEST(response_names_ignored_fields)
{
    world *w = *state;
    admit(w);
    call(w, 1, "ping", "{\"colour\":1,\"a\\\"\\n\":null,\"as_name\":\"Al\",\"strict\":false}", w->token);
    expect_reply(w, 1, 200, ",\"ignored_fields\":[\"colour\",\"a\\\"\\n\",\"as_name\"]}\n");
    call(w, 1, "send", "{\"forward\":{\"ix\":1},\"attachments\":[{},{\"url\":{\"x\":1}}]}", w->token);
    expect_reply(w, 1, 400, "\"ignored_fields\":[\"forward.ix\",\"attachments[1].url\"]}");
    call_with_query(w, true, "lmit=1&&%ff%22&strict=false");
    expect_reply(w, 1, 200, "\"ignored_fields\":[\"?lmit\",\"?\xef\xbf\xbd\\\"\"]}");
    call_with_query(w, false, "limit=1&&%zz");
    expect_reply(w, 1, 400, "\"ignored_fields\":[\"?limit\",\"?\"]}");
}

EDGE_TEST(list_of_ignored_fields_is_bounded)
{
    world *w = *state;
    admit(w);
    mesh_buf body = { 0 };
    mesh_buf want = { 0 };
    mesh_buf_puts(&body, "{\"x");
    mesh_buf_puts(&want, "[\"x");
    for (int i = 0; i < 200; i++) { /* the length limit for a field name falls inside a 4-byte character */
        mesh_buf_puts(&body, "\xf0\x9f\x98\x80");
        mesh_buf_puts(&want, i < (EDGE_JSON_IGNORED_NAME - 1) / 4 ? "\xf0\x9f\x98\x80" : "");
    }
    for (int i = 1; i < EDGE_JSON_IGNORED_MAX + 100; i++) {
        mesh_buf_printf(&body, "\":0,\"f%d", i);
        if (i < EDGE_JSON_IGNORED_MAX) {
            mesh_buf_printf(&want, "\",\"f%d", i);
        }
    }
    mesh_buf_printf(&body, "\":0}%c", 0);
    mesh_buf_printf(&want, "\"],\"ignored_more\":100}%c", 0);
    call(w, 1, "ping", (char *)body.data, w->token);
    expect_reply(w, 1, 400, (char *)want.data);
    mesh_buf_fini(&body);
    mesh_buf_fini(&want);
}

EDGE_TEST(request_with_an_unknown_field_changes_nothing)
{
    world *w = *state;
    admit(w);
    call(w, 1, "read", "{\"chat\":\"room\",\"seq\":1,\"sek\":2}", w->token);
    expect_reply(w, 1, 400, "sek: this request has no such field");
    assert_mesh_idle(w);
    call_with_query(w, true, "x=1&strict=true");
    expect_reply(w, 1, 400, "\"ignored_fields\":[\"?x\"]");
    call(w, 1, "ping", "{\"strict\":true}", w->token);
    expect_reply(w, 1, 200, "\"pong\"");
    call(w, 1, "ping", "{\"strict\":\"yes\"}", w->token);
    expect_reply(w, 1, 400, "strict must be true or false");
}

/* A backend may mark messages as read for offline users. That must not update their last seen time. */
EDGE_TEST(http_request_does_not_count_as_activity)
{
    world *w = *state;
    admit(w);
    call(w, 1, "read", "{\"chat\":\"room\",\"seq\":1}", w->token);
    assert_false(edge_only(w, ROUTER1, MESH__MSG__BODY_READ)->read->active);
}

/* The two tokens were issued in the same second and have no jti, so only the device distinguishes them in the cache. */
EDGE_TEST(revocation_check_is_cached_per_device)
{
    world *w = *state;
    edge_jwt_claims claims = { .user = "alice", .tenant = "default", .device = "phone" };
    claims.issued_ms = w->now.wall / 1000 * 1000;
    claims.exp_ms = w->now.wall + 3600000;
    char *phone = edge_jwt_sign(world_key, &claims);
    admit(w);
    call(w, 1, "ping", "", phone);
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->blocks->token->device, "phone");
    free(phone);
}

static void answer_named(world *w, char *name)
{
    Mesh__BlockList list = MESH__BLOCK_LIST__INIT;
    list.name = name;
    MESH_MSG(msg, BLOCK_LIST, block_list, &list);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->corr, &msg);
}

static void expect_sent_as(world *w, const char *name)
{
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->send->user_name, name);
}

static void make_key(world *w, char key[EDGE_API_KEY_MAX + 1])
{
    edge_api_keys keys = { .n = 1 };
    keys.all[0] = (edge_api_key){ .name = "backend", .tenant = "default", .user = "app", .created = "2026-01-31" };
    assert_true(edge_permissions_parse("read,send,import,as", &keys.all[0].rights));
    edge_api_key_generate(&keys.all[0], key);
    edge_core_set_api_keys(w->core, &keys);
}

EDGE_TEST(pong_lists_the_key_features)
{
    world *w = *state;
    char key[EDGE_API_KEY_MAX + 1];
    make_key(w, key);
    call(w, 1, "ping", "", key);
    expect_reply(w, 1, 200, "\"delete_messages\",\"erase_chats\"]");
}

EDGE_TEST(message_has_the_current_name_of_its_sender)
{
    static const char hi[] = "{\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}";
    world *w = *state;
    char evelyn[] = "Evelyn";
    call(w, 1, "send", hi, w->token);
    answer_named(w, evelyn);
    expect_sent_as(w, "Evelyn");
    call(w, 2, "send", hi, w->token); /* the name is cached */
    expect_sent_as(w, "Evelyn");
    call(w, 3, "profile", "{\"name\":\"Eve\"}", w->token);
    done(w, edge_only(w, ROUTER1, MESH__MSG__BODY_PROFILE)->corr);
    call(w, 4, "send", hi, w->token);
    expect_sent_as(w, "Eve");

    char key[EDGE_API_KEY_MAX + 1];
    make_key(w, key);
    call(w, 5, "send", "{\"as\":\"eve\",\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}", key);
    answer_named(w, evelyn);
    expect_sent_as(w, "Evelyn");
    call(w, 6, "send", "{\"as\":\"eve\",\"as_name\":\"E\",\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}",
         key);
    expect_sent_as(w, "E");
    call(w, 7, "chats", "", key); /* `chats` needs no sender name, so the edge looks none up */
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
}

EDGE_TEST(imported_message_has_a_name_only_from_as_name)
{
    world *w = *state;
    char key[EDGE_API_KEY_MAX + 1], evelyn[] = "Evelyn";
    make_key(w, key);
#define OLD "\"as\":\"eve\",\"chat\":\"c\",\"client_msg_id\":\"m\",\"body\":\"hi\",\"ts_ms\":1500000000000"
    call(w, 1, "send", "{" OLD "}", key);
    answer_named(w, evelyn);
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_PAST)->send_past->user_name, "");
    call(w, 2, "send", "{" OLD ",\"as_name\":\"E\"}", key);
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_PAST)->send_past->user_name, "E");
#undef OLD
}

EDGE_TEST(read_with_as_waits_for_the_erasure_of_its_user)
{
    world *w = *state;
    char key[EDGE_API_KEY_MAX + 1];
    make_key(w, key);
    call(w, 1, "history", "{\"chat\":\"c\",\"as\":\"eve\"}", key);
    Mesh__BlockList list = MESH__BLOCK_LIST__INIT;
    list.is_erasing = true;
    MESH_MSG(msg, BLOCK_LIST, block_list, &list);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->corr, &msg);
    const Mesh__Msg *wait = edge_only(w, ROUTER1, MESH__MSG__BODY_USER_ADD);
    assert_true(wait->user_add->only_waits);
    assert_false(wait->user_add->logs_in);
    done(w, wait->corr);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY);
}

EDGE_TEST(only_an_api_key_without_as_requests_admin_access)
{
    world *w = *state;
    char key[EDGE_API_KEY_MAX + 1], name[] = "Ann";
    make_key(w, key);
    w->core->api_keys.all[0].rights |= EDGE_RIGHT_ADMIN;
    call(w, 1, "history", "{\"chat\":\"c\"}", key);
    const Mesh__ApiKey *sent = edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->api_key;
    assert_string_equal(sent->user, "default/app");
    assert_true(sent->admin);
    call(w, 2, "history", "{\"chat\":\"c\",\"as\":\"eve\"}", key);
    answer_named(w, name);
    assert_false(edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->api_key->admin);
    call(w, 3, "history", "{\"chat\":\"c\",\"admin\":true,\"strict\":false}", w->token);
    answer_named(w, name);
    assert_null(edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->api_key);
}

/* Uses one token signed with a key of the identity provider, and one signed with the application's own key. */
EDGE_TEST(identity_provider_token_cannot_claim_the_app_user)
{
    world *w = *state;
    static const char provider[] = "a secret of the identity provider, long enough";
    edge_api_keys apps = { .n = 1 };
    apps.all[0] = (edge_api_key){ .name = "backend", .tenant = "default", .user = "app", .created = "2026-01-31" };
    edge_core_set_api_keys(w->core, &apps);
    edge_jwt_keys *keys = edge_jwt_keys_of_text(world_key);
    assert_int_equal(edge_jwt_keys_add_secret(keys, "theirs", text(provider)), MESH_OK);
    edge_jwt_keys_assign(keys, edge_jwt_keys_count(keys) - 1, (edge_jwt_keys_set){ .tenants = "default" });
    edge_core_set_keys(w->core, &keys);
    w->core->token_rules.audience = "*"; /* edge_jwt_sign writes no audience */
    edge_jwt_claims claims = { .user = "app", .tenant = "default", .exp_ms = w->now.wall + 3600000, .app = true };
    char *theirs = edge_jwt_sign(text(provider), &claims), *ours = edge_jwt_sign(world_key, &claims);
    call(w, 1, "ping", "", theirs);
    expect_reply(w, 1, 401, "reserved for the app");
    assert_mesh_idle(w);
    call(w, 2, "ping", "", ours);
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->blocks->user, "default/app");
    free(theirs);
    free(ours);
}

/* With `cluster.users = known`, a user's first request registers them. */
EDGE_TEST(first_request_registers_its_user)
{
    world *w = *state;
    Mesh__BlockList list = MESH__BLOCK_LIST__INIT;
    MESH_MSG(msg, BLOCK_LIST, block_list, &list);
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(added, DONE, done, &done);
    assert_int_equal(mesh_conf_set(w->conf, "cluster.users", "known"), MESH_OK);
    call(w, 1, "ping", "", w->token);
    const Mesh__Msg *ask = asked_about_token(w);
    assert_true(ask->blocks->check_registered);
    answer(w, ROUTER1, ask->corr, &msg);
    const Mesh__Msg *add = edge_only(w, ROUTER1, MESH__MSG__BODY_USER_ADD);
    assert_string_equal(add->user_add->user, "default/alice");
    answer(w, ROUTER1, add->corr, &added);
    expect_reply(w, 1, 200, "\"pong\"");
    advance_clock(w, EDGE_REVOCATION_CHECK_MS);
    edge_collect(w);
    list.registered = true;
    call(w, 2, "ping", "", w->token);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->corr, &msg);
    expect_reply(w, 2, 200, "\"pong\"");
    assert_mesh_idle(w);
}

EDGE_TEST(request_gets_one_response_and_leaves_no_session)
{
    world *w = *state;
    edge_reply none;
    admit(w);
    call(w, 7, "send", "{\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}", w->token);
    assert_false(edge_api_request_next(w->core, w->now, w->out, &none));
    Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_SEND);
    assert_string_equal(ask->send->user, "default/alice");
    Mesh__Sent sent = MESH__SENT__INIT;
    sent.chat = ask->send->chat;
    sent.seq = 3;
    MESH_MSG(msg, SENT, sent, &sent);
    answer(w, ROUTER1, ask->corr, &msg);
    expect_reply(w, 7, 200, "{\"type\":\"ack\",\"state\":\"sent\"");
    assert_int_equal(edge_core_sessions(w->core), 0);
    assert_false(edge_api_request_next(w->core, w->now, w->out, &none));
    assert_mesh_idle(w);
}

EDGE_TEST(unanswered_request_times_out_with_503)
{
    world *w = *state;
    admit(w);
    call(w, 8, "chats", "", w->token);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
    advance_clock(w, 60000);
    expect_reply(w, 8, 503, "\"unavailable\"");
    assert_int_equal(edge_core_sessions(w->core), 0);
}

EDGE_TEST(caller_may_disconnect_before_the_response)
{
    world *w = *state;
    edge_reply none;
    admit(w);
    call(w, 9, "chats", "", w->token);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
    edge_api_request_gone(w->core, 9, w->now, w->out);
    assert_int_equal(edge_core_sessions(w->core), 0);
    assert_false(edge_api_request_next(w->core, w->now, w->out, &none));
    edge_api_request_gone(w->core, 9, w->now, w->out);
}

EDGE_TEST(missing_or_invalid_token_gets_401)
{
    world *w = *state;
    call(w, 1, "chats", "", "");
    expect_reply(w, 1, 401, "\"unauthorized\"");
    call(w, 2, "chats", "", "a.b.c");
    expect_reply(w, 2, 401, "\"unauthorized\"");
    assert_int_equal(edge_core_sessions(w->core), 0);
    assert_mesh_idle(w);
}

/* Sends a burst of requests and returns how many were rate limited. */
static unsigned count_limited(world *w, uint64_t calls, const char *body, const char *token)
{
    edge_reply reply;
    unsigned refused = 0;
    for (uint64_t i = 1; i <= calls; i++) {
        call(w, i, "chats", body, token);
        edge_collect(w);
        if (edge_api_request_next(w->core, w->now, w->out, &reply)) {
            assert_int_equal(reply.status, 429);
            assert_true(reply.after_ms > 0);
            mesh_buf_fini(&reply.body);
            refused++;
        } else {
            edge_api_request_gone(w->core, i, w->now, w->out);
        }
    }
    return refused;
}

EDGE_TEST(http_requests_count_against_the_user_rate_limit)
{
    world *w = *state;
    admit(w);
    /* edge.burst allows 500 requests and admit() used one, so 101 of the 600 are rate limited. */
    assert_int_equal(count_limited(w, 600, "", w->token), 101);
}

/* An API key acts as its own user, "app", unless the request's `as` field names another user. The backend may need to
 * message every user, so "app" is exempt from the per-user rate limit. The tenant's limit still applies. Other users
 * are limited as usual. */
EDGE_TEST(app_user_is_exempt_from_the_user_rate_limit)
{
    world *w = *state;
    char key[EDGE_API_KEY_MAX + 1];
    make_key(w, key);
    assert_int_equal(count_limited(w, 5000, "", key), 0);
    assert_int_equal(count_limited(w, 5000, "{\"as\":\"app\",\"app_user\":true}", key), 0);
    char name[] = "Ann";
    call(w, 1000, "ping", "{\"as\":\"ann\"}", key); /* the edge caches its lookup of the user */
    answer_named(w, name);
    expect_reply(w, 1000, 200, "\"pong\"");
    assert_int_equal(count_limited(w, 600, "{\"as\":\"ann\"}", key), 101);
    mesh_conf *limits = mesh_conf_new();
    assert_int_equal(mesh_conf_set(limits, "edge.tenant_rate", "20"), MESH_OK);
    edge_core_set_limits(w->core, limits);
    advance_clock(w, 1000);
    edge_collect(w);
    /* One second has passed, so the tenant's rate limit allows 20 of the 600 requests. */
    assert_int_equal(count_limited(w, 600, "", key), 580);
    edge_core_set_limits(w->core, w->conf);
    mesh_conf_destroy(&limits);
}
