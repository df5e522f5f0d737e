/* Steps that most request handlers share: adding the tenant prefix to IDs, charging the rate limit, and sending one
 * message to the router that owns the message's routing key. A function that rejects a request also sends the error to
 * the client. */
#ifndef EDGE_UPSTREAM_H
#define EDGE_UPSTREAM_H

#include "edge/session/ctx.h"
#include "edge/upstream/field_check.h"
#include "edge/upstream/pending.h"

/* Returns the chat ID with the session's tenant as a prefix, allocated in turn->arena. Returns NULL if id is
 * invalid. */
char *edge_upstream_qualify(const edge_ctx *ctx, const char *id);
char *edge_upstream_qualify_user(const edge_ctx *ctx, const char *id); /* the same for a user ID */
/* Returns a made-up ID in the session's tenant that hashes to `slot`, which must be below MESH_SLOTS. Routers
 * forward requests by key, so a scan needs such an ID to address a slot. Finding one takes MESH_SLOTS hash
 * computations on average. The result is allocated in turn->arena. */
char *edge_upstream_key_in_slot(const edge_ctx *ctx, uint32_t slot);
/* Charges the rate limit and sends msg. On failure, responds with busy, rate_limited or unavailable and returns
 * NULL. */
edge_request *edge_upstream(const edge_ctx *ctx, Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer);
/* The two halves of edge_upstream: charging the rate limit, and sending. They are for callers that must wait between
 * the two steps, for example for the moderation webhook. On failure, each function responds with an error. */
bool edge_upstream_charge(const edge_ctx *ctx, const Mesh__Msg *msg);
edge_request *edge_upstream_send(const edge_ctx *ctx, Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer);
void edge_upstream_busy(const edge_ctx *ctx);
void edge_upstream_invalid(const edge_ctx *ctx, const char *detail);

#endif
