/* Extracts the client address from a PROXY protocol header or from X-Forwarded-For. Any client can forge both, so
 * callers use them only on connections from edge.trusted_proxies.
 *
 * Reference: The PROXY protocol, versions 1 and 2 (HAProxy's doc/proxy-protocol.txt). */
#ifndef EDGE_PROXY_PROTOCOL_H
#define EDGE_PROXY_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "mesh/net/ip_filter.h"

#define EDGE_PROXY_PROTOCOL_HEADER_MAX 4096 /* maximum header size in bytes, including extension fields */

/* Parses the PROXY protocol header at the start of `bytes`. Sets *size_p to its length and *client to the client
 * address. The address family is AF_UNSPEC if the proxy opened the connection for itself or gives no address. Returns
 * MESH_AGAIN if the header is incomplete, or MESH_MALFORMED if it is invalid. On an error, the outputs are
 * unchanged. */
mesh_err edge_proxy_protocol_read(mesh_slice bytes, struct sockaddr_storage *client, size_t *size_p);

/* Finds the client address in the X-Forwarded-For header lines, given in order. Each proxy appends the address from
 * which it received the request. The client is therefore the last address that is not a trusted proxy, or the first
 * address if all are trusted. Returns false if the lines have no usable address. */
bool edge_proxy_protocol_find(const mesh_allow *trusted, const mesh_slice *lines, size_t n,
                              struct sockaddr_storage *client);

#endif
