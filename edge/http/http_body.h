/* edge/http/http_body.h: the body of an HTTP request, which comes in pieces, plain or chunked.
 *
 * The head is not parsed again: edge/http/http_head.h has decided how the body is framed. llhttp decodes chunks. A bare
 * CR or LF outside chunk data is rejected. Chunk extensions and trailers are discarded. */
#ifndef EDGE_HTTP_BODY_H
#define EDGE_HTTP_BODY_H

#include <llhttp.h>
#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"

typedef struct edge_http_body { /* must not be moved once it is opened */
    llhttp_t parser;
    mesh_buf bytes; /* the body so far, without what chunks add */
    size_t max;
    bool too_big;
    uint64_t length;     /* Content-Length; 0: chunked */
    const char *framing; /* during edge_http_body_take: the first byte that has not been checked */
    bool after_cr;       /* the last framing byte was a CR */
} edge_http_body;

/* length: that of a head that announces a body, so 0 means chunked. max: bytes that the body may have. */
void edge_http_body_open(edge_http_body *body, uint64_t length, size_t max);
void edge_http_body_close(edge_http_body *body);

/* Take the next bytes of the connection. Errors: MESH_AGAIN all were taken, and more must come; MESH_TOO_BIG;
 * MESH_MALFORMED. MESH_OK: the body is complete, and *used_p of the bytes were its own. */
MESH_MUST mesh_err edge_http_body_take(edge_http_body *body, mesh_slice bytes, size_t *used_p);

#endif
