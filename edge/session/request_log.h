/* Follows a client's request from its arrival to its response. Records the duration in a histogram, and logs rejected
 * sends and slow requests, within the limits of edge/session/log_limit.h. Nothing here affects a response.
 *
 * Requests of the class EDGE_REQUEST_CONNECTION, and those with the flag EDGE_REQUEST_PUBLIC or EDGE_REQUEST_UNTIMED,
 * are not followed. */
#ifndef EDGE_REQUEST_LOG_H
#define EDGE_REQUEST_LOG_H

#include "edge/session/session.h"

#define EDGE_REQUEST_LOG_SLOW_MS 1000 /* a request that takes longer is logged */
#define EDGE_REQUEST_LOG_MAX 1024     /* requests per session; above this, the oldest is forgotten */

/* What a request is waiting for. */
typedef enum edge_wait { EDGE_WAIT_OTHER, EDGE_WAIT_MODERATION, EDGE_WAIT_CLUSTER, EDGE_WAITS } edge_wait;

/* Starts to follow a request. A single HTTP request may be passed repeatedly. */
void edge_request_log_begin(edge_session *s, const Client__Request *request, mesh_ms now);
/* Starts to follow input that may be a send, but is not parsed yet or cannot be parsed. */
void edge_request_log_begin_unparsed(edge_session *s, uint64_t id, mesh_ms now);
/* Attributes the time from now on to `wait`. */
void edge_request_log_wait(edge_session *s, uint64_t id, edge_wait wait, mesh_ms now);
/* Ends the request to which `event` responds, if there is one. */
void edge_request_log_end(edge_core *core, edge_session *s, const Client__Event *event, mesh_ms now);
/* Ends all requests of a session that is closing. */
void edge_request_log_abandon(edge_core *core, edge_session *s, mesh_ms now);
/* Frees the session's requests without recording them. */
void edge_request_log_forget(edge_session *s);

#endif
