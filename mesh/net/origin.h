/* Origin checks: decides which web pages may connect by comparing their Origin header (RFC 6454, section 7) with the
 * request's host and with the setting edge.origins.
 *
 * Entries of edge.origins are separated by spaces or commas. Matching ignores the path and letter case, so an entry can
 * be copied from the address bar.
 * - https://app.example matches that origin, and may include a port.
 * - An entry without a scheme matches both http and https. If it also has no port, it matches all ports.
 * - *.app.example matches all subdomains, and * matches every page.
 * - null matches pages without an origin. */
#ifndef MESH_ORIGIN_H
#define MESH_ORIGIN_H

#include <stdbool.h>

#include "mesh/base/buf.h"

/* Returns true if every entry can be parsed. */
bool mesh_origin_list_valid(const char *list);
bool mesh_origin_listed(const char *list, mesh_slice origin);
/* Returns true if origin has the same host as `host` (a Host header). Ports are ignored because proxies change or omit
 * them. localhost, 127.0.0.1 and [::1] count as the same host. */
bool mesh_origin_of_host(mesh_slice origin, mesh_slice host);

#endif
