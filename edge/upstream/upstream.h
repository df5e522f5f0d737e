/* edge/upstream/upstream.h: what requests of clients have in common: ids get their tenant, the user pays, and one
 * message goes to the router of its key. Whatever is refused was answered. */
#ifndef EDGE_UPSTREAM_H
#define EDGE_UPSTREAM_H

#include "edge/session/ctx.h"
#include "edge/upstream/pending.h"

#define EDGE_ID_IS "must be an id: 1 to 64 of A-Z a-z 0-9 _ . : -" /* so that who sends an e-mail address sees why */

/* The qualified id in the session's tenant, borrowed from the arena; NULL when id is not valid. */
char *edge_upstream_qualify(const edge_ctx *ctx, const char *id);
/* Send msg as a client's request, or answer busy, rate_limited or unavailable: then NULL. */
edge_request *edge_upstream(const edge_ctx *ctx, Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer);
/* The two halves of it. False: it was answered. */
bool edge_upstream_pay(const edge_ctx *ctx, const Mesh__Msg *msg);
edge_request *edge_upstream_pass(const edge_ctx *ctx, Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer);
void edge_upstream_busy(const edge_ctx *ctx);
void edge_upstream_invalid(const edge_ctx *ctx, const char *detail);

#endif
