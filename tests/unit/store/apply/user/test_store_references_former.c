/* Tests that changes to messages reach former members. */
#include "store/apply/user/state/hidden_messages.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/copies.h"

TEST(changes_reach_the_copy_of_a_former_member_without_an_inbox_row)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY);
    cast_remove(&c, c.members[0]);
    cast_done(&c, change_edit(c.home, c.ann, c.group, 2, "after you left"));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    assert_string_equal(cast_text_at(&c, c.members[0], 2), "");
    assert_true(change_fetch(c.home, c.members[0], c.group, 2)->withheld);
    cast_done(&c, change_do(c.home, c.ann, c.group, DELETE, 2));
    assert_int_equal(cast_rows_with(&c, "after you left"), 0);
    assert_true(cast_inbox(&c, c.members[0], 2)->deleted);
    assert_int_equal(fixture_inbox(c.there, c.members[0], 0, 10)->head, 3);
    pair_destroy(c.p);
}

TEST(update_for_a_former_member_waits_for_the_original)
{
    harness *r = far_store();
    assert_int_equal(far_update(r, far_change(r, DELETED, 5, 1, ""), "bob", 1), MESH__APPEND_STATE__APPEND_GAP);
    far_append(r, far_text(r, 1, CANARY), "bob");
    assert_int_equal(far_update(r, far_change(r, DELETED, 5, 1, ""), "bob", 1), MESH__APPEND_STATE__APPEND_DUP);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_int_equal(fixture_rows(r, "X"), 1);
}

TEST(more_former_members_than_one_append_allows_are_updated_in_pages)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY);
    cast_remove(&c, c.members[0]);
    store_chat *chat;
    assert_int_equal(store_chats_get(c.home->core->fsm->chats, c.chat, &chat), MESH_OK);
    for (unsigned i = 0; i < MESH_GROUP_MAX + 10; i++) { /* these IDs sort before the ID of the real member */
        char like[16];
        store_member *member;
        snprintf(like, sizeof like, "b%u.", i);
        const char *user = pair_name_on_shard(c.p, like, 1);
        assert_int_equal(store_chat_join(chat, fixture_qualify(c.home, user), MESH__ROLE__ROLE_MEMBER, 3, &member),
                         MESH_OK);
        store_chat_part(chat, member, 3);
        Mesh__Entry last = *cast_inbox(&c, c.members[0], 3);
        ASSERT_KIND(fixture_append(c.there, &last, 0, user), APPENDED);
    }
    unsigned before = c.p->deliveries;
    cast_done(&c, change_do(c.home, c.ann, c.group, DELETE, 2));
    assert_int_equal(c.p->deliveries - before, 3); /* one delivery for ann, and two pages of former members */
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(delete_for_me_of_a_former_member_reaches_the_state_feed)
{
    for (unsigned shard = 0; shard < 2; shard++) {
        cast c = cast_new(1, shard);
        const char *user = c.members[0];
        const uint64_t last = 3 + STORE_HIDDEN_MESSAGES_MAX;
        for (uint64_t seq = 2; seq <= last; seq++) {
            ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, "hello"), SENT);
        }
        cast_done(&c, change_do(c.home, user, c.group, MESH__CHANGE_OP__CHANGE_HIDE, 2)); /* an entry reports this */
        cast_remove(&c, user);
        assert_int_equal(fixture_chat_state(c.there, user, c.chat)->n_hidden, 0);
        for (uint64_t seq = 3; seq <= last; seq++) {
            ASSERT_KIND(change_do(c.home, user, c.group, MESH__CHANGE_OP__CHANGE_HIDE, seq), SENT);
        }
        pair_settle(c.p);
        const Mesh__ChatState *feed = fixture_chat_state(c.there, user, c.chat);
        assert_int_equal(feed->n_hidden, STORE_HIDDEN_MESSAGES_MAX);
        assert_int_equal(feed->hidden[0], 4);
        assert_int_equal(feed->hidden[STORE_HIDDEN_MESSAGES_MAX - 1], last);
        assert_int_equal(fixture_chat_state(c.home, c.ann, c.chat)->n_hidden, 0);
        pair_destroy(c.p);
    }
}

TEST(delivery_that_moved_with_its_chat_withholds_an_edit_from_a_former_member)
{
    cast c = cast_new(1, 1);
    c.p->deaf = true;
    cast_post(&c, "first");
    cast_done(&c, change_reply(c.home, c.ann, c.group, 2, "a reply"));
    cast_remove(&c, c.members[0]);
    cast_done(&c, change_edit(c.home, c.ann, c.group, 2, "after you left"));
    c.p->seen[0] = c.home->n_seen; /* the router loses these deliveries */
    c.p->deaf = false;
    pair_move(c.p, c.chat, 1);
    size_t checked = 0;
    for (size_t i = 0; i < c.there->n_seen; i++) {
        const Mesh__Msg *msg = c.there->seen[i].msg;
        const Mesh__Entry *entry = msg->body_case == MESH__MSG__BODY_DELIVER ? msg->deliver->entry : NULL;
        if (entry != NULL && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
            assert_int_equal(entry->quote != NULL ? entry->quote->body.len : entry->body.len, 0);
            checked++;
        }
    }
    assert_true(checked >= 2);
    assert_string_equal(cast_text_at(&c, c.members[0], 2), "");
    assert_string_equal(cast_text_at(&c, c.ann, 2), "after you left");
    pair_destroy(c.p);
}
