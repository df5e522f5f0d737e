/* Incremental HTTP response parser. It uses llhttp, as the edge does for requests. */
#ifndef CLIENT_ANSWER_H
#define CLIENT_ANSWER_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define CLIENT_ANSWER_MAX (8u * 1024 * 1024) /* maximum body size; an edge sends up to 5 MiB */
#define CLIENT_ANSWER_HEADER_SIZE 64         /* buffer size for a header name or value; longer ones are truncated */

typedef struct client_answer {
    mesh_buf body;
    unsigned status; /* HTTP status code; 0 until all headers have been parsed */
    bool has_frames; /* true if the body holds protocol frames; false if a proxy responded instead */
    bool keep_alive; /* the connection can be reused for another request (HTTP keep-alive) */
    bool complete;
    bool too_big;
    /* The parser holds a pointer to this client_answer, so do not move the client_answer during parsing. */
    struct llhttp__internal_s *parser;
    char name[CLIENT_ANSWER_HEADER_SIZE];
    char value[CLIENT_ANSWER_HEADER_SIZE];
} client_answer;

void client_answer_open(client_answer *a);
void client_answer_close(client_answer *a);

/* Parses the next bytes from the connection. Returns MESH_OK once the response is complete, MESH_AGAIN if more input is
 * needed, MESH_TOO_BIG or MESH_MALFORMED. */
mesh_err client_answer_take(client_answer *a, mesh_slice bytes);
/* Signals the end of the connection, which completes a response that has no declared length. Returns MESH_CLOSED if the
 * response is incomplete. */
mesh_err client_answer_end(client_answer *a);

#endif
