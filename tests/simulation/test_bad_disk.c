/* Corrupt, stale, failing and full disks in a shard of three replicas. The affected replica leaves the group and is
 * rebuilt from the others, and clients notice nothing. */
#include "scenario.h"
#include "store/apply/model/metrics.h"
#include "store/core/core.h"

static sim *replicas_new(uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = seed });
}

static const char *leader_of(sim *s, char name[32])
{
    WITHIN(s, 10000, sim_leader(s, 0));
    snprintf(name, 32, "%s", sim_leader(s, 0));
    return name;
}

static const char *follower_of(sim *s, char name[32])
{
    char leader[32];
    leader_of(s, leader);
    snprintf(name, 32, "%s", strcmp(leader, "store3") == 0 ? "store2" : "store3");
    return name;
}

static void send_messages(sim *s, sim_client *from, const char *to, int n)
{
    for (int i = 0; i < n; i++) {
        scenario_acked(s, sim_send(from, to, "one of many"), 15000);
    }
}

/* Corrupts a row of a running store. Retries if necessary, because only a row that has reached the disk can be
 * corrupted. */
static void flip(sim *s, const char *store)
{
    bool done = false;
    for (int i = 0; i < 100 && !done; i++) {
        done = sim_disk_flip_at(s, store, false);
        sim_run(s, 5);
    }
    assert_true(done);
}

/* Waits until the store has been quarantined `times` times and all three replicas are intact again. */
static void rebuilt(sim *s, const char *store, unsigned times)
{
    WITHIN(s, 20000, sim_disk_quarantines_at(s, store) == times && sim_disk_sound(s, store) == 3);
}

TEST(replica_is_rebuilt_after_corruption_found_at_startup)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim *s = replicas_new(1100 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        char store[32];
        send_messages(s, ann, "bob", 10);
        seed % 2 ? leader_of(s, store) : follower_of(s, store);
        sim_kill(s, store);
        assert_true(sim_disk_flip_at(s, store, true));
        send_messages(s, ann, "bob", 5);
        sim_start(s, store);
        rebuilt(s, store, 1);
        send_messages(s, ann, "bob", 5);
        WITHIN(s, 5000, bob->n_got == 20);
        sim_kill(s, store); /* the rebuilt data must open without another quarantine */
        sim_start(s, store);
        sim_run(s, 3000);
        rebuilt(s, store, 1);
        scenario_end(&s);
    }
}

/* Checks that a history request either fails or returns all n messages. It must never succeed with the unreadable
 * messages left out. */
static void read_all(sim *s, sim_client *c, const char *chat, unsigned n)
{
    for (int i = 0; i < 3; i++) {
        sim_op *op = sim_history(c, chat, 0, 0, false, 50);
        WITHIN(s, 15000, op->state != OP_WAITING);
        if (op->state == OP_DONE) {
            assert_int_equal(op->answer->page->n_messages, n);
        }
    }
}

TEST(replica_is_rebuilt_after_corruption_found_on_read)
{
    unsigned found = 0;
    for (uint64_t seed = 0; seed < 12; seed++) {
        sim *s = replicas_new(1120 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        char store[32];
        const char *chat = scenario_acked(s, sim_send(ann, "bob", "the first"), 15000)->chat;
        send_messages(s, ann, "bob", 4);
        bool seen = false;
        for (unsigned flips = 0; flips < 6 && !seen; flips++) {
            leader_of(s, store);
            sim_kill(s, store); /* a restart empties the store's caches, so it must read from disk */
            sim_start(s, store);
            if (seed % 2) {
                leader_of(s, store);
            }
            flip(s, store);
            send_messages(s, ann, "bob", 1);
            read_all(s, bob, chat, 6 + flips);
            seen = sim_disk_quarantines_at(s, store) > 0;
            if (!seen) {
                sim_kill(s, store);
                sim_start(s, store);
                sim_run(s, 1000);
                seen = sim_disk_quarantines_at(s, store) > 0;
            }
            if (!seen) { /* the store never read the corrupt row; wipe the disk to get rid of it */
                sim_kill(s, store);
                sim_disk_wipe_at(s, store);
                sim_start(s, store);
            }
            /* Wait for the rebuild before damaging the next replica. A wiped replica still counts towards the size of
             * the quorum until it is removed from the Raft group. */
            WITHIN(s, 20000,
                   sim_disk_sound(s, store) == 3 && sim_replicas_in_sync(s, store) &&
                       scenario_store_metric(s, store, "parley_store_voters") == 3);
        }
        found += seen;
        scenario_end(&s);
    }
    assert_true(found > 0);
}

TEST(stale_disk_of_a_member_is_quarantined)
{
    for (uint64_t seed = 0; seed < 6; seed++) {
        sim *s = replicas_new(1150 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        char store[32];
        send_messages(s, ann, "bob", 3);
        follower_of(s, store);
        sim_disk_keep_at(s, store);
        send_messages(s, ann, "bob", 3 + 5 * (int)seed);
        sim_run(s, 500);
        sim_kill(s, store);
        assert_true(sim_disk_stale_at(s, store));
        sim_start(s, store);
        rebuilt(s, store, 1);
        WITHIN(s, 5000, bob->n_got == 6 + 5 * seed);
        scenario_end(&s);
    }
}

TEST(stale_disk_of_a_replaced_member_is_quarantined)
{
    sim *s = replicas_new(1160);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    char store[32];
    send_messages(s, ann, "bob", 3);
    follower_of(s, store);
    sim_disk_keep_at(s, store);
    sim_kill(s, store);
    assert_true(sim_disk_flip_at(s, store, true));
    sim_start(s, store);
    rebuilt(s, store, 1);
    send_messages(s, ann, "bob", 3);
    sim_run(s, 1000);
    sim_kill(s, store);
    /* Go back to the disk image from before the rebuild. It has the store's old Raft ID, which is no longer in the
     * group. */
    assert_true(sim_disk_stale_at(s, store));
    sim_start(s, store);
    rebuilt(s, store, 2);
    send_messages(s, ann, "bob", 3);
    scenario_end(&s);
}

/* Restarts and leader changes lose unsynced writes, which must not be mistaken for a stale disk. */
TEST(crashes_do_not_cause_a_false_quarantine)
{
    for (uint64_t seed = 0; seed < 8; seed++) {
        sim *s = replicas_new(1170 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        for (unsigned round = 0; round < 10; round++) {
            char store[32];
            snprintf(store, sizeof store, "store%u", 1 + (unsigned)sim_random(s, 3));
            for (int i = 0; i < 10; i++) {
                sim_send(ann, "bob", "on its way when one dies");
            }
            sim_run(s, (mesh_ms)sim_random(s, 12));
            sim_kill(s, store);
            sim_run(s, (mesh_ms)sim_random(s, 900));
            sim_start(s, store);
            sim_run(s, (mesh_ms)sim_random(s, 500));
        }
        for (unsigned i = 1; i <= 3; i++) {
            char store[32];
            snprintf(store, sizeof store, "store%u", i);
            assert_int_equal(sim_disk_quarantines_at(s, store), 0);
        }
        scenario_end(&s);
    }
}

TEST(shard_does_not_bootstrap_after_all_replicas_lose_their_data)
{
    for (unsigned wiped = 0; wiped < 2; wiped++) {
        sim *s = replicas_new(1180 + wiped);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        send_messages(s, ann, "bob", 3);
        for (unsigned i = 1; i <= 3; i++) {
            char store[32];
            snprintf(store, sizeof store, "store%u", i);
            sim_kill(s, store);
            /* The first round corrupts all three disks. The second round wipes store1's disk instead of corrupting it.
             * That is the riskier case: as the first store in the config, an empty store1 could bootstrap a new Raft
             * group. */
            if (i <= wiped) {
                sim_disk_wipe_at(s, store);
            } else {
                assert_true(sim_disk_flip_at(s, store, true));
            }
        }
        sim_start(s, "store1");
        sim_start(s, "store2");
        sim_start(s, "store3");
        sim_op *op = sim_send(ann, "bob", "to nobody");
        sim_run(s, 20000);
        assert_null(sim_leader(s, 0));
        assert_int_equal(op->state, OP_WAITING);
        sim_kill(s, "store1");
        sim_start(s, "store1"); /* store1 must remember that the shard had data */
        sim_run(s, 20000);
        assert_null(sim_leader(s, 0));
        assert_int_equal(sim_disk_sound(s, "store1"), wiped);
        sim_destroy(&s);
    }
}

TEST(write_error_at_the_leader_causes_failover)
{
    for (uint64_t seed = 0; seed < 8; seed++) {
        sim *s = replicas_new(1190 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        char old[32];
        leader_of(s, old);
        for (int i = 0; i < 20; i++) {
            sim_send(ann, "bob", "some are acked, some are on their way");
        }
        sim_run(s, (mesh_ms)seed);
        sim_disk_break_at(s, old);
        WITHIN(s, 5000, !sim_alive(s, old));
        WITHIN(s, 5000, sim_leader(s, 0));
        WITHIN(s, 20000, bob->n_got == 20);
        sim_start(s, old);
        scenario_end(&s);
    }
}

TEST(full_disk_on_one_replica_does_not_stop_the_shard)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim *s = replicas_new(1200 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        char full[32], now[32];
        send_messages(s, ann, "bob", 3);
        seed % 2 ? leader_of(s, full) : follower_of(s, full);
        sim_disk_fill_at(s, full);
        send_messages(s, ann, "bob", 10);
        WITHIN(s, 5000, !sim_store_at(s, full)); /* the store closes its database until there is space */
        assert_string_not_equal(leader_of(s, now), full);
        sim_disk_free_at(s, full);
        WITHIN(s, 10000, sim_store_at(s, full));
        WITHIN(s, 5000, bob->n_got == 13);
        assert_int_equal(sim_disk_quarantines_at(s, full), 0);
        scenario_end(&s);
    }
}

/* Returns the total number of elections that the running stores have won since they were last started. */
static uint64_t elections(sim *s)
{
    uint64_t n = 0;
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        char name[32];
        snprintf(name, sizeof name, "store%u", i);
        store_core *core = sim_store_at(s, name);
        n += core != NULL ? mesh_stats_get(store_core_stats(core), STORE_M_REIGNS) : 0;
    }
    return n;
}

TEST(leader_low_on_space_hands_over_to_a_replica_with_space)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim *s = replicas_new(1210 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        char leader[32], follower[32], now[32];
        send_messages(s, ann, "bob", 1);
        leader_of(s, leader);
        follower_of(s, follower);
        sim_space_at(s, follower, false);
        sim_run(s, 100); /* lets the leader learn that the follower is low on space */
        sim_space_at(s, leader, false);
        scenario_acked(s, sim_send(ann, "bob", "somebody else has room"), 8000);
        leader_of(s, now);
        assert_string_not_equal(now, leader);
        assert_string_not_equal(now, follower);
        sim_run(s, 3 * STORE_SPACE_HANDOVER_MS);
        assert_string_equal(sim_leader(s, 0), now);
        sim_space(s, true);
        scenario_end(&s);
    }
}

TEST(leader_low_on_space_stays_until_a_replica_with_space_is_up)
{
    sim *s = replicas_new(1220);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    char leader[32], dead[32];
    send_messages(s, ann, "bob", 1);
    leader_of(s, leader);
    follower_of(s, dead);
    sim_kill(s, dead);
    for (unsigned i = 1; i <= 3; i++) {
        char name[32];
        snprintf(name, sizeof name, "store%u", i);
        if (strcmp(name, dead) != 0) {
            sim_space_at(s, name, false);
        }
    }
    sim_run(s, 1000); /* leadership may move once before each running store knows that the other is low on space too */
    leader_of(s, leader);
    uint64_t before = elections(s);
    sim_op *send = sim_send(ann, "bob", "no room");
    sim_run(s, 3 * STORE_SPACE_HANDOVER_MS);
    assert_string_equal(sim_leader(s, 0), leader);
    assert_int_equal(elections(s), before);
    sim_start(s, dead); /* this replica has space, catches up and takes over */
    scenario_acked(s, send, 3 * STORE_SPACE_HANDOVER_MS);
    assert_string_equal(sim_leader(s, 0), dead);
    sim_space(s, true);
    scenario_end(&s);
}

TEST(writes_are_rejected_while_all_replicas_are_low_on_space)
{
    sim *s = replicas_new(1230);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    char leader[32], follower[32];
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "before"), 5000)->chat;
    sim_space(s, false);
    sim_run(s, 1000); /* leadership may move once before the stores know that all of them are low on space */
    leader_of(s, leader);
    uint64_t before = elections(s);
    sim_op *send = sim_send(ann, "bob", "no room");
    sim_run(s, 3 * STORE_SPACE_HANDOVER_MS);
    assert_int_equal(send->state, OP_WAITING);
    assert_int_equal(send->code, FAULT_DISK_FULL);
    assert_string_equal(sim_leader(s, 0), leader);
    assert_int_equal(elections(s), before); /* leadership has not moved again */
    sim_op *history = sim_history(ann, chat, 0, 0, false, 10);
    WITHIN(s, 1000, history->state == OP_DONE);
    follower_of(s, follower);
    sim_space_at(s, follower, true);
    assert_int_equal(scenario_acked(s, send, 3 * STORE_SPACE_HANDOVER_MS)->seq, 2);
    assert_string_equal(sim_leader(s, 0), follower);
    sim_space(s, true);
    scenario_end(&s);
}
