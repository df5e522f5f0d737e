/* The result of an outgoing HTTP request. */
#ifndef PUSH_REPLY_H
#define PUSH_REPLY_H

#include "mesh/buf.h"
#include "mesh/clock.h"

typedef enum push_transport_error {
    PUSH_ANSWERED,    /* no transport error; `status` is set */
    PUSH_UNREACHABLE, /* DNS, connection or certificate failure */
    PUSH_BAD_ADDRESS, /* blocked by the address filter (mesh/ip_filter.h) */
    PUSH_TIMEOUT,
    PUSH_DISCONNECTED, /* connection lost; the server may or may not have processed the request */
    PUSH_NOT_PROCESSED /* the server reported that it did not process the request */
} push_transport_error;

typedef struct push_reply { /* valid during the callback only */
    push_transport_error transport_error;
    int status;
    const char *tls;         /* TLS or certificate error message, or NULL */
    bool is_whole;           /* the complete body was received */
    bool is_too_large;       /* the body exceeded the size limit */
    mesh_ms token_at;        /* creation time of the request's auth token (monotonic) */
    const char *retry_after; /* Retry-After header, or NULL */
    const char *date;        /* Date header, or NULL */
    const char *ttl;         /* TTL header, or NULL: seconds that the service keeps the notification */
    mesh_slice body;
} push_reply;

/* Returns true if no connection was established, so that the request's content cannot have caused the failure. */
static inline bool push_reply_is_unreachable(const push_reply *reply)
{
    return reply->transport_error == PUSH_UNREACHABLE || reply->transport_error == PUSH_BAD_ADDRESS;
}

#endif
