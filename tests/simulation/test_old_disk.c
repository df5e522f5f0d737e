/* One replica restarts on an old image of its disk. Regardless of which replica is the leader, the stale data is
 * quarantined and then rebuilt from the other replicas. No acked message is lost. */
#include "scenario.h"

/* Time for each replica to record on disk how much of the log the other replicas have confirmed. */
#define CONFIRMED_MS 1500

typedef struct trio {
    sim *s;
    sim_client *ann, *bob;
    char lead[32], old[32], other[32];
    unsigned sent;
} trio;

static void send_messages(trio *t, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        scenario_acked(t->s, sim_send(t->ann, "bob", "one of many"), 15000);
    }
    t->sent += n;
}

/* Creates three replicas, saves a disk image of the replica `old`, and then writes more messages so that the image is
 * stale. */
static trio trio_new(uint64_t seed)
{
    trio t = { .s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = seed }) };
    t.ann = scenario_connect(t.s, "ann", "phone", "edge1");
    t.bob = scenario_connect(t.s, "bob", "phone", "edge1");
    send_messages(&t, 3);
    WITHIN(t.s, 5000, sim_leader(t.s, 0));
    snprintf(t.lead, sizeof t.lead, "%s", sim_leader(t.s, 0));
    unsigned lead = (unsigned)(t.lead[5] - '0');
    snprintf(t.old, sizeof t.old, "store%u", lead % 3 + 1);
    snprintf(t.other, sizeof t.other, "store%u", (lead + 1) % 3 + 1);
    sim_disk_keep_at(t.s, t.old);
    send_messages(&t, 10);
    sim_run(t.s, CONFIRMED_MS);
    return t;
}

static void put_back(const trio *t)
{
    if (sim_alive(t->s, t->old)) {
        sim_kill(t->s, t->old);
    }
    assert_true(sim_disk_stale_at(t->s, t->old));
    sim_start(t->s, t->old);
}

static void trio_end(trio *t)
{
    WITHIN(t->s, 20000, sim_disk_quarantines_at(t->s, t->old) == 1 && sim_disk_sound(t->s, t->old) == 3);
    send_messages(t, 3);
    WITHIN(t->s, 5000, t->bob->n_got == t->sent);
    assert_int_equal(sim_disk_quarantines_at(t->s, t->lead) + sim_disk_quarantines_at(t->s, t->other), 0);
    scenario_end(&t->s);
}

/* A replica returns with an old disk after an election. In the new Raft term, the replica has not yet confirmed any log
 * entries to the leader. The leader must still detect that the disk is stale. */
TEST(stale_disk_is_detected_in_a_later_term)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        trio t = trio_new(1300 + seed);
        sim_kill(t.s, t.old);
        sim_kill(t.s, t.lead);
        sim_kill(t.s, t.other);
        sim_start(t.s, t.lead);
        sim_start(t.s, t.other);
        send_messages(&t, 2);
        put_back(&t);
        trio_end(&t);
    }
}

TEST(stale_disk_is_detected_after_all_replicas_restart)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        trio t = trio_new(1310 + seed);
        sim_kill(t.s, t.lead);
        sim_kill(t.s, t.other);
        put_back(&t);
        sim_run(t.s, (mesh_ms)sim_random(t.s, 3000));
        sim_start(t.s, t.other);
        sim_run(t.s, (mesh_ms)sim_random(t.s, 300));
        sim_start(t.s, t.lead);
        trio_end(&t);
    }
}

TEST(stale_disk_is_detected_while_the_leader_is_down)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        trio t = trio_new(1320 + seed);
        sim_kill(t.s, t.lead);
        put_back(&t);
        WITHIN(t.s, 2000, sim_disk_quarantines_at(t.s, t.old) == 1);
        sim_run(t.s, 5000);
        assert_null(sim_leader(t.s, 0)); /* one replica out of three is not a quorum */
        sim_start(t.s, t.lead);
        trio_end(&t);
    }
}
