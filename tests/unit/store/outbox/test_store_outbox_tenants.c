/* Tests that no item is lost or reordered in a tenant's lane. test_tenant_fairness.c measures the others' delays. */
#include "mesh/fairness/suspects.h"
#include "store/core/core_state.h"
#include "store/outbox/outbox_tenants.h"
#include "tests/fixtures/store/outbox.h"

#define BURST 200

static void send_burst(post *p)
{
    for (unsigned i = 0; i < BURST; i++) {
        post_message(p, true, i % USERS);
    }
    fixture_run(p->r);
}

/* Sends a second burst while the first one has been open for too long. */
static post *lagging_post(bool has_other_tenant)
{
    post *p = post_new(false);
    post_remote_messages(p, 20); /* lifts the limit of a new route */
    if (has_other_tenant) {
        store_outbox_tenants_note(p->r->core->outbox, mesh_suspects_tenant("other/ann"), p->r->now.mono);
    }
    send_burst(p);
    p->r->now.mono += STORE_OUTBOX_LAG_MS + 100;
    p->r->now.wall += STORE_OUTBOX_LAG_MS + 100;
    fixture_turn(p->r);
    send_burst(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), has_other_tenant ? BURST : 0);
    return p;
}

static void finish(post *p, mesh_ms ms)
{
    post_pass(p, ms);
    post_assert_all_there(p);
    post_destroy(p);
}

TEST(lone_tenant_keeps_the_whole_window)
{
    post *p = lagging_post(false);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), 2 * BURST);
    finish(p, STEP_MS);
}

TEST(lane_sends_each_item_once_and_ends_with_the_lag)
{
    post *p = lagging_post(true);
    post_work(p);
    assert_int_equal(p->sent[1], 20 + 2 * BURST);
    send_burst(p);
    send_burst(p);
    send_burst(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), 3 * BURST);
    finish(p, STEP_MS);
}

TEST(lane_counts_only_against_its_tenant)
{
    post *p = lagging_post(true);
    const store_outbox *ob = p->r->core->outbox;
    const uint64_t tenant = mesh_suspects_tenant(fixture_qualify(p->r, "ann"));
    assert_true(store_outbox_tenants_is_full(ob, tenant, BURST));
    assert_false(store_outbox_tenants_is_full(ob, tenant, BURST + 1));
    assert_false(store_outbox_tenants_is_full(ob, mesh_suspects_tenant("other/ann"), 1));
    post_destroy(p);
}

TEST(lane_survives_a_stall)
{
    post *p = lagging_post(true);
    p->by_shard[1] = SILENT;
    post_pass(p, STORE_OUTBOX_STALL_MS);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), 2 * BURST - STORE_OUTBOX_PROBES);
    p->by_shard[1] = WORKS;
    finish(p, 4000);
}

TEST(lane_follows_its_recipients_to_a_new_router)
{
    post *p = lagging_post(true);
    p->two = true;
    store_core_up(p->r->core, FIXTURE_R2, 22, p->r->now, p->r->out);
    fixture_lease(p->r, FIXTURE_R2, 22, false);
    post_pass(p, 2000);
    assert_int_not_equal(p->by_two, 0);
    finish(p, STEP_MS);
}
