/* router/command.h: an operator's commands at a router. Operators cannot connect to edges, because edges accept no node
 * links. So a command for an edge goes over the link that the edge has opened to a router, and its answer comes back
 * the same way. */
#ifndef ROUTER_COMMAND_H
#define ROUTER_COMMAND_H

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"

#define ROUTER_COMMANDS_MAX 256 /* without an answer from their edge; one more: the oldest gets none */

typedef struct router_command router_command;

router_command *router_command_new(const mesh_conf *conf, mesh_peer self); /* conf is borrowed */
void router_command_destroy(router_command **commands_p);
void router_command_up(router_command *commands, mesh_peer peer);
void router_command_down(router_command *commands, mesh_peer peer);

/* An Operate from an operator: passed on to an edge, or answered at once. True: this router itself is to drain. */
bool router_command_take(router_command *commands, mesh_peer from, const Mesh__Msg *msg, mesh_out *out);
/* A message from an edge. True: it was the answer to a command, and was sent to the operator. */
bool router_command_answer(router_command *commands, mesh_peer from, const Mesh__Msg *msg, mesh_out *out);

#endif
