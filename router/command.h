/* Operator commands (drain, stats) at a router.
 *
 * Edges accept no incoming node links, so an operator cannot connect to an edge. The operator sends the command to a
 * router instead, which relays the command and its response over the link that the edge opened to the router. */
#ifndef ROUTER_COMMAND_H
#define ROUTER_COMMAND_H

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"

#define ROUTER_COMMANDS_MAX 256 /* maximum commands pending at edges; beyond it, the oldest is dropped */

typedef struct router_command router_command;

router_command *router_command_new(const mesh_conf *conf, mesh_peer self); /* conf is borrowed */
void router_command_destroy(router_command **commands_p);
void router_command_up(router_command *commands, mesh_peer peer);
void router_command_down(router_command *commands, mesh_peer peer);

/* Handles an operator's command (an Operate message): relays it to an edge or responds at once. Returns true if this
 * router must drain. */
bool router_command_handle(router_command *commands, mesh_peer from, const Mesh__Msg *msg, mesh_out *out);
/* Inspects a message from an edge. Returns true if it was the response to a command and has been relayed to the
 * operator. */
bool router_command_relay_response(router_command *commands, mesh_peer from, const Mesh__Msg *msg, mesh_out *out);

#endif
