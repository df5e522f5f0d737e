/* The result of an outgoing HTTP request. */
#ifndef MESH_HTTP_REPLY_H
#define MESH_HTTP_REPLY_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

typedef enum mesh_http_error {
    MESH_HTTP_ANSWERED,    /* no transport error; `status` is set */
    MESH_HTTP_UNREACHABLE, /* DNS, connection or certificate failure */
    MESH_HTTP_BAD_ADDRESS, /* blocked by the address filter (mesh/net/ip_filter.h) */
    MESH_HTTP_TIMEOUT,
    MESH_HTTP_DISCONNECTED, /* connection lost; the server may or may not have processed the request */
    MESH_HTTP_NOT_PROCESSED /* the server reported that it did not process the request */
} mesh_http_error;

typedef struct mesh_http_reply { /* valid during the callback only */
    mesh_http_error transport_error;
    int status;
    const char *tls;         /* TLS or certificate error message, or NULL */
    bool is_whole;           /* the complete body was received */
    bool is_too_large;       /* the body exceeded the size limit */
    bool is_multiplexed;     /* the connection uses HTTP/2 */
    mesh_ms token_at;        /* creation time of the request's auth token (monotonic) */
    const char *retry_after; /* Retry-After header, or NULL */
    const char *date;        /* Date header, or NULL */
    const char *ttl;         /* TTL header, or NULL: seconds that the service keeps the notification */
    mesh_slice body;
} mesh_http_reply;

/* Returns true if no connection was established, so that the request's content cannot have caused the failure. */
static inline bool mesh_http_reply_is_unreachable(const mesh_http_reply *reply)
{
    return reply->transport_error == MESH_HTTP_UNREACHABLE || reply->transport_error == MESH_HTTP_BAD_ADDRESS;
}

#endif
