/* Fuzzes the HTTP API: parses a request head, reads the body in two pieces and passes the request to the core. The
 * token is always valid; fuzz_token.c covers tokens. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "edge/core/api_request.h"
#include "edge/core/core.h"
#include "edge/http/http_body.h"
#include "edge/http/http_head.h"
#include "tests/fuzz/fuzz.h"

static const char key[] = "0123456789abcdef0123456789abcdef";

typedef struct edge_under_test {
    edge_core *core;
    mesh_out *out;
    mesh_time now;
    char *token;
    uint64_t caller;
} edge_under_test;

static void ask(edge_under_test *e, const edge_http_head *head, mesh_slice body)
{
    edge_api_request call = { .caller = ++e->caller,
                              .get = head->method == EDGE_GET,
                              .name = edge_http_head_api_path(head),
                              .query = head->query,
                              .token = { (const uint8_t *)e->token, strlen(e->token) },
                              .last_event = head->last_event,
                              .codec = head->content_type.size % 2 == 0 ? EDGE_JSON : EDGE_PROTOBUF,
                              .body = body };
    edge_reply reply;
    if (edge_api_request_take(e->core, &call, e->now, e->out) != MESH_OK) {
        return;
    }
    while (edge_api_request_next(e->core, e->now, e->out, &reply)) {
        assert(reply.caller > 0 && reply.caller <= e->caller && reply.status >= 200);
        mesh_buf_fini(&reply.body);
    }
}

/* Handles one request. Returns its size in bytes, or 0 if no further request can follow. */
static size_t take_request(edge_under_test *e, mesh_slice bytes)
{
    edge_http_head head;
    size_t size;
    if (edge_http_head_parse(bytes, &head, &size) != MESH_OK || edge_http_head_route(&head, "*") != 100) {
        return 0;
    }
    mesh_slice rest = { bytes.data + size, bytes.size - size };
    if (!head.body) {
        ask(e, &head, (mesh_slice){ 0 });
        return size;
    }
    edge_http_body body;
    size_t used = 0;
    size_t half = rest.size / 2;
    edge_http_body_open(&body, head.length, EDGE_FRAME_MAX);
    mesh_err err = edge_http_body_consume(&body, (mesh_slice){ rest.data, half }, &used);
    if (err == MESH_AGAIN) {
        err = edge_http_body_consume(&body, (mesh_slice){ rest.data + half, rest.size - half }, &used);
        used += half;
    }
    if (err == MESH_OK) {
        assert(used <= rest.size && body.bytes.size <= used);
        ask(e, &head, mesh_buf_slice(&body.bytes));
    }
    edge_http_body_close(&body);
    return err == MESH_OK ? size + used : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static mesh_arena *arena;
    if (arena == NULL) {
        arena = mesh_arena_new();
    }
    mesh_slice secret = { (const uint8_t *)key, sizeof key - 1 };
    edge_core_conf conf = {
        .conf = fuzz_conf_nodes(), .self = FUZZ_EDGE, .seed = 1, .keys = edge_jwt_keys_of_text(secret)
    };
    edge_under_test e = { .now = { 1000, 1700000000000 } };
    e.core = edge_core_new(&conf, e.now);
    e.out = mesh_out_new(mesh_conf_nodes(conf.conf));
    e.token = edge_jwt_create(secret, "ann", NULL, "Ann", e.now.wall / 1000, 3600);
    edge_core_up(e.core, FUZZ_ROUTER, 7, e.now, e.out);
    mesh_slice rest = { data, size };
    for (size_t n = 1; n > 0 && rest.size > 0; rest = (mesh_slice){ rest.data + n, rest.size - n }) {
        e.now.mono += 20;
        n = take_request(&e, rest);
        (void)edge_core_turn(e.core, e.now, e.out);
        fuzz_drain(e.out, arena);
    }
    edge_core_destroy(&e.core);
    mesh_out_destroy(&e.out);
    free(e.token);
    return 0;
}
