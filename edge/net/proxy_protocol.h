/* edge/net/proxy_protocol.h: who is behind a proxy, as the PROXY protocol and X-Forwarded-For say it. Anybody can write
 * such bytes, so edge/http/http_conn.c looks at them only when they come from edge.trusted_proxies.
 *
 * Source: The PROXY protocol, versions 1 and 2 (HAProxy's doc/proxy-protocol.txt). */
#ifndef EDGE_PROXY_PROTOCOL_H
#define EDGE_PROXY_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "mesh/buf.h"
#include "mesh/err.h"
#include "mesh/ip_filter.h"

#define EDGE_PROXY_PROTOCOL_HEADER_MAX 4096 /* bytes, with all that a proxy adds to the addresses */

/* Read the header of the PROXY protocol with which bytes begin. *size_p: its length. *client: who has connected to the
 * proxy; of family AF_UNSPEC if it is the proxy itself, or it does not tell. Errors: MESH_AGAIN not complete;
 * MESH_MALFORMED. Outputs untouched then. */
MESH_MUST mesh_err edge_proxy_protocol_read(mesh_slice bytes, struct sockaddr_storage *client, size_t *size_p);

/* Who has asked, by the lines of X-Forwarded-For in their order: each proxy adds who has asked it, so it is the last
 * address that is not a trusted proxy's. If all are, it is the first. False: the lines do not tell. */
bool edge_proxy_protocol_find(const mesh_allow *trusted, const mesh_slice *lines, size_t n,
                              struct sockaddr_storage *client);

#endif
