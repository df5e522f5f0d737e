/* Incremental HTTP response parser. It uses llhttp, as the edge does for requests. */
#ifndef CLIENT_HTTP_RESPONSE_H
#define CLIENT_HTTP_RESPONSE_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"

#define CLIENT_HTTP_RESPONSE_MAX (8u * 1024 * 1024) /* maximum body size; an edge sends up to 5 MiB */
#define CLIENT_HTTP_RESPONSE_WORD 64                /* longer header names and values are truncated */

typedef struct client_http_response {
    mesh_buf body;
    unsigned status; /* 0 until the head is complete */
    bool has_frames; /* the body is parley.v1.protobuf; false if a proxy responded instead */
    bool keeps;      /* the connection can be reused (keep-alive) */
    bool complete;
    bool too_big;
    struct llhttp__internal_s *parser; /* points back to this struct, so do not move it while parsing */
    char name[CLIENT_HTTP_RESPONSE_WORD];
    char value[CLIENT_HTTP_RESPONSE_WORD];
} client_http_response;

void client_http_response_open(client_http_response *a);
void client_http_response_close(client_http_response *a);

/* Parses the next bytes from the connection. Returns MESH_OK once the response is complete, MESH_AGAIN if more input is
 * needed, MESH_TOO_BIG or MESH_MALFORMED. */
MESH_MUST mesh_err client_http_response_take(client_http_response *a, mesh_slice bytes);
/* Signals the end of the connection, which completes a response that has no declared length. Returns MESH_CLOSED if the
 * response is incomplete. */
MESH_MUST mesh_err client_http_response_end(client_http_response *a);

#endif
