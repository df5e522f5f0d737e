/* Stores a node's metrics and prints them in Prometheus text format, for /metrics and for Stats requests. */
#include "mesh/os/stats.h"

#include <assert.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

struct mesh_stats {
    const mesh_stat_info *infos;
    unsigned n;
    uint64_t values[];
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns true if entries of `infos` with the same name are adjacent. Prometheus rejects the output otherwise. */
static bool names_are_adjacent(const mesh_stat_info *infos, unsigned n)
{
    const char **runs = mesh_alloc((n + 1) * sizeof *runs);
    size_t n_runs = 0;
    for (unsigned i = 0; i < n; i++) {
        if (i == 0 || strcmp(infos[i - 1].name, infos[i].name) != 0) {
            runs[n_runs++] = infos[i].name;
        }
    }
    qsort(runs, n_runs, sizeof *runs, compare_names);
    bool are_distinct = true;
    for (size_t i = 1; i < n_runs && are_distinct; i++) {
        are_distinct = strcmp(runs[i - 1], runs[i]) != 0;
    }
    free(runs);
    return are_distinct;
}

mesh_stats *mesh_stats_new(const mesh_stat_info *infos, unsigned n)
{
    assert(names_are_adjacent(infos, n));
    mesh_stats *stats = mesh_alloc(sizeof *stats + n * sizeof *stats->values);
    stats->infos = infos;
    stats->n = n;
    return stats;
}

void mesh_stats_destroy(mesh_stats **stats_p)
{
    free(*stats_p);
    *stats_p = NULL;
}

void mesh_stats_add(mesh_stats *stats, unsigned i, uint64_t n)
{
    assert(i < stats->n);
    stats->values[i] += n;
}

void mesh_stats_set(mesh_stats *stats, unsigned i, uint64_t value)
{
    assert(i < stats->n);
    stats->values[i] = value;
}

uint64_t mesh_stats_get(const mesh_stats *stats, unsigned i)
{
    assert(i < stats->n);
    return stats->values[i];
}

/* Returns the length of the metric family name: the whole name, or for a histogram row the part before the last '_'. */
static int metric_size(const mesh_stat_info *info)
{
    const bool is_histogram = info->type == MESH_HISTOGRAM || info->type == MESH_HISTOGRAM_US;
    return (int)(is_histogram ? strrchr(info->name, '_') - info->name : (ptrdiff_t)strlen(info->name));
}

void mesh_stats_print(const mesh_stats *stats, const char *node, mesh_buf *out)
{
    static const char *const types[] = { "counter", "gauge", "histogram", "gauge", "histogram" };
    const mesh_stat_info *last = NULL;
    for (unsigned i = 0; i < stats->n; i++) {
        const mesh_stat_info *info = &stats->infos[i];
        int size = metric_size(info);
        if (last == NULL || metric_size(last) != size || strncmp(last->name, info->name, (size_t)size) != 0) {
            mesh_buf_printf(out, "# HELP %.*s %s\n# TYPE %.*s %s\n", size, info->name, info->help, size, info->name,
                            types[info->type]); /* one header for all rows of a metric */
            last = info;
        }
        bool more = info->labels != NULL && info->labels[0] != '\0';
        mesh_buf_printf(out, "%s{node=\"%s\"%s%s} ", info->name, node, more ? "," : "", more ? info->labels : "");
        if (info->type == MESH_GAUGE_US || info->type == MESH_HISTOGRAM_US) {
            mesh_buf_printf(out, "%" PRIu64 ".%06" PRIu64 "\n", stats->values[i] / 1000000, stats->values[i] % 1000000);
        } else {
            mesh_buf_printf(out, "%" PRIu64 "\n", stats->values[i]);
        }
    }
}
