/* Compares the CPU time per message of groups and channels of the same size. */
#include <stdio.h>

#include "mesh/base/clock.h"
#include "tests/bench/audience.h"

#define POSTS_PER_S 15 /* slow enough that a channel does not send several posts together */

typedef struct usage {
    double seconds, store, all; /* elapsed time, and CPU seconds of the store and of all nodes */
} usage;

typedef struct cost {
    double offline, online; /* CPU time of all nodes per message, by the state of the recipients */
} cost;

static usage used_since(const cluster *c, usage before)
{
    double store = cluster_cpu_exact(c, "store");
    double all = store + cluster_cpu_exact(c, "router") + cluster_cpu_exact(c, "edge");
    return (usage){ (double)mesh_clock_us() / 1e6 - before.seconds, store - before.store, all - before.all };
}

/* Records the CPU time per message, and returns that of all nodes. */
static double measure(audience *a, const char *state, usage idle)
{
    unsigned posts = a->c->options->quick ? 5 : 30;
    audience_post(a, 1, POSTS_PER_S); /* fills the caches, and runs a channel's notification pass */
    audience_settle(a);
    usage before = used_since(a->c, (usage){ 0 });
    audience_post(a, posts, POSTS_PER_S);
    usage used = used_since(a->c, before);
    double idles = used.seconds / idle.seconds;
    const char *kind = a->channel ? "channel" : "group";
    char name[64];
    (void)snprintf(name, sizeof name, "channel_cost_%s_%s_store_%u", kind, state, a->size + 1);
    result_put(name, (used.store - idle.store * idles) / posts * 1e6, "us of store CPU per message");
    (void)snprintf(name, sizeof name, "channel_cost_%s_%s_all_%u", kind, state, a->size + 1);
    double all = (used.all - idle.all * idles) / posts * 1e6;
    result_put(name, all, "us of CPU per message in all nodes");
    return all;
}

static cost measure_chat(const cluster *c, bool channel, unsigned users)
{
    char prefix[16];
    (void)snprintf(prefix, sizeof prefix, "%c%u-", channel ? 'c' : 'g', users);
    audience a;
    audience_open(&a, c, prefix, channel, users - 1, users - 1);
    audience_settle(&a);
    usage before = used_since(c, (usage){ 0 });
    audience_listen(&a, 1);
    usage idle = used_since(c, before);
    cost result = { .offline = measure(&a, "offline", idle) };
    audience_watch(&a, users - 1);
    result.online = measure(&a, "online", idle);
    audience_close(&a);
    return result;
}

static void put_ratio(const char *state, unsigned users, double ratio)
{
    char name[64];
    (void)snprintf(name, sizeof name, "channel_cost_%s_%u", state, users);
    result_put(name, ratio, "of the CPU per message in a group");
}

void channel_cost(const bench_options *options)
{
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        cluster c;
        cluster_start(&c, options);
        for (unsigned users = 10; users <= 1000; users *= 10) {
            cost channel = measure_chat(&c, true, users);
            cost group = measure_chat(&c, false, users);
            put_ratio("offline", users, channel.offline / group.offline);
            put_ratio("online", users, channel.online / group.online);
        }
        cluster_stop(&c);
    }
}
