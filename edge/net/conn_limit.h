/* Per-address connection limit.
 *
 * IPv4 addresses are counted individually. IPv6 addresses are counted by /64 prefix, because an ISP gives each customer
 * at least a /64. Loopback addresses and trusted proxies are exempt, since many clients may share them. When a trusted
 * proxy reports its client's address, the socket is counted under that address instead. An address has a table entry
 * only while it has an open socket. */
#ifndef EDGE_CONN_LIMIT_H
#define EDGE_CONN_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "mesh/base/err.h"
#include "mesh/net/ip_filter.h"

/* An address may exceed its limit by this many sockets, which are accepted only to send a 429 response. Any further
 * sockets are closed without a response. */
#define EDGE_CONN_LIMIT_EXCESS 16

typedef struct edge_conn_limit edge_conn_limit;
typedef struct edge_conn_limit_table edge_conn_limit_table;

/* Creates the table of socket counts. `proxies` is the value of edge.trusted_proxies, and is borrowed. */
edge_conn_limit_table *edge_conn_limit_new(size_t max_per_address, const mesh_allow *proxies);
void edge_conn_limit_destroy(edge_conn_limit_table **table_p);

/* Counts a new socket from peer. Returns MESH_FULL, and changes nothing, if the address is at max_per_address. */
mesh_err edge_conn_limit_hold(edge_conn_limit_table *table, const struct sockaddr *peer, edge_conn_limit **address_p);
void edge_conn_limit_drop(edge_conn_limit_table *table, edge_conn_limit *address); /* releases one socket */
/* Counts a socket that exceeds the address's limit and will only receive a 429 response. Returns MESH_FULL if the
 * address already has EDGE_CONN_LIMIT_EXCESS such sockets. */
mesh_err edge_conn_limit_hold_excess(edge_conn_limit_table *table, const struct sockaddr *peer,
                                     edge_conn_limit **address_p);
/* Returns a hash of the address for use as a table key, or 0 for exempt addresses (loopback and trusted proxies). */
uint64_t edge_conn_limit_key(const edge_conn_limit *address);
bool edge_conn_limit_loopback(const edge_conn_limit *address);
bool edge_conn_limit_trusted(const edge_conn_limit *address);              /* listed in edge.trusted_proxies */
const mesh_allow *edge_conn_limit_proxies(const edge_conn_limit *address); /* the list of trusted proxies */

/* Counts a socket under the client address that a trusted proxy reported, instead of under the proxy's address. Does
 * nothing if client is AF_UNSPEC or a loopback address. Returns MESH_FULL, and changes nothing, if the client is at its
 * limit. */
mesh_err edge_conn_limit_forward(edge_conn_limit **address_p, const struct sockaddr *client);
/* Like edge_conn_limit_forward, for a socket that will only receive a 429 response. It may exceed the client's limit
 * by up to EDGE_CONN_LIMIT_EXCESS sockets. */
mesh_err edge_conn_limit_forward_excess(edge_conn_limit **address_p, const struct sockaddr *client);
size_t edge_conn_limit_count(const edge_conn_limit_table *table);

#endif
