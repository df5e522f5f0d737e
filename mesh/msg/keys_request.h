/* Classifies and validates the `keys.*` requests. Edges and stores share these checks. */
#ifndef MESH_KEYS_REQUEST_H
#define MESH_KEYS_REQUEST_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/arena.h"

/* Danger: these limits affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define MESH_KEYS_VALUE_BYTES 8192
#define MESH_KEYS_PREKEY_BYTES 1024 /* a one-time or fallback key; MESH_KEYS_CLAIMS of them must fit in one message */
#define MESH_KEYS_SESSION_BYTES 64
#define MESH_KEYS_SEND_BYTES (256u * 1024)    /* all bodies of a `keys.send` */
#define MESH_KEYS_REQUEST_BYTES (400u * 1024) /* a whole request, encoded as protobuf */
#define MESH_KEYS_DEVICES 10                  /* per user, in addition to the dehydrated device */
#define MESH_KEYS_USERS 200
#define MESH_KEYS_CLAIMS 250
#define MESH_KEYS_MESSAGES 1000
#define MESH_KEYS_ENTRIES 1000 /* backup keys that one request lists or removes */
#define MESH_KEYS_BATCH 100    /* one-time keys or backup keys in a request, and messages in a mailbox page */

#define MESH_KEYS_ALL_DEVICES "*"

/* Decodes the request that `keys` carries into the arena. Returns NULL if it is malformed. */
Mesh__KeysRequest *mesh_keys_request_unpack(const Mesh__Keys *keys, mesh_arena *arena);
/* Returns NULL for a valid `keys.*` request, and otherwise an error message, allocated from arena. */
const char *mesh_keys_request_check(const Mesh__KeysRequest *request, mesh_arena *arena);
/* Returns the request's `chat`, or NULL if it has none. */
const char *mesh_keys_request_chat(const Mesh__KeysRequest *request);
/* Returns true if the request goes through the Raft log. */
bool mesh_keys_request_is_write(const Mesh__KeysRequest *request);

#endif
