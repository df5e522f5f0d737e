/* Daily quotas for new chats and group invitations, for requests that involve users of other shards.
 *
 * The chat's store cannot charge such a request to the quota, so the router asks the requester's own store to do it.
 * The quota is charged before the other users are checked, even if the request is later rejected. Otherwise a client
 * could find out which users exist by sending unlimited messages to guessed IDs.
 *
 * Clients retry a request until it gets a response, and stores and routers may fail meanwhile. The user's store
 * therefore remembers recent requests (STORE_QUOTA_REQUESTS) and charges each only once. */
#ifndef ROUTER_DAILY_QUOTA_H
#define ROUTER_DAILY_QUOTA_H

#include "router/state/state.h"

/* Returns the user who creates the chat or adds members to it. */
const char *router_daily_quota_user(const Mesh__Msg *request);
/* Fills *spend with the next quota charge to send to the user's store, and clears that charge in request->begin so that
 * it is sent only once. *spend borrows from request. Returns false if nothing is left to charge. */
bool router_daily_quota_next(const router_core *core, Mesh__Msg *request, Mesh__Spend *spend);

#endif
