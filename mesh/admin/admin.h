/* mesh/admin/admin.h: the operators' door of a process: HTTP on a port of its own, with metrics and health of all its
 * nodes.
 *
 *   GET /metrics       Prometheus text of every node in this process
 *   GET /health/live   200: the loop of every node turns
 *   GET /health/ready  200: every node can do its work and none is draining
 *
 * libmicrohttpd serves it in a thread of its own. That thread asks each node's loop and waits ADMIN_ANSWER_MS at most,
 * so a stuck node is seen, and no node's state is read from another thread. */
#ifndef MESH_ADMIN_H
#define MESH_ADMIN_H

#include "mesh/buf.h"
#include "mesh/conf/conf.h"
#include "mesh/loop.h"

#define ADMIN_ANSWER_MS 2000
#define ADMIN_CONNECTIONS_MAX 32
#define ADMIN_IDLE_S 10

typedef struct mesh_admin mesh_admin;

typedef struct mesh_admin_node { /* called in the node's own thread */
    const char *name;            /* borrowed until the node leaves, as all here */
    mesh_loop *loop;
    void (*metrics)(void *arg, mesh_buf *out);
    const char *(*missing)(void *arg); /* what the node lacks for its work, as a constant text; NULL: nothing */
    void *arg;
} mesh_admin_node;

/* at: HOST:PORT, [IPv6]:PORT, or PORT alone for 127.0.0.1; port 0: any free one. nodes: so many will join, and until
 * then the process is not ready. Errors: MESH_MALFORMED at; MESH_IO it cannot be opened; each with a log line. */
MESH_MUST mesh_err mesh_admin_new(const char *at, size_t nodes, mesh_admin **admin_p);
void mesh_admin_destroy(mesh_admin **admin_p);
const char *mesh_admin_url(const mesh_admin *admin); /* http://127.0.0.1:7901, for programs of this machine */

/* admin NULL: there is no door, and nothing happens. */
void mesh_admin_join(mesh_admin *admin, const mesh_admin_node *node);
void mesh_admin_leave(mesh_admin *admin, mesh_loop *loop); /* in the loop's thread, before it is destroyed */

/* Append several pages of Prometheus text as one: the rows of a metric stand together, under its first comments. */
void mesh_admin_merge(const mesh_buf *pages, size_t n, mesh_buf *out);

#endif
