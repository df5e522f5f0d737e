/* Tests inbox rows that reference a message instead of containing it. A shard keeps one copy of the message, and late
 * deliveries do not change that copy. */
#include "store/core/core_state.h"
#include "tests/fixtures/store/copies.h"

/* ---- late and repeated deliveries ---- */

TEST(edit_from_a_stalled_router_does_not_win)
{
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        harness *r = far_store();
        far_append(r, far_text(r, 1, "first"), "bob");
        far_append(r, far_change(r, EDITED, 2, 1, CANARY), "bob");
        far_append(r, far_change(r, deletes ? DELETED : EDITED, 3, 1, deletes ? "" : "last"), "bob");
        assert_int_equal(far_append(r, far_change(r, EDITED, 2, 1, CANARY), "bob"), MESH__APPEND_STATE__APPEND_DUP);
        assert_int_equal(far_append(r, far_text(r, 1, CANARY), "cat"), MESH__APPEND_STATE__APPEND_DONE);
        assert_int_equal(change_count_rows_with(r, CANARY), 0);
        assert_string_equal(change_text(r, cast_entry_at(r, "bob", 1)), deletes ? "" : "last");
        assert_string_equal(change_text(r, cast_entry_at(r, "bob", 2)), deletes ? "" : "last");
        assert_int_equal(cast_entry_at(r, "cat", 1)->deleted, deletes);
        assert_int_equal(cast_entry_at(r, "cat", 1)->body.len, 0); /* the edits have not reached cat */
        fixture_destroy(r);
    }
}

TEST(append_that_finds_a_gap_changes_no_copy)
{
    harness *r = far_store();
    far_append(r, far_text(r, 1, "first"), "bob");
    assert_int_equal(far_append(r, far_change(r, EDITED, 3, 1, CANARY), "bob"), MESH__APPEND_STATE__APPEND_GAP);
    assert_string_equal(change_text(r, cast_entry_at(r, "bob", 1)), "first");
}

TEST(whole_message_completes_the_copy_made_from_a_quote)
{
    harness *r = far_store();
    Mesh__Entry whole = far_text(r, 1, fixture_body(r, 3000)), reply = far_text(r, 2, "yes");
    Mesh__Quote quote = MESH__QUOTE__INIT;
    quote.seq = 1;
    quote.sender = whole.sender;
    quote.body = (ProtobufCBinaryData){ 200, whole.body.data };
    reply.quote = &quote;
    ASSERT_KIND(fixture_append(r, &reply, 0, "bob"), APPENDED);
    assert_int_equal(cast_entry_at(r, "bob", 1)->quote->body.len, 200);
    far_append(r, whole, "cat");
    far_append(r, reply, "cat");
    assert_int_equal(cast_entry_at(r, "cat", 1)->body.len, 3000);
    assert_int_equal(cast_entry_at(r, "bob", 1)->quote->body.len, 200);
}

TEST(seq_reused_after_a_salvage_replaces_the_copy)
{
    harness *r = far_store();
    Mesh__Entry lost = far_text(r, 1, CANARY), reused = far_text(r, 1, "new");
    reused.id = lost.id + 1;
    far_append(r, lost, "bob");
    far_append(r, reused, "cat");
    far_append(r, lost, "bob");
    assert_string_equal(change_text(r, cast_entry_at(r, "cat", 1)), "new");
    /* bob's row refers to the lost message, not to the new one. */
    assert_int_equal(cast_entry_at(r, "bob", 1)->body.len, 0);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
}

/* bob joined after message 1, so his shard receives an edit or deletion of that message, but not the message itself.
 * The chat's shard then loses both entries in a recovery from older data (a salvage), and reuses seq 1 for a new
 * message. */
TEST(change_lost_in_a_salvage_does_not_apply_to_the_next_message_with_that_seq)
{
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        harness *r = far_store();
        Mesh__Entry lost = far_change(r, deletes ? DELETED : EDITED, 2, 1, deletes ? "" : CANARY);
        Mesh__Entry reused = far_text(r, 1, "new");
        reused.id = lost.id + 1;
        ASSERT_KIND(fixture_append(r, &lost, 0, "bob"), APPENDED);
        far_append(r, reused, "cat");
        assert_string_equal(change_text(r, cast_entry_at(r, "cat", 1)), "new");
        far_append(r, lost, "bob"); /* from a stalled router */
        assert_string_equal(change_text(r, cast_entry_at(r, "cat", 1)), "new");
        assert_int_equal(change_count_rows_with(r, CANARY), 0);
        fixture_destroy(r);
    }
}

TEST(deletion_that_overtakes_its_message_still_wins)
{
    harness *r = far_store();
    Mesh__Entry deletion = far_change(r, DELETED, 2, 1, "");
    ASSERT_KIND(fixture_append(r, &deletion, 0, "bob"), APPENDED);
    far_append(r, far_text(r, 1, CANARY), "cat");
    assert_true(cast_entry_at(r, "cat", 1)->deleted);
}

/* The test has 70 inboxes, each with 1,000 rows after the deleted message. A search that stopped after 65,536 rows
 * would miss some of these inboxes. */
TEST(deletion_reaches_every_inbox_however_many_entries_follow)
{
    harness *r = fixture_ready();
    char users[512] = "", user[8];
    for (unsigned i = 0; i < 70; i++) {
        snprintf(user, sizeof user, "u%u", i);
        snprintf(users + strlen(users), sizeof users - strlen(users), "%s%s", i > 0 ? " " : "", user);
        fixture_connect(r, user);
    }
    for (uint64_t seq = 1; seq <= 1000; seq++) {
        Mesh__Entry entry =
            seq == 1 ? far_text(r, 1, CANARY) : far_change(r, MESH__ENTRY_KIND__ENTRY_REACTED, seq, 1, "");
        entry.ts_ms = FIXTURE_WALL;
        far_append(r, entry, users);
    }
    assert_int_equal(change_count_rows_with(r, CANARY), 1);
    far_append(r, far_change(r, DELETED, 1001, 1, ""), users);
    assert_true(cast_entry_at(r, "u69", 1)->deleted);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
}

/* ---- reference counts ---- */

TEST(copy_goes_with_the_last_row_that_references_it)
{
    cast c = cast_new(2, 1);
    cast_post(&c, fixture_body(c.home, 3000));
    cast_done(&c, change_reply(c.home, c.ann, c.group, 2, CANARY));
    for (unsigned seq = 4; seq <= 130; seq++) {
        ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, "more"), SENT);
    }
    pair_settle(c.p);
    ASSERT_KIND(fixture_ack(c.there, c.members[0], "phone", 130), DONE);
    assert_int_equal(fixture_rows(c.there, "X"), 130);
    assert_int_equal(cast_inbox(&c, c.members[1], 2)->body.len, 3000);
    ASSERT_KIND(fixture_ack(c.there, c.members[1], "phone", 130), DONE);
    assert_int_equal(fixture_rows(c.there, "X"), 1); /* for the head rows */
    assert_int_equal(fixture_rows(c.there, "Y"), 0);
    pair_destroy(c.p);
}

/* An inbox is trimmed at every 128th append, so the last append makes each inbox delete its 127 expired rows. All
 * inboxes reference the same copy of each message. Each copy must be rewritten once, not once per inbox. */
TEST(log_entry_that_trims_many_inboxes_writes_each_copy_once)
{
    enum { USERS = 20, ENTRIES = 128, TEXT_BYTES = 900 };
    harness *r = fixture_ready();
    char users[256] = "", user[8];
    for (unsigned i = 0; i <= USERS; i++) {
        snprintf(user, sizeof user, "u%u", i);
        fixture_connect(r, user);
        if (i < USERS) {
            snprintf(users + strlen(users), sizeof users - strlen(users), "%s%s", i > 0 ? " " : "", user);
        }
    }
    uint64_t before = 0;
    for (uint64_t seq = 1; seq <= ENTRIES; seq++) {
        Mesh__Entry entry = far_text(r, seq, fixture_body(r, TEXT_BYTES));
        entry.ts_ms = 1;
        if (seq < ENTRIES) {
            /* This extra inbox gets only 127 entries, so it is never trimmed. Its rows keep the message copies from
             * being deleted. */
            far_append(r, entry, user);
        }
        before = store_kv_counted(r->kv).row_bytes;
        far_append(r, entry, users);
    }
    assert_int_equal(fixture_rows(r, "i"), USERS + ENTRIES - 1);
    assert_in_range(store_kv_counted(r->kv).row_bytes - before, 0, 3 * ENTRIES * TEXT_BYTES);
    assert_int_equal(cast_entry_at(r, user, 1)->body.len, TEXT_BYTES);
}

TEST(early_trimming_deletes_a_copy_with_its_last_reference)
{
    harness *r = far_store();
    for (uint64_t seq = 1; seq <= 20; seq++) {
        far_append(r, far_text(r, seq, CANARY), "bob cat");
    }
    fixture_ack(r, "bob", "phone", 18);
    assert_int_equal(fixture_rows(r, "X"), 20);
    assert_string_equal(change_text(r, cast_entry_at(r, "cat", 1)), CANARY);
    fixture_ack(r, "cat", "phone", 16);
    assert_int_equal(fixture_rows(r, "X"), 4);
    assert_string_equal(change_text(r, cast_entry_at(r, "cat", 17)), CANARY);
    fixture_destroy(r);
}

TEST(cluster_with_one_shard_writes_no_copies)
{
    harness *r = far_store();
    fixture_send_direct(r, "bob", "cat", CANARY);
    assert_int_equal(change_count_rows_with(r, CANARY), 1);
    assert_int_equal(fixture_rows(r, "X"), 0);
    assert_string_equal(change_text(r, cast_entry_at(r, "cat", 1)), CANARY);
}

/* ---- cost ---- */

typedef struct cost {
    size_t rows, bytes;
} cost;

/* Adds up the inbox rows and the message copies that the two shards store. */
static cost stored(const cast *c)
{
    cost sum = { 0 };
    for (unsigned shard = 0; shard < 2; shard++) {
        for (const char *table = "ixXY"; *table != '\0'; table++) {
            store_kv_iter *it = store_kv_iter_new(c->p->shards[shard]->kv, (mesh_slice){ (const uint8_t *)table, 1 });
            for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
                sum.rows++;
                sum.bytes += store_kv_iter_key(it).size + store_kv_iter_value(it).size;
            }
            store_kv_iter_destroy(&it);
        }
    }
    return sum;
}

static cost cost_of_message(uint32_t level, unsigned others, unsigned shard)
{
    fixture_at_level(level);
    cast c = cast_new(others, shard);
    const char *text = fixture_body(c.home, 100);
    const char *peer = c.members[0];
    while (others == 1 && pair_of(c.p, fixture_direct(c.home, c.ann, peer)) != c.home) {
        peer = pair_name_on_shard(c.p, peer, shard);
        fixture_connect(c.there, peer);
    }
    cost before = stored(&c);
    if (others == 1) {
        fixture_send_direct(c.home, c.ann, peer, text);
        pair_settle(c.p);
    } else {
        cast_post(&c, text);
    }
    cost after = stored(&c);
    after = (cost){ after.rows - before.rows, after.bytes - before.bytes };
    print_message("level %u, %u members, the others on shard %u: %zu rows, %zu bytes\n", level, others + 1, shard,
                  after.rows, after.bytes);
    pair_destroy(c.p);
    return after;
}

TEST(message_costs_one_more_row_per_receiving_shard)
{
    for (unsigned others = 1; others < 100; others += 98) {
        for (unsigned shard = 0; shard < 2; shard++) {
            cost legacy = cost_of_message(STORE_GROUP_LEVEL_APPS, others, shard);
            cost now = cost_of_message(STORE_GROUP_LEVEL, others, shard);
            assert_int_equal(now.rows, legacy.rows + 1 + shard);
            assert_true(others == 1 || now.bytes < legacy.bytes);
        }
    }
}
