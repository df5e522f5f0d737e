/* Asynchronous HTTP client for push notifications and webhooks. Wraps libcurl. Sends POST requests from the event loop,
 * multiplexed over HTTP/2 where available, and reports each response through a callback.
 *
 * It uses no redirects, proxies or cookies, verifies certificates, and requires HTTPS unless mesh_http_conf.plain is
 * set.
 *
 * To prevent server-side request forgery (SSRF), requests marked `untrusted_host` go only to addresses that
 * mesh/net/ip_filter.h allows. All addresses of the host are checked before connecting, and each is checked again when
 * its socket is opened.
 *
 * libcurl retries a request on a new connection if the server reports that it did not process it (REFUSED_STREAM, or a
 * stream ID above the last one in a GOAWAY). A connection that hangs is replaced (mesh/http/curl_pool.h). */
#ifndef MESH_HTTP_H
#define MESH_HTTP_H

#include "mesh/http/reply.h"
#include "mesh/net/ip_filter.h"
#include "mesh/os/loop.h"

#define MESH_HTTP_CONNECT_MS 8000   /* connect timeout, including the TLS handshake */
#define MESH_HTTP_ANSWER_MS 20000   /* default timeout for the whole request */
#define MESH_HTTP_BODY_MAX 16384    /* default maximum size of a response body, in bytes */
#define MESH_HTTP_IDLE_S (4 * 3600) /* how long an idle connection is kept */
#define MESH_HTTP_KEEPALIVE_S 60    /* TCP keepalive interval; libcurl sends no HTTP/2 PINGs for this client */
#define MESH_HTTP_CONNECTIONS_MAX 1000

typedef struct mesh_http_request { /* owned by the caller; mesh_http_post copies what it needs */
    mesh_buf url;                  /* not NUL-terminated */
    mesh_buf headers;              /* a sequence of NUL-terminated "name: value" strings */
    mesh_buf body;
    mesh_ms token_at;   /* creation time of the auth token (monotonic); copied to the reply */
    mesh_ms renewed_at; /* use only connections opened after this time (monotonic); 0 for any */
    bool untrusted_host;
} mesh_http_request;
void mesh_http_request_clear(mesh_http_request *request); /* resets the request for reuse; keeps its buffers */
void mesh_http_request_fini(mesh_http_request *request);
void mesh_http_request_header(mesh_http_request *request, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

typedef struct mesh_http mesh_http;
typedef struct mesh_http_conf {
    const char *ca_file; /* empty selects the system's CA certificates */
    const mesh_allow *allow;
    unsigned connections; /* maximum connections per host */
    bool plain;           /* also allow http://, for URLs that the operator configured */
    mesh_ms answer_ms;    /* request timeout; 0 selects MESH_HTTP_ANSWER_MS */
    size_t body_max;      /* response size limit; 0 selects MESH_HTTP_BODY_MAX */
} mesh_http_conf;
/* Called once per request with its result, possibly before mesh_http_post returns. `ticket` is the opaque pointer
 * that was passed to mesh_http_post. */
typedef void mesh_http_done(void *arg, void *ticket, const mesh_http_reply *reply);

mesh_http *mesh_http_new(mesh_loop *loop, const mesh_http_conf *conf, mesh_http_done *done, void *arg);
void mesh_http_destroy(mesh_http **http_p); /* cancels requests in flight without calling back */
void mesh_http_post(mesh_http *http, const mesh_http_request *request, void *ticket);

#endif
