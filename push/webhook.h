/* push/webhook.h: calls the app's backend for the stores: a POST for each HookJob, signed, to the URL that the config
 * has for the hook (docs/hooks.md). It keeps nothing: the store waits for the answer, and gives the job to another push
 * node if none comes.
 *
 * The guard for addresses is that of push/http/http.h: what is not public must stand in push.allow.
 *
 * Source: Standard Webhooks 1.0.0 (headers and signature). */
#ifndef PUSH_WEBHOOK_H
#define PUSH_WEBHOOK_H

#include "mesh/conf/conf.h"
#include "mesh/loop.h"
#include "mesh/msg/out.h"

#define PUSH_HOOKS_MAX 1000       /* calls under way; with more, a job is given back */
#define PUSH_HOOKS_CONNECTIONS 16 /* to one host */

typedef struct push_hooks push_hooks;

/* Borrowed until the end: conf, out. Errors: MESH_MALFORMED push.allow. */
MESH_MUST mesh_err push_hooks_new(mesh_loop *loop, const mesh_conf *conf, mesh_out *out, push_hooks **hooks_p);
void push_hooks_destroy(push_hooks **hooks_p);
void push_hooks_job(push_hooks *hooks, mesh_peer from, const Mesh__Msg *msg, mesh_time now);
void push_hooks_down(push_hooks *hooks, mesh_peer store); /* it waits for no answer any more */
bool push_hooks_quiet(const push_hooks *hooks);           /* nothing is under way */

#endif
