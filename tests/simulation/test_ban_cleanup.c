/* Tests the clean-up after a ban (store/apply/user/bans/ban_cleanup.h) at the size of a spam wave, and when it is
 * late. */
#include "scenario.h"

#include "store/apply/model/metrics.h"
#include "store/apply/user/bans/ban_cleanup.h"
#include "store/core/core_state.h"

#define SPAM "cheap coins"
#define EVE "default/eve"
#define SHARDS 2
#define CHATS 5000
#define VICTIMS_WHO_REPLY 10
#define PATIENCE_MS 200 /* for another user's message */

static sim *new_cluster(unsigned replicas, uint64_t seed)
{
    return sim_new((sim_conf){
        .edges = 1, .routers = 1, .shards = SHARDS, .replicas = replicas, .no_readers = true, .seed = seed });
}

static size_t rows(sim *s, char table)
{
    return sim_leader_rows(s, 0, table) + sim_leader_rows(s, 1, table);
}

static uint64_t messages_at(sim *s, const char *store)
{
    return mesh_stats_get(store_core_stats(sim_store_at(s, store)), STORE_M_MESSAGES);
}

/* Returns the number of the leaders' entries that have this text. */
static size_t entries_with(sim *s, const char *text)
{
    static const char table[] = { STORE_TABLE_ENTRY };
    size_t n = 0;
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        store_kv *kv = sim_store_at(s, sim_leader(s, shard))->fsm->kv;
        store_kv_iter *it = store_kv_iter_new(kv, (mesh_slice){ (const uint8_t *)table, 1 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            const mesh_slice value = store_kv_iter_value(it);
            n += memmem(value.data, value.size, text, strlen(text)) != NULL;
        }
        store_kv_iter_destroy(&it);
    }
    return n;
}

static void send_spam(sim *s, unsigned chats)
{
    sim_client *eve = scenario_connect(s, "eve", "phone", "edge1");
    for (unsigned i = 0; i < chats; i++) {
        char victim[16];
        snprintf(victim, sizeof victim, "u%u", i);
        scenario_acked(s, sim_send(eve, victim, SPAM), 5000);
    }
    sim_bye(eve);
    sim_run(s, 1000);
}

static bool is_finished(sim *s)
{
    return rows(s, STORE_TABLE_CHAIN_STEP) + rows(s, STORE_TABLE_BAN_CLEANUP) + rows(s, STORE_TABLE_OUTBOX) == 0;
}

static void await_end(sim *s)
{
    for (unsigned seconds = 0; seconds == 0 || !is_finished(s); seconds++) {
        assert_true(seconds < 60);
        sim_run(s, 1000);
    }
}

/* Lets `store` delete this many messages, while another user writes. */
static void run_beside(sim *s, sim_client *bystander, const char *store, uint64_t deletions)
{
    const uint64_t end = messages_at(s, store) + deletions;
    while (messages_at(s, store) < end) {
        scenario_acked(s, sim_send(bystander, "bob", "unrelated"), PATIENCE_MS);
        sim_run(s, 50);
        assert_in_range(rows(s, STORE_TABLE_CHAIN_STEP), 1, 2 * STORE_BAN_CLEANUP_LANES);
    }
}

TEST(ban_cleans_5000_chats_across_a_failover_and_a_slot_move)
{
    sim *s = new_cluster(3, 1301);
    send_spam(s, CHATS);
    for (unsigned i = 0; i < VICTIMS_WHO_REPLY; i++) {
        char victim[16];
        snprintf(victim, sizeof victim, "u%u", i);
        sim_client *c = scenario_connect(s, victim, "phone", "edge1");
        scenario_acked(s, sim_send(c, "eve", "go away"), 1000);
        sim_bye(c);
    }
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const uint32_t home = sim_shard(s, EVE);
    char leader[32];
    scenario_leader(s, home, leader);

    assert_true(sim_ban_user(s, EVE, true));
    run_beside(s, ann, leader, CHATS / 10);
    sim_kill(s, leader);
    sim_run(s, 100);
    WITHIN(s, 10000, sim_leader(s, home));
    assert_true(entries_with(s, SPAM) > CHATS / 2);
    sim_start(s, leader);

    for (unsigned i = 0; sim_shard(s, EVE) == home; i++) { /* a new leader may reject the first request */
        assert_true(i < 200 && sim_move_slot(s, sim_slot(s, EVE), 1 - home));
        sim_run(s, 50);
    }
    assert_true(entries_with(s, SPAM) > 0);

    await_end(s);
    sim_run(s, 5000); /* lets the restarted replica catch up */
    assert_int_equal(sim_rows_with(s, SPAM), 0);
    assert_int_equal(entries_with(s, "go away"), VICTIMS_WHO_REPLY);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(late_cleanup_spares_what_was_written_after_the_ban_was_lifted)
{
    sim *s = new_cluster(1, 1302);
    const uint32_t home = sim_shard(s, EVE);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *eve = scenario_connect(s, "eve", "phone", "edge1");
    const char *group = scenario_group_at(s, ann, "eve", 1 - home);
    const uint64_t seq = scenario_acked(s, sim_post(ann, group, "welcome"), 1000)->seq;
    scenario_acked(s, sim_post(eve, group, SPAM), 1000);
    scenario_acked(s, sim_change_message(eve, SIM_REACT, group, seq, "x"), 1000);
    sim_bye(eve);
    sim_run(s, 1000);

    sim_lose(s, "router1", sim_leader(s, home), MESH__MSG__BODY_DELIVER, 1000); /* holds up the clean-up */
    assert_true(sim_ban_user(s, EVE, true));
    sim_run(s, 10);
    assert_true(sim_ban_user(s, EVE, false));
    sim_run(s, 10);
    eve = scenario_connect(s, "eve", "laptop", "edge1");
    scenario_acked(s, sim_post(eve, group, "sorry"), 1000);
    scenario_acked(s, sim_change_message(eve, SIM_REACT_OFF, group, seq, "x"), 1000);
    const uint64_t last = scenario_acked(s, sim_change_message(eve, SIM_REACT, group, seq, "x"), 1000)->seq;
    assert_int_equal(entries_with(s, SPAM), 1);

    sim_lose_none(s);
    await_end(s);
    assert_int_equal(sim_rows_with(s, SPAM), 0);
    assert_int_equal(entries_with(s, "sorry"), 1);
    assert_int_equal(sim_find(ann, group, last + 1)->message->kind, CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED);
    assert_null(sim_find(ann, group, last + 2)); /* the reaction stays */
    sim_destroy(&s);
}

static uint64_t notices(sim *s)
{
    uint64_t n = 0;
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        n += mesh_stats_get(store_core_stats(sim_store_at(s, sim_leader(s, shard))), STORE_M_MARKS_OWED);
    }
    return n;
}

static void hold_up_cleanup(sim *s)
{
    sim_lose(s, "router1", sim_leader(s, sim_shard(s, EVE)), MESH__MSG__BODY_DELIVER, 1000);
}

/* Returns the number of notices that this many bans cause, if all arrive while the first clean-up runs. */
static uint64_t cost_of_bans(unsigned bans)
{
    sim *s = new_cluster(1, 1303);
    send_spam(s, 200);
    const uint64_t before = notices(s);
    hold_up_cleanup(s);
    for (unsigned i = 0; i < bans; i++) {
        assert_true(sim_ban_user(s, EVE, true));
        sim_run(s, 5);
    }
    sim_lose_none(s);
    await_end(s);
    assert_int_equal(sim_rows_with(s, SPAM), 0);
    const uint64_t cost = notices(s) - before;
    sim_destroy(&s);
    return cost;
}

TEST(repeated_bans_add_one_cleanup)
{
    const uint64_t one = cost_of_bans(1);
    assert_in_range(cost_of_bans(50), one + 1, 2 * one);
}

TEST(waiting_cleanup_deletes_what_the_running_one_spares)
{
    sim *s = new_cluster(1, 1304);
    send_spam(s, 50);
    hold_up_cleanup(s);
    assert_true(sim_ban_user(s, EVE, true));
    sim_run(s, 10);
    assert_true(sim_ban_user(s, EVE, true));
    sim_run(s, 10);
    assert_true(sim_ban_user(s, EVE, false));
    sim_run(s, 10);
    send_spam(s, 50);
    assert_int_equal(entries_with(s, SPAM), 100);
    assert_true(sim_ban_user(s, EVE, true));
    sim_run(s, 10);
    sim_lose_none(s);
    await_end(s);
    assert_int_equal(sim_rows_with(s, SPAM), 0);
    sim_destroy(&s);
}

TEST(cleanup_does_not_wait_for_a_stalled_lane)
{
    sim *s = new_cluster(1, 1305);
    send_spam(s, 1);
    hold_up_cleanup(s);
    const mesh_ms pauses[] = { 0, 1000, STORE_BAN_CLEANUP_STALL_MS };
    for (size_t i = 0; i < sizeof pauses / sizeof *pauses; i++) {
        sim_run(s, pauses[i]);
        assert_true(sim_ban_user(s, EVE, true));
        sim_run(s, 10);
        assert_int_equal(rows(s, STORE_TABLE_CHAIN_STEP), i < 2 ? 2 : 3); /* one step announces the ban */
    }
    sim_lose_none(s);
    await_end(s);
    assert_int_equal(sim_rows_with(s, SPAM), 0);
    sim_destroy(&s);
}

TEST(cleanup_hides_a_reaction_to_the_users_own_message)
{
    sim *s = new_cluster(1, 1305);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *eve = scenario_connect(s, "eve", "phone", "edge1");
    const char *group = scenario_group_at(s, ann, "eve", 0);
    const uint64_t seq = scenario_acked(s, sim_post(eve, group, SPAM), 1000)->seq;
    scenario_acked(s, sim_change_message(eve, SIM_REACT, group, seq, "x"), 1000);
    sim_bye(eve);
    sim_run(s, 1000);
    assert_true(sim_ban_user(s, EVE, true));
    await_end(s);

    const sim_op *op = sim_history(ann, group, 0, 0, true, 10);
    WITHIN(s, 1000, op->state == OP_DONE);
    for (size_t i = 0; i < op->answer->page->n_messages; i++) {
        assert_string_equal(op->answer->page->messages[i]->reaction, "");
    }
    sim_destroy(&s);
}
