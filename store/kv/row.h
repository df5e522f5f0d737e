/* Decodes stored rows. The state machine reads most rows through its cache instead (store/apply/model/rows.h). */
#ifndef STORE_ROW_H
#define STORE_ROW_H

#include "mesh/wire/wire.h"
#include "store/kv/key.h"
#include "store/kv/kv.h"

/* Returns the message of type desc that `value` encodes, allocated from arena, or NULL if it does not parse. It
 * has no limit on elements, so use mesh_wire_unpack for the parts of a request. */
void *store_row_unpack(mesh_slice value, const ProtobufCMessageDescriptor *desc, mesh_arena *arena);
/* Like store_kv_get, but counts the work (store/kv/work.h). */
mesh_err store_row_get_bytes(store_kv *kv, const store_key *key, mesh_buf *buffer);
/* Reads a row from the database into `buffer` and decodes it. It does not see the writes of the current log entry.
 * row_p is the address of a pointer to a message of type desc, which is set to NULL on error. Errors: MESH_NOT_FOUND,
 * MESH_CORRUPT, MESH_IO. */
mesh_err store_row_get(store_kv *kv, const store_key *key, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                       mesh_buf *buffer, void *row_p);
/* Queues a row that is local to the replica, without waiting for the disk. Returns the ticket of the write. */
uint64_t store_row_put_local(store_kv *kv, const store_key *key, const void *message);

/* Every read of a row records its key, and a reader that has the key at hand reports a failure to decode it. */
void store_row_note_read(store_work *work, mesh_slice key);
void store_row_note_undecodable(store_work *work); /* concerns the last row that was read */
/* Call after MESH_CORRUPT from a kv that has not failed. Sets *key to the first row that was reported as undecodable
 * since the last call, or else to the last row that was read. */
void store_row_take_bad_key(store_kv *kv, store_key *key);

#endif
