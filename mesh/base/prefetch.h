/* Loads memory into the CPU's cache ahead of its use, so that several cache misses overlap. */
#ifndef MESH_PREFETCH_H
#define MESH_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define MESH_CACHE_LINE 64u

/* Starts loading `size` bytes at p. This is only a hint, so the bytes need not be valid memory.
 *
 * gcc regards a function that only prefetches as having no effect, and removes its calls. The empty asm prevents that.
 */
static inline void mesh_prefetch(const void *p, size_t size)
{
    for (uintptr_t at = (uintptr_t)p / MESH_CACHE_LINE * MESH_CACHE_LINE; at < (uintptr_t)p + size;
         at += MESH_CACHE_LINE) {
#ifdef __GNUC__
        __builtin_prefetch((const void *)at);
        __asm__ volatile("");
#endif
    }
}

#endif
