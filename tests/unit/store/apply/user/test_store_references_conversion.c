/* Tests the conversion of legacy inbox rows, which contain a message, to rows that reference a shared copy of it. */
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/inbox/inbox_sweep.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/copies.h"

TEST(conversion_resumes_after_a_restart_and_leaves_one_copy)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    cast c = cast_new(10, 1);
    cast_post(&c, fixture_body(c.home, 3000));
    for (unsigned i = 0; i < 120; i++) {
        ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, i == 0 ? CANARY : "more"), SENT);
    }
    pair_settle(c.p);
    assert_int_equal(change_count_rows_with(c.there, CANARY), 10);
    assert_int_equal(fixture_rows(c.there, "x"), 1);
    pair_raise_level(c.p, STORE_GROUP_LEVEL);
    fixture_connect(c.there, c.members[0]); /* this log entry runs the first step of the conversion */
    pair_restart(c.p, 1);
    assert_true(store_fsm_has_legacy_inboxes(c.there->core->fsm) && c.there->core->fsm->sweep.next.size > 0);
    fixture_sleep(c.there, 1000);
    assert_false(store_inbox_sweep_pending(c.there->core->fsm));
    assert_int_equal(change_count_rows_with(c.there, CANARY), 1);
    assert_int_equal(fixture_rows(c.there, "x"), 0);
    assert_int_equal(fixture_rows(c.there, "X"), 122);
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(cast_inbox(&c, c.members[i], 2)->body.len, 3000);
        assert_string_equal(cast_text_at(&c, c.members[i], 3), CANARY);
    }
    pair_destroy(c.p);
}

/* In the old inbox format, a deletion finds the message's row by following links between inbox rows. It misses rows
 * written before STORE_GROUP_LEVEL_CONVERSATION, which have no links. Converting the inbox to the new format must apply
 * such deletions. */
TEST(conversion_applies_deletions_that_the_legacy_search_missed)
{
    fixture_at_level(STORE_GROUP_LEVEL_SPARSE);
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    far_append(r, far_text(r, 1, CANARY), "bob");
    far_append(r, far_text(r, 2, "second"), "bob");
    fixture_raise_level(r, STORE_GROUP_LEVEL_APPS);
    far_append(r, far_change(r, DELETED, 3, 1, ""), "bob");
    assert_int_equal(change_count_rows_with(r, CANARY), 1);
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    fixture_sleep(r, 300);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_true(cast_entry_at(r, "bob", 1)->deleted);
}

/* Below feature level 6, erasing bob blanks the names in the last row of his inbox, even other users' names. The
 * conversion to the new format builds a shared copy of each entry from inbox rows. It must not use bob's blanked row,
 * or cat would lose the names too. */
TEST(conversion_does_not_spread_the_blank_row_of_an_erased_user)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    harness *r = fixture_ready();
    Mesh__Entry entry = far_change(r, MESH__ENTRY_KIND__ENTRY_RENAMED, 1, 0, "");
    entry.name = mesh_arena_strdup(r->arena, "Hikers");
    entry.sender_name = mesh_arena_strdup(r->arena, NAME);
    fixture_connect(r, "bob");
    fixture_connect(r, "cat");
    far_append(r, entry, "bob cat");
    Mesh__Erase ask = MESH__ERASE__INIT;
    ask.user = fixture_qualify(r, "bob");
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user;
    ASSERT_KIND(fixture_call(r, &msg), ERASE_TOLD);
    store_user *bob;
    assert_int_equal(store_users_get(r->core->fsm->users, ask.user, &bob), MESH_OK);
    assert_true(store_inbox_drop(r->core->fsm, bob, 1)); /* the last step of the erasure */
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    fixture_sleep(r, 300);
    assert_false(store_inbox_sweep_pending(r->core->fsm));
    assert_string_equal(cast_entry_at(r, "cat", 1)->sender_name, NAME);
    assert_string_equal(cast_entry_at(r, "cat", 1)->name, "Hikers");
}

TEST(unconverted_rows_do_not_serve_outdated_text)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    fixture_connect(r, "zed");
    /* These rows delay the conversion of zed's inbox. */
    for (uint64_t seq = 1; seq <= 2 * STORE_INBOX_SWEEP_ROWS; seq++) {
        Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "other"), seq, "ann", "filler");
        entry.ts_ms = FIXTURE_WALL;
        far_append(r, entry, "bob zed");
    }
    far_append(r, far_text(r, 1, CANARY), "zed");
    far_append(r, far_text(r, 2, CANARY), "zed");
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    far_append(r, far_change(r, EDITED, 3, 1, "edited"), "zed");
    far_update(r, far_change(r, DELETED, 9, 2, ""), "zed", 3);
    for (size_t legacy = 2;; legacy = 0) {
        assert_int_equal(change_count_rows_with(r, CANARY), legacy);
        assert_string_equal(change_text(r, cast_entry_at(r, "zed", 2 * STORE_INBOX_SWEEP_ROWS + 1)), "edited");
        assert_true(cast_entry_at(r, "zed", 2 * STORE_INBOX_SWEEP_ROWS + 2)->deleted);
        if (legacy == 0) {
            break;
        }
        fixture_sleep(r, 2000);
    }
    /* The filler entries, message 1 and its edit each have a copy. The deleted message 2 and the entry that deleted it
     * have none. */
    assert_int_equal(fixture_rows(r, "X"), 2 * STORE_INBOX_SWEEP_ROWS + 2);
}
