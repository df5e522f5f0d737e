/* Traffic and memory of presence when all users are online and watch other users, measured in the simulated cluster of
 * crowd.h. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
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
#define RETURN_S 5 /* a user who disconnects returns within this time */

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
    for (unsigned i = 0; i < plan.users; i++) {
        crowd_watch(&c, i);
        if (i % COME_PER_MS == 0) {
            crowd_step(&c);
        }
    }
    pass(&c, 2000);
    size_t bytes = heap() - before;
    size_t looks = (size_t)plan.users * CROWD_WATCHES;
    result_put("presence_look_bytes", (double)bytes / (double)looks, "bytes/watch");
    printf("    %zu watches by %u clients, %.1f bytes for each of the %zu distinct users\n", looks, plan.users,
           (double)bytes / (double)crowd_watched(&c), crowd_watched(&c));
    c.nodes[1].dead = false;
    crowd_fini(&c);
}

/* ---- steady state ---- */

/* Simulates churn: every minute, a tenth of the users disconnect and return. */
static void live(crowd *c, unsigned seconds)
{
    uint64_t due = 0;
    for (unsigned ms = 0; ms < seconds * 1000; ms++) {
        for (due += c->plan.users / 10; due >= 60000; due -= 60000) {
            unsigned user = (unsigned)crowd_random(c, c->plan.users);
            if (c->users[user].session != 0) {
                crowd_leave(c, user);
                c->users[user].back_at = c->now + crowd_random(c, RETURN_S * UINT64_C(1000000));
            }
        }
        crowd_step(c);
    }
}

static void measure_traffic(crowd *c, unsigned seconds)
{
    live(c, RETURN_S);
    c->traffic = (crowd_traffic){ 0 };
    c->hint_frames = 0;
    live(c, seconds);
    double users = c->plan.users;
    double plain = users / HEARTBEAT_S + users / 10 / 60 * 2 * CROWD_CONTACTS;
    double messages = (double)c->traffic.messages / seconds;
    double ticks = seconds * 1000.0 / ROUTER_HINTS_MS;
    result_put("presence_users", users, "users");
    result_put("presence_watched_bytes", crowd_user_bytes(c), "bytes/watched online user");
    result_put("presence_messages", messages, "messages/s in the mesh");
    result_put("presence_bytes", (double)c->traffic.bytes / seconds, "bytes/s in the mesh");
    result_put("presence_of_plain", plain / messages, "times fewer than broadcasting to all contacts");
    result_put("presence_frames", (double)c->hint_frames / ticks / c->plan.edges / c->plan.routers,
               "frames of hints per tick, edge and router");
}

void figure_presence(const bench_options *options)
{
    measure_memory();
    crowd_plan plan = { .users = options->quick ? 2 * SESSIONS : USERS, .presence = true };
    plan.edges = (unsigned)mesh_max(plan.users / SESSIONS, 4);
    plan.routers = (unsigned)mesh_max(plan.users / OF_ROUTER, 4);
    crowd c;
    crowd_init(&c, &plan);
    c.looks = true;
    fill(&c);
    printf("    %u users connected; settled after %u ms\n", plan.users, settle(&c));
    measure_traffic(&c, options->quick ? 15 : 30);
    crowd_fini(&c);
}
