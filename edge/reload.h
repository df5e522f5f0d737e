/* Configuration reload without a restart.
 *
 * On SIGHUP, the edge reloads the JWT keys, the API keys, the configured limits and the TLS certificate. It also
 * refreshes the keys from edge.token_jwks_url periodically. No session is dropped. If a reload fails, the edge logs the
 * reason and keeps the previous value.
 *
 * The API keys are also reloaded whenever their file changes, so that revoking a key does not depend on the operator
 * sending a signal. */
#ifndef EDGE_RELOAD_H
#define EDGE_RELOAD_H

#include "edge/core/core.h"
#include "edge/listener.h"
#include "mesh/os/loop.h"

/* Interval between checks of the API key file. After a change, the file is read only once it has stayed the same for
 * one interval, so that a partly written file is not loaded. A revoked key therefore stops working within two intervals
 * (4 seconds). */
#define EDGE_RELOAD_CHECK_MS 2000

typedef struct edge_reload edge_reload;

/* Installs the SIGHUP handler. loop, conf and core are borrowed. */
edge_reload *edge_reload_new(mesh_loop *loop, const mesh_conf *conf, edge_core *core);
/* Call this after destroying the core and before destroying the loop. */
void edge_reload_destroy(edge_reload **reload_p);
/* Reloads the API keys. On an error (see edge_api_keys_read), the current keys are kept. */
mesh_err edge_reload_api_keys(edge_reload *reload);
/* Call this with the token of an HTTP request before the core authenticates it. If the token is an API key that is in
 * the file but not loaded yet, loads the file at once. Any other unknown key costs one stat call, and at most one read
 * per change of the file. It loads nothing, so it cannot make the edge use a partly written file. */
void edge_reload_new_api_key(edge_reload *reload, mesh_slice token);
/* Checks the API key file for changes, and fetches the JWK Set if a token matched no key. Returns the next deadline. */
mesh_ms edge_reload_tick(edge_reload *reload, mesh_ms now);
/* Sets the listener whose certificate is reloaded on SIGHUP. */
void edge_reload_set_listener(edge_reload *reload, edge_listener *listener);

#endif
