/* Per-thread CPU time and voluntary context switches of a cluster's nodes, read from /proc. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/bench.h"

static bool read_line(const char *path, const char *begin, char line[256])
{
    FILE *f = fopen(path, "re");
    bool found = false;
    while (f != NULL && !found && fgets(line, 256, f) != NULL) {
        found = strncmp(line, begin, strlen(begin)) == 0;
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    return found;
}

/* Classifies a thread. The main thread runs the event loop. A store's writer is unnamed and counts as other. */
static cluster_thread kind_of(pid_t pid, int thread, const char *name)
{
    if (thread == (int)pid) {
        return CLUSTER_LOOP;
    }
    return strncmp(name, "ZMQ", 3) == 0 ? CLUSTER_ZMQ : CLUSTER_OTHER;
}

static void add_thread(pid_t pid, int thread, cluster_threads *sum)
{
    static const char switches[] = "voluntary_ctxt_switches:";
    char path[64], line[256], name[256] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/comm", (int)pid, thread);
    (void)read_line(path, "", name);
    cluster_thread kind = kind_of(pid, thread, name);
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/schedstat", (int)pid, thread);
    if (read_line(path, "", line)) {
        sum->cpu[kind] += strtod(line, NULL) / 1e9;
    }
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/status", (int)pid, thread);
    if (read_line(path, switches, line)) {
        sum->switches[kind] += strtod(line + sizeof switches - 1, NULL);
    }
}

cluster_threads cluster_threads_counted(const cluster *c, const char *role)
{
    cluster_threads sum = { 0 };
    for (unsigned i = 0; i < c->n; i++) {
        char path[64];
        (void)snprintf(path, sizeof path, "/proc/%d/task", (int)c->nodes[i].pid);
        DIR *tasks = strcmp(c->nodes[i].role, role) == 0 ? opendir(path) : NULL;
        struct dirent *task;
        while (tasks != NULL && (task = readdir(tasks)) != NULL) {
            if (task->d_name[0] != '.') {
                add_thread(c->nodes[i].pid, atoi(task->d_name), &sum);
            }
        }
        if (tasks != NULL) {
            (void)closedir(tasks);
        }
    }
    return sum;
}

double cluster_cpu_exact(const cluster *c, const char *role)
{
    cluster_threads t = cluster_threads_counted(c, role);
    return t.cpu[CLUSTER_LOOP] + t.cpu[CLUSTER_ZMQ] + t.cpu[CLUSTER_OTHER];
}
