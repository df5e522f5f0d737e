/* Tests mesh_conf_check, which finds problems in a cluster configuration whose individual settings are all valid. */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/conf/conf.h"
#include "tests/fixtures/test.h"

#define KEY "cluster\n    hash_key = \"000102030405060708090a0b0c0d0e0f\"\n"

static char why[512];

static mesh_err load(mesh_conf *conf, const char *text)
{
    char path[] = "/tmp/parley-conf-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    (void)close(fd);
    why[0] = '\0';
    mesh_err err = mesh_conf_load(conf, path, why, sizeof why);
    (void)unlink(path);
    return err;
}

static char problems[2000];

static void collect(void *arg, const char *what)
{
    (void)arg;
    size_t n = strlen(problems);
    (void)snprintf(problems + n, sizeof problems - n, "%s\n", what);
}

static void assert_problems(const char *text, const char *expected)
{
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, text), MESH_OK);
    problems[0] = '\0';
    size_t n = mesh_conf_check(conf, collect, NULL);
    assert_string_equal(problems, expected);
    for (const char *line = expected; (line = strchr(line, '\n')) != NULL; line++) {
        n--;
    }
    assert_int_equal(n, 0);
    mesh_conf_destroy(&conf);
}

#define EDGE "    edge1\n        role = edge\n"
#define ROUTER "    router1\n        role = router\n        endpoint = \"inproc://router1\"\n"
#define STORE(name, shard)                                                                                             \
    "    " name "\n        role = store\n        endpoint = \"inproc://" name "\"\n        shard = " shard "\n"
#define TOKENS "edge\n    token_key_file = \"/x\"\n"

TEST(hint_port_conflict_is_reported)
{
    static const struct {
        const char *store, *admin, *settings;
        const char *taken_by; /* the node that uses the port, or NULL */
    } rows[] = {
        { "tcp://10.0.0.1:7201", "7901", "", NULL },
        { "tcp://10.0.0.1:8101", "7901", "", "store1" },
        { "tcp://10.0.0.2:8101", "7901", "", NULL },
        { "tcp://10.0.0.1:7201", "8101", "", "router1" },
        { "tcp://10.0.0.1:8101", "7901", "router\n    hints_offset = 0\n", NULL },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char text[600], wanted[200];
        snprintf(text, sizeof text,
                 KEY "node\n" EDGE "    router1\n        role = router\n        endpoint = \"tcp://10.0.0.1:7101\"\n"
                     "        admin = %s\n    store1\n        role = store\n        endpoint = \"%s\"\n%s",
                 rows[i].admin, rows[i].store, rows[i].settings);
        mesh_conf *conf = mesh_conf_new();
        assert_int_equal(load(conf, text), MESH_OK);
        problems[0] = '\0';
        (void)mesh_conf_check(conf, collect, NULL);
        snprintf(wanted, sizeof wanted,
                 "node router1: its hint port 8101 is already used by node %s; change router.hints_offset\n",
                 rows[i].taken_by != NULL ? rows[i].taken_by : "");
        assert_int_equal(strstr(problems, "hints") != NULL, rows[i].taken_by != NULL);
        assert_true(rows[i].taken_by == NULL || strstr(problems, wanted) != NULL);
        mesh_conf_destroy(&conf);
    }
}

#define ZONED(name, zone) STORE(name, "0") "        zone = " zone "\n"

TEST(shard_must_survive_the_loss_of_a_zone)
{
    assert_problems(KEY "node\n" EDGE ROUTER ZONED("s1", "a") TOKENS, "");
    assert_problems(KEY "node\n" EDGE ROUTER ZONED("s1", "a") ZONED("s2", "b") ZONED("s3", "c") TOKENS, "");
    assert_problems(KEY "node\n" EDGE ROUTER ZONED("s1", "a") ZONED("s2", "b") ZONED("s3", "c") ZONED("s4", "a")
                        ZONED("s5", "b") TOKENS,
                    "");
    assert_problems(KEY "node\n" EDGE ROUTER ZONED("s1", "a") ZONED("s2", "b") ZONED("s3", "b") TOKENS,
                    "node s2: zone b has 2 of the 3 stores of shard 0, so its failure would stop the shard; "
                    "place at most 1 in one zone\n");
    assert_problems(KEY "node\n" EDGE ROUTER ZONED("s1", "a") STORE("s2", "0") ZONED("s3", "c") TOKENS,
                    "node s2: has no zone, but another store of shard 0 has one; set it on all of them or on none\n");
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, KEY "node\n" ZONED("s1", "\"EU west\"")), MESH_MALFORMED);
    assert_non_null(strstr(why, "zone"));
    mesh_conf_destroy(&conf);
}

TEST(incomplete_cluster_is_reported)
{
    assert_problems(KEY "node\n" EDGE ROUTER STORE("store1", "0") TOKENS, "");
    assert_problems(KEY, "node: the cluster has no nodes\n");
    assert_problems(KEY "node\n" EDGE, "node: the cluster has no store\n"
                                       "node: the cluster has no router\n"
                                       "edge.token_key_file: not set; edges need it, or a JWK Set, to verify tokens\n");
    assert_problems(KEY "node\n" ROUTER STORE("store1", "0"), "node: the cluster has no edge\n");
    assert_problems(KEY "node\n" EDGE ROUTER STORE("store1", "0") STORE("store2", "0") TOKENS,
                    "node store1: shard 0 has 2 stores; a shard must have 1, 3 or 5\n");
    assert_problems(KEY "node\n" EDGE ROUTER STORE("store1", "1") TOKENS,
                    "node: no store has shard 0, which is required to store the ring\n");
    assert_problems(
        KEY "node\n" EDGE ROUTER "    store1\n        role = store\n        endpoint = tcp://127.0.0.1:1\n" TOKENS,
        "node router1: has an inproc endpoint, but node store1 has a tcp endpoint; all nodes must use the same "
        "transport\n"
        "node edge1: public_key is missing; it is required because tcp links are encrypted\n"
        "node router1: public_key is missing; it is required because tcp links are encrypted\n"
        "node store1: public_key is missing; it is required because tcp links are encrypted\n");
}

TEST(unreachable_endpoints_are_reported)
{
    static const struct {
        const char *endpoint, *problem;
    } rows[] = {
        { "tcp://store1.example:7101", "" },
        { "tcp://[2001:db8::1]:7101", "" },
        { "tcp://eth0:7101", "" },
        { "tcp://2001:db8::1:7101", "must be tcp://HOST:PORT or tcp://[IPv6]:PORT" },
        { "tcp://store1.example", "must be tcp://HOST:PORT or tcp://[IPv6]:PORT" },
        { "tcp://store1.example:0", "must be tcp://HOST:PORT or tcp://[IPv6]:PORT" },
        { "tcp://store1.example:70000", "must be tcp://HOST:PORT or tcp://[IPv6]:PORT" },
        { "tcp://:7101", "must be tcp://HOST:PORT or tcp://[IPv6]:PORT" },
        { "tcp://7101", "must be tcp://HOST:PORT or tcp://[IPv6]:PORT" },
        { "tcp://*:7101", "is a wildcard address; use a host that other nodes can reach" },
        { "tcp://0.0.0.0:7101", "is a wildcard address; use a host that other nodes can reach" },
        { "tcp://[::]:7101", "is a wildcard address; use a host that other nodes can reach" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char wanted[256] = "";
        mesh_conf *conf = mesh_conf_new();
        mesh_node_conf node = { .name = "s1", .role = MESH_STORE };
        strcpy(node.endpoint, rows[i].endpoint);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
        problems[0] = '\0';
        (void)mesh_conf_check(conf, collect, NULL);
        if (rows[i].problem[0] != '\0') {
            snprintf(wanted, sizeof wanted, "node s1: endpoint '%s' %s\n", rows[i].endpoint, rows[i].problem);
        }
        assert_int_equal(strstr(problems, ": endpoint '") != NULL, wanted[0] != '\0');
        assert_non_null(strstr(problems, wanted));
        mesh_conf_destroy(&conf);
    }
}

TEST(edge_host_must_be_a_host_name_or_address)
{
    static const struct {
        const char *host;
        bool good;
    } rows[] = {
        { "10.0.0.7", true },      { "::", true }, { "2001:db8::7", true },
        { "edge1.example", true }, { "*", true },  { "127.0.0.1:80", false },
        { "[::1]", false },        { "", false },  { "http://10.0.0.7", false },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        mesh_conf *conf = mesh_conf_new();
        assert_int_equal(mesh_conf_set(conf, "edge.host", rows[i].host), MESH_OK);
        problems[0] = '\0';
        (void)mesh_conf_check(conf, collect, NULL);
        assert_int_equal(strstr(problems, "edge.host: ") == NULL, rows[i].good);
        mesh_conf_destroy(&conf);
    }
}

#define THREE(a, b, c, shard) STORE(a, shard) STORE(b, shard) STORE(c, shard)

TEST(webhooks_require_a_push_node)
{
#define HOOK                                                                                                           \
    "hook\n    app\n        url = \"http://backend.test/\"\n        secret_file = key\n        events = message\n"
    /* No push node is configured, which is fine here because `parley serve` has a built-in one. */
    assert_problems(KEY "node\n" EDGE ROUTER STORE("store1", "0") TOKENS HOOK, "");
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(
        load(conf, KEY "node\n" EDGE "    store1\n        role = store\n        endpoint = tcp://10.0.0.1:1\n" HOOK),
        MESH_OK);
    problems[0] = '\0';
    (void)mesh_conf_check(conf, collect, NULL);
    assert_non_null(strstr(problems, "hook app: webhooks are sent by push nodes, but the cluster has no push node"));
    mesh_conf_destroy(&conf);
}

TEST(a_shard_has_one_three_or_five_stores)
{
#define REST KEY "node\n" EDGE ROUTER
    assert_problems(REST THREE("s1", "s2", "s3", "0") TOKENS, "");
    assert_problems(REST THREE("s1", "s2", "s3", "0") STORE("s4", "0") STORE("s5", "0") TOKENS, "");
    assert_problems(REST THREE("s1", "s2", "s3", "0") STORE("s4", "0") TOKENS,
                    "node s1: shard 0 has 4 stores; a shard must have 1, 3 or 5\n");
    assert_problems(REST THREE("s1", "s2", "s3", "0") THREE("s4", "s5", "s6", "0") TOKENS,
                    "node s1: shard 0 has 6 stores; a shard must have 1, 3 or 5\n");
    /* shards may differ in size and appear in any order */
    assert_problems(REST STORE("s1", "1") THREE("s2", "s3", "s4", "0") TOKENS, "");
    assert_problems(REST STORE("s1", "0") STORE("s2", "1") STORE("s3", "1") TOKENS,
                    "node s2: shard 1 has 2 stores; a shard must have 1, 3 or 5\n");
    assert_problems(REST STORE("s1", "0") THREE("s2", "s3", "s4", "2") TOKENS,
                    "node s2: has shard 2, but no store has shard 1; number shards from 0 without gaps\n");
    assert_problems(REST STORE("s1", "4000") TOKENS, "node: no store has shard 0, which is required to store the ring\n"
                                                     "node s1: has shard 4000, but no store has shard 3999; "
                                                     "number shards from 0 without gaps\n");
}

TEST(stores_are_found_by_shard)
{
    mesh_conf *conf = mesh_conf_new();
    mesh_peer stores[MESH_REPLICAS_MAX];
    assert_int_equal(mesh_conf_shards(conf), 0);
    assert_int_equal(load(conf, REST THREE("s1", "s2", "s3", "1") STORE("s0", "0") THREE("s4", "s5", "s6", "1")),
                     MESH_OK);
    assert_int_equal(mesh_conf_shards(conf), 2);
    assert_int_equal(mesh_conf_stores(conf, 0, stores), 1);
    assert_int_equal(stores[0], mesh_conf_find(conf, "s0"));
    assert_int_equal(mesh_conf_stores(conf, 1, stores), MESH_REPLICAS_MAX); /* limited to the size of the array */
    assert_int_equal(stores[2], mesh_conf_find(conf, "s3"));
    assert_int_equal(stores[4], mesh_conf_find(conf, "s5"));
    assert_int_equal(mesh_conf_stores(conf, 2, stores), 0);
    mesh_conf_destroy(&conf);
}

#define ALL REST STORE("s1", "0")

/* Each of these combinations of settings would prevent an edge from starting, or make it misbehave silently. */
TEST(conflicting_settings_are_reported)
{
    assert_problems(ALL TOKENS "media\n    s3_url = \"https://b.s3.example\"\n", "");
    assert_problems(ALL TOKENS "media\n    s3_url = \"b.s3.example\"\n",
                    "media.s3_url: must begin with https:// or http://\n");
    assert_problems(ALL TOKENS "media\n    s3_url = \"https://b.s3.example\"\n    dir = \"/x\"\n",
                    "media.dir: media.s3_url is also set; set only one of them\n");
    assert_problems(ALL "edge\n    token_jwks_url = \"http://id.example/keys\"\n",
                    "edge.token_jwks_url: must begin with https://\n");
    assert_problems(ALL TOKENS "    proxy_protocol = on\n",
                    "edge.proxy_protocol: is on, but edge.trusted_proxies is empty; list your proxies there\n");
    assert_problems(ALL TOKENS "    proxy_protocol = on\n    trusted_proxies = 127.0.0.1\n", "");
    assert_problems(KEY "    accounts = on\nnode\n" EDGE ROUTER STORE("s1", "0") "edge\n    token_jwks_file = \"/x\"\n",
                    "edge.token_key_file: not set; cluster.accounts needs it to issue tokens at login\n");
}

TEST(misspelled_environment_variables_are_reported)
{
    char *const environment[] = { "PARLEY_EDGE_PORT=1",
                                  "PARLEY_EDGE_PROT=1",
                                  "PARLEY_EDGE_MAX_SOCKETS_PER_ADDRESS=1",
                                  "PARLEY_STORE_=1",
                                  "PARLEY_STORE",
                                  "PARLEY=/usr/bin/parley",
                                  "PARLEY_URL=ws://x",
                                  "PARLEY_TOKEN=x",
                                  "EDGE_PROT=1",
                                  NULL };
    problems[0] = '\0';
    assert_int_equal(mesh_conf_check_environment(environment, collect, NULL), 2);
    assert_string_equal(problems, "PARLEY_EDGE_PROT: this environment variable does not match any setting\n"
                                  "PARLEY_STORE_: this environment variable does not match any setting\n");
}
