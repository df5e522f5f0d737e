/* The URL of an edge. */
#ifndef CLIENT_URL_H
#define CLIENT_URL_H

#include <stdbool.h>

#include "mesh/err.h"

typedef struct client_url {
    char host[128];
    int port;
    char path[128];
    bool tls; /* wss://; the certificate must be valid for `host` */
} client_url;

/* Parses ws://host[:port][/path] or wss://host[:port][/path]. The path defaults to /v1/ws, and the port to 80 or 443.
 * Returns MESH_MALFORMED if the URL is invalid. */
MESH_MUST mesh_err client_url_parse(const char *text, client_url *out);

/* Derives the long-polling URL by replacing a trailing /ws with /poll. Returns false and leaves *out unchanged if the
 * path does not end in /ws. */
bool client_url_poll(const client_url *url, client_url *out);

#endif
