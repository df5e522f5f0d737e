/* Content hashes for idempotent requests. A client that gets no response retries with the same client_msg_id, and the
 * store compares the hashes of the two requests.
 *
 * A message changed by the moderation webhook (edge/handler/moderation.h) is stored with the hash of the client's
 * original request. A retry therefore matches even if the webhook changes the text differently. */
#ifndef MESH_DEDUPE_HASH_H
#define MESH_DEDUPE_HASH_H

#include "mesh/base/buf.h"
#include "mesh/base/id.h"
#include "mesh/wire/wire.h"

/* Hashes a send or change request. Ignores the fields that may differ in a retry:
 * - the user's display name
 * - `peer`, because a retry may identify the same direct chat by its chat ID
 * - the content of a forwarded message
 * - the ciphertext and epoch of an encrypted message
 * - values that the edge adds from its settings */
uint64_t mesh_dedupe_hash(const mesh_hash_key *key, const Mesh__Msg *msg, mesh_buf *scratch);
/* Hashes all fields of a request. */
uint64_t mesh_dedupe_hash_all(const mesh_hash_key *key, Mesh__Msg__BodyCase kind, const void *request,
                              mesh_buf *scratch);

#endif
