/* Parses the head of an HTTP/1.1 request (request line and headers) with llhttp, validates it and routes it.
 *
 * A head that violates RFC 9112 is rejected: a bare CR or LF, a folded line, a NUL, a duplicate Host, or a body with
 * conflicting lengths or no defined end.
 *
 * For a WebSocket upgrade, the edge builds a minimal head and passes that to libwebsockets, for two reasons:
 * - A client may send its token in the subprotocol list, which libwebsockets 4.1 truncates at 127 bytes.
 * - Given the client's own head, libwebsockets would also accept other upgrades, such as h2c.
 *
 * References: RFC 9112 (HTTP/1.1), RFC 6455 section 4 (WebSocket handshake), RFC 6750 (Authorization: Bearer). */
#ifndef EDGE_HTTP_HEAD_H
#define EDGE_HTTP_HEAD_H

#include "edge/core/api_request.h"

#define EDGE_HTTP_HEAD_MAX 32768 /* maximum bytes in a request head; fits a token and a browser's cookies */
#define EDGE_HTTP_HEAD_LINES 100 /* maximum number of header lines */
#define EDGE_HTTP_HEAD_FORWARDED 4
#define EDGE_HTTP_HEAD_ORIGIN_MAX 512 /* maximum bytes in the Origin header, which responses repeat */
/* Maximum bytes in a response head. By default, nginx takes a longer one for a failure of the edge. */
#define EDGE_HTTP_HEAD_RESPONSE_MAX 4096
#define EDGE_HTTP_HEAD_TOKEN_MAX EDGE_CALL_TOKEN_MAX

typedef enum edge_method {
    EDGE_GET,
    EDGE_HEAD,
    EDGE_OPTIONS,
    EDGE_POST,
    EDGE_PUT,
    EDGE_PATCH,
    EDGE_OTHER_METHOD
} edge_method;

typedef struct edge_http_head { /* slices point into the parsed bytes; an absent one has NULL data */
    edge_method method;
    mesh_slice path;           /* starts with '/' */
    mesh_slice query;          /* without '?' */
    mesh_slice host;           /* from the request target if it has a host, otherwise from Host */
    mesh_slice forwarded_host; /* X-Forwarded-Host: list of the original Host values */
    mesh_slice origin;
    mesh_slice if_none_match;
    mesh_slice accept_encoding;
    mesh_slice ws_key;
    mesh_slice token;        /* from the subprotocol entry token.<jwt> or from Authorization: Bearer */
    mesh_slice content_type; /* Content-Type */
    mesh_slice last_event;   /* Last-Event-ID */
    mesh_slice range;        /* the Range header; it and If-Range apply to file downloads */
    mesh_slice if_range;
    mesh_slice tus_version; /* Tus-Resumable; it and Upload-Offset apply to resumable uploads */
    mesh_slice upload_offset;
    bool upgrade; /* Upgrade: websocket and Connection: upgrade */
    bool version13;
    /* True if the client offered at least one of parley's WebSocket subprotocols. `kind` is the codec of the first such
     * subprotocol in the client's list. */
    bool offered;
    edge_codec_kind kind;
    mesh_slice forwarded_for[EDGE_HTTP_HEAD_FORWARDED]; /* the last X-Forwarded-For lines */
    size_t n_forwarded_for;
    uint64_t address;         /* client address key (edge_conn_limit_key), set by the caller */
    bool forwarded;           /* has a Forwarded or X-Forwarded-For header */
    bool body;                /* the request has a body */
    uint64_t length;          /* Content-Length, or 0 if absent */
    bool keep_alive;          /* another request may follow on the connection */
    bool explicit_keep_alive; /* explicit Connection: keep-alive, as browsers send */
    bool awaits_continue;     /* Expect: 100-continue */
    bool preflight;           /* CORS preflight request */
    bool origin_allowed;      /* Origin is absent or allowed; set by edge_http_head_route */
    bool http10;
    bool unknown_coding; /* Transfer-Encoding lists another coding besides chunked */
    /* value of the Allow header, if edge_http_head_route rejected the method of an API request */
    const char *allow;
    char why_text[64]; /* buffer that `why` points to if its text is built at run time */
    const char *why;   /* why edge_http_head_route rejected the request; NULL for the status's default text */
} edge_http_head;

/* Parses the head at the start of `bytes`, and sets *size_p to its length including the empty line.
 * Errors: MESH_AGAIN if it is incomplete; MESH_TOO_BIG if it does not end within EDGE_HTTP_HEAD_MAX bytes;
 * MESH_MALFORMED. On an error, the outputs are unchanged. */
mesh_err edge_http_head_parse(mesh_slice bytes, edge_http_head *head, size_t *size_p);

/* Validates and routes a request, and sets head->why. Returns an HTTP status that selects the next step:
 * - 100: API request; read the body and pass it to the core (edge/core/api_request.h).
 * - 101: WebSocket upgrade.
 * - 102: file upload or download (edge/http/http_media.h).
 * - 200: static file lookup.
 * - 204: allowed CORS preflight.
 * - 400: malformed, an Origin that is too long, or a token in the query string, where it would leak into logs.
 * - 403: the Origin is not allowed.
 * - 404, 405, 426, 501: as defined by HTTP.
 *
 * An Origin is allowed if it is listed in `origins` (mesh/net/origin.h), or if it matches Host or X-Forwarded-Host.
 * Those two headers are trusted because a web page cannot set them. */
unsigned edge_http_head_route(edge_http_head *head, const char *origins);

/* Appends the handshake request for libwebsockets. It contains only values that edge_http_head_route validated. */
void edge_http_head_put_upgrade(const edge_http_head *head, mesh_buf *out);

/* Returns the part of the path after /v1/, or a slice with NULL data if this is not an API request. */
mesh_slice edge_http_head_api_path(const edge_http_head *head);

/* Returns true if Accept-Encoding allows gzip, and does not prefer an unencoded response (RFC 9110, 12.5.3). */
bool edge_http_head_accepts_gzip(const edge_http_head *head);
/* Returns true if If-None-Match matches `etag`, which includes its quotes. Weak tags match too (RFC 9110, 13.1.2). */
bool edge_http_head_has_etag(const edge_http_head *head, const char *etag);

bool edge_http_head_is(mesh_slice s, const char *text); /* case-insensitive equality */

#endif
