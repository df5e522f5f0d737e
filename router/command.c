/* Executes operator commands, which bypass the router core. A command for this router gets an immediate response; a
 * command for an edge is relayed. */
#include "router/command.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/wire/fault.h"

typedef struct command {
    mesh_peer from, edge;
    /* Correlation IDs: `from_corr` of the operator's request, and `corr` of the request relayed to the edge. Both are 0
     * if this entry is unused. */
    uint64_t from_corr, corr;
} command;

struct router_command {
    const mesh_conf *conf;
    mesh_peer self;
    bool *up; /* indexed by peer: whether its link is up */
    uint64_t last_corr;
    command list[ROUTER_COMMANDS_MAX]; /* indexed by corr modulo the array size */
};

router_command *router_command_new(const mesh_conf *conf, mesh_peer self)
{
    router_command *commands = mesh_alloc(sizeof *commands);
    commands->conf = conf;
    commands->self = self;
    commands->up = mesh_alloc(mesh_conf_peers(conf) * sizeof *commands->up);
    return commands;
}

void router_command_destroy(router_command **commands_p)
{
    router_command *commands = *commands_p;
    if (commands != NULL) {
        free(commands->up);
        free(commands);
        *commands_p = NULL;
    }
}

void router_command_up(router_command *commands, mesh_peer peer)
{
    commands->up[peer] = true;
}

void router_command_down(router_command *commands, mesh_peer peer)
{
    commands->up[peer] = false;
}

static void reject(mesh_peer to, uint64_t corr, mesh_fault code, const char *detail, mesh_out *out)
{
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = (uint32_t)code;
    fault.detail = (char *)(uintptr_t)detail;
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = corr;
    mesh_out_put(out, to, &msg);
}

static void relay_to_edge(router_command *commands, mesh_peer from, mesh_peer edge, const Mesh__Msg *msg, mesh_out *out)
{
    uint64_t corr = ++commands->last_corr;
    commands->list[corr % ROUTER_COMMANDS_MAX] = (command){ from, edge, msg->corr, corr };
    Mesh__Stats stats = MESH__STATS__INIT;
    stats.facts = msg->operate->facts;
    MESH_MSG(ask, STATS, stats, &stats);
    MESH_MSG(order, OPERATE, operate, msg->operate);
    Mesh__Msg *onward = msg->operate->op == MESH__OPERATE_OP__OPERATE_STATS ? &ask : &order;
    onward->corr = corr;
    mesh_out_put(out, edge, onward);
}

bool router_command_handle(router_command *commands, mesh_peer from, const Mesh__Msg *msg, mesh_out *out)
{
    const Mesh__Operate *o = msg->operate;
    bool drain = o->op == MESH__OPERATE_OP__OPERATE_DRAIN;
    mesh_peer node = mesh_conf_find(commands->conf, o->node);
    if (!drain && o->op != MESH__OPERATE_OP__OPERATE_STATS && o->op != MESH__OPERATE_OP__OPERATE_RELOAD) {
        reject(from, msg->corr, FAULT_UNKNOWN_TYPE, "a router does not support this command", out);
    } else if (drain && node == commands->self) {
        Mesh__Done done = MESH__DONE__INIT;
        MESH_MSG(response, DONE, done, &done);
        response.corr = msg->corr;
        mesh_out_put(out, from, &response);
        return true;
    } else if (node == MESH_NO_PEER || mesh_conf_node(commands->conf, node)->role != MESH_EDGE) {
        reject(from, msg->corr, FAULT_NOT_FOUND, "this edge is not in the router's configuration", out);
    } else if (!commands->up[node]) {
        reject(from, msg->corr, FAULT_UNAVAILABLE, "the edge is not connected to this router", out);
    } else {
        relay_to_edge(commands, from, node, msg, out);
    }
    return false;
}

bool router_command_relay_response(router_command *commands, mesh_peer from, const Mesh__Msg *msg, mesh_out *out)
{
    command *o = &commands->list[msg->corr % ROUTER_COMMANDS_MAX];
    bool kind = msg->body_case == MESH__MSG__BODY_STATS_TEXT || msg->body_case == MESH__MSG__BODY_DONE ||
                msg->body_case == MESH__MSG__BODY_FAULT;
    if (!kind || msg->corr == 0 || o->corr != msg->corr || o->edge != from) {
        return false;
    }
    Mesh__Msg back = *msg;
    back.corr = o->from_corr;
    if (commands->up[o->from]) {
        mesh_out_put(out, o->from, &back);
    }
    *o = (command){ 0 };
    return true;
}
