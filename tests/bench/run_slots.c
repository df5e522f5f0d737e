/* Resharding: moves slots to another shard one at a time under load, and measures the effect on latency. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/data.h"
#include "mesh/base/clock.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define PAUSE_MS 330 /* about 300 messages/s */
#define LIMIT_US (1200u * 1000000)
#define SAMPLES 1000000  /* more than the messages that can be sent within LIMIT_US */
#define PROBE_PAUSE_MS 5 /* pause between messages in the chat whose slot moves */

/* Starts to move slots to shard 1. `option` is --count or --slots. */
static pid_t move(const cluster *c, const char *option, const char *value)
{
    char program[256];
    (void)snprintf(program, sizeof program, "%s/parley", c->options->build);
    (void)fflush(stdout);
    pid_t pid = fork();
    if (pid < 0) {
        perror("fork");
        exit(1);
    }
    if (pid == 0) {
        if (freopen("/dev/null", "w", stdout) == NULL) {
            _exit(126);
        }
        execl(program, program, "cluster", "move-slots", "--data", c->dir, "--to", "1", option, value, (char *)NULL);
        _exit(127);
    }
    return pid;
}

static void run_until_moved(load *l, pid_t mover)
{
    uint64_t begun = mesh_clock_us();
    int status = 0;
    while (waitpid(mover, &status, WNOHANG) != mover) {
        if (mesh_clock_us() - begun > LIMIT_US) {
            kill(mover, SIGTERM);
            status = -1;
            break;
        }
        load_run(l, 0.1);
    }
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        fprintf(stderr, "bench: moving the slots failed or timed out\n");
        exit(1);
    }
}

static void measure_move(const bench_options *options)
{
    const cluster_plan plan = { .edges = 2, .routers = 1, .shards = 2, .replicas = 1 };
    cluster c;
    cluster_start_as(&c, options, &plan);
    driver *d = cluster_driver(&c, "m", 2 * PAIRS);
    driver_connect(d, 0, 2 * PAIRS);
    load l;
    load_init_retrying(&l, d, PAIRS, PAUSE_MS);
    load_run(&l, 2);
    load_take_latency(&l, SAMPLES);
    load_run(&l, options->quick ? 5 : 20);
    double before = load_latency(&l, 99);
    unsigned slots = options->quick ? 64 : 512;
    load_take_latency(&l, SAMPLES);
    uint64_t begun = mesh_clock_us();
    char count[16];
    (void)snprintf(count, sizeof count, "%u", slots);
    run_until_moved(&l, move(&c, "--count", count));
    double seconds = (double)(mesh_clock_us() - begun) / 1e6;
    result_put("slots_move_p99_before", before, "ms");
    result_put("slots_move_p99", load_latency(&l, 99), "ms");
    result_put("slots_move_per_s", slots / seconds, "slots/s");
    double worst = load_latency(&l, 100);
    load_settle(&l);
    printf("    %u slots in %.1f s; worst %.0f ms; %llu messages, each acked and delivered once; %llu retries\n", slots,
           seconds, worst, (unsigned long long)l.arrived, (unsigned long long)l.retries);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

void figure_slots_move(const bench_options *options)
{
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        measure_move(options);
    }
}

/* Chooses a prefix for the driver's user IDs, so that the direct chat of users 0 and 1 is on shard 0. Returns the slot
 * of that chat. */
static mesh_slot choose_chat(const cluster *c, char *prefix, size_t size)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/cluster.conf", c->dir);
    mesh_conf *conf = cmd_data_conf(path);
    if (conf == NULL) {
        exit(1);
    }
    mesh_slot slot = MESH_SLOTS;
    for (unsigned n = 0; slot >= MESH_SLOTS / 2; n++) {
        mesh_qid from, to, chat;
        (void)snprintf(prefix, size, "p%u-", n);
        (void)snprintf(from.s, sizeof from.s, "default/%s0", prefix);
        (void)snprintf(to.s, sizeof to.s, "default/%s1", prefix);
        mesh_id_direct(from.s, to.s, &chat);
        slot = mesh_id_slot(mesh_conf_hash_key(conf), chat.s);
    }
    mesh_conf_destroy(&conf);
    return slot;
}

static void fill_slot(cluster *c, mesh_slot slot, uint64_t messages)
{
    unsigned router = 0;
    while (strcmp(c->nodes[router].role, "router") != 0) {
        router++;
    }
    cluster_kill(c, router);
    store_alone_fill_slot(c, slot, messages);
    cluster_run(c, router);
    cluster_progress progress = { 0 };
    for (uint64_t begun = mesh_clock_us(); !cluster_is_healthy(c, &progress);) {
        if (mesh_clock_us() - begun > LIMIT_US) {
            fprintf(stderr, "bench: the cluster did not become healthy after the fill\n");
            exit(1);
        }
    }
}

static double seconds_since(uint64_t us)
{
    return (double)(mesh_clock_us() - us) / 1e6;
}

/* Fills a slot with `messages` messages, and moves it while one of its chats is in use. Reports the chat's longest
 * delay from sending to delivery, measured from the start of the move until a second after its end. */
static void measure_pause(const bench_options *options, const char *name, uint64_t messages)
{
    const cluster_plan plan = { .edges = 1, .routers = 1, .shards = 2, .replicas = 1 };
    char prefix[16], range[16];
    cluster c;
    cluster_start_as(&c, options, &plan);
    mesh_slot slot = choose_chat(&c, prefix, sizeof prefix);
    (void)snprintf(range, sizeof range, "%u-%u", (unsigned)slot, (unsigned)slot);
    fill_slot(&c, slot, messages);
    driver *d = cluster_driver(&c, prefix, 2);
    driver_connect(d, 0, 2);
    load l;
    load_init_retrying(&l, d, 1, PROBE_PAUSE_MS);
    load_run(&l, 1);
    load_take_latency(&l, SAMPLES);
    uint64_t begun = mesh_clock_us();
    run_until_moved(&l, move(&c, "--slots", range));
    double copy_s = seconds_since(begun);
    load_run(&l, 1);
    load_settle(&l);
    result_put(name, load_latency(&l, 100), "ms");
    printf("    %llu messages: moved after %.1f s; %llu sent meanwhile, p99 %.0f ms\n", (unsigned long long)messages,
           copy_s, (unsigned long long)l.arrived, load_latency(&l, 99));
    (void)fflush(stdout);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

void figure_slot_pause(const bench_options *options)
{
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        measure_pause(options, "slot_pause_300k", 300000);
        if (!options->quick) {
            measure_pause(options, "slot_pause_3m", 3000000);
        }
    }
}
