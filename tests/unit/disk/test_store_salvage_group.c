/* Tests the state of a store that salvage has recovered from damaged data. Its inbox history gets a new ID (era), which
 * invalidates the cursors of devices. The replica becomes a Raft group with a single voter. */
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/consensus/consensus.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/key.h"
#include "store/kv/omap.h"
#include "store/recovery/salvage.h"
#include "tests/fixtures/disk/salvage.h"
#include "tests/fixtures/replica/three_replicas.h"
#include "tests/fixtures/shell.h"
#include "tests/fixtures/test.h"
#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static mesh_err replay_fails(void *arg, const char *path, char *why, size_t why_size)
{
    snprintf(why, why_size, "called with %s", path);
    *(int *)arg += 1;
    return MESH_CORRUPT;
}

TEST(salvage_calls_the_replay_callback)
{
    const char *path = salvage_fixture_image(3);
    int calls = 0;
    char *text = NULL;
    size_t size = 0;
    FILE *report = open_memstream(&text, &size);
    assert_int_equal(store_salvage_run(path, salvage_fixture_at_root("to"), replay_fails, &calls, NULL, report),
                     MESH_CORRUPT);
    fclose(report);
    assert_int_equal(calls, 1);
    assert_non_null(strstr(text, "called with "));
    free(text);
    shell("rm -rf %s", salvage_fixture_at_root("to"));
    assert_int_equal(
        store_salvage_run(salvage_fixture_at_root("nothing"), salvage_fixture_at_root("to"), NULL, NULL, NULL, stderr),
        MESH_IO);
}

/* Returns the database's era, the ID of its inbox history, or 0 if it has none. */
static uint64_t era_at(const char *path)
{
    char why[512] = "";
    store_kv *kv = NULL;
    store_key key;
    mesh_buf value = { 0 };
    uint64_t era = 0;
    mesh_arena *arena = mesh_arena_new();
    ProtobufCMessage *row;
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    store_key_shard(&key);
    if (store_kv_get(kv, store_key_slice(&key), &value) == MESH_OK) {
        assert_int_equal(mesh_wire_unpack(&store__shard_row__descriptor, mesh_buf_slice(&value), arena, &row), MESH_OK);
        assert_string_equal(((const Store__ShardRow *)row)->cluster, "c");
        era = ((const Store__ShardRow *)row)->era;
    }
    mesh_buf_fini(&value);
    mesh_arena_destroy(&arena);
    store_kv_close(&kv);
    return era;
}

TEST(salvaged_database_gets_a_new_era)
{
    const char *path = salvage_fixture_image(3);
    char why[512] = "";
    uint64_t eras[2];
    assert_int_equal(store_salvage_new_era(path, &eras[0], why, sizeof why), MESH_OK);
    assert_int_not_equal(eras[0], 0);
    assert_true(era_at(path) == eras[0]);
    assert_int_equal(store_salvage_new_era(path, &eras[1], why, sizeof why), MESH_OK);
    assert_true(era_at(path) == eras[1] && eras[1] != eras[0]);
    salvage_fixture_expect_messages(path, 3);
    salvage_fixture_find_log(path);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    uint64_t salvaged = era_at(salvage_fixture_at_root("to"));
    assert_true(salvaged != 0 && salvaged != eras[1]);
    assert_true(era_at(path) == eras[1]);

    assert_int_equal(store_salvage_new_era(salvage_fixture_at_root("nothing"), &eras[0], why, sizeof why),
                     MESH_NOT_FOUND);
    assert_non_null(strstr(why, "nothing"));
    shell("! test -e %s", salvage_fixture_at_root("nothing"));
    store_kv *kv = NULL;
    assert_int_equal(salvage_fixture_open_at(salvage_fixture_at_root("empty"), &kv, why), MESH_OK);
    assert_int_not_equal(store_salvage_new_era(salvage_fixture_at_root("empty"), &eras[0], why, sizeof why),
                         MESH_OK); /* the database is still open */
    store_kv_close(&kv);
    assert_int_equal(store_salvage_new_era(salvage_fixture_at_root("empty"), &eras[0], why, sizeof why),
                     MESH_NOT_FOUND);
    assert_non_null(strstr(why, "not a store's database"));
}

#define ACKED_MESSAGES 5 /* number of acknowledged messages */

static store_salvage_replica replica;

static mesh_err salvage_replica(const char *from, bool cut)
{
    char *text = NULL;
    size_t size = 0;
    FILE *report = open_memstream(&text, &size);
    shell("rm -rf %s; cd %s && cksum * > %s", salvage_fixture_at_root("to"), from, salvage_fixture_at_root("before"));
    replica.from = from;
    replica.cut = cut;
    replica.report = report;
    mesh_err err =
        store_salvage_run(from, salvage_fixture_at_root("to"), store_salvage_replay_replica, &replica, NULL, report);
    shell("cd %s && cksum * | cmp - %s", from, salvage_fixture_at_root("before"));
    fclose(report);
    snprintf(salvage_fixture_report, sizeof salvage_fixture_report, "%s", text);
    free(text);
    return err;
}

/* Dumps the state machine's rows as hex lines. Omits the rows that salvage changes: the inbox history ID (era) in the
 * shard row, and the epochs in the ring and the fences (test_store_salvage_epoch.c). */
static char *rows_of(const char *path)
{
    char why[512] = "", *text = NULL;
    size_t size = 0;
    store_kv *kv = NULL;
    FILE *out = open_memstream(&text, &size);
    store_key shard, ring, fences;
    store_key_ring(&ring);
    store_key_fences(&fences);
    store_key_shard(&shard);
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    store_kv_iter *it = store_kv_iter_new(kv, (mesh_slice){ NULL, 0 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        mesh_slice key = store_kv_iter_key(it), value = store_kv_iter_value(it);
        if (key.data[0] == 0 || key.data[0] == shard.data[0] || key.data[0] == ring.data[0] ||
            key.data[0] == fences.data[0] || key.data[0] == STORE_TABLE_OWNER) {
            continue;
        }
        for (size_t i = 0; i < key.size; i++) {
            fprintf(out, "%02x", key.data[i]);
        }
        fputc('=', out);
        for (size_t i = 0; i < value.size; i++) {
            fprintf(out, "%02x", value.data[i]);
        }
        fputc('\n', out);
    }
    assert_int_equal(store_kv_iter_status(it), MESH_OK);
    store_kv_iter_destroy(&it);
    store_kv_close(&kv);
    fclose(out);
    return text;
}

static void expect_same_rows(const char *a, const char *b)
{
    char *of_a = rows_of(a), *of_b = rows_of(b);
    assert_string_equal(of_a, of_b);
    free(of_a);
    free(of_b);
}

/* Counts the entries of the only chat. */
static unsigned messages_in(const char *path)
{
    char why[512] = "";
    unsigned n = 0;
    store_kv *kv = NULL;
    store_key key;
    mesh_slice entries;
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    store_key_entry(&key, 0, "x", 1);
    entries = (mesh_slice){ store_key_slice(&key).data, 1 };
    store_kv_iter *it = store_kv_iter_new(kv, entries);
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        n++;
    }
    store_kv_iter_destroy(&it);
    store_kv_close(&kv);
    return n;
}

static char *store_at(size_t i)
{
    static char paths[TRIO][160];
    snprintf(paths[i], sizeof paths[i], "%s/group/store%zu", salvage_fixture_root, i + 1);
    return paths[i];
}

/* Starts three replicas that have all applied ACKED_MESSAGES messages. */
static trio *make_trio(void)
{
    shell("rm -rf %s && mkdir %s", salvage_fixture_at_root("group"), salvage_fixture_at_root("group"));
    trio *t = trio_new(salvage_fixture_at_root("group"));
    for (size_t i = 0; i < TRIO; i++) {
        trio_start(t, i);
    }
    trio_settle(t);
    for (unsigned i = 0; i < ACKED_MESSAGES; i++) {
        trio_send_acked(t);
    }
    trio_settle(t);
    replica = (store_salvage_replica){ .conf = t->conf };
    return t;
}

static void stop_all(trio *t)
{
    for (size_t i = 0; i < TRIO; i++) {
        trio_stop(t, i);
    }
}

/* Gives the salvaged data to the store with index `place`, and starts the other stores empty. Asserts that all three
 * become voters with the same rows. */
static void rejoin(trio *t, size_t place)
{
    char *before = rows_of(salvage_fixture_at_root("to"));
    shell("rm -rf %s/store*; mv %s %s", salvage_fixture_at_root("group"), salvage_fixture_at_root("to"),
          store_at(place));
    trio_start(t, place);
    for (unsigned turn = 0; turn < TRIO_TURNS && trio_leader(t) != place; turn++) {
        trio_turn(t);
    }
    assert_int_equal(trio_leader(t), place); /* elected without the other replicas */
    assert_int_equal(trio_stat(t, place, STORE_M_VOTERS), 1);
    for (size_t i = 0; i < TRIO; i++) {
        if (i != place) {
            trio_start(t, i);
        }
    }
    trio_settle(t);
    stop_all(t);
    for (size_t i = 0; i < TRIO; i++) {
        char *after = rows_of(store_at(i));
        assert_string_equal(before, after);
        free(after);
    }
    free(before);
}

TEST(salvaged_replica_becomes_a_single_voter_group)
{
    trio *t = make_trio();
    size_t follower = (trio_leader(t) + 1) % TRIO;
    char name[32];
    stop_all(t);
    assert_int_equal(messages_in(store_at(follower)), ACKED_MESSAGES);
    for (size_t i = 0; i < TRIO; i++) {
        assert_int_equal(salvage_replica(store_at(i), false), MESH_OK);
        snprintf(name, sizeof name, "replica: store%zu, one of 3 ", i + 1);
        salvage_fixture_expect_report(name);
        salvage_fixture_expect_report("unproven: 0 entries of the log that may or may not have been committed\n");
        snprintf(name, sizeof name, "group of one voter, store%zu,", i + 1);
        salvage_fixture_expect_report(name);
        salvage_fixture_expect_report(" 0 missing\n");
        expect_same_rows(salvage_fixture_at_root("to"), store_at(follower));
    }
    assert_int_equal(salvage_replica(store_at(follower), true), MESH_OK);
    expect_same_rows(salvage_fixture_at_root("to"), store_at(follower));
    rejoin(t, follower);
    trio_destroy(t);
}

/* A follower has entries whose acknowledgement never reached the leader, so it is unknown whether they are
 * committed. */
TEST(unproven_entries_are_applied_or_cut_as_requested)
{
    trio *t = make_trio();
    size_t leader = trio_leader(t), follower = (leader + 1) % TRIO, other = (leader + 2) % TRIO;
    trio_stop(t, other);
    t->deaf[follower][leader] = true;
    uint64_t last = trio_stat(t, leader, STORE_M_LAST), corr = 0;
    for (unsigned i = 0; i < 2; i++) { /* one log entry per message */
        corr = trio_send(t, leader);
        trio_turn(t);
        trio_turn(t);
    }
    assert_int_equal(trio_stat(t, follower, STORE_M_LAST), last + 2);
    assert_true(t->answered != corr);
    trio_stop(t, leader);
    trio_stop(t, follower);
    expect_same_rows(store_at(follower), store_at(other));

    assert_int_equal(salvage_replica(store_at(follower), true), MESH_OK);
    salvage_fixture_expect_report("unproven: 2 entries of the log that may or may not have been committed: cut\n");
    assert_int_equal(messages_in(salvage_fixture_at_root("to")), ACKED_MESSAGES);
    expect_same_rows(salvage_fixture_at_root("to"), store_at(other));
    assert_int_equal(salvage_replica(store_at(follower), false), MESH_OK);
    salvage_fixture_expect_report("unproven: 2 entries of the log that may or may not have been committed: applied\n");
    salvage_fixture_expect_report(" 0 missing\n");
    assert_int_equal(messages_in(salvage_fixture_at_root("to")), ACKED_MESSAGES + 2);
    t->deaf[follower][leader] = false;
    rejoin(t, follower);
    trio_destroy(t);
}

TEST(before_applies_the_earlier_entries_and_discards_the_others)
{
    trio *t = make_trio();
    size_t leader = trio_leader(t), follower = (leader + 1) % TRIO;
    trio_stop(t, (leader + 2) % TRIO);
    t->deaf[follower][leader] = true;
    uint64_t applied = trio_stat(t, follower, STORE_M_APPLIED);
    for (unsigned i = 0; i < 3; i++) { /* one log entry per message */
        trio_send(t, leader);
        trio_turn(t);
        trio_turn(t);
    }
    assert_int_equal(trio_stat(t, follower, STORE_M_LAST), applied + 3);
    trio_stop(t, leader);
    trio_stop(t, follower);

    replica.before = applied;
    assert_int_equal(salvage_replica(store_at(follower), false), MESH_MALFORMED);
    salvage_fixture_expect_report("has already applied the entries up to ");
    replica.before = applied + 4;
    assert_int_equal(salvage_replica(store_at(follower), false), MESH_MALFORMED);
    salvage_fixture_expect_report("this store's log ends at ");
    for (unsigned kept = 0; kept < 3; kept++) {
        replica.before = applied + 1 + kept;
        assert_int_equal(salvage_replica(store_at(follower), false), MESH_OK);
        salvage_fixture_expect_report("discarded: entries ");
        assert_int_equal(messages_in(salvage_fixture_at_root("to")), ACKED_MESSAGES + kept);
    }
    t->deaf[follower][leader] = false;
    rejoin(t, follower);
    trio_destroy(t);
}

/* The database contains only the Raft data, as if the machine had crashed before the state machine wrote any row.
 * Salvage can still prove that the early log entries are committed, because a leader appends a Raft configuration only
 * after the previous one is committed. */
TEST(salvage_rebuilds_rows_from_the_log)
{
    trio *t = make_trio();
    size_t leader = trio_leader(t);
    stop_all(t);
    char why[512] = "";
    store_kv *from = NULL, *to = NULL;
    store_kv_batch *batch = store_kv_batch_new();
    store_key applied;
    store_key_applied(&applied);
    shell("rm -rf %s", salvage_fixture_at_root("store9.quarantine-then"));
    assert_int_equal(salvage_fixture_open_at(store_at(leader), &from, why), MESH_OK);
    assert_int_equal(salvage_fixture_open_at(salvage_fixture_at_root("store9.quarantine-then"), &to, why), MESH_OK);
    store_kv_iter *it = store_kv_iter_new(from, (mesh_slice){ (const uint8_t *)"", 1 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        if (store_omap_compare(store_kv_iter_key(it), store_key_slice(&applied)) != 0) {
            store_kv_batch_put(batch, store_kv_iter_key(it), store_kv_iter_value(it));
        }
    }
    store_kv_iter_destroy(&it);
    assert_int_equal(store_kv_log_begin(to, batch), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_close(&from);
    store_kv_close(&to);

    assert_int_equal(salvage_replica(salvage_fixture_at_root("store9.quarantine-then"), false), MESH_OK);
    expect_same_rows(salvage_fixture_at_root("to"), store_at(leader));
    salvage_fixture_expect_report("applied: ");
    salvage_fixture_expect_report(": applied\n");
    assert_int_equal(salvage_replica(salvage_fixture_at_root("store9.quarantine-then"), true), MESH_OK);
    salvage_fixture_expect_report("applied: ");
    salvage_fixture_expect_report(": cut\n");
    assert_int_equal(messages_in(salvage_fixture_at_root("to")), 0);

    replica.node = "store7";
    assert_int_equal(salvage_replica(store_at(leader), false), MESH_MALFORMED);
    salvage_fixture_expect_report("the config has no store store7");
    replica.node = leader == 2 ? "store1" : "store3"; /* another store of the same shard */
    assert_int_equal(salvage_replica(store_at(leader), false), MESH_OK);
    salvage_fixture_expect_report(leader == 2 ? "group of one voter, store1," : "group of one voter, store3,");
    trio_destroy(t);
}

/* The last frame of the Raft log is corrupt. A store refuses to open such a log, but salvage cuts the frame off and
 * keeps the database's rows. */
TEST(salvage_cuts_off_a_corrupt_last_raft_frame)
{
    trio *t = make_trio();
    char why[512] = "";
    store_kv *kv = NULL;
    stop_all(t);
    shell("cp -r %s %s.whole", store_at(0), store_at(0));
    shell("f=%s/0000000000000001.raft; printf X | dd of=$f bs=1 seek=$(($(stat -c %%s $f) - 20)) conv=notrunc "
          "status=none",
          store_at(0));
    assert_int_equal(salvage_fixture_open_at(store_at(0), &kv, why), MESH_CORRUPT);
    assert_non_null(strstr(why, ".raft: corrupt frame at offset "));
    assert_non_null(strstr(why, "no valid records follow"));
    assert_int_equal(salvage_replica(store_at(0), false), MESH_OK);
    salvage_fixture_expect_report("cut: ");
    salvage_fixture_expect_report(
        "an unknown number missing (the end of the log is lost; 0 found missing before it)\n");
    char whole[200];
    snprintf(whole, sizeof whole, "%s.whole", store_at(0));
    expect_same_rows(salvage_fixture_at_root("to"), whole);
    trio_destroy(t);
}

int main(void)
{
    return test_run(salvage_fixture_make_root, salvage_fixture_remove_root);
}
