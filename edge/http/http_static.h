/* edge/http/http_static.h: answers to plain HTTP: the web page's files, /healthz, and /metrics for programs of this
 * machine.
 *
 * A proxy on this machine asks for the whole world, and need not say so in its request. So /metrics is printed only for
 * programs of the edge's own user (edge/net/peer_uid.h). Others are sent to the operators' door on a loopback port:
 * programs of this machine get there, a proxy's clients do not.
 *
 * The files are read into memory at start and found by exact name, so no request ever reaches the file system: there is
 * nothing to traverse. Browsers get them by gzip, and keep the connection for the next file: the page has 80. Every
 * other answer closes the connection. All carry the security headers. */
#ifndef EDGE_HTTP_STATIC_H
#define EDGE_HTTP_STATIC_H

#include "edge/core/api_request.h"
#include "edge/http/http_head.h"

#define EDGE_HTTP_STATIC_FILES_MAX 256
#define EDGE_HTTP_STATIC_BYTES_MAX (4u * 1024 * 1024) /* of all files together */
#define EDGE_HTTP_STATIC_DEPTH_MAX 8

typedef struct edge_http_static edge_http_static;

typedef struct edge_http_static_reply { /* head: yours, mesh_buf_fini; body: borrowed from the edge_http_static, may be
                                           empty */
    mesh_buf head;
    mesh_slice body;
    bool keep_alive; /* the client may ask again on the connection */
} edge_http_static_reply;

typedef struct edge_http_static_asker {
    bool loopback;                             /* the peer is on this machine */
    bool ready;                                /* false: /healthz answers 503 */
    bool more;                                 /* something came behind the request; then the connection ends */
    int fd;                                    /* its socket */
    const char *admin_url;                     /* where /metrics is for other users of this machine; NULL: nowhere */
    void (*metrics)(void *arg, mesh_buf *out); /* prints /metrics */
    void *arg;
} edge_http_static_asker;

/* Read the files below web_dir; empty: none. Names that would need escaping in a URL, hidden ones and symbolic links
 * are left out. Errors: MESH_IO web_dir or a file cannot be read; MESH_TOO_BIG more than the limits above. */
MESH_MUST mesh_err edge_http_static_new(const char *web_dir, edge_http_static **http_p);
/* Files that people send are kept elsewhere: the page may load and send them there, and nowhere else. url: of a bucket.
 */
void edge_http_static_allow(edge_http_static *http, const char *url);
void edge_http_static_destroy(edge_http_static **http_p);
size_t edge_http_static_files(const edge_http_static *http);

/* The whole answer to a request to the API. The body of `from` is taken; it goes with the head. origin: of the page
 * that asks, and may see the answer; NULL: no page asks. */
void edge_http_static_answer_call(edge_reply *from, const char *origin, bool keep_alive, edge_http_static_reply *reply);

/* The whole answer. status: 200 to look for the path, else the error to answer; then head may be NULL. */
void edge_http_static_answer(const edge_http_static *http, const edge_http_head *head, unsigned status,
                             const edge_http_static_asker *asker, edge_http_static_reply *reply);

#endif
