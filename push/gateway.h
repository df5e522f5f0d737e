/* Connects the push core to the network: sends an HTTP request for each push_task and passes the response back. The
 * gateway holds all credentials; the core has none. */
#ifndef PUSH_GATEWAY_H
#define PUSH_GATEWAY_H

#include "mesh/conf/conf.h"
#include "mesh/loop.h"
#include "mesh/msg/out.h"
#include "push/core.h"

typedef struct push_gateway push_gateway;

/* Creates the core and loads the configured credentials. A platform with unusable credentials is logged and disabled.
 * Delivery results are written to `out`. conf and out must outlive the gateway. Returns MESH_MALFORMED, and logs it, if
 * push.allow is invalid. */
MESH_MUST mesh_err push_gateway_new(mesh_loop *loop, const mesh_conf *conf, mesh_out *out, push_gateway **gateway_p);
void push_gateway_destroy(push_gateway **gateway_p);
push_core *push_gateway_core(push_gateway *gateway);          /* the result is owned by the gateway */
void push_gateway_send(push_gateway *gateway, mesh_time now); /* sends all requests that the core has ready */

#endif
