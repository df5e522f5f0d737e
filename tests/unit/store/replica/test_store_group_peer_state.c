/* Tests the state that replicas exchange, and how it affects spares and empty stores. The state includes the confirmed
 * indexes: the highest log index that each replica has reported as stored. */
#include "tests/fixtures/replica/stale.h"

#include "mesh/version.h"
#include "store.pb-c.h"
#include "store/replica/transfer.h"
#include "tests/fixtures/capture.h"

/* ---- confirmed indexes ---- */

TEST(confirmed_indexes_are_persisted)
{
    scene s = scene_new(5);
    group *g = s.f->g;
    for (size_t i = 0; i < STALE_REPLICAS; i++) {
        for (size_t j = 0; j < STALE_REPLICAS; j++) {
            uint64_t known = store_consensus_confirmed(g->r[i].cons, g->r[j].id);
            assert_true(known > 10 && known <= store_consensus_last_index(g->r[j].cons));
        }
    }
    store_consensus *cons = g->r[s.other].cons;
    uint64_t known = store_consensus_confirmed(cons, g->r[s.old].id), learnt = store_consensus_confirmed_version(cons);
    store_consensus_learn(cons, g->r[s.old].id, known - 1); /* outdated */
    store_consensus_learn(cons, 4711, 5);                   /* not a member */
    assert_int_equal(store_consensus_confirmed_version(cons), learnt);
    assert_int_equal(store_consensus_confirmed(cons, 4711), 0);
    store_consensus_learn(cons, g->r[s.old].id, known + 1);
    assert_int_equal(store_consensus_confirmed_version(cons), learnt + 1);
    mesh_ms due = store_consensus_deadline(cons);
    assert_true(due <= g->now.mono + STORE_CONFIRMED_SAVE_MS);
    stale_run(s.f, STORE_CONFIRMED_SAVE_MS + 20);
    mesh_buf kept = { 0 };
    mesh_slice key = { (const uint8_t *)"\0C", 2 };
    assert_int_equal(store_kv_get(g->r[s.other].kv, key, &kept), MESH_OK);
    assert_false(store_transfer_includes(key)); /* this row is excluded from snapshots */
    mesh_buf_fini(&kept);
    stale_stop(s.f, s.other);
    stale_start(s.f, s.other);
    assert_int_equal(store_consensus_confirmed(g->r[s.other].cons, g->r[s.old].id), known + 1);
    stale_destroy(s.f);
}

/* The leader's disk is slow, so the two followers commit entries that the leader never stores. The leader must not
 * report those entries to the followers as stored on its own disk. Otherwise it would appear to have lost data when it
 * restarts without them. */
TEST(leader_confirms_only_its_own_durable_index)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        stale_group *f = stale_new(seed);
        (void)stale_elect(f, 3000);
        stale_put(f, 5);
        stale_run(f, 500);
        replica *lead = leader(f->g);
        uint64_t last = store_consensus_last_index(lead->cons);
        lead->flush_at = f->g->now.mono + 5000;
        stale_put(f, 5);
        stale_run(f, 2 * STORE_GROUP_SEND_MS);
        for (size_t i = 0; i < STALE_REPLICAS; i++) {
            assert_int_equal(store_consensus_confirmed(f->g->r[i].cons, lead->id), last);
        }
        stale_stop(f, lead->self);
        stale_start(f, lead->self);
        stale_run(f, 2000);
        assert_false(f->unfit[lead->self]);
        stale_assert_nothing_lost(f);
        stale_destroy(f);
    }
}

/* The test deletes a replica's last log entry, so that its log ends before the index that it has confirmed. */
TEST(log_ending_before_the_confirmed_index_is_rejected)
{
    scene s = scene_new(6);
    replica *r = &s.f->g->r[s.old];
    char why[256] = "", key[10] = { 0, 'L' };
    uint64_t last = store_consensus_last_index(r->cons);
    store_kv_batch *batch = store_kv_batch_new();
    mesh_put_u64be((uint8_t *)key + 2, last);
    store_kv_batch_delete(batch, (mesh_slice){ (uint8_t *)key, sizeof key });
    (void)store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    (void)sim_disk_flush_all(r->disk);
    stale_stop(s.f, s.old);
    assert_int_equal(replica_try_open(r, why), MESH_CORRUPT);
    assert_non_null(strstr(why, "confirmed"));
    store_kv_batch_destroy(&r->batch);
    store_kv_close(&r->kv);
    stale_destroy(s.f);
}

/* One row lists, by Raft ID, how far each replica has stored the log. A duplicate or zero ID means that the row is
 * corrupt, so the replica must refuse to open. The list has a fixed capacity, and invalid IDs would take the places
 * that new members need. */
TEST(confirmed_row_with_a_duplicate_or_zero_id_is_rejected)
{
    uint64_t other = 4711, wrong[] = { other, 0 }, indexes[] = { 1, 1 };
    for (size_t i = 0; i < 2; i++) {
        scene s = scene_new(7);
        replica *r = &s.f->g->r[s.old];
        char why[256] = "";
        uint8_t key[] = { 0, 'C' };
        mesh_buf value = { 0 };
        Store__ConfirmedRow named = STORE__CONFIRMED_ROW__INIT;
        named.n_raft_ids = named.n_indexes = 2;
        named.raft_ids = (uint64_t[]){ other, wrong[i] };
        named.indexes = indexes;
        mesh_wire_pack(&named, &value);
        store_kv_batch *batch = store_kv_batch_new();
        store_kv_batch_put(batch, (mesh_slice){ key, sizeof key }, mesh_buf_slice(&value));
        (void)store_kv_write(r->kv, batch, true);
        store_kv_batch_destroy(&batch);
        mesh_buf_fini(&value);
        (void)sim_disk_flush_all(r->disk);
        stale_stop(s.f, s.old);
        assert_int_equal(replica_try_open(r, why), MESH_CORRUPT);
        assert_non_null(strstr(why, "confirmed"));
        store_kv_batch_destroy(&r->batch);
        store_kv_close(&r->kv);
        stale_destroy(s.f);
    }
}

TEST(invalid_confirmed_list_is_rejected)
{
    stale_group *f = stale_new(1);
    Mesh__Confirmed item = MESH__CONFIRMED__INIT, *items[STORE_MEMBERS_MAX + 1];
    Mesh__Replica word = MESH__REPLICA__INIT;
    word.state = MESH__REPLICA_STATE__REPLICA_MEMBER;
    word.raft_id = f->g->r[1].id;
    word.confirmed = items;
    item.raft_id = 4711;
    item.index = 7;
    for (size_t i = 0; i <= STORE_MEMBERS_MAX; i++) {
        items[i] = &item;
    }
    word.n_confirmed = STORE_MEMBERS_MAX;
    assert_int_equal(store_group_receive(f->fit[0], 1, &word), MESH_OK);
    word.n_confirmed = STORE_MEMBERS_MAX + 1;
    assert_int_equal(store_group_receive(f->fit[0], 1, &word), MESH_MALFORMED);
    word.n_confirmed = 1;
    item.index = (1ull << 56) + 1;
    assert_int_equal(store_group_receive(f->fit[0], 1, &word), MESH_MALFORMED);
    item = (Mesh__Confirmed)MESH__CONFIRMED__INIT;
    assert_int_equal(store_group_receive(f->fit[0], 1, &word), MESH_MALFORMED);
    stale_destroy(f);
}

/* Fills the Raft configuration repeatedly. The table of confirmed indexes has limited space, so new members must reuse
 * the places of removed members. */
TEST(removed_members_free_their_confirmed_entries)
{
    stale_group *f = stale_new(2);
    (void)stale_elect(f, 3000);
    stale_put(f, 2);
    char names[4][16];
    for (uint64_t round = 0; round < 8; round++) {
        store_replica_role list[STORE_MEMBERS_MAX];
        size_t n = store_consensus_configuration(leader(f->g)->cons, list, STORE_MEMBERS_MAX);
        while (n > STALE_REPLICAS) {
            n--;
            while (store_consensus_change(leader(f->g)->cons, list, n, f->g->now) != MESH_OK) {
                stale_tick(f);
            }
            stale_run(f, 20);
            n = store_consensus_configuration(leader(f->g)->cons, list, STORE_MEMBERS_MAX);
        }
        for (uint64_t k = 0; k < 4; k++) {
            n = store_consensus_configuration(leader(f->g)->cons, list, STORE_MEMBERS_MAX);
            snprintf(names[k], sizeof names[k], "gone%u", (unsigned)k);
            list[n] = (store_replica_role){ 5000 + 4 * round + k, names[k], STORE_SPARE };
            while (store_consensus_change(leader(f->g)->cons, list, n + 1, f->g->now) != MESH_OK) {
                stale_tick(f);
            }
            stale_run(f, 20);
            store_consensus_learn(leader(f->g)->cons, 5000 + 4 * round + k, 3);
            assert_int_equal(store_consensus_confirmed(leader(f->g)->cons, 5000 + 4 * round + k), 3);
        }
        assert_int_equal(store_consensus_confirmed_all(leader(f->g)->cons, (store_confirmed[STORE_MEMBERS_MAX]){ 0 }),
                         STALE_REPLICAS + 4);
    }
    stale_destroy(f);
}

/* ---- spares ---- */

TEST(spare_requests_no_votes)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        stale_group *f = stale_new(seed);
        (void)stale_elect(f, 3000);
        stale_put(f, 3);
        size_t out = (leader(f->g)->self + 1) % STALE_REPLICAS;
        assert_int_equal(store_group_remove(leader(f->g)->cons, f->g->r[out].name, f->g->now), MESH_OK);
        stale_run(f, 500);
        memset(f->votes, 0, sizeof f->votes);
        stale_run(f, 5000); /* The spare gets no heartbeats. If it were a voter, it would start an election. */
        assert_int_equal(f->votes[out], 0);
        stale_stop(f, out);
        stale_start(f, out);
        stale_run(f, 5000);
        assert_int_equal(f->votes[out], 0);
        assert_int_equal(store_group_add(leader(f->g)->cons, f->g->r[out].name, f->g->now), MESH_OK);
        stale_run(f, 500);
        store_replica_role list[STORE_MEMBERS_MAX];
        size_t n = store_consensus_configuration(leader(f->g)->cons, list, STORE_MEMBERS_MAX);
        for (size_t i = 0; i < n; i++) {
            list[i].role = STORE_VOTER;
        }
        assert_int_equal(store_consensus_change(leader(f->g)->cons, list, n, f->g->now), MESH_OK);
        stale_run(f, 500);
        Mesh__Raft vote = MESH__RAFT__INIT;
        vote.kind = MESH__RAFT_KIND__RAFT_VOTE;
        size_t lead = leader(f->g)->self;
        assert_true(store_group_may_send(f->fit[out], f->g->r[out].cons, (mesh_peer)lead, &vote));
        /* Replica `out` is a voter again. With the leader stopped, no election can succeed without the vote of
         * `out`. */
        stale_stop(f, lead);
        stale_assert_nothing_lost(f);
        stale_destroy(f);
    }
}

/* ---- empty stores ---- */

static size_t capture_send_log(store_group *told, mesh_ms from, mesh_ms to, mesh_out *out, char *text, size_t size)
{
    capture c;
    capture_start(&c);
    for (mesh_ms at = from; at < to; at += 50) {
        mesh_buf frame;
        mesh_peer peer;
        (void)store_group_send(told, NULL, (mesh_time){ at, 0 }, out);
        while (mesh_out_take(out, &peer, &frame)) {
            mesh_buf_fini(&frame);
        }
    }
    return capture_stop(&c, text, size);
}

TEST(store_is_cut_off_once_a_peer_reports_a_router)
{
    stale_group *f = stale_new(1);
    store_group *stores = f->fit[0];
    Mesh__Replica status = MESH__REPLICA__INIT;
    status.state = MESH__REPLICA_STATE__REPLICA_JOINING;
    status.raft_id = 7;
    store_group_set_routed(stores, false);
    store_group_up(stores, 1, 1);
    store_group_up(stores, 2, 1);
    status.no_router = true;
    assert_int_equal(store_group_receive(stores, 1, &status), MESH_OK);
    assert_false(store_group_is_cut_off(stores));
    status.no_router = false;
    assert_int_equal(store_group_receive(stores, 1, &status), MESH_OK);
    assert_true(store_group_is_cut_off(stores));
    stale_destroy(f);
}

TEST(empty_store_logs_which_peers_it_waits_for)
{
    stale_group *f = stale_new(1); /* the fixture is used only for its configuration */
    store_group *told = store_group_new(f->conf, 0, false);
    Mesh__Replica word = MESH__REPLICA__INIT;
    char text[4096];
    word.state = MESH__REPLICA_STATE__REPLICA_JOINING;
    word.raft_id = 7;
    store_group_up(told, 1, 1);
    assert_int_equal(store_group_receive(told, 1, &word), MESH_OK);
    assert_int_equal(capture_send_log(told, 1000, 1000 + STORE_GROUP_SILENT_MS, f->out[0], text, sizeof text), 0);
    (void)capture_send_log(told, 1000 + STORE_GROUP_SILENT_MS, 8000, f->out[0], text, sizeof text);
    assert_non_null(
        strstr(text, "event=nothing_to_begin_with shard=0 this=empty stores=node1:joining,node2:not_heard"));
    assert_non_null(strstr(text, "start the unreachable stores"));
    assert_null(strstr(strstr(text, "nothing_to") + 1, "nothing_to")); /* logged only once */
    store_group_destroy(&told);
    told = store_group_new(f->conf, 0, false);
    store_group_up(told, 1, 1);
    store_group_up(told, 2, 1);
    assert_int_equal(store_group_receive(told, 1, &word), MESH_OK);
    assert_int_equal(store_group_receive(told, 2, &word), MESH_OK);
    assert_int_equal(store_group_decide(told), STORE_GROUP_WAIT);
    (void)capture_send_log(told, 1000, 8000, f->out[0], text, sizeof text);
    assert_non_null(strstr(text, "stores=node1:joining,node2:joining"));
    assert_non_null(strstr(text, "no store has data"));
    store_group_destroy(&told);
    stale_destroy(f);
}
