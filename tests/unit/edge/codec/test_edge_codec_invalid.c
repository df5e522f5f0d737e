/* Tests that both codecs reject frames that are malformed, nested too deeply or too large. */
#include "edge/codec/codec.h"
#include "edge/codec/json.h"
#include "mesh/base/rand.h"
#include "mesh/wire/fault.h"
#include "tests/fixtures/edge/codec.h"
#include "tests/fixtures/fixture.h"

static uint32_t fault_of(edge_codec_kind kind, mesh_slice bytes, uint64_t *id, char detail[96])
{
    edge_codec_reader reader;
    edge_codec_open(&reader, kind, bytes);
    Client__Request *request = NULL;
    uint32_t fault = 0;
    mesh_arena_reset(codec_fixture_arena);
    mesh_err err = edge_codec_request(&reader, codec_fixture_arena, &request, id, &fault, detail, 96);
    assert_int_equal(err, fault == FAULT_NONE ? MESH_OK : MESH_MALFORMED);
    return fault;
}

TEST(malformed_json_is_rejected)
{
    static const struct {
        const char *line;
        uint32_t fault;
        uint64_t id;
    } rows[] = {
        { "x", FAULT_MALFORMED, 0 },
        { "null", FAULT_MALFORMED, 0 },
        { "7", FAULT_MALFORMED, 0 },
        { "\"ping\"", FAULT_MALFORMED, 0 },
        { "[]", FAULT_MALFORMED, 0 },
        { "[{\"type\":\"ping\"}]", FAULT_MALFORMED, 0 },
        { "{", FAULT_MALFORMED, 0 },
        { "{}", FAULT_MALFORMED, 0 },
        { "{\"id\":4}", FAULT_MALFORMED, 4 },
        { "{\"type\":\"ping\"", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\"}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\"} x", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\"}{\"type\":\"ping\"}", FAULT_MALFORMED, 0 },
        { "{'type':'ping'}", FAULT_MALFORMED, 0 },
        { "{type:\"ping\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\" /* x */}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"type\":\"ping\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":1,\"id\":2}", FAULT_MALFORMED, 1 },
        { "{\"x\":{\"id\":3},\"y\":\"id\",\"z\":\"\\\"\\ud83d\",\"id\" : 4 }", FAULT_MALFORMED, 4 },
        { "{\"type\":\"ping\",\"id\":12", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"x\":{\"a\":1,\"a\":1}}", FAULT_MALFORMED, 0 },
        { "{\"type\":7}", FAULT_MALFORMED, 0 },
        { "{\"type\":null,\"id\":3}", FAULT_MALFORMED, 3 },
        { "{\"type\":\"ping\",\"id\":-1}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":1.0}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":1e2}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":\"1\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":01}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":NaN}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":9007199254740992}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"ping\",\"id\":99999999999999999999}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"nope\",\"id\":5}", FAULT_UNKNOWN_TYPE, 5 },
        { "{\"type\":\"\",\"id\":5}", FAULT_UNKNOWN_TYPE, 5 },
        { "{\"type\":\"id\",\"id\":5}", FAULT_UNKNOWN_TYPE, 5 },
        { "{\"type\":\"Ping\"}", FAULT_UNKNOWN_TYPE, 0 },
        { "{\"type\":\"chat_create\"}", FAULT_UNKNOWN_TYPE, 0 },
        { "{\"type\":\"chat.create.x\"}", FAULT_UNKNOWN_TYPE, 0 },
        { "{\"type\":\"welcome\"}", FAULT_UNKNOWN_TYPE, 0 },
        { "{\"type\":\"a very long type that is no type at all and longer than any\"}", FAULT_UNKNOWN_TYPE, 0 },
        { "{\"type\":\"send\",\"id\":6,\"chat\":7}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"chat\":[\"a\"]}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"chat\":true}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"attachments\":{}}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"attachments\":[1]}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"attachments\":[null]}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"attachments\":[{\"size\":\"1\"}]}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"send\",\"id\":6,\"attachments\":[{\"size\":9007199254740992}]}", FAULT_MALFORMED, 6 },
        { "{\"type\":\"hello\",\"cursor\":7}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"cursor\":{\"era\":7}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"cursor\":{\"era\":\"\"}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"cursor\":{\"era\":\"-1\"}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"cursor\":{\"era\":\"0x1\"}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"cursor\":{\"era\":\"18446744073709551616\"}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"cursor\":{\"era\":\"000000000000000000001\"}}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"features\":[1]}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"attempt\":-1}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"attempt\":1.0}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"attempt\":\"1\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"hello\",\"attempt\":9007199254740992}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"history\",\"id\":8,\"limit\":4294967296}", FAULT_MALFORMED, 8 },
        { "{\"type\":\"history\",\"id\":8,\"limit\":-1}", FAULT_MALFORMED, 8 },
        { "{\"type\":\"history\",\"id\":8,\"from_start\":1}", FAULT_MALFORMED, 8 },
        { "{\"type\":\"state\",\"id\":8,\"state\":\"ACTIVE\"}", FAULT_INVALID, 8 },
        { "{\"type\":\"state\",\"id\":8,\"state\":\"\"}", FAULT_INVALID, 8 },
        { "{\"type\":\"state\",\"id\":8,\"state\":\"activ\"}", FAULT_INVALID, 8 },
        { "{\"type\":\"state\",\"id\":8,\"state\":\"activee\"}", FAULT_INVALID, 8 },
        { "{\"type\":\"state\",\"id\":8,\"state\":0}", FAULT_MALFORMED, 8 },
        { "{\"type\":\"send\",\"body\":\"\\u0000\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"a\\u0000b\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"b\\u0000\":\"x\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\\ud800\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\\udc00\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\\ud800\\ud800\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\\ud800x\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\xff\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\xc0\x80\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\xed\xa0\x80\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\xf4\x90\x80\x80\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\xc3\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\x01\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\t\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"\\x\"}", FAULT_MALFORMED, 0 },
        { "{\"type\":\"send\",\"body\":\"x", FAULT_MALFORMED, 0 },
        { "\xef\xbb\xbf{\"type\":\"ping\"}", FAULT_MALFORMED, 0 },
        /* Valid frames, to show that the parser does not reject everything. */
        { "{\"type\":\"ping\"}", FAULT_NONE, 0 },
        { " {\"id\":9007199254740991 , \"type\":\"ping\"}\r", FAULT_NONE, 9007199254740991 },
        { "{\"type\":\"ping\",\"id\":null,\"other\":{\"x\":[1.5,null,{}]}}", FAULT_NONE, 0 },
        { "{\"type\":\"send\",\"chat\":null,\"attachments\":null,\"body\":\"\\ud83d\\ude00\"}", FAULT_NONE, 0 },
        { "{\"type\":\"state\",\"state\":\"inactive\"}", FAULT_NONE, 0 },
        { "{\"type\":\"hello\",\"attempt\":9007199254740991}", FAULT_NONE, 0 },
        { "{\"type\":\"hello\",\"attempt\":0}", FAULT_NONE, 0 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char detail[96];
        uint64_t id = 99;
        uint32_t fault = fault_of(EDGE_JSON, text(rows[i].line), &id, detail);
        if (fault != rows[i].fault || id != rows[i].id) {
            fail_msg("%s: fault %u id %llu (%s)", rows[i].line, fault, (unsigned long long)id, detail);
        }
        assert_true((fault == FAULT_NONE) == (detail[0] == '\0'));
    }
    uint64_t id;
    char detail[96];
    mesh_slice raw_nul = { (const uint8_t *)"{\"type\":\"ping\0\"}", 16 };
    assert_int_equal(fault_of(EDGE_JSON, raw_nul, &id, detail), FAULT_MALFORMED);
}

TEST(json_depth_and_size_are_limited)
{
    uint64_t id;
    char detail[96];
    mesh_buf b = { 0 };
    /* The frame itself is one nesting level, so the field x may add at most 31 levels. */
    for (int depth = 30; depth <= 33; depth++) {
        mesh_buf_clear(&b);
        mesh_buf_puts(&b, "{\"type\":\"ping\",\"s\":\"[[[[{{{{\\\"[[\",\"x\":");
        for (int i = 0; i < depth; i++) {
            mesh_buf_puts(&b, "[");
        }
        for (int i = 0; i < depth; i++) {
            mesh_buf_puts(&b, "]");
        }
        mesh_buf_puts(&b, "}");
        assert_int_equal(fault_of(EDGE_JSON, mesh_buf_slice(&b), &id, detail),
                         depth <= 31 ? FAULT_NONE : FAULT_MALFORMED);
    }
    mesh_buf_clear(&b);
    for (int i = 0; i < 100000; i++) {
        mesh_buf_puts(&b, "[");
    }
    assert_int_equal(fault_of(EDGE_JSON, mesh_buf_slice(&b), &id, detail), FAULT_MALFORMED);
    mesh_buf_clear(&b);
    mesh_buf_puts(&b, "{\"type\":\"ping\",\"x\":[{}");
    for (int i = 0; i < 100000; i++) {
        mesh_buf_puts(&b, ",{}");
    }
    mesh_buf_puts(&b, "]}");
    assert_int_equal(fault_of(EDGE_JSON, mesh_buf_slice(&b), &id, detail), FAULT_MALFORMED);
    mesh_buf_fini(&b);
}

TEST(malformed_protobuf_is_rejected)
{
    static const struct {
        const char *bytes;
        size_t size;
        uint32_t fault;
        uint64_t id;
    } rows[] = {
        { "\x05", 1, FAULT_MALFORMED, 0 },                        /* length exceeds the input */
        { "\x80", 1, FAULT_MALFORMED, 0 },                        /* truncated length */
        { "\xff\xff\xff\xff\xff\xff", 6, FAULT_MALFORMED, 0 },    /* overlong length */
        { "\x00", 1, FAULT_UNKNOWN_TYPE, 0 },                     /* empty request */
        { "\x02\x08\x05", 3, FAULT_UNKNOWN_TYPE, 5 },             /* only an ID */
        { "\x05\x08\x05\xfa\x06\x00", 6, FAULT_UNKNOWN_TYPE, 5 }, /* unknown type: field 111 */
        { "\x05\x08\x85\x01\x72\x05", 6, FAULT_MALFORMED, 133 },  /* an ID, then a truncated ping */
        { "\x02\x72\x05", 3, FAULT_MALFORMED, 0 },                /* ping longer than the frame */
        { "\x02\x70\x00", 3, FAULT_MALFORMED, 0 },                /* ping with the wrong wire type */
        { "\x05\x1a\x03\x0a\x01\xff", 6, FAULT_MALFORMED, 0 },    /* send.chat not UTF-8 */
        { "\x06\x1a\x04\x2a\x02"
          "a\x00",
          7, FAULT_MALFORMED, 0 },                                                      /* send.body with NUL */
        { "\x04\x7a\x02\x08\x07", 5, FAULT_MALFORMED, 0 },                              /* state.state 7 */
        { "\x0b\x08\x80\x80\x80\x80\x80\x80\x80\x10\x72\x00", 12, FAULT_MALFORMED, 0 }, /* id 2^53 */
        { "\x0b\x22\x09\x08\x80\x80\x80\x80\x80\x80\x80\x10", 12, FAULT_MALFORMED, 0 }, /* ack.inbox_seq 2^53 */
        { "\x0b\x12\x09\x30\x80\x80\x80\x80\x80\x80\x80\x10", 12, FAULT_MALFORMED, 0 }, /* hello.attempt 2^53 */
        { "\x0b\x12\x09\x30\xff\xff\xff\xff\xff\xff\xff\x0f", 12, FAULT_NONE, 0 },      /* 2^53-1 */
        { "\x04\x08\x05\x72\x00", 5, FAULT_NONE, 5 },                                   /* ping */
        { "\x04\x7a\x02\x08\x01", 5, FAULT_NONE, 0 },                                   /* state inactive */
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char detail[96];
        uint64_t id = 99;
        uint32_t fault =
            fault_of(EDGE_PROTOBUF, (mesh_slice){ (const uint8_t *)rows[i].bytes, rows[i].size }, &id, detail);
        if (fault != rows[i].fault || id != rows[i].id) {
            fail_msg("row %zu: fault %u id %llu (%s)", i, fault, (unsigned long long)id, detail);
        }
    }
    /* The reader continues after a malformed frame, but not after an invalid length. */
    edge_codec_reader reader;
    Client__Request *request = NULL;
    uint64_t id;
    uint32_t fault;
    char detail[96];
    edge_codec_open(&reader, EDGE_PROTOBUF, (mesh_slice){ (const uint8_t *)"\x02\x70\x00\x02\x72\x00\x09\x72", 8 });
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_MALFORMED);
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_OK);
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_MALFORMED);
    assert_int_equal(edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail),
                     MESH_AGAIN);
}

/* Truncates valid frames and flips bits in them. The reader may accept or reject each frame, but it must return MESH_OK
 * exactly when it sets `fault` to FAULT_NONE. */
TEST(corrupted_frames_are_handled_safely)
{
    mesh_rand r = { 99 };
    for (int round = 0; round < 3000; round++) {
        mesh_arena_reset(codec_fixture_arena);
        edge_codec_kind kind = (edge_codec_kind)(round % 2);
        mesh_buf b = { 0 };
        unsigned body = 1 + (unsigned)mesh_rand_below(&r, client__request__descriptor.n_fields - 1);
        codec_fixture_encode(kind, codec_fixture_random_frame(&r, &client__request__descriptor, body), &b);
        for (uint64_t n = mesh_rand_below(&r, 4); n > 0; n--) {
            b.data[mesh_rand_below(&r, b.size)] ^= (uint8_t)(1u << mesh_rand_below(&r, 8));
        }
        edge_codec_reader reader;
        edge_codec_open(&reader, kind, (mesh_slice){ b.data, b.size - (size_t)mesh_rand_below(&r, b.size / 2 + 1) });
        mesh_err err;
        do {
            Client__Request *request = NULL;
            uint64_t id;
            uint32_t fault;
            char detail[96];
            err = edge_codec_request(&reader, codec_fixture_arena, &request, &id, &fault, detail, sizeof detail);
            assert_true(err == MESH_AGAIN || (err == MESH_OK) == (fault == FAULT_NONE));
        } while (err != MESH_AGAIN);
        mesh_buf_fini(&b);
    }
}

int main(void)
{
    return test_run(codec_fixture_setup, codec_fixture_teardown);
}

TEST(error_names_a_repeated_singular_field)
{
    static const uint8_t two_ids[] = { 4, 0x08, 1, 0x08, 2 };
    mesh_arena *memory = mesh_arena_new();
    edge_codec_reader reader;
    Client__Request *request;
    uint64_t id;
    uint32_t fault;
    char detail[96];
    edge_codec_open(&reader, EDGE_PROTOBUF, (mesh_slice){ two_ids, sizeof two_ids });
    mesh_err err = edge_codec_request(&reader, memory, &request, &id, &fault, detail, sizeof detail);
    mesh_arena_destroy(&memory);
    assert_int_equal(err, MESH_MALFORMED);
    assert_string_equal(detail, "id: a singular field is repeated; send it only once");
}
