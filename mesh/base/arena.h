/* Arena allocator: memory that is released all at once. It holds everything that is decoded or built while one event
 * is handled. */
#ifndef MESH_ARENA_H
#define MESH_ARENA_H

#include <stddef.h>

typedef struct mesh_arena mesh_arena;

mesh_arena *mesh_arena_new(void);
void mesh_arena_destroy(mesh_arena **arena_p);
void mesh_arena_reset(mesh_arena *arena);                      /* invalidates all allocations */
void *mesh_arena_alloc(mesh_arena *arena, size_t size);        /* zeroed, 16-byte aligned; valid until the reset */
void *mesh_arena_alloc_uninit(mesh_arena *arena, size_t size); /* like mesh_arena_alloc, but not zeroed */
char *mesh_arena_strdup(mesh_arena *arena, const char *s);

#endif
