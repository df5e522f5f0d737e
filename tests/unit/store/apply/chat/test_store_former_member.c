/* Tests that responses to a former member do not depend on what happened in the chat after the membership ended. */
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/edits.h"

#define HIDE MESH__CHANGE_OP__CHANGE_HIDE

typedef struct position {
    uint64_t seq, id, ts_ms;
} position;

static position position_of(const Mesh__Msg *answer)
{
    ASSERT_KIND(answer, SENT);
    return (position){ answer->sent->seq, answer->sent->id, answer->sent->ts_ms };
}

static void assert_ack(const Mesh__Msg *answer, position expected)
{
    position got = position_of(answer);
    assert_int_equal(got.seq, expected.seq);
    assert_int_equal(got.id, expected.id);
    assert_int_equal(got.ts_ms, expected.ts_ms);
}

/* Entry 2 is a message, 3 removes bob, and 4 is a later message. Returns the position of the removal. */
static position remove_bob(harness *r, const char *members)
{
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", members, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "before"), SENT);
    position removal = position_of(fixture_edit(r, "ann", "g", "out", MESH__EDIT_OP__EDIT_REMOVE, "bob"));
    fixture_sleep(r, 1000);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "after"), SENT);
    return removal;
}

TEST(delete_for_me_and_its_retry_name_the_removal)
{
    harness *r = fixture_ready();
    position removal = remove_bob(r, "bob cat");
    Mesh__Change hide = change_of(r, "bob", "g", HIDE, 2);
    hide.client_msg_id = fixture_id(r);
    assert_ack(change_request(r, &hide), removal);
    assert_ack(change_request(r, &hide), removal);
    assert_true(change_fetch(r, "bob", "g", 2)->deleted);
    ASSERT_KIND(fixture_edit(r, "ann", "g", "in", MESH__EDIT_OP__EDIT_ADD, "bob"), SENT);
    assert_ack(change_request(r, &hide), removal);
}

TEST(delete_for_me_does_not_reveal_which_later_messages_exist)
{
    harness *r = fixture_ready();
    remove_bob(r, "bob cat");
    /* Message 4 exists and message 5 does not, but bob must get the same response for both. */
    for (uint64_t seq = 4; seq <= 5; seq++) {
        Mesh__Change hide = change_of(r, "bob", "g", HIDE, seq);
        hide.client_msg_id = fixture_id(r);
        ASSERT_FAULT(change_request(r, &hide), FAULT_NOT_FOUND);
        /* Reuse the client_msg_id for a pin. If the rejected hide had written a deduplication row, the error would be
         * FAULT_CONFLICT. */
        hide.op = MESH__CHANGE_OP__CHANGE_PIN;
        ASSERT_FAULT(change_request(r, &hide), FAULT_DENIED);
    }
}

TEST(declining_a_group_names_the_removal)
{
    harness *r = fixture_with_users("ann bob cat", NULL);
    position removal = remove_bob(r, "bob cat");
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = fixture_qualify(r, "bob");
    edit.chat = fixture_qualify(r, "g");
    edit.client_msg_id = fixture_id(r);
    edit.op = MESH__EDIT_OP__EDIT_DECLINE;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    msg.key = edit.chat;
    assert_ack(fixture_call(r, &msg), removal);
}

TEST(leaving_a_direct_chat_again_names_the_last_received_message)
{
    harness *r = fixture_with_users("ann bob", NULL);
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = fixture_qualify(r, "bob");
    edit.chat = fixture_direct(r, "ann", "bob");
    edit.op = MESH__EDIT_OP__EDIT_LEAVE;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    msg.key = edit.chat;
    fixture_send_direct(r, "ann", "bob", "before");
    const Mesh__Entry *seen = change_fetch(r, "bob", edit.chat, 1);
    position last = { 1, seen->id, seen->ts_ms };
    for (unsigned i = 0; i < 2; i++) {
        edit.client_msg_id = fixture_id(r);
        assert_ack(fixture_call(r, &msg), last);
        assert_ack(fixture_call(r, &msg), last);
        fixture_send_direct(r, "ann", "bob", "after");
    }
}

/* Uses a large group, whose inbox rows refer to the message instead of copying it. A later edit could therefore show
 * through in a former member's inbox. */
TEST(time_of_a_later_edit_is_withheld)
{
    harness *r = fixture_ready();
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    remove_bob(r, "bob cat dan eve fay gus hal ida");
    ASSERT_KIND(change_edit(r, "ann", "g", 2, "edited"), SENT);
    assert_int_equal(change_fetch(r, "cat", "g", 2)->edited_ms, r->now.wall);
    const Mesh__Entry *message = change_fetch(r, "bob", "g", 2);
    assert_int_equal(message->edited_ms, message->ts_ms);
    message = fixture_inbox(r, "bob", 0, 10)->entries[1]->entry;
    assert_int_equal(message->edited_ms, message->ts_ms);
}
