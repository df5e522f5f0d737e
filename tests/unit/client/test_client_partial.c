/* Tests reassembly and the size limit of fragmented WebSocket messages from the server. */
#include "client/partial.h"
#include "mesh/base/alloc.h"
#include "tests/fixtures/fixture.h"

TEST(unfragmented_message_is_not_copied)
{
    mesh_buf in = { 0 };
    mesh_slice whole, piece = text("all of it");
    assert_int_equal(client_partial_put(&in, piece, true, &whole), MESH_OK);
    assert_ptr_equal(whole.data, piece.data);
    assert_int_equal(whole.size, piece.size);
    assert_null(in.data);
    client_partial_clear(&in);
}

TEST(fragments_are_joined)
{
    mesh_buf in = { 0 };
    mesh_slice whole;
    for (int round = 0; round < 2; round++) {
        assert_int_equal(client_partial_put(&in, text("one, "), false, &whole), MESH_AGAIN);
        assert_int_equal(client_partial_put(&in, text("two"), false, &whole), MESH_AGAIN);
        assert_int_equal(client_partial_put(&in, text(""), true, &whole), MESH_OK); /* an empty last fragment */
        assert_int_equal(whole.size, 8);
        assert_memory_equal(whole.data, "one, two", 8);
        client_partial_clear(&in);
    }
    mesh_buf_fini(&in);
}

/* The largest event and its length prefix fit, whatever the fragment size. One byte over the limit is rejected. */
TEST(the_largest_event_fits)
{
    enum { EVENT = CLIENT_FRAME_MAX, HEAD = 4 }; /* HEAD is the size of the length prefix */
    uint8_t *bytes = mesh_alloc(CLIENT_MESSAGE_MAX + 1);
    static const size_t steps[] = { 1024, 65536, EVENT, EVENT + HEAD };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        mesh_buf in = { 0 };
        mesh_slice whole = { 0 };
        mesh_err err = MESH_AGAIN;
        for (size_t at = 0; at < EVENT + HEAD; at += steps[i]) {
            size_t rest = EVENT + HEAD - at;
            assert_int_equal(err, MESH_AGAIN);
            err = client_partial_put(&in, (mesh_slice){ bytes + at, rest < steps[i] ? rest : steps[i] },
                                     rest <= steps[i], &whole);
        }
        assert_int_equal(err, MESH_OK);
        assert_int_equal(whole.size, EVENT + HEAD);
        client_partial_clear(&in);
        assert_true(in.cap <= CLIENT_PARTIAL_KEEP); /* the large buffer is released */
        mesh_buf_fini(&in);
    }
    mesh_buf in = { 0 };
    mesh_slice whole;
    assert_int_equal(client_partial_put(&in, (mesh_slice){ bytes, CLIENT_MESSAGE_MAX }, true, &whole), MESH_OK);
    assert_int_equal(client_partial_put(&in, (mesh_slice){ bytes, CLIENT_MESSAGE_MAX + 1 }, true, &whole),
                     MESH_TOO_BIG);
    assert_int_equal(client_partial_put(&in, (mesh_slice){ bytes, CLIENT_MESSAGE_MAX }, false, &whole), MESH_AGAIN);
    assert_int_equal(client_partial_put(&in, (mesh_slice){ bytes, 1 }, false, &whole), MESH_TOO_BIG);
    assert_int_equal(in.size, CLIENT_MESSAGE_MAX);
    mesh_buf_fini(&in);
    free(bytes);
}
