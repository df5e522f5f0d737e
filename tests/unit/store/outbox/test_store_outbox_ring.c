/* Tests deliveries that wait for an unresponsive router or shard (see test_store_outbox_deferred.c) while their
 * recipients move to another router or another shard. The outbox keeps one queue per route, which is a pair of a router
 * and a destination shard. */
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/outbox/outbox_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/outbox.h"
#include "tests/fixtures/store/two_shards.h"

/* Returns the number of pending deliveries on all routes to a shard. */
static size_t backlog_to(const post *p, size_t shard)
{
    const store_outbox *ob = p->r->core->outbox;
    size_t n = 0;
    for (size_t i = 0; i < ob->n_routes; i++) {
        n += store_split_shard(ob->split, i) == shard ? ob->routes[i].n + ob->routes[i].n_open : 0;
    }
    return n;
}

/* Router2 ignores its deliveries but renews its lease. The users of router1 are not affected. When router2's lease
 * expires, its backlog is delivered through router1. */
TEST(unresponsive_router_delays_only_its_own_users)
{
    post *p = post_new(true);
    harness *r = p->r;
    p->by_router[FIXTURE_R2] = SILENT;
    for (unsigned i = 0; i < 6000; i++) {
        post_message(p, i % 2 != 0, i / 2 % USERS);
        if (i % 40 == 39) {
            post_step(p);
        }
    }
    uint64_t aside = post_metric(p, STORE_M_OUTBOX_ASIDE);
    assert_in_range(aside, 1000, 5000);
    assert_int_equal(backlog_to(p, 1), 3000 - p->confirmed[1]);
    /* The backlog for this shard can be smaller than the number of unconfirmed messages. The outbox skips a delivery if
     * the inbox is on this shard and already has a later entry of the chat. */
    assert_in_range(backlog_to(p, 0), 1, 3000 - p->confirmed[0]);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), backlog_to(p, 0) + backlog_to(p, 1));
    unsigned before[2] = { p->sent[0], p->sent[1] };
    unsigned owed = 3000 - p->confirmed[1];
    p->two = false;
    store_core_down(r->core, FIXTURE_R2, r->now, r->out);
    post_pass(p, FIXTURE_LEASE_MS - STEP_MS);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) >= aside);
    post_pass(p, 2000);
    assert_int_equal(p->sent[1] - before[1], owed);
    /* Each user on this shard needs at most one delivery, for the last entry. */
    assert_in_range(p->sent[0] - before[0], 1, USERS);
    post_assert_all_there(p);
    post_destroy(p);
}

/* Users move between routers while their shard is down. */
TEST(backlog_survives_ring_changes_while_a_shard_is_down)
{
    post *p = post_new(true);
    harness *r = p->r;
    p->by_shard[1] = REFUSES;
    for (unsigned i = 0; i < 4000; i++) {
        post_message(p, true, i % USERS);
        post_message(p, false, i % USERS);
        if (i % 20 == 19) {
            post_step(p);
        }
        if (i % 1000 == 400) { /* router2 leaves the ring and later rejoins */
            p->two = false;
            fixture_lease(r, FIXTURE_R2, 22, true);
            store_core_down(r->core, FIXTURE_R2, r->now, r->out);
        } else if (i % 1000 == 800) {
            p->two = true;
            store_core_up(r->core, FIXTURE_R2, 22, r->now, r->out);
            fixture_lease(r, FIXTURE_R2, 22, false);
        }
    }
    post_pass(p, 2000);
    assert_int_equal(p->confirmed[0], 4000);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 3000);
    unsigned before = p->sent[1];
    p->by_shard[1] = WORKS;
    post_pass(p, 15000);
    assert_in_range(p->sent[1] - before, 4000, 2 * 4000);
    post_assert_all_there(p);
    post_destroy(p);
}

static void router2_leaves(post *p)
{
    p->two = false;
    fixture_lease(p->r, FIXTURE_R2, 22, true);
    store_core_down(p->r->core, FIXTURE_R2, p->r->now, p->r->out);
    fixture_run(p->r);
}

static unsigned user_of_router2(post *p)
{
    for (unsigned i = 0; i < USERS; i++) {
        if (post_slot_of(p->r, p->there[i]) == p->by_two) {
            return i;
        }
    }
    fail_msg("router2 has no users");
    return 0;
}

/* Moves the slot of a user from shard 1 to shard 0. */
static void move(post *p, unsigned who)
{
    Mesh__MapSet set = MESH__MAP_SET__INIT;
    p->moved = post_slot_of(p->r, p->there[who]);
    set.slot = p->moved;
    set.move = 1;
    MESH_MSG(msg, MAP_SET, map_set, &set);
    ASSERT_KIND(fixture_call(p->r, &msg), DONE);
}

/* A user of the failed shard first changes router and then moves to another shard. */
TEST(backlog_follows_a_slot_away_from_a_failed_shard)
{
    post *p = post_new(true);
    p->by_shard[1] = SILENT;
    post_remote_messages(p, 2000);
    unsigned who = user_of_router2(p);
    router2_leaves(p);
    post_remote_messages(p, 400);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 2300);
    move(p, who);
    /* The store scans the backlog for the moved user's deliveries, one batch per turn. Two batches remain after
     * move(). */
    assert_int_equal(post_run_due_turns(p), 2);
    post_work(p);
    assert_int_equal(p->confirmed[0], p->said[USERS + who]);
    post_assert_whole(p, p->there[who], p->said[USERS + who]);
    post_pass(p, 3000);
    assert_int_equal(backlog_to(p, 0), 0);
    /* The backlog of shard 1 still counts the moved user's deliveries. The outbox notices that their recipient has left
     * shard 1 only when it reads them from disk to send them. */
    assert_int_equal(backlog_to(p, 1), 2400);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), 2400);
    assert_in_range(post_metric(p, STORE_M_OUTBOX_WINDOW), 1, STORE_OUTBOX_PROBES);
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* Sends n messages for the given users of shard 1, 20 per time step. */
static void send_to(post *p, const unsigned *users, size_t n_users, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        post_message(p, true, users[i % n_users]);
        if (i % 20 == 19) {
            post_step(p);
        }
    }
}

/* When users move to another router, their pending deliveries are merged in order into the new router's queue, so no
 * inbox reports a gap. The shard is still down at that point, so the store must not spend any turns scanning that
 * queue. */
TEST(backlog_keeps_its_order_when_users_change_router)
{
    unsigned users[USERS];
    size_t n = 0;
    post *p = post_new(true);
    p->by_shard[1] = SILENT;
    for (unsigned i = 0; i < USERS; i++) {
        post_message(p, true, i);
        post_work(p);
        if (p->by_two == post_slot_of(p->r, p->there[i])) {
            users[n++] = i;
        }
    }
    assert_in_range(n, 1, USERS - 1);
    send_to(p, users, n, 3000);
    router2_leaves(p);
    assert_int_equal(post_run_due_turns(p), 0);
    send_to(p, users, n, 2000);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 4900);
    unsigned before = p->sent[1];
    p->by_shard[1] = WORKS;
    post_pass(p, 12000);
    assert_int_equal(post_metric(p, STORE_M_APPEND_GAPS), 0);
    assert_in_range(p->sent[1] - before, 5000, 5000 + USERS + 2 * STORE_OUTBOX_PROBES);
    post_assert_all_there(p);
    post_destroy(p);
}

/* A group's members are split between two routers, so each chat entry has one waiting delivery per router. After
 * router2 leaves the ring, all members have the same router, and each entry must be delivered only once. */
TEST(entry_deferred_for_two_routers_is_delivered_once)
{
    const unsigned n = 300;
    post *p = post_new(true);
    harness *r = p->r;
    char members[200] = "";
    for (unsigned i = 0; i < USERS; i++) {
        snprintf(members + strlen(members), sizeof members - strlen(members), "%s ", p->there[i]);
    }
    p->by_shard[1] = SILENT;
    fixture_create(r, p->here[0], "g1", "c", members, MESH__HISTORY_RULE__HISTORY_ALL);
    post_work(p);
    unsigned who = user_of_router2(p);
    for (unsigned i = 1; i < n; i++) {
        fixture_post_text(r, p->here[0], "g1", "hi");
        post_step(p);
    }
    assert_int_equal(p->confirmed[0], n);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 2 * (n - 2 * STORE_OUTBOX_PROBES));
    assert_in_range(store_outbox_items(r->core->outbox), n - 2 * STORE_OUTBOX_PROBES, n + 2 * STORE_OUTBOX_PROBES);
    router2_leaves(p);
    post_work(p);
    move(p, who);
    post_pass(p, 3000);
    assert_in_range(p->sent[0] - n, n, n + 2 * STORE_OUTBOX_PROBES);
    p->by_shard[1] = WORKS;
    post_pass(p, 9000);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_ITEMS), 0);
    for (unsigned i = 0; i < USERS; i++) {
        post_assert_whole(p, p->there[i], n);
    }
    post_destroy(p);
}

/* The only router stops confirming deliveries and then leaves the ring, so its users briefly have no router. Once the
 * router is back and working, all deliveries must complete. */
TEST(emptied_route_becomes_healthy)
{
    post *p = post_new(false);
    p->by_router[FIXTURE_R1] = SILENT;
    post_remote_messages(p, 200);
    post_pass(p, 2000);
    assert_true(post_metric(p, STORE_M_OUTBOX_ASIDE) > 190);
    fixture_lease(p->r, FIXTURE_R1, 11, true);
    fixture_run(p->r);
    p->by_router[FIXTURE_R1] = WORKS;
    post_pass(p, 2000);
    post_assert_all_there(p);
    post_destroy(p);
}

/* While a shard does not respond, the outbox keeps only a few deliveries to it in flight, as probes. One of two probes
 * completes here, but only because its recipient moved to another shard. The limit for the silent shard must not be
 * lifted. */
TEST(route_with_an_unconfirmed_probe_stays_unhealthy)
{
    post *p = post_new(false);
    p->by_shard[1] = SILENT;
    post_message(p, true, 0);
    post_message(p, true, 1);
    post_pass(p, 2000);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), 2);
    move(p, 0);
    post_work(p);
    assert_int_equal(p->confirmed[0], 1);
    for (unsigned i = 0; i < 100; i++) {
        post_message(p, true, 1 + i % (USERS - 1));
    }
    post_work(p);
    assert_int_equal(post_metric(p, STORE_M_OUTBOX_WINDOW), STORE_OUTBOX_PROBES);
    p->by_shard[1] = WORKS;
    post_pass(p, 9000);
    post_assert_all_there(p);
    post_destroy(p);
}
