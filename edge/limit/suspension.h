/* Keeps out the users of a suspended tenant. A credential is checked once, and a suspension closes the open sessions,
 * so their requests need no check. API keys are exempt. The error and the close code tell clients to retry later, so
 * they keep their tokens and unsent messages.
 *
 * An erased tenant stays closed. Its tokens count as logged out (edge/handler/hello.c), and API keys may send only the
 * requests with EDGE_REQUEST_IF_ERASED. */
#ifndef EDGE_SUSPENSION_H
#define EDGE_SUSPENSION_H

#include "edge/session/ctx.h"

/* `tenant` is a name or a qualified ID. */
bool edge_suspension_covers(const edge_core *core, const char *tenant);
bool edge_suspension_is_erased(const edge_core *core, const char *tenant);
/* If the tenant is suspended, responds with FAULT_SUSPENDED and returns true. Call it only after verifying the caller's
 * credential, so that strangers do not learn of the suspension. */
bool edge_suspension_rejects(const edge_ctx *ctx, const char *tenant);
/* Closes the sessions of all suspended tenants. Single HTTP requests that have started still finish. */
void edge_suspension_close_sessions(const mesh_turn *turn, edge_core *core);

#endif
