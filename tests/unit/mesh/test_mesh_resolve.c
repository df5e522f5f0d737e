/* Tests DNS resolution, filtering and caching of host names that clients supply. Only localhost is looked up. */
#include "mesh/base/alloc.h"
#include "mesh/http/resolve.h"
#include "mesh/os/loop.h"
#include "store/apply/model/user.h"
#include "tests/fixtures/fixture.h"

typedef struct asking {
    mesh_loop *loop;
    mesh_resolver *resolver;
    int answers;
    mesh_http_error trouble;
    char pins[MESH_RESOLVE_PINS_MAX];
} asking;

static void on_done(void *arg, mesh_http_error trouble, const char *pins)
{
    asking *a = arg;
    a->answers++;
    a->trouble = trouble;
    snprintf(a->pins, sizeof a->pins, "%s", pins ? pins : "");
}

static mesh_ms turn(void *arg, mesh_time now)
{
    asking *a = arg;
    if (a->answers > 0) {
        mesh_loop_stop(a->loop);
    }
    return now.mono + 5; /* wake up every 5 ms, because the resolver does not trigger turns */
}

static void end(void *object)
{
    asking *a = object;
    mesh_resolver_destroy(&a->resolver);
    mesh_loop_destroy(&a->loop);
    free(a);
}

static asking *begin(mesh_allow *allow, const char *exceptions)
{
    asking *a = mesh_alloc(sizeof *a);
    assert_int_equal(mesh_ip_filter_parse(exceptions, allow), MESH_OK);
    a->loop = mesh_loop_new(turn, a);
    a->resolver = mesh_resolver_new(a->loop, allow);
    fixture_keep(a, end);
    return a;
}

TEST(allowed_host_name_is_cached)
{
    mesh_allow allow;
    asking *a = begin(&allow, "127.0.0.0/8 ::1");
    mesh_resolve(a->resolver, "localhost", "443", on_done, a);
    assert_int_equal(a->answers, 0);
    mesh_loop_run(a->loop);
    assert_int_equal(a->trouble, MESH_HTTP_ANSWERED);
    assert_non_null(strstr(a->pins, "127.0.0.1"));
    assert_memory_equal(a->pins, "+localhost:443:", 15);
    mesh_resolve(a->resolver, "localhost", "443", on_done, a);
    assert_int_equal(a->answers, 2);
}

TEST(blocked_host_name_is_not_cached)
{
    mesh_allow allow;
    asking *a = begin(&allow, "");
    for (int i = 0; i < 2; i++) {
        a->answers = 0;
        mesh_resolve(a->resolver, "localhost", "443", on_done, a);
        assert_int_equal(a->answers, 0);
        mesh_loop_run(a->loop);
        assert_int_equal(a->trouble, MESH_HTTP_BAD_ADDRESS);
        assert_string_equal(a->pins, "");
    }
}

TEST(concurrent_lookups_are_limited)
{
    mesh_allow allow;
    char port[16];
    asking *a = begin(&allow, "127.0.0.0/8 ::1");
    for (int i = 0; i < MESH_RESOLVE_LOOKUPS; i++) {
        snprintf(port, sizeof port, "%d", 1000 + i);
        mesh_resolve(a->resolver, "localhost", port, on_done, a);
    }
    assert_int_equal(a->answers, 0);
    mesh_resolve(a->resolver, "localhost", "443", on_done, a);
    assert_int_equal(a->answers, 1);
    assert_int_equal(a->trouble, MESH_HTTP_TIMEOUT);
}

TEST(overlong_host_name_is_rejected)
{
    mesh_allow allow;
    char host[MESH_RESOLVE_HOST_MAX + 40];
    asking *a = begin(&allow, "");
    memset(host, 'x', sizeof host);
    host[sizeof host - 1] = '\0';
    mesh_resolve(a->resolver, host, "443", on_done, a);
    assert_int_equal(a->trouble, MESH_HTTP_BAD_ADDRESS);
}

TEST(requests_for_one_name_share_a_lookup)
{
    mesh_allow allow;
    asking *a = begin(&allow, "127.0.0.0/8 ::1");
    for (int i = 0; i < 2 * MESH_RESOLVE_LOOKUPS; i++) {
        mesh_resolve(a->resolver, "localhost", "443", on_done, a);
    }
    assert_int_equal(a->answers, 0);
    mesh_loop_run(a->loop);
    assert_int_equal(a->answers, 2 * MESH_RESOLVE_LOOKUPS);
    assert_int_equal(a->trouble, MESH_HTTP_ANSWERED);
}

/* Each of a user's devices can have a Web Push host whose lookup hangs. */
TEST(lookups_for_all_devices_of_a_user_leave_room_for_others)
{
    mesh_allow allow;
    char port[16];
    asking *a = begin(&allow, "127.0.0.0/8 ::1");
    for (int i = 0; i < STORE_DEVICES_MAX + 1; i++) {
        snprintf(port, sizeof port, "%d", 1000 + i);
        mesh_resolve(a->resolver, "localhost", port, on_done, a);
    }
    assert_int_equal(a->answers, 0); /* none was rejected */
}
