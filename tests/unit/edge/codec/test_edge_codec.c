
/* Tests the JSON and protobuf encodings of client frames, with a round trip for every message type. */
#include "edge/codec/codec.h"
#include "edge/codec/json.h"
#include "mesh/base/rand.h"
#include "mesh/wire/fault.h"
#include "tests/fixtures/edge/codec.h"
#include "tests/fixtures/fixture.h"

static ProtobufCMessage *decode(edge_codec_kind kind, const ProtobufCMessageDescriptor *desc, const mesh_buf *from)
{
    edge_codec_reader reader;
    edge_codec_open(&reader, kind, mesh_buf_slice(from));
    ProtobufCMessage *m = NULL;
    if (desc == &client__request__descriptor) {
        Client__Request *request = NULL;
        uint64_t id;
        uint32_t fault;
        char detail[96];
        mesh_err err = edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail);
        if (err != MESH_OK) {
            fail_msg("%s: %.*s", detail, (int)from->size, (const char *)from->data);
        }
        assert_true(id == request->id);
        m = &request->base;
        assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                         MESH_AGAIN);
    } else {
        Client__Event *event = NULL;
        assert_int_equal(edge_codec_event(&reader, codec_fixture_arena, &event), MESH_OK);
        m = &event->base;
        assert_int_equal(edge_codec_event(&reader, codec_fixture_arena, &event), MESH_AGAIN);
    }
    return m;
}

TEST(every_frame_type_round_trips)
{
    const ProtobufCMessageDescriptor *frames[] = { &client__request__descriptor, &client__event__descriptor };
    mesh_rand r = { 42 };
    mesh_buf json = { 0 }, protobuf = { 0 }, json2 = { 0 }, protobuf2 = { 0 };
    for (size_t f = 0; f < 2; f++) {
        for (unsigned body = 1; body < frames[f]->n_fields; body++) {
            for (int round = 0; round < 50; round++) {
                mesh_arena_reset(codec_fixture_arena);
                ProtobufCMessage *m = codec_fixture_random_frame(&r, frames[f], body);
                mesh_buf_clear(&json);
                mesh_buf_clear(&protobuf);
                mesh_buf_clear(&json2);
                mesh_buf_clear(&protobuf2);
                codec_fixture_encode(EDGE_JSON, m, &json);
                assert_int_equal(json.data[json.size - 1], '\n');
                codec_fixture_encode(EDGE_PROTOBUF, decode(EDGE_JSON, frames[f], &json), &protobuf);
                /* the direct encoding must equal the one that went through JSON */
                codec_fixture_encode(EDGE_PROTOBUF, m, &protobuf2);
                assert_int_equal(protobuf.size, protobuf2.size);
                assert_memory_equal(protobuf.data, protobuf2.data, protobuf.size);
                codec_fixture_encode(EDGE_JSON, decode(EDGE_PROTOBUF, frames[f], &protobuf), &json2);
                assert_int_equal(json.size, json2.size);
                assert_memory_equal(json.data, json2.data, json.size);
            }
        }
    }
    mesh_buf_fini(&json);
    mesh_buf_fini(&protobuf);
    mesh_buf_fini(&json2);
    mesh_buf_fini(&protobuf2);
}

TEST(json_output_has_the_expected_format)
{
    Client__Attachment file = CLIENT__ATTACHMENT__INIT;
    file.ref = (char *)"r";
    Client__Attachment *files[] = { &file };
    char *users[] = { (char *)"bob", (char *)"eve" };
    Client__Message m = CLIENT__MESSAGE__INIT;
    m.chat = (char *)"room";
    m.seq = 9007199254740991;
    m.message_id = UINT64_MAX;
    m.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT;
    m.body = (char *)"a\"\\\n\x01\xc3\xa4";
    m.n_attachments = 1;
    m.attachments = files;
    m.n_users = 2;
    m.users = users;
    m.chat_kind = CLIENT__CHAT_KIND__CHAT_KIND_DIRECT;
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = 7;
    event.body_case = CLIENT__EVENT__BODY_MESSAGE;
    event.message = &m;
    mesh_buf out = { 0 };
    edge_codec_put_event(EDGE_JSON, &event, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal(
        (char *)out.data,
        "{\"type\":\"message\",\"id\":7,\"chat\":\"room\",\"seq\":9007199254740991,"
        "\"message_id\":\"18446744073709551615\",\"kind\":\"text\",\"body\":\"a\\\"\\\\\\n\\u0001\xc3\xa4\","
        "\"attachments\":[{\"ref\":\"r\"}],\"users\":[\"bob\",\"eve\"],\"chat_kind\":\"direct\"}\n");
    mesh_buf_clear(&out);
    Client__Done done = CLIENT__DONE__INIT;
    Client__Event bare = CLIENT__EVENT__INIT;
    bare.body_case = CLIENT__EVENT__BODY_DONE;
    bare.done = &done;
    edge_codec_put_event(EDGE_JSON, &bare, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data, "{\"type\":\"done\"}\n");
    mesh_buf_clear(&out);
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    create.history = CLIENT__HISTORY_RULE__HISTORY_RULE_FROM_JOIN;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    edge_codec_put_request(EDGE_JSON, &request, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data, "{\"type\":\"chat.create\",\"history\":\"from_join\"}\n");
    mesh_buf_fini(&out);
}

/* When an entry goes to many sessions (fan-out), the edge uses an optimized encoding. It must decode to the same fields
 * as the ordinary encoding. */
TEST(fan_out_encoding_matches_the_ordinary_event)
{
    mesh_rand r = { 7 };
    edge_codec_push push = { 0 };
    mesh_buf out = { 0 };
    for (int round = 0; round < 300; round++) {
        mesh_arena_reset(codec_fixture_arena);
        Client__Message *m = (Client__Message *)codec_fixture_random_message(&r, &client__message__descriptor);
        m->inbox_seq = 0;
        edge_codec_push_open(&push, m);
        for (uint64_t seq = 1; seq < EDGE_JSON_INT_MAX; seq = seq * 129 + 1) {
            for (int kind = 0; kind < 2; kind++) {
                mesh_buf_clear(&out);
                edge_codec_push_put(&push, (edge_codec_kind)kind, seq, &out);
                Client__Event *event = (Client__Event *)decode((edge_codec_kind)kind, &client__event__descriptor, &out);
                assert_int_equal(event->body_case, CLIENT__EVENT__BODY_MESSAGE);
                assert_true(event->id == 0 && event->message->inbox_seq == seq);
                event->message->inbox_seq = 0;
                mesh_buf a = { 0 }, b = { 0 };
                mesh_wire_pack(event->message, &a);
                mesh_wire_pack(m, &b);
                assert_int_equal(a.size, b.size);
                assert_memory_equal(a.data, b.data, a.size);
                mesh_buf_fini(&a);
                mesh_buf_fini(&b);
            }
        }
    }
    edge_codec_push_fini(&push);
    mesh_buf_fini(&out);
}

TEST(lines_are_read_one_by_one)
{
    edge_codec_reader reader;
    edge_codec_open(&reader, EDGE_JSON,
                    text("\n\n{\"type\":\"ping\",\"id\":1}\r\n \t\r\nnonsense\n{\"type\":\"ping\",\"id\":2}\n\n"));
    Client__Request *request = NULL;
    uint64_t id;
    uint32_t fault;
    char detail[96];
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_OK);
    assert_true(id == 1);
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_MALFORMED);
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_OK);
    assert_true(id == 2);
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_AGAIN);
    edge_codec_open(&reader, EDGE_JSON, text(""));
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_AGAIN);
}

int main(void)
{
    return test_run(codec_fixture_setup, codec_fixture_teardown);
}
