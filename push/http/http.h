/* push/http/http.h: the one door to libcurl. Sends POST requests from a role's loop, many at a time over HTTP/2 where
 * the service has it, and calls back with each answer.
 *
 * Never: redirects, proxies, cookies, anything but https (push_http_conf.plain), a certificate that does not fit.
 * Requests to hosts that clients have named (`foreign`) go to good addresses only (mesh/ip_filter.h): all addresses of
 * the name are looked at before anything is opened, and each again when its socket is opened.
 *
 * libcurl sends a request again by itself, over a new connection, when the service says that it has not looked at it
 * (REFUSED_STREAM, or above the last stream of a GOAWAY). */
#ifndef PUSH_HTTP_H
#define PUSH_HTTP_H

#include "mesh/ip_filter.h"
#include "mesh/loop.h"
#include "push/http/reply.h"

#define PUSH_HTTP_CONNECT_MS 8000   /* until the connection with TLS is there */
#define PUSH_HTTP_ANSWER_MS 20000   /* for the whole request, if push_http_conf says nothing else */
#define PUSH_HTTP_BODY_MAX 16384    /* bytes of an answer that are read; the same */
#define PUSH_HTTP_IDLE_S (4 * 3600) /* an idle connection is kept for so long */
#define PUSH_HTTP_KEEPALIVE_S 60    /* TCP keepalive when idle: libcurl sends no HTTP/2 PING here */
#define PUSH_HTTP_CONNECTIONS_MAX 1000

typedef struct push_request { /* the caller's; push_http_post copies what it needs */
    mesh_buf url;             /* text without NUL */
    mesh_buf headers;         /* "name: value" and NUL for each */
    mesh_buf body;
    mesh_ms token_at;   /* mono: when the token was made that it has; comes back with the answer */
    mesh_ms renewed_at; /* mono: it goes out over a connection that was opened later; 0: over any */
    bool foreign;
} push_request;
void push_request_clear(push_request *request); /* for the next one; the memory is kept */
void push_request_fini(push_request *request);
void push_request_header(push_request *request, const char *format, ...) __attribute__((format(printf, 2, 3)));

typedef struct push_http push_http;
typedef struct push_http_conf {
    const char *ca_file; /* empty: the system's */
    const mesh_allow *allow;
    unsigned connections; /* at most so many to one host */
    bool plain;           /* http:// is let in, too: the operator has chosen it */
    mesh_ms answer_ms;    /* 0: PUSH_HTTP_ANSWER_MS */
    size_t body_max;      /* 0: PUSH_HTTP_BODY_MAX */
} push_http_conf;
/* The answer to what was sent with this ticket: one for each. It may come before push_http_post returns. */
typedef void push_http_done(void *arg, void *ticket, const push_reply *reply);

push_http *push_http_new(mesh_loop *loop, const push_http_conf *conf, push_http_done *done, void *arg);
void push_http_destroy(push_http **http_p); /* what is under way gets no answer */
void push_http_post(push_http *http, const push_request *request, void *ticket);

#endif
