/* Parsing and DNS resolution of addresses in the forms HOST:PORT, [IPv6]:PORT and PORT. */
#ifndef MESH_HOST_H
#define MESH_HOST_H

#include <netdb.h>
#include <stdbool.h>
#include <sys/socket.h>

#include "mesh/base/err.h"

#define MESH_HOST_MAX 128

typedef struct mesh_host {
    char name[MESH_HOST_MAX]; /* without brackets; empty if only a port was given */
    char port[6];             /* 0 to 65535 */
} mesh_host;

/* Splits an address into host name and port. Errors: MESH_MALFORMED if the port is missing or an IPv6 address has no
 * brackets. */
mesh_err mesh_host_split(const char *text, mesh_host *host);
/* Resolves host to the addresses to listen on, or returns NULL if it has none. Blocks during the DNS lookup. The caller
 * frees the result with freeaddrinfo. */
struct addrinfo *mesh_host_find(const mesh_host *host);
bool mesh_host_loopback(const struct sockaddr *address); /* true for a loopback address */

#endif
