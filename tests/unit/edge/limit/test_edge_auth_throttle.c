/* Tests the per-address rate limits on authentication. A client that exceeds the limit on rejected tokens must not lock
 * out previously accepted tokens from the same address. */
#include "edge/core/api_request.h"
#include "edge/limit/auth_throttle.h"
#include "edge/limit/rate_ip.h"
#include "tests/fixtures/edge/edge.h"

enum { NOBODY, OFFICE, HOME }; /* client addresses; NOBODY is exempt from the limits */

/* Sets the per-address rates and resets the throttle. */
static void set_limits(world *w, const char *hellos, const char *refused, const char *passwords)
{
    assert_int_equal(mesh_conf_set(w->conf, "edge.address_hellos", hellos), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "edge.address_refused", refused), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "edge.address_passwords", passwords), MESH_OK);
    edge_auth_throttle_fini(w->core);
    edge_auth_throttle_init(w->core);
    edge_auth_throttle_set_limits(w->core);
}

/* Sends hello from this address and returns the immediate output. */
static const char *hello(world *w, uint64_t address, const char *token)
{
    edge_session_id id = open_socket(w, EDGE_JSON, token);
    edge_core_set_address(w->core, id, address);
    send_json(w, id, "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\"}");
    return read_output(w, id);
}

EDGE_TEST(address_is_rate_limited_after_too_many_invalid_tokens)
{
    world *w = *state;
    set_limits(w, "0", "1", "0");
    for (int i = 0; i < EDGE_ADDRESS_BURST_S; i++) {
        assert_non_null(strstr(hello(w, OFFICE, "bad"), "\"unauthorized\""));
    }
    const char *output = hello(w, OFFICE, "bad");
    assert_non_null(strstr(output, "\"rate_limited\""));
    assert_non_null(strstr(output, "\"retry\":\"same\""));
    assert_in_range(strtoul(strstr(output, "\"after_ms\":") + 11, NULL, 10), 1000, 2000 + EDGE_AUTH_THROTTLE_JITTER_MS);
    assert_int_equal(w->close_code, 4103);
    assert_int_equal(edge_metric(w, "parley_edge_address_limited_total{node=\"edge1\",reason=\"refused_tokens\"}"), 1);
    assert_non_null(strstr(hello(w, HOME, "bad"), "\"unauthorized\""));
    assert_non_null(strstr(hello(w, NOBODY, "bad"), "\"unauthorized\""));
    advance_clock(w, 1000);
    assert_non_null(strstr(hello(w, OFFICE, "bad"), "\"unauthorized\""));
}

EDGE_TEST(known_token_is_accepted_from_a_throttled_address)
{
    world *w = *state;
    set_limits(w, "0", "1", "0");
    char *fresh = edge_jwt_create(world_key, "zoe", NULL, NULL, w->now.wall / 1000, 3600);
    assert_string_equal(hello(w, OFFICE, w->token), ""); /* accepted: the attach is pending */
    for (int i = 0; i < EDGE_ADDRESS_BURST_S; i++) {
        (void)hello(w, OFFICE, "bad");
    }
    assert_string_equal(hello(w, OFFICE, w->token), "");
    assert_non_null(strstr(hello(w, OFFICE, fresh), "\"rate_limited\""));
    advance_clock(w, 2 * 3600 * 1000); /* The accepted token expires, so it loses its exemption from the limit. */
    for (int i = 0; i < EDGE_ADDRESS_BURST_S; i++) {
        assert_null(strstr(hello(w, OFFICE, i == 0 ? w->token : "bad"), "\"rate_limited\""));
    }
    assert_non_null(strstr(hello(w, OFFICE, w->token), "\"rate_limited\""));
    edge_collect(w);
    free(fresh);
}

EDGE_TEST(hellos_are_rate_limited_per_address)
{
    world *w = *state;
    set_limits(w, "1", "0", "0");
    for (int i = 0; i < EDGE_ADDRESS_BURST_S; i++) {
        assert_non_null(strstr(hello(w, OFFICE, "bad"), "\"unauthorized\""));
    }
    assert_non_null(strstr(hello(w, OFFICE, w->token), "\"rate_limited\""));
    assert_string_equal(hello(w, HOME, w->token), "");
    edge_collect(w);
}

/* ---- over HTTP ---- */

static unsigned status_of(world *w, const edge_api_request *call, uint32_t *after_ms)
{
    edge_reply reply;
    assert_int_equal(edge_api_request_take(w->core, call, w->now, w->out), MESH_OK);
    if (!edge_api_request_next(w->core, w->now, w->out, &reply)) {
        return 0;
    }
    mesh_buf_fini(&reply.body);
    *after_ms = reply.after_ms;
    return reply.status;
}

EDGE_TEST(unauthenticated_http_requests_are_rate_limited)
{
    world *w = *state;
    uint32_t after_ms;
    edge_api_request none = { .caller = 1, .get = true, .name = text("chats"), .address = OFFICE };
    edge_api_request key = none;
    key.token = text("parley_0123456789abcdef0123456789abcdef");
    set_limits(w, "0", "1", "0");
    for (int i = 0; i < EDGE_ADDRESS_BURST_S; i++) {
        assert_int_equal(status_of(w, i % 2 == 0 ? &none : &key, &after_ms), 401);
    }
    assert_int_equal(status_of(w, &none, &after_ms), 429);
    assert_true(after_ms >= 1000);
    assert_int_equal(status_of(w, &key, &after_ms), 429);
    assert_false(edge_api_request_has_valid_token(w->core, text(w->token), OFFICE, w->now));
    assert_true(edge_api_request_has_valid_token(w->core, text(w->token), HOME, w->now));
}

EDGE_TEST(password_requests_are_rate_limited_per_address)
{
    world *w = *state;
    uint32_t after_ms;
    char body[200];
    set_limits(w, "0", "0", "1");
    assert_int_equal(mesh_conf_set(w->conf, "cluster.accounts", "on"), MESH_OK);
    unsigned status = 0;
    int n = 0;
    for (; status == 0 && n < 100; n++) { /* a different user each time */
        (void)snprintf(body, sizeof body, "{\"user\":\"u%d\",\"password\":\"long enough\",\"device\":\"phone\"}", n);
        edge_api_request sign_up = { .caller = (uint64_t)n + 1, .name = text("account.create"), .body = text(body) };
        sign_up.address = OFFICE;
        status = status_of(w, &sign_up, &after_ms);
    }
    assert_int_equal(status, 429);
    assert_int_equal(n - 1, EDGE_ADDRESS_BURST_S / EDGE_AUTH_THROTTLE_SIGNUP);
    edge_collect(w);
}
