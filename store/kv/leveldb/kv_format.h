/* Converts a database's table files from format 1 to format 2 (docs/internals/table-files.md). No row changes, so each
 * replica converts its files independently. The simulator has no equivalent. */
#ifndef STORE_KV_FORMAT_H
#define STORE_KV_FORMAT_H

#include "mesh/base/clock.h"
#include "store/kv/kv.h"

/* Call about once per second. The database writes format 2 from then on, and each call may start one background step of
 * the rewrite of older files. A step is postponed if it could need more than spare_bytes of disk space, and while a
 * view exists. */
void store_kv_format_tick(store_kv *kv, uint64_t spare_bytes, mesh_ms now);
/* Returns the size of the table files that the rewrite has not reached. */
uint64_t store_kv_format_old_bytes(store_kv *kv);

#endif
