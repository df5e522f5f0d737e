/* The context in which a client request is handled, and the functions that respond to that request. */
#ifndef EDGE_CTX_H
#define EDGE_CTX_H

#include "edge/session/session.h"

/* The context of one client request. It lives on the stack for one call. If the request needs a response from another
 * node, a new context is built when that response arrives. */
typedef struct edge_ctx {
    const mesh_turn *turn; /* current time, outgoing mesh messages and scratch arena */
    edge_core *core;
    edge_session *session;
    uint64_t id; /* ID of the client's request; 0 if it has none */
} edge_ctx;

/* Sets the ID of event to that of the request, and queues the event for the client. */
void edge_ctx_reply(const edge_ctx *ctx, Client__Event *event);
/* Responds with `done`, unless the request has no ID. */
void edge_ctx_done(const edge_ctx *ctx);
/* Responds with an error. If detail is NULL or empty, the client gets the default message of fault. */
void edge_ctx_error(const edge_ctx *ctx, uint32_t fault, const char *detail);
/* Responds with an error that tells the client to retry after after_ms; 0 selects the default delay of fault. */
void edge_ctx_error_after(const edge_ctx *ctx, uint32_t fault, uint32_t after_ms);

#endif
