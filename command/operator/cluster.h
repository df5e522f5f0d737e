/* Shared interface of the `parley cluster` subcommands. Private to cluster*.c, cmd_cluster.c and user.h. Each operation
 * prints its progress on stdout and any error as one line on stderr. */
#ifndef CMD_CLUSTER_H
#define CMD_CLUSTER_H

#include "command/operator/operator.h"
#include "command/operator/view.h"

/* Timeouts */
#define CMD_CLUSTER_DRAIN_MS 40000 /* how long to wait for a drained node to exit */
/* how long to wait for a new leader; the old leader cancels a transfer after 2 s */
#define CMD_CLUSTER_TRANSFER_MS 5000
#define CMD_CLUSTER_RELOAD_MS 2000    /* how long to wait for the nodes to report the new config */
#define CMD_CLUSTER_CHANGE_MS 20000   /* how long to wait for a store to leave its Raft group */
#define CMD_CLUSTER_JOIN_MS 600000    /* how long to wait for an added store to catch up and become a voter */
#define CMD_CLUSTER_SLOT_MS 120000    /* how long to wait for a slot move that makes no progress */
#define CMD_CLUSTER_FINALIZE_MS 30000 /* how long to wait for the nodes to take the new level */
#define CMD_CLUSTER_HEALTHY_S 120     /* how long to wait for a healthy cluster after a node restarts */

typedef struct cmd_cluster {
    cmd_operator *op;
    const mesh_conf *conf; /* borrowed from op */
    cmd_view *view;        /* cluster state as of the last metrics poll */
} cmd_cluster;

/* Returns false after printing an error. */
bool cmd_cluster_open(cmd_cluster *c, const char *dir);
void cmd_cluster_close(cmd_cluster *c);
void cmd_cluster_poll(cmd_cluster *c);
/* Returns the node with this name and role, or MESH_NO_PEER. The role MESH_ROLES matches any role except operator. */
mesh_peer cmd_cluster_node(const cmd_cluster *c, const char *name, mesh_role role);
/* Sends a command to the shard's leader in the last poll, once. */
cmd_operator_response cmd_cluster_send_to_leader(cmd_cluster *c, uint32_t shard, Mesh__OperateOp op, const char *node);

/* Checks that `store` can quarantine its data, copy that of `source`, and be absent meanwhile. Returns false after
 * printing an error. */
bool cmd_cluster_can_rebuild(cmd_cluster *c, mesh_peer store, mesh_peer source);

/* The operations below return an exit status: 0 on success, 1 on failure. */
int cmd_cluster_status(cmd_cluster *c, bool json);
int cmd_cluster_drain(cmd_cluster *c, mesh_peer peer);
/* Tells each running node whose config differs from the local config to load the newly added nodes. Then waits until
 * all running nodes report the same config. */
int cmd_cluster_reload(cmd_cluster *c);
/* Transfers the shard's leadership to the store named `to`. If `to` is "", the leader chooses its successor
 * (store_fitness_transfer). */
int cmd_cluster_transfer(cmd_cluster *c, uint32_t shard, const char *to);
int cmd_cluster_remove_store(cmd_cluster *c, mesh_peer store);
int cmd_cluster_add_store(cmd_cluster *c, mesh_peer store); /* The store must already be in the config. */
/* Has an outdated store quarantine its data, and waits until it is a voter of the newest generation. */
int cmd_cluster_rebuild_store(cmd_cluster *c, mesh_peer store);
/* Makes `source` the leader, has any other store quarantine its data, and waits until it has the rows of `source`.
 * Refuses if that would lose an intact row, unless its key is in `lost_rows`, a list with commas or NULL. */
int cmd_cluster_rebuild_from(cmd_cluster *c, mesh_peer store, mesh_peer source, const char *lost_rows);
/* Replaces a message that cannot be decoded with a deleted one. */
int cmd_cluster_replace_message(cmd_cluster *c, const char *chat, uint64_t seq);

/* Raises the cluster to the level of this release, if every node runs it. Waits until the nodes use that level. A
 * cluster that is below the minimum level rises only to that, which its nodes of the previous release support. */
int cmd_cluster_finalize(cmd_cluster *c);
/* Succeeds if nodes can be restarted with this release one at a time, and can go back afterwards. Returns 3 if the
 * cluster is too old, and 1 if its level is unknown. */
int cmd_cluster_check_upgrade(cmd_cluster *c);
/* Returns why the cluster of the last poll is too old for that, or NULL. */
const char *cmd_cluster_upgrade_obstacle(const cmd_cluster *c);
/* Returns true if the last poll found a cluster whose upgrade to the previous release is not finalized. */
bool cmd_cluster_is_below_minimum(const cmd_cluster *c);

/* Selects the slots to move to a shard. If `count` is 0, the slots from `first` to `last` are moved. Otherwise `count`
 * slots are moved one by one, each from whichever other shard has the most slots at that moment. With `fills`,
 * slots are moved in that way until the shard has its equal share. */
typedef struct cmd_slots {
    mesh_slot first, last;
    unsigned count;
    bool fills;
} cmd_slots;
int cmd_cluster_move(cmd_cluster *c, uint32_t shard, cmd_slots slots);
/* Returns the next slot to move, or MESH_SLOTS if none is left. */
unsigned cmd_cluster_next_slot(const cmd_view *view, uint32_t shard, cmd_slots slots);

/* Performs a rolling restart of all nodes. `command` is the shell command that restarts a drained node, with {node} for
 * the node's name. If `command` is NULL, a service manager such as systemd must restart the nodes. healthy_ms is how
 * long to wait for the cluster to become healthy after each restart. */
int cmd_cluster_roll(cmd_cluster *c, const char *command, mesh_ms healthy_ms);
/* Like cmd_cluster_roll, but restarts only the nodes with a different config, and fails if one returns with it. */
int cmd_cluster_update(cmd_cluster *c, const char *command, mesh_ms healthy_ms);

typedef struct cmd_rotation {
    const char *dir;
    const char *restart; /* as `command` of cmd_cluster_roll */
    const char *copy;    /* shell command that installs the changed files on {host}; may be NULL */
    mesh_ms healthy_ms;
} cmd_rotation;
/* Replaces all node and operator keys, or continues an unfinished rotation. */
int cmd_cluster_rotate(const cmd_rotation *rotation);

/* Adds a node to dir/cluster.conf and creates its key in dir/keys. On failure, neither change remains. */
int cmd_cluster_extend(const char *dir, const mesh_node_conf *node);
/* Appends the config text to out, with the node added at the end of the node section. Returns false if there is no node
 * section. */
bool cmd_cluster_insert(const char *text, const mesh_node_conf *node, mesh_buf *out);
/* Returns command with every `mark`, such as {node}, replaced by `value`. The caller frees it. */
char *cmd_cluster_fill(const char *command, const char *mark, const char *value);
/* Runs the shell command that cmd_cluster_fill returns. Returns false after printing an error. */
bool cmd_cluster_exec(const char *command, const char *mark, const char *value);
/* Returns the text of a config file, which the caller frees, or NULL after printing an error. */
char *cmd_cluster_read_conf(const char *path);
/* Replaces a config file if the text is valid, and keeps its owner and mode. Returns false after printing an error. */
bool cmd_cluster_write_conf(const char *path, const char *text);

#endif
