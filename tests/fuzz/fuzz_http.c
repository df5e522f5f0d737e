/* Fuzzes the HTTP API: parses a request head, reads the body in two pieces and runs the request on a cluster. A request
 * without a token gets a user's valid one, and a name of fuzz_cluster_credential becomes that credential. fuzz_token.c
 * covers tokens. */
#include <assert.h>

#include "edge/http/http_body.h"
#include "edge/http/http_head.h"
#include "tests/fuzz/cluster.h"
#include "tests/fuzz/fuzz.h"

static void ask(const edge_http_head *head, mesh_slice body)
{
    const char *credential = fuzz_cluster_credential(head->token);
    (void)fuzz_cluster_call((edge_api_request){ .get = head->method == EDGE_GET,
                                                .name = edge_http_head_api_path(head),
                                                .query = head->query,
                                                .token = credential != NULL ? fuzz_slice(credential) : head->token,
                                                .last_event = head->last_event,
                                                .gzip = edge_http_head_accepts_gzip(head),
                                                .codec = head->content_type.size % 2 == 0 ? EDGE_JSON : EDGE_PROTOBUF,
                                                .body = body });
}

/* Handles one request. Returns its size in bytes, or 0 if no further request can follow. */
static size_t take_request(mesh_slice bytes)
{
    edge_http_head head;
    size_t size;
    if (edge_http_head_parse(bytes, &head, &size) != MESH_OK || edge_http_head_route(&head, "*") != 100) {
        return 0;
    }
    mesh_slice rest = { bytes.data + size, bytes.size - size };
    if (!head.body) {
        ask(&head, (mesh_slice){ 0 });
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
        ask(&head, mesh_buf_slice(&body.bytes));
    }
    edge_http_body_close(&body);
    return err == MESH_OK ? size + used : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)fuzz_cluster_start();
    mesh_slice rest = { data, size };
    for (size_t n = 1; n > 0 && rest.size > 0; rest = (mesh_slice){ rest.data + n, rest.size - n }) {
        n = take_request(rest);
    }
    fuzz_cluster_stop();
    return 0;
}
