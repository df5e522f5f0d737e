/* Tests the copies of messages that a shard keeps for its inboxes, when a slot moves to another shard or a backup is
 * restored. */
#include "store/apply/model/metrics.h"
#include "store/apply/user/inbox/inbox_sweep.h"
#include "store/core/core_state.h"
#include "store/recovery/restore_copies.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/presence.h"

/* ---- slot moves ---- */

TEST(deletion_is_final_after_member_and_group_meet_on_one_shard)
{
    for (unsigned group_moves = 0; group_moves < 2; group_moves++) {
        cast c = cast_new(8, 1);
        cast_post(&c, CANARY);
        pair_move(c.p, group_moves ? c.chat : fixture_qualify(c.home, c.members[0]), group_moves);
        assert_int_equal(cast_rows_with(&c, CANARY), 2); /* the original, and one copy for the other shard */
        assert_string_equal(cast_text_at(&c, c.members[0], 2), CANARY);
        assert_string_equal(cast_text_at(&c, c.ann, 2), CANARY);
        cast_done(&c, change_do(pair_of(c.p, c.chat), c.ann, c.group, DELETE, 2));
        assert_true(cast_inbox(&c, c.members[0], 2)->deleted);
        assert_int_equal(cast_rows_with(&c, CANARY), 0);
        pair_destroy(c.p);
    }
}

TEST(shard_keeps_no_copy_after_the_chat_and_its_members_have_left)
{
    cast c = cast_new(8, 1);
    cast_post(&c, CANARY);
    pair_move(c.p, c.chat, 1);
    pair_move(c.p, fixture_qualify(c.home, c.ann), 1);
    assert_int_equal(fixture_rows(c.home, "X") + fixture_rows(c.home, "x"), 0);
    assert_int_equal(cast_rows_with(&c, CANARY), 1);
    assert_string_equal(cast_text_at(&c, c.ann, 2), CANARY);
    pair_destroy(c.p);
}

/* The retention scan has reached the chat, but not yet the inboxes. */
TEST(entry_that_expired_before_its_chat_moved_is_not_reported_as_missing)
{
    cast c = cast_new(1, 0);
    cast_post(&c, CANARY);
    cast_post(&c, "the last entry stays");
    c.home->now.wall += 3LL * 24 * 3600 * 1000;
    Mesh__Expire expire = MESH__EXPIRE__INIT;
    expire.id = c.chat;
    expire.keep_days = 1;
    MESH_MSG(msg, EXPIRE, expire, &expire);
    msg.key = c.chat;
    store_leader_log(c.home->core, &msg);
    fixture_turn(c.home);
    pair_settle(c.p);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_move(c.p, c.chat, 1);
    assert_true(cast_inbox(&c, c.ann, 2)->deleted);
    pair_move(c.p, fixture_qualify(c.home, c.members[0]), 1);
    assert_true(cast_inbox(&c, c.members[0], 2)->deleted);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(mesh_stats_get(c.p->shards[i]->core->fsm->stats, STORE_M_ABSENT), 0);
    }
    pair_destroy(c.p);
}

/* A cluster with one shard does not count the references from inbox rows to messages. The test writes inbox rows
 * without such counts and then moves the chat to a second shard. */
TEST(inbox_from_before_the_second_shard_survives_a_move_of_the_chat)
{
    cast c = cast_new(1, 0);
    c.home->core->fsm->sweep.counting = false;
    size_t copies = fixture_rows(c.home, "X");
    for (unsigned i = 0; i < STORE_INBOX_SWEEP_ROWS; i++) {
        ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, CANARY), SENT);
    }
    pair_settle(c.p);
    assert_int_equal(fixture_rows(c.home, "X"), copies);
    pair_move(c.p, c.chat, 1);
    pair_settle(c.p);
    assert_false(store_inbox_sweep_pending(c.home->core->fsm));
    assert_string_equal(cast_text_at(&c, c.members[0], STORE_INBOX_SWEEP_ROWS + 1), CANARY);
    pair_move(c.p, fixture_qualify(c.home, c.ann), 1);
    assert_string_equal(cast_text_at(&c, c.members[0], 2), CANARY);
    pair_move(c.p, fixture_qualify(c.home, c.members[0]), 1);
    assert_int_equal(fixture_rows(c.home, "X") + fixture_rows(c.home, "x"), 0);
    pair_destroy(c.p);
}

static void expect_added_name(const Mesh__Entry *entry)
{
    assert_int_equal(entry->n_user_names, 1);
    assert_string_equal(entry->user_names[0], NAME);
}

TEST(membership_entry_keeps_its_names_when_the_chat_moves_away)
{
    cast c = cast_new(1, 0);
    const char *eve = pair_name_on_shard(c.p, "eve", 0);
    fixture_connect(c.home, eve);
    ASSERT_KIND(fixture_rename(c.home, eve, NAME), DONE);
    cast_done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, eve));
    Mesh__Change react = change_of(c.home, eve, c.group, MESH__CHANGE_OP__CHANGE_REACT, 3);
    cast_post(&c, "hello");
    react.user_name = mesh_arena_strdup(c.home->arena, NAME);
    react.reaction = mesh_arena_strdup(c.home->arena, "+1");
    cast_done(&c, change_request(c.home, &react));
    pair_move(c.p, fixture_qualify(c.home, eve), 1); /* now only eve's member row has the name */
    expect_added_name(cast_entry_at(c.home, c.ann, 2));
    pair_begin_move(c.p, c.chat, 1);
    expect_added_name(cast_entry_at(c.home, c.ann, 2));
    pair_end_move(c.p, c.chat, c.home);
    expect_added_name(cast_entry_at(c.home, c.ann, 2));
    pair_move(c.p, fixture_qualify(c.home, c.ann), 1);
    expect_added_name(cast_inbox(&c, c.ann, 2));
    pair_destroy(c.p);
}

/* ---- restore ---- */

/* The test resets the chat's rows to their state before the edit and the last message, as restoring an earlier backup
 * would. */
TEST(restore_resets_copies_that_are_ahead_of_their_chat)
{
    cast c = cast_new(1, 1);
    cast_post(&c, "first");
    store_kv_batch *backup = store_kv_batch_new();
    store_key key;
    mesh_buf value = { 0 };
    const mesh_ring *ring = c.home->core->fsm->ring;
    store_key_entry(&key, mesh_ring_slot(ring, c.chat), c.chat, 2);
    assert_int_equal(store_kv_get(c.home->kv, store_key_slice(&key), &value), MESH_OK);
    store_kv_batch_put(backup, store_key_slice(&key), mesh_buf_slice(&value));
    store_key_entry(&key, mesh_ring_slot(ring, c.chat), c.chat, 4);
    store_kv_batch_delete(backup, store_key_slice(&key));
    cast_done(&c, change_edit(c.home, c.ann, c.group, 2, CANARY));
    cast_post(&c, CANARY);
    store_kv_write(c.home->kv, backup, false);

    restore_shard shards[2] = { { .kv = c.home->kv }, { .kv = c.there->kv, .extra = backup } };
    assert_int_equal(restore_copies_repair(ring, shards, 1), MESH_OK);
    store_kv_write(c.there->kv, backup, false);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    assert_string_equal(cast_text_at(&c, c.members[0], 2), "first");
    store_kv_batch_destroy(&backup);
    mesh_buf_fini(&value);
    pair_destroy(c.p);
}
