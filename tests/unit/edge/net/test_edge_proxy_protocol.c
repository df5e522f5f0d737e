/* Tests how client addresses are read from PROXY protocol and X-Forwarded-For headers. */
#include <arpa/inet.h>
#include <netinet/in.h>

#include "edge/net/proxy_protocol.h"
#include "tests/fixtures/fixture.h"

#define SIGNATURE "\r\n\r\n\0\r\nQUIT\n"
#define V4 "\x0a\1\2\3\x0a\0\0\1\x10\0\x20\0"
#define V6_BYTES "\x20\1\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\7"
#define V6 V6_BYTES V6_BYTES "\x10\0\x20\0"

/* Returns the address as text, "none" for AF_UNSPEC, or the name of the error. */
static const char *name_of(mesh_err err, const struct sockaddr_storage *client)
{
    static char name[INET6_ADDRSTRLEN];
    if (err != MESH_OK) {
        return mesh_err_name(err);
    }
    if (client->ss_family == AF_UNSPEC) {
        return "none";
    }
    const void *from = client->ss_family == AF_INET
                           ? (const void *)&((const struct sockaddr_in *)(const void *)client)->sin_addr
                           : (const void *)&((const struct sockaddr_in6 *)(const void *)client)->sin6_addr;
    return inet_ntop(client->ss_family, from, name, sizeof name);
}

typedef struct header_row {
    const char *bytes;
    size_t size;
    const char *client;
} header_row;

#define ROW(bytes, client)                                                                                             \
    {                                                                                                                  \
        bytes, sizeof(bytes) - 1, client                                                                               \
    }

static const header_row good[] = {
    ROW("PROXY TCP4 192.168.0.1 192.168.0.11 56324 443\r\n", "192.168.0.1"),
    ROW("PROXY TCP4 255.255.255.255 255.255.255.255 65535 65535\r\n", "255.255.255.255"),
    ROW("PROXY TCP6 2001:db8::7 ::1 0 443\r\n", "2001:db8::7"),
    ROW("PROXY UNKNOWN\r\n", "none"),
    ROW("PROXY UNKNOWN ffff:f::ffff what ever\r\n", "none"),
    ROW(SIGNATURE "\x21\x11\0\x0c" V4, "10.1.2.3"),
    ROW(SIGNATURE "\x21\x11\0\x10" V4 "\4\0\1x", "10.1.2.3"), /* with a TLV, which is ignored */
    ROW(SIGNATURE "\x21\x21\0\x24" V6, "2001:db8::7"),
    ROW(SIGNATURE "\x20\0\0\0", "none"), /* a health check */
    ROW(SIGNATURE "\x20\x11\0\x0c" V4, "none"),
    ROW(SIGNATURE "\x21\0\0\0", "none"),
    ROW(SIGNATURE "\x21\x12\0\x0c" V4, "none"),
};

/* Each valid header must parse even when other data follows it. Every shorter prefix of a header must be reported as
 * incomplete. */
TEST(proxy_headers_are_parsed)
{
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        uint8_t bytes[256] = "";
        struct sockaddr_storage client;
        size_t size = 0;
        memcpy(bytes, good[i].bytes, good[i].size);
        memcpy(bytes + good[i].size, "GET /", 5);
        mesh_err err = edge_proxy_protocol_read((mesh_slice){ bytes, good[i].size + 5 }, &client, &size);
        assert_string_equal(name_of(err, &client), good[i].client);
        assert_int_equal(size, good[i].size);
        for (size_t part = 0; part < good[i].size; part++) {
            assert_int_equal(edge_proxy_protocol_read((mesh_slice){ bytes, part }, &client, &size), MESH_AGAIN);
        }
    }
}

TEST(malformed_proxy_headers_are_rejected)
{
    static const header_row rows[] = {
        ROW("GET / HTTP/1.1\r\n", ""),
        ROW("\x16\3\1", ""), /* TLS without a header */
        ROW("PROXY\r\n", ""),
        ROW("PROXY TCP4\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1 10.0.0.2 1\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1 10.0.0.2 1 2 3\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1  10.0.0.2 1 2\r\n", ""),
        ROW("PROXY TCP4 ::1 ::1 1 2\r\n", ""),
        ROW("PROXY TCP6 10.0.0.1 10.0.0.2 1 2\r\n", ""),
        ROW("PROXY TCP4 10.0.0.256 10.0.0.2 1 2\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1 x 1 2\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1 10.0.0.2 1 65536\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1 10.0.0.2 01 2\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1 10.0.0.2 -1 2\r\n", ""),
        ROW("PROXY TCP4 10.0.0.1\0 10.0.0.2 1 2\r\n", ""),
        ROW("PROXY UDP4 10.0.0.1 10.0.0.2 1 2\r\n", ""),
        ROW("PROXY UNKNOWN "
            "2222222222222222222222222222222222222222222222222222222222222222222222222222222222222222222222\r\n",
            ""),
        ROW(SIGNATURE "\x11\x11\0\x0c" V4, ""), /* version 1 */
        ROW(SIGNATURE "\x22\x11\0\x0c" V4, ""), /* unknown command */
        ROW(SIGNATURE "\x21\x41\0\x0c" V4, ""), /* unknown address family */
        ROW(SIGNATURE "\x21\x13\0\x0c" V4, ""), /* unknown transport */
        ROW(SIGNATURE "\x21\x11\0\x0b" V4, ""), /* shorter than the addresses */
        ROW(SIGNATURE "\x21\x21\0\x0c" V4, ""),
        ROW(SIGNATURE "\x21\x11\xff\xff" V4, ""), /* longer than EDGE_PROXY_PROTOCOL_HEADER_MAX */
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct sockaddr_storage client;
        size_t size = 77;
        mesh_slice bytes = { (const uint8_t *)rows[i].bytes, rows[i].size };
        if (edge_proxy_protocol_read(bytes, &client, &size) != MESH_MALFORMED) {
            fail_msg("row %zu was accepted", i);
        }
        assert_int_equal(size, 77);
    }
}

TEST(client_is_the_last_untrusted_forwarded_address)
{
    static const struct {
        const char *lines[3];
        const char *client;
    } rows[] = {
        { { "203.0.113.7" }, "203.0.113.7" },
        { { "1.1.1.1, 203.0.113.7" }, "203.0.113.7" }, /* the client forged the first entry */
        { { "1.1.1.1, 203.0.113.7,10.0.0.2 , 10.0.0.1" }, "203.0.113.7" },
        { { "1.1.1.1", "203.0.113.7", "10.0.0.2" }, "203.0.113.7" }, /* one header line per proxy */
        { { "10.0.0.3, 10.0.0.2" }, "10.0.0.3" },                    /* a client in the proxies' subnet */
        { { "203.0.113.7:4711" }, "203.0.113.7" },
        { { "2001:db8::7" }, "2001:db8::7" },
        { { "[2001:db8::7]" }, "2001:db8::7" },
        { { "[2001:db8::7]:4711" }, "2001:db8::7" },
        { { "fd00::1, fd00::2" }, "fd00::1" },
        { { "1.1.1.1, unknown" }, "not_found" },
        { { "1.1.1.1, unknown, 10.0.0.2" }, "10.0.0.2" },
        { { "" }, "not_found" },
        { { "1.1.1.1:x" }, "not_found" },
        { { "[::1" }, "not_found" },
        { { "[::1]x" }, "not_found" },
        { { "1.1.1.1, 2222222222222222222222222222222222222222222222222222222222222222222222222222222" }, "not_found" },
    };
    mesh_allow trusted;
    assert_int_equal(mesh_ip_filter_parse("10.0.0.0/8 fd00::/8", &trusted), MESH_OK);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        mesh_slice lines[3];
        size_t n = 0;
        struct sockaddr_storage client;
        while (n < 3 && rows[i].lines[n] != NULL) {
            lines[n] = text(rows[i].lines[n]);
            n++;
        }
        bool found = edge_proxy_protocol_find(&trusted, lines, n, &client);
        assert_string_equal(name_of(found ? MESH_OK : MESH_NOT_FOUND, &client), rows[i].client);
    }
}
