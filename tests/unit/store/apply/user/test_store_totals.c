/* Tests the stored unread totals: what a request reads, what a message writes, and how existing chats are loaded. */
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/recovery/salvage.h"
#include "tests/fixtures/store/store.h"

static uint64_t chats_read(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_LIST_ROWS);
}

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
}

/* Delivers message `seq` to bob in each of the chats from `first` up to `end`. Every tenth chat mentions him. */
static void deliver(harness *r, unsigned first, unsigned end, uint64_t seq)
{
    for (unsigned i = first; i < end; i++) {
        char name[16];
        snprintf(name, sizeof name, "g%u", i);
        Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, name), seq, "ann", "text");
        entry.mention_all = i % 10 == 0;
        Mesh__Recipient bob = MESH__RECIPIENT__INIT, *users[] = { &bob };
        bob.user = fixture_qualify(r, "bob");
        bob.prev = seq - 1;
        Mesh__Append append = MESH__APPEND__INIT;
        append.entry = &entry;
        append.n_users = 1;
        append.users = users;
        MESH_MSG(msg, APPEND, append, &append);
        fixture_post(r, FIXTURE_R1, &msg);
        if (i % 100 == 99 || i + 1 == end) {
            fixture_run(r);
            fixture_clear_seen(r);
        }
    }
}

static const Mesh__UnreadTotals *ask(harness *r)
{
    Mesh__UnreadAsk unread = MESH__UNREAD_ASK__INIT;
    unread.user = fixture_qualify(r, "bob");
    MESH_MSG(msg, UNREAD_ASK, unread_ask, &unread);
    msg.key = unread.user;
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, UNREAD_TOTALS);
    return answer->unread_totals;
}

static void assert_totals(const Mesh__UnreadTotals *totals, uint64_t unread, uint64_t mentions, uint64_t chats)
{
    assert_false(totals->loading || totals->approximate);
    assert_int_equal(totals->unread, unread);
    assert_int_equal(totals->mentions, mentions);
    assert_int_equal(totals->chats, chats);
}

/* Returns the disk reads of the first request after a restart. */
static unsigned cold_reads(unsigned chats)
{
    harness *r = fixture_ready();
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    deliver(r, 0, chats, 1);
    restart(r);
    unsigned before = sim_disk_reads(r->disk);
    assert_totals(ask(r), chats, chats / 10, chats);
    unsigned reads = sim_disk_reads(r->disk) - before;
    assert_in_range(chats_read(r), 1, 10);
    fixture_destroy(r);
    return reads;
}

TEST(cold_request_reads_no_more_for_10000_chats_than_for_10)
{
    unsigned few = cold_reads(10), many = cold_reads(10000);
    assert_in_range(many, 1, few);
}

static uint64_t rows_of_a_message(unsigned chats)
{
    harness *r = fixture_ready();
    deliver(r, 0, chats, 1);
    deliver(r, 1, 2, 2);
    uint64_t before = store_kv_counted(r->kv).rows;
    deliver(r, 1, 2, 3);
    uint64_t rows = store_kv_counted(r->kv).rows - before;
    assert_totals(ask(r), chats + 2, chats / 10, chats);
    fixture_destroy(r);
    return rows;
}

TEST(message_in_an_active_chat_writes_no_row_for_the_totals)
{
    assert_int_equal(rows_of_a_message(100), rows_of_a_message(10));
}

TEST(dropped_totals_are_loaded_in_steps_while_chats_change)
{
    harness *r = fixture_ready();
    deliver(r, 0, 2000, 1);
    store_kv_batch *batch = store_kv_batch_new();
    assert_int_equal(store_salvage_era_row(r->kv, 4711, NULL, batch), MESH_OK);
    (void)store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    fixture_run(r);
    restart(r);
    assert_int_equal(fixture_rows(r, "T"), 0);
    assert_true(ask(r)->loading);
    assert_int_equal(chats_read(r), store_fsm_totals_limits.load_chats);
    /* Chats are loaded in the text order of their IDs (1, 10, 100, ...), so this changes both loaded and unloaded
     * chats. */
    deliver(r, 0, 100, 2);
    deliver(r, 2000, 2100, 1);
    restart(r);
    for (unsigned steps = 0; ask(r)->loading; steps++) {
        assert_in_range(steps, 0, 2);
    }
    assert_totals(ask(r), 2200, 220, 2100);
    fixture_destroy(r);
}

TEST(totals_are_not_stored_below_their_level)
{
    fixture_at_level(STORE_GROUP_LEVEL_CHANNELS);
    harness *r = fixture_ready();
    deliver(r, 0, 100, 1);
    assert_totals(ask(r), 100, 10, 100);
    assert_int_equal(fixture_rows(r, "T"), 0);
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    assert_true(ask(r)->loading);
    assert_totals(ask(r), 100, 10, 100);
    fixture_destroy(r);
}
