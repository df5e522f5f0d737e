/* Connects the push core to the network: sends an HTTP request for each push_task and passes the response back. The
 * gateway holds all credentials; the core has none. */
#ifndef PUSH_GATEWAY_H
#define PUSH_GATEWAY_H

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/os/loop.h"
#include "push/core.h"

typedef struct push_gateway push_gateway;

/* Creates a gateway with its own push_core, and loads the configured credentials. If a platform's credentials are
 * unusable, logs an error and disables the platform. Delivery results are written to `out`. `conf` and `out` must
 * outlive the gateway. If the setting push.allow is invalid, logs an error and returns MESH_MALFORMED. */
mesh_err push_gateway_new(mesh_loop *loop, const mesh_conf *conf, mesh_out *out, push_gateway **gateway_p);
void push_gateway_destroy(push_gateway **gateway_p);
push_core *push_gateway_core(push_gateway *gateway);          /* the result is owned by the gateway */
void push_gateway_send(push_gateway *gateway, mesh_time now); /* sends all requests that the core has ready */

#endif
