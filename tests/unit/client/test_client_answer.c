/* Tests parsing of HTTP responses to long polls: whole or fragmented, from edges or from other servers. */
#include "client/answer.h"
#include "tests/fixtures/fixture.h"

#define FRAMES "HTTP/1.1 200 OK\r\ncontent-type: application/x-protobuf\r\n"

/* Feeds the response in pieces of `step` bytes. */
static mesh_err take_pieces(client_answer *a, const char *bytes, size_t step)
{
    mesh_err err = MESH_AGAIN;
    client_answer_open(a);
    for (size_t at = 0, size = strlen(bytes); at < size && err == MESH_AGAIN; at += step) {
        size_t n = size - at < step ? size - at : step;
        err = client_answer_take(a, (mesh_slice){ (const uint8_t *)bytes + at, n });
    }
    return err;
}

TEST(body_is_reassembled_from_any_fragmentation)
{
    static const char *const answers[] = {
        FRAMES "Content-Length: 5\r\n\r\nhello",
        FRAMES "Transfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n",
        "HTTP/1.1 100 Continue\r\n\r\n" FRAMES "content-length: 5\r\n\r\nhello",
    };
    for (size_t i = 0; i < sizeof answers / sizeof *answers; i++) {
        for (size_t step = 1; step < 150; step++) {
            client_answer a;
            assert_int_equal(take_pieces(&a, answers[i], step), MESH_OK);
            assert_int_equal(a.status, 200);
            assert_true(a.has_frames);
            assert_true(a.keep_alive);
            assert_int_equal(a.body.size, 5);
            assert_memory_equal(a.body.data, "hello", 5);
            client_answer_close(&a);
        }
    }
}

TEST(connection_close_ends_a_body_without_a_length)
{
    client_answer a;
    assert_int_equal(take_pieces(&a, "HTTP/1.0 502 Bad\r\n\r\n<p>no", 7), MESH_AGAIN);
    assert_int_equal(client_answer_end(&a), MESH_OK);
    assert_int_equal(a.status, 502);
    assert_false(a.has_frames);
    assert_false(a.keep_alive);
    client_answer_close(&a);
    assert_int_equal(take_pieces(&a, FRAMES "Content-Length: 5\r\n\r\nhell", 7), MESH_AGAIN);
    assert_int_equal(client_answer_end(&a), MESH_CLOSED);
    client_answer_close(&a);
}

TEST(connection_close_header_disables_keep_alive)
{
    client_answer a;
    assert_int_equal(take_pieces(&a, FRAMES "Connection: close\r\nContent-Length: 0\r\n\r\n", 1000), MESH_OK);
    assert_false(a.keep_alive);
    client_answer_close(&a);
}

TEST(malformed_response_is_rejected)
{
    client_answer a;
    assert_int_equal(take_pieces(&a, "SSH-2.0-OpenSSH\r\n", 1000), MESH_MALFORMED);
    client_answer_close(&a);
    assert_int_equal(take_pieces(&a, FRAMES "Content-Length: x\r\n\r\n", 1000), MESH_MALFORMED);
    client_answer_close(&a);
}

TEST(oversized_body_is_rejected)
{
    client_answer a;
    static uint8_t piece[65536];
    assert_int_equal(take_pieces(&a, "HTTP/1.1 200 OK\r\n\r\n", 1000), MESH_AGAIN);
    for (size_t n = 0; n < CLIENT_ANSWER_MAX; n += sizeof piece) {
        assert_int_equal(client_answer_take(&a, (mesh_slice){ piece, sizeof piece }), MESH_AGAIN);
    }
    assert_int_equal(client_answer_take(&a, (mesh_slice){ piece, 1 }), MESH_TOO_BIG);
    client_answer_close(&a);
}
