/* Cuts a view of the database into the chunks of a snapshot (store/replica/transfer.h). Another thread reads them ahead
 * and computes their checksums, so the event loop never waits for the disk. The reader holds up to
 * STORE_TRANSFER_WINDOW consecutive chunks. Chunks are numbered from 1. */
#ifndef STORE_CHUNK_READER_H
#define STORE_CHUNK_READER_H

#include "mesh/wire/wire.h"
#include "store/kv/kv.h"

typedef struct store_chunk_reader store_chunk_reader;

/* kv is borrowed. `session` goes into every chunk. `wanted` is the lowest acceptable applied index. */
store_chunk_reader *store_chunk_reader_new(store_kv *kv, uint64_t session, uint64_t wanted);
void store_chunk_reader_destroy(store_chunk_reader **reader_p); /* blocks while the reader is busy */
bool store_chunk_reader_is_busy(store_chunk_reader *reader);

/* Drops the chunks before `first`, and continues to read. Call it again whenever store_kv_fd has become readable.
 * Errors, all final: MESH_NOT_FOUND if the rows are older than wanted; MESH_CORRUPT if a table file is damaged;
 * MESH_MALFORMED if the applied index cannot be decoded; MESH_TOO_BIG for a row that fits no chunk; MESH_IO. */
mesh_err store_chunk_reader_turn(store_chunk_reader *reader, uint64_t first);
/* Returns a chunk that has not been dropped, or NULL if it has not been read. It is borrowed until it is dropped. */
const Mesh__StateChunk *store_chunk_reader_get(const store_chunk_reader *reader, uint64_t number);

#endif
