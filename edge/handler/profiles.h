/* Completes member lists and chat lists with the profiles of users who are stored on another shard than the chat. */
#ifndef EDGE_PROFILES_H
#define EDGE_PROFILES_H

#include "edge/session/ctx.h"
#include "mesh/wire/wire.h"

/* Sends a completed response to the client. */
typedef void edge_profiles_reply(const edge_ctx *ctx, const Mesh__Msg *response);

/* Adds the missing profiles to `response`, a MemberList or ChatList, and passes the result to `reply`. If no profile is
 * missing, `reply` is called at once. Otherwise the other shards are queried first, one at a time. If a shard fails,
 * the result lacks the remaining profiles. */
void edge_profiles_complete(const edge_ctx *ctx, const Mesh__Msg *response, edge_profiles_reply *reply);

#endif
