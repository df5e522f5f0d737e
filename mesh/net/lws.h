/* Creates and destroys a libwebsockets context on a libuv loop, safely in a process with other threads.
 *
 * Use it instead of lws_create_context and lws_context_destroy. It works around two bugs of libwebsockets 4.1:
 * - Destroying a context closes the descriptor of its event pipe twice. The second close() hits any file that another
 *   thread has opened in between. Version 4.3.5 leaks the descriptor instead.
 * - Each context with TLS allocates new OpenSSL ex_data indexes and stores them in global variables. They are never
 *   freed, and handshakes in progress in other contexts look up their connection under the wrong index.
 *
 * A context belongs to the thread of its loop. Different threads may create and destroy contexts at the same time. */
#ifndef MESH_LWS_H
#define MESH_LWS_H

#include <uv.h>

#include "mesh/base/err.h"

struct lws_context_creation_info;

typedef struct mesh_lws {
    uv_loop_t *loop;
    struct lws_context *context; /* NULL if not open */
    struct lws_vhost *vhost;     /* the context's only vhost */
    struct lws *event_pipe;      /* libwebsockets' internal wake-up pipe; private to mesh/net/lws.c */
} mesh_lws;

/* Creates a context with one vhost. `loop` is borrowed. `info` must not request a listening port. The context uses
 * `info` plus the loop and the libwebsockets options for libuv and explicit vhosts. Errors: MESH_IO if libwebsockets
 * fails to start. */
mesh_err mesh_lws_open(mesh_lws *lws, uv_loop_t *loop, const struct lws_context_creation_info *info);

/* Closes all connections and frees the context. Runs the loop, so it must not be called from a callback of the loop.
 * Does nothing if lws is not open. */
void mesh_lws_close(mesh_lws *lws);

#endif
