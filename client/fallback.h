/* Decides between WebSocket and long polling, based on the outcome of earlier connections. Does no I/O.
 *
 * WebSocket is preferred, but some networks block it. The client falls back to long polling after two WebSockets in a
 * row received nothing, or after one received nothing for CLIENT_FALLBACK_SLOW_MS. A failure to reach the server at all
 * does not count.
 *
 * While polling, the client opens trial WebSockets, with exponential backoff starting at CLIENT_FALLBACK_AGAIN_MS. It
 * switches back once a trial has carried data in both directions.
 *
 * If polling receives nothing either, the problem is not specific to WebSocket, so the client alternates between the
 * two transports. */
#ifndef CLIENT_FALLBACK_H
#define CLIENT_FALLBACK_H

#include <stdbool.h>

#include "mesh/base/clock.h"

#define CLIENT_FALLBACK_TRIES 2
#define CLIENT_FALLBACK_SLOW_MS 5000
#define CLIENT_FALLBACK_AGAIN_MS 2000
#define CLIENT_FALLBACK_AGAIN_MAX_MS (30 * 60000)

typedef struct client_fallback { /* zero-initialise */
    unsigned silent;             /* number of consecutive WebSocket connections that received no data */
    mesh_ms pause;               /* delay between attempts to return to WebSocket; 0 until one is scheduled */
    mesh_ms try_at;
} client_fallback;

bool client_fallback_polls(const client_fallback *f); /* true if the next connection uses long polling */
/* Records the end of a connection. Assumes that the connection used the transport that client_fallback_polls currently
 * selects. `heard` is true if the connection received data, and `ms` is how long the connection lasted. */
void client_fallback_ended(client_fallback *f, bool heard, mesh_ms ms);
/* Records the start of a long-polling connection. */
void client_fallback_begin(client_fallback *f, mesh_ms now);
/* Records that an attempt to switch from long polling back to WebSocket has failed. */
void client_fallback_failed(client_fallback *f, mesh_ms now);
/* Records that a WebSocket works and now carries the session. */
void client_fallback_recovered(client_fallback *f);

#endif
