/* Deferred delivery: one of three shards has no quorum for a minute, under load. Users on other shards are not
 * affected, and everything is delivered after the shard recovers. */
#include "scenario.h"

#define OUTAGE_MS 60000
#define POST_MS 200
#define LATENCY_MS 100 /* time allowed from request to delivery, about four times the normal latency */

typedef struct party {
    sim *s;
    sim_client *hal, *dan, *eve; /* hal is on shard 0, dan on shard 2 and eve on shard 1 */
    const char *chats[2];        /* groups of all three users, on shards 0 and 2 */
    unsigned posts;
    mesh_ms slowest;
    const char *text;
} party;

/* hal or dan posts to one of the groups, and the other must receive it promptly. */
static void post(party *p)
{
    sim_client *from = p->posts % 2 == 0 ? p->hal : p->dan;
    sim_client *to = from == p->hal ? p->dan : p->hal;
    const char *chat = p->chats[p->posts++ / 2 % 2];
    mesh_ms begun = sim_now(p->s);
    uint64_t seq = scenario_acked(p->s, sim_post(from, chat, p->text), LATENCY_MS)->seq;
    WITHIN(p->s, LATENCY_MS, sim_find(to, chat, seq) != NULL);
    mesh_ms took = sim_now(p->s) - begun;
    p->slowest = took > p->slowest ? took : p->slowest;
    sim_run(p->s, POST_MS > took ? POST_MS - took : 1);
}

static void begin(party *p, unsigned routers, uint64_t seed)
{
    p->s = sim_new((sim_conf){ .edges = 2, .routers = routers, .shards = 3, .replicas = 3, .seed = seed });
    p->hal = scenario_connect(p->s, "hal", "phone", "edge1");
    p->dan = scenario_connect(p->s, "dan", "phone", "edge2");
    p->eve = scenario_connect(p->s, "eve", "phone", "edge2");
    assert_int_equal(sim_shard(p->s, "default/hal"), 0);
    assert_int_equal(sim_shard(p->s, "default/eve"), 1);
    assert_int_equal(sim_shard(p->s, "default/dan"), 2);
    p->chats[0] = scenario_group_at(p->s, p->hal, "dan eve", 0);
    p->chats[1] = scenario_group_at(p->s, p->dan, "hal eve", 2);
    for (mesh_ms end = sim_now(p->s) + 3000; sim_now(p->s) < end;) {
        post(p);
    }
}

/* Kills two of the three replicas of shard 1 (store4 to store6), so that it loses its quorum. */
static void lose_quorum(party *p)
{
    sim_kill(p->s, "store4");
    sim_kill(p->s, "store6");
}

static void restore_quorum(party *p)
{
    sim_start(p->s, "store4");
    sim_start(p->s, "store6");
}

static void run_outage(party *p)
{
    lose_quorum(p);
    size_t had = p->eve->n_got;
    for (mesh_ms end = sim_now(p->s) + OUTAGE_MS; sim_now(p->s) < end;) {
        post(p);
    }
    assert_in_range(p->eve->n_got, had, had + 1);
    restore_quorum(p);
    for (mesh_ms end = sim_now(p->s) + 5000; sim_now(p->s) < end;) {
        post(p);
    }
    WITHIN(p->s, 25000, p->eve->n_got >= p->posts);
    print_message("%u posts, the slowest took %lld ms\n", p->posts, (long long)p->slowest);
}

TEST(shard_without_quorum_does_not_delay_other_shards)
{
    party p = { .text = "hello" };
    begin(&p, 2, 960);
    run_outage(&p);
    scenario_end(&p.s);
}

TEST(backlog_of_thousands_of_entries_is_delivered_after_recovery)
{
    enum { BURST = 20, ENTRIES = 4600 };
    party p = { .text = "hello" };
    begin(&p, 1, 961);
    lose_quorum(&p);
    for (unsigned n = 0; n < ENTRIES; n += BURST) {
        sim_op *op = NULL;
        for (unsigned i = 0; i < BURST; i++) {
            op = sim_post(i % 2 == 0 ? p.dan : p.hal, p.chats[0], p.text);
        }
        WITHIN(p.s, LATENCY_MS, sim_sent(op) != NULL);
        WITHIN(p.s, LATENCY_MS, sim_find(p.dan, p.chats[0], sim_sent(op)->seq) != NULL);
        sim_run(p.s, POST_MS);
    }
    restore_quorum(&p);
    scenario_end(&p.s);
}

/* Routers and the leaders that hold the outboxes crash and restart during the outage. */
TEST(deferred_deliveries_survive_router_and_leader_crashes)
{
    party p = { .text = "hello" };
    begin(&p, 3, 962);
    lose_quorum(&p);
    for (unsigned i = 0; i < 12; i++) {
        for (unsigned k = 0; k < 10; k++) {
            sim_post(k % 2 == 0 ? p.hal : p.dan, p.chats[k / 2 % 2], "while everything changes");
            sim_run(p.s, 100);
        }
        const char *node = i % 2 == 0 ? "router2" : sim_leader(p.s, i % 4 == 1 ? 0 : 2);
        if (node != NULL) {
            sim_kill(p.s, node);
            sim_run(p.s, 4000);
            sim_start(p.s, node);
        }
    }
    restore_quorum(&p);
    scenario_end(&p.s);
}
