/* The contents of a snapshot and of its chunks (store/replica/transfer.h).
 *
 * A snapshot starts with the row that holds the index of the last applied log entry (key 0x00 'A'). All tables
 * follow. Other rows whose key starts with 0x00 are local to a replica and are not sent. Each chunk has a checksum.
 * The last chunk also has a digest that chains all checksums, which detects chunks that are missing, duplicated or
 * from another session.
 *
 * The first chunk for a replica also has the two local rows with the sender's findings (store/integrity/findings.h). */
#ifndef STORE_TRANSFER_FORMAT_H
#define STORE_TRANSFER_FORMAT_H

#include "mesh/wire/wire.h"

#define STORE_TRANSFER_CHUNK (256u * 1024) /* row bytes per chunk; a larger row is sent alone */
/* Hard limit on the total size of a chunk's rows. A chunk exceeds STORE_TRANSFER_CHUNK only if it holds a single large
 * row. Even the largest row, a chat entry, fits this limit, because it arrived in a request of at most STORE_MSG_MAX
 * bytes. A chunk of this size still fits in MESH_MSG_MAX. The exception is an outbox row with an extreme number of
 * notices, which fails transfers until it is delivered. */
#define STORE_TRANSFER_ROWS_MAX (1010u * 1024)
#define STORE_TRANSFER_WINDOW 16 /* the most chunks in flight in one session */
#define STORE_TRANSFER_SUM 32    /* size of a checksum and of the digest (BLAKE2b) */

/* Computes the checksum of a chunk, covering session, chunk, index, last and rows. */
void store_transfer_sum(const Mesh__StateChunk *chunk, uint8_t sum[STORE_TRANSFER_SUM]);
/* Folds a chunk's checksum into the digest, which starts as all zeros. */
void store_transfer_chain(uint8_t digest[STORE_TRANSFER_SUM], const uint8_t sum[STORE_TRANSFER_SUM]);
/* Returns true if the row with this key belongs in a snapshot. That applies to all table rows and to the row with
 * the applied index. Other rows whose key starts with 0x00 are local to a replica. */
bool store_transfer_includes(mesh_slice key);
/* Decodes the applied index from the value of the row that stores it (\0A). Errors: MESH_MALFORMED. */
mesh_err store_transfer_applied(mesh_slice value, uint64_t *index_p);

#endif
