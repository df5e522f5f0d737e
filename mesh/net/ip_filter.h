/* SSRF protection: restricts outgoing requests (push endpoints supplied by clients, JWKS URLs) to public IP addresses.
 *
 * A client could supply a host in the operator's own network. The filter therefore rejects private, loopback,
 * link-local, multicast and documentation ranges, and IPv6 addresses that embed an IPv4 address. The settings
 * push.allow and edge.token_jwks_allow list exceptions; edge.trusted_proxies uses the same list format.
 * mesh/http/curl_request.c applies the filter when it opens the socket, so the address checked is the address used.
 *
 * Source: the special-purpose address registries of RFC 6890, as of 2025. */
#ifndef MESH_IP_FILTER_H
#define MESH_IP_FILTER_H

#include <netdb.h>
#include <stdbool.h>
#include <stdint.h>

#include "mesh/base/err.h"

#define MESH_ALLOW_MAX 32

typedef struct mesh_range {
    int family;
    uint8_t bytes[16]; /* address in network byte order; IPv4 uses the first four bytes */
    unsigned bits;
} mesh_range;
typedef struct mesh_allow {
    mesh_range ranges[MESH_ALLOW_MAX];
    unsigned n;
} mesh_allow;

/* Parses a space-separated list of addresses and ADDRESS/BITS ranges, such as push.allow. Errors: MESH_MALFORMED;
 * MESH_FULL. */
mesh_err mesh_ip_filter_parse(const char *text, mesh_allow *allow);
/* Returns true if address is public or in allow. */
bool mesh_ip_filter_permits(const mesh_allow *allow, const struct sockaddr *address);
/* Returns true if address is in allow. An IPv4-mapped IPv6 address is matched as its IPv4 address. */
bool mesh_ip_filter_listed(const mesh_allow *allow, const struct sockaddr *address);
/* Returns true if the list is not empty and every address in it is public or in allow. */
bool mesh_ip_filter_permits_all(const mesh_allow *allow, const struct addrinfo *list);

#endif
