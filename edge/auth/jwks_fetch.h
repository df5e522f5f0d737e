/* Fetches the JWK Set from edge.token_jwks_url at startup and every EDGE_JWKS_FETCH_MS. Runs libcurl in a separate
 * thread, so that a slow identity provider does not block the edge.
 *
 * The fetch requires HTTPS with a valid certificate, status 200 and at most EDGE_JWKS_BYTES_MAX bytes. It uses no
 * proxies or redirects. The address must be public (mesh/net/ip_filter.h) or listed in edge.token_jwks_allow. After a
 * failure, the previous keys stay in use. */
#ifndef EDGE_JWKS_FETCH_H
#define EDGE_JWKS_FETCH_H

#include "edge/auth/jwks.h"
#include "mesh/conf/conf.h"
#include "mesh/os/loop.h"

#define EDGE_JWKS_FETCH_MS (5 * 60 * 1000)
/* Minimum interval between the extra fetches that are triggered by tokens signed with an unknown key. */
#define EDGE_JWKS_REFETCH_MS 10000
#define EDGE_JWKS_RETRY_MS 15000  /* retry delay after a failure */
#define EDGE_JWKS_CONNECT_MS 5000 /* connect timeout, including the TLS handshake */
#define EDGE_JWKS_ANSWER_MS 10000 /* timeout for the whole request */

typedef struct edge_jwks_fetch edge_jwks_fetch;
/* Called on the event loop thread with the fetched set, which is valid during the call only. Returning false marks the
 * set as unusable and schedules a retry. */
typedef bool edge_jwks_fetched(void *arg, mesh_slice text);

/* Starts fetching. Returns NULL if no URL is configured. Logs invalid settings once, and each failed fetch. */
edge_jwks_fetch *edge_jwks_fetch_new(mesh_loop *loop, const mesh_conf *conf, edge_jwks_fetched *fetched, void *arg);
/* Starts a fetch. Returns false, and does nothing, if `fetch` is NULL or a fetch is already running. */
bool edge_jwks_fetch_now(edge_jwks_fetch *fetch);
bool edge_jwks_fetch_is_running(const edge_jwks_fetch *fetch); /* false if fetch is NULL */
/* Call this before destroying the loop. If a fetch is running, aborts it and blocks until its thread exits, which can
 * take about a second. */
void edge_jwks_fetch_destroy(edge_jwks_fetch **fetch_p);

#endif
