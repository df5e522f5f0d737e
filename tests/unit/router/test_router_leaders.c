
/* Tests leader tracking, in the leader table alone and in a router core with a shard of three stores. The test acts as
 * the edge and the stores. */
#include "tests/fixtures/router/retry.h"
#include "tests/fixtures/router/router.h"

static mesh_time at(mesh_ms mono)
{
    return (mesh_time){ mono, 0 };
}

static void all_up(fixture *f)
{
    router_leaders_up(f->leaders, S1);
    router_leaders_up(f->leaders, S2);
    router_leaders_up(f->leaders, S3);
}

TEST_WITH(shards_come_from_the_configuration, retry_fixture_table_setup, retry_fixture_table_teardown)
{
    fixture *f = *state;
    assert_int_equal(router_leaders_count(f->leaders), 2);
    assert_int_equal(router_leaders_shard(f->leaders, 0), 0);
    assert_int_equal(router_leaders_shard(f->leaders, 1), 7);
    assert_int_equal(router_leaders_stores(f->leaders, 0), 3);
    assert_int_equal(router_leaders_stores(f->leaders, 7), 1);
    assert_int_equal(router_leaders_stores(f->leaders, 1), 0);
    assert_int_equal(router_leaders_target(f->leaders, 1), MESH_NO_PEER);
    assert_int_equal(router_leaders_target(f->leaders, 0), MESH_NO_PEER);
    router_leaders_up(f->leaders, S2);
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    assert_int_equal(router_leaders_ready_at(f->leaders, 0), 0);
    router_leaders_up(f->leaders, S1); /* a store that connects later does not change the target */
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    assert_int_equal(router_leaders_target(f->leaders, 7), MESH_NO_PEER);
}

TEST_WITH(leader_hint_is_followed_if_usable, retry_fixture_table_setup, retry_fixture_table_teardown)
{
    fixture *f = *state;
    router_leaders_up(f->leaders, S1);
    router_leaders_up(f->leaders, S2);
    router_leaders_up(f->leaders, LONE);
    /* S1 rejects a request and suggests S3 as the leader (the leader hint). S3 is down, so the router tries the next
     * store that is up. */
    router_leaders_refused(f->leaders, S1, S3, at(0));
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    router_leaders_up(f->leaders, S3);
    router_leaders_refused(f->leaders, S2, S1, at(0));
    assert_int_equal(router_leaders_target(f->leaders, 0), S1);
    router_leaders_refused(f->leaders, S1, S1, at(0)); /* the leader hint names the store that sent it */
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    router_leaders_refused(f->leaders, S2, LONE, at(0)); /* the leader hint names a store of another shard */
    assert_int_equal(router_leaders_target(f->leaders, 0), S3);
    router_leaders_refused(f->leaders, S3, MESH_NO_PEER, at(0)); /* without a leader hint, the next store is tried */
    assert_int_equal(router_leaders_target(f->leaders, 0), S1);
    router_leaders_refused(f->leaders, S3, S2, at(0)); /* ignored, because S3 is no longer the target */
    assert_int_equal(router_leaders_target(f->leaders, 0), S1);
}

TEST_WITH(shard_is_full_when_a_majority_of_its_disks_are_full, retry_fixture_table_setup, retry_fixture_table_teardown)
{
    fixture *f = *state;
    all_up(f);
    router_leaders_up(f->leaders, LONE);
    assert_false(router_leaders_full(f->leaders, S1, true));
    assert_false(router_leaders_full(f->leaders, S1, true)); /* repeated reports from one store count once */
    assert_true(router_leaders_full(f->leaders, S3, true));
    assert_true(router_leaders_full(f->leaders, S2, false)); /* S2 has free space, but a majority is still full */
    assert_true(router_leaders_full(f->leaders, LONE, true));
    assert_int_equal(router_leaders_leading(f->leaders, S3, 5), MESH_OK); /* space was freed */
    assert_false(router_leaders_full(f->leaders, S2, false));
    assert_false(router_leaders_full(f->leaders, S1, true));
}

TEST_WITH(backoff_doubles_and_resets_on_success, retry_fixture_table_setup, retry_fixture_table_teardown)
{
    static const mesh_ms pauses[] = { 20, 40, 80, 160, 320, 500, 500 };
    fixture *f = *state;
    all_up(f);
    for (size_t i = 0; i < sizeof pauses / sizeof *pauses; i++) {
        router_leaders_refused(f->leaders, router_leaders_target(f->leaders, 0), MESH_NO_PEER, at(1000));
        assert_int_equal(router_leaders_ready_at(f->leaders, 0), 1000 + pauses[i]);
    }
    mesh_peer target = router_leaders_target(f->leaders, 0);
    router_leaders_responded(f->leaders, target == S1 ? S2 : S1); /* a late response from an earlier target */
    assert_int_equal(router_leaders_ready_at(f->leaders, 0), 1500);
    router_leaders_responded(f->leaders, target);
    assert_int_equal(router_leaders_ready_at(f->leaders, 0), 0);
    assert_true(router_leaders_known(f->leaders, 0));
    router_leaders_refused(f->leaders, target, MESH_NO_PEER, at(2000));
    assert_int_equal(router_leaders_ready_at(f->leaders, 0), 2000 + FIRST_PAUSE);
}

TEST_WITH(target_changes_when_the_store_is_down_or_unresponsive, retry_fixture_table_setup,
          retry_fixture_table_teardown)
{
    fixture *f = *state;
    all_up(f);
    router_leaders_responded(f->leaders, S1);
    router_leaders_down(f->leaders, S3, at(0)); /* not the leader */
    assert_true(router_leaders_known(f->leaders, 0));
    assert_int_equal(router_leaders_target(f->leaders, 0), S1);
    router_leaders_down(f->leaders, S1, at(0));
    assert_false(router_leaders_known(f->leaders, 0));
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    router_leaders_up(f->leaders, S1);
    router_leaders_unresponsive(f->leaders, S2, at(0));
    assert_int_equal(router_leaders_target(f->leaders, 0), S1); /* s3 is down */
    router_leaders_down(f->leaders, S1, at(0));
    router_leaders_down(f->leaders, S2, at(0));
    assert_int_equal(router_leaders_target(f->leaders, 0), MESH_NO_PEER);
    router_leaders_up(f->leaders, S3);
    assert_int_equal(router_leaders_target(f->leaders, 0), S3);
    assert_int_equal(router_leaders_ready_at(f->leaders, 0), 0);
}

TEST_WITH(only_store_of_a_shard_stays_the_target, retry_fixture_table_setup, retry_fixture_table_teardown)
{
    fixture *f = *state;
    router_leaders_up(f->leaders, LONE);
    router_leaders_responded(f->leaders, LONE);
    router_leaders_unresponsive(f->leaders, LONE, at(0));
    assert_true(router_leaders_known(f->leaders, 7));
    router_leaders_refused(f->leaders, LONE, MESH_NO_PEER, at(0));
    assert_int_equal(router_leaders_target(f->leaders, 7), LONE);
    assert_int_equal(router_leaders_ready_at(f->leaders, 7), FIRST_PAUSE);
    router_leaders_down(f->leaders, LONE, at(0));
    assert_int_equal(router_leaders_target(f->leaders, 7), MESH_NO_PEER);
}

TEST_WITH(leader_of_an_old_term_is_ignored, retry_fixture_table_setup, retry_fixture_table_teardown)
{
    fixture *f = *state;
    all_up(f);
    assert_int_equal(router_leaders_leading(f->leaders, S2, 4), MESH_OK);
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    assert_int_equal(router_leaders_leading(f->leaders, S1, 3), MESH_STALE);
    assert_int_equal(router_leaders_target(f->leaders, 0), S2);
    assert_int_equal(router_leaders_leading(f->leaders, S2, 4), MESH_OK); /* the same announcement may arrive twice */
    assert_int_equal(router_leaders_changes(f->leaders), 0);
    router_leaders_refused(f->leaders, S2, S1, at(0));
    assert_int_equal(router_leaders_leading(f->leaders, S3, 5), MESH_OK);
    assert_int_equal(router_leaders_target(f->leaders, 0), S3);
    assert_int_equal(router_leaders_ready_at(f->leaders, 0), 0);
    assert_int_equal(router_leaders_changes(f->leaders), 1);
    router_leaders_down(f->leaders, S1, at(0));
    assert_int_equal(router_leaders_leading(f->leaders, S1, 9), MESH_STALE); /* S1 is down */
}

TEST_WITH(the_lease_names_the_nodes_of_its_bitmaps, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    router_advance(f, ROUTER_LEASE_RENEW_MS);
    const Mesh__LinkReport *links = retry_fixture_lone(f, S1, MESH__MSG__BODY_LEASE)->lease->links;
    assert_int_equal(links->n_nodes, mesh_conf_nodes(f->conf));
    for (size_t i = 0; i < links->n_nodes; i++) {
        assert_string_equal(links->nodes[i], mesh_conf_node(f->conf, (mesh_peer)i)->name);
    }
}

TEST_WITH(the_lease_follows_the_leader, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    router_advance(f, ROUTER_LEASE_RENEW_MS);
    uint64_t corr = retry_fixture_lone(f, S1, MESH__MSG__BODY_LEASE)->corr;
    retry_fixture_refuse(f, S1, corr, "s2");
    router_advance(f, FIRST_PAUSE);
    retry_fixture_lone(f, S2, MESH__MSG__BODY_LEASE);
    retry_fixture_set_ring(f, S2, 1, corr); /* the store responds to the lease renewal with an unchanged ring */
    retry_fixture_expect_none(f, MESH__MSG__BODY_RING);
    retry_fixture_announce_leader(f, S3, 0, 5);
    router_advance(f, 0);
    retry_fixture_lone(f, S3, MESH__MSG__BODY_LEASE);
    retry_fixture_set_ring(f, S3, 2, corr);
    retry_fixture_lone(f, EDGE, MESH__MSG__BODY_RING);
    retry_fixture_set_ring(f, S1, 1, 0); /* a ring with an older epoch is ignored */
    retry_fixture_expect_none(f, MESH__MSG__BODY_RING);
    down(f, S3);
    router_advance(f, FIRST_PAUSE);
    retry_fixture_lone(f, S1, MESH__MSG__BODY_LEASE);
}

/* Only shard 0 may create rings. If the router accepted an implausibly high epoch from a faulty store, it would reject
 * all later rings as outdated. */
TEST_WITH(ring_from_a_faulty_store_is_rejected, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    up(f, LONE);
    retry_fixture_set_ring(f, LONE, 2, 1);
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 1);
    retry_fixture_set_ring(f, S1, 2 + MESH_RING_EPOCH_JUMP_MAX, 1);
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 2);
    assert_int_equal(metric_of(f, "parley_router_ring_epoch"), 1);
    retry_fixture_set_ring(f, S1, 1 + MESH_RING_EPOCH_JUMP_MAX, 1);
    assert_int_equal(metric_of(f, "parley_router_ring_epoch"), 1 + MESH_RING_EPOCH_JUMP_MAX);
}

/* The router has no requests other than its lease renewals. If the store does not respond to those, the router must
 * still try another store. */
TEST_WITH(lease_moves_on_from_an_unresponsive_store, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    mesh_ms end = f->now.mono + ROUTER_TRY_MS + ROUTER_LEASE_RENEW_MS + FIRST_PAUSE;
    size_t to_s2 = 0;
    while (f->now.mono < end) {
        router_advance(f, 10);
        for (size_t i = 0; i < f->n_sent; i++) {
            to_s2 += f->sent[i].to == S2 && f->sent[i].msg->body_case == MESH__MSG__BODY_LEASE;
        }
    }
    assert_int_equal(to_s2, 1);
}

/* A store can miss a ring while it reopens its database. Its link stays up, so no reconnect makes the router resend the
 * ring. The router must therefore respond to an outdated ring with the current one. */
TEST_WITH(a_store_with_an_old_ring_gets_the_new_one, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    up(f, LONE);
    retry_fixture_set_ring(f, S1, 7, 0);
    retry_fixture_set_ring(f, LONE, 6, 0);
    /* The router resends the current ring every time, without a rate limit. The store may have missed the previous one
     * too, by reopening its database again. */
    retry_fixture_set_ring(f, LONE, 6, 0);
    assert_int_equal(router_only(f, LONE, MESH__MSG__BODY_RING)->ring->epoch, 7);
    retry_fixture_set_ring(f, LONE, 7, 0);
    retry_fixture_expect_none(f, MESH__MSG__BODY_RING);
}

TEST_WITH(leader_announcement_of_an_old_term_is_ignored, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_announce_leader(f, S2, 0, 5);
    retry_fixture_announce_leader(f, S1, 0, 4);
    retry_fixture_announce_leader(f, S3, 7, 9); /* S3 is not in shard 7 */
    assert_true(retry_fixture_metric(f, "parley_router_malformed_total{node=\"router1\"} 1\n"));
    retry_fixture_send_text(f, 42, 0, 10);
    retry_fixture_expect_send(f, S2);
}

TEST_WITH(store_request_is_relayed_to_another_shard, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
    part.slot = 5;
    part.shard = 7;
    part.move = 1;
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &part);
    msg.corr = 99;
    router_feed(f, S1, &msg); /* shard 7 is down */
    assert_int_equal(retry_fixture_lone(f, S1, MESH__MSG__BODY_FAULT)->fault->code, FAULT_UNAVAILABLE);
    up(f, LONE);
    router_feed(f, S1, &msg);
    uint64_t corr = retry_fixture_lone(f, LONE, MESH__MSG__BODY_SLOT_ROWS)->corr;
    retry_fixture_give_all_to_lone(f); /* the slot map does not affect this request */
    retry_fixture_expect_none(f, MESH__MSG__BODY_SLOT_ROWS);
    Mesh__SlotTaken taken = MESH__SLOT_TAKEN__INIT;
    taken.slot = 5;
    taken.whole = true;
    MESH_MSG(yes, SLOT_TAKEN, slot_taken, &taken);
    yes.corr = corr;
    router_feed(f, LONE, &yes);
    assert_true(retry_fixture_lone(f, S1, MESH__MSG__BODY_SLOT_TAKEN)->corr == 99);
    Mesh__MapSet set = MESH__MAP_SET__INIT;
    set.move = 1;
    MESH_MSG(map, MAP_SET, map_set, &set);
    map.corr = 100;
    router_feed(f, LONE, &map);
    retry_fixture_lone(f, S1, MESH__MSG__BODY_MAP_SET);
    part.shard = 3; /* there is no such shard */
    router_feed(f, S1, &msg);
    assert_int_equal(retry_fixture_lone(f, S1, MESH__MSG__BODY_FAULT)->fault->code, FAULT_UNAVAILABLE);
}
