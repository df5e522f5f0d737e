/* WebSocket close codes and HTTP status codes for errors. docs/reference/errors.md lists the same codes.
 *
 * The range of a close code tells the client what to do:
 *   40xx  do not retry
 *   41xx  back off, then retry
 *   42xx  reconnect to another edge now
 *   43xx  get a new token
 * Code 1009 is defined by RFC 6455, 7.4.1. */
#ifndef EDGE_CLOSE_CODES_H
#define EDGE_CLOSE_CODES_H

#include <stdint.h>

typedef enum edge_close {
    EDGE_CLOSE_TOO_BIG = 1009,        /* a message exceeded EDGE_FRAME_MAX */
    EDGE_CLOSE_MALFORMED = 4000,      /* a binary message in the JSON subprotocol, or invalid UTF-8 */
    EDGE_CLOSE_REPLACED = 4001,       /* the same device opened a newer session */
    EDGE_CLOSE_HELLO_TIMEOUT = 4100,  /* no hello within EDGE_HELLO_MS */
    EDGE_CLOSE_SILENT = 4101,         /* the client sent nothing for the time given by edge_session_silence */
    EDGE_CLOSE_SLOW = 4102,           /* the send queue overflowed, or made no progress for two heartbeats */
    EDGE_CLOSE_FLOOD = 4103,          /* the client kept exceeding the rate limit; see EDGE_LIMITED_MAX */
    EDGE_CLOSE_UNAVAILABLE = 4104,    /* this edge cannot serve the client now */
    EDGE_CLOSE_SUSPENDED = 4105,      /* the user's tenant is suspended */
    EDGE_CLOSE_RIGHTS_CHANGED = 4106, /* the backend has set or removed the user's guest mark */
    EDGE_CLOSE_DRAINING = 4200,       /* this edge is shutting down */
    EDGE_CLOSE_UNAUTHORIZED = 4300,
    EDGE_CLOSE_TOKEN_EXPIRED = 4301
} edge_close;

typedef struct edge_close_info {
    edge_close code;
    const char *name;   /* stable snake_case identifier */
    const char *reason; /* text of the close frame, at most 123 bytes */
} edge_close_info;

const edge_close_info *edge_close_get(uint16_t code); /* NULL if the code is unknown */
/* Returns the close code for a session that is closed because of this fault. */
edge_close edge_close_of_fault(uint32_t fault);

unsigned edge_close_status(uint32_t fault); /* HTTP status for a fault of mesh/wire/fault.h */

#endif
