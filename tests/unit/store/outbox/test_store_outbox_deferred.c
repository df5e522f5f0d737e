/* Tests deferred deliveries. If a router or shard confirms nothing, its deliveries are deferred while all others
 * continue. When the router or shard recovers, the deferred deliveries arrive in order, once each and at full speed. A
 * route is a pair of one router and one destination shard. */
#include "store/core/core_state.h"
#include "store/outbox/outbox_state.h"
#include "tests/fixtures/store/outbox.h"

#define MANY 8692

/* Shard 1 confirms nothing and builds up a large backlog. Users of shard 0 must not be affected. */
static void assert_failure_is_isolated(behaviour m)
{
    post *p = post_new(false);
    const unsigned n = MANY;
    unsigned here = 0;
    p->by_shard[1] = m;
    for (unsigned said = 0; said < n; said += 40) {
        for (unsigned i = 0; i < 40; i++) {
            post_message(p, true, i % USERS);
            post_message(p, false, i % USERS);
        }
        here += 40;
        post_step(p);
        assert_int_equal(p->confirmed[0], here); /* all are confirmed within the same step */
    }
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) >= MANY - STORE_OUTBOX_PROBES);
    assert_in_range(post_metric(p, STORE_M_OUTBOX_WINDOW), 1, STORE_OUTBOX_PROBES);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE_AGE_MS) > 8000);
    assert_int_equal(p->confirmed[1], 0);
    unsigned while_sick = p->sent[1];
    /* Most of these deliveries were sent before the route (the router and destination shard) was marked unhealthy. */
    assert_in_range(while_sick, 1200, m == SILENT ? 3000 : 8000);
    post_pass(p, 60000);
    assert_in_range(p->sent[1] - while_sick, 20, 50); /* only probe deliveries are sent, every 8 s */
    while_sick = p->sent[1];
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    assert_in_range(p->sent[1] - while_sick, n, n + n / 10);
    post_assert_all_there(p);
    post_destroy(p);
}

TEST(unresponsive_shard_does_not_delay_others)
{
    assert_failure_is_isolated(SILENT);
}

TEST(rejecting_shard_does_not_delay_others)
{
    assert_failure_is_isolated(REFUSES);
}

/* A burst of deliveries to a silent shard fills the router's in-flight limit, which blocks deliveries to healthy shards
 * too. The store must then mark the silent shard as unhealthy sooner than usual. */
TEST(full_router_shortens_the_health_timeout)
{
    static char text[8001];
    memset(text, 'x', sizeof text - 1);
    post *p = post_new(false);
    /* Complete one delivery first. Once all deliveries to a shard are confirmed, the outbox lifts its initial limit on
     * their number, so the burst below is not throttled. */
    post_message(p, true, 0);
    post_work(p);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < STORE_OUTBOX_FLIGHT_MAX / 8000 + 100; i++) {
        post_message_text(p, true, i % USERS, text);
        if (i % 100 == 99) {
            fixture_run(p->r);
        }
    }
    post_message(p, false, 0);
    post_work(p);
    assert_int_equal(p->confirmed[0], 0);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 1);
    assert_in_range(p->r->next, p->r->now.mono, p->r->now.mono + STORE_OUTBOX_STALL_FULL_MS);
    post_pass(p, STORE_OUTBOX_STALL_FULL_MS);
    assert_int_equal(p->confirmed[0], 1);
    p->by_shard[1] = WORKS;
    post_pass(p, 10000);
    post_assert_all_there(p);
    post_destroy(p);
}

TEST(in_flight_deliveries_are_limited)
{
    post *p = post_new(false);
    post_message(p, true, 0);
    post_work(p);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < STORE_OUTBOX_OPEN_MAX + 100; i++) {
        post_message(p, true, i % USERS);
        if (i % 100 == 99) {
            post_work(p);
            fixture_clear_seen(p->r);
            p->at = 0;
        }
    }
    post_work(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_OPEN_MAX);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), 100);
    post_destroy(p);
}

/* While a shard does not respond, the outbox keeps only STORE_OUTBOX_PROBES deliveries to it in flight. That limit must
 * grow once the shard recovers. Otherwise the backlog would take hundreds of steps, each of which is one round trip. */
TEST(recovered_route_returns_to_full_speed)
{
    const unsigned n = 3000;
    post *p = post_new(false);
    p->by_shard[1] = SILENT;
    post_remote_messages(p, n);
    post_pass(p, 2 * STORE_OUTBOX_STALL_MS);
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
        post_message(p, true, i % USERS);
    }
    post_round_trip(p); /* all are sent and confirmed in one round trip */
    assert_int_equal(p->sent[1] - before, 1000);
    assert_int_equal(post_metric(p, STORE_M_APPEND_DUPS), 0);
    post_work(p);
    post_assert_all_there(p);
    post_destroy(p);
}

/* The group's members on shard 0 get their own delivery. Only the delivery to shard 1 is deferred. */
TEST(group_is_delivered_to_its_healthy_shard_first)
{
    post *p = post_new(false);
    harness *r = p->r;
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
    assert_int_equal(p->sent[0], before); /* confirmed deliveries are not repeated */
    for (unsigned i = 0; i < USERS; i++) {
        post_assert_whole(p, p->here[i], 200);
        post_assert_whole(p, p->there[i], 200);
    }
    post_destroy(p);
}

/* The shard repeatedly recovers and fails again while its backlog is being delivered. */
TEST(flapping_shard_eventually_gets_everything)
{
    post *p = post_new(false);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < 3000; i++) {
        post_message(p, true, i % USERS);
        if (i % 30 == 0) {
            post_step(p);
        }
    }
    for (unsigned round = 0; round < 20; round++) {
        p->by_shard[1] = round % 2 == 0 ? WORKS : round % 4 == 1 ? REFUSES : SILENT;
        for (unsigned i = 0; i < 40; i++) {
            post_message(p, true, i % USERS);
            post_message(p, false, i % USERS);
            post_step(p);
        }
        assert_int_equal(p->confirmed[0], 40 * (round + 1));
    }
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* Deferred deliveries are sent as soon as the router's link is up, without waiting for the next probe. */
TEST(reconnected_router_gets_its_backlog_immediately)
{
    post *p = post_new(false);
    harness *r = p->r;
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    for (unsigned i = 0; i < 3000; i++) {
        post_message(p, i % 2 != 0, i / 2 % USERS);
        if (i % 50 == 49) {
            post_step(p);
        }
    }
    assert_int_equal(p->sent[0] + p->sent[1], 0);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 2900);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    post_pass(p, 500);
    assert_int_equal(p->sent[1], 1500);
    /* sent[0] counts deliveries to users on this shard. Their inboxes were written when the messages were applied, so a
     * delivery only makes the router read the inbox. One delivery per user is enough for that. */
    assert_int_equal(p->sent[0], USERS);
    post_assert_all_there(p);
    post_destroy(p);
}

/* After the router reconnects, the store does not know whether the shards behind it respond. It must start with
 * STORE_OUTBOX_START deliveries per shard, so that a silent shard cannot use up the router's in-flight limit. */
TEST(route_starts_slowly_after_a_reconnect)
{
    post *p = post_new(false);
    harness *r = p->r;
    p->by_shard[1] = SILENT;
    post_remote_messages(p, 2000);
    post_pass(p, 2 * STORE_OUTBOX_STALL_MS);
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

TEST(deferred_deliveries_survive_a_restart)
{
    post *p = post_new(false);
    harness *r = p->r;
    p->by_shard[1] = SILENT;
    const unsigned n = 5000;
    for (unsigned i = 0; i < n; i++) {
        post_message(p, true, i % USERS);
        post_message(p, false, i % USERS);
        if (i % 50 == 49) {
            post_step(p);
        }
    }
    post_pass(p, 500);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    fixture_clear_seen(r);
    p->at = 0;
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    /* The store reloads the whole outbox. Inboxes on this shard already hold their entries, so each of those users
     * needs only the last delivery again. */
    post_pass(p, 3000);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ASIDE), n - STORE_OUTBOX_PROBES);
    assert_in_range(p->confirmed[0], n, n + USERS);
    unsigned here = p->confirmed[0];
    post_message(p, false, 0);
    post_step(p);
    assert_int_equal(p->confirmed[0], here + 1);
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* An outbox row with the maximum number of items for one log entry is too large to load in one turn. */
TEST(large_outbox_row_is_loaded_in_batches)
{
    static Store__OutboxItem items[STORE_ENTRY_OUTBOX_ITEMS];
    static Store__OutboxItem *list[STORE_ENTRY_OUTBOX_ITEMS];
    post *p = post_new(false);
    harness *r = p->r;
    post_message(p, true, 0);
    post_work(p);
    post_pass(p, 500);
    fixture_close(r);
    fixture_open(r);
    for (size_t i = 0; i < STORE_ENTRY_OUTBOX_ITEMS; i++) {
        store__outbox_item__init(&items[i]);
        items[i].chat = fixture_direct(r, p->there[0], p->there[0]);
        items[i].seq = 1;
        list[i] = &items[i];
    }
    Store__OutboxRow owes = STORE__OUTBOX_ROW__INIT;
    owes.n_items = STORE_ENTRY_OUTBOX_ITEMS;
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
    fixture_clear_seen(r);
    p->at = 0;
    p->by_shard[1] = SILENT;
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    post_work(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_START);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), STORE_ENTRY_OUTBOX_ITEMS);
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* The store loads a limited number of outbox items per turn, so that a turn cannot take too long. */
TEST(outbox_items_loaded_per_turn_are_limited)
{
    enum { LOAD_ITEMS = 1024, N = 3000 };
    post *p = post_new(false);
    harness *r = p->r;
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < N; i++) {
        post_message(p, true, i % USERS);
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

/* The backlog of deliveries stays on disk in outbox rows. Memory holds only the IDs of the items that have been
 * loaded. */
TEST(no_rows_are_loaded_while_the_backlog_is_full)
{
    post *p = post_new(false);
    harness *r = p->r;
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < 100; i++) {
        post_message(p, true, i % USERS);
    }
    post_work(p);
    fixture_close(r);
    fixture_open(r);
    while (!r->core->ready) { /* Run until the store is the leader but has not loaded any outbox row. */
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
