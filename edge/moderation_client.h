/* edge/moderation_client.h: asks the app's backend about messages that edge/handler/moderation.h holds: a signed POST
 * for each, as push nodes make them for other hooks, with the same guard for addresses (push.allow). */
#ifndef EDGE_MODERATION_CLIENT_H
#define EDGE_MODERATION_CLIENT_H

#include "edge/core/core.h"
#include "mesh/loop.h"

#define EDGE_BEFORE_CONNECTIONS 64           /* to the backend */
#define EDGE_BEFORE_ANSWER_MAX (1280 * 1024) /* bytes: a text of MESH_TEXT_MAX code points, as JSON may write it */

typedef struct edge_moderation_client edge_moderation_client;

/* NULL: the config has no such hook. Borrowed until the end: conf, core, out. */
edge_moderation_client *edge_moderation_client_new(mesh_loop *loop, const mesh_conf *conf, edge_core *core,
                                                   mesh_out *out);
void edge_moderation_client_destroy(edge_moderation_client **call_p); /* before the core */
void edge_moderation_client_turn(edge_moderation_client *call,
                                 mesh_time now); /* ask what the core has; call may be NULL */

#endif
