/* Cluster state and health, derived from the nodes' metrics and the config. Performs no I/O. */
#ifndef CMD_VIEW_H
#define CMD_VIEW_H

#include "command/operator/pause.h"
#include "command/operator/slowness.h"
#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

#define CMD_VIEW_NO_SHARD UINT32_MAX
#define CMD_VIEW_LAG_MAX 2000 /* A replica that lags by more log entries than this is reported as a problem. */
/* A link is reported once it has been missing this long while both nodes ran. Redialing takes up to LINK_DEAD_MS. */
#define CMD_VIEW_LINK_S 3
/* A login that has waited this long is a problem, because the SDKs abandon it after 10 s. */
#define CMD_VIEW_LOGIN_WAIT_S 8
#define CMD_VIEW_APPLY_LAG_S 3 /* a lagging replica (store/replica/fitness.h) is reported from this lag on */
#define CMD_VIEW_DISK_S 5      /* a disk is reported once an I/O has made no progress for this long */

typedef enum cmd_member_role {
    CMD_NO_MEMBER,      /* the shard's leader does not list this store as a member, or the shard has no leader */
    CMD_REMOVED_MEMBER, /* removed by an operator */
    CMD_STANDBY,
    CMD_VOTER
} cmd_member_role;

typedef struct cmd_node_view {
    const mesh_node_conf *node; /* borrowed from the config */
    bool up;
    bool absent;   /* a member of the edge pool that is not up */
    bool vanished; /* absent, and has recently disconnected without draining */
    char version[32];
    char commit_id[16]; /* the source commit of its build; empty if unknown */
    uint64_t uptime_s, started_ms;
    uint64_t supported_level; /* 0 if the node is down */
    uint64_t level;           /* cluster level in the node's ring; 0 for a push node, or if the node has no ring */
    uint64_t epoch;           /* epoch of the node's ring */
    bool in_ring;             /* routers only: the router is in the hash ring that the leader of shard 0 maintains */
    bool stands_by;           /* routers only: the router is out of the ring only because of its region */
    bool listed;              /* routers only: this router is in the config that the leader of shard 0 runs with */
    bool config_differs;      /* runs with a config that differs from the operator's */
    bool newly_added;         /* newly added to the config, while other nodes still run with an older one */
    /* edges only: the logins that wait for an overloaded shard, and the longest wait */
    uint64_t waiting_logins, login_wait_s;
    /* stores only */
    bool leader, open, space_low;
    bool outdated;          /* serves nothing, because its history has been replaced */
    bool halted;            /* cannot apply a log entry (store/core/bad_rows.h) */
    bool is_paused;         /* leads a recovered shard that refuses writes to its chats */
    uint32_t awaited_shard; /* with is_paused */
    bool replaced;          /* a later copy of the cluster has adopted the cold store or the file store */
    bool has_lost_archive;  /* likewise, the archive */
    uint64_t generation;    /* of its data; 0 if it has none */
    unsigned voters;        /* in its own Raft configuration */
    bool votes;             /* it is one of these voters, and has current data */
    bool copies;            /* it is receiving a snapshot */
    bool lags;              /* it applies entries later than another replica, and is therefore unfit to lead */
    uint64_t apply_lag_s;
    uint64_t reconcile_phase, reconcile_percent; /* of a leader: a Mesh__ReconcilePhase, and the progress in it */
    unsigned failed_elections;
    cmd_member_role role;
    uint64_t term, last, commit;
    uint64_t applied; /* index of the last applied log entry, even if that entry changed no row */
    /* A progress counter for slot moves. It increases while the store sends or deletes the slot's rows. */
    uint64_t slot_steps;
    uint64_t lag; /* number of the leader's entries that the store has not acknowledged */
} cmd_node_view;

typedef struct cmd_shard_view {
    mesh_peer leader; /* MESH_NO_PEER if the shard has no leader */
    unsigned stores, voters;
    uint64_t slots, term;
    uint64_t generation;      /* the newest that any of its stores knows of, or 0 */
    unsigned with_data, down; /* how many stores have data of that generation, and how many did not respond */
    unsigned voting;          /* how many of the stores with data are voters */
    unsigned halted;          /* how many stores have halted */
    mesh_peer survivor;       /* the store with data whose log is longest, preferably a voter; or MESH_NO_PEER */
} cmd_shard_view;

typedef struct cmd_view cmd_view;

/* Builds a view. texts holds the metrics of each node in the config, or NULL for a node that did not respond, and is
 * needed only during the call. conf must outlive the view. */
cmd_view *cmd_view_new(const mesh_conf *conf, const char *const *texts);
/* Adds a problem for each store whose event loop is blocked. `blocked` is from cmd_operator_blocked, or NULL. */
void cmd_view_add_blocked(cmd_view *view, const bool *blocked);
void cmd_view_destroy(cmd_view **view_p);

size_t cmd_view_nodes(const cmd_view *view); /* number of nodes in the config */
const cmd_node_view *cmd_view_node(const cmd_view *view, mesh_peer peer);
uint64_t cmd_view_epoch(const cmd_view *view); /* version (epoch) of the hash ring, as reported by the stores */
uint64_t cmd_view_level(const cmd_view *view); /* the cluster level, or 0 if no store reports one */
/* Returns true if a running node supports a higher level than the cluster uses. */
bool cmd_view_awaits_finalize(const cmd_view *view);
size_t cmd_view_absent(const cmd_view *view); /* number of absent members of the edge pool that have not vanished */
size_t
cmd_view_vanished(const cmd_view *view); /* number of vanished members; each is one problem, which is not serious */
const cmd_slowness *cmd_view_slowness(const cmd_view *view);
size_t cmd_view_edges_up(const cmd_view *view);
size_t cmd_view_shards(const cmd_view *view);
const cmd_shard_view *cmd_view_shard(const cmd_view *view, uint32_t shard);
bool cmd_view_is_lost(const cmd_shard_view *shard); /* it has existed, all stores respond, and none has its data */
bool cmd_view_lacks_majority(const cmd_view *view, uint32_t shard); /* it has data, but too few voters for a leader */
/* Describes the progress of the shard that `paused`, a store with is_paused, waits for. */
cmd_pause_state cmd_view_pause(const cmd_view *view, const cmd_node_view *paused, char text[CMD_PAUSE_TEXT_SIZE]);
/* Returns the shard that owns a slot according to the slot map of shard 0's leader, or CMD_VIEW_NO_SHARD if unknown. */
uint32_t cmd_view_shard_of(const cmd_view *view, mesh_slot slot);
/* These two functions return the number of health problems and the one-line text of problem i. A problem is a
 * deviation from the config. Problems are listed in config order. */
size_t cmd_view_problems(const cmd_view *view);
const char *cmd_view_problem(const cmd_view *view, size_t i);
/* Returns the number of serious problems. Problems caused by nodes that still run with an older config do not count. */
size_t cmd_view_serious(const cmd_view *view);

/* ---- view_print.c ---- */
#define CMD_VIEW_BUILD_SIZE 48
/* Formats the version and commit of a node, such as 2.0.0+1a2b3c4d. Returns out. */
const char *cmd_view_build(const cmd_node_view *node, char out[CMD_VIEW_BUILD_SIZE]);
#define CMD_VIEW_UPGRADE_SIZE 400
/* Describes an upgrade that is not finalized, and what is waiting. Returns out, or NULL if there is no such upgrade. */
const char *cmd_view_upgrade(const cmd_view *view, char out[CMD_VIEW_UPGRADE_SIZE]);
void cmd_view_text(const cmd_view *view, mesh_buf *out); /* human-readable summary */
void cmd_view_json(const cmd_view *view, mesh_buf *out); /* one JSON object on one line */

#endif
