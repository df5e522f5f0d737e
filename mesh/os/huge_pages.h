/* Backs the main thread's heap with transparent huge pages.
 *
 * A store reads its caches at random addresses, and with small pages most of those reads also miss the TLB. glibc can
 * request huge pages itself, but only if an environment variable is set before the process starts.
 *
 * A small heap is left alone, because rounding it up to huge pages would waste too much of it.
 *
 * These functions affect the whole process. They have no effect if the kernel or the allocator lacks support. */
#ifndef MESH_HUGE_PAGES_H
#define MESH_HUGE_PAGES_H

#include <stdbool.h>

typedef struct mesh_huge_pages {
    char *start, *end; /* the heap at the last call; NULL before mesh_huge_pages_begin */
    bool enabled;
} mesh_huge_pages;

void mesh_huge_pages_begin(mesh_huge_pages *heap);
/* Requests huge pages for the memory by which the heap has grown. Call it often: it needs a system call only if the
 * heap's size has changed. Does nothing if `heap` is zeroed. */
void mesh_huge_pages_extend(mesh_huge_pages *heap);

#endif
