/* A new leader continues the work of the search indexer, instead of visiting every chat again. */
#include "mesh/version.h"
#include "store/apply/search/search_journal.h"
#include "tests/simulation/search_world.h"

#define CHATS 300

static void add_short_chats(const world *w)
{
    for (unsigned i = 0; i < CHATS; i++) {
        scenario_acked(w->s, sim_create(w->ann, "short", "bob", false), 60000);
    }
}

static void wait_for_checkpoint(const world *w)
{
    wait_for_index(w);
    sim_run(w->s, STORE_SEARCH_INDEXER_CHECKPOINT_MS + 1000);
}

/* Returns as soon as the next leader is ready. */
static void crash_leader(const world *w)
{
    char store[32];
    scenario_leader(w->s, sim_shard(w->s, w->qid), store);
    sim_kill(w->s, store);
    sim_start(w->s, store);
    WITHIN(w->s, 20000, leader(w)->ready);
}

static void count_row(void *count, uint64_t index, const store_search_block *blocks, bool is_partial)
{
    (void)index;
    (void)blocks;
    (void)is_partial;
    ++*(unsigned *)count;
}

static unsigned journal_rows(const world *w)
{
    unsigned count = 0;
    store_search_journal_read(leader(w)->fsm, 0, count_row, &count);
    return count;
}

static void end_with_filters(world *w, unsigned filters)
{
    wait_for_checkpoint(w);
    assert_int_equal(check_filters(w), filters);
    assert_int_equal(journal_rows(w), 0);
    end(w);
}

TEST(new_leader_indexes_the_waiting_blocks_without_a_pass)
{
    for (unsigned replicas = 1; replicas <= 3; replicas += 2) {
        world w = start((sim_conf){ .seed = 1, .replicas = replicas }, 0);
        add_short_chats(&w);
        wait_for_checkpoint(&w);
        crash_leader(&w);
        assert_int_equal(metric(&w, STORE_M_SEARCH_BACKLOG), 0);

        fill_to(&w, 2 * BLOCK - 2);
        wait_for_checkpoint(&w);
        scenario_acked(w.s, sim_change_message(w.ann, SIM_EDIT, w.chat, 3, "quokka"), 5000);
        post(&w, w.ann, "fills the second block");
        crash_leader(&w);
        assert_int_equal(metric(&w, STORE_M_SEARCH_BACKLOG), 2);
        end_with_filters(&w, 2);
    }
}

TEST(pass_finishes_although_no_leader_lasts_for_all_of_it)
{
    world w = start((sim_conf){ .seed = 2, .no_search_index = true }, 0);
    add_short_chats(&w);
    fill_to(&w, 2 * BLOCK);
    wait_for_checkpoint(&w);
    assert_int_equal(journal_rows(&w), 0);
    assert_int_equal(mesh_conf_set(w.s->mesh, "store.search_index", "on"), MESH_OK);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = 20000 });
    unsigned leaders = 0;
    do {
        crash_leader(&w);
        sim_disk_evict_at(w.s, NULL);
        sim_run(w.s, STORE_SEARCH_INDEXER_CHECKPOINT_MS + 2000);
        leaders++;
    } while (metric(&w, STORE_M_SEARCH_BACKLOG) > 0 && leaders < 30);
    assert_in_range(leaders, 2, 29);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ 0 });
    end_with_filters(&w, 2);
}

TEST(filters_return_after_a_short_time_without_the_index)
{
    world w = start((sim_conf){ .seed = 3 }, 0);
    fill_to(&w, 2 * BLOCK);
    wait_for_checkpoint(&w);
    restart_with_index(&w, "off");
    assert_int_equal(check_filters(&w), 0);
    restart_with_index(&w, "on");
    end_with_filters(&w, 2);
}

TEST(new_leader_retries_the_blocks_that_a_cold_outage_has_left_out)
{
    world w = start((sim_conf){ .seed = 4, .no_search_index = true }, 0);
    fill_to(&w, 2 * BLOCK);
    sim_run(w.s, 1000);
    sim_cold_offload_all(w.s);
    w.bucket->faults.failing = 100;
    restart_with_index(&w, "on");
    sim_run(w.s, 2 * STORE_SEARCH_INDEXER_CHECKPOINT_MS);
    w.bucket->faults.failing = 0;
    crash_leader(&w);
    end_with_filters(&w, 2);
}

TEST(new_leader_indexes_a_slot_that_arrived_after_the_checkpoint)
{
    world w = start((sim_conf){ .seed = 5, .shards = 2 }, 0);
    add_short_chats(&w);
    fill_to(&w, BLOCK - 1);
    wait_for_checkpoint(&w);
    const uint32_t shard = 1 - sim_shard(w.s, w.qid);
    post(&w, w.ann, "fills the block");
    assert_true(sim_move_slot(w.s, sim_slot(w.s, w.qid), shard));
    WITHIN(w.s, 20000, sim_shard(w.s, w.qid) == shard && store_fsm_owns_id(leader(&w)->fsm, w.qid));
    assert_non_null(store_search_journal_checkpoint(leader(&w)->fsm));
    assert_int_equal(check_filters(&w), 0);
    crash_leader(&w);
    end_with_filters(&w, 1);
}

TEST(data_of_level_13_gets_a_checkpoint_after_the_upgrade)
{
    world w = start((sim_conf){ .seed = 6, .has_operator = true, .data_level = 13 }, 0);
    fill_to(&w, 3 * BLOCK);
    assert_int_equal(journal_rows(&w), 0);
    assert_null(store_search_journal_checkpoint(leader(&w)->fsm));
    assert_int_equal(metric(&w, STORE_M_LEVEL), STORE_GROUP_LEVEL_V1_3);
    sim_upgrade_data(w.s);
    WITHIN(w.s, 20000, store_search_journal_checkpoint(leader(&w)->fsm) != NULL);
    end_with_filters(&w, 3);
}
