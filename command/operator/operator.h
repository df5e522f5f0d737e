/* command/operator/operator.h: the operator's side of the node links: dials all nodes but the edges with the operator's
 * key, asks for metrics and gives commands. Edges are reached by way of the routers. One thread; every call that waits
 * drives the links itself, and ends when mesh_loop_stopping says so. */
#ifndef CMD_OPERATOR_H
#define CMD_OPERATOR_H

#include "mesh.pb-c.h"
#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"

#define CMD_OPERATOR_UP_MS 1500  /* a node that did not answer a hello by then counts as down */
#define CMD_OPERATOR_ASK_MS 1500 /* for metrics */
#define CMD_OPERATOR_ORDER_MS 3000

typedef struct cmd_operator cmd_operator;

typedef struct cmd_answer {
    bool answered, done;
    uint32_t code; /* mesh/fault.h */
    char detail[256];
    char leader[MESH_NODE_NAME_MAX + 1]; /* with FAULT_NOT_LEADER */
} cmd_answer;

/* Load dir/cluster.conf and open the links with dir/keys/operator.key. NULL: one line was printed. */
cmd_operator *cmd_operator_open(const char *dir);
void cmd_operator_close(cmd_operator **op_p);
const mesh_conf *cmd_operator_conf(const cmd_operator *op); /* borrowed */

/* Ask every node for its metrics. texts: by node, NULL: it did not answer in time; borrowed until the next look. */
const char *const *cmd_operator_look(cmd_operator *op);
/* Give a command to a node and wait for the answer. One to an edge goes by way of a router. */
cmd_answer cmd_operator_command(cmd_operator *op, mesh_peer to, Mesh__OperateOp command, const char *node);
/* Tell the leader of the shard that has a slot to give it to another. */
cmd_answer cmd_operator_move(cmd_operator *op, mesh_peer leader, mesh_slot slot, uint32_t shard);
void cmd_operator_sleep(cmd_operator *op, mesh_ms ms); /* and keep the links up */

/* Another exchange over the links. `message` gets everything that nodes send. `turn` is called after that, and at least
 * every few ms; the run ends when it returns false. */
typedef struct cmd_operator_task {
    void (*message)(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out);
    bool (*turn)(void *arg, mesh_time now, mesh_out *out);
    void *arg;
} cmd_operator_task;
void cmd_operator_run(cmd_operator *op, const cmd_operator_task *task);

#endif
