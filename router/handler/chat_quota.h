/* Enforces the per-user chat limit for members stored on other shards.
 *
 * A chat's store can check only the users of its own shard. If a request creates a chat with users of other shards, or
 * adds such users, the store rejects it with FAULT_ASK_ROOM and lists them. The router then charges the requester's
 * daily quota (router/handler/daily_quota.h), checks the listed users one shard at a time, and resends the request. The
 * extra round trips occur only when a chat is created or gains members. If all users are on the chat's shard, its store
 * does these checks itself, in the same log entry.
 *
 * The limits are approximate: chats that a user joins between the check and the resent request are not counted. */
#ifndef ROUTER_CHAT_QUOTA_H
#define ROUTER_CHAT_QUOTA_H

#include "router/state/state.h"

/* Returns a shallow copy of msg to send to the chat's store. If the cluster has several shards and the request may
 * add members, the copy has a flag set. The flag tells the store to respond with FAULT_ASK_ROOM if it cannot check a
 * new member's chat limit itself. */
Mesh__Msg router_chat_quota_mark(const router_core *core, const Mesh__Msg *msg);
bool router_chat_quota_is_required(const Mesh__Msg *response);
/* Advances the series of checks described at the top of this file by one step. Call it when the chat's store asks for
 * the checks by rejecting req with FAULT_ASK_ROOM, and again with the response to each check (a ROUTER_CHAT_QUOTA
 * request). Once all checks have passed, returns the request to resend to the chat's store, allocated in turn->arena.
 * Otherwise returns NULL: either another check is now in flight, or the requester has been sent a response. */
const Mesh__Msg *router_chat_quota_next(const mesh_turn *turn, router_core *core, const router_request *req,
                                        const Mesh__Msg *response);

#endif
