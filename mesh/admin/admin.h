/* Admin HTTP server: serves metrics and health checks for all nodes of this process on the admin port.
 *
 *   GET /metrics       metrics of every node in Prometheus text format
 *   GET /health/live   200 if every node's event loop is responsive
 *   GET /health/ready  200 if every node is ready to serve and none is draining
 *   GET /health/rollout  200 if, in addition, a rolling restart may continue
 *
 * libmicrohttpd runs in its own thread, which asks each node's loop for a report and waits up to ADMIN_ANSWER_MS. This
 * detects stuck nodes and avoids reading a node's state from another thread. */
#ifndef MESH_ADMIN_H
#define MESH_ADMIN_H

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"
#include "mesh/os/loop.h"

#define ADMIN_ANSWER_MS 2000
#define ADMIN_CONNECTIONS_MAX 32
#define ADMIN_IDLE_S 10

typedef struct mesh_admin mesh_admin;

typedef struct mesh_admin_node { /* the callbacks run in the node's own thread */
    const char *name;            /* all pointers in this struct must stay valid until mesh_admin_leave */
    mesh_loop *loop;
    void (*metrics)(void *arg, mesh_buf *out);
    const char *(*missing)(void *arg); /* returns a static string with the reason for not being ready, or NULL */
    void *arg;
    const char *(*blocks_rollout)(void *arg); /* like `missing`, and called only for a ready node; may be NULL */
} mesh_admin_node;

/* Starts the server. `at` is HOST:PORT, [IPv6]:PORT, or PORT for 127.0.0.1; port 0 picks a free port. `nodes` is the
 * number of nodes in the process. The server reports "not ready" until every node has called mesh_admin_join. Errors,
 * which are also logged: MESH_MALFORMED if `at` is invalid; MESH_IO if the port cannot be opened. */
mesh_err mesh_admin_new(const char *at, size_t nodes, mesh_admin **admin_p);
void mesh_admin_destroy(mesh_admin **admin_p);
const char *mesh_admin_url(const mesh_admin *admin); /* URL for local clients, such as http://127.0.0.1:7901 */

/* Registers a node. Does nothing if admin is NULL, which means that there is no admin port. */
void mesh_admin_join(mesh_admin *admin, const mesh_admin_node *node);
void mesh_admin_leave(mesh_admin *admin, mesh_loop *loop); /* call in the loop's thread before destroying the loop */

/* Merges n pages of metrics in Prometheus text format and appends the result to out. Each metric gets its HELP and TYPE
 * lines once, followed by its samples from all pages. */
void mesh_admin_merge(const mesh_buf *pages, size_t n, mesh_buf *out);

#endif
