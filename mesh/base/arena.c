/* Arena (bump) allocator for memory that is needed while one event is handled, and is then released all at once by a
 * reset. Memory comes from a few large blocks. Under AddressSanitizer, unallocated memory is poisoned. */
#include "mesh/base/arena.h"

#include <assert.h>
#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

#define BLOCK_SIZE (64u * 1024)
#define KEEP_MAX (4u * 1024 * 1024) /* bytes that a reset keeps for reuse; further blocks are freed */
#define ALIGN 16u

typedef struct block {
    struct block *next;
    size_t size;
    size_t used;
    _Alignas(ALIGN) uint8_t data[];
} block;

struct mesh_arena {
    block *first;
    block *current; /* the block being allocated from; all later blocks are empty */
};

static block *block_new(size_t size)
{
    block *b = mesh_realloc(NULL, sizeof *b + size);
    *b = (block){ .size = size };
    ASAN_POISON_MEMORY_REGION(b->data, size);
    return b;
}

static void block_free(block *b)
{
    ASAN_UNPOISON_MEMORY_REGION(b->data, b->size);
    free(b);
}

mesh_arena *mesh_arena_new(void)
{
    mesh_arena *arena = mesh_alloc(sizeof *arena);
    arena->first = block_new(BLOCK_SIZE);
    arena->current = arena->first;
    return arena;
}

void mesh_arena_destroy(mesh_arena **arena_p)
{
    mesh_arena *arena = *arena_p;
    if (arena == NULL) {
        return;
    }
    block *next;
    for (block *b = arena->first; b != NULL; b = next) {
        next = b->next;
        block_free(b);
    }
    free(arena);
    *arena_p = NULL;
}

void mesh_arena_reset(mesh_arena *arena)
{
    size_t kept = 0;
    block **link = &arena->first;
    /* The blocks after `current` have not been used since the last reset, so the loop stops at the first of them. */
    const block *unused = arena->current->next;
    while (*link != unused) {
        block *b = *link;
        kept += b->size;
        if (kept > KEEP_MAX) {
            *link = b->next;
            block_free(b);
            continue;
        }
        ASAN_POISON_MEMORY_REGION(b->data, b->used); /* the unused rest of the block is already poisoned */
        b->used = 0;
        link = &b->next;
    }
    arena->current = arena->first;
}

/* Switches to a block with at least `size` free bytes: the next empty block that is large enough, or a new one. */
static void switch_block(mesh_arena *arena, size_t size)
{
    block *b = arena->current;
    while (b->next != NULL) {
        b = b->next;
        if (b->size >= size) {
            arena->current = b;
            return;
        }
    }
    block *added = block_new(mesh_max(size, BLOCK_SIZE));
    b->next = added;
    arena->current = added;
}

void *mesh_arena_alloc_uninit(mesh_arena *arena, size_t size)
{
    assert(size <= SIZE_MAX / 2);
    size_t rounded = (size + ALIGN - 1) & ~(size_t)(ALIGN - 1);
    block *b = arena->current;
    if (b->size - b->used < rounded) {
        switch_block(arena, rounded);
        b = arena->current;
    }
    void *p = b->data + b->used;
    b->used += rounded;
    ASAN_UNPOISON_MEMORY_REGION(p, size);
    return p;
}

void *mesh_arena_alloc(mesh_arena *arena, size_t size)
{
    return memset(mesh_arena_alloc_uninit(arena, size), 0, size);
}

char *mesh_arena_strdup(mesh_arena *arena, const char *s)
{
    size_t size = strlen(s) + 1;
    return memcpy(mesh_arena_alloc_uninit(arena, size), s, size);
}
