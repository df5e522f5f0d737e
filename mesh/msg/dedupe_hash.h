/* mesh/msg/dedupe_hash.h: is a request the same as before? A client that got no answer sends the same client_msg_id
 * again, and the store compares hashes of what the two say.
 *
 * A message that a hook has changed (edge/handler/moderation.h) is stored with the hash of what the client had sent. So
 * a repeated request finds it, whatever the hook makes of the text this time. */
#ifndef MESH_DEDUPE_HASH_H
#define MESH_DEDUPE_HASH_H

#include "mesh/buf.h"
#include "mesh/id.h"
#include "mesh/wire.h"

/* Of a message or a change. The user may have another name by then, the client may name the chat instead of the peer,
 * the text of a forwarded message may have changed, and edges may have other settings. */
uint64_t mesh_dedupe_hash(const mesh_hash_key *key, const Mesh__Msg *msg, mesh_buf *scratch);
/* Of any request that is the same only if all its fields are. */
uint64_t mesh_dedupe_hash_all(const mesh_hash_key *key, Mesh__Msg__BodyCase kind, const void *request,
                              mesh_buf *scratch);

#endif
