/* store/replica/group.h: how a shard's Raft group begins, how a replica joins it, and which replica may vote.
 *
 * The stores of a shard send each other their status (Replica): when a link comes up, when the status changes, and
 * every STORE_GROUP_SEND_MS until they are members.
 *
 * ---- beginning and joining ----
 *
 *   no data, every other store is up and has no data, this one is first in the config -> it founds a group of one
 *   no data, another store has data -> it joins: a new raft id and an empty log
 *   joining -> the leader adds it without a vote, waits until it has caught up, gives it a vote, and removes the node's
 *     former replica -> member
 *
 * So a first start, a store added to the config, and a store that lost its disk take the same path. A replica that lost
 * its data never returns under its old raft id, because it has forgotten the votes and acknowledgements given under
 * that id. A shard of one store founds at once.
 *
 * A store that an operator removes stays in the configuration as a spare, and its node has no voter. By this every
 * later leader knows that the node must not rejoin by itself, whatever its raft id. To add it again, the operator makes
 * the spare a standby; from there it joins as above.
 *
 * A replica whose data was put aside (store_kv_quarantine) is lost until it votes again. It joins like an empty one.
 * While any replica is lost, nobody founds: a new group would hide that everything acked is gone. When no other store
 * has data either, the shard stands still and logs it (store_group_all_lost).
 *
 * ---- stale data ----
 *
 * Danger: somebody restores an old disk image. That replica has forgotten entries which it acknowledged, and which are
 * committed because of that. If it voted, a leader without these entries could win.
 *
 * To notice this, every store remembers how far each raft id has confirmed committed entries, on disk too
 * (store_consensus_confirmed). Such a number stays true whoever leads. The leader sends all of them when one has
 * grown, at most every STORE_GROUP_SEND_MS; every store sends them when a link comes up. A replica that receives a
 * higher number for itself than its log has puts its data aside, whoever sent it. The number on its own disk proves
 * nothing: it is as old as the rest of the disk.
 *
 * The replica must receive the number before it votes. So:
 *   - over a new link no vote is requested or given before the other side's status has arrived;
 *   - a replica that starts with data requests and gives no vote at all before the status of every other voter has
 *     arrived.
 * A store that is down must not block the others: both waits end after STORE_GROUP_VOTE_WAIT_MS. Time in which this
 * process did not run does not count.
 *
 * A leader knows more during its own term: what a replica has confirmed and is not committed yet, and which raft ids
 * are no longer in the configuration. It sends the raft id that must put its data aside (Replica.unfit). The replica
 * believes it if the leader's term is not below its own. An outdated leader cannot cause harm by this: a log is cut,
 * and an id is added, only in a later term than that leader's, and then the replica has the later term.
 *
 * Not detected:
 *   - An old copy that reaches nobody who knows better within STORE_GROUP_VOTE_WAIT_MS, and then votes for a replica
 *     that lacks the entries too. That takes two faults at once.
 *   - An old copy that lacks only what was confirmed last: in the last STORE_GROUP_SEND_MS of a leader that has died
 *     since, or in the last STORE_CONFIRMED_SAVE_MS if all stores have died since. Nobody may know of it.
 *
 * ---- other cases ----
 *
 *   a store is down at the very first start -> the shard waits for it, because it might have data
 *   a replica has the data of a raft id that was removed -> nobody answers it; store_group_is_former tells
 *   a spare -> the leader sends it that it has no vote; it requests none until a leader sends it entries again */
#ifndef STORE_GROUP_H
#define STORE_GROUP_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "store/consensus/consensus.h"

#define STORE_GROUP_SEND_MS 250
#define STORE_GROUP_VOTE_WAIT_MS 1500 /* a replica that starts waits so long for the others' status before it votes */
#define STORE_GROUP_SILENT_MS 5000    /* a replica without data that receives none logs it after this time, once */
#define STORE_GROUP_ADDRESS (MESH_NODE_NAME_MAX + 18)

typedef struct store_group store_group;

typedef enum store_group_choice { STORE_GROUP_WAIT, STORE_GROUP_FOUND, STORE_GROUP_JOIN } store_group_choice;

/* conf is borrowed. lost: this replica's data was put aside, and it has not voted since. */
store_group *store_group_new(const mesh_conf *conf, mesh_peer self, bool lost);
void store_group_destroy(store_group **group_p);
size_t store_group_stores(const store_group *group); /* how many the config has in this shard */

/* A replica's address in the configuration is its node's name and its raft id, "store2.8f00ba5e12345678": libraft wants
 * unique addresses, and a node is there twice while its new replica takes the place of its old one. Returns out. */
const char *store_group_address(const char *node, uint64_t raft_id, char out[STORE_GROUP_ADDRESS]);
/* The node's name in an address, "" when there is none. Returns out. */
char *store_group_node(const char *address, char out[MESH_NODE_NAME_MAX + 1]);

void store_group_set_space(store_group *group, bool enough); /* of this replica's disk; the next status has it */
void store_group_up(store_group *group, mesh_peer peer);     /* the link to another store of the shard */
void store_group_down(store_group *group, mesh_peer peer);
/* Remember the status of another store.
 * Errors: MESH_MALFORMED no such state, another shard, or peer is not another store of this shard. */
MESH_MUST mesh_err store_group_receive(store_group *group, mesh_peer peer, const Mesh__Replica *msg);

/* What a replica without data does now. */
store_group_choice store_group_decide(const store_group *group);
/* Send the others this replica's status, if it is time. cons NULL: it has no data. Returns the next deadline. */
mesh_ms store_group_send(store_group *group, store_consensus *cons, mesh_time now, mesh_out *out);
/* At the leader: the next change of membership, so that each store whose status is known becomes a voter, and its node
 * has no other member. */
void store_group_lead(store_group *group, store_consensus *cons, mesh_time now, mesh_out *out);
/* After store_group_receive, leader or not: take over the confirmed indexes, and answer a peer whose log lacks entries
 * that it had confirmed. */
void store_group_judge(store_group *group, store_consensus *cons, mesh_peer peer, const Mesh__Replica *msg,
                       mesh_out *out);
/* After store_group_judge: does msg prove that this replica's own data is stale? Then put the data aside. */
bool store_group_is_stale(const store_consensus *cons, const Mesh__Replica *msg);

/* ---- votes ---- */

/* Call it once, when consensus was opened on data that was there before: from now on this replica waits before it
 * votes. */
void store_group_started(store_group *group, const store_consensus *cons);
bool store_group_waits(store_group *group, const store_consensus *cons); /* does it wait still? */
/* May consensus receive this message of a peer? May the peer be sent this one? No: it could elect a leader while one of
 * the two may have forgotten entries. Raft allows that any message is lost. */
bool store_group_may_receive(store_group *group, const store_consensus *cons, mesh_peer from, const Mesh__Raft *msg);
bool store_group_may_send(store_group *group, const store_consensus *cons, mesh_peer to, const Mesh__Raft *msg);

/* At least one replica is lost, the status of all is known, and none has data. */
bool store_group_all_lost(const store_group *group, const store_consensus *cons);
/* The raft id of another voter that is up and not short of space, the one with the longest log; 0: there is none. A
 * store of an older version never reports that it is short of space. */
uint64_t store_group_with_space(const store_group *group, const store_consensus *cons);
/* The lowest level of all voters (STORE_GROUP_LEVEL, mesh/version.h); 0: the status of one is not known. */
uint32_t store_group_level(const store_group *group, const store_consensus *cons);

/* ---- commands of an operator, at the leader: one step each; repeat the command until nothing is left to do ---- */

/* Has an operator removed this node? */
bool store_group_removed(const store_consensus *cons, const char *node);
/* Make the node's replica a spare: it loses its vote. OK: submitted, or nothing is left to do. Errors: MESH_NOT_FOUND
 * the node has no member; MESH_DENIED it leads (transfer the leadership first), or is the last voter; MESH_AGAIN,
 * MESH_STALE as store_consensus_change. */
MESH_MUST mesh_err store_group_remove(store_consensus *cons, const char *node, mesh_time now);
/* Let a removed node join again. OK: submitted, or the node is not removed. Errors: as store_consensus_change. */
MESH_MUST mesh_err store_group_add(store_consensus *cons, const char *node, mesh_time now);
/* Transfer the leadership to this node, "": to the voter with the longest log. Errors: MESH_NOT_FOUND the node has no
 * voter; others as store_consensus_transfer. */
MESH_MUST mesh_err store_group_transfer(store_consensus *cons, const char *node, mesh_time now);

/* ---- how it is ---- */

bool store_group_votes(const store_consensus *cons); /* this replica is a voter */
/* By its own log this replica was a member of the group and is none any more. */
bool store_group_is_former(const store_consensus *cons);

#endif
