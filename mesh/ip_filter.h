/* mesh/ip_filter.h: which addresses are public, for requests to hosts that clients have named, and for keys of tokens.
 *
 * A client could name a host of the operator's own network. So only public addresses are let in: no private, loopback,
 * link-local, multicast or documentation ranges, and no IPv6 address that stands for an IPv4 one. Settings name
 * exceptions: push.allow, edge.token_jwks_allow; edge.trusted_proxies is such a list, too. push/http/http.c and
 * edge/auth/jwks_fetch.c ask when they open the socket: what is checked is what is used.
 *
 * Source: the special-purpose address registries of RFC 6890, as of 2025. */
#ifndef MESH_IP_FILTER_H
#define MESH_IP_FILTER_H

#include <netdb.h>
#include <stdbool.h>
#include <stdint.h>

#include "mesh/err.h"

#define MESH_ALLOW_MAX 32

typedef struct mesh_range {
    int family;
    uint8_t bytes[16]; /* of the address, in network order; IPv4: the first four */
    unsigned bits;
} mesh_range;
typedef struct mesh_allow {
    mesh_range ranges[MESH_ALLOW_MAX];
    unsigned n;
} mesh_allow;

/* Read push.allow: addresses, or ranges as ADDRESS/BITS, separated by spaces. Errors: MESH_MALFORMED; MESH_FULL. */
MESH_MUST mesh_err mesh_ip_filter_allow(const char *text, mesh_allow *allow);
bool mesh_ip_filter_good(const mesh_allow *allow, const struct sockaddr *address);
/* Is address in allow? One of IPv4 is, too, where it came as IPv6. */
bool mesh_ip_filter_listed(const mesh_allow *allow, const struct sockaddr *address);
/* All addresses of a name: one that is not good makes the name bad. An empty list is bad. */
bool mesh_ip_filter_all_good(const mesh_allow *allow, const struct addrinfo *list);

#endif
