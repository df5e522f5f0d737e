/* User erasure while stores crash and slots move. The erasure completes, and no replica keeps any of the user's
 * texts, or a forward of one. The ID's next owner finds no chat, and receives the later messages. */
#include "scenario.h"
#include "store/kv/tables.h"

#define CANARY "the quick brown canary"
#define TEXTS 60

static void move(sim *s, const char *qid)
{
    uint32_t to = 1 - sim_shard(s, qid);
    WITHIN(s, 20000,
           sim_move_slot(s, sim_slot(s, qid), to) && (sim_run(s, 50), sim_moving(s) || sim_shard(s, qid) == to));
}

/* Ends a test without the checker. scenario_end cannot be used, because its checker expects every acked text to be in
 * history, including erased ones. */
static void end(sim **s_p)
{
    assert_string_equal(sim_violations(*s_p), "");
    sim_destroy(s_p);
}

static void reuse_id(sim *s, sim_client *bob, const char *group)
{
    const char *direct = scenario_acked(s, sim_send(bob, "ann", "in between"), 20000)->chat;
    WITHIN(s, 20000, !sim_moving(s));
    sim_client *heir = sim_next_owner(s, "ann");
    sim_hello(heir, "edge1");
    WITHIN(s, 20000, sim_live(heir));
    assert_int_equal(heir->resync->n_chats, 0);
    const char *chats[] = { direct, group };
    for (size_t i = 0; i < 2; i++) {
        const sim_op *history = sim_history(heir, chats[i], 0, 0, true, 10);
        WITHIN(s, 20000, history->state != OP_WAITING);
        assert_int_equal(history->code, FAULT_NOT_FOUND);
    }
    WITHIN(s, 20000, sim_leader_rows(s, 0, STORE_TABLE_OUTBOX) + sim_leader_rows(s, 1, STORE_TABLE_OUTBOX) == 0);
    const uint64_t seq = scenario_acked(s, sim_send(bob, "ann", "later"), 20000)->seq;
    WITHIN(s, 20000, sim_find(heir, direct, seq) != NULL);
    assert_int_equal(heir->n_got, 1);
}

static void erase_while(uint64_t seed, bool dies, bool moves)
{
    char group[100], leader[32];
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 3, .seed = seed });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *chat = scenario_acked(s, sim_create(ann, "a group", "bob cat", false), 1000)->chat;
    snprintf(group, sizeof group, "default/%s", chat);
    for (int i = 0; i < TEXTS; i++) {
        scenario_acked(s, i % 2 ? sim_send(ann, "bob", CANARY) : sim_post(ann, chat, CANARY), 1000);
    }
    scenario_acked(s, sim_post(bob, chat, "of bob's"), 1000);
    /* Ann is in neither of the chats that get her text. */
    const Client__Sent *copy = scenario_acked(s, sim_forward(bob, "dan", chat, 2), 1000);
    scenario_acked(s, sim_forward(bob, "eve", copy->chat, copy->seq), 1000);
    sim_run(s, 1000);
    sim_bye(ann);
    assert_true(sim_rows_with(s, CANARY) >= 3 * TEXTS);
    WITHIN(s, 5000, sim_erase(s, "default/ann"));
    sim_run(s, (mesh_ms)(seed % 40));
    if (dies) {
        scenario_leader(s, sim_shard(s, group), leader);
        sim_kill(s, leader);
        sim_run(s, 300);
        sim_start(s, leader);
        sim_kill(s, "router1");
        sim_run(s, 300);
        sim_start(s, "router1");
    }
    if (moves) {
        move(s, group);
        move(s, "default/ann");
    }
    /* The erase request may be lost when a leader crashes, so repeat it, as `parley user erase` does. */
    WITHIN(s, 60000, sim_erased(s, "default/ann") || (sim_erase(s, "default/ann"), sim_run(s, 500), false));
    WITHIN(s, 60000, sim_rows_with(s, CANARY) == 0);
    assert_true(sim_rows_with(s, "of bob's") >= 3);
    WITHIN(s, 5000, sim_find(bob, chat, 2) != NULL);
    reuse_id(s, bob, chat);
    end(&s);
}

TEST(erasure_completes_despite_store_and_router_crashes)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        erase_while(3000 + seed * 7, true, false);
    }
}

TEST(erasure_completes_while_slots_move)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        erase_while(3100 + seed * 7, false, true);
    }
}

TEST(erasure_completes_despite_crashes_and_slot_moves)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        erase_while(3200 + seed * 7, true, true);
    }
}
