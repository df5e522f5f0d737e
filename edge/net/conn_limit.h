/* edge/address.h: how many sockets each address holds. IPv4 addresses one by one, IPv6 by /64, because one subscriber
 * has at least a /64. Loopback addresses and trusted proxies have no limit: many clients may come from there. What a
 * proxy says of its client moves the socket to the client's address. An entry exists while it holds a socket. */
#ifndef EDGE_ADDRESS_H
#define EDGE_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "mesh/address.h"
#include "mesh/err.h"

#define EDGE_ADDRESS_TOLD 16 /* sockets beyond the limit that are answered 429; others are closed */

typedef struct edge_address edge_address;
typedef struct edge_address_table edge_address_table;

/* proxies: edge.trusted_proxies; borrowed. */
edge_address_table *edge_address_new(size_t max_per_address, const mesh_allow *proxies);
void edge_address_destroy(edge_address_table **table_p);

/* Count one more socket from peer. Errors: MESH_FULL at max_per_address; nothing changed. */
MESH_MUST mesh_err edge_address_hold(edge_address_table *table, const struct sockaddr *peer, edge_address **address_p);
void edge_address_drop(edge_address_table *table, edge_address *address); /* one socket less */
/* The same beyond the limit, for a socket that is only told so. Errors: MESH_FULL EDGE_ADDRESS_TOLD of them are there.
 */
MESH_MUST mesh_err edge_address_hold_told(edge_address_table *table, const struct sockaddr *peer,
                                          edge_address **address_p);
/* The address as a number, for tables. 0: a loopback address or a trusted proxy, which have no limit. */
uint64_t edge_address_key(const edge_address *address);
bool edge_address_loopback(const edge_address *address);
bool edge_address_trusted(const edge_address *address); /* a proxy that is believed when it names its client */
const mesh_allow *edge_address_proxies(const edge_address *address); /* all of them */

/* The socket is client's, says the trusted proxy that it comes from. If client is of family AF_UNSPEC or on this
 * machine, the socket stays where it is. Errors: MESH_FULL as edge_address_hold; nothing changed. */
MESH_MUST mesh_err edge_address_forward(edge_address **address_p, const struct sockaddr *client);
/* The same beyond the limit, as edge_address_hold_told. */
MESH_MUST mesh_err edge_address_forward_told(edge_address **address_p, const struct sockaddr *client);
size_t edge_address_count(const edge_address_table *table);

#endif
