/* One history per shard (P14): replicas from before a restore, and stores that start without their data.
 * tests/random/recovery.c combines these disasters with other faults. */
#include "scenario.h"

#include "store/core/generation.h"

static unsigned long long generation_at(sim *s, const char *store)
{
    return scenario_store_metric(s, store, "parley_store_generation");
}

static bool leads(sim *s, const char *store)
{
    return scenario_store_metric(s, store, "parley_store_leader") != 0;
}

/* Restores a cluster of one shard onto store1, while the two other hosts have no power. */
static sim *restore_without_majority(uint64_t seed, sim_client **ann_p, const char **chat_p)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .has_operator = true, .seed = seed });
    *ann_p = scenario_connect(s, "ann", "phone", "edge1");
    *chat_p = scenario_acked(s, sim_send(*ann_p, "bob", "before"), 2000)->chat;
    assert_true(sim_backup_make(s));
    scenario_acked(s, sim_post(*ann_p, *chat_p, "only the old replicas have this"), 2000);
    sim_away(s, "store2", true);
    sim_away(s, "store3", true);
    assert_true(sim_restore(s));
    return s;
}

static void rebuild_and_end(sim **s_p)
{
    sim *s = *s_p;
    sim_heal_all(s);
    WITHIN(s, 5000, sim_is_outdated(s, "store2") && sim_is_outdated(s, "store3"));
    assert_int_equal(sim_disk_quarantines_at(s, "store2"), 0);
    sim_rebuild(s, "store2");
    sim_rebuild(s, "store3");
    WITHIN(s, 20000, sim_fully_replicated(s, 0));
    assert_int_equal(generation_at(s, "store2"), generation_at(s, "store1"));
    scenario_end(s_p);
}

TEST(old_majority_that_returns_after_a_restore_serves_nothing)
{
    sim_client *ann;
    const char *chat;
    sim *s = restore_without_majority(721, &ann, &chat);
    scenario_acked(s, sim_post(ann, chat, "after the restore"), 20000);
    sim_away(s, "store2", false);
    sim_away(s, "store3", false);
    scenario_acked(s, sim_post(ann, chat, "later"), 2000);
    sim_run(s, 5000);
    assert_true(leads(s, "store1") && !leads(s, "store2") && !leads(s, "store3"));
    assert_int_equal(generation_at(s, "store2"), MESH_GENERATION_FIRST);
    rebuild_and_end(&s);
}

TEST(router_stops_an_old_leader_that_cannot_reach_the_restored_store)
{
    sim_client *ann;
    const char *chat;
    sim *s = restore_without_majority(722, &ann, &chat);
    scenario_acked(s, sim_post(ann, chat, "after the restore"), 20000);
    for (int i = 0; i < 2; i++) {
        const char *old = i == 0 ? "store2" : "store3";
        sim_cut(s, old, "store1");
        sim_cut(s, old, "router1");
        sim_away(s, old, false);
    }
    WITHIN(s, 10000, leads(s, "store2") || leads(s, "store3"));
    sim_kill(s, "store1");
    sim_heal(s, "store2", "router1");
    sim_heal(s, "store3", "router1");
    sim_op *waiting = sim_post(ann, chat, "while only the old replicas are up");
    sim_run(s, 5000);
    assert_int_equal(waiting->state, OP_WAITING);

    /* The old replicas remember it, even if every node that told them has gone. */
    const char *const nodes[] = { "router1", "store2", "store3" };
    for (size_t i = 0; i < 3; i++) {
        sim_kill(s, nodes[i]);
    }
    for (size_t i = 0; i < 3; i++) {
        sim_start(s, nodes[i]);
    }
    sim_run(s, 5000);
    assert_true(waiting->state == OP_WAITING && sim_is_outdated(s, "store2") && sim_is_outdated(s, "store3"));
    sim_start(s, "store1");
    scenario_acked(s, waiting, 30000);
    rebuild_and_end(&s);
}

TEST(restored_shard_outdates_the_old_replicas_of_another_shard)
{
    sim *s =
        sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .replicas = 3, .has_operator = true, .seed = 730 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = scenario_group_at(s, ann, "bob", 1);
    assert_true(sim_backup_make(s));
    sim_away(s, "store5", true);
    sim_away(s, "store6", true);
    assert_true(sim_restore(s));
    sim_kill(s, "store4"); /* before it has announced its generation */
    sim_run(s, 2000);
    sim_away(s, "store5", false);
    sim_away(s, "store6", false);
    sim_op *waiting = sim_post(ann, chat, "needs the restored store");
    sim_run(s, 5000);
    assert_true(waiting->state == OP_WAITING && sim_is_outdated(s, "store5") && sim_is_outdated(s, "store6"));
    sim_destroy(&s);
}

TEST(later_restore_of_the_same_backup_wins)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .has_operator = true, .seed = 723 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "before"), 2000)->chat;
    assert_true(sim_backup_make(s) && sim_restore(s));
    WITHIN(s, 20000, sim_replicas_in_sync(s, "store1"));
    sim_run(s, 2000);
    unsigned long long first = generation_at(s, "store2");
    sim_clock_jump(s, -3600 * 1000); /* the record next to the directory outweighs the clock */
    sim_away(s, "store2", true);
    sim_away(s, "store3", true);
    assert_true(sim_restore(s));
    assert_true(generation_at(s, "store1") > first && first > MESH_GENERATION_FIRST);
    sim_away(s, "store2", false);
    sim_away(s, "store3", false);
    scenario_acked(s, sim_post(ann, chat, "after the second restore"), 30000);
    rebuild_and_end(&s);
}

/* Restarts the only store of shard 1 on an empty directory, and checks that its chat is unavailable instead of gone. */
static void check_unmounted(sim_conf conf, bool with_record, bool cut_off)
{
    conf.edges = conf.routers = 1;
    conf.shards = 2;
    sim *s = sim_new(conf);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = scenario_group_at(s, ann, "bob", 1);
    sim_run(s, 2000);
    sim_kill(s, "store2");
    sim_unmount_at(s, "store2", with_record);
    sim_kill(s, "router1"); /* only shard 0 remembers */
    sim_start(s, "router1");
    if (cut_off) {
        sim_cut(s, "store2", "router1");
    }
    sim_start(s, "store2");
    sim_run(s, STORE_GENERATION_WAIT_MS + 1000);
    assert_int_equal(leads(s, "store2"), with_record && cut_off);
    sim_heal_all(s);
    sim_op *post = sim_post(ann, chat, "needs the volume");
    sim_run(s, 10000);
    assert_true(post->state == OP_WAITING && store_core_is_stuck(sim_store_at(s, "store2")));
    sim_kill(s, "store2");
    sim_mount_at(s, "store2");
    sim_start(s, "store2");
    scenario_acked(s, post, 30000);
    scenario_end(&s);
}

TEST(empty_directory_is_no_new_shard_while_the_record_beside_it_survives)
{
    check_unmounted((sim_conf){ .seed = 724 }, false, true);
}

TEST(empty_directory_is_no_new_shard_while_shard_0_has_a_record)
{
    check_unmounted((sim_conf){ .seed = 725 }, true, false);
}

TEST(second_founding_is_refused_when_the_record_arrives_late)
{
    check_unmounted((sim_conf){ .seed = 726 }, true, true);
}

TEST(bootstrap_starts_a_lost_shard_0_above_the_epoch_of_the_running_routers)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .replicas = 3, .no_readers = true, .seed = 728 });
    for (int i = 0; i < 3; i++) { /* raises the epoch */
        sim_kill(s, "router2");
        sim_start(s, "router2");
        sim_run(s, 1000);
    }
    const char *const stores[] = { "store1", "store2", "store3" };
    for (size_t i = 0; i < 3; i++) {
        sim_kill(s, stores[i]);
        sim_unmount_at(s, stores[i], false);
    }
    sim_start(s, "store1");
    sim_start(s, "store2");
    sim_start(s, "store3");
    sim_run(s, 10000);
    assert_null(sim_leader(s, 0));
    sim_kill(s, "store3");
    sim_bootstrap_at(s, "store3");
    sim_start(s, "store3");
    WITHIN(s, 10000, generation_at(s, "store1") > MESH_GENERATION_FIRST && sim_replicas_in_sync(s, "store1"));
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "a new start"), 2000);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(bootstrap_does_nothing_while_a_replica_has_data)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .has_operator = true, .seed = 729 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "stays"), 2000);
    sim_kill(s, "store1");
    sim_disk_wipe_at(s, "store1");
    sim_bootstrap_at(s, "store1");
    sim_start(s, "store1");
    WITHIN(s, 20000, sim_replicas_in_sync(s, "store1"));
    assert_int_equal(generation_at(s, "store1"), MESH_GENERATION_FIRST);
    scenario_end(&s);
}

TEST(rebuild_does_not_wait_for_another_outdated_store)
{
    sim_client *ann;
    const char *chat;
    sim *s = restore_without_majority(740, &ann, &chat);
    scenario_acked(s, sim_post(ann, chat, "after the restore"), 20000);
    sim_away(s, "store2", false);
    sim_away(s, "store3", false);
    WITHIN(s, 5000, sim_is_outdated(s, "store2") && sim_is_outdated(s, "store3"));
    WITHIN(s, 5000, sim_linked(s, "store2", "store3"));
    sim_run(s, 2000);
    sim_rebuild(s, "store2");
    WITHIN(s, 3000, sim_switches_at(s, "store2") == 1);
    sim_rebuild(s, "store3");
    WITHIN(s, 20000, sim_fully_replicated(s, 0));
    scenario_end(&s);
}
