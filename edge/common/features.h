/* Protocol feature negotiation (`hello.features`). A client that lists no features gets the original protocol. Events
 * and fields that were added later are sent only to sessions that list the matching feature. */
#ifndef EDGE_FEATURES_H
#define EDGE_FEATURES_H

#include "client.pb-c.h"
#include "mesh/base/arena.h"

typedef enum edge_feature {                         /* bits of edge_session.features */
                            EDGE_FEATURE_STATE = 1, /* "state": StateChanges frames */
                            /* "edits": entries for edits, deletions, reactions, pins, roles and rules, and the
                             * related fields of messages. */
                            EDGE_FEATURE_EDITS = 2,
                            EDGE_FEATURE_REQUESTS = 4,  /* "requests": message requests from non-contacts */
                            EDGE_FEATURE_CHANNELS = 8,  /* "channels": channel updates and posts; implies "edits" */
                            EDGE_FEATURE_EVENTS = 16,   /* "events": custom events of chats open in the client */
                            EDGE_FEATURE_STREAMS = 32,  /* "streams": pieces of streamed messages; implies "edits" */
                            EDGE_FEATURE_PREVIEWS = 64, /* "previews": a metadata change is not a chat's `last` */
                            EDGE_FEATURE_BACKLOG = 128, /* "backlog": a larger window while catching up */
                            EDGE_FEATURE_DEFLATE = 256, /* "deflate": compressed messages and long polls */
                            EDGE_FEATURE_NAMED = 512, /* the client listed at least one feature, even an unknown one */
                            EDGE_FEATURE_THREADS = 1024, /* "threads": thread-only replies, notices; implies "edits" */
                            EDGE_FEATURES_ALL = 2047
} edge_feature;

unsigned edge_features_read(const Client__Hello *hello);
/* Lists the features of this cluster level in `welcome`. The list is allocated in `arena`. */
void edge_features_put(mesh_arena *arena, uint32_t level, Client__Welcome *welcome);

#endif
