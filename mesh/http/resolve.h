/* Caching DNS resolver for untrusted host names. It checks all addresses of a name against the address filter. The HTTP
 * client then connects only to those addresses, so a second lookup cannot substitute others (DNS rebinding).
 *
 * A chat client can register a Web Push host whose name servers never respond, so the number of concurrent lookups is
 * limited. The limit is well above the number of devices that one user can register, and requests for the same name
 * share one lookup. A cached result stays usable for MESH_RESOLVE_OLD_MS and is refreshed in the background. Requests
 * to a frequently used host therefore never wait for a lookup. */
#ifndef MESH_RESOLVE_H
#define MESH_RESOLVE_H

#include "mesh/http/reply.h"
#include "mesh/net/ip_filter.h"
#include "mesh/os/loop.h"

#define MESH_RESOLVE_MS 60000 /* age at which a cached result is refreshed */
#define MESH_RESOLVE_OLD_MS (60 * 60 * 1000)
#define MESH_RESOLVE_NAMES 512    /* cache capacity */
#define MESH_RESOLVE_LOOKUPS 64   /* concurrent lookups; further ones fail at once with MESH_HTTP_TIMEOUT */
#define MESH_RESOLVE_HOST_MAX 255 /* maximum host name length in bytes */
#define MESH_RESOLVE_PINS_MAX 1024

typedef struct mesh_resolver mesh_resolver;
/* Lookup callback. `pins` has the CURLOPT_RESOLVE format "+HOST:PORT:ADDRESS,ADDRESS" and is valid during the call
 * only. It is NULL on failure. */
typedef void mesh_resolve_done(void *arg, mesh_http_error error, const char *pins);

mesh_resolver *mesh_resolver_new(mesh_loop *loop, const mesh_allow *allow);
/* Cancels pending callbacks. A running lookup cannot be interrupted, so its thread is left to end by itself. */
void mesh_resolver_destroy(mesh_resolver **resolver_p);
/* Resolves a host and calls `done` exactly once. A cached result is reported before this function returns. */
void mesh_resolve(mesh_resolver *resolver, const char *host, const char *port, mesh_resolve_done *done, void *arg);

#endif
