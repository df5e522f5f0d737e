/* Formats the probe's results. It writes the Prometheus text itself instead of using mesh/os/stats.h, because the set
 * of probed paths changes when slots move between shards. */
#include "command/probe/report.h"

#include <inttypes.h>
#include <stdio.h>

typedef void print_rows(const probe_results *r, const char *name, const char *labels, mesh_buf *out);

static void print_up(const probe_results *r, const char *name, const char *labels, mesh_buf *out)
{
    mesh_buf_printf(out, "%s{%s} %d\n", name, labels, r->up);
}

static void print_echoes(const probe_results *r, const char *name, const char *labels, mesh_buf *out)
{
    mesh_buf_printf(out, "%s{%s} %" PRIu64 "\n", name, labels, r->echoes);
}

static void print_failures(const probe_results *r, const char *name, const char *labels, mesh_buf *out)
{
    for (size_t i = 0; i < PROBE_STAGES; i++) {
        mesh_buf_printf(out, "%s{%s,stage=\"%s\"} %" PRIu64 "\n", name, labels, probe_path_stage_names[i],
                        r->failures[i]);
    }
}

static void print_latency(const probe_results *r, const char *name, const char *labels, mesh_buf *out)
{
    (void)name;
    const char *bucket = "parley_probe_latency_ms_bucket";
    for (size_t i = 0; i < PROBE_BUCKETS; i++) {
        mesh_buf_printf(out, "%s{%s,le=\"%u\"} %" PRIu64 "\n", bucket, labels, probe_path_bucket_ms[i], r->buckets[i]);
    }
    mesh_buf_printf(out, "%s{%s,le=\"+Inf\"} %" PRIu64 "\n", bucket, labels, r->delivered);
    mesh_buf_printf(out, "%s{%s} %.3f\n", "parley_probe_latency_ms_sum", labels, (double)r->latency_sum_us / 1000);
    mesh_buf_printf(out, "%s{%s} %" PRIu64 "\n", "parley_probe_latency_ms_count", labels, r->delivered);
}

static const struct {
    const char *name, *type, *help;
    print_rows *print;
} metrics[] = {
    { "parley_probe_up", "gauge", "1 if the latest echo (the probe's test message) was delivered in time.", print_up },
    { "parley_probe_echoes_total", "counter", "Finished echoes, including failed ones.", print_echoes },
    { "parley_probe_failures_total", "counter", "Failed echoes, by stage: connect, send or delivery.", print_failures },
    { "parley_probe_latency_ms", "histogram", "Histogram of the time from sending an echo to its delivery.",
      print_latency },
};

/* An unreachable member of the edge pool is a failure only if no other edge serves the shard. */
static bool is_reported(const probe_path *p, const probe_path *paths, size_t n)
{
    for (size_t i = 0; p->optional && p->results.unreached && i < n; i++) {
        if (paths[i].shard == p->shard && paths[i].results.up) {
            return false;
        }
    }
    return p->user.s[0] != '\0';
}

void probe_report_metrics(const probe_path *paths, size_t n, mesh_buf *out)
{
    for (size_t m = 0; m < sizeof metrics / sizeof *metrics; m++) {
        const char *name = metrics[m].name;
        mesh_buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, metrics[m].help, name, metrics[m].type);
        for (const probe_path *p = paths; p < paths + n; p++) {
            if (is_reported(p, paths, n) && p->results.echoes > 0) {
                char labels[2 * MESH_NODE_NAME_MAX + 40];
                snprintf(labels, sizeof labels, "node=\"%s\",edge=\"%s\",shard=\"%" PRIu32 "\"", p->settings->name,
                         p->edge, p->shard);
                metrics[m].print(&p->results, name, labels, out);
            }
        }
    }
}

bool probe_report_table(const probe_path *paths, size_t n)
{
    bool all_up = true;
    for (const probe_path *p = paths; p < paths + n; p++) {
        if (!is_reported(p, paths, n)) {
            continue;
        }
        printf("%s shard %" PRIu32 ": ", p->edge, p->shard);
        if (p->results.up) {
            printf("delivered in %.1f ms\n", (double)(p->delivered_us - p->sent_us) / 1000);
        } else if (p->results.echoes > 0) {
            printf("%s failed: %s\n", probe_path_stage_names[p->stage], p->results.why);
        } else {
            puts("interrupted");
        }
        all_up = all_up && p->results.up;
    }
    return all_up;
}
