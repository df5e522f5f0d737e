/* The URL of an edge. */
#ifndef CLIENT_URL_H
#define CLIENT_URL_H

#include <stdbool.h>

#include "mesh/base/err.h"

typedef struct client_url {
    char host[128]; /* an IPv6 address has no brackets */
    int port;
    char path[128];
    bool tls; /* wss://; the certificate must be valid for `host` */
} client_url;

/* Parses ws://host[:port][/path] or wss://host[:port][/path]. The path defaults to /v1/ws, and the port to 80 or 443.
 * Returns MESH_MALFORMED if the URL is invalid. */
mesh_err client_url_parse(const char *text, client_url *out);

typedef struct client_host {
    char s[sizeof((client_url *)0)->host + 2];
} client_host;

/* Returns the host as it is written in a URL or a Host header, where an IPv6 address has brackets. */
client_host client_url_host(const client_url *url);

/* Derives the long-polling URL by replacing a trailing /ws with /poll. Returns false and leaves *out unchanged if the
 * path does not end in /ws. */
bool client_url_poll(const client_url *url, client_url *out);

#endif
