/* A shard is recovered from data that is older than a slot move, and gives up the slots that have left it. */
#include "scenario.h"
#include "store/cold/cold.h"
#include "store/core/core_state.h"
#include "tests/simulator/archive.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/salvage.h"

#define WAIT_MS 30000
#define OLD_NODE "router2"

typedef struct world {
    sim *s;
    unsigned replicas;
    sim_client *ann, *gil;
    const char *chat;
    unsigned slot; /* the chat's */
    char qid[100];
    char kept_store[32];
    mesh_ms kept_at;
} world;

static const sim_op *answered(world *w, const sim_op *op)
{
    WITHIN(w->s, WAIT_MS, op->state != OP_WAITING);
    sim_run(w->s, 1000);
    return op;
}

static const sim_op *finished(world *w, const sim_op *op)
{
    assert_int_equal(answered(w, op)->state, OP_DONE);
    return op;
}

static uint64_t post(world *w, const char *text)
{
    return sim_sent(finished(w, sim_post(w->ann, w->chat, text)))->seq;
}

static world start(sim_conf conf)
{
    conf.edges = 1;
    conf.routers = 2;
    conf.shards = 3;
    conf.seed = 16600;
    conf.has_operator = conf.old_node != NULL;
    world w = { .s = sim_new(conf), .replicas = conf.replicas };
    w.ann = scenario_connect(w.s, "ann", "phone", "edge1");
    w.gil = scenario_connect(w.s, "gil", "phone", "edge1");
    return w;
}

static void create_chat(world *w, uint32_t shard)
{
    w->chat = scenario_group_at(w->s, w->ann, "gil", shard);
    snprintf(w->qid, sizeof w->qid, "default/%s", w->chat);
    w->slot = sim_slot(w->s, w->qid);
    post(w, "kept");
}

static void move_id(world *w, const char *qid, uint32_t to)
{
    sim_run(w->s, 1000); /* a slot that has just arrived cannot leave yet */
    assert_true(sim_move_slot(w->s, sim_slot(w->s, qid), to));
    WITHIN(w->s, WAIT_MS, sim_shard(w->s, qid) == to && !sim_moving(w->s));
}

static void move(world *w, uint32_t to)
{
    move_id(w, w->qid, to);
}

static void keep(world *w, uint32_t shard)
{
    snprintf(w->kept_store, sizeof w->kept_store, "store%u", shard * w->replicas + 1);
    w->kept_at = sim_salvage_keep(w->s, w->kept_store);
}

static void recover(world *w, sim_recovery how)
{
    sim_salvage_image(w->s, w->kept_store, how, w->kept_at);
    WITHIN(w->s, WAIT_MS, sim_salvage_is_reconciled(w->s));
}

/* Returns the state of the chat's slot at the shard's leader, or -1. */
static int state_on(world *w, uint32_t shard)
{
    const char *leader = sim_leader(w->s, shard);
    return leader != NULL ? (int)sim_store_at(w->s, leader)->fsm->slots[w->slot].state : -1;
}

static void finalize(world *w)
{
    sim_kill(w->s, OLD_NODE);
    sim_upgrade(w->s, OLD_NODE);
    sim_start(w->s, OLD_NODE);
    sim_finalize(w->s, 0);
}

static void assert_last_message(world *w, const char *text)
{
    const Client__Page *page = finished(w, sim_history(w->ann, w->chat, 0, 0, false, 1))->answer->page;
    assert_int_equal(page->n_messages, 1);
    assert_string_equal(page->messages[0]->body, text);
}

static void assert_backup_restores(world *w)
{
    post(w, "before the backup");
    assert_true(sim_backup_make(w->s));
    assert_true(sim_restore(w->s));
    sim_settle(w->s);
    assert_last_message(w, "before the backup");
}

static void end(world *w)
{
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

TEST(backup_and_archive_restore_after_the_recovery_of_any_earlier_owner)
{
    for (uint32_t shard = 0; shard < 2; shard++) {
        for (unsigned has_arrived = 0; has_arrived < 2; has_arrived++) {
            world w = start((sim_conf){ .replicas = 1, .archives = true });
            create_chat(&w, has_arrived ? 1 - shard : shard);
            if (has_arrived) {
                move(&w, shard);
            }
            keep(&w, shard);
            move(&w, 2);
            const uint64_t seq = post(&w, "after the move");
            recover(&w, has_arrived ? SIM_NEW_ERA : SIM_SALVAGE);

            assert_int_equal(post(&w, "after the recovery"), seq + 1);
            assert_int_equal(state_on(&w, shard), STORE_SLOT_GONE);
            sim_settle(w.s);
            sim_check_archive(w.s);
            assert_int_not_equal(sim_archive_counted(w.s).map, 0);
            assert_backup_restores(&w);
            end(&w);
        }
    }
}

TEST(pause_lasts_until_the_slots_are_given_up_and_the_next_leader_deletes_them)
{
    world w = start((sim_conf){ .replicas = 3 });
    create_chat(&w, 0);
    move(&w, 1);
    keep(&w, 1);
    move(&w, 2);
    sim_salvage_image(w.s, w.kept_store, SIM_SALVAGE, w.kept_at);
    static const char *const stores[] = { "store4", "store5", "store6" };
    for (size_t i = 0; i < 3; i++) {
        sim_lose(w.s, stores[i], NULL, MESH__MSG__BODY_SLOTS_REPORT, 1000);
    }
    WITHIN(w.s, WAIT_MS, sim_fully_replicated(w.s, 1));
    sim_run(w.s, 3000);
    char leader[32];
    scenario_leader(w.s, 1, leader);
    assert_int_equal(scenario_store_metric(w.s, leader, "parley_store_paused"), 1);
    assert_int_equal(state_on(&w, 1), STORE_SLOT_HELD); /* the map alone is no proof */

    sim_lose_none(w.s);
    WITHIN(w.s, WAIT_MS, state_on(&w, 1) >= 0 && state_on(&w, 1) != STORE_SLOT_HELD);
    sim_kill(w.s, sim_leader(w.s, 1));
    WITHIN(w.s, WAIT_MS, sim_salvage_is_reconciled(w.s) && state_on(&w, 1) == STORE_SLOT_GONE);
    assert_backup_restores(&w);
    end(&w);
}

TEST(copy_from_before_finalize_gives_up_its_slots_during_the_pause)
{
    for (uint32_t shard = 0; shard < 2; shard++) {
        world w = start((sim_conf){ .replicas = 1, .old_node = OLD_NODE });
        create_chat(&w, 1 - shard);
        move(&w, shard);
        keep(&w, shard);
        finalize(&w);
        move(&w, 2);
        sim_kill(w.s, "router1"); /* they forget the cluster's level */
        sim_kill(w.s, "router2");
        sim_salvage_image(w.s, w.kept_store, SIM_SALVAGE, w.kept_at);
        sim_lose(w.s, w.kept_store, NULL, MESH__MSG__BODY_SLOTS_REPORT, 1000);
        sim_start(w.s, "router1");
        sim_start(w.s, "router2");
        sim_run(w.s, 10000);
        assert_int_equal(scenario_store_metric(w.s, w.kept_store, "parley_store_paused"), 1);

        sim_lose_none(w.s);
        WITHIN(w.s, WAIT_MS, sim_salvage_is_reconciled(w.s));
        assert_int_not_equal(state_on(&w, shard), STORE_SLOT_HELD);
        end(&w);
    }
}

/* ---- moves that the recovered shard has forgotten ---- */

TEST(slot_that_has_left_and_returned_since_the_copy_moves_again)
{
    for (uint32_t shard = 0; shard < 2; shard++) {
        for (unsigned is_to_former_owner = 0; is_to_former_owner < 2; is_to_former_owner++) {
            world w = start((sim_conf){ .replicas = 1 });
            create_chat(&w, shard);
            keep(&w, shard);
            move(&w, 2);
            move(&w, shard);
            recover(&w, SIM_NEW_ERA);
            post(&w, "after the recovery");
            move(&w, is_to_former_owner ? 2 : 1 - shard);
            assert_last_message(&w, "after the recovery");
            assert_backup_restores(&w);
            end(&w);
        }
    }
}

TEST(move_that_was_running_in_the_copy_starts_over_if_the_slot_has_returned)
{
    for (uint32_t shard = 0; shard < 2; shard++) {
        world w = start((sim_conf){ .replicas = 1 });
        create_chat(&w, shard);
        keep(&w, shard);
        sim_lose(w.s, "store3", NULL, MESH__MSG__BODY_SLOT_ROWS, 1000);
        assert_true(sim_move_slot(w.s, w.slot, 2));
        sim_run(w.s, 3000);
        sim_disk_keep_at(w.s, w.kept_store);
        sim_lose_none(w.s);
        sim_heal_present(w.s);
        WITHIN(w.s, WAIT_MS, sim_shard(w.s, w.qid) == 2 && !sim_moving(w.s));
        move(&w, shard);
        recover(&w, SIM_SALVAGE);
        WITHIN(w.s, WAIT_MS, sim_shard(w.s, w.qid) == 2 && !sim_moving(w.s));
        assert_last_message(&w, "kept");
        end(&w);
    }
}

static bool has_resumed(world *w, uint32_t shard)
{
    const char *leader = sim_leader(w->s, shard);
    return leader != NULL && sim_store_at(w->s, leader)->fsm->recovery == STORE_RECOVERY(DONE);
}

TEST(slot_of_a_shard_that_has_started_empty_moves_again)
{
    world w = start((sim_conf){ .replicas = 1 });
    create_chat(&w, 0);
    move(&w, 1);
    keep(&w, 1);
    sim_salvage_image(w.s, w.kept_store, SIM_BOOTSTRAP, w.kept_at);
    WITHIN(w.s, WAIT_MS, has_resumed(&w, 1) && sim_salvage_is_reconciled(w.s));
    move(&w, 0);
    assert_int_equal(state_on(&w, 0), STORE_SLOT_HELD);
    end(&w);
}

TEST(old_copy_of_a_former_owner_does_not_take_a_slot_from_a_recovered_shard_0)
{
    world w = start((sim_conf){ .replicas = 1 });
    create_chat(&w, 0);
    keep(&w, 0);
    move(&w, 1);
    world former = w;
    keep(&former, 1);
    move(&w, 0);
    recover(&w, SIM_NEW_ERA);
    post(&w, "only on shard 0");
    recover(&former, SIM_NEW_ERA);
    sim_run(w.s, 2 * STORE_SLOT_MOVE_MAP_MS);
    assert_last_message(&w, "only on shard 0");

    move(&w, 2);
    WITHIN(w.s, WAIT_MS, state_on(&w, 1) == STORE_SLOT_GONE);
    assert_last_message(&w, "only on shard 0");
    end(&w);
}

TEST(recovered_shard_0_waits_for_its_former_slot_that_is_between_two_other_shards)
{
    world w = start((sim_conf){ .replicas = 1 });
    create_chat(&w, 0);
    keep(&w, 0);
    move(&w, 1);
    post(&w, "after the move");
    assert_true(sim_move_slot(w.s, w.slot, 2));
    for (unsigned ms = 0; state_on(&w, 1) != STORE_SLOT_LEAVING; ms++) {
        assert_true(ms < WAIT_MS);
        sim_run(w.s, 1);
    }
    sim_lose(w.s, "store3", NULL, MESH__MSG__BODY_SLOT_ROWS, 1000);
    sim_salvage_image(w.s, w.kept_store, SIM_NEW_ERA, w.kept_at);
    sim_run(w.s, 10000);
    assert_int_equal(state_on(&w, 2), STORE_SLOT_ARRIVING);
    assert_int_equal(scenario_store_metric(w.s, w.kept_store, "parley_store_paused"), 1);

    sim_lose_none(w.s);
    WITHIN(w.s, WAIT_MS, sim_salvage_is_reconciled(w.s));
    assert_last_message(&w, "after the move");
    assert_backup_restores(&w);
    end(&w);
}

TEST(only_copy_stays_if_both_shards_are_recovered_from_before_the_move)
{
    world w = start((sim_conf){ .replicas = 1 });
    create_chat(&w, 1);
    post(&w, "the only copy");
    keep(&w, 1);
    world target = w;
    keep(&target, 2);
    move(&w, 2);
    sim_salvage_image(w.s, target.kept_store, SIM_NEW_ERA, target.kept_at);
    recover(&w, SIM_NEW_ERA);
    sim_run(w.s, 2 * STORE_SLOT_MOVE_MAP_MS);
    assert_int_equal(state_on(&w, 1), STORE_SLOT_BY_MAP);
    assert_true(sim_rows_with(w.s, "the only copy") > 0);
    end(&w);
}

/* ---- stale rows ---- */

TEST(text_that_was_deleted_after_the_move_is_not_copied_for_local_inboxes)
{
    world w = start((sim_conf){ .replicas = 1 });
    const uint32_t home = sim_shard(w.s, "default/gil");
    create_chat(&w, home);
    sim_bye(w.gil); /* so that the inbox keeps its reference */
    const uint64_t seq = post(&w, "a word too many");
    keep(&w, home);
    move(&w, (home + 1) % 3);
    finished(&w, sim_change_message(w.ann, SIM_DELETE, w.chat, seq, ""));
    recover(&w, SIM_SALVAGE);
    WITHIN(w.s, WAIT_MS, state_on(&w, home) == STORE_SLOT_GONE);
    sim_run(w.s, 3000);
    assert_int_equal(sim_rows_with(w.s, "a word too many"), 0);
    end(&w);
}

/* Leaves a removed member's rows on shard 1, which has either received the slot or been its first owner. */
static world recover_with_stale_member(const char *old_node, bool has_arrived)
{
    world w = start((sim_conf){ .replicas = 1, .old_node = old_node });
    create_chat(&w, has_arrived ? 0 : 1);
    finished(&w, sim_convert(w.ann, w.chat, true));
    if (has_arrived) {
        move(&w, 1);
    }
    keep(&w, 1);
    move(&w, 2);
    finished(&w, sim_remove(w.ann, w.chat, "gil"));
    post(&w, "secret");
    recover(&w, SIM_NEW_ERA);
    return w;
}

static void assert_member_stays_removed(world *w)
{
    assert_last_message(w, "secret");
    const Client__Page *page = finished(w, sim_history(w->gil, w->chat, 0, 0, false, 10))->answer->page;
    assert_true(page->n_messages > 0); /* a former member keeps the history up to the removal */
    for (size_t i = 0; i < page->n_messages; i++) {
        assert_string_not_equal(page->messages[i]->body, "secret");
    }
}

TEST(removed_subscriber_does_not_return_with_the_slot)
{
    for (unsigned has_arrived = 0; has_arrived < 2; has_arrived++) {
        world w = recover_with_stale_member(NULL, has_arrived);
        move(&w, 1);
        assert_member_stays_removed(&w);
        end(&w);
    }
}

TEST(slot_that_the_previous_release_has_kept_is_given_up_after_finalize)
{
    for (unsigned has_arrived = 0; has_arrived < 2; has_arrived++) {
        world w = recover_with_stale_member(OLD_NODE, has_arrived);
        sim_run(w.s, 3000);
        assert_int_equal(state_on(&w, 1), has_arrived ? STORE_SLOT_HELD : STORE_SLOT_BY_MAP);
        finalize(&w);
        WITHIN(w.s, WAIT_MS, state_on(&w, 1) == STORE_SLOT_GONE);
        assert_backup_restores(&w);
        end(&w);
    }
}

TEST(arrival_waits_for_finalize_and_then_discards_the_stale_rows_by_itself)
{
    for (unsigned has_arrived = 0; has_arrived < 2; has_arrived++) {
        world w = recover_with_stale_member(OLD_NODE, has_arrived);
        assert_true(sim_move_slot(w.s, w.slot, 1));
        sim_run(w.s, 3000);
        assert_int_equal(sim_shard(w.s, w.qid), 2);
        assert_member_stays_removed(&w);

        sim_lose(w.s, w.kept_store, NULL, MESH__MSG__BODY_SLOTS_REPORT, 1000);
        finalize(&w);
        WITHIN(w.s, WAIT_MS, sim_shard(w.s, w.qid) == 1 && !sim_moving(w.s));
        assert_member_stays_removed(&w);
        end(&w);
    }
}

TEST(inbox_that_has_left_the_recovered_shard_loses_nothing)
{
    world w = start((sim_conf){ .replicas = 1 });
    const uint32_t home = sim_shard(w.s, "default/gil"), other = (home + 1) % 3;
    create_chat(&w, other);
    keep(&w, home);
    move_id(&w, "default/gil", other);
    post(&w, "after the move");
    recover(&w, SIM_SALVAGE);
    move_id(&w, "default/gil", home);
    const uint64_t seq = post(&w, "back home");
    assert_non_null(sim_find(w.gil, w.chat, seq));
    assert_backup_restores(&w);
    end(&w);
}

static void add_segment(world *w)
{
    for (unsigned i = 0; i < 4; i++) {
        post(w, "old words");
    }
    assert_true(sim_cold_command(w->s, MESH__COLD_OP__COLD_OFFLOAD, "").sum.blocks > 0);
}

TEST(adoption_does_not_delete_the_cold_history_of_a_slot_that_has_left)
{
    for (unsigned is_finalized = 0; is_finalized < 2; is_finalized++) {
        sim_bucket *bucket = sim_bucket_new(16600);
        world w = start((sim_conf){ .replicas = 1, .bucket = bucket, .old_node = is_finalized ? NULL : OLD_NODE });
        create_chat(&w, 0);
        move(&w, 1);
        add_segment(&w);
        keep(&w, 1);
        move(&w, 2);
        add_segment(&w);
        recover(&w, SIM_NEW_ERA);
        sim_run(w.s, STORE_COLD_FIRST_PASS_MS);
        (void)sim_cold_command(w.s, MESH__COLD_OP__COLD_ADOPT, "");

        sim_bye(w.ann); /* their tokens would expire */
        sim_bye(w.gil);
        for (unsigned day = 0; day < 45; day++) {
            sim_age(w.s, 1);
            sim_run(w.s, 300);
        }
        assert_int_equal(bucket->jobs[STORE_COLD_DELETE], 0);
        assert_int_equal(sim_cold_command(w.s, MESH__COLD_OP__COLD_CHECK, "").sum.missing_segments, 0);
        end(&w);
        sim_bucket_destroy(&bucket);
    }
}
