/* Lifecycle of a shard's Raft group: bootstrapping, joining and replacing replicas, and detecting stale replicas before
 * they vote.
 *
 * The stores of a shard exchange status messages (Replica) when a link comes up, when their status changes, and every
 * STORE_GROUP_SEND_MS until they are members.
 *
 * ---- bootstrapping and joining ----
 *
 *   - A store without data founds a single-member group if it is the first one in the config and all other stores
 *     are up and also have no data. The shard must not have existed before (store/core/generation.h).
 *   - A store without data joins if another store has data. It gets a new Raft ID and starts with an empty log.
 *   - The leader adds a joining replica as a non-voter, waits for it to catch up, promotes it to voter, and then
 *     removes the node's previous replica.
 *
 * A first start, a store added to the config, and a store that lost its disk therefore all follow the same path. A
 * replica that lost its data never reuses its Raft ID, because it no longer knows the votes and acknowledgements given
 * under that ID.
 *
 * A store removed by an operator stays in the configuration as a spare (a member without vote or log). If a node is
 * listed as a spare and not also as a voter, no leader lets it rejoin automatically, even under a new Raft ID. When
 * the operator adds the store again, the spare becomes a standby (a non-voter with a log) and joins as described
 * above.
 *
 * A replica whose data was quarantined (store_kv_quarantine) is "lost" until it is a voter again. It joins like an
 * empty one. No store founds a group while any replica is lost, because a new group would hide the loss of all
 * acknowledged data. If no other store has data either, the shard stays unavailable and logs an error
 * (store_group_all_lost).
 *
 * ---- stale data ----
 *
 * If an operator restores an old disk image, the replica loses entries that were committed based on its
 * acknowledgement. If it voted, a leader without these entries could be elected.
 *
 * To detect this, every store persists a list with the confirmed index of each Raft ID (store_consensus_confirmed).
 * This is the last committed entry that the replica is known to have stored, so it stays valid across leader
 * changes. The leader sends the list whenever an index grows, at most once per STORE_GROUP_SEND_MS, and every store
 * sends it when a link comes up. A replica quarantines its data if its log ends before its confirmed index in any
 * peer's list. The list on its own disk cannot reveal a rollback, because that list was rolled back too.
 *
 * The replica must receive the list before it votes:
 *   - On a new link, no vote is requested or granted until the peer's status has arrived.
 *   - A replica that starts with data requests and grants no votes until it has the status of all other voters.
 * Both waits time out after STORE_GROUP_VOTE_WAIT_MS, so that a store that is down does not block the others. Time
 * during which this process was suspended does not count.
 *
 * A leader can detect two more kinds of stale replica during its term: one that has lost uncommitted entries that it
 * acknowledged, and one whose Raft ID has left the configuration. The leader puts that Raft ID in Replica.stale_id. The
 * replica then quarantines its data, provided that the leader's term is at least its own.
 *
 * The term check protects against a deposed leader, which could mistake a healthy replica for a stale one. That
 * happens only if a later leader has truncated the replica's log or added its Raft ID. In both cases the replica
 * knows the later term, so it ignores the deposed leader.
 *
 * Two cases are not detected:
 *   - A stale replica reaches no better-informed peer within STORE_GROUP_VOTE_WAIT_MS and then votes for a replica
 *     that is also missing the entries. This requires two simultaneous failures.
 *   - A stale replica is missing only the most recently confirmed entries, and a crash has erased the record of their
 *     confirmation. A leader crash can erase the last STORE_GROUP_SEND_MS of confirmations. A crash of all stores can
 *     erase the last STORE_CONFIRMED_SAVE_MS.
 *
 * ---- two processes with one name ----
 *
 * Each store is linked to only one of them, but two stores may be linked to different ones. With a copied disk, one
 * Raft ID could then vote twice. The status therefore lists the boot IDs of the sender's links. While they differ for
 * a name, the stores accept no Raft message from it, and the leader does not change its membership. Stores that cannot
 * reach each other cannot compare: to them, an up-to-date copy looks like a restart.
 *
 * ---- other cases ----
 *
 *   - If a store is down at the very first start, the shard waits for it, because it might have data.
 *   - A replica with the data of a removed Raft ID gets no responses. store_group_is_former reports this state.
 *   - The leader tells a spare that it has no vote. The spare requests no votes until a leader sends it entries
 *     again. */
#ifndef STORE_GROUP_H
#define STORE_GROUP_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/distances.h"
#include "mesh/msg/out.h"
#include "store/consensus/consensus.h"
#include "store/replica/rank.h"

#define STORE_GROUP_SEND_MS 250
#define STORE_GROUP_VOTE_WAIT_MS 1500 /* maximum wait for the peers' status before voting */
/* A replica that has waited this long without receiving any data logs one warning. */
#define STORE_GROUP_SILENT_MS 5000
#define STORE_GROUP_ADDRESS (MESH_NODE_NAME_MAX + 18)

typedef struct store_group store_group;

typedef enum store_group_choice { STORE_GROUP_WAIT, STORE_GROUP_FOUND, STORE_GROUP_JOIN } store_group_choice;

/* `conf` is borrowed. Set `lost` if this replica's data was set aside as corrupt or stale (quarantined), and the
 * replica has not become a voter since. */
store_group *store_group_new(const mesh_conf *conf, mesh_peer self, bool lost);
void store_group_destroy(store_group **group_p);
void store_group_nodes_added(store_group *group);    /* call after nodes were added to the config */
size_t store_group_stores(const store_group *group); /* number of stores configured for this shard */

/* Builds a replica's Raft address from its node name and Raft ID, for example "store2.8f00ba5e12345678". libraft
 * requires unique addresses, and a node is listed twice while its new replica replaces the old one. Returns out. */
const char *store_group_address(const char *node, uint64_t raft_id, char out[STORE_GROUP_ADDRESS]);
/* Extracts the node name from an address, or "" if it has none. Returns out. */
char *store_group_node(const char *address, char out[MESH_NODE_NAME_MAX + 1]);

/* Sets whether the local disk has enough free space. The next status message reports this to the peers. */
void store_group_set_space(store_group *group, bool enough);
/* Sets whether the local disk has stalled, and reports it likewise. */
void store_group_set_stalled(store_group *group, bool stalled);
/* Sets whether this store has recently given up the leadership over slow reads, and reports it likewise. */
void store_group_set_slow_reads(store_group *group, bool slow_reads);
/* Sets this replica's rank, and reports it likewise. */
void store_group_set_rank(store_group *group, store_rank rank);
store_rank store_group_rank(const store_group *group, mesh_peer peer); /* or of self; clean if it is unknown */
/* Returns true while this store has just started, and lacks the status of another one. */
bool store_group_awaits_status(const store_group *group);
/* Sets the result of store_apply_lag_turn. A noticeable lag is reported every STORE_GROUP_SEND_MS. */
void store_group_set_apply_lag(store_group *group, mesh_ms lag_ms);
/* Sets the last applied log entry. It is reported with the next status, but causes none. */
void store_group_set_applied(store_group *group, uint64_t index);
/* Sets whether any router has a link to this store, and reports it likewise. */
void store_group_set_routed(store_group *group, bool has_router);
/* Returns true if no router reaches this store, although one reaches another store of the shard. As the leader, it
 * would get no requests. A restarted store is in this state while DNS still has its old address. */
bool store_group_is_cut_off(const store_group *group);
/* The link to another store of the shard is up. `boot` is the boot ID of its process. */
void store_group_up(store_group *group, mesh_peer peer, uint64_t boot);
void store_group_down(store_group *group, mesh_peer peer);
/* Records the status of another store. Errors: MESH_MALFORMED if the state is invalid, the message is for another
 * shard, or peer is not another store of this shard. */
mesh_err store_group_receive(store_group *group, mesh_peer peer, const Mesh__Replica *msg);

/* Makes this store the founder in place of the first one, because an operator allows it to found the shard again. */
void store_group_set_bootstrap(store_group *group, bool allowed);
bool store_group_may_bootstrap(const store_group *group); /* this store or a peer has that permission */
bool store_group_all_empty(const store_group *group);     /* all peers are known to be empty, and no store is lost */
/* Decides whether a replica without data waits, creates a new Raft group or joins an existing one. */
store_group_choice store_group_decide(const store_group *group);
/* Sends this replica's status to its peers if it is due. cons is NULL if the replica has no data. Returns the next
 * deadline. */
mesh_ms store_group_send(store_group *group, store_consensus *cons, mesh_time now, mesh_out *out);
/* Leader only: submits the next change to the Raft group's membership. Over repeated calls, the replica of each store
 * that has reported its status becomes a voter. If that store had an earlier replica, the earlier one is then
 * removed. */
void store_group_lead(store_group *group, store_consensus *cons, mesh_time now, mesh_out *out);
/* Call after store_group_receive, on leaders and followers. `msg` reports how much of the Raft log each replica is
 * known to have stored (store_confirmed), and this function records those indexes. It also notifies the peer if the
 * peer has lost log entries. */
void store_group_check_peer(store_group *group, store_consensus *cons, mesh_peer peer, const Mesh__Replica *msg,
                            mesh_out *out);
/* Call after store_group_check_peer. Returns true if msg proves that this replica's own data is stale and must be
 * quarantined. */
bool store_group_is_stale(const store_consensus *cons, const Mesh__Replica *msg);

/* ---- votes ---- */

/* Starts the period after startup in which this replica does not vote. The period gives its peers time to report that
 * this replica's data is stale. Call it once, after opening consensus on existing data. */
void store_group_started(store_group *group, const store_consensus *cons);
/* Returns true while this replica must not vote yet after startup; see store_group_started. */
bool store_group_waits(store_group *group, const store_consensus *cons);
/* These two functions filter incoming and outgoing Raft messages. They return false if the message could help elect a
 * leader while this replica or the peer may have stale data. Dropping the message is safe, because Raft tolerates
 * message loss. */
bool store_group_may_receive(store_group *group, const store_consensus *cons, mesh_peer from, const Mesh__Raft *msg);
bool store_group_may_send(store_group *group, const store_consensus *cons, mesh_peer to, const Mesh__Raft *msg);

/* Returns true if the shard has lost all of its data: every replica has reported its status, none has data, and at
 * least one had its data quarantined. */
bool store_group_all_lost(const store_group *group, const store_consensus *cons);
uint64_t store_group_raft_id(const store_group *group, mesh_peer peer); /* from another store's status, or 0 */
/* Returns true if a majority of the voters is up with a working disk, not counting this replica. */
bool store_group_others_can_elect(const store_group *group, const store_consensus *cons);
/* Returns true if a majority of the voters has reported that it has applied this entry, not counting this replica. */
bool store_group_majority_applied(const store_group *group, const store_consensus *cons, uint64_t index);
void store_group_ask_status(store_group *group, const store_consensus *cons, mesh_out *out); /* of every peer */
/* Returns the distance to the farthest of the nearest voters that form a majority with this replica. */
uint32_t store_group_majority_distance_ms(const store_group *group, const store_consensus *cons,
                                          const mesh_distances *distances);
/* Lists the other stores that are up and have reported their status. Returns their number. */
size_t store_group_peers(const store_group *group, mesh_peer peers[MESH_REPLICAS_MAX]);

/* ---- operator commands, on the leader. Each call performs one step; repeat it until nothing is left to do ---- */

/* Returns true if an operator has removed this node. */
bool store_group_removed(const store_consensus *cons, const char *node);
/* Demotes the node's replica to a spare, which neither votes nor receives the log. Returns MESH_OK if the change was
 * submitted or is not needed. Errors: MESH_NOT_FOUND if the node is not in the Raft group; MESH_DENIED if it is the
 * leader (transfer leadership first) or the last voter; MESH_AGAIN and MESH_STALE as store_consensus_change. */
mesh_err store_group_remove(store_consensus *cons, const char *node, mesh_time now);
/* Allows a node that an operator has removed to rejoin. Does nothing for any other node. Returns MESH_OK if the change
 * was submitted or is not needed. Errors: as store_consensus_change. */
mesh_err store_group_add(store_consensus *cons, const char *node, mesh_time now);
uint64_t store_group_voter_on(const store_consensus *cons, const char *node); /* its Raft ID, or 0 */

/* ---- status ---- */

bool store_group_votes(const store_consensus *cons); /* this replica is a voter */
/* Returns true if, according to its own log, this replica was a member of the group and has been removed. */
bool store_group_is_former(const store_consensus *cons);

#endif
