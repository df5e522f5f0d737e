/* Incremental reader for HTTP request bodies, with Content-Length or chunked encoding.
 *
 * The caller has already parsed the head (edge/http/http_head.h), and specifies the body's length or that it is
 * chunked. llhttp decodes chunks. A bare CR or LF outside chunk data is rejected. Chunk extensions and trailers are
 * counted and discarded. */
#ifndef EDGE_HTTP_BODY_H
#define EDGE_HTTP_BODY_H

#include <llhttp.h>
#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define EDGE_HTTP_BODY_EXTRA_MAX 16384 /* maximum total bytes of chunk extensions and trailers */
#define EDGE_HTTP_BODY_TRAILERS 100    /* maximum number of trailer lines */

typedef struct edge_http_body { /* must not be moved after edge_http_body_open */
    llhttp_t parser;
    mesh_buf bytes; /* the decoded body received so far */
    size_t max;
    bool too_big;
    uint64_t length; /* Content-Length, or 0 if chunked */
    /* The first input byte that has not been checked for a bare CR or LF. Valid only during edge_http_body_consume. */
    const char *framing;
    bool after_cr; /* the last byte outside the chunk data was a CR */
    size_t digits; /* hex digits at the start of the current line outside the chunk data */
    bool in_extra; /* the rest of that line is an extension or a trailer */
    size_t extra;  /* bytes of chunk extensions and trailers so far */
    size_t trailers;
} edge_http_body;

/* Starts reading a body of at most `max` bytes. `length` is the Content-Length, or 0 for chunked encoding. */
void edge_http_body_open(edge_http_body *body, uint64_t length, size_t max);
void edge_http_body_close(edge_http_body *body);

/* Consumes the next bytes of the connection. Returns MESH_OK when the body is complete, and sets *used_p to the number
 * of bytes that belonged to it.
 * Errors: MESH_AGAIN if all bytes were consumed and more are needed; MESH_TOO_BIG; MESH_FULL if the extensions and
 * trailers exceed their limits; MESH_MALFORMED. */
mesh_err edge_http_body_consume(edge_http_body *body, mesh_slice bytes, size_t *used_p);

#endif
