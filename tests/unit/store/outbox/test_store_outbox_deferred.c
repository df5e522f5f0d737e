/* A router or a shard that confirms nothing: what it is owed is deferred, everybody else's goes on, and when it is back
 * everything comes, in order, once and at full speed. */
#include "store/core_state.h"
#include "store/outbox/outbox_state.h"
#include "tests/fixtures/store/outbox.h"

#define MANY 8692

/* Shard 1 confirms nothing while very much is owed to it; users of shard 0 do not notice. */
static void hurt_only_itself(manner m)
{
    post *p = post_new(false);
    const unsigned n = MANY;
    unsigned here = 0;
    p->by_shard[1] = m;
    for (unsigned said = 0; said < n; said += 40) {
        for (unsigned i = 0; i < 40; i++) {
            post_say(p, true, i % USERS);
            post_say(p, false, i % USERS);
        }
        here += 40;
        post_step(p);
        assert_int_equal(p->confirmed[0], here); /* all of them, in the very step */
    }
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) >= MANY - STORE_OUTBOX_PROBES);
    assert_in_range(post_metric(p, STORE_M_OUTBOX_WINDOW), 1, STORE_OUTBOX_PROBES);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE_AGE_MS) > 8000);
    assert_int_equal(p->confirmed[1], 0);
    unsigned while_sick = p->sent[1];
    assert_in_range(while_sick, 1200, m == SILENT ? 3000 : 8000); /* nearly all before it was found to be sick */
    post_pass(p, 60000);
    assert_in_range(p->sent[1] - while_sick, 20, 50); /* probes, every 8 s */
    while_sick = p->sent[1];
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    assert_in_range(p->sent[1] - while_sick, n, n + n / 10);
    post_assert_all_there(p);
    post_destroy(p);
}

TEST(a_silent_shard_hurts_only_itself)
{
    hurt_only_itself(SILENT);
}

TEST(a_refusing_shard_hurts_only_itself)
{
    hurt_only_itself(REFUSES);
}

/* So much at once that its router has no room before the shard can be known to be sick. */
TEST(a_full_router_is_a_reason_to_look_sooner)
{
    static char text[8001];
    memset(text, 'x', sizeof text - 1);
    post *p = post_new(false);
    post_say(p, true, 0); /* a route that has confirmed all is trusted with more */
    post_work(p);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < STORE_OUTBOX_FLIGHT_MAX / 8000 + 100; i++) {
        post_say_text(p, true, i % USERS, text);
        if (i % 100 == 99) {
            fixture_run(p->r);
        }
    }
    post_say(p, false, 0);
    post_work(p);
    assert_int_equal(p->confirmed[0], 0);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 1);
    assert_in_range(p->r->next, p->r->now.mono, p->r->now.mono + STORE_OUTBOX_SICK_FULL_MS);
    post_pass(p, STORE_OUTBOX_SICK_FULL_MS);
    assert_int_equal(p->confirmed[0], 1);
    p->by_shard[1] = WORKS;
    post_pass(p, 10000);
    post_assert_all_there(p);
    post_destroy(p);
}

TEST(open_deliveries_are_bounded)
{
    post *p = post_new(false);
    post_say(p, true, 0);
    post_work(p);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < STORE_OUTBOX_OPEN_MAX + 100; i++) {
        post_say(p, true, i % USERS);
        if (i % 100 == 99) {
            post_work(p);
            fixture_forget(p->r);
            p->at = 0;
        }
    }
    post_work(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_OPEN_MAX);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), 100);
    post_destroy(p);
}

/* Each step is a round trip here. A route that stayed at its probes would need hundreds. */
TEST(who_recovered_has_full_speed_again)
{
    const unsigned n = 3000;
    post *p = post_new(false);
    p->by_shard[1] = SILENT;
    post_say_there(p, n);
    post_pass(p, 2 * STORE_OUTBOX_SICK_MS);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_PROBES);
    p->by_shard[1] = WORKS;
    unsigned trips = 0;
    for (mesh_ms end = p->r->now.mono + 9000; p->confirmed[1] < n && p->r->now.mono < end;) {
        p->r->now.mono += STEP_MS;
        p->r->now.wall += STEP_MS;
        fixture_lease(p->r, FIXTURE_R1, 11, false);
        post_round_trip(p);
        trips += p->confirmed[1] > 0 ? 1 : 0;
    }
    assert_int_equal(p->confirmed[1], n);
    assert_in_range(trips, 8, 16);
    unsigned before = p->sent[1];
    for (unsigned i = 0; i < 1000; i++) {
        post_say(p, true, i % USERS);
    }
    post_round_trip(p); /* they are sent, and answered, in one */
    assert_int_equal(p->sent[1] - before, 1000);
    assert_int_equal(post_metric(p, STORE_M_APPEND_DUPS), 0);
    post_work(p);
    post_assert_all_there(p);
    post_destroy(p);
}

/* Its members of shard 0 are served by the delivery that is theirs; the other one is deferred alone. */
TEST(a_group_is_served_in_part)
{
    post *p = post_new(false);
    rig *r = p->r;
    char members[200] = "";
    for (unsigned i = 0; i < USERS; i++) {
        snprintf(members + strlen(members), sizeof members - strlen(members), "%s %s ", p->here[i], p->there[i]);
    }
    p->by_shard[1] = REFUSES;
    fixture_create(r, p->here[0], "g1", "c", members, MESH__HISTORY_RULE__HISTORY_ALL);
    post_work(p);
    for (unsigned i = 1; i < 200; i++) {
        fixture_post_text(r, p->here[i % USERS], "g1", "hi");
        post_step(p);
        assert_int_equal(p->confirmed[0], i + 1);
    }
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_PROBES);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), 200);
    p->by_shard[1] = WORKS;
    unsigned before = p->sent[0];
    post_pass(p, 9000);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), 0);
    assert_int_equal(p->sent[0], before); /* who had it is not asked again */
    for (unsigned i = 0; i < USERS; i++) {
        post_assert_whole(p, p->here[i], 200);
        post_assert_whole(p, p->there[i], 200);
    }
    post_destroy(p);
}

/* It confirms, and stops again in the middle of what comes back, over and over. */
TEST(a_shard_that_is_well_and_sick_again)
{
    post *p = post_new(false);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < 3000; i++) {
        post_say(p, true, i % USERS);
        if (i % 30 == 0) {
            post_step(p);
        }
    }
    for (unsigned round = 0; round < 20; round++) {
        p->by_shard[1] = round % 2 == 0 ? WORKS : round % 4 == 1 ? REFUSES : SILENT;
        for (unsigned i = 0; i < 40; i++) {
            post_say(p, true, i % USERS);
            post_say(p, false, i % USERS);
            post_step(p);
        }
        assert_int_equal(p->confirmed[0], 40 * (round + 1));
    }
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* What waited for a router comes when its link does, not with the next probe. */
TEST(a_router_that_comes_up_gets_what_waited)
{
    post *p = post_new(false);
    rig *r = p->r;
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    for (unsigned i = 0; i < 3000; i++) {
        post_say(p, i % 2 != 0, i / 2 % USERS);
        if (i % 50 == 49) {
            post_step(p);
        }
    }
    assert_int_equal(p->sent[0] + p->sent[1], 0);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 2900);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    post_pass(p, 500);
    assert_int_equal(p->sent[1], 1500);
    assert_int_equal(p->sent[0], USERS); /* in their inboxes it is: the last entry of each says so */
    post_assert_all_there(p);
    post_destroy(p);
}

/* It has the benefit of the doubt, but does not take all the room of its router. */
TEST(a_route_begins_slowly_after_its_link)
{
    post *p = post_new(false);
    rig *r = p->r;
    p->by_shard[1] = SILENT;
    post_say_there(p, 2000);
    post_pass(p, 2 * STORE_OUTBOX_SICK_MS);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 1900);
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    post_pass(p, 500);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_START);
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

TEST(what_is_deferred_survives_a_restart)
{
    post *p = post_new(false);
    rig *r = p->r;
    p->by_shard[1] = SILENT;
    const unsigned n = 5000;
    for (unsigned i = 0; i < n; i++) {
        post_say(p, true, i % USERS);
        post_say(p, false, i % USERS);
        if (i % 50 == 49) {
            post_step(p);
        }
    }
    post_pass(p, 500);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    fixture_forget(r);
    p->at = 0;
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    post_pass(p, 3000); /* all rows are read again: only the last entry of each inbox here is delivered again */
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), n - STORE_OUTBOX_PROBES);
    assert_in_range(p->confirmed[0], n, n + USERS);
    unsigned here = p->confirmed[0];
    post_say(p, false, 0);
    post_step(p);
    assert_int_equal(p->confirmed[0], here + 1);
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* A row of as many items as a log entry may owe is more than one turn reads. */
TEST(a_long_row_comes_in_pieces)
{
    static Store__OutboxItem items[STORE_ENTRY_OWED];
    static Store__OutboxItem *list[STORE_ENTRY_OWED];
    post *p = post_new(false);
    rig *r = p->r;
    post_say(p, true, 0);
    post_work(p);
    post_pass(p, 500);
    fixture_close(r);
    fixture_open(r);
    for (size_t i = 0; i < STORE_ENTRY_OWED; i++) {
        store__outbox_item__init(&items[i]);
        items[i].chat = fixture_direct(r, p->there[0], p->there[0]);
        items[i].seq = 1;
        list[i] = &items[i];
    }
    Store__OutboxRow owes = STORE__OUTBOX_ROW__INIT;
    owes.n_items = STORE_ENTRY_OWED;
    owes.items = list;
    mesh_buf value = { 0 };
    store_key key;
    store_key_outbox(&key, 1u << 20);
    mesh_wire_pack(&owes, &value);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&value);
    fixture_run(r);
    fixture_forget(r);
    p->at = 0;
    p->by_shard[1] = SILENT;
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    post_work(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_START);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), STORE_ENTRY_OWED);
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* So that a turn has an end. */
TEST(rows_are_read_in_turns)
{
    enum { LOAD_ITEMS = 1024, N = 3000 };
    post *p = post_new(false);
    rig *r = p->r;
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < N; i++) {
        post_say(p, true, i % USERS);
    }
    post_work(p);
    fixture_close(r);
    fixture_open(r);
    uint64_t was = 0;
    uint64_t most = 0;
    do {
        fixture_turn(r);
        uint64_t n = mesh_stats_get(store_core_stats(r->core), STORE_M_OUTBOX_ASIDE);
        most = n - was > most ? n - was : most;
        was = n;
    } while (sim_disk_flush(r->disk) || r->next <= r->now.mono + 1);
    assert_int_equal(most, LOAD_ITEMS);
    assert_int_equal(was, N);
    post_destroy(p);
}

/* The rows are the place where it all waits; ids of it are in memory. */
TEST(no_rows_are_read_while_too_much_waits)
{
    post *p = post_new(false);
    rig *r = p->r;
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < 100; i++) {
        post_say(p, true, i % USERS);
    }
    post_work(p);
    fixture_close(r);
    fixture_open(r);
    while (!r->core->ready) { /* it leads, and has not read a row yet */
        r->core->outbox->n_waiting = STORE_OUTBOX_BACKLOG_MAX;
        fixture_turn(r);
        (void)sim_disk_flush(r->disk);
    }
    r->core->outbox->n_waiting = STORE_OUTBOX_BACKLOG_MAX;
    post_pass(p, 1000);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), STORE_OUTBOX_BACKLOG_MAX);
    r->core->outbox->n_waiting = STORE_OUTBOX_BACKLOG_MAX - 1;
    post_step(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), STORE_OUTBOX_BACKLOG_MAX - 1 + 100);
    r->core->outbox->n_waiting = 100;
    post_destroy(p);
}
