/* The row check in a whole cluster: its schedule, differences between replicas, faults, and damaged files. */
#include "scenario.h"
#include "store/core/core_state.h"
#include "store/integrity/range.h"
#include "tests/simulator/impl.h"
#include "tests/simulator/integrity.h"

#define MESSAGES 60
#define RANGE_BYTES 1024

typedef struct world {
    sim *s;
    sim_client *ann, *bob;
    const char *chat;
    char qid[MESH_QID_MAX + 1], leader[32];
    const char *followers[2];
    mesh_slot slot;
} world;

static world start(sim_conf conf)
{
    static const char *const stores[] = { "store1", "store2", "store3" };
    store_range_bytes = RANGE_BYTES;
    conf.edges = conf.routers = 1;
    world w = { .s = sim_new(conf) };
    w.ann = scenario_connect(w.s, "ann", "phone", "edge1");
    w.bob = scenario_connect(w.s, "bob", "phone", "edge1");
    w.chat = scenario_group_at(w.s, w.ann, "bob", 0);
    snprintf(w.qid, sizeof w.qid, "default/%s", w.chat);
    w.slot = (mesh_slot)sim_slot(w.s, w.qid);
    for (int i = 0; i < MESSAGES; i++) {
        scenario_acked(w.s, sim_post(w.ann, w.chat, "secret words"), 5000);
    }
    sim_run(w.s, 1000);
    scenario_leader(w.s, 0, w.leader);
    for (size_t i = 0, n = 0; i < conf.replicas; i++) {
        if (strcmp(stores[i], w.leader) != 0) {
            w.followers[n++] = stores[i];
        }
    }
    return w;
}

static void end(world *w)
{
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

static const Mesh__Check *state_at(const world *w, const char *store)
{
    return store_check_state(sim_store_at(w->s, store)->check);
}

static store_key message_key(const world *w, uint64_t seq)
{
    store_key key;
    store_key_entry(&key, w->slot, w->qid, seq);
    return key;
}

/* Waits for the first scheduled pass, until it has read some ranges. */
static void wait_for_progress(const world *w)
{
    WITHIN(w->s, STORE_CHECK_FIRST_MS + 10 * STORE_CHECK_PAUSE_MS, state_at(w, w->leader)->rows >= 20);
    assert_true(state_at(w, w->leader)->running);
}

TEST(pass_starts_by_itself_and_repeats_after_a_week)
{
    world w = start((sim_conf){ .replicas = 1, .seed = 1 });
    sim_bye(w.ann); /* their tokens would expire */
    sim_bye(w.bob);
    WITHIN(w.s, 3600 * 1000, state_at(&w, w.leader)->finished_ms != 0);
    const uint64_t first = state_at(&w, w.leader)->started_ms;
    assert_true(state_at(&w, w.leader)->rows > MESSAGES);
    sim_age(w.s, 6);
    sim_run(w.s, 600 * 1000);
    assert_int_equal(state_at(&w, w.leader)->started_ms, first);
    sim_age(w.s, 1);
    WITHIN(w.s, 600 * 1000, state_at(&w, w.leader)->started_ms > first);
    end(&w);
}

TEST(position_survives_a_restart_and_a_failover)
{
    for (unsigned replicas = 1; replicas <= 3; replicas += 2) {
        world w = start((sim_conf){ .replicas = replicas, .seed = 2 });
        wait_for_progress(&w);
        scenario_acked(w.s, sim_post(w.ann, w.chat, "flushes the position"), 5000);
        sim_run(w.s, 2000);
        const uint64_t started = state_at(&w, w.leader)->started_ms, rows = state_at(&w, w.leader)->rows;
        sim_kill(w.s, w.leader);
        sim_run(w.s, 5000);
        sim_start(w.s, w.leader);
        scenario_leader(w.s, 0, w.leader);
        assert_true(state_at(&w, w.leader)->rows >= rows);
        WITHIN(w.s, 3600 * 1000, !state_at(&w, w.leader)->running);
        assert_int_equal(state_at(&w, w.leader)->started_ms, started);
        assert_int_equal(state_at(&w, w.leader)->n_differences, 0);
        end(&w);
    }
}

TEST(missing_extra_and_changed_rows_are_reported_and_left_alone)
{
    world w = start((sim_conf){ .replicas = 3, .seed = 3 });
    store_key missing = message_key(&w, 7), changed = message_key(&w, 40), extra;
    store_key_ban(&extra, w.slot, w.qid, "default/eve");
    sim_integrity_plant(w.s, w.followers[0], &missing, NULL);
    sim_integrity_plant(w.s, w.followers[1], &extra, "");
    sim_integrity_plant(w.s, w.leader, &changed, "");
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < 30; i++) {
            sim_send(w.bob, "cy", "load");
        }
        assert_true(sim_integrity_run(w.s));
        assert_int_equal(state_at(&w, w.leader)->n_differences, 3);
    }
    char absent[64];
    const char *facts = sim_integrity_facts(w.s, w.leader);
    snprintf(absent, sizeof absent, "absent on %s\n", w.followers[0]);
    assert_non_null(strstr(facts, absent));
    assert_non_null(strstr(facts, ", seq 7,"));
    assert_non_null(strstr(facts, ", seq 40,"));
    assert_non_null(strstr(facts, "table ban, chat default/g:"));
    assert_null(strstr(facts, "secret"));
    assert_int_equal(sim_disk_row_hash(sim_node_find(w.s, w.followers[0])->disk, store_key_slice(&missing)), 0);

    sim_integrity_plant(w.s, w.followers[1], &extra, NULL);
    assert_true(sim_integrity_run(w.s));
    assert_int_equal(state_at(&w, w.leader)->n_differences, 2);
    end(&w);
}

TEST(replica_that_does_not_respond_is_no_difference)
{
    world w = start((sim_conf){ .replicas = 3, .seed = 4 });
    sim_kill(w.s, w.followers[0]);
    scenario_acked(w.s, sim_post(w.ann, w.chat, "not on that replica"), 5000);
    assert_true(sim_integrity_run(w.s));
    assert_int_equal(state_at(&w, w.leader)->n_differences, 0);
    assert_true(state_at(&w, w.leader)->skipped > 0);
    end(&w);
}

TEST(damage_on_two_replicas_is_reported_and_causes_no_outage)
{
    world w = start((sim_conf){ .replicas = 3, .seed = 6 });
    const store_key key = message_key(&w, 7);
    const char *const damaged[] = { w.leader, w.followers[0] };
    for (size_t i = 0; i < 2; i++) {
        sim_disk_flip_row(sim_node_find(w.s, damaged[i])->disk, store_key_slice(&key));
    }
    assert_true(sim_integrity_run(w.s));
    scenario_acked(w.s, sim_post(w.ann, w.chat, "still served"), 1000);
    for (size_t i = 0; i < 2; i++) {
        assert_string_not_equal(sim_store_at(w.s, damaged[i])->findings.damage, "");
        assert_int_equal(sim_disk_quarantines_at(w.s, damaged[i]), 0);
    }
    assert_string_equal(sim_store_at(w.s, w.followers[1])->findings.damage, "");
    assert_int_equal(state_at(&w, w.leader)->n_differences, 0);
    end(&w);
}

TEST(pass_finishes_on_a_store_that_purges_all_the_time)
{
    world w = start((sim_conf){ .replicas = 1, .forget_s = 60, .seed = 7 });
    sim_disk *disk = sim_node_find(w.s, w.leader)->disk;
    sim_disk_purge_for_ever(disk);
    WITHIN(w.s, 3600 * 1000, state_at(&w, w.leader)->finished_ms != 0);
    assert_int_equal(state_at(&w, w.leader)->skipped, 0);
    assert_true(sim_disk_purges(disk) > 1);
    end(&w);
}
