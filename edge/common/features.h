/* edge/common/features.h: what a client has said that it knows (`hello.features`). A client that names nothing gets
 * what the first clients got: whatever came later is sent only to sessions with its feature. */
#ifndef EDGE_FEATURES_H
#define EDGE_FEATURES_H

#include "client.pb-c.h"

typedef enum edge_feature {                         /* bits of edge_session.features */
                            EDGE_FEATURE_STATE = 1, /* "state": StateChanges frames */
                            EDGE_FEATURE_EDITS = 2, /* "edits": entry kinds from EDITED on, and the fields of messages
                                                       that came with them */
                            EDGE_FEATURE_REQUESTS = 4, /* "requests": chats that a stranger began */
                            EDGE_FEATURE_NAMED = 128,  /* the client named something, known here or not */
                            EDGE_FEATURES_ALL = 135
} edge_feature;

unsigned edge_features_read(const Client__Hello *hello);
/* Name to the client what this server knows, if the client named anything. */
void edge_features_put(unsigned features, Client__Welcome *welcome);

#endif
