/* Daily quotas for new chats and invitations. The user's store counts them, so they apply across all edges and survive
 * failovers. */
#include "scenario.h"

#include "mesh/base/id.h"

static void expect_limited(sim *s, sim_op *op)
{
    op->keep = false; /* otherwise the client would retry the request a day later */
    WITHIN(s, 5000, op->code == FAULT_RATE_LIMITED);
    assert_int_equal(op->answer->error->retry, CLIENT__RETRY__RETRY_SAME);
    assert_in_range(op->answer->error->after_ms, 23 * 3600 * 1000, 24 * 3600 * 1000);
}

/* Checks the quotas in a cluster with this many shards. With one shard, the store checks the quota and creates the chat
 * in one log entry. With three, it must query other shards. */
static void check_quotas(unsigned shards)
{
    sim *s = sim_new((sim_conf){
        .edges = 2, .routers = 2, .shards = shards, .replicas = 3, .new_chats = 7, .invitations = 5, .seed = 911 });
    sim_client *phone = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge2");
    static const char *const people[] = { "bob", "cat", "dan", "eve", "fay" };
    for (int i = 0; i < 5; i++) {
        scenario_acked(s, sim_send(i % 2 ? phone : laptop, people[i], "hello"), 5000);
        if (i < 3) {
            char leader[32];
            scenario_leader(s, (uint32_t)i % shards, leader);
            sim_kill(s, leader);
            sim_run(s, 1000);
            sim_start(s, leader);
        }
    }
    const char *group = scenario_acked(s, sim_create(phone, "four of us", "bob cat dan", false), 5000)->chat;
    scenario_acked(s, sim_create(laptop, "nobody yet", "", false), 5000);
    expect_limited(s, sim_send(phone, "gil", "the eighth"));
    expect_limited(s, sim_create(laptop, "the eighth, too", "", false));
    for (int i = 0; i < 5; i++) { /* existing chats are not limited */
        scenario_acked(s, sim_send(phone, people[i], "how are you?"), 5000);
    }
    scenario_acked(s, sim_add(laptop, group, "eve fay"), 5000);
    expect_limited(s, sim_add(phone, group, "gil"));
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    scenario_acked(s, sim_send(bob, "gil", "bob's day is his own"), 5000);
    scenario_end(&s);
}

TEST(daily_quotas_are_shared_by_all_edges)
{
    check_quotas(1);
    check_quotas(3);
}

static uint32_t shard_of(sim *s, const char *user)
{
    mesh_qid qid;
    assert_int_equal(mesh_qid_make("default", user, &qid), MESH_OK);
    return sim_shard(s, qid.s);
}

/* While a shard is down, inviting its users fails and the client retries. Each invitation must still count only
 * once. */
TEST(retries_during_an_outage_use_no_quota)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 3, .replicas = 1, .invitations = 7, .seed = 912 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    uint32_t own = shard_of(s, "ann"), lost = (own + 1) % 3;
    const char *group = scenario_group_at(s, ann, "", own);
    char people[7][16], five[96], leader[32];
    for (int i = 0, n = 0; n < 7; i++) {
        snprintf(people[n], sizeof people[n], "p%d", i);
        n += shard_of(s, people[n]) == lost ? 1 : 0;
    }
    snprintf(five, sizeof five, "%s %s %s %s %s", people[0], people[1], people[2], people[3], people[4]);
    scenario_leader(s, lost, leader);
    sim_kill(s, leader);
    sim_op *op = sim_add(ann, group, five);
    WITHIN(s, 60000, op->tries > 5);
    assert_int_equal(op->code, FAULT_UNAVAILABLE);
    sim_start(s, leader);
    scenario_acked(s, op, 20000);
    scenario_acked(s, sim_add(ann, group, people[5]), 5000);
    scenario_acked(s, sim_add(ann, group, people[6]), 5000);
    expect_limited(s, sim_add(ann, group, "gil"));
    scenario_end(&s);
}
