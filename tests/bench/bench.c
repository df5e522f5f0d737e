/* The benchmark runner. Starts real clusters, measures them and writes build/bench.json as {name: {value,
 * rounds, unit, command}}. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "mesh/os/log.h"
#include "tests/bench/bench.h"

static const struct {
    const char *name;
    void (*run)(const bench_options *options);
} figures[] = {
    { "messages_per_fsync", figure_fsyncs },
    { "pipelining", figure_pipelining },
    { "channel", figure_channel },
    { "replicas_throughput", figure_replicas },
    { "store_users", figure_store_users },
    { "leader_kill", figure_leader_kill },
    { "router_kill", figure_router_kill },
    { "copy_while_serving", figure_copy },
    { "slots_move", figure_slots_move },
    { "slot_pause", figure_slot_pause },
    { "overload", figure_overload },
    { "storm", figure_storm },
    { "presence", figure_presence },
    { "push_sent", figure_push_sent },
    { "http", figure_http },
    { "poll", figure_poll },
    { "tls", figure_tls },
    { "logins", figure_logins },
    { "hooks", figure_hooks },
    { "fill_store", figure_fill_store },
    { "full_store", figure_full_store },
};
#define FIGURES (sizeof figures / sizeof *figures)

/* Returns true if an item of the comma-separated list starts with `name`. The name of a result therefore also selects
 * its benchmark. */
static bool is_listed(const char *list, const char *name)
{
    bool listed = false;
    for (const char *at = list; !listed && at != NULL; at = strchr(at, ',')) {
        at += *at == ',' ? 1 : 0;
        listed = strncmp(at, name, strlen(name)) == 0;
    }
    return listed;
}

/* A NULL list selects all benchmarks except fill_store and full_store, which leave a large database on the disk. */
static bool is_wanted(const char *list, const char *figure)
{
    if (list == NULL) {
        return strcmp(figure, "fill_store") != 0 && strcmp(figure, "full_store") != 0;
    }
    return is_listed(list, figure);
}

static int usage(void)
{
    fprintf(stderr, "usage: bench [OPTION]...\n"
                    "  --only NAME,...   runs only these figures; fill_store and full_store run only if named\n"
                    "  --quick           shortens each run to a few seconds\n"
                    "  --json-clients    the WebSocket clients use JSON instead of protobuf\n"
                    "  --seconds N       duration of a round of full_store (default 30)\n"
                    "  --pairs N         pairs of a sender and a recipient\n"
                    "  --window N        messages that each sender keeps in flight\n"
                    "  --subscribers N   size of the large channel; one in 20 subscribers watches it\n"
                    "  --stored N        messages in the full store\n"
                    "  --stored-dir DIR  directory of the full store; delete it to free the space\n"
                    "  --dir DIR         data directory (default /tmp); /dev/shm avoids a busy disk's latency\n"
                    "  --build DIR       directory of the server (default build/release)\n"
                    "  --out FILE        result file (default build/bench.json)\n"
                    "A figure measures the results with its prefix; replicas_throughput measures three_replicas\n"
                    "and cross_shard. store_users runs one store without sockets, with 10,000 and 100,000 users.\n"
                    "figures:");
    for (size_t i = 0; i < FIGURES; i++) {
        fprintf(stderr, " %s", figures[i].name);
    }
    fprintf(stderr, "\n");
    return 2;
}

int main(int argc, char **argv)
{
    static const struct option long_options[] = { { "build", 1, 0, 'b' },       { "help", 0, 0, 'h' },
                                                  { "only", 1, 0, 'o' },        { "seconds", 1, 0, 's' },
                                                  { "quick", 0, 0, 'q' },       { "pairs", 1, 0, 'p' },
                                                  { "window", 1, 0, 'w' },      { "out", 1, 0, 'f' },
                                                  { "dir", 1, 0, 'd' },         { "json-clients", 0, 0, 'j' },
                                                  { "subscribers", 1, 0, 'u' }, { "stored", 1, 0, 'n' },
                                                  { "stored-dir", 1, 0, 'k' },  { 0 } };
    bench_options options = { .build = "build/release",
                              .dir = "/tmp",
                              .seconds = 30,
                              .pairs = 100,
                              .window = 8,
                              .stored = 20000000,
                              .stored_dir = "build/full-store" };
    const char *only = NULL, *out = "build/bench.json";
    for (int o; (o = getopt_long(argc, argv, "", long_options, NULL)) != -1;) {
        switch (o) {
        case 'b':
            options.build = optarg;
            break;
        case 'o':
            only = optarg;
            break;
        case 's':
            options.seconds = atof(optarg);
            break;
        case 'q':
            options.quick = true;
            break;
        case 'j':
            options.json_clients = true;
            break;
        case 'p':
            options.pairs = (unsigned)atoi(optarg);
            break;
        case 'w':
            options.window = (unsigned)atoi(optarg);
            break;
        case 'u':
            options.subscribers = (unsigned)atoi(optarg);
            break;
        case 'n':
            options.stored = strtoull(optarg, NULL, 10);
            break;
        case 'k':
            options.stored_dir = optarg;
            break;
        case 'd':
            options.dir = optarg;
            break;
        case 'f':
            out = optarg;
            break;
        case 'h':
            usage();
            return 0;
        default:
            return usage();
        }
    }
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    mesh_log_level(MESH_ERROR);
    result_load(out);
    unsigned done = 0;
    for (size_t i = 0; i < FIGURES; i++) {
        if (is_wanted(only, figures[i].name)) {
            char command[256];
            (void)snprintf(command, sizeof command, "make bench BENCH_ARGS=\"%s%s--only %s\"",
                           options.quick ? "--quick " : "", options.json_clients ? "--json-clients " : "",
                           figures[i].name);
            result_command(command);
            figures[i].run(&options);
            done++;
        }
    }
    result_save(out);
    return done > 0 ? 0 : usage();
}
