/* Daily quotas per user: uploads, directory lookups, new chats and group invitations. The user's store counts the usage
 * (store/apply/user/account.h), so a quota applies across all edges and sessions. API keys have no quotas. */
#ifndef EDGE_DAILY_QUOTA_H
#define EDGE_DAILY_QUOTA_H

#include "edge/session/session.h"

/* Returns the 24-hour quota of the session's user; 0 means unlimited. */
uint64_t edge_daily_quota_limit(const edge_session *s, mesh_tenant_limit limit);
/* Adds quota information to msg, which sends a message, creates a chat or adds members. If `chat` is true, the mesh
 * charges the quota for new chats; if `people` is true, it charges the quota for invitations. The users of API keys are
 * also listed in msg, because they are exempt from the per-user chat limit. */
void edge_daily_quota_begin(const mesh_turn *turn, const edge_core *core, const edge_session *s, bool chat, bool people,
                            Mesh__Msg *msg);
/* If the fault reports an exhausted quota, counts it in the metrics and returns the error message for the client,
 * allocated in the turn's arena. Otherwise returns NULL. */
const char *edge_daily_quota_over(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Fault *fault);

#endif
