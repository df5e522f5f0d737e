/* Generates ULIDs (https://github.com/ulid/spec), the form of a generated client_msg_id: 48 bits of Unix time in
 * milliseconds and 80 random bits, in Crockford's base32. A store needs no deduplication hash for a cold message whose
 * ID contains the time at which it was stored. */
#ifndef MESH_ULID_H
#define MESH_ULID_H

#include <stdint.h>

#define MESH_ULID_SIZE 27 /* 26 characters and a NUL */

/* Takes the random bits from the system's secure generator. */
void mesh_ulid_new(uint64_t wall_ms, char out[MESH_ULID_SIZE]);
/* For code that must be deterministic. Uses the low 48 bits of wall_ms, and the low 40 bits of `high` and `low`. */
void mesh_ulid_format(uint64_t wall_ms, uint64_t high, uint64_t low, char out[MESH_ULID_SIZE]);

#endif
