/* Session listing for operators. */
#ifndef ROUTER_INSPECT_H
#define ROUTER_INSPECT_H

#include "mesh/base/buf.h"
#include "router/core/core.h"

/* Appends the sessions of a user, given by qualified ID, as a JSON array. */
void router_inspect_user(const router_core *core, const char *user, mesh_time now, mesh_buf *out);

#endif
