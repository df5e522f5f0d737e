/* Webhook delivery: sends each HookJob from a store as a signed POST request to the configured URL
 * (docs/guides/webhooks.md).
 *
 * The push node persists nothing and leaves retries to the store. The store waits for the result, and submits the job
 * to another push node if none arrives.
 *
 * The jobs of all shards share a webhook's connections. While several tenants use them over HTTP/1.1, the requests wait
 * in a fair queue (mesh/fairness/fair_queue.h), because the HTTP client would start them in their order of arrival.
 *
 * The address filter of mesh/http/http.h applies: non-public addresses must be listed in push.allow. Headers and
 * signatures follow Standard Webhooks 1.0.0. */
#ifndef PUSH_WEBHOOK_H
#define PUSH_WEBHOOK_H

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/os/loop.h"

#define PUSH_HOOKS_MAX 1000 /* maximum requests in flight per webhook; further jobs are rejected as busy */

typedef struct push_webhooks push_webhooks;

/* Creates the webhook sender. conf and out must outlive it. Returns MESH_MALFORMED if push.allow is invalid. */
mesh_err push_webhook_new(mesh_loop *loop, const mesh_conf *conf, mesh_out *out, push_webhooks **hooks_p);
void push_webhook_destroy(push_webhooks **hooks_p);
void push_webhook_job(push_webhooks *hooks, mesh_peer from, const Mesh__Msg *msg, mesh_time now);
void push_webhook_turn(push_webhooks *hooks, mesh_ms now); /* starts queued requests; call it in each loop iteration */
void push_webhook_down(push_webhooks *hooks, mesh_peer store); /* discards the results for a disconnected store */
bool push_webhook_is_idle(const push_webhooks *hooks);         /* true if no request is in flight */

#endif
