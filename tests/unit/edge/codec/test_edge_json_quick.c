/* Tests that the one-pass JSON parser accepts the usual frames. For every frame that it accepts, its result must equal
 * the result from jansson. */
#include "mesh/base/num.h"
#include "tests/fixtures/edge/codec.h"
#include "tests/fixtures/edge/json_reference.h"

#define ROUNDS 12
#define MUTATIONS 60

static bool accepts(const char *line)
{
    const mesh_slice bytes = { (const uint8_t *)line, strlen(line) };
    return json_reference_check(bytes, &client__request__descriptor, codec_fixture_arena);
}

TEST(usual_requests_are_accepted)
{
    assert_true(accepts("{\"type\":\"ack\",\"inbox_seq\":7}"));
    assert_true(accepts("{\"type\":\"ping\",\"id\":0}"));
    assert_true(accepts("{\"id\":3,\"type\":\"send\",\"to\":\"bob\",\"body\":\"\\\"\xc3\xa9\\\\\\n\\/\"}"));
    assert_true(accepts("{\"type\":\"send\",\"mentions\":[\"a\",\"b\",\"c\",\"d\",\"e\"],\"mention_all\":true}"));
}

TEST(invalid_and_unusual_requests_are_left_to_jansson)
{
    static const char *const lines[] = {
        "{\"type\":\"ack\",\"inbox_seq\":07}",
        "{\"type\":\"ack\",\"inbox_seq\":7.0}",
        "{\"type\":\"ack\",\"inbox_seq\":9007199254740992}",
        "{\"type\":\"ack\",\"inbox_seq\":7,\"inbox_seq\":7}",
        "{\"type\":\"ack\",\"inbox_seq\":7,}",
        "{\"type\":\"ack\",\"type\":\"ack\"}",
        "{\"id\":1,\"type\":\"ack\",\"id\":1}",
        "{\"type\":\"ack\"}x",
        "{\"type\":\"send\",\"metadata\":\"x\"}",
        "{\"type\":\"history\",\"limit\":4294967296}",
        "{\"type\":\"send\",\"body\":\"\\u0000\"}",
        "{\"type\":\"send\",\"body\":\"\t\"}",
        "{\"type\":\"send\",\"body\":\"\xc3\"}",
        "{\"type\":\"send\",\"body\":\"\\",
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        assert_false(accepts(lines[i]));
    }
}

TEST(empty_string_differs_from_an_omitted_field)
{
    static const char line[] = "{\"type\":\"send\",\"body\":\"\"}";
    uint64_t id;
    const Client__Request *request = (const Client__Request *)edge_json_quick(
        (mesh_slice){ (const uint8_t *)line, sizeof line - 1 }, &client__request__descriptor, codec_fixture_arena, &id);
    assert_true(edge_json_is_explicit_empty(request->send->body));
    assert_false(edge_json_is_explicit_empty(request->send->chat));
}

/* Replaces a random range of the line with a JSON token or with another range of the line. */
static void mutate(mesh_rand *r, mesh_slice line, mesh_buf *out)
{
    static const char *const tokens[] = { "",  "\"", "\\", ",",    ":",    "{",    "}",    "[",        "]",
                                          "0", "9",  "-",  "null", "true", "\x01", "\xff", ",\"id\":1" };
    size_t at = mesh_rand_below(r, line.size), from = mesh_rand_below(r, line.size);
    size_t rest = mesh_min(line.size, at + mesh_rand_below(r, 3));
    const char *token = tokens[mesh_rand_below(r, sizeof tokens / sizeof *tokens)];
    mesh_buf_clear(out);
    mesh_buf_put(out, line.data, at);
    if (mesh_rand_below(r, 3) == 0) {
        mesh_buf_put(out, line.data + from, mesh_rand_below(r, line.size - from));
    } else {
        mesh_buf_printf(out, "%s", token);
    }
    mesh_buf_put(out, line.data + rest, line.size - rest);
}

TEST(random_frames_and_their_mutations_agree_with_jansson)
{
    const ProtobufCMessageDescriptor *frames[] = { &client__request__descriptor, &client__event__descriptor };
    mesh_rand r = { 7 };
    mesh_buf line = { 0 }, mutated = { 0 };
    size_t accepted = 0;
    for (size_t i = 0; i < 2 * ROUNDS; i++) {
        const ProtobufCMessageDescriptor *desc = frames[i % 2];
        for (unsigned body = 0; body < desc->n_fields; body++) {
            if ((desc->fields[body].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
                continue;
            }
            mesh_arena_reset(codec_fixture_arena);
            mesh_buf_clear(&line);
            edge_json_print(codec_fixture_random_frame(&r, desc, body), &line);
            bool usual = json_reference_check(mesh_buf_slice(&line), desc, codec_fixture_arena);
            for (size_t m = 0; usual && m < MUTATIONS; m++) {
                mutate(&r, mesh_buf_slice(&line), &mutated);
                accepted += json_reference_check(mesh_buf_slice(&mutated), desc, codec_fixture_arena);
            }
        }
    }
    mesh_buf_fini(&line);
    mesh_buf_fini(&mutated);
    assert_true(accepted > 500);
}

int main(void)
{
    return test_run(codec_fixture_setup, codec_fixture_teardown);
}
