/* Sends one request at a time to the leader of the shard that owns a user or chat. After a failover or a slot move, the
 * request is retried at the new owner. */
#include <inttypes.h>

#include "command/node/args.h"
#include "command/node/upgrade.h"
#include "command/operator/user.h"
#include "mesh/msg/level.h"
#include "mesh/os/loop.h"
#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"

#define TIMEOUT_MS 5000
#define RETRY_MS 300
#define COLD_RETRY_MS 5 /* while the leader fetches a block from cold storage */

typedef struct shard_request {
    mesh_peer to;
    Mesh__Msg *msg;
    cmd_user_callback *take;
    void *arg;
    mesh_ms until; /* response deadline; 0 until the request is sent */
    bool answered;
    mesh_fault fault;
} shard_request;

/* Returns true if a retry, at any node, would have the same result. */
static bool is_final(mesh_fault fault)
{
    return fault == FAULT_NONE || fault == FAULT_NOT_FOUND || fault == FAULT_DENIED || fault == FAULT_MALFORMED ||
           fault == FAULT_INVALID || fault == FAULT_UNSUPPORTED || fault == FAULT_NO_SUCH_USER;
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    shard_request *q = arg;
    (void)now;
    (void)out;
    if (from != q->to || q->answered || msg->corr != q->msg->corr) {
        return;
    }
    q->answered = true;
    q->fault = msg->body_case == MESH__MSG__BODY_FAULT ? (mesh_fault)msg->fault->code : FAULT_NONE;
    if (is_final(q->fault)) {
        q->take(q->arg, msg);
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    shard_request *q = arg;
    if (q->until == 0) {
        q->until = now.mono + TIMEOUT_MS;
        mesh_out_put(out, q->to, q->msg);
    }
    return !q->answered && now.mono < q->until;
}

static mesh_peer leader_of(const cmd_user *u, const char *id)
{
    const cmd_view *view = u->cluster.view;
    uint32_t shard = id[0] == '\0' ? 0 : cmd_view_shard_of(view, mesh_id_slot(mesh_conf_hash_key(u->cluster.conf), id));
    return shard != CMD_VIEW_NO_SHARD ? cmd_view_shard(view, shard)->leader : MESH_NO_PEER;
}

bool cmd_user_has_leader(const cmd_user *u, const char *id)
{
    return leader_of(u, id) != MESH_NO_PEER;
}

/* Returns false after printing an error if the cluster's level is too low for msg. */
static bool check_level(const cmd_user *u, const Mesh__Msg *msg)
{
    if (cmd_cluster_is_below_minimum(&u->cluster)) {
        cmd_args_fail(CMD_UPGRADE_UNFINISHED);
        return false;
    }
    const mesh_level_rule *rule = mesh_level_unmet(msg, (uint32_t)cmd_view_level(u->cluster.view));
    if (rule != NULL) {
        cmd_args_fail(MESH_LEVEL_ERROR, rule->feature);
    }
    return rule == NULL;
}

mesh_fault cmd_user_request(cmd_user *u, Mesh__Msg *msg, cmd_user_callback *take, void *arg)
{
    mesh_ms end = mesh_clock_now().mono + u->timeout_ms;
    while (mesh_clock_now().mono < end && !mesh_loop_stopping()) {
        shard_request q = { .to = leader_of(u, msg->key), .msg = msg, .take = take, .arg = arg };
        const cmd_operator_task task = { on_message, turn, &q };
        msg->corr = ++u->corr;
        if (q.to != MESH_NO_PEER) {
            if (!check_level(u, msg)) {
                return FAULT_UNSUPPORTED;
            }
            cmd_operator_run(u->cluster.op, &task);
        }
        if (q.answered && is_final(q.fault)) {
            return q.fault;
        }
        cmd_operator_sleep(u->cluster.op, q.fault == FAULT_COLD ? COLD_RETRY_MS : RETRY_MS);
        if (q.fault != FAULT_COLD) {
            cmd_cluster_poll(&u->cluster);
        }
    }
    if (!mesh_loop_stopping() && msg->key[0] == '\0') {
        cmd_args_fail("shard 0 does not respond; try again");
    } else if (!mesh_loop_stopping()) {
        cmd_args_fail("the shard of %s does not respond, or cannot read cold storage; try again", msg->key);
    }
    return FAULT_UNAVAILABLE;
}
