/* Queries the metrics of a cluster's nodes, as `parley cluster status` does. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/operator/metrics.h"
#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "tests/bench/bench.h"

typedef struct status {
    cmd_operator *op;
    const mesh_conf *conf;
    const char *const *texts; /* metrics text, by node index in the config */
    cmd_view *view;
} status;

static void die(const char *what)
{
    fprintf(stderr, "bench: %s\n", what);
    exit(1);
}

static status status_query(const cluster *c)
{
    status l = { .op = cmd_operator_open(c->dir) };
    if (l.op == NULL) {
        die("cannot query the nodes");
    }
    l.conf = cmd_operator_conf(l.op);
    l.texts = cmd_operator_poll(l.op);
    l.view = cmd_view_new(l.conf, l.texts);
    return l;
}

static void status_free(status *l)
{
    cmd_view_destroy(&l->view);
    cmd_operator_close(&l->op);
}

unsigned cluster_leader(const cluster *c, unsigned shard)
{
    status l = status_query(c);
    mesh_peer leader = cmd_view_shard(l.view, shard)->leader;
    unsigned found = BENCH_NODES;
    for (unsigned i = 0; i < c->n && leader != MESH_NO_PEER; i++) {
        found = strcmp(c->nodes[i].name, mesh_conf_node(l.conf, leader)->name) == 0 ? i : found;
    }
    status_free(&l);
    return found;
}

/* ---- health ---- */

bool cluster_is_healthy(const cluster *c, cluster_progress *progress)
{
    status l = status_query(c);
    bool whole = cmd_view_problems(l.view) == 0;
    for (size_t i = 0; i < mesh_conf_nodes(l.conf); i++) {
        const cmd_node_view *n = cmd_view_node(l.view, (mesh_peer)i);
        if (n->node->role == MESH_STORE) {
            uint64_t commit = progress->commit[n->node->shard];
            whole = whole && commit > 0 && n->applied >= commit && n->epoch == cmd_view_epoch(l.view);
        }
    }
    for (unsigned s = 0; s < c->plan.shards; s++) {
        mesh_peer leader = cmd_view_shard(l.view, s)->leader;
        progress->commit[s] = leader != MESH_NO_PEER ? cmd_view_node(l.view, leader)->commit : 0;
    }
    status_free(&l);
    return whole;
}

/* ---- counts ---- */

static void add_counts(cluster_store_counts *sum, const char *text)
{
    sum->messages += cmd_metrics_sum(text, "parley_store_messages_total", NULL);
    sum->syncs += cmd_metrics_sum(text, "parley_store_kv_syncs_total", NULL);
    sum->entries += cmd_metrics_sum(text, "parley_store_entries_total", NULL);
    sum->acks += cmd_metrics_sum(text, "parley_store_acks_total", NULL);
    sum->resent += cmd_metrics_sum(text, "parley_store_parcels_resent_total", NULL);
}

static bool count_once(const cluster *c, cluster_store_counts *sum)
{
    status l = status_query(c);
    bool ok = true;
    *sum = (cluster_store_counts){ 0 };
    for (unsigned s = 0; s < c->plan.shards && ok; s++) {
        mesh_peer leader = cmd_view_shard(l.view, s)->leader;
        ok = leader != MESH_NO_PEER;
        if (ok) {
            add_counts(sum, l.texts[leader]);
        }
    }
    status_free(&l);
    return ok;
}

cluster_store_counts cluster_store_counted(const cluster *c)
{
    cluster_store_counts sum;
    for (int tries = 0; !count_once(c, &sum); tries++) {
        if (tries == 10) {
            die("a shard has no reachable leader");
        }
    }
    return sum;
}

uint64_t cluster_counted(const cluster *c, const char *metric)
{
    uint64_t sum = 0;
    status l = status_query(c);
    for (size_t i = 0; i < mesh_conf_nodes(l.conf); i++) {
        sum += l.texts[i] != NULL ? cmd_metrics_sum(l.texts[i], metric, NULL) : 0;
    }
    status_free(&l);
    return sum;
}

uint64_t cluster_elections(const cluster *c)
{
    status l = status_query(c);
    uint64_t sum = 0;
    for (size_t i = 0; i < mesh_conf_nodes(l.conf); i++) {
        sum += l.texts[i] != NULL ? cmd_metrics_sum(l.texts[i], "parley_store_reigns_total", NULL) : 0;
    }
    status_free(&l);
    return sum;
}

static double thread_cpu(pid_t pid, int thread)
{
    char path[64], line[256];
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/schedstat", (int)pid, thread);
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return 0;
    }
    double ns = fgets(line, sizeof line, f) != NULL ? strtod(line, NULL) : 0;
    (void)fclose(f);
    return ns / 1e9;
}

double cluster_cpu_exact(const cluster *c, const char *role)
{
    double sum = 0;
    for (unsigned i = 0; i < c->n; i++) {
        char path[64];
        (void)snprintf(path, sizeof path, "/proc/%d/task", (int)c->nodes[i].pid);
        DIR *tasks = strcmp(c->nodes[i].role, role) == 0 ? opendir(path) : NULL;
        if (tasks == NULL) {
            continue;
        }
        for (const struct dirent *task; (task = readdir(tasks)) != NULL;) {
            sum += task->d_name[0] != '.' ? thread_cpu(c->nodes[i].pid, atoi(task->d_name)) : 0;
        }
        (void)closedir(tasks);
    }
    return sum;
}
