/* Tests that an erased user is removed from the copies of messages that other shards keep. */
#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/presence.h"

TEST(name_of_an_erased_user_without_messages_leaves_the_copies)
{
    for (unsigned removed = 0; removed < 2; removed++) {
        cast c = cast_new(1, 1);
        const char *eve = pair_name_on_shard(c.p, "eve", 0);
        fixture_connect(c.home, eve);
        ASSERT_KIND(fixture_rename(c.home, eve, NAME), DONE);
        cast_post(&c, "hello");
        cast_done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, eve));
        Mesh__Change react = change_of(c.home, eve, c.group, MESH__CHANGE_OP__CHANGE_REACT, 2);
        react.user_name = mesh_arena_strdup(c.home->arena, NAME);
        react.reaction = mesh_arena_strdup(c.home->arena, "+1");
        cast_done(&c, change_request(c.home, &react));
        if (removed) {
            cast_remove(&c, c.members[0]);
            cast_remove(&c, eve);
        }
        assert_int_equal(change_count_rows_with(c.there, NAME), 2);
        Mesh__Erase ask = MESH__ERASE__INIT;
        ask.user = fixture_qualify(c.home, eve);
        MESH_MSG(msg, ERASE, erase, &ask);
        msg.key = ask.user;
        ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
        pair_settle(c.p);
        assert_int_equal(cast_rows_with(&c, NAME), 0);
        assert_int_equal(fixture_rows(c.there, "E"), 0);
        pair_destroy(c.p);
    }
}

/* A shard deletes its copy of a message once no inbox references the copy, but the bytes can remain in a database file.
 * An erasure must therefore purge the files even if no current copy has the user's name. */
TEST(erased_user_starts_a_purge_even_if_no_copy_has_the_name)
{
    cast c = cast_new(1, 1);
    Mesh__Entry entry = *cast_inbox(&c, c.members[0], 1);
    char *eve = fixture_qualify(c.home, "eve");
    uint64_t before = c.there->core->fsm->purge_index;
    entry.n_erased_users = 1;
    entry.erased_users = &eve;
    assert_int_equal(far_append(c.there, entry, c.members[0]), MESH__APPEND_STATE__APPEND_DUP);
    pair_settle(c.p);
    assert_true(c.there->core->fsm->purge_index > before);
    pair_destroy(c.p);
}

TEST(inbox_that_moves_before_the_names_are_removed_carries_none)
{
    cast c = cast_new(1, 1);
    Mesh__Entry entry = fixture_entry(c.there, c.chat, 2, "eve", "hello");
    entry.sender_name = mesh_arena_strdup(c.there->arena, NAME);
    far_append(c.there, entry, c.members[0]);
    entry.n_erased_users = 1;
    entry.erased_users = &entry.sender;
    far_append(c.there, entry, c.members[0]);
    assert_int_equal(change_count_rows_with(c.there, NAME), 1);
    mesh_buf rows = { 0 };
    bool last;
    mesh_slot slot = mesh_ring_slot(c.there->core->fsm->ring, fixture_qualify(c.there, c.members[0]));
    assert_int_equal(store_slot_part(c.there->core->fsm, c.there->arena, slot, (mesh_slice){ 0 }, &rows, &last),
                     MESH_OK);
    assert_non_null(memmem(rows.data, rows.size, "hello", strlen("hello")));
    assert_null(memmem(rows.data, rows.size, NAME, strlen(NAME)));
    mesh_buf_fini(&rows);
    pair_destroy(c.p);
}

TEST(erased_user_leaves_the_mentions_of_copies_for_good)
{
    cast c = cast_new(1, 1);
    const char *eve = pair_name_on_shard(c.p, "eve", 0);
    fixture_connect(c.home, eve);
    cast_done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, eve));
    char *mentions[] = { fixture_qualify(c.home, eve), fixture_qualify(c.home, c.members[0]) };
    Mesh__Send send = fixture_send_body(c.home, c.ann, c.chat, NULL, fixture_id(c.home), "hello");
    send.mentions = mentions;
    send.n_mentions = 2;
    cast_done(&c, change_send_more(c.home, &send));
    const Mesh__Entry late = *cast_inbox(&c, c.members[0], 3);
    assert_int_equal(late.n_mentions, 2);
    Mesh__Erase ask = MESH__ERASE__INIT;
    ask.user = mentions[0];
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user;
    ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
    pair_settle(c.p);
    assert_int_equal(cast_inbox(&c, c.members[0], 3)->n_mentions, 1);
    assert_int_equal(far_append(c.there, late, c.members[0]), MESH__APPEND_STATE__APPEND_DUP);
    assert_int_equal(cast_inbox(&c, c.members[0], 3)->n_mentions, 1);
    assert_string_equal(cast_inbox(&c, c.members[0], 3)->mentions[0], mentions[1]);
    pair_destroy(c.p);
}

/* The sender of a message is erased while the chat moves to another shard. At the end of the move, the old shard copies
 * the messages that its inboxes reference, from chat rows that still have the sender's name. The copies must not keep
 * that name. */
TEST(erasure_during_a_move_of_the_chat_reaches_the_copies_left_behind)
{
    cast c = cast_new(1, 0);
    Mesh__Send send = fixture_send_body(c.home, c.ann, c.chat, NULL, fixture_id(c.home), "hello");
    send.user_name = mesh_arena_strdup(c.home->arena, NAME);
    cast_done(&c, change_send_more(c.home, &send));
    pair_begin_move(c.p, c.chat, 1);
    Mesh__Entry entry = fixture_entry(c.home, c.chat, 3, c.members[0], "bye");
    entry.n_erased_users = 1;
    entry.erased_users = &send.user;
    assert_int_equal(far_append(c.home, entry, c.members[0]), MESH__APPEND_STATE__APPEND_DONE);
    fixture_sleep(c.home, 300);
    pair_end_move(c.p, c.chat, c.home);
    pair_settle(c.p);
    assert_string_equal(cast_inbox(&c, c.members[0], 2)->sender_name, "");
    assert_int_equal(fixture_rows(c.home, "E"), 0);
    pair_destroy(c.p);
}
