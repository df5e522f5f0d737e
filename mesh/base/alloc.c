/* Allocation wrappers that abort the process when memory runs out. */
#include "mesh/base/alloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"

static void *check(void *p, size_t size)
{
    if (p == NULL) {
        /* mesh_log is avoided here because logging could allocate. */
        (void)fprintf(stderr, "parley: out of memory allocating %zu bytes\n", size);
        abort();
    }
    return p;
}

void *mesh_alloc(size_t size)
{
    return check(calloc(1, mesh_max(size, 1)), size);
}

void *mesh_realloc(void *old, size_t size)
{
    return check(realloc(old, mesh_max(size, 1)), size);
}

char *mesh_strdup(const char *s)
{
    return mesh_memdup(s, strlen(s) + 1);
}

void *mesh_memdup(const void *p, size_t n)
{
    void *copy = check(malloc(mesh_max(n, 1)), n);
    if (n > 0) {
        memcpy(copy, p, n);
    }
    return copy;
}
