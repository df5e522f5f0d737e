/* Tests which tenants may exceed a shared limit. */
#include "mesh/base/rand.h"
#include "mesh/fairness/tenant_usage.h"
#include "tests/fixtures/test.h"

enum { LIMIT = 100, TENANTS = 20 };

static size_t fill(mesh_tenant_usage *usage, uint64_t tenant)
{
    size_t n = 0;
    for (; mesh_tenant_usage_has_room(usage, tenant, LIMIT); n++) {
        mesh_tenant_usage_add(usage, tenant, 1);
    }
    return n;
}

TEST(lone_tenant_has_the_limit_and_all_others_together_as_much_again)
{
    mesh_tenant_usage *usage = mesh_tenant_usage_new();
    assert_int_equal(fill(usage, 1), LIMIT);
    assert_int_equal(fill(usage, 2), LIMIT / 2);
    assert_int_equal(fill(usage, 3), LIMIT / 2);
    assert_int_equal(fill(usage, 4), 0);
    mesh_tenant_usage_remove(usage, 1, LIMIT / 2);
    assert_int_equal(fill(usage, 1), 0);
    mesh_tenant_usage_destroy(&usage);
}

TEST(no_order_of_requests_exceeds_twice_the_limit)
{
    mesh_tenant_usage *usage = mesh_tenant_usage_new();
    mesh_rand rand = { 1 };
    size_t used[TENANTS] = { 0 }, total = 0;
    for (unsigned i = 0; i < 20000; i++) {
        const uint64_t tenant = mesh_rand_below(&rand, TENANTS);
        total -= used[tenant];
        if (mesh_rand_below(&rand, 2) == 0) {
            used[tenant] += fill(usage, tenant + 1);
        } else {
            const size_t ended = mesh_rand_below(&rand, used[tenant] + 1);
            mesh_tenant_usage_remove(usage, tenant + 1, ended);
            used[tenant] -= ended;
        }
        total += used[tenant];
        assert_int_equal(mesh_tenant_usage_total(usage), total);
        assert_true(used[tenant] <= LIMIT && total <= 2 * LIMIT);
    }
    mesh_tenant_usage_destroy(&usage);
}

TEST(only_a_recent_dominant_tenant_outweighs_the_others)
{
    mesh_tenant_usage *usage = mesh_tenant_usage_new();
    mesh_tenant_usage_record(usage, 1, 1000);
    assert_false(mesh_tenant_usage_is_outweighed(usage, 1));
    assert_true(mesh_tenant_usage_is_outweighed(usage, 2));
    for (unsigned i = 0; i < 2 * MESH_TENANT_USAGE_RECENT; i++) {
        mesh_tenant_usage_record(usage, 3 + i % 5, 1);
    }
    assert_false(mesh_tenant_usage_is_outweighed(usage, 2));
    mesh_tenant_usage_destroy(&usage);
}
