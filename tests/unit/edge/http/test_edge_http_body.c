/* Tests plain and chunked request bodies: fragmentation, size limit and malformed framing. */
#include "edge/http/http_body.h"
#include "edge/http/http_head.h"
#include "tests/fixtures/fixture.h"

#define PLAIN "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n"
#define CHUNKED "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"

static void open_body(edge_http_body *body, const char *request, size_t max)
{
    edge_http_head head;
    size_t size;
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    edge_http_body_open(body, head.length, max);
}

/* Feeds `wire` in two pieces, split after n bytes. Returns the number of bytes left after the body. */
static size_t expect_body(const char *head, const char *wire, size_t n, const char *want)
{
    edge_http_body body;
    size_t used = 0;
    open_body(&body, head, 64);
    mesh_err err = edge_http_body_consume(&body, (mesh_slice){ (const uint8_t *)wire, n }, &used);
    size_t before = 0;
    if (err == MESH_AGAIN) {
        before = n;
        err = edge_http_body_consume(&body, text(wire + n), &used);
    }
    assert_int_equal(err, MESH_OK);
    assert_int_equal(body.bytes.size, strlen(want));
    assert_memory_equal(body.bytes.data, want, strlen(want));
    edge_http_body_close(&body);
    return strlen(wire) - before - used;
}

TEST(body_is_reassembled_at_any_split)
{
    static const char plain[] = "helloGET /";
    static const char chunked[] = "3\r\nhel\r\n2;x=y\r\nlo\r\n0\r\nTrailer: 1\r\n\r\nGET /";
    for (size_t n = 0; n < sizeof plain; n++) {
        assert_int_equal(expect_body(PLAIN, plain, n, "hello"), 5);
    }
    for (size_t n = 0; n < sizeof chunked; n++) {
        assert_int_equal(expect_body(CHUNKED, chunked, n, "hello"), 5);
    }
}

static mesh_err take(const char *head, const char *wire, size_t max)
{
    edge_http_body body;
    size_t used;
    open_body(&body, head, max);
    mesh_err err = edge_http_body_consume(&body, text(wire), &used);
    edge_http_body_close(&body);
    return err;
}

TEST(body_size_is_limited)
{
    assert_int_equal(take(PLAIN, "hello", 5), MESH_OK);
    assert_int_equal(take(PLAIN, "hello", 4), MESH_TOO_BIG);
    assert_int_equal(take(CHUNKED, "3\r\nhel\r\n2\r\nlo\r\n0\r\n\r\n", 5), MESH_OK);
    assert_int_equal(take(CHUNKED, "3\r\nhel\r\n2\r\nlo\r\n0\r\n\r\n", 4), MESH_TOO_BIG);
}

static mesh_err take_repeated(const char *before, const char *part, size_t n, const char *after)
{
    mesh_buf wire = { 0 };
    mesh_buf_puts(&wire, before);
    for (size_t i = 0; i < n; i++) {
        mesh_buf_puts(&wire, part);
    }
    mesh_buf_put(&wire, after, strlen(after) + 1);
    mesh_err err = take(CHUNKED, (const char *)wire.data, SIZE_MAX);
    mesh_buf_fini(&wire);
    return err;
}

TEST(extensions_trailers_and_padding_are_limited)
{
    const size_t max = EDGE_HTTP_BODY_EXTRA_MAX;
    assert_int_equal(take_repeated("", "1\r\na\r\n", 2 * max, "0\r\n\r\n"), MESH_OK);
    assert_int_equal(take_repeated("", "1;x\r\na\r\n", max / 2, "0\r\n\r\n"), MESH_OK);
    assert_int_equal(take_repeated("", "1;x\r\na\r\n", max / 2 + 1, "0\r\n\r\n"), MESH_FULL);
    assert_int_equal(take_repeated("1;", "a", max, ""), MESH_FULL);
    assert_int_equal(take_repeated("", "0", 2 * max, ""), MESH_FULL);
    assert_int_equal(take_repeated("0\r\nA: ", "a", max, ""), MESH_FULL);
    assert_int_equal(take_repeated("0\r\n", "A: b\r\n", EDGE_HTTP_BODY_TRAILERS, "\r\n"), MESH_OK);
    assert_int_equal(take_repeated("0\r\n", "A: b\r\n", EDGE_HTTP_BODY_TRAILERS + 1, "\r\n"), MESH_FULL);
}

TEST(malformed_chunks_are_rejected)
{
    static const char *const bad[] = { "x\r\n", "-1\r\n", "3\r\nhello\r\n", "fffffffffffffffff\r\n", "3\nhel\r\n" };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(take(CHUNKED, bad[i], 64), MESH_MALFORMED);
    }
}

TEST(bare_line_endings_in_framing_are_rejected_at_any_split)
{
    static const char *const bad[] = {
        "1\na\r\n0\r\n\r\n",
        "1\ra\r\n0\r\n\r\n",
        "1;x\na\r\n0\r\n\r\n",
        "1;x=\"\n\"\r\na\r\n0\r\n\r\n",
        "1\r\na\n0\r\n\r\n",
        "1\r\na\r0\r\n\r\n",
        "0\n\r\n",
        "0\r\n\n",
        "0\r\n\rX",
        "0\r\nX: a\n\r\n",
        "0\r\nX: a\r\n\n",
        "0\r\nX:\n\r\n",
        "0\r\nX:\rY: b\r\n\r\n",
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        for (size_t n = 0; n <= strlen(bad[i]); n++) {
            edge_http_body body;
            size_t used;
            open_body(&body, CHUNKED, 64);
            mesh_err err = edge_http_body_consume(&body, (mesh_slice){ (const uint8_t *)bad[i], n }, &used);
            if (err == MESH_AGAIN) {
                err = edge_http_body_consume(&body, text(bad[i] + n), &used);
            }
            edge_http_body_close(&body);
            assert_int_equal(err, MESH_MALFORMED);
        }
    }
}

TEST(chunk_data_may_contain_bare_line_endings)
{
    static const char wire[] = "3\r\n\na\r\r\n2\r\n\r\r\r\n0\r\n\r\n";
    for (size_t n = 0; n < sizeof wire; n++) {
        assert_int_equal(expect_body(CHUNKED, wire, n, "\na\r\r\r"), 0);
    }
}
