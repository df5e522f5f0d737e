/* HTTP client for the moderation webhook.
 *
 * Sends a signed POST request to the application backend for each message that edge/handler/moderation.h is holding.
 * Requests use the same signature and the same address filter (push.allow) as other webhooks. */
#ifndef EDGE_MODERATION_CLIENT_H
#define EDGE_MODERATION_CLIENT_H

#include "edge/core/core.h"
#include "edge/handler/moderation.h"
#include "mesh/os/loop.h"

#define EDGE_MODERATION_CLIENT_RESPONSE_MAX (1280 * 1024) /* maximum response size; fits the longest text in JSON */

typedef struct edge_moderation_client edge_moderation_client;

/* Returns NULL if no moderation webhook is configured. conf, core and out must outlive the client. */
edge_moderation_client *edge_moderation_client_new(mesh_loop *loop, const mesh_conf *conf, edge_core *core,
                                                   mesh_out *out);
void edge_moderation_client_destroy(edge_moderation_client **client_p); /* Call this before destroying the core. */
void edge_moderation_client_turn(edge_moderation_client *client,
                                 mesh_time now); /* sends queued requests; client may be NULL */

#endif
