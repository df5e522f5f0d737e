/* Tests the format of server-sent events. */
#include "edge/core/sse.h"
#include "tests/fixtures/test.h"

static void assert_stream(const char *frames, const char *expected)
{
    edge_http_session web = { .n_responses = 2, .cursors = { { .era = 7, .inbox_seq = 5, .state_seq = 3 } } };
    const edge_session session = { .id = 0xab, .web = &web };
    edge_reply reply = { .status = 200 };
    mesh_buf_puts(&reply.body, frames);
    edge_sse_wrap(&session, &reply);
    mesh_buf_put(&reply.body, "", 1);
    assert_string_equal((char *)reply.body.data, expected);
    mesh_buf_fini(&reply.body);
}

TEST(event_id_is_sent_with_the_last_frame)
{
    assert_stream("{1}\n{2}\n", "data: {1}\n\ndata: {2}\nretry: 10\nid: 7.5.3.00000000000000ab.2\n\n");
}

TEST(event_id_of_an_empty_response_has_an_event_with_data)
{
    assert_stream("", "event: polled\ndata: {\"type\":\"polled\"}\nretry: 10\nid: 7.5.3.00000000000000ab.2\n\n");
}
