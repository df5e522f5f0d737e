/* Compares the nodes' waiting times with their limits, and attributes slow links to nodes. */
#include "command/operator/slowness.h"

#include <math.h>
#include <stdlib.h>

#include "command/operator/metrics.h"
#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "mesh/base/buf.h"
#include "mesh/base/num.h"

/* A warning consists of the node's name, `before`, the scaled value and `after`. */
static const struct {
    const char *metric;
    double scale, limit;
    const char *before, *after;
} gauges[] = {
    { "parley_cpu_wait_ratio", 100, CMD_SLOWNESS_CPU_PERCENT, "is short of CPU: it waits for a core",
      "% of the time. Check the host's load and the CPU limit." },
    { "parley_store_log_sync_microseconds", 0.001, CMD_SLOWNESS_SYNC_MS, "has a slow disk: a sync takes",
      " ms. Check the volume of store.path." },
    { "parley_edge_before_answer_ms", 1, CMD_SLOWNESS_MODERATION_MS, "waits",
      " ms for the moderation webhook, which delays every send. Check your backend." },
    { "parley_log_wait_seconds", 1, CMD_SLOWNESS_IO_S, "has waited",
      " s to write its log, and may drop lines. Check the log's reader or disk." },
    { "parley_config_wait_seconds", 1, CMD_SLOWNESS_IO_S, "has waited",
      " s for its config or key files, so changes to them are not applied. Check their disk." },
    { "parley_edge_media_wait_seconds", 1, CMD_SLOWNESS_IO_S, "has waited",
      " s for media.dir, which delays attachments. Check its disk." },
    { "parley_store_cold_wait_seconds", 1, CMD_SLOWNESS_IO_S, "has waited",
      " s for cold.dir, which delays old messages. Check its disk." },
};

/* Takes the contents of `text`. */
static void add_warning(cmd_slowness *s, mesh_buf *text)
{
    mesh_buf_put(text, "", 1);
    MESH_ARRAY_GROW(s->warnings, s->n_warnings, s->warnings_cap, 8);
    s->warnings[s->n_warnings++] = (char *)text->data;
    *text = (mesh_buf){ 0 };
}

static void check_gauges(cmd_slowness *s, const char *node, const char *metrics)
{
    for (size_t i = 0; i < sizeof gauges / sizeof *gauges; i++) {
        const double value = cmd_metrics_real(metrics, gauges[i].metric) * gauges[i].scale;
        if (value >= gauges[i].limit) {
            mesh_buf text = { 0 };
            mesh_buf_printf(&text, "%s %s %.0f%s", node, gauges[i].before, value, gauges[i].after);
            add_warning(s, &text);
        }
    }
}

static void check_reads(cmd_slowness *s, const char *node, const char *metrics)
{
    if (cmd_metrics_sum(metrics, "parley_store_unfit", "reason=\"slow_reads\"") != 0) {
        mesh_buf text = { 0 };
        mesh_buf_printf(
            &text, "%s has recently given up leading, because its reads were slow. Check the IOPS limit of its volume.",
            node);
        add_warning(s, &text);
    }
}

/* ---- links ---- */

static void read_distances(const mesh_conf *conf, const char *metrics, double ms[MESH_NODES_MAX])
{
    cmd_sample sample;
    while (cmd_metrics_next(&metrics, "parley_link_distance_seconds", &sample)) {
        char name[MESH_NODE_NAME_MAX + 1];
        const mesh_peer peer = mesh_conf_find(conf, cmd_metrics_label(&sample, "peer", name, sizeof name));
        if (peer != MESH_NO_PEER) {
            ms[peer] = 1000 * cmd_metrics_real_value(&sample);
        }
    }
}

static void read_links(cmd_slowness *s, const mesh_conf *conf, mesh_peer node, const char *metrics)
{
    double distances_ms[MESH_NODES_MAX] = { 0 };
    read_distances(conf, metrics, distances_ms);
    cmd_sample sample;
    while (cmd_metrics_next(&metrics, "parley_link_round_trip_seconds", &sample)) {
        char name[MESH_NODE_NAME_MAX + 1];
        const mesh_peer peer = mesh_conf_find(conf, cmd_metrics_label(&sample, "peer", name, sizeof name));
        const double ms = 1000 * cmd_metrics_real_value(&sample);
        if (peer != MESH_NO_PEER && isfinite(ms)) {
            MESH_ARRAY_GROW(s->links, s->n_links, s->links_cap, 64);
            s->links[s->n_links++] =
                (cmd_slowness_link){ (mesh_peer)mesh_min(node, peer), (mesh_peer)mesh_max(node, peer), ms,
                                     ms - distances_ms[peer] };
        }
    }
}

static int compare_ends(const void *left, const void *right)
{
    const cmd_slowness_link *a = left, *b = right;
    return a->from != b->from ? (int)a->from - (int)b->from : (int)a->to - (int)b->to;
}

static void merge_directions(cmd_slowness *s)
{
    if (s->n_links == 0) {
        return;
    }
    qsort(s->links, s->n_links, sizeof *s->links, compare_ends);
    cmd_slowness_link *last = s->links;
    for (size_t i = 1; i < s->n_links; i++) {
        if (compare_ends(last, &s->links[i]) == 0) {
            last->round_trip_ms = fmin(last->round_trip_ms, s->links[i].round_trip_ms);
            last->excess_ms = fmin(last->excess_ms, s->links[i].excess_ms);
        } else {
            *++last = s->links[i];
        }
    }
    s->n_links = (size_t)(last - s->links) + 1;
}

typedef struct link_tally {
    size_t n_links, n_slow;
    double worst_ms;
    mesh_peer worst_peer;
} link_tally;

static void count_link(link_tally *tally, mesh_peer peer, const cmd_slowness_link *link)
{
    const bool is_slow = link->excess_ms >= CMD_SLOWNESS_LINK_MS;
    tally->n_links++;
    tally->n_slow += is_slow;
    if (is_slow && link->round_trip_ms > tally->worst_ms) {
        tally->worst_ms = link->round_trip_ms;
        tally->worst_peer = peer;
    }
}

static bool is_more_suspect(const link_tally *a, const link_tally *b)
{
    return a->n_slow != b->n_slow ? a->n_slow > b->n_slow : a->n_links < b->n_links;
}

/* Of the two ends of a slow link, names the one with more slow links, or else with fewer healthy ones. */
static void check_links(cmd_slowness *s, const mesh_conf *conf)
{
    link_tally tallies[MESH_NODES_MAX] = { 0 };
    bool is_suspect[MESH_NODES_MAX] = { false };
    for (size_t i = 0; i < s->n_links; i++) {
        const cmd_slowness_link *link = &s->links[i];
        count_link(&tallies[link->from], link->to, link);
        count_link(&tallies[link->to], link->from, link);
    }
    for (size_t i = 0; i < s->n_links; i++) {
        const cmd_slowness_link *link = &s->links[i];
        if (link->excess_ms >= CMD_SLOWNESS_LINK_MS) {
            is_suspect[is_more_suspect(&tallies[link->to], &tallies[link->from]) ? link->to : link->from] = true;
        }
    }
    for (mesh_peer node = 0; node < mesh_conf_nodes(conf); node++) {
        const link_tally *tally = &tallies[node];
        if (is_suspect[node]) {
            mesh_buf text = { 0 };
            mesh_buf_printf(&text,
                            "%s is slow on %zu of %zu links: a round trip to %s takes %.0f ms. Check its network and "
                            "its load.",
                            mesh_conf_node(conf, node)->name, tally->n_slow, tally->n_links,
                            mesh_conf_node(conf, tally->worst_peer)->name, tally->worst_ms);
            add_warning(s, &text);
        }
    }
}

void cmd_slowness_init(cmd_slowness *s, const mesh_conf *conf, const char *const *texts)
{
    *s = (cmd_slowness){ 0 };
    for (mesh_peer node = 0; node < mesh_conf_nodes(conf); node++) {
        check_gauges(s, mesh_conf_node(conf, node)->name, texts[node]);
        check_reads(s, mesh_conf_node(conf, node)->name, texts[node]);
        read_links(s, conf, node, texts[node]);
    }
    merge_directions(s);
    check_links(s, conf);
}

void cmd_slowness_fini(cmd_slowness *s)
{
    for (size_t i = 0; i < s->n_warnings; i++) {
        free(s->warnings[i]);
    }
    free(s->warnings);
    free(s->links);
}
