/* Parses and resolves the HOST:PORT addresses in the config. */
#include "mesh/net/host.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static bool port_valid(const char *port)
{
    size_t n = strspn(port, "0123456789");
    return n > 0 && n <= 5 && port[n] == '\0' && strtol(port, NULL, 10) <= UINT16_MAX;
}

mesh_err mesh_host_split(const char *text, mesh_host *host)
{
    const char *colon = strrchr(text, ':');
    const char *port = colon != NULL ? colon + 1 : text;
    size_t size = colon != NULL ? (size_t)(colon - text) : 0;
    if (!port_valid(port) || size >= sizeof host->name || (colon != NULL && size == 0)) {
        return MESH_MALFORMED;
    }
    if (size > 2 && text[0] == '[' && text[size - 1] == ']') {
        text++;
        size -= 2;
    } else if (memchr(text, ':', size) != NULL || memchr(text, '[', size) != NULL) {
        return MESH_MALFORMED;
    }
    memcpy(host->name, text, size);
    host->name[size] = '\0';
    strcpy(host->port, port);
    return MESH_OK;
}

struct addrinfo *mesh_host_find(const mesh_host *host)
{
    struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE | AI_NUMERICSERV };
    struct addrinfo *found = NULL;
    return getaddrinfo(host->name, host->port, &hints, &found) == 0 ? found : NULL;
}

bool mesh_host_loopback(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET6) {
        const struct in6_addr *a6 = &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
        return IN6_IS_ADDR_LOOPBACK(a6) || (IN6_IS_ADDR_V4MAPPED(a6) && a6->s6_addr[12] == 127);
    }
    return ntohl(((const struct sockaddr_in *)(const void *)address)->sin_addr.s_addr) >> 24 == 127;
}
