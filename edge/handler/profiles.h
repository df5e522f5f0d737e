/* Completes member lists and chat lists with the profiles of users who are stored on another shard than the chat. */
#ifndef EDGE_PROFILES_H
#define EDGE_PROFILES_H

#include "edge/session/ctx.h"
#include "mesh/wire.h"

/* Sends a completed response to the client. */
typedef void edge_profiles_reply(const edge_ctx *ctx, const Mesh__Msg *response);

/* Calls `reply` with a MemberList or ChatList: at once if no profile is missing, and otherwise after querying the other
 * shards one at a time. If a shard fails, the response lacks the remaining profiles. */
void edge_profiles_complete(const edge_ctx *ctx, const Mesh__Msg *response, edge_profiles_reply *reply);

#endif
