/* Reads the original of a forwarded message. The router copies the original (router/handler/forward.h), and an edge may
 * first show it to the moderation webhook. Both must get the same result while the original is unchanged. */
#ifndef MESH_FORWARD_SOURCE_H
#define MESH_FORWARD_SOURCE_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/arena.h"

/* Returns the request that reads the original as the user who forwards it. It borrows the strings of `send`. */
Mesh__History mesh_forward_source_query(const Mesh__Send *send);
/* Returns true if the response is an error that leaves open whether the user can read the original. */
bool mesh_forward_source_has_failed(const Mesh__Msg *response);
/* Returns the original in the response, or NULL if it is gone or the user cannot read it. */
const Mesh__Entry *mesh_forward_source_find(const Mesh__Msg *response, uint64_t seq);
/* Returns the fault detail that says why the original cannot be forwarded, or NULL. The string is static. */
char *mesh_forward_source_obstacle(const Mesh__Entry *original);
/* Returns a number that changes with each edit of the original, and is never 0. */
uint64_t mesh_forward_source_version(const Mesh__Entry *original);
/* Makes `send` borrow the original's content, which is no part of a forward's dedupe hash. Annotations become
 * ordinary metadata. If they do not fit as such, they are omitted, and the remaining metadata is in arena. */
void mesh_forward_source_copy(mesh_arena *arena, const Mesh__Entry *original, Mesh__Send *send);
/* Makes `origin` borrow the original's author and time. If the original is a forward too, its own origin is kept. */
void mesh_forward_source_credit(const Mesh__Entry *original, Mesh__Forwarded *origin);

#endif
