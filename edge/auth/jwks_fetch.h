/* edge/auth/jwks_fetch.h: fetches the JWK Set of edge.token_jwks_url, at the start and every EDGE_JWKS_FETCH_MS, in a
 * thread of its own, so that a slow provider holds up nobody. The edge's door to libcurl.
 *
 * Never: anything but https, a certificate that does not fit, redirects, proxies, an answer other than 200 or above
 * EDGE_JWKS_BYTES_MAX, an address that is not public (mesh/ip_filter.h; edge.token_jwks_allow names exceptions). What
 * was fetched last stays in force until there is something better. */
#ifndef EDGE_JWKS_FETCH_H
#define EDGE_JWKS_FETCH_H

#include "edge/auth/jwks.h"
#include "mesh/conf/conf.h"
#include "mesh/loop.h"

#define EDGE_JWKS_FETCH_MS (5 * 60 * 1000)
#define EDGE_JWKS_RETRY_MS 15000  /* after a failure */
#define EDGE_JWKS_CONNECT_MS 5000 /* until the connection with TLS is there */
#define EDGE_JWKS_ANSWER_MS 10000 /* for the whole answer */

typedef struct edge_jwks_fetch edge_jwks_fetch;
/* In the loop's thread: here is the set as it was fetched, borrowed for the call. False: it is of no use, fetch it
 * again soon. */
typedef bool edge_jwks_fetched(void *arg, mesh_slice text);

/* Begin to fetch. NULL: the config names no URL. Errors are logged: what is wrong with the settings here, what is wrong
 * with an answer each time. */
edge_jwks_fetch *edge_jwks_fetch_new(mesh_loop *loop, const mesh_conf *conf, edge_jwks_fetched *fetched, void *arg);
void edge_jwks_fetch_now(edge_jwks_fetch *fetch); /* nothing, if that is under way, or fetch is NULL */
/* Before the loop is destroyed. Gives up what is under way, which takes about a second. */
void edge_jwks_fetch_destroy(edge_jwks_fetch **fetch_p);

#endif
