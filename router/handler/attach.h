/* Session attach and detach, and token revocation. */
#ifndef ROUTER_ATTACH_H
#define ROUTER_ATTACH_H

#include "router/state/state.h"

void router_attach_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_attach_done(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Msg *response);
void router_attach_detach(const mesh_turn *turn, router_core *core, const Mesh__Detach *detach);

/* Handles a request that ends tokens or changes their rights: a Revoke, or a UserAdd with `guest`. This router must own
 * the user. Once the store confirms the request, all of the user's sessions must attach again, so that the store
 * rechecks their tokens. Clients with a valid token notice nothing. */
void router_attach_revoke(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_attach_revoked(const mesh_turn *turn, router_core *core, const router_request *req,
                           const Mesh__Msg *response);

#endif
