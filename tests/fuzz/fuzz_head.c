/* Fuzzes the parser of HTTP request lines and headers. */
#include <assert.h>
#include <string.h>

#include "edge/http/http_head.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    edge_http_head head;
    size_t n = 0;
    if (edge_http_head_parse((mesh_slice){ data, size }, &head, &n) == MESH_OK) {
        assert(n <= size && n <= EDGE_HTTP_HEAD_MAX);
        assert(!edge_http_head_accepts_gzip(&head) || head.accept_encoding.size > 0);
        (void)edge_http_head_has_etag(&head, "\"a\"");
        unsigned status = edge_http_head_route(&head, "https://example.org");
        if (status == 101) {
            edge_http_head again;
            mesh_buf out = { 0 };
            edge_http_head_put_upgrade(&head, &out);
            assert(edge_http_head_parse(mesh_buf_slice(&out), &again, &n) == MESH_OK && n == out.size);
            assert(again.upgrade);
            mesh_buf_fini(&out);
        }
    }
    return 0;
}
