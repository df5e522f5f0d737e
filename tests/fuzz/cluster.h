/* An edge, a router and a store in one thread, on a virtual clock and an in-memory disk. A fuzzer cannot guess the
 * responses that the edge waits for, so the real cores produce them. This module also replaces mesh_clock_now.
 *
 * Each input gets a new cluster, in which ann owns the group "g" and the channel "c", with the members bob and cyd. In
 * the group, her message 2 is a text and her message 3 is an open stream. Every password is "password". Moderation
 * refuses a request that contains "refuse", and changes one that contains "change". The only plan is "pro". A user
 * with four chats has unread totals and an index of pending chats. */
#ifndef TESTS_FUZZ_CLUSTER_H
#define TESTS_FUZZ_CLUSTER_H

#include "edge/core/api_request.h"
#include "edge/core/core.h"

typedef struct fuzz_cluster {
    edge_core *edge;
    mesh_out *out; /* the edge's messages */
    mesh_peer router;
    mesh_time now;
    /* If set, may change each message to the edge. A message that no longer decodes is dropped. */
    void (*intercept)(Mesh__Msg *msg, mesh_arena *arena);
} fuzz_cluster;

fuzz_cluster *fuzz_cluster_start(void); /* only one cluster runs at a time */
void fuzz_cluster_stop(void);
/* Returns the credential with this name, or NULL. The fuzzer cannot guess a signature or a key.
 *   - "" is ann's token, and "guest" and "reader" are her tokens with the right parley-guest or read_only.
 *   - "agent" is her delegated token, and "limited" is one for the chat "g" only.
 *   - "key" is an API key with all permissions, and "family" is the same for the tenants org-*. */
char *fuzz_cluster_credential(mesh_slice name);
/* Advances the clock, and runs the nodes until they have no more messages for each other. */
void fuzz_cluster_run(mesh_ms passed);
/* Runs an HTTP request and sets call.caller. Returns the status, or 0 if there is no response yet. */
unsigned fuzz_cluster_call(edge_api_request call);
/* Like fuzz_cluster_call, for a POST with the API key. `line` is the request's name, a space and the body. */
unsigned fuzz_cluster_post(mesh_slice line);

#endif
