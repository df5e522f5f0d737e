
/* Tests HTTP request header parsing and the validation of WebSocket upgrades, without sockets. */
#include "edge/common/http_date.h"
#include "edge/http/http_static.h"
#include "tests/fixtures/fixture.h"
#include <netinet/in.h>
#include <sys/stat.h>
#include <unistd.h>

#define UPGRADE                                                                                                        \
    "GET /v1/ws HTTP/1.1\r\nHost: chat.example:8080\r\nUpgrade: websocket\r\nConnection: keep-alive, Upgrade\r\n"      \
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
#define JSON "Sec-WebSocket-Protocol: parley.v1.json\r\n"

static bool same(mesh_slice s, const char *want)
{
    return s.size == strlen(want) && memcmp(s.data, want, s.size) == 0;
}

static unsigned status_of(const char *request, const char *origins)
{
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_int_equal(size, strlen(request));
    return edge_http_head_route(&head, origins);
}

static void malformed(const char *request, size_t n)
{
    edge_http_head head;
    size_t size;
    mesh_slice bytes = { .data = (const uint8_t *)request, .size = n };
    assert_int_equal(edge_http_head_parse(bytes, &head, &size), MESH_MALFORMED);
}

TEST(request_head_is_parsed)
{
    static const char request[] = UPGRADE "Origin: https://chat.example\r\n"
                                          "Sec-WebSocket-Protocol: x, parley.v1.protobuf , token.a.b.c\r\n"
                                          "Sec-WebSocket-Protocol: parley.v1.json\r\n\r\nmore";
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_string_equal(request + size, "more");
    assert_true(same(head.path, "/v1/ws"));
    assert_true(same(head.host, "chat.example:8080"));
    assert_true(same(head.origin, "https://chat.example"));
    assert_true(same(head.token, "a.b.c"));
    assert_true(head.upgrade && head.version13 && head.offered && !head.body && !head.forwarded);
    assert_int_equal(head.kind, EDGE_PROTOBUF);
    assert_int_equal(head.method, EDGE_GET);
}

TEST(incomplete_head_needs_more_input)
{
    static const char request[] = UPGRADE JSON "\r\n";
    edge_http_head head;
    size_t size;
    for (size_t n = 0; n < sizeof request - 1; n++) {
        mesh_slice part = { .data = (const uint8_t *)request, .size = n };
        assert_int_equal(edge_http_head_parse(part, &head, &size), MESH_AGAIN);
    }
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
}

TEST(head_size_is_limited)
{
    char *big = malloc(EDGE_HTTP_HEAD_MAX + 64);
    assert_non_null(big);
    int at = snprintf(big, 64, "GET / HTTP/1.1\r\nHost: a\r\nX: ");
    memset(big + at, 'x', EDGE_HTTP_HEAD_MAX);
    edge_http_head head;
    size_t size;
    mesh_slice bytes = { .data = (uint8_t *)big, .size = EDGE_HTTP_HEAD_MAX - 1 };
    assert_int_equal(edge_http_head_parse(bytes, &head, &size), MESH_AGAIN);
    bytes.size = EDGE_HTTP_HEAD_MAX;
    assert_int_equal(edge_http_head_parse(bytes, &head, &size), MESH_TOO_BIG);
    memcpy(big + EDGE_HTTP_HEAD_MAX - 4, "\r\n\r\n", 4);
    assert_int_equal(edge_http_head_parse(bytes, &head, &size), MESH_OK);
    free(big);
}

TEST(token_size_is_limited)
{
    static char request[EDGE_HTTP_HEAD_MAX];
    int at = snprintf(request, sizeof request, UPGRADE "Sec-WebSocket-Protocol: parley.v1.json, token.");
    memset(request + at, 't', EDGE_HTTP_HEAD_TOKEN_MAX + 1);
    strcpy(request + at + EDGE_HTTP_HEAD_TOKEN_MAX, "\r\n\r\n");
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_int_equal(head.token.size, EDGE_HTTP_HEAD_TOKEN_MAX);
    strcpy(request + at + EDGE_HTTP_HEAD_TOKEN_MAX, "t\r\n\r\n");
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_int_equal(edge_http_head_route(&head, ""), 400);
    assert_string_equal(head.why, "token is 16385 bytes long; the limit is 16384");
}

TEST(unknown_transfer_codings_are_rejected)
{
#define POST_WITH(lines) "POST /v1/send HTTP/1.1\r\nHost: a\r\n" lines "\r\n"
    assert_int_equal(status_of(POST_WITH("Transfer-Encoding: Chunked\r\n"), ""), 100);
    assert_int_equal(status_of(POST_WITH("Transfer-Encoding: gzip, chunked\r\n"), ""), 501);
    assert_int_equal(status_of(POST_WITH("Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n"), ""), 501);
}

TEST(gzip_needs_a_weight_above_zero_and_not_below_that_of_identity)
{
    static const char *const yes[] = { "gzip",
                                       "gzip;q=0.5",
                                       "br, GZIP ; q=0.001",
                                       "*",
                                       "*;q=0, gzip",
                                       "x-gzip",
                                       "identity, gzip",
                                       "gzip;q=0.25, identity;q=0.2",
                                       "gzip;q=1.0, *;q=0.999" };
    static const char *const no[] = { "",
                                      "br",
                                      "gzip;q=0",
                                      "gzip; Q=0.000",
                                      "*, gzip;q=0",
                                      "*;q=0",
                                      "notgzip",
                                      ",;",
                                      "gzip;q=0.1, identity",
                                      "identity;q=0.3, gzip;q=0.25",
                                      "gzip;q=0.5, *" };
    for (size_t i = 0; i < sizeof yes / sizeof *yes; i++) {
        assert_true(edge_http_head_accepts_gzip(&(edge_http_head){ .accept_encoding = text(yes[i]) }));
    }
    for (size_t i = 0; i < sizeof no / sizeof *no; i++) {
        assert_false(edge_http_head_accepts_gzip(&(edge_http_head){ .accept_encoding = text(no[i]) }));
    }
}

TEST(if_none_match_accepts_weak_tags_and_lists)
{
    static const char *const yes[] = { "\"a\"", "W/\"a\"", "\"b\", W/\"a\"", "*" };
    for (size_t i = 0; i < sizeof yes / sizeof *yes; i++) {
        assert_true(edge_http_head_has_etag(&(edge_http_head){ .if_none_match = text(yes[i]) }, "\"a\""));
    }
    assert_false(edge_http_head_has_etag(&(edge_http_head){ .if_none_match = text("W/\"b\", W/") }, "\"a\""));
}

TEST(date_header_has_the_standard_format)
{
    mesh_buf line = { 0 };
    edge_http_date_put(INT64_C(784111777000), &line);
    assert_true(same(mesh_buf_slice(&line), "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\n"));
    mesh_buf_fini(&line);
}

TEST(malformed_heads_are_rejected)
{
    static const char nul[] = "GET / HTTP/1.1\r\nHost: a\0b\r\n\r\n";
    malformed(nul, sizeof nul - 1);
    static const char *const bad[] = {
        "\r\n\r\n",
        "GET\r\n\r\n",
        "GET /\r\n\r\n",
        "GET / HTTP/2.0\r\n\r\n",
        "GET / HTTP/1.1 \r\n\r\n",
        "G\tT / HTTP/1.1\r\n\r\n",
        "GET http:///x HTTP/1.1\r\nHost: a\r\n\r\n",
        "GET ftp://a/ HTTP/1.1\r\nHost: a\r\n\r\n",
        "GET a HTTP/1.1\r\nHost: a\r\n\r\n",
        "GET http://a/ HTTP/1.1\r\nHost: a\r\nHost: a\r\n\r\n",
        "GET /\x7f HTTP/1.1\r\nHost: a\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\r\nHost: a\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\nX: b\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: a\rX: b\r\n\r\n",
        "GET / HTTP/1.1\r\nX: a\r\n b\r\n\r\n",
        "GET / HTTP/1.1\r\nX : a\r\n\r\n",
        "GET / HTTP/1.1\r\n: a\r\n\r\n",
        "GET / HTTP/1.1\r\nX\r\n\r\n",
        "GET / HTTP/1.1\r\nOrigin: a\r\nOrigin: b\r\n\r\n",
        "GET / HTTP/1.1\r\nSec-WebSocket-Protocol: token.a, token.b\r\n\r\n",
        "GET / HTTP/1.1\r\nX: a\x01\r\n\r\n",
        "GET / HTTP/1.1\r\nAuthorization: Bearer a\r\nAuthorization: Bearer b\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: +5\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 99999999999999999999999\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked, identity\r\n\r\n",
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        malformed(bad[i], strlen(bad[i]));
    }
}

TEST(every_line_of_a_head_must_end_with_crlf)
{
    static const char good[] = "\r\nPOST /v1/send HTTP/1.1\r\nHost: x\r\nEmpty:\r\nContent-Length: 2\r\n\r\n{}";
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(good), &head, &size), MESH_OK);
    assert_string_equal(good + size, "{}");
    for (size_t i = 0; i < size; i++) {
        /* Remove one CR or LF, and parse the result with and without an extra empty line. */
        if (good[i] == '\r' || good[i] == '\n') {
            char bad[2 * sizeof good + 4];
            snprintf(bad, sizeof bad, "%.*s%s\r\n\r\n", (int)i, good, good + i + 1);
            malformed(bad, strlen(bad));
            malformed(bad, strlen(bad) - 4);
        }
    }
}

TEST(folded_lines_are_rejected)
{
    static const char *const bad[] = {
        "POST / HTTP/1.1\r\nContent-Length:\r\n 5\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding:\r\n\tchunked\r\n\r\n",
        "POST / HTTP/1.1\r\nX:\r\n Content-Length: 5\r\n\r\n",
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        malformed(bad[i], strlen(bad[i]));
    }
}

TEST(chunked_http10_request_ends_the_connection)
{
    static const char request[] = "POST / HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n\r\n";
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_false(head.keep_alive);
}

TEST(upgrade_requests_are_validated)
{
    assert_int_equal(status_of(UPGRADE JSON "\r\n", ""), 101);
    assert_int_equal(status_of(UPGRADE "\r\n", ""), 400);
    assert_int_equal(status_of(UPGRADE "Sec-WebSocket-Protocol: token.a\r\n\r\n", ""), 400);
    assert_int_equal(status_of(UPGRADE JSON "Content-Length: 1\r\n\r\n", ""), 400);
    assert_int_equal(status_of("GET /v1/ws HTTP/1.1\r\nHost: a\r\n\r\n", ""), 426);
    assert_int_equal(status_of("GET /v1/ws?x=1 HTTP/1.1\r\nHost: a\r\n\r\n", ""), 426);
    assert_int_equal(status_of("GET /v1/ws?x=1&Token=abc HTTP/1.1\r\nHost: a\r\n\r\n", ""), 400);
    assert_int_equal(status_of("GET /?access_token HTTP/1.1\r\nHost: a\r\n\r\n", ""), 400);
    assert_int_equal(status_of("GET /v2 HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n", ""),
                     404);
    assert_int_equal(status_of("GET / HTTP/1.1\r\nHost: a\r\nUpgrade: h2c\r\nConnection: upgrade\r\n\r\n", ""), 200);
    assert_int_equal(status_of("PUT / HTTP/1.1\r\nHost: a\r\n\r\n", ""), 405);
    assert_int_equal(status_of("GET / HTTP/1.1\r\n\r\n", ""), 400);
    assert_int_equal(status_of("HEAD / HTTP/1.0\r\nHost: a\r\n\r\n", ""), 200);
}

TEST(origin_is_checked_against_the_host_and_allow_list)
{
    static const struct {
        const char *origin;
        const char *allowed;
        unsigned status;
    } rows[] = {
        { "http://chat.example:8080", "", 101 },
        { "HTTPS://Chat.Example:8080", "", 101 },
        { "http://chat.example", "", 101 },       /* the proxy put its own port into Host */
        { "https://chat.example:8443", "", 101 }, /* the proxy omitted the port from Host */
        { "http://chat.example:8080.evil", "", 403 },
        { "http://evil/chat.example:8080", "", 403 },
        { "chat.example:8080", "", 403 },
        { "null", "", 403 },
        { "", "", 403 },
        { "https://app.example", "https://other.example https://app.example", 101 },
        { "https://app.example", "https://app.example.org", 403 },
        { "https://app.example", "app.example", 101 },
        { "https://app.example", "https://other.example, HTTPS://App.Example:443/", 101 },
        { "https://any.example", "*", 101 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char request[1024];
        snprintf(request, sizeof request, UPGRADE JSON "Origin: %s\r\n\r\n", rows[i].origin);
        assert_int_equal(status_of(request, rows[i].allowed), rows[i].status);
    }
    assert_int_equal(status_of("GET /v1/ws HTTP/1.1\r\nHost: a:80\r\nOrigin: http://a\r\nUpgrade: websocket\r\n"
                               "Connection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                               "Sec-WebSocket-Version: 13\r\n" JSON "\r\n",
                               ""),
                     101);
}

/* Browser requests as nginx, HAProxy and other proxies forward them. */
TEST(origin_is_checked_behind_proxies)
{
    static const struct {
        const char *lines;
        unsigned status;
    } rows[] = {
        { "Origin: https://chat.example:8443\r\nHost: chat.example\r\n", 101 },
        { "Origin: https://chat.example\r\nHost: chat.example:8080\r\n", 101 },
        { "Origin: https://chat.example\r\nHost: 127.0.0.1:8080\r\n", 403 },
        { "Origin: https://chat.example\r\nHost: 127.0.0.1:8080\r\nX-Forwarded-Host: chat.example\r\n", 101 },
        { "Origin: https://chat.example\r\nHost: a\r\nX-Forwarded-Host: chat.example:443, inner\r\n", 101 },
        { "Origin: https://chat.example\r\nHost: a\r\nX-Forwarded-Host: other.example\r\n", 403 },
        { "Origin: http://localhost:5173\r\nHost: 127.0.0.1:8090\r\n", 101 },
        { "Origin: http://[::1]:5173\r\nHost: localhost:8090\r\n", 101 },
        { "Origin: http://10.0.0.1\r\nHost: localhost:8090\r\n", 403 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char request[1024];
        snprintf(request, sizeof request,
                 "GET /v1/ws HTTP/1.1\r\n%sUpgrade: websocket\r\nConnection: Upgrade\r\n"
                 "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n" JSON "\r\n",
                 rows[i].lines);
        print_message("%s", rows[i].lines);
        assert_int_equal(status_of(request, ""), rows[i].status);
    }
}

/* A load balancer's health check may use the OPTIONS method, an absolute URL, or HTTP/1.0 without a Host header. */
TEST(unusual_health_check_requests_are_accepted)
{
    assert_int_equal(status_of("GET /healthz HTTP/1.0\r\n\r\n", ""), 200);
    assert_int_equal(status_of("OPTIONS / HTTP/1.0\r\n\r\n", ""), 200);
    assert_int_equal(status_of("OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n", ""), 200);
    assert_int_equal(status_of("GET http://chat.example/v1/ws HTTP/1.1\r\nHost: a\r\n\r\n", ""), 426);
    edge_http_head head;
    size_t size;
    assert_int_equal(
        edge_http_head_parse(text("GET http://chat.example:81?x=1 HTTP/1.1\r\nHost: a\r\n\r\n"), &head, &size),
        MESH_OK);
    assert_true(same(head.host, "chat.example:81")); /* the URL overrides Host (RFC 9112, 3.2.2) */
    assert_true(same(head.path, "/") && same(head.query, "x=1"));
}

static void assert_rejected(const char *request, unsigned status, const char *why)
{
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_int_equal(edge_http_head_route(&head, ""), status);
    edge_http_static *http;
    edge_http_static_reply reply;
    assert_int_equal(edge_http_static_new("", &http), MESH_OK);
    edge_http_static_respond(http, &head, status, &(edge_http_static_client){ 0 }, &reply);
    assert_non_null(memmem(reply.head.data, reply.head.size, why, strlen(why)));
    mesh_buf_fini(&reply.head);
    edge_http_static_destroy(&http);
}

TEST(error_responses_include_the_reason)
{
    assert_rejected(UPGRADE "\r\n", 400,
                    "no supported subprotocol: set Sec-WebSocket-Protocol to parley.v1.json or parley.v1.protobuf");
    assert_rejected("GET /v1/ws?token=a.b.c HTTP/1.1\r\nHost: a\r\n\r\n", 400,
                    "a token in the URL leaks into logs: send it in hello");
    assert_rejected(UPGRADE JSON "Origin: https://a.b\r\n\r\n", 403, "add it to edge.origins");
    assert_rejected("GET /ws HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n", 404,
                    "the WebSocket endpoint is /v1/ws");
    assert_rejected("GET / HTTP/1.1\r\n\r\n", 400, "the Host header is missing");
}

TEST(token_is_removed_from_the_forwarded_upgrade)
{
    edge_http_head head;
    size_t size;
    mesh_buf out = { 0 };
    assert_int_equal(edge_http_head_parse(text(UPGRADE "Sec-WebSocket-Protocol: parley.v1.json, token.secret\r\n\r\n"),
                                          &head, &size),
                     MESH_OK);
    edge_http_head_put_upgrade(&head, &out);
    assert_null(memmem(out.data, out.size, "secret", 6));
    assert_int_equal(edge_http_head_parse(mesh_buf_slice(&out), &head, &size), MESH_OK);
    assert_int_equal(edge_http_head_route(&head, ""), 101);
    assert_true(same(head.ws_key, "dGhlIHNhbXBsZSBub25jZQ=="));
    mesh_buf_fini(&out);
}
