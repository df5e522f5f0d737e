/* router/chat_quota.h: may people have one more chat? A chat's store knows only the users of its own shard. If a
 * request puts others into a new chat, or adds them, the store does nothing and names them (FAULT_ASK_ROOM). Then this
 * file has the store of who asks count it (router/daily_quota.h), asks the others' stores, one shard after the other,
 * and the request is sent again. So a chat costs further round trips when it begins, and none later. If all are of the
 * chat's shard, its store does all that itself, in the entry that begins the chat.
 *
 * What comes into a user's list between the question and the chat is not counted: the limits are about so high. */
#ifndef ROUTER_CHAT_QUOTA_H
#define ROUTER_CHAT_QUOTA_H

#include "router/state.h"

/* The request as it goes to the chat's store: with several shards, one that may begin a chat shall be refused like
 * that. Borrows from msg. */
Mesh__Msg router_chat_quota_mark(const router_core *core, const Mesh__Msg *msg);
bool router_chat_quota_is_asked(const Mesh__Msg *answer);
/* req was answered so, or is a question of this file that was answered (ROUTER_ROOM). Returns the request to send to
 * the chat's store now, in the turn's arena. NULL: another store was asked, or whoever asked has an answer. */
const Mesh__Msg *router_chat_quota_next(const mesh_turn *turn, router_core *core, const router_request *req,
                                        const Mesh__Msg *answer);

#endif
