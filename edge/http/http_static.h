/* Static HTTP responses: the web app's files, /healthz and /metrics.
 *
 * /metrics is served only to local processes that run as the edge's own OS user (edge/net/peer_uid.h). A loopback
 * address alone is not enough, because a local reverse proxy can forward public requests without adding a forwarding
 * header. Processes of other OS users are redirected to the admin port on loopback. A proxy's remote clients cannot
 * reach that port.
 *
 * Files are loaded into memory at startup and looked up by exact name. Requests never reach the file system, so path
 * traversal is impossible. The web app has about 80 files, so browsers get them with gzip and keep-alive. All other
 * responses close the connection. Every response has the security headers. Pages of the origins in edge.origins may
 * import the files (CORS).
 *
 * A file named NAME+gzip is already compressed, which saves time and memory at startup. It is served as NAME, always
 * with gzip. */
#ifndef EDGE_HTTP_STATIC_H
#define EDGE_HTTP_STATIC_H

#include "edge/core/api_request.h"
#include "edge/http/http_head.h"

#define EDGE_HTTP_STATIC_FILES_MAX 512
#define EDGE_HTTP_STATIC_BYTES_MAX (8u * 1024 * 1024) /* total size of all files */
#define EDGE_HTTP_STATIC_DEPTH_MAX 8

typedef struct edge_http_static edge_http_static;

/* An HTTP response that is ready to write. The caller frees `head` with mesh_buf_fini. `body` is borrowed from the
 * edge_http_static and may be empty. */
typedef struct edge_http_static_reply {
    mesh_buf head;
    mesh_slice body;
    bool keep_alive; /* the connection stays open for another request */
} edge_http_static_reply;

typedef struct edge_http_static_client {
    bool loopback; /* the peer has a loopback address */
    bool ready;    /* false makes /healthz return 503 */
    /* the client pipelined more bytes after the request, which disables keep-alive */
    bool more;
    int fd; /* the client socket */
    /* Only clients that run as the same OS user as this process may read /metrics here. Other clients are redirected to
     * this URL, or get 404 if it is NULL. */
    const char *admin_url;
    void (*metrics)(void *arg, mesh_buf *out); /* prints the /metrics page */
    void *arg;
} edge_http_static_client;

/* Loads the files under web_dir, or none if it is the empty string. Skips hidden files, symbolic links and names that
 * would need URL escaping.
 * Errors: MESH_IO if web_dir or a file cannot be read; MESH_TOO_BIG if the limits above are exceeded. */
mesh_err edge_http_static_new(const char *web_dir, edge_http_static **http_p);
/* Adds the origin of a bucket URL to the Content-Security-Policy, so that the web app can upload and download there. */
void edge_http_static_allow(edge_http_static *http, const char *url);
void edge_http_static_destroy(edge_http_static **http_p);
size_t edge_http_static_files(const edge_http_static *http);

/* Builds the complete response to an API request. Moves the body of `from` into reply->head. `origin` is the origin to
 * allow through CORS, or NULL. */
void edge_http_static_respond_api(edge_reply *from, const char *origin, bool keep_alive, edge_http_static_reply *reply);

/* Builds the complete response. If `status` is 200, the request's path selects the response. 204 responds to a CORS
 * preflight. Any other status is sent as an error, and `head` may then be NULL. */
void edge_http_static_respond(const edge_http_static *http, const edge_http_head *head, unsigned status,
                              const edge_http_static_client *asker, edge_http_static_reply *reply);

#endif
