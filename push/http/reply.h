/* push/http/reply.h: what became of a request to somebody else's server. */
#ifndef PUSH_REPLY_H
#define PUSH_REPLY_H

#include "mesh/buf.h"
#include "mesh/clock.h"

typedef enum push_trouble {
    PUSH_ANSWERED,    /* none: there is a status */
    PUSH_UNREACHABLE, /* no address, no connection, or a wrong certificate */
    PUSH_BAD_ADDRESS, /* mesh/ip_filter.h does not let it in */
    PUSH_TIMEOUT,
    PUSH_CUT,      /* the connection ended, and nobody knows whether the service took the request */
    PUSH_NOT_TAKEN /* the service says that it has not looked at the request */
} push_trouble;

typedef struct push_reply { /* borrowed for the call */
    push_trouble trouble;
    int status;
    const char *tls;         /* what is wrong with the server's certificate; NULL: nothing that is known */
    bool is_whole;           /* the body came to its end, and none of it is missing */
    mesh_ms token_at;        /* mono: when the token was made that the request had */
    const char *retry_after; /* header; NULL: none */
    const char *date;        /* the same */
    const char *ttl;         /* the same: for so many seconds the service keeps the notification */
    mesh_slice body;
} push_reply;

#endif
