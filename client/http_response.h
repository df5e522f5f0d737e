/* client/http_response.h: the answer to an HTTP request, which comes in pieces. llhttp reads it; it is the parser that
 * reads the requests of edges, too. */
#ifndef CLIENT_HTTP_RESPONSE_H
#define CLIENT_HTTP_RESPONSE_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"

#define CLIENT_HTTP_RESPONSE_MAX (8u * 1024 * 1024) /* bytes of a body; an edge sends up to 5 MiB */
#define CLIENT_HTTP_RESPONSE_WORD 64                /* of a header's name or value; the rest of it is not looked at */

typedef struct client_http_response {
    mesh_buf body;
    unsigned status; /* 0: its head is not complete */
    bool has_frames; /* the body has the frames of parley.v1.protobuf; otherwise somebody else has answered */
    bool keeps;      /* the connection can take another request */
    bool complete;
    bool too_big;
    struct llhttp__internal_s *parser; /* knows where this is: it must not be moved before it is complete */
    char name[CLIENT_HTTP_RESPONSE_WORD];
    char value[CLIENT_HTTP_RESPONSE_WORD];
} client_http_response;

void client_http_response_open(client_http_response *a);
void client_http_response_close(client_http_response *a);

/* Take the next bytes of the connection. Errors: MESH_AGAIN more must come; MESH_TOO_BIG; MESH_MALFORMED. */
MESH_MUST mesh_err client_http_response_take(client_http_response *a, mesh_slice bytes);
/* The connection was closed, which ends some answers. Errors: MESH_CLOSED this one was not complete. */
MESH_MUST mesh_err client_http_response_end(client_http_response *a);

#endif
