/* Seeds that reach the edge's request handlers: both clients log in, and send every type of request in the schema. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/codec/codec.h"
#include "tests/fuzz/seeds.h"

#define REQUESTS_PER_SEED 8

/* Valid JSON values. A row applies to the field of that name in the message `only`, or in any request if it is NULL. */
static const struct {
    const char *only, *field, *value;
} samples[] = {
    { NULL, "chat", "\"g:1\"" },
    { NULL, "chats", "[\"g:1\"]" },
    { NULL, "client_msg_id", "\"m1\"" },
    { NULL, "seq", "1" },
    { NULL, "limit", "10" },
    { NULL, "user", "\"bob\"" },
    { NULL, "users", "[\"bob\",\"cyd\"]" },
    { NULL, "members", "[\"bob\",\"cyd\"]" },
    { NULL, "mentions", "[\"bob\"]" },
    { NULL, "device", "\"phone\"" },
    { NULL, "name", "\"lunch\"" },
    { NULL, "body", "\"hello\"" },
    { NULL, "text", "\"hello\"" },
    { NULL, "query", "\"hello world\"" },
    { NULL, "reaction", "\"+1\"" },
    { NULL, "tags", "[\"work\"]" },
    { "KeysSet", "identity", "\"key\"" },
    { "KeysSet", "put", "[{\"id\":\"phone\",\"keys\":\"key\",\"one_time_keys\":[\"one\"],\"fallback_key\":\"two\"}]" },
    { "KeysClaim", "devices", "[{\"user\":\"bob\",\"device\":\"phone\"}]" },
    { "KeysSend", "to", "[{\"user\":\"bob\",\"messages\":[{\"device\":\"phone\",\"body\":\"key\"}]}]" },
    { "KeysSync", "one_time_keys", "[\"one\",\"two\"]" },
    { "KeysBackup", "keys", "[{\"session\":\"one\",\"index\":1,\"data\":\"key\"}]" },
    { "KeysRestore", "sessions", "[\"one\"]" },
};

static void put_json(const ProtobufCFieldDescriptor *type, mesh_arena *arena, mesh_buf *json)
{
    const ProtobufCMessageDescriptor *desc = type->descriptor;
    void *body = mesh_arena_alloc_uninit(arena, desc->sizeof_message);
    protobuf_c_message_init(desc, body);
    Client__Request request = CLIENT__REQUEST__INIT;
    request.id = type->id;
    request.body_case = (Client__Request__BodyCase)type->id;
    request.hello = body; /* all bodies share one union */
    edge_codec_put_request(EDGE_JSON, &request, json);
    json->size -= strlen("}\n");
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        if ((samples[i].only == NULL || strcmp(samples[i].only, desc->short_name) == 0) &&
            protobuf_c_message_descriptor_get_field_by_name(desc, samples[i].field) != NULL) {
            mesh_buf_printf(json, ",\"%s\":%s", samples[i].field, samples[i].value);
        }
    }
    mesh_buf_puts(json, "}");
}

static Client__Request *sample(const ProtobufCFieldDescriptor *type, mesh_arena *arena)
{
    mesh_buf json = { 0 };
    edge_codec_reader reader;
    Client__Request *request;
    uint64_t id;
    uint32_t fault;
    char detail[128] = "";
    put_json(type, arena, &json);
    edge_codec_open(&reader, EDGE_JSON, mesh_buf_slice(&json));
    if (edge_codec_request(&reader, arena, &request, &id, &fault, detail, sizeof detail) != MESH_OK) {
        fprintf(stderr, "seeds: the sample of %s is invalid: %s\n", type->name, detail);
        exit(1);
    }
    mesh_buf_fini(&json);
    return request;
}

void seeds_requests(const Mesh__Msg *ring, mesh_buf *out)
{
    const ProtobufCMessageDescriptor *all = &client__request__descriptor;
    mesh_arena *arena = mesh_arena_new();
    /* This hello has no token, so the edge uses the valid one with which fuzz_edge.c opens a session. */
    const Client__Request *hello = sample(protobuf_c_message_descriptor_get_field_by_name(all, "hello"), arena);
    for (unsigned first = 0; first < all->n_fields; first += REQUESTS_PER_SEED) {
        seeds_chunk_msg(out, "\0", ring);
        seeds_chunk(out, "\3", "", 0);
        seeds_chunk_request(hello, out);
        for (unsigned i = first; i < first + REQUESTS_PER_SEED && i < all->n_fields; i++) {
            const ProtobufCFieldDescriptor *type = &all->fields[i];
            if ((type->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 && type->id != hello->body_case) {
                seeds_chunk_request(sample(type, arena), out);
            }
        }
        seeds_put_buf(out);
    }
    mesh_arena_destroy(&arena);
}
