/* Exponential backoff: a delay that doubles after each failure, up to a maximum. Callers add their own jitter. */
#ifndef MESH_BACKOFF_H
#define MESH_BACKOFF_H

#include "mesh/base/num.h"

/* Returns `first` doubled `doublings` times, but at most `max`. The result does not overflow, however large `doublings`
 * is. Delays must not be negative. */
static inline mesh_ms mesh_backoff(mesh_ms first, mesh_ms max, size_t doublings)
{
    size_t shift = mesh_min(doublings, 62);
    return first <= max >> shift ? first << shift : max;
}

/* For callers that keep the last delay instead of a count. Returns twice `previous`, but at least `first` and at most
 * `max`. Pass 0 as `previous` for the first delay. */
static inline mesh_ms mesh_backoff_next(mesh_ms first, mesh_ms max, mesh_ms previous)
{
    return mesh_earlier(mesh_later(2 * previous, first), max);
}

#endif
