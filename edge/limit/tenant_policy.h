/* Decides which of the tenant's policies restrict a session (docs/guides/policies.md). edge/handler/policy.h enforces
 * the result, and `welcome` reports it. */
#ifndef EDGE_TENANT_POLICY_H
#define EDGE_TENANT_POLICY_H

#include "edge/session/session.h"

/* Returns true for the application's backend, which the policies exempt: an API key, even when it acts as another user,
 * or a token with the claim `app`. */
bool edge_tenant_policy_is_backend(const edge_session *s);
/* `policy` must be one of those in Client__Policies. */
bool edge_tenant_policy_restricts(const edge_session *s, mesh_tenant_limit policy);
/* Returns the policies as they apply to the session. The result belongs to `arena`. */
Client__Policies *edge_tenant_policy_describe(mesh_arena *arena, const edge_session *s);

#endif
