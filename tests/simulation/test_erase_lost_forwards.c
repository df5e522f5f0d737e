/* The author's shard goes back to a copy that lacks the records of forwards, and an erasure must still find them. */
#include "scenario.h"
#include "store/apply/reconcile/selection.h"
#include "store/core/core_state.h"
#include "store/kv/tables.h"
#include "tests/simulator/salvage.h"

#define CANARY "the quick brown canary"
#define LATER "words of the next owner"
#define ANN "default/ann"
#define WAIT_MS 30000
#define DELAY_MS 20000

/* Ann has written in `source`. She has never been in `target`, which is on the other shard than her own rows. */
typedef struct world {
    sim *s;
    sim_client *bob;
    const char *source;
    uint64_t seq;
    char stranger[32], target[160];
    uint32_t of_ann, of_chats;
    char store[32]; /* Ann's */
} world;

static world start(void)
{
    world w = { .s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 1, .seed = 16601 }) };
    sim_client *ann = scenario_connect(w.s, "ann", "phone", "edge1");
    w.bob = scenario_connect(w.s, "bob", "phone", "edge1");
    w.of_ann = sim_shard(w.s, ANN);
    w.of_chats = 1 - w.of_ann;
    w.source = scenario_group_at(w.s, w.bob, "ann", w.of_chats);
    w.seq = scenario_acked(w.s, sim_post(ann, w.source, CANARY), WAIT_MS)->seq;
    sim_bye(ann);
    unsigned number = 0;
    do {
        snprintf(w.stranger, sizeof w.stranger, "dan%u", number++);
        const Client__Sent *sent = scenario_acked(w.s, sim_send(w.bob, w.stranger, "hello"), WAIT_MS);
        snprintf(w.target, sizeof w.target, "default/%s", sent->chat);
    } while (sim_shard(w.s, w.target) != w.of_chats);
    snprintf(w.store, sizeof w.store, "store%u", w.of_ann + 1);
    return w;
}

static void forward(const world *w, const char *chat, uint64_t seq)
{
    scenario_acked(w->s, sim_forward(w->bob, w->stranger, chat, seq), WAIT_MS);
}

static size_t records(const world *w)
{
    return sim_leader_rows(w->s, w->of_ann, STORE_TABLE_FORWARDS);
}

static size_t origins(const world *w)
{
    return sim_leader_rows(w->s, w->of_chats, STORE_TABLE_FORWARD_ORIGIN);
}

static void await_reconciliation(const world *w)
{
    WITHIN(w->s, WAIT_MS, sim_salvage_is_reconciled(w->s));
    sim_run(w->s, 3000);
}

static void erase(const world *w)
{
    WITHIN(w->s, WAIT_MS, sim_erase(w->s, ANN));
    sim_run(w->s, 1000);
    WITHIN(w->s, WAIT_MS, sim_erased(w->s, ANN));
    WITHIN(w->s, WAIT_MS, sim_rows_with(w->s, CANARY) == 0);
}

/* The checker of scenario_end expects every acknowledged text in history, including erased ones. */
static void end(world *w)
{
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

static void lose_the_record(const world *w, sim_recovery how)
{
    const mesh_ms kept_at = sim_salvage_keep(w->s, w->store);
    forward(w, w->source, w->seq);
    WITHIN(w->s, WAIT_MS, records(w) == 1);
    sim_run(w->s, 1000);
    sim_salvage_image(w->s, w->store, how, kept_at);
}

TEST(erasure_finds_a_forward_from_after_the_recovered_copy)
{
    for (sim_recovery how = SIM_SALVAGE; how <= SIM_NEW_ERA; how++) {
        world w = start();
        lose_the_record(&w, how);
        await_reconciliation(&w);
        assert_int_equal(records(&w), 1);
        erase(&w);
        assert_int_equal(origins(&w), 0);
        end(&w);
    }
}

TEST(erasure_finds_a_forward_after_a_restore_from_copies_of_different_ages)
{
    world w = start();
    assert_true(sim_backup_make(w.s));
    forward(&w, w.source, w.seq);
    sim_run(w.s, 3000);
    assert_true(sim_backup_again(w.s, w.of_chats));
    assert_true(sim_restore(w.s));
    await_reconciliation(&w);
    assert_int_equal(origins(&w), 1);
    erase(&w);
    end(&w);
}

TEST(erasure_that_ends_before_the_repair_becomes_complete)
{
    world w = start();
    lose_the_record(&w, SIM_SALVAGE);
    store_core *chats = sim_store_at(w.s, sim_leader(w.s, w.of_chats));
    WITHIN(w.s, WAIT_MS, chats->fsm->reconciled[w.of_ann].phase > STORE_PHASE(RENEWAL));
    chats->reconciler.pause_ms = DELAY_MS;
    chats->reconciler.step_at = chats->now.mono + DELAY_MS;

    WITHIN(w.s, WAIT_MS, sim_erase(w.s, ANN));
    WITHIN(w.s, WAIT_MS, sim_erased(w.s, ANN));
    assert_int_equal(records(&w), 0);
    assert_true(sim_rows_with(w.s, CANARY) > 0);
    await_reconciliation(&w);
    WITHIN(w.s, WAIT_MS, sim_rows_with(w.s, CANARY) == 0);
    end(&w);
}

TEST(repair_continues_over_several_rounds)
{
    world w = start();
    const mesh_ms kept_at = sim_salvage_keep(w.s, w.store);
    for (unsigned i = 0; i < STORE_SELECTION_FULL + 2; i++) {
        forward(&w, w.source, w.seq);
    }
    sim_run(w.s, 3000);
    sim_salvage_image(w.s, w.store, SIM_SALVAGE, kept_at);
    await_reconciliation(&w);
    erase(&w);
    end(&w);
}

TEST(repair_keeps_a_forward_of_the_next_owner)
{
    world w = start();
    forward(&w, w.source, w.seq);
    erase(&w);
    sim_run(w.s, 3000);
    sim_disk_keep_at(w.s, w.store); /* sim_salvage_keep would wait for the erased user to log in */
    sim_heal_present(w.s);
    const mesh_ms kept_at = sim_now(w.s);
    sim_client *heir = sim_next_owner(w.s, "ann");
    sim_hello(heir, "edge1");
    WITHIN(w.s, WAIT_MS, sim_live(heir));
    const char *group = scenario_group_at(w.s, w.bob, "ann", w.of_chats);
    forward(&w, group, scenario_acked(w.s, sim_post(heir, group, LATER), WAIT_MS)->seq);
    sim_bye(heir);
    sim_run(w.s, 3000);

    sim_salvage_image(w.s, w.store, SIM_SALVAGE, kept_at);
    await_reconciliation(&w);
    assert_int_equal(origins(&w), 1);
    erase(&w);
    WITHIN(w.s, WAIT_MS, sim_rows_with(w.s, LATER) == 0);
    end(&w);
}
