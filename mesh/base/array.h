/* Growable arrays that are kept as a pointer, a count and a capacity. */
#ifndef MESH_ARRAY_H
#define MESH_ARRAY_H

#include "mesh/base/alloc.h"

/* Makes room for one more element in the array `items`, which has `n` elements and capacity `cap`. If the array is
 * full, `cap` doubles, or becomes `first_cap` if it was 0. Growing may move the array, and does not zero the new
 * elements. The macro assigns to `items` and `cap`, and evaluates them more than once. The caller frees `items` with
 * free(). */
#define MESH_ARRAY_GROW(items, n, cap, first_cap)                                                                      \
    do {                                                                                                               \
        if ((n) == (cap)) {                                                                                            \
            (cap) = (cap) == 0 ? (first_cap) : 2 * (cap);                                                              \
            (items) = mesh_realloc((items), (cap) * sizeof *(items));                                                  \
        }                                                                                                              \
    } while (0)

#endif
