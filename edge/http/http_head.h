/* edge/http/http_head.h: the head of an HTTP/1.1 request: llhttp reads it, and here is decided how it is answered.
 *
 * libwebsockets gets a minimal head of the edge's own, because lws 4.1
 *   cuts the list of subprotocols at 127 bytes, and a token is longer;
 *   accepts other upgrades (h2c) than to WebSocket.
 * Whatever is not an RFC 9112 head is refused: a bare CR or LF in a header line, a folded line, a NUL, a second Host, a
 * body with two lengths or without an end.
 * Sources: RFC 9112 (HTTP/1.1), RFC 6455 section 4 (WebSocket handshake), RFC 6750 (Authorization: Bearer). */
#ifndef EDGE_HTTP_HEAD_H
#define EDGE_HTTP_HEAD_H

#include "edge/core/api_request.h"

#define EDGE_HTTP_HEAD_MAX 16384 /* bytes up to and including the empty line: browsers send all cookies of the host */
#define EDGE_HTTP_HEAD_LINES 100 /* header lines */
#define EDGE_HTTP_HEAD_FORWARDED 4
#define EDGE_HTTP_HEAD_TOKEN_MAX EDGE_CALL_TOKEN_MAX

typedef enum edge_method { EDGE_GET, EDGE_HEAD, EDGE_OPTIONS, EDGE_POST, EDGE_PUT, EDGE_OTHER_METHOD } edge_method;

typedef struct edge_http_head { /* slices borrow from the bytes that were parsed; absent = size 0 and data NULL */
    edge_method method;
    mesh_slice path;           /* starts with '/' */
    mesh_slice query;          /* without '?' */
    mesh_slice host;           /* of the request line, if it names one, else of Host */
    mesh_slice forwarded_host; /* X-Forwarded-Host: what Host was before the proxies, a list */
    mesh_slice origin;
    mesh_slice if_none_match;
    mesh_slice accept_encoding;
    mesh_slice ws_key;
    mesh_slice token;        /* of the subprotocol entry token.<jwt>, or of Authorization: Bearer */
    mesh_slice content_type; /* of the body */
    mesh_slice last_event;   /* Last-Event-ID */
    mesh_slice range;        /* of a file: edge/http/http_media_response.h, as the next one */
    mesh_slice if_range;
    bool upgrade; /* Upgrade: websocket and Connection: upgrade */
    bool version13;
    bool offered; /* one of our subprotocols; kind: the first of them */
    edge_codec_kind kind;
    mesh_slice forwarded_for[EDGE_HTTP_HEAD_FORWARDED]; /* the last lines of X-Forwarded-For */
    size_t n_forwarded_for;
    uint64_t address;     /* of the client (edge_conn_limit_key); edge/http/http_conn.c sets it */
    bool forwarded;       /* came through a proxy: Forwarded or X-Forwarded-For is there */
    bool body;            /* a body was announced */
    uint64_t length;      /* of the body, if that was said */
    bool keep_alive;      /* another request may follow on the connection */
    bool says_keep_alive; /* the client has said so, as browsers do */
    bool awaits_continue; /* the client sends the body when it is told to */
    bool preflight;       /* a browser asks whether a page of another origin may send a request */
    bool http10;
    const char *why; /* a line that says why edge_http_head_judge refused; NULL: the status says it */
} edge_http_head;

/* Parse the head at the start of bytes. *size_p: its length with the empty line; what follows belongs to the
 * connection. Errors: MESH_AGAIN not complete; MESH_TOO_BIG EDGE_HTTP_HEAD_MAX without an end; MESH_MALFORMED. Outputs
 * untouched then. */
MESH_MUST mesh_err edge_http_head_parse(mesh_slice bytes, edge_http_head *head, size_t *size_p);

/* The status to answer with; head->why is set. 100: read the body, then ask the core (edge/core/api_request.h). 101:
 * the WebSocket may open. 102: the socket is to send or get a file (edge/http/http_media.h). 200: look for a file. 204:
 * yes to a preflight. 400: malformed, or a token in the query, which would end up in logs. 403: foreign Origin. Also
 * 404, 405, 426. origins: those allowed besides our own, see mesh/origin.h. Host and X-Forwarded-Host are believed: a
 * page cannot set them. */
unsigned edge_http_head_judge(edge_http_head *head, const char *origins);

/* Append the handshake request for libwebsockets: only what edge_http_head_judge allowed. */
void edge_http_head_put_upgrade(const edge_http_head *head, mesh_buf *out);

/* What follows /v1/ in the path of a request to the API; absent: it is none. */
mesh_slice edge_http_head_call(const edge_http_head *head);

bool edge_http_head_is(mesh_slice s, const char *text); /* equal but for upper and lower case */

#endif
