/* push/gateway.h: between the core and the network: makes an HTTP request of each order, and brings the answer back.
 *
 * All keys are here; the core has none. */
#ifndef PUSH_GATEWAY_H
#define PUSH_GATEWAY_H

#include "mesh/conf/conf.h"
#include "mesh/loop.h"
#include "mesh/msg/out.h"
#include "push/core.h"

typedef struct push_gateway push_gateway;

/* Make the core as conf says, and read the keys that it names; a platform whose key cannot be used is logged and left
 * out. The core's fates go to out. Borrowed until the end: conf, out.
 * Errors: MESH_MALFORMED push.allow (logged). */
MESH_MUST mesh_err push_gateway_new(mesh_loop *loop, const mesh_conf *conf, mesh_out *out, push_gateway **gateway_p);
void push_gateway_destroy(push_gateway **gateway_p);
push_core *push_gateway_core(push_gateway *gateway);          /* borrowed */
void push_gateway_send(push_gateway *gateway, mesh_time now); /* all that the core lets go */

#endif
