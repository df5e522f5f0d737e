/* command/operator/view.h: the state of a cluster, from the metrics of its nodes and the config. Pure: text in, text
 * out. */
#ifndef CMD_VIEW_H
#define CMD_VIEW_H

#include "mesh/buf.h"
#include "mesh/conf/conf.h"

#define CMD_VIEW_NO_SHARD UINT32_MAX
#define CMD_VIEW_LAG_MAX 2000 /* entries; a replica that is further behind is a problem */

typedef enum cmd_member_role {
    CMD_NO_MEMBER, /* not in the group by its leader; also: the shard has no leader */
    CMD_TAKEN_OUT, /* by an operator */
    CMD_STANDBY,
    CMD_VOTER
} cmd_member_role;

typedef struct cmd_node_view {
    const mesh_node_conf *node; /* borrowed from the config */
    bool up;
    char version[32];
    uint64_t uptime_s, started_ms;
    uint64_t epoch; /* of its ring */
    bool live;      /* routers: in the ring of shard 0's leader */
    bool listed;    /* routers: that leader's config has it */
    bool other;     /* runs with another config than the operator's */
    bool fresh;     /* new in the operator's config, and other nodes still run with an older one */
    /* stores */
    bool leader, open, space_low;
    cmd_member_role role;
    uint64_t term, last, commit;
    uint64_t applied; /* every entry up to here is applied, also those that change no row */
    uint64_t lag;     /* entries of the leader that the store has not confirmed */
} cmd_node_view;

typedef struct cmd_shard_view {
    mesh_peer leader; /* MESH_NO_PEER: none */
    unsigned stores, voters;
    uint64_t slots, term;
} cmd_shard_view;

typedef struct cmd_view cmd_view;

/* texts: the metrics of each node of the config, borrowed for the call; NULL: the node did not answer. conf is borrowed
 * for the view's life. */
cmd_view *cmd_view_new(const mesh_conf *conf, const char *const *texts);
void cmd_view_destroy(cmd_view **view_p);

size_t cmd_view_nodes(const cmd_view *view); /* of the config */
const cmd_node_view *cmd_view_node(const cmd_view *view, mesh_peer peer);
uint64_t cmd_view_epoch(const cmd_view *view); /* of the ring in force, as far as any store knows */
size_t cmd_view_shards(const cmd_view *view);
const cmd_shard_view *cmd_view_shard(const cmd_view *view, uint32_t shard);
/* The shard that has a slot, by the map of shard 0's leader; CMD_VIEW_NO_SHARD: it is not known. */
uint32_t cmd_view_shard_of(const cmd_view *view, mesh_slot slot);
/* What is not as the config says, a line each, in the order of the config. */
size_t cmd_view_problems(const cmd_view *view);
const char *cmd_view_problem(const cmd_view *view, size_t i);
/* The number of problems that do not come from nodes with an older config. */
size_t cmd_view_serious(const cmd_view *view);

/* ---- view_print.c ---- */
void cmd_view_text(const cmd_view *view, mesh_buf *out); /* for people: one screen */
void cmd_view_json(const cmd_view *view, mesh_buf *out); /* one object, one line */

#endif
