/* Load shedding: a store receives three times the load that its disk can handle. Most accepted requests are acked
 * promptly. Excess requests fail immediately with `busy` and are not stored. */
#include "scenario.h"

#define PEOPLE 30
#define SECONDS 6
#define PER_S 300
/* Message size in bytes. 13 such messages fill a Raft log entry, and one disk sync covers up to STORE_PIPELINE
 * entries. */
#define BODY 20000

typedef struct tally {
    unsigned in_time, late, busy, unavailable;
} tally;

static void send_once(sim_client *from, const char *to, const char *id, const char *body)
{
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.to = (char *)(uintptr_t)to;
    send.client_msg_id = (char *)(uintptr_t)id;
    send.body = (char *)(uintptr_t)body;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    (void)sim_ask(from, &request, false);
}

static void flood(sim *s, sim_client *people[PEOPLE])
{
    static char body[BODY + 1];
    memset(body, 'x', BODY);
    for (unsigned i = 0; i < SECONDS * PER_S; i++) {
        char id[32];
        snprintf(id, sizeof id, "flood-%u", i);
        send_once(people[i % PEOPLE], people[(i + 1) % PEOPLE]->user, id, body);
        sim_run(s, i % 3 == 0 ? 4 : 3);
    }
}

static tally count(sim *s, mesh_ms since)
{
    tally t = { 0 };
    for (const sim_op *op = sim_ops(s); op; op = op->next_all) {
        if (op->asked >= since && op->state == OP_DONE) {
            *(op->answered - op->asked <= 3000 ? &t.in_time : &t.late) += 1;
        } else if (op->asked >= since) {
            *(op->code == FAULT_BUSY ? &t.busy : &t.unavailable) += 1;
        }
    }
    return t;
}

/* Overloads a store whose disk is 1,800 times slower than usual. Such a store can log about 130 messages of BODY bytes
 * per second. */
static void flood_slow_disk(uint64_t seed, tally *sum)
{
    sim *s = scenario_new(1, 1, seed);
    sim_client *people[PEOPLE];
    for (unsigned i = 0; i < PEOPLE; i++) {
        char name[16];
        snprintf(name, sizeof name, "p%u", i);
        people[i] = scenario_connect(s, name, "phone", "edge1");
        people[i]->ack_ms = 100;
    }
    unsigned long long stored = scenario_store_metric(s, "store1", "parley_store_messages_total");
    mesh_ms begin = sim_now(s);
    sim_disk_slow(s, 1800);
    flood(s, people);
    sim_run(s, 6000);
    tally t = count(s, begin);
    stored = scenario_store_metric(s, "store1", "parley_store_messages_total") - stored;
    print_message("in time %u, late %u, busy %u, unavailable %u, stored %llu\n", t.in_time, t.late, t.busy,
                  t.unavailable, stored);
    assert_int_equal(t.unavailable, 0);
    assert_int_equal(t.in_time + t.late, stored);
    assert_in_range(t.busy, SECONDS * PER_S / 3, SECONDS * PER_S * 3 / 4);
    sum->in_time += t.in_time;
    sum->late += t.late;
    sim_disk_slow(s, 1);
    scenario_acked(s, sim_send(people[0], "p1", "and now?"), 1000);
    scenario_end(&s);
}

TEST(overloaded_store_acks_promptly_or_rejects)
{
    tally sum = { 0 };
    for (uint64_t seed = 90; seed < 90 + test_sized(2, 8); seed++) {
        flood_slow_disk(seed, &sum);
    }
    /* some acks may be late, because one sync can take a second on this disk */
    assert_true(sum.in_time >= 4 * sum.late);
}

/* ---- more messages than a store and a router can process ---- */

#define EDGES 4
#define CROWD 24
/* Time that a busy node takes for each inter-node message. One chat message needs several of these. */
#define WORK_MS 10

/* The leader and a router have a backlog of several seconds. Both routers still renew their leases, and the followers
 * still receive heartbeats. */
TEST(overloaded_nodes_are_not_declared_dead)
{
    char leader[32];
    sim *s = sim_new((sim_conf){ .edges = EDGES, .routers = 2, .replicas = 3, .seed = 96 });
    sim_client *people[CROWD];
    for (unsigned i = 0; i < CROWD; i++) {
        char name[16], edge[16];
        snprintf(name, sizeof name, "p%u", i);
        snprintf(edge, sizeof edge, "edge%u", 1 + i % EDGES);
        people[i] = scenario_connect(s, name, "phone", edge);
        people[i]->ack_ms = 1000;
    }
    scenario_leader(s, 0, leader);
    uint64_t epoch = sim_epoch(s, "edge1");
    unsigned long long term = scenario_store_metric(s, leader, "parley_store_term");
    sim_busy(s, leader, WORK_MS);
    sim_busy(s, "router1", WORK_MS);
    for (unsigned i = 0; i < 3000; i++) {
        char id[32];
        snprintf(id, sizeof id, "crowd-%u", i);
        send_once(people[i % CROWD], people[(i + 1) % CROWD]->user, id, "hi");
        sim_run(s, 5);
    }
    assert_string_equal(sim_leader(s, 0), leader);
    assert_int_equal(scenario_store_metric(s, leader, "parley_store_term"), term);
    assert_int_equal(sim_epoch(s, "edge1"), epoch);
    sim_busy(s, leader, 0);
    sim_busy(s, "router1", 0);
    scenario_end(&s);
}
