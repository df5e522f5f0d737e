/* Tests the per-tenant socket and rate limits, which keep one tenant's load from affecting the others. */
#include "edge/core/api_request.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/rate_tenant.h"
#include "edge/session/core_state.h"
#include "mesh/conf/family_limits.h"
#include "mesh/fairness/suspects.h"
#include "tests/fixtures/edge/edge.h"

enum { CAPACITY = 10 };

static void restart(world *w, const char *share, const char *rate)
{
    assert_int_equal(mesh_conf_set(w->conf, "edge.max_sockets", "10"), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "edge.tenant_share", share), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "edge.tenant_rate", rate), MESH_OK);
    edge_core_destroy(&w->core);
    w->core = edge_core_new(
        &(edge_core_conf){ .conf = w->conf, .self = EDGE1, .seed = 7, .keys = edge_jwt_keys_of_text(world_key) },
        w->now);
    edge_core_up(w->core, ROUTER1, 101, w->now, w->out);
    set_ring(w, true, false);
    assert_mesh_idle(w);
}

/* Sends hello as a user of this tenant. Returns the immediate output, which is empty if the hello was accepted. */
static const char *send_hello(world *w, const char *tenant, int user, edge_session_id *id)
{
    char name[16];
    snprintf(name, sizeof name, "u%d", user);
    char *token = edge_jwt_create(world_key, name, tenant, NULL, w->now.wall / 1000, 3600);
    *id = open_socket(w, EDGE_JSON, token);
    free(token);
    send_json(w, *id, "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\"}");
    edge_collect(w);
    return read_output(w, *id);
}

EDGE_TEST(tenant_is_limited_to_its_share_of_sockets)
{
    world *w = *state;
    edge_session_id id, last = 0;
    restart(w, "75", "0");
    for (int i = 0; i < 8; i++) { /* 75% of 10 rounds up to 8 */
        assert_string_equal(send_hello(w, "acme", i, &last), "");
    }
    const char *output = send_hello(w, "acme", 8, &id);
    assert_non_null(strstr(output, "\"rate_limited\""));
    assert_true(strtoul(strstr(output, "\"after_ms\":") + 11, NULL, 10) >= 1000);
    assert_int_equal(w->close_code, 4103);
    edge_core_closed(w->core, id, w->now, w->out);
    assert_string_equal(send_hello(w, "default", 1, &id), "");
    edge_core_closed(w->core, last, w->now, w->out);
    assert_string_equal(send_hello(w, "acme", 9, &id), "");
    assert_int_equal(edge_metric(w, "parley_edge_tenant_limited_total{node=\"edge1\",reason=\"sockets\"}"), 1);
    edge_collect(w);
}

/* The process's file descriptor limit allows fewer sockets than are configured. A tenant's share is a percentage of the
 * lower number. */
EDGE_TEST(share_is_based_on_the_available_sockets)
{
    world *w = *state;
    edge_session_id id;
    restart(w, "50", "0");
    edge_core_set_sockets(w->core, 4);
    assert_string_equal(send_hello(w, "acme", 0, &id), "");
    assert_string_equal(send_hello(w, "acme", 1, &id), "");
    assert_non_null(strstr(send_hello(w, "acme", 2, &id), "\"rate_limited\""));
    assert_string_equal(send_hello(w, "default", 0, &id), "");
    assert_int_equal(edge_core_open(w->core, EDGE_JSON, NULL, w->now, &id), MESH_FULL);
    edge_collect(w);
}

EDGE_TEST(only_tenant_may_use_all_sockets)
{
    world *w = *state;
    edge_session_id id;
    assert_int_equal(mesh_conf_set(w->conf, "cluster.tenants", " default "), MESH_OK);
    restart(w, "50", "0");
    for (int i = 0; i < CAPACITY; i++) {
        assert_string_equal(send_hello(w, "default", i, &id), "");
    }
    edge_collect(w);
}

/* Sends GET /v1/chats as a user. Returns the HTTP status, or 0 if the request was forwarded to the mesh. */
static unsigned ask(world *w, const char *tenant, int user)
{
    char name[16];
    edge_reply reply;
    snprintf(name, sizeof name, "u%d", user);
    char *token = edge_jwt_create(world_key, name, tenant, NULL, w->now.wall / 1000, 3600);
    edge_api_request call = { .caller = 1, .get = true, .name = text("chats"), .token = text(token) };
    assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
    bool answered = edge_api_request_next(w->core, w->now, w->out, &reply);
    free(token);
    if (answered) {
        mesh_buf_fini(&reply.body);
    }
    edge_api_request_gone(w->core, 1, w->now, w->out);
    edge_collect(w);
    return answered ? reply.status : 0;
}

EDGE_TEST(requests_are_rate_limited_per_tenant)
{
    world *w = *state;
    restart(w, "100", "2");
    int n = 0;
    while (ask(w, "acme", n) == 0) { /* a different user each time */
        assert_true(++n < 100);
    }
    assert_int_equal(n, 2 * EDGE_RATE_TENANT_BURST_S);
    assert_int_equal(ask(w, "acme", n), 429);
    assert_int_equal(ask(w, "default", n), 0);
    advance_clock(w, 1000);
    assert_int_equal(ask(w, "acme", n), 0);
    assert_true(edge_metric(w, "parley_edge_tenant_limited_total{node=\"edge1\",reason=\"rate\"}") >= 2);
}

/* Creates a configuration with tenant-specific limits for acme. */
static mesh_conf *own_limits(const char *sockets, const char *rate)
{
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set_tenant(conf, "acme", "sockets", sockets), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(conf, "acme", "rate", rate), MESH_OK);
    return conf;
}

EDGE_TEST(tenant_specific_limits_apply_on_reload)
{
    world *w = *state;
    edge_session_id id;
    restart(w, "100", "0");
    mesh_conf *few = own_limits("2", "1"), *more = own_limits("3", "2");
    assert_string_equal(send_hello(w, "acme", 0, &id), "");
    edge_core_set_limits(w->core, few);
    assert_string_equal(send_hello(w, "acme", 1, &id), "");
    assert_non_null(strstr(send_hello(w, "acme", 2, &id), "\"rate_limited\""));
    for (int i = 0; i < 3; i++) {
        assert_string_equal(send_hello(w, "default", i, &id), "");
    }
    edge_core_set_limits(w->core, more);
    assert_string_equal(send_hello(w, "acme", 2, &id), "");
    assert_non_null(strstr(send_hello(w, "acme", 3, &id), "\"rate_limited\""));
    edge_core_set_limits(w->core, w->conf);
    assert_string_equal(send_hello(w, "acme", 3, &id), "");
    mesh_conf_destroy(&few);
    mesh_conf_destroy(&more);
}

EDGE_TEST(rate_limited_tenant_does_not_slow_the_others)
{
    world *w = *state;
    restart(w, "100", "0");
    mesh_conf *own = own_limits("10", "1");
    edge_core_set_limits(w->core, own);
    for (int i = 0; i < EDGE_RATE_TENANT_BURST_S; i++) {
        assert_int_equal(ask(w, "acme", i), 0);
    }
    assert_int_equal(ask(w, "acme", 0), 429);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(ask(w, "default", i), 0);
    }
    edge_core_set_limits(w->core, w->conf);
    assert_int_equal(ask(w, "acme", 0), 0);
    mesh_conf_destroy(&own);
}

/* ---- API keys ---- */

static char key_text[EDGE_API_KEY_MAX + 1];

/* acme's only socket is in use. */
static void start_with_key(world *w, const char *rate)
{
    static edge_api_keys keys = {
        .n = 1,
        .all = { { .name = "backend", .tenant = "acme", .user = "app", .rights = EDGE_RIGHT_READ | EDGE_RIGHT_USERS } }
    };
    edge_session_id id;
    assert_int_equal(mesh_conf_set_tenant(w->conf, "acme", "sockets", "1"), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(w->conf, "acme", "rate", rate), MESH_OK);
    edge_api_key_generate(&keys.all[0], key_text);
    edge_core_set_api_keys(w->core, &keys);
    assert_string_equal(send_hello(w, "acme", 0, &id), "");
}

/* Repeats a request until it gets this status. Returns the number of requests that then wait for the store. */
static unsigned count_accepted(world *w, const char *type, unsigned status)
{
    static uint64_t last_caller = 100;
    edge_reply reply;
    for (unsigned n = 0;; n++) {
        edge_api_request call = { .caller = ++last_caller,
                                  .name = text(type),
                                  .token = text(key_text),
                                  .body = text("{\"user\":\"u0\",\"strict\":false}") };
        assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
        edge_collect(w);
        if (edge_api_request_next(w->core, w->now, w->out, &reply)) {
            mesh_buf_fini(&reply.body);
            assert_int_equal(reply.status, status);
            return n;
        }
    }
}

EDGE_TEST(key_requests_and_bans_have_bounded_places_of_their_own)
{
    world *w = *state;
    edge_session_id id;
    start_with_key(w, "0");
    assert_int_equal(count_accepted(w, "chats", 429), EDGE_RATE_TENANT_KEY_REQUESTS);
    assert_int_equal(count_accepted(w, "user.ban", 429), EDGE_RATE_TENANT_KEY_REQUESTS);
    mesh_conf *larger = own_limits("200", "0");
    edge_core_set_limits(w->core, larger);
    assert_int_equal(count_accepted(w, "chats", 429), 199 - 2 * EDGE_RATE_TENANT_KEY_REQUESTS);
    assert_string_equal(send_hello(w, "acme", 1, &id), ""); /* the sockets were only borrowed */
    edge_core_set_limits(w->core, w->conf);
    mesh_conf_destroy(&larger);
}

EDGE_TEST(bans_and_revocations_share_a_rate_of_their_own)
{
    world *w = *state;
    start_with_key(w, "2");
    assert_int_equal(count_accepted(w, "chats", 429), 2 * EDGE_RATE_TENANT_BURST_S);
    assert_int_equal(count_accepted(w, "user.ban", 429), 2 * EDGE_RATE_TENANT_BURST_S);
    advance_clock(w, 1000);
    assert_int_equal(count_accepted(w, "user.revoke", 429), 2);
    assert_int_equal(count_accepted(w, "chats", 429), 2);
}

EDGE_TEST(bans_pass_while_their_tenant_overloads_the_shard)
{
    world *w = *state;
    start_with_key(w, "0");
    for (unsigned i = 0; i < EDGE_LOAD_SHED_MIN; i++) {
        edge_load_shed_add(w->core->load_shed, 0, mesh_suspects_tenant("acme"), w->now.mono);
    }
    advance_clock(w, EDGE_LOAD_SHED_SLOW + 1);
    assert_int_equal(count_accepted(w, "chats", 503), 0);
    assert_int_equal(count_accepted(w, "user.ban", 429), EDGE_RATE_TENANT_KEY_REQUESTS);
}

/* ---- families ---- */

static void restart_with_family(world *w, const char *rate)
{
    assert_int_equal(mesh_conf_set(w->conf, "cluster.tenants", "default org-*"), MESH_OK);
    restart(w, "80", rate);
}

EDGE_TEST(tenant_of_a_family_gets_a_tenth_of_the_sockets)
{
    world *w = *state;
    edge_session_id id;
    assert_int_equal(mesh_conf_set(w->conf, "cluster.tenants", "org-*"), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(w->conf, "org-big", "sockets", "2"), MESH_OK);
    restart(w, "80", "0");
    assert_string_equal(send_hello(w, "org-1", 0, &id), "");
    assert_non_null(strstr(send_hello(w, "org-1", 1, &id), "\"rate_limited\""));
    assert_string_equal(send_hello(w, "org-big", 0, &id), "");
    assert_string_equal(send_hello(w, "org-big", 1, &id), "");
    assert_int_equal(edge_rate_tenant_transfers(w->core, "org-1/u0"), 1);
    assert_int_equal(edge_rate_tenant_transfers(w->core, "org-big/u0"), 2);
    assert_int_equal(edge_rate_tenant_transfers(w->core, "default/u0"), SIZE_MAX);
    edge_collect(w);
}

static uint64_t limit_of(world *w, const char *tenant, mesh_tenant_limit limit)
{
    edge_session_id id;
    assert_string_equal(send_hello(w, tenant, 0, &id), "");
    uint64_t value = edge_rate_tenant_limit(edge_session_find(w->core, id), limit);
    edge_core_closed(w->core, id, w->now, w->out);
    edge_collect(w);
    return value;
}

EDGE_TEST(only_a_family_has_a_default_rate_and_upload_quota)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set_tenant(w->conf, "org-big", "rate", "0"), MESH_OK);
    restart_with_family(w, "0");
    assert_int_equal(limit_of(w, "org-1", MESH_TENANT_RATE), MESH_FAMILY_RATE);
    assert_int_equal(limit_of(w, "org-1", MESH_TENANT_UPLOADS), 1000);
    assert_int_equal(limit_of(w, "org-big", MESH_TENANT_RATE), 0);
    assert_int_equal(limit_of(w, "default", MESH_TENANT_RATE), 0);
    assert_int_equal(limit_of(w, "default", MESH_TENANT_UPLOADS), 0);
    restart_with_family(w, "5000");
    assert_int_equal(limit_of(w, "org-1", MESH_TENANT_RATE), 5000);
}

/* Lets a session of the tenant spend `requests` and leave. The tenant must already have an entry, or fit. */
static void visit(world *w, unsigned tenant, int64_t requests)
{
    char user[32];
    snprintf(user, sizeof user, "org-%u/u", tenant);
    edge_session s = { .user = user };
    assert_true(edge_rate_tenant_join(&(mesh_turn){ w->now, w->out, w->arena }, w->core, &s, 0));
    edge_rate_tenant_charge(&s, requests * EDGE_TOKEN_BUCKET_REQUEST);
    edge_rate_tenant_leave(w->core, &s);
}

EDGE_TEST(eviction_bounds_the_table_and_resets_no_rate_limit)
{
    world *w = *state;
    restart_with_family(w, "1");
    visit(w, 0, EDGE_RATE_TENANT_BURST_S);
    for (unsigned i = 1; i < EDGE_RATE_TENANT_IDLE_MAX + 100; i++) {
        visit(w, i, 0);
    }
    assert_int_equal(mesh_table_size(w->core->tenants), EDGE_RATE_TENANT_IDLE_MAX);
    assert_int_equal(ask(w, "org-0", 0), 429);
}

EDGE_TEST(new_tenant_waits_while_no_idle_one_has_refilled)
{
    world *w = *state;
    restart_with_family(w, "1");
    for (unsigned i = 0; i < EDGE_RATE_TENANT_IDLE_MAX; i++) {
        visit(w, i, 1);
    }
    assert_int_equal(ask(w, "org-new", 0), 429);
    advance_clock(w, 1000);
    assert_int_equal(ask(w, "org-new", 0), 0);
}

/* Searches the tenant's users, and reports that the store has visited every slot. */
static void search_all_slots(world *w, const char *tenant)
{
    free(w->token);
    w->token = edge_jwt_create(world_key, "ann", tenant, NULL, w->now.wall / 1000, 3600);
    send_json(w, login(w), "{\"type\":\"user.search\",\"id\":2,\"prefix\":\"a\"}");
    Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_DIRECTORY_SCAN);
    msg->directory_scan->slot = msg->directory_scan->visited = MESH_SLOTS;
    MESH_MSG(response, DIRECTORY_SCAN, directory_scan, msg->directory_scan);
    answer(w, ROUTER1, msg->corr, &response);
}

EDGE_TEST(tenant_of_a_family_pays_for_the_slots_of_a_scan)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "edge.user_search", "1"), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(w->conf, "org-*", "sockets", "3"), MESH_OK);
    restart_with_family(w, "10");
    search_all_slots(w, "org-1");
    assert_int_equal(ask(w, "org-1", 0), 429);
    search_all_slots(w, "default");
    assert_int_equal(ask(w, "default", 0), 0);
}
