/* Tests Raft failover scenarios: crashed leaders, replaced log tails and lagging replicas. */
#include <stddef.h>
#include <stdint.h>

#include "tests/fixtures/replica/group.h"
#include "tests/fixtures/test.h"

static void cut_off(group *g, const replica *r, bool cut)
{
    for (size_t i = 0; i < g->n; i++) {
        g->cut[r->self][i] = g->cut[i][r->self] = cut;
    }
}

TEST(crashed_leader_is_replaced)
{
    mesh_ms worst = 0;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        group *g = group_new(3, seed);
        (void)elect(g, 2000);
        put(g, 100);
        replica *old = leader(g);
        uint64_t term = store_consensus_term(old->cons);
        replica_crash(old);
        mesh_ms took = elect(g, 2500);
        worst = took > worst ? took : worst;
        assert_true(store_consensus_term(leader(g)->cons) > term);
        put(g, 100);
        replica_open(old);
        heal(g);
        assert_int_equal(old->handed + old->own, old->handed);
        group_destroy(g);
    }
    assert_true(worst <= 2500);
}

TEST(leader_without_a_majority_steps_down)
{
    group *g = group_new(3, 5);
    (void)elect(g, 2000);
    put(g, 10);
    replica *old = leader(g);
    uint64_t leadership = store_consensus_leadership(old->cons);
    cut_off(g, old, true);
    run(g, 3 * STORE_ELECTION_MS);
    assert_false(store_consensus_leader(old->cons));
    assert_int_equal(store_consensus_leadership(old->cons), leadership + 1);
    assert_string_equal(store_consensus_leader_address(old->cons), "");
    uint64_t index;
    assert_int_equal(store_consensus_submit(old->cons, text("late"), g->now, &index), MESH_STALE);
    cut_off(g, old, false);
    heal(g);
    group_destroy(g);
}

/* A partitioned leader writes entries that no other replica receives. The others elect a new leader, which overwrites
 * them. */
TEST(uncommitted_tail_is_replaced)
{
    group *g = group_new(3, 7);
    (void)elect(g, 2000);
    put(g, 10);
    replica *old = leader(g);
    uint64_t handed = old->handed;
    cut_off(g, old, true);
    uint64_t lost[3];
    for (int i = 0; i < 3; i++) {
        lost[i] = submit(old, 50);
    }
    assert_int_equal(store_consensus_uncommitted(old->cons), 3);
    run(g, 20); /* until the entries are on the old leader's disk */
    uint64_t last = store_consensus_last_index(old->cons);
    while (leader(g) == NULL || leader(g) == old) {
        tick(g);
    }
    put(g, 10);
    assert_int_equal(store_consensus_last_index(old->cons), last);
    assert_int_equal(old->handed, handed);
    cut_off(g, old, false);
    heal(g);
    for (int i = 0; i < 3; i++) {
        assert_false(g->subs[lost[i]].acked);
        assert_int_equal(g->subs[lost[i]].committed, 0);
    }
    assert_true(store_consensus_uncommitted(old->cons) < 3);
    group_destroy(g);
}

/* The leader sends an entry and loses leadership, and the next leader commits the entry. The old leader must not
 * acknowledge it, because a replica acknowledges only entries that it submitted during its current leadership. */
TEST(entry_committed_by_the_next_leader_is_not_acked)
{
    group *g = group_new(3, 8);
    (void)elect(g, 2000);
    put(g, 10);
    replica *old = leader(g);
    for (size_t i = 0; i < g->n; i++) {
        g->cut[i][old->self] = true; /* the old leader can send but not receive */
    }
    uint64_t sub = submit(old, 50);
    run(g, 10);
    assert_int_equal(g->subs[sub].committed, 0);
    while (leader(g) == NULL || leader(g) == old) {
        tick(g);
    }
    uint64_t own = old->own;
    cut_off(g, old, false);
    heal(g);
    assert_true(g->subs[sub].committed > 0); /* the followers had received the entry */
    assert_false(g->subs[sub].acked);
    assert_true(old == leader(g) || old->own == own);
    group_destroy(g);
}

TEST(lagging_replica_catches_up_from_the_log)
{
    group *g = group_new(3, 9);
    g->trail = 0; /* 0 selects the default log retention (64 MiB), which keeps all entries of this test. */
    (void)elect(g, 2000);
    replica *late = not_leading(g);
    replica_crash(late);
    (void)elect(g, 2500);
    for (int i = 0; i < 300; i++) {
        put(g, 4000);
        trim_all(g);
    }
    replica_open(late);
    heal(g);
    assert_int_equal(g->installs, 0);
    group_destroy(g);
}

/* `largest` is the size of the largest message with several entries. `longest` is the most entries in one message. */
static size_t largest, longest;

static bool measure(group *g, size_t to, Mesh__Raft *msg)
{
    size_t bytes = 0;
    (void)g;
    (void)to;
    for (size_t i = 0; i < msg->n_entries; i++) {
        bytes += msg->entries[i]->payload.len;
    }
    largest = msg->n_entries > 1 && bytes > largest ? bytes : largest;
    longest = msg->n_entries > longest ? msg->n_entries : longest;
    return true;
}

TEST(append_messages_are_limited_in_size)
{
    group *g = group_new(3, 10);
    (void)elect(g, 2000);
    replica *late = not_leading(g);
    replica_crash(late);
    (void)elect(g, 2500);
    for (int i = 0; i < 300; i++) {
        put(g, 100);
    }
    for (int i = 0; i < 60; i++) {
        put(g, i % 3 == 0 ? 300000 : 100000);
    }
    put(g, STORE_LOG_ENTRY_MAX - 8);
    uint8_t *much = mesh_alloc(STORE_LOG_ENTRY_MAX + 1);
    uint64_t index;
    mesh_slice payload = { much, STORE_LOG_ENTRY_MAX + 1 };
    assert_int_equal(store_consensus_submit(leader(g)->cons, payload, g->now, &index), MESH_TOO_BIG);
    free(much);
    replica_open(late);
    g->change = measure;
    for (int i = 0; i < 1000 && late->applied < g->last_seen; i++) {
        tick(g);
    }
    assert_int_equal(late->applied, g->last_seen);
    assert_true(largest > STORE_APPEND_SOFT_MAX / 2 && largest <= STORE_APPEND_SOFT_MAX);
    assert_int_equal(longest, STORE_APPEND_ENTRIES);
    heal(g);
    assert_int_equal(g->installs, 0);
    group_destroy(g);
}

TEST(replica_behind_the_trimmed_log_installs_a_snapshot)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        group *g = group_new(3, seed);
        (void)elect(g, 2000);
        g->trail = 16 * 1024; /* takes effect after a restart */
        for (size_t i = 0; i < 3; i++) {
            replica_crash(&g->r[i]);
            replica_open(&g->r[i]);
        }
        (void)elect(g, 2500);
        replica *late = not_leading(g);
        replica_crash(late);
        (void)elect(g, 2500);
        for (int i = 0; i < 100; i++) {
            put(g, 2000);
            trim_all(g);
        }
        replica_open(late);
        heal(g);
        assert_true(g->installs >= 1);
        assert_int_equal(late->applied, leader(g)->applied);
        replica_close(late); /* the installed database reopens normally */
        replica_open(late);
        for (int i = 0; i < 20; i++) {
            put(g, 2000);
        }
        heal(g);
        group_destroy(g);
    }
}

/* A snapshot download fails and is abandoned. The replica restarts on its old database and requests a snapshot
 * again. */
TEST(failed_snapshot_is_requested_again)
{
    group *g = group_new(3, 3);
    g->trail = 16 * 1024;
    for (size_t i = 0; i < 3; i++) {
        replica_crash(&g->r[i]);
        replica_open(&g->r[i]);
    }
    (void)elect(g, 2500);
    replica *late = not_leading(g);
    replica_crash(late);
    (void)elect(g, 2500);
    for (int i = 0; i < 100; i++) {
        put(g, 2000);
        trim_all(g);
    }
    replica_open(late);
    for (int tries = 0; tries < 3; tries++) {
        while (store_consensus_role(late->cons) != STORE_NEEDS_SNAPSHOT) {
            tick(g);
        }
        store_manifest m;
        const char *from;
        assert_true(store_consensus_needs_snapshot(late->cons, &m, &from));
        assert_true(m.index > late->applied && m.conf.size > 0 && m.conf_index > 0);
        assert_string_equal(from, leader(g)->name);
        assert_int_equal(store_consensus_deadline(late->cons), MESH_NEVER);
        replica_close(late);
        replica_open(late);
        assert_false(store_consensus_needs_snapshot(late->cons, &m, &from));
    }
    heal(g);
    group_destroy(g);
}

TEST(split_vote_does_not_repeat)
{
    unsigned splits = 0;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        group *g = group_new(3, seed);
        (void)elect(g, 3000);
        put(g, 10);
        run(g, 200);
        g->delay = 100;
        const uint64_t term = raft_current_term(&leader(g)->cons->raft);
        replica_crash(leader(g));
        (void)elect(g, 10000);
        const uint64_t elections = raft_current_term(&leader(g)->cons->raft) - term;
        assert_in_range(elections, 1, 2);
        splits += elections > 1;
        group_destroy(g);
    }
    assert_true(splits >= 10);
}

/* A replica can have a higher term but a shorter log than the others, if it started an election for a leadership
 * transfer and its messages were lost. Only a replica with a longer log can win, and it must first learn the higher
 * term. The Raft library omits that term when it responds to a pre-vote of an earlier term, so parley adds it. */
TEST(election_succeeds_if_the_shorter_log_has_a_higher_term)
{
    group *g = group_new(3, 21);
    (void)elect(g, 5000);
    replica *old = leader(g), *less = not_leading(g), *more = g->r;
    while (more == old || more == less) {
        more++;
    }
    run(g, 200);
    replica_close(less);
    put(g, 100);
    put(g, 100);
    run(g, 200);
    replica_crash(old);
    store_kv_batch *batch = store_kv_batch_new();
    char why[256] = "";
    consensus_hard hard;
    char *cluster = NULL;
    assert_int_equal(store_kv_open(less->path, &(store_kv_options){ 0 }, &less->kv, why, sizeof why), MESH_OK);
    assert_int_equal(consensus_hard_get(less->kv, &hard, &cluster, why, sizeof why), MESH_OK);
    hard.term += 15;
    hard.voted_for = less->id;
    consensus_hard_put(batch, &hard, cluster);
    assert_int_equal(store_kv_wait(less->kv, store_kv_write(less->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_close(&less->kv);
    free(cluster);
    replica_open(less);
    (void)elect(g, 5000);
    assert_true(store_consensus_leader(more->cons));
    heal(g);
    group_destroy(g);
}
