/* Minimum and maximum of sizes and of times, and moving averages. */
#ifndef MESH_NUM_H
#define MESH_NUM_H

#include <stddef.h>

#include "mesh/base/clock.h"

static inline size_t mesh_min(size_t a, size_t b)
{
    return a < b ? a : b;
}

static inline size_t mesh_max(size_t a, size_t b)
{
    return a > b ? a : b;
}

/* Returns the earlier of two times. MESH_NEVER is later than every other time. */
static inline mesh_ms mesh_earlier(mesh_ms a, mesh_ms b)
{
    return a < b ? a : b;
}

static inline mesh_ms mesh_later(mesh_ms a, mesh_ms b)
{
    return a > b ? a : b;
}

/* Returns an exponential moving average of about `n` samples, after adding one. */
static inline uint64_t mesh_average(uint64_t average, uint64_t sample, uint64_t n)
{
    return (average * (n - 1) + sample) / n;
}

#endif
