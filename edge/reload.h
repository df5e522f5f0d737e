/* edge/reload.h: what an edge reads again while it runs: on SIGHUP the keys of tokens and of the app's backend, the
 * limits in the config, and the certificate; from edge.token_jwks_url also at other times. No session is dropped. What
 * cannot be read stays as it was, and the log says why.
 *
 * The keys of the app's backend are also read when their file has changed: a revoked one must not work for as long as
 * somebody forgets to send a signal. */
#ifndef EDGE_RELOAD_H
#define EDGE_RELOAD_H

#include "edge/core/core.h"
#include "edge/listener.h"
#include "mesh/loop.h"

/* How often the edge looks whether the file of API keys is another one. It reads the file one look later, if it is
 * still the same then: nobody may be writing it. So a revoked key ends within 4 s. */
#define EDGE_RELOAD_LOOK_MS 2000

typedef struct edge_reload edge_reload;

/* SIGHUP is this edge's from now on. loop, conf and core are borrowed. */
edge_reload *edge_reload_new(mesh_loop *loop, const mesh_conf *conf, edge_core *core);
void edge_reload_destroy(edge_reload **reload_p); /* the core is gone, and the loop's last turns are to come */
/* Errors: as of edge_api_keys_read; then the keys that were in force stay. */
MESH_MUST mesh_err edge_reload_api_keys(edge_reload *reload);
mesh_ms edge_reload_tick(edge_reload *reload, mesh_ms now); /* look at that file; returns the next deadline */
void edge_reload_set_listener(edge_reload *reload, edge_listener *listener); /* the certificate is there */

#endif
