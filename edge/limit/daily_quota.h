/* Daily quotas per user: uploads, directory lookups, new chats and group invitations. The user's store counts the usage
 * (store/apply/user/account.h), so a quota applies across all edges and sessions. API keys have no quotas. */
#ifndef EDGE_DAILY_QUOTA_H
#define EDGE_DAILY_QUOTA_H

#include "edge/session/session.h"

/* Returns the 24-hour quota of the session's user; 0 means unlimited. */
uint64_t edge_daily_quota_limit(const edge_session *s, mesh_tenant_limit limit);
/* Adds the user's daily quotas to msg, for the stores to enforce. msg sends a message, creates a chat or adds members.
 * If `chat` is true, msg counts towards the quota for new chats. If `people` is true, it counts towards the quota for
 * invitations. Also records in msg which of its users are the default user of an API key, because the limit on chats
 * per user does not apply to them. */
void edge_daily_quota_begin(const mesh_turn *turn, const edge_core *core, const edge_session *s, bool chat, bool people,
                            Mesh__Msg *msg);
/* If the fault reports an exhausted quota, counts it in the metrics and returns the error message for the client,
 * allocated in turn->arena. Otherwise returns NULL. */
const char *edge_daily_quota_over(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Fault *fault);

#endif
