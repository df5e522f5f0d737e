/* edge/limit/daily_quota.h: what one user may do in 24 hours: upload files, look for people, begin chats, put people
 * into groups. The user's store counts it (store/apply/user/account.h), so it holds over all edges and sessions. An API
 * key is no user's, and has none of these limits. */
#ifndef EDGE_DAILY_QUOTA_H
#define EDGE_DAILY_QUOTA_H

#include "edge/session/session.h"

/* How much the user of s may have of this in 24 hours; 0: any amount. */
uint64_t edge_daily_quota_limit(const edge_session *s, mesh_tenant_limit limit);
/* msg is a message, begins a chat or puts people into a group. chat, people: have the mesh count that for the user of
 * s. Users of API keys are named to it: they may have any number of chats. */
void edge_daily_quota_begin(const mesh_turn *turn, const edge_core *core, const edge_session *s, bool chat, bool people,
                            Mesh__Msg *msg);
/* Has a store refused something because the user's day has no more of it? Then count that, and return what to tell the
 * client, in the turn's arena. NULL: it is no such refusal. */
const char *edge_daily_quota_over(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Fault *fault);

#endif
