/* Reads the time in a client_msg_id. Danger: the result affects how log entries are applied. To change which IDs have a
 * time, follow rule 6 in proto/README.md. Stored filters (store/kv/files/kv_table_filter.h) will still need today's
 * results.
 */
#ifndef STORE_ID_TIME_H
#define STORE_ID_TIME_H

#include <stdint.h>

/* Returns the Unix time in a ULID, or in a UUIDv7 with or without hyphens. Ignores case. Returns 0 for any other ID. */
uint64_t store_id_time_ms(const char *id);

#endif
