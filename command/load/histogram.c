#include "command/load/histogram.h"

#include <math.h>

#define STEPS 64u

static size_t bucket_of(uint64_t us)
{
    size_t shift = 0;
    while (us >> shift >= 2 * STEPS) {
        shift++;
    }
    size_t bucket = shift * STEPS + (size_t)(us >> shift);
    return bucket < LOAD_HISTOGRAM_BUCKETS ? bucket : LOAD_HISTOGRAM_BUCKETS - 1;
}

uint64_t load_histogram_top(size_t bucket)
{
    size_t shift = bucket < 2 * STEPS ? 0 : bucket / STEPS - 1;
    return ((uint64_t)(bucket - shift * STEPS + 1) << shift) - 1;
}

void load_histogram_add(load_histogram *h, uint64_t us, uint64_t times)
{
    h->buckets[bucket_of(us)] += times;
    h->count += times;
    h->max_us = us > h->max_us ? us : h->max_us;
}

void load_histogram_merge(load_histogram *into, const load_histogram *from)
{
    for (size_t i = 0; i < LOAD_HISTOGRAM_BUCKETS; i++) {
        into->buckets[i] += from->buckets[i];
    }
    into->count += from->count;
    into->max_us = from->max_us > into->max_us ? from->max_us : into->max_us;
}

uint64_t load_histogram_quantile(const load_histogram *h, double share)
{
    double rank = ceil(share * (double)h->count - 1e-6);
    uint64_t seen = 0;
    for (size_t i = 0; i + 1 < LOAD_HISTOGRAM_BUCKETS; i++) {
        seen += h->buckets[i];
        if (seen > 0 && (double)seen >= rank) {
            return load_histogram_top(i) < h->max_us ? load_histogram_top(i) : h->max_us;
        }
    }
    return h->max_us;
}
