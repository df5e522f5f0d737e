/* The row with which a shard remembers that it has been archived. An archiver that finds an empty location starts a new
 * archive only if no shard has this row, because the location may be a bare mount point (command/archive/attempt.c).
 *
 * Nothing deletes the row. A restored or salvaged shard keeps it, because its archive still exists. So does a shard
 * whose config has no archive, because the settings may be in the archiver's environment alone.
 *
 * A restore also uses the row to permit an automatic adoption (command/archive/adopt.h). The archiver may run on any
 * host, and only the stores' data is certain to be in its reach. */
#ifndef STORE_ARCHIVE_MARK_H
#define STORE_ARCHIVE_MARK_H

#include "store/apply/model/fsm_state.h"

store_fsm_handler store_archive_mark_apply;

bool store_archive_mark_exists(store_kv *kv);                             /* a row that cannot be read counts */
uint64_t store_archive_mark_fingerprint(store_kv *kv, mesh_arena *arena); /* 0 without a readable row */

#endif
