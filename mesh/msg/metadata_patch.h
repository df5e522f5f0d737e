/* Metadata patches with expected values (docs/guides/chat-data.md).
 *
 * All texts are JSON objects without whitespace, as the edge writes them, or empty. Values are copied byte for byte, so
 * the result does not depend on a replica's JSON library. Danger: this code affects how log entries are applied. */
#ifndef MESH_METADATA_PATCH_H
#define MESH_METADATA_PATCH_H

#include "mesh/base/arena.h"
#include "mesh/wire/fault.h"

/* Applies `patch` to *metadata_p, and replaces it with the result in arena, which is "{}" if no key is left.
 * Errors: FAULT_CONFLICT if a key of `expected` has another value; FAULT_INVALID if the result exceeds `max` bytes. */
mesh_fault mesh_metadata_patch_apply(mesh_arena *arena, char **metadata_p, const char *patch, const char *expected,
                                     size_t max);
/* Lists the keys of the object `before` and those that `patch` sets, without those that it removes. They are sorted,
 * keep their quotes and escapes, and are in arena. Returns their number. */
size_t mesh_metadata_patch_keys(mesh_arena *arena, const char *before, const char *patch, char ***keys_p);
/* Returns the patch that removes `keys`, which have their quotes and escapes. It is in arena. */
char *mesh_metadata_patch_removal(mesh_arena *arena, char *const *keys, size_t n_keys);
/* Returns `metadata` without these keys, or "{}" if none is left. The result is in arena. */
char *mesh_metadata_patch_without(mesh_arena *arena, char *metadata, char *const *keys, size_t n_keys);
/* Returns the FAULT_DETAIL_* keyword for those two errors, and "" for any other. */
char *mesh_metadata_patch_detail(mesh_fault fault);

#endif
