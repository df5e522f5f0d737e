/* Daily quotas per user: uploads, directory lookups, new chats and group invitations. The user's store counts the usage
 * (store/apply/user/account.h), so a quota applies across all edges and sessions. API keys have no quotas. */
#ifndef EDGE_DAILY_QUOTA_H
#define EDGE_DAILY_QUOTA_H

#include "edge/session/session.h"

/* Returns the 24-hour quota of the session's user; 0 means unlimited. */
uint64_t edge_daily_quota_limit(const edge_session *s, mesh_tenant_limit limit);
/* Adds the user's daily quotas to msg, for the stores to enforce. msg is a request to send a message, create a chat or
 * add members. It counts towards the quota for new chats if `chat` is true, and towards the quota for invitations if
 * `people` is true. The stores also limit the number of chats per user, but exempt the users that belong to API keys.
 * This function therefore lists any such users in msg. */
void edge_daily_quota_begin(const mesh_turn *turn, const edge_core *core, const edge_session *s, bool chat, bool people,
                            Mesh__Msg *msg);
/* If the fault reports an exhausted quota, counts it in the metrics and returns the error message for the client,
 * allocated in turn->arena. Otherwise returns NULL. */
const char *edge_daily_quota_over(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Fault *fault);

#endif
