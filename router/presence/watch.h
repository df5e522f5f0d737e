/* Presence subscriptions and presence visibility. The stores decide what a watcher may see, and presence/permit.h
 * caches the decisions.
 *
 * An edge sends one Watch request per client. Of the users that the client displays, the request lists those owned by
 * this router. The router returns cached permissions in its next batch of updates to the edge. Uncached permissions
 * follow as the stores respond.
 *
 * A request that changes a user's contacts, blocks, audience or status is routed by the user's ID, so it passes through
 * the router that owns the user. That router suspends presence updates for the user until the store responds. The
 * router then invalidates the cached permissions, and the edges resubscribe. */
#ifndef ROUTER_WATCH_H
#define ROUTER_WATCH_H

#include "router/presence/presence.h"

#define ROUTER_WATCH_WAITING 1000000 /* limit on pending (watcher, user) permission lookups; edges retry the rest */

void router_watch_new(router_core *core);
void router_watch_free(router_core *core); /* call before router_presence_free */

void router_watch_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_watch_edge_down(router_core *core, mesh_peer edge);

/* Sends the queued permission queries. Returns when to call this function again. */
mesh_ms router_watch_turn(const mesh_turn *turn, router_core *core);
void router_watch_on_response(const mesh_turn *turn, router_core *core, uint64_t asked, const Mesh__Msg *response);

/* Call for each request that is forwarded to a store. Returns true if the request may change who can see its user's
 * presence. The caller must then call router_watch_edited when the request completes. */
bool router_watch_edit(router_core *core, const Mesh__Msg *msg);
void router_watch_edited(router_core *core, const char *user);
/* Call after a change to who may see the user's presence. Invalidates the cached permissions of the user's watchers. */
void router_watch_changed(router_core *core, const char *user);
/* Handles a Permit message that a store sent unrequested, to report a change to who may see a user's presence. */
void router_watch_on_permit(router_core *core, const Mesh__Permit *permit);
/* Invalidates the user's cached permissions if a state update changes who may see the user's presence. This covers
 * changes whose request went through another router or timed out at this one. */
void router_watch_on_state_update(router_core *core, const Mesh__StateNews *news);

/* Adds the results of completed permission lookups (what each watcher may see) to each edge's next batch of presence
 * updates. */
void router_watch_fill(const mesh_turn *turn, router_core *core);
bool router_watch_is_due(const router_core *core);

#endif
