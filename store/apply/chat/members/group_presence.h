/* Lets the members of a small group see each other's presence (the tenant policy `group_presence`).
 *
 * A user's shard decides who may see that user, but it does not know the members of the user's groups. A group
 * therefore sends its list of members (the peers) to each member's shard whenever the list changes.
 * store/apply/read/read_presence.c reads the stored lists. Table 'K' has three kinds of rows:
 *
 *   chat              -> mesh.GroupPeers   the list last sent; only groups with this row send updates
 *   user, chat        -> mesh.GroupPeers   the newest list received; a list with an older chat seq is rejected
 *   user, peer, chat  -> empty             the index for lookups
 *
 * The policy is part of each node's config, which may differ between replicas. All replicas must write the same rows,
 * so the leader records its own setting in the Raft log entry (Msg.group_presence). It does so for requests that
 * create, edit, join or read a chat. A group that existed before the policy was turned on thus sends its first list
 * when a member next reads the chat. After that, the group sends updates even while the policy is off, so that no list
 * is outdated if the policy is turned on again. */
#ifndef STORE_GROUP_PRESENCE_H
#define STORE_GROUP_PRESENCE_H

#include "store/apply/model/fsm_state.h"

/* Members see each other's presence only in groups of at most this many members, not counting bots. Danger: this value
 * affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_GROUP_PRESENCE_MAX 10

/* Returns true if the leader should set Msg.group_presence in the log entry of this request. */
bool store_group_presence_is_wanted(const store_fsm *fsm, const Mesh__Msg *msg);
/* If the request changed the membership of a small group, sends the new member list to each member's shard. Call it
 * after applying the request. first_pending is the value of fsm->entry.n_pending before the request was applied. */
void store_group_presence_update(store_fsm *fsm, const Mesh__Msg *msg, size_t first_pending);
/* Runs on the shard of the user marks->to. Stores the member list (marks->peers) that one of the user's groups has
 * sent. */
void store_group_presence_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);
/* Empties that list if it comes from an entry after last_seq, which the group has lost. The user then shares no
 * presence in the group until its members next change. */
void store_group_presence_rewind(store_fsm *fsm, char *user, char *chat, uint64_t last_seq);

#endif
