/* Tests which tenants a failure pauses. */
#include "mesh/fairness/breaker.h"
#include "tests/fixtures/test.h"

enum { THRESHOLD = 3, PAUSE_MS = 1000, HEALTHY = 5000 };

static int setup(void **state)
{
    *state = mesh_breaker_new(THRESHOLD);
    return 0;
}

static int teardown(void **state)
{
    mesh_breaker *b = *state;
    mesh_breaker_destroy(&b);
    return 0;
}

static void fail_users(mesh_breaker *b, uint64_t tenant, mesh_breaker_cause cause, mesh_ms now)
{
    for (uint64_t user = 1; user <= THRESHOLD; user++) {
        (void)mesh_breaker_fail(b, &(mesh_breaker_failure){ { tenant, user }, cause, PAUSE_MS, 60 * PAUSE_MS }, now);
    }
}

TEST_WITH(failing_tenants_pause_only_themselves, setup, teardown)
{
    mesh_breaker *b = *state;
    for (uint64_t tenant = 1; tenant <= 10; tenant++) {
        fail_users(b, tenant, MESH_BREAKER_USER, 0);
        mesh_breaker_succeed(b, HEALTHY, 0);
    }
    for (uint64_t tenant = 1; tenant <= 10; tenant++) {
        fail_users(b, tenant, MESH_BREAKER_USER, PAUSE_MS);
        assert_int_equal(mesh_breaker_paused_until(b, tenant), 3 * PAUSE_MS);
    }
    assert_false(mesh_breaker_is_open(b, HEALTHY));
    mesh_breaker_succeed(b, HEALTHY, 3 * PAUSE_MS + MESH_BREAKER_IDLE_MS);
    assert_false(mesh_breaker_has_open(b));
}

TEST_WITH(outage_pauses_all_tenants_until_any_success, setup, teardown)
{
    mesh_breaker *b = *state;
    for (uint64_t tenant = 1; tenant <= THRESHOLD; tenant++) {
        assert_false(mesh_breaker_is_open(b, HEALTHY));
        fail_users(b, tenant, MESH_BREAKER_USER, 0);
    }
    assert_int_equal(mesh_breaker_paused_until(b, HEALTHY), PAUSE_MS);
    mesh_breaker_succeed(b, HEALTHY, PAUSE_MS);
    assert_false(mesh_breaker_has_open(b));
}

TEST_WITH(one_tenant_extends_an_outage_only_once, setup, teardown)
{
    mesh_breaker *b = *state;
    fail_users(b, 1, MESH_BREAKER_SERVICE, 0);
    for (unsigned i = 0; i < 5; i++) {
        fail_users(b, 1, MESH_BREAKER_USER, mesh_breaker_paused_until(b, 1));
    }
    assert_int_equal(mesh_breaker_paused_until(b, HEALTHY), 3 * PAUSE_MS);
}

TEST_WITH(oldest_failing_tenant_is_forgotten_at_the_limit, setup, teardown)
{
    mesh_breaker *b = *state;
    for (uint64_t tenant = 1; tenant <= MESH_BREAKER_TENANTS + 1; tenant++) {
        fail_users(b, tenant, MESH_BREAKER_USER, 0);
        mesh_breaker_succeed(b, HEALTHY, 0);
    }
    assert_false(mesh_breaker_is_open(b, 1));
    assert_true(mesh_breaker_is_open(b, 2));
}
