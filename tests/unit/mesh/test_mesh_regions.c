/* Tests the ranking of regions, and which layouts the config check accepts. */
#include <stdio.h>
#include <string.h>

#include "mesh/conf/regions.h"
#include "tests/fixtures/test.h"

static char problems[2000];

static void collect(void *arg, const char *what)
{
    (void)arg;
    const size_t n = strlen(problems);
    (void)snprintf(problems + n, sizeof problems - n, "%s\n", what);
}

/* Adds a node for each letter, which is its region. A `-` stands for none. */
static void add(mesh_conf *conf, mesh_role role, const char *regions)
{
    for (size_t i = 0; regions[i] != '\0'; i++) {
        mesh_node_conf node = { .role = role, .region = { regions[i] != '-' ? regions[i] : '\0' } };
        snprintf(node.name, sizeof node.name, "%s%zu", mesh_role_name(role), i + 1);
        if (role != MESH_EDGE) {
            snprintf(node.endpoint, sizeof node.endpoint, "inproc://%s", node.name);
        }
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
    }
}

static mesh_conf *layout(const char *homes, const char *stores, const char *routers, const char *edges)
{
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set(conf, "cluster.home_regions", homes), MESH_OK);
    add(conf, MESH_STORE, stores);
    add(conf, MESH_ROUTER, routers);
    add(conf, MESH_EDGE, edges);
    problems[0] = '\0';
    return conf;
}

#define MAJORITY(region, n, of)                                                                                        \
    "region " region ": has " n " of the " of " stores of shard 0, so its loss would stop the shard; place them "      \
    "1+1+1 or 2+2+1 in three regions\n"

TEST(home_regions_require_a_layout_that_survives_the_loss_of_each_region)
{
    static const struct {
        const char *homes, *stores, *routers, *edges, *problems;
    } rows[] = {
        { "a b c", "abc", "abc", "abc", "" },
        { "  b   a ", "abcab", "ab", "ad", "" },
        { "", "aab", "a", "a", "" },
        { "a b", "aab", "ab", "ab", MAJORITY("a", "2", "3") },
        { "a b", "abbcb", "ab", "ab", MAJORITY("b", "3", "5") },
        { "a", "abc", "aa", "ab", "region a: its loss would leave no router node; add one in another region\n" },
        { "a", "abc", "ab", "c", "region c: its loss would leave no edge node; add one in another region\n" },
        { "a", "ab-", "ab", "ab", "node store3: has no region, which cluster.home_regions requires\n" },
        { "a c", "abc", "ab", "ab", "cluster.home_regions: region c has no router\n" },
        { "d", "abc", "ad", "ab", "cluster.home_regions: region d has no store of shard 0\n" },
        { "a b a", "abc", "ab", "ab", "cluster.home_regions: lists a twice\n" },
        { "a,b", "abc", "ab", "ab", "" },
        { "A b", "abc", "ab", "ab", "cluster.home_regions: word 1 is not a region name ([a-z0-9-])\n" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        mesh_conf *conf = layout(rows[i].homes, rows[i].stores, rows[i].routers, rows[i].edges);
        const size_t found = mesh_regions_check(conf, collect, NULL);
        assert_string_equal(problems, rows[i].problems);
        assert_int_equal(found, rows[i].problems[0] != '\0');
        mesh_conf_destroy(&conf);
    }
}

TEST(home_regions_require_leader_balancing)
{
    mesh_conf *conf = layout("a", "abc", "ab", "ab");
    assert_int_equal(mesh_conf_set(conf, "store.balance_leaders_s", "0"), MESH_OK);
    (void)mesh_conf_check(conf, collect, NULL);
    assert_non_null(strstr(problems, "while store.balance_leaders_s is 0"));
    mesh_conf_destroy(&conf);
}

TEST(without_home_regions_only_stores_in_several_regions_cause_a_warning)
{
    static const char *const rows[][2] = { { "aab", MAJORITY("a", "2", "3") }, { "aaa", "" }, { "---", "" } };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        mesh_conf *conf = layout("", rows[i][0], "ab", "ab");
        mesh_regions_warn(conf, collect, NULL);
        assert_string_equal(problems, rows[i][1]);
        mesh_conf_destroy(&conf);
    }
}

TEST(regions_that_are_no_home_rank_last)
{
    mesh_conf *conf = layout("b a", "abc-", "", "");
    static const size_t ranks[] = { 1, 0, 2, 2 };
    for (mesh_peer i = 0; i < 4; i++) {
        assert_int_equal(mesh_regions_rank(conf, mesh_conf_node(conf, i)), ranks[i]);
    }
    assert_true(mesh_regions_differ(mesh_conf_node(conf, 0), mesh_conf_node(conf, 1)));
    assert_false(mesh_regions_differ(mesh_conf_node(conf, 0), mesh_conf_node(conf, 3)));
    mesh_conf_destroy(&conf);
}

static uint32_t checksum_of(const char *homes, const char *stores, const char *edges)
{
    mesh_conf *conf = layout(homes, stores, "-", edges);
    const uint32_t sum = mesh_conf_checksum(conf);
    mesh_conf_destroy(&conf);
    return sum;
}

TEST(all_regions_except_those_of_edges_change_the_checksum)
{
    const uint32_t plain = checksum_of("", "-", "-");
    assert_int_equal(checksum_of("", "-", "a"), plain);
    assert_int_not_equal(checksum_of("", "a", "-"), plain);
    assert_int_not_equal(checksum_of("a b", "-", "-"), checksum_of("b a", "-", "-"));
}
