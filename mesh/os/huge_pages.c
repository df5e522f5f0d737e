/* Requests huge pages for the heap that malloc grows with brk. */
#include "mesh/os/huge_pages.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#define SMALL_HEAP (16 * 1024 * 1024)
/* The heap grows in large steps, because only untouched memory gets huge pages at once. */
#define STEP (32 * 1024 * 1024)

void mesh_huge_pages_begin(mesh_huge_pages *heap)
{
    char *end = sbrk(0);
    *heap = (mesh_huge_pages){ .start = end - (uintptr_t)end % (uintptr_t)sysconf(_SC_PAGESIZE), .end = end };
}

static void enable(mesh_huge_pages *heap)
{
    heap->enabled = true;
    (void)mallopt(M_TOP_PAD, STEP);
    /* That call stops glibc from adapting its thresholds, so set them to the highest values that it would use. */
    (void)mallopt(M_MMAP_THRESHOLD, STEP);
    (void)mallopt(M_TRIM_THRESHOLD, 2 * STEP);
}

void mesh_huge_pages_extend(mesh_huge_pages *heap)
{
    if (heap->start == NULL || sbrk(0) == heap->end) {
        return;
    }
    heap->end = sbrk(0);
    if (heap->end - heap->start >= SMALL_HEAP) {
        if (!heap->enabled) {
            enable(heap);
        }
        /* The kernel converts the pages that are already in use in the background. */
        (void)madvise(heap->start, (size_t)(heap->end - heap->start), MADV_HUGEPAGE);
    }
}
