/* Latency histograms of fixed size. Each power of two has 64 buckets, so a percentile is at most 1.6% too high.
 * Histograms from different processes merge without further error. */
#ifndef CMD_LOAD_HISTOGRAM_H
#define CMD_LOAD_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

#define LOAD_HISTOGRAM_BUCKETS 2048 /* the last bucket ends at 38 hours, and also counts all larger values */

typedef struct load_histogram { /* zero-initialize */
    uint64_t count, max_us;
    uint64_t buckets[LOAD_HISTOGRAM_BUCKETS];
} load_histogram;

void load_histogram_add(load_histogram *h, uint64_t us, uint64_t times);
void load_histogram_merge(load_histogram *into, const load_histogram *from);
/* Returns the latency that the given share (0 to 1) of the samples does not exceed, or 0 if there are no samples. */
uint64_t load_histogram_quantile(const load_histogram *h, double share);
uint64_t load_histogram_top(size_t bucket); /* the largest value in the bucket */

#endif
