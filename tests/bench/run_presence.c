/* Cost of presence when all users are online and watch other users, measured in the simulated cluster of crowd.h. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/num.h"
#include "router/presence/hints.h"
#include "tests/bench/bench.h"
#include "tests/bench/crowd.h"

#define USERS 1000000  /* total population, from which watched users are drawn */
#define SESSIONS 50000 /* sessions per edge */
/* Users per router. The router's permission cache (presence/permit.h) has room for this many users with 30 watches
 * each. */
#define OF_ROUTER 125000
#define COME_PER_MS 20
#define SETTLE_MS 120000
#define HEARTBEAT_S 30
#define ROUNDS 3

static void pass(crowd *c, unsigned ms)
{
    for (unsigned i = 0; i < ms; i++) {
        crowd_step(c);
    }
}

/* Runs until no request is pending and returns the elapsed ms. */
static unsigned settle(crowd *c)
{
    unsigned ms = 0;
    for (unsigned quiet = 0; quiet < 100; ms++) {
        crowd_step(c);
        quiet = crowd_is_settled(c) ? quiet + 1 : 0;
        if (ms == SETTLE_MS) {
            fprintf(stderr, "bench: the simulated cluster did not settle\n");
            exit(1);
        }
    }
    return ms - 100;
}

static void fill(crowd *c)
{
    for (unsigned i = 0; i < c->plan.users; i++) {
        crowd_connect(c, i);
        if (i % COME_PER_MS == 0) {
            crowd_step(c);
        }
    }
}

/* ---- memory ---- */

/* Returns the heap bytes in use, excluding blocks larger than M_MMAP_THRESHOLD. */
static size_t heap(void)
{
    return mallinfo2().uordblks;
}

static size_t heap_of_crowd(crowd_plan plan)
{
    crowd c;
    size_t before = heap();
    crowd_init(&c, &plan);
    fill(&c);
    (void)settle(&c);
    size_t bytes = heap() - before;
    crowd_fini(&c);
    return bytes;
}

static void measure_memory(void)
{
    /* Exclude the presence permission cache from heap(), because most of its pages are never touched. The cache is the
     * only allocation above this threshold. */
    (void)mallopt(M_MMAP_THRESHOLD, 16 * 1024 * 1024);
    crowd_plan plan = { .users = SESSIONS, .edges = 1, .routers = 1 };
    size_t without = heap_of_crowd(plan);
    plan.presence = true;
    result_put("presence_user_bytes", (double)(heap_of_crowd(plan) - without) / SESSIONS, "bytes/online user");

    /* Measure the memory per watch. The router is disconnected before the watches are added, so only the edge's memory
     * grows. */
    crowd c;
    crowd_init(&c, &plan);
    fill(&c);
    (void)settle(&c);
    c.looks = true;
    c.people = USERS;
    c.nodes[1].dead = true;
    size_t before = heap();
    for (unsigned i = CROWD_PROBES; i < plan.users; i++) {
        crowd_watch(&c, i);
        if (i % COME_PER_MS == 0) {
            crowd_step(&c);
        }
    }
    pass(&c, 2000);
    size_t bytes = heap() - before;
    size_t looks = (size_t)(plan.users - CROWD_PROBES) * CROWD_WATCHES;
    result_put("presence_look_bytes", (double)bytes / (double)looks, "bytes/watch");
    printf("    %zu watches by %u clients, %.1f bytes for each of the %zu distinct users\n", looks,
           plan.users - CROWD_PROBES, (double)bytes / (double)crowd_watched(&c), crowd_watched(&c));
    c.nodes[1].dead = false;
    crowd_fini(&c);
}

/* ---- steady state ---- */

/* Simulates churn: every minute, a tenth of the users disconnect and return within 5 s. */
static void live(crowd *c, unsigned seconds)
{
    uint64_t due = 0;
    for (unsigned ms = 0; ms < seconds * 1000; ms++) {
        for (due += c->plan.users / 10; due >= 60000; due -= 60000) {
            unsigned user = CROWD_PROBES + (unsigned)crowd_random(c, c->plan.users - CROWD_PROBES);
            if (c->users[user].session != 0) {
                crowd_leave(c, user);
                c->users[user].back_at = c->now + crowd_random(c, 5000000);
            }
        }
        crowd_step(c);
    }
}

typedef struct interval { /* results of one interval */
    crowd_traffic told;   /* presence traffic */
    uint64_t frames;
    double p99;
} interval;

static interval measure_interval(crowd *c, unsigned seconds)
{
    live(c, 3);
    (void)crowd_p99(c);
    crowd_traffic before = c->traffic;
    uint64_t frames = c->hint_frames;
    double routers = crowd_cpu(c, MESH_ROUTER), edges = crowd_cpu(c, MESH_EDGE);
    live(c, seconds);
    crowd_traffic after = c->traffic;
    interval d = { { after.messages - before.messages, after.bytes - before.bytes },
                   c->hint_frames - frames,
                   crowd_p99(c) };
    printf("    presence %s: p99 %.2f ms; cores: routers %.2f, edges %.2f\n", c->plan.presence ? "on" : "off", d.p99,
           (crowd_cpu(c, MESH_ROUTER) - routers) / seconds, (crowd_cpu(c, MESH_EDGE) - edges) / seconds);
    return d;
}

/* Compares the cluster `on`, which has presence enabled, with the otherwise identical cluster `off`. They run
 * alternately, so that background noise affects both. */
static void compare(crowd *on, crowd *off, unsigned seconds)
{
    double with[ROUNDS], without[ROUNDS];
    interval sum = { 0 };
    for (int i = 0; i < ROUNDS; i++) {
        without[i] = measure_interval(off, seconds).p99;
        interval d = measure_interval(on, seconds);
        with[i] = d.p99;
        sum.told.messages += d.told.messages;
        sum.told.bytes += d.told.bytes;
        sum.frames += d.frames;
    }
    double users = on->plan.users, all = (double)seconds * ROUNDS;
    double plain = users / HEARTBEAT_S + users / 10 / 60 * 2 * CROWD_CONTACTS;
    double messages = (double)sum.told.messages / all;
    result_put("presence_users", users, "users");
    result_put("presence_watched_bytes", crowd_user_bytes(on), "bytes/watched online user");
    result_put("presence_messages", messages, "messages/s in the mesh");
    result_put("presence_bytes", (double)sum.told.bytes / all, "bytes/s in the mesh");
    result_put("presence_of_plain", plain / messages, "times fewer than broadcasting to all contacts");
    result_put("presence_frames",
               (double)sum.frames / all / (1000.0 / ROUTER_HINTS_MS) / on->plan.edges / on->plan.routers,
               "frames of hints per tick, edge and router");
    result_put("presence_p99", result_median(with, ROUNDS), "ms");
    result_put("presence_p99_without", result_median(without, ROUNDS), "ms");
}

/* ---- edge crash and mass disconnect ---- */

static void lose_edge(crowd *c)
{
    (void)crowd_p99(c);
    crowd_kill_edge(c, 0);
    pass(c, 2000);
    crowd_report_edge_down(c, 0);
    pass(c, 8000); /* long enough for all clients to reconnect */
    result_put("presence_settle", (10000 + settle(c)) / 1000.0, "s after an edge crash");
    result_put("presence_settle_p99", crowd_p99(c), "ms");
}

/* Measures how many users a router can report as offline per CPU second. */
static void leave_at_once(crowd *c)
{
    unsigned left = 0;
    for (unsigned i = CROWD_PROBES; left < SESSIONS && i < c->plan.users; i++) {
        if (c->users[i].session != 0) {
            crowd_leave(c, i);
            left++;
        }
    }
    pass(c, 14000);
    uint64_t told = crowd_updates(c);
    double before = crowd_cpu(c, MESH_ROUTER);
    pass(c, 6000);
    result_put("presence_changes", left / (crowd_cpu(c, MESH_ROUTER) - before), "users gone offline/s and core");
    printf("    %u users disconnected, and edges got %llu updates\n", left,
           (unsigned long long)(crowd_updates(c) - told));
}

static void begin(crowd *c, unsigned users, bool presence)
{
    crowd_plan plan = { .users = users, .presence = presence };
    plan.edges = (unsigned)mesh_max(users / SESSIONS, 4);
    plan.routers = (unsigned)mesh_max(users / OF_ROUTER, 4);
    crowd_init(c, &plan);
    c->looks = presence;
    fill(c);
    printf("    %u users connected; settled after %u ms\n", users, settle(c));
    (void)fflush(stdout);
}

void figure_presence(const bench_options *options)
{
    crowd on, off;
    measure_memory();
    unsigned users = options->quick ? 2 * SESSIONS : USERS;
    begin(&off, users, false);
    begin(&on, users, true);
    compare(&on, &off, options->quick ? 5 : 10);
    crowd_fini(&off);
    lose_edge(&on);
    leave_at_once(&on);
    crowd_fini(&on);
}
