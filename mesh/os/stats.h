/* Metrics of one node, printed in Prometheus text format. Each mesh_stats object belongs to one thread. The parameter
 * `i` selects a metric by its index in `infos`; the owner defines an enum for these indexes. */
#ifndef MESH_STATS_H
#define MESH_STATS_H

#include <stdint.h>

#include "mesh/base/buf.h"

/* Prometheus metric types. A histogram is declared as several mesh_stat_info rows: NAME_bucket rows with the label
 * le="...", then NAME_sum and NAME_count. A MESH_GAUGE_US is set in microseconds, and printed in seconds. So is a
 * MESH_HISTOGRAM_US, which is for the NAME_sum row. */
typedef enum mesh_stat_type {
    MESH_COUNTER,
    MESH_GAUGE,
    MESH_HISTOGRAM,
    MESH_GAUGE_US,
    MESH_HISTOGRAM_US
} mesh_stat_type;
typedef struct mesh_stat_info {
    const char *name; /* for example parley_edge_frames_total */
    const char *help;
    mesh_stat_type type;
    const char *labels; /* NULL, or name="value",... */
} mesh_stat_info;

typedef struct mesh_stats mesh_stats;
/* infos is borrowed for the object's lifetime. Rows with the same name must be adjacent (asserted). */
mesh_stats *mesh_stats_new(const mesh_stat_info *infos, unsigned n);
void mesh_stats_destroy(mesh_stats **stats_p);
void mesh_stats_add(mesh_stats *stats, unsigned i, uint64_t n);
void mesh_stats_set(mesh_stats *stats, unsigned i, uint64_t value);
uint64_t mesh_stats_get(const mesh_stats *stats, unsigned i);
void mesh_stats_print(const mesh_stats *stats, const char *node, mesh_buf *out);

#endif
