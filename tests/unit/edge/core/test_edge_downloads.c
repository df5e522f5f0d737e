/* Tests compression in the send queue, joined pages of chats, and the request for a larger window. */
#include "edge/common/deflate.h"
#include "edge/core/compression.h"
#include "edge/session/core_state.h"
#include "tests/fixtures/edge/edge.h"

static void send_request(world *w, edge_session_id id, const Client__Request *request)
{
    mesh_buf frame = { 0 };
    edge_codec_put_request(edge_session_find(w->core, id)->codec, request, &frame);
    edge_core_input(w->core, id, mesh_buf_slice(&frame), w->now, w->out);
    mesh_buf_fini(&frame);
}

static edge_session_id send_hello(world *w, edge_codec_kind codec)
{
    edge_session_id id = open_socket(w, codec, w->token);
    Client__Hello hello = CLIENT__HELLO__INIT;
    hello.device = (char *)"phone";
    hello.features = (char *[]){ (char *)"channels", (char *)"deflate", (char *)"backlog" };
    hello.n_features = 3;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HELLO;
    request.hello = &hello;
    send_request(w, id, &request);
    return id;
}

static edge_session_id login_with_features(world *w, edge_codec_kind codec)
{
    edge_session_id id = send_hello(w, codec);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    read_output(w, id);
    edge_collect(w);
    return id;
}

static void request_pages(world *w, edge_session_id id, uint32_t pages)
{
    Client__Chats chats = CLIENT__CHATS__INIT;
    chats.pages = pages;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.id = 7;
    request.body_case = CLIENT__REQUEST__BODY_CHATS;
    request.chats = &chats;
    send_request(w, id, &request);
}

/* Responds with a page of one chat, whose name has `size` bytes. */
static void answer_page(world *w, size_t size)
{
    Mesh__Summary chat = MESH__SUMMARY__INIT, *chats = &chat;
    chat.chat = (char *)"default/g:a";
    chat.inbox_seq = 5;
    chat.name = memset(mesh_alloc(size + 1), 'x', size);
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    list.chats = &chats;
    list.n_chats = 1;
    list.has_more = true;
    list.next_page_token = (char *)"next";
    MESH_MSG(msg, CHAT_LIST, chat_list, &list);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr, &msg);
    free(chat.name);
}

EDGE_TEST(queued_protobuf_messages_are_compressed_one_by_one)
{
    world *w = *state;
    edge_session_id id = login_with_features(w, EDGE_PROTOBUF);
    for (int i = 0; i < 3; i++) {
        request_pages(w, id, 1);
        answer_page(w, EDGE_CHUNK / 2);
    }
    const char *reason;
    mesh_slice plain = edge_core_pending(w->core, id, &w->close_code, &reason);
    const uint8_t size[] = { 0, 0, (uint8_t)(plain.size >> 8), (uint8_t)plain.size };
    mesh_buf expected = edge_deflate(plain, EDGE_DEFLATE_FAST, false);
    for (int i = 0; i < 3; i++) {
        edge_compression_message(w->core, id, w->now);
        mesh_slice message = edge_core_pending(w->core, id, &w->close_code, &reason);
        assert_int_equal(message.size, sizeof size + expected.size);
        assert_memory_equal(message.data, size, sizeof size);
        assert_memory_equal(message.data + sizeof size, expected.data, expected.size);
        edge_core_wrote(w->core, id, message.size, w->now, w->out);
    }
    assert_int_equal(edge_core_pending(w->core, id, &w->close_code, &reason).size, 0);
    mesh_buf_fini(&expected);
}

EDGE_TEST(only_a_failed_first_page_fails_the_request)
{
    world *w = *state;
    edge_session_id id = login_with_features(w, EDGE_JSON);
    request_pages(w, id, 1);
    answer_page(w, 1);
    char *first = mesh_strdup(read_output(w, id));
    request_pages(w, id, 3);
    answer_page(w, 1);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr, FAULT_RATE_LIMITED);
    assert_string_equal(read_output(w, id), first);
    free(first);
    request_pages(w, id, 3);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr, FAULT_RATE_LIMITED);
    assert_error(w, id, 7, FAULT_RATE_LIMITED);
}

EDGE_TEST(larger_window_is_requested_for_the_backlog)
{
    world *w = *state;
    send_hello(w, EDGE_JSON);
    assert_true(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->backlog);
}
