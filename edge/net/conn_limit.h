/* edge/net/conn_limit.h: how many sockets each address holds. IPv4 addresses one by one, IPv6 by /64, because one
 * subscriber has at least a /64. Loopback addresses and trusted proxies have no limit: many clients may come from
 * there. What a proxy says of its client moves the socket to the client's address. An entry exists while it holds a
 * socket. */
#ifndef EDGE_CONN_LIMIT_H
#define EDGE_CONN_LIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "mesh/err.h"
#include "mesh/ip_filter.h"

#define EDGE_CONN_LIMIT_TOLD 16 /* sockets beyond the limit that are answered 429; others are closed */

typedef struct edge_conn_limit edge_conn_limit;
typedef struct edge_conn_limit_table edge_conn_limit_table;

/* proxies: edge.trusted_proxies; borrowed. */
edge_conn_limit_table *edge_conn_limit_new(size_t max_per_address, const mesh_allow *proxies);
void edge_conn_limit_destroy(edge_conn_limit_table **table_p);

/* Count one more socket from peer. Errors: MESH_FULL at max_per_address; nothing changed. */
MESH_MUST mesh_err edge_conn_limit_hold(edge_conn_limit_table *table, const struct sockaddr *peer,
                                        edge_conn_limit **address_p);
void edge_conn_limit_drop(edge_conn_limit_table *table, edge_conn_limit *address); /* one socket less */
/* The same beyond the limit, for a socket that is only told so. Errors: MESH_FULL EDGE_CONN_LIMIT_TOLD of them are
 * there.
 */
MESH_MUST mesh_err edge_conn_limit_hold_told(edge_conn_limit_table *table, const struct sockaddr *peer,
                                             edge_conn_limit **address_p);
/* The address as a number, for tables. 0: a loopback address or a trusted proxy, which have no limit. */
uint64_t edge_conn_limit_key(const edge_conn_limit *address);
bool edge_conn_limit_loopback(const edge_conn_limit *address);
bool edge_conn_limit_trusted(const edge_conn_limit *address); /* a proxy that is believed when it names its client */
const mesh_allow *edge_conn_limit_proxies(const edge_conn_limit *address); /* all of them */

/* The socket is client's, says the trusted proxy that it comes from. If client is of family AF_UNSPEC or on this
 * machine, the socket stays where it is. Errors: MESH_FULL as edge_conn_limit_hold; nothing changed. */
MESH_MUST mesh_err edge_conn_limit_forward(edge_conn_limit **address_p, const struct sockaddr *client);
/* The same beyond the limit, as edge_conn_limit_hold_told. */
MESH_MUST mesh_err edge_conn_limit_forward_told(edge_conn_limit **address_p, const struct sockaddr *client);
size_t edge_conn_limit_count(const edge_conn_limit_table *table);

#endif
