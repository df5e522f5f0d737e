/* Tests the connection limit per IP address, loopback detection and trusted proxies. */
#include <arpa/inet.h>
#include <netinet/in.h>

#include "edge/net/conn_limit.h"
#include "tests/fixtures/fixture.h"

static const mesh_allow NO_PROXIES = { .n = 0 };

static struct sockaddr_storage address_of(const char *s)
{
    struct sockaddr_storage out = { 0 };
    struct sockaddr_in *v4 = (void *)&out;
    struct sockaddr_in6 *v6 = (void *)&out;
    if (inet_pton(AF_INET, s, &v4->sin_addr) == 1) {
        v4->sin_family = AF_INET;
    } else {
        assert_int_equal(inet_pton(AF_INET6, s, &v6->sin6_addr), 1);
        v6->sin6_family = AF_INET6;
    }
    return out;
}

static mesh_err hold(edge_conn_limit_table *table, const char *s, edge_conn_limit **out)
{
    struct sockaddr_storage peer = address_of(s);
    return edge_conn_limit_hold(table, (struct sockaddr *)&peer, out);
}

TEST(connections_are_limited_per_address)
{
    edge_conn_limit_table *table = edge_conn_limit_new(2, &NO_PROXIES);
    edge_conn_limit *a[5];
    assert_int_equal(hold(table, "10.0.0.1", &a[0]), MESH_OK);
    assert_int_equal(hold(table, "::ffff:10.0.0.1", &a[1]), MESH_OK); /* the same address */
    assert_ptr_equal(a[0], a[1]);
    assert_int_equal(hold(table, "10.0.0.1", &a[2]), MESH_FULL);
    assert_int_equal(hold(table, "2001:db8::1", &a[2]), MESH_OK);
    assert_int_equal(hold(table, "2001:db8::ffff:1", &a[3]), MESH_OK); /* the same /64 */
    assert_int_equal(hold(table, "2001:db8::2", &a[4]), MESH_FULL);
    assert_int_equal(hold(table, "2001:db8:0:1::1", &a[4]), MESH_OK);
    assert_int_equal(edge_conn_limit_count(table), 3);
    struct sockaddr_storage peer = address_of("10.0.0.1");
    edge_conn_limit *told[EDGE_CONN_LIMIT_EXCESS + 1];
    /* A few connections over the limit are kept open so that they can receive a 429 response. */
    for (size_t i = 0; i <= EDGE_CONN_LIMIT_EXCESS; i++) {
        assert_int_equal(edge_conn_limit_hold_excess(table, (struct sockaddr *)&peer, &told[i]),
                         i < EDGE_CONN_LIMIT_EXCESS ? MESH_OK : MESH_FULL);
    }
    for (size_t i = 0; i < EDGE_CONN_LIMIT_EXCESS; i++) {
        edge_conn_limit_drop(table, told[i]);
    }
    for (size_t i = 0; i < 5; i++) {
        edge_conn_limit_drop(table, a[i]);
    }
    assert_int_equal(edge_conn_limit_count(table), 0);
    assert_int_equal(hold(table, "10.0.0.1", &a[0]), MESH_OK);
    edge_conn_limit_drop(table, a[0]);
    edge_conn_limit_destroy(&table);
}

/* If a proxy runs on the edge's host, all of its clients come from the loopback address, so that address must not be
 * limited. */
TEST(loopback_has_no_limit)
{
    edge_conn_limit_table *table = edge_conn_limit_new(1, &NO_PROXIES);
    edge_conn_limit *a;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(hold(table, "127.0.0.1", &a), MESH_OK);
    }
    for (int i = 0; i < 3; i++) {
        edge_conn_limit_drop(table, a);
    }
    edge_conn_limit_destroy(&table);
}

TEST(loopback_addresses_are_recognized)
{
    static const struct {
        const char *address;
        bool loopback;
    } rows[] = { { "127.0.0.1", true },        { "127.9.9.9", true },  { "::1", true },
                 { "::ffff:127.0.0.1", true }, { "128.0.0.1", false }, { "::2", false },
                 { "::ffff:10.0.0.1", false } };
    edge_conn_limit_table *table = edge_conn_limit_new(10, &NO_PROXIES);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        edge_conn_limit *a;
        assert_int_equal(hold(table, rows[i].address, &a), MESH_OK);
        assert_int_equal(edge_conn_limit_loopback(a), rows[i].loopback);
        edge_conn_limit_drop(table, a);
    }
    edge_conn_limit_destroy(&table);
}

static mesh_err forward(edge_conn_limit **address, const char *client)
{
    struct sockaddr_storage to = address_of(client);
    return edge_conn_limit_forward(address, (struct sockaddr *)&to);
}

/* A trusted proxy has no limit, but each client that it forwards does. Other hosts in its subnet are not trusted. */
TEST(trusted_proxy_is_limited_per_forwarded_client)
{
    mesh_allow proxies;
    assert_int_equal(mesh_ip_filter_parse("10.0.0.1 2001:db8::", &proxies), MESH_OK);
    edge_conn_limit_table *table = edge_conn_limit_new(1, &proxies);
    edge_conn_limit *a[7];
    for (int i = 0; i < 3; i++) {
        assert_int_equal(hold(table, i < 2 ? "::ffff:10.0.0.1" : "2001:db8::", &a[i]), MESH_OK);
        assert_true(edge_conn_limit_trusted(a[i]));
    }
    assert_int_equal(hold(table, "10.0.0.2", &a[3]), MESH_OK);
    assert_int_equal(hold(table, "2001:db8::2", &a[4]), MESH_OK);
    assert_false(edge_conn_limit_trusted(a[3]) || edge_conn_limit_trusted(a[4]));
    assert_int_equal(hold(table, "2001:db8::", &a[5]), MESH_OK);
    assert_ptr_equal(a[5], a[2]);
    assert_int_equal(hold(table, "2001:db8::3", &a[6]), MESH_FULL);
    assert_int_equal(forward(&a[0], "203.0.113.7"), MESH_OK);
    assert_false(edge_conn_limit_trusted(a[0]));
    assert_int_equal(forward(&a[0], "203.0.113.7"), MESH_OK); /* the next request on the same connection */
    assert_int_equal(forward(&a[1], "203.0.113.7"), MESH_FULL);
    /* A forwarded address of 127.0.0.1 is accepted, but does not give the connection loopback privileges. */
    assert_int_equal(forward(&a[1], "127.0.0.1"), MESH_OK);
    assert_true(edge_conn_limit_trusted(a[1]) && !edge_conn_limit_loopback(a[1]));
    for (int i = 0; i < 6; i++) {
        edge_conn_limit_drop(table, a[i]);
    }
    edge_conn_limit_destroy(&table);
}
