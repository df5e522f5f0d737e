/* Tests delivery and read receipts when the chat and its users are on the same shard. */
#include "tests/fixtures/store/state.h"

TEST(receipts_go_from_sent_to_delivered_to_read)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    fixture_hello(r, "bob", "laptop", 0, UINT64_MAX);
    fixture_send_direct(r, "ann", "bob", "one");
    size_t owed = fixture_rows(r, "o"); /* the outbox row of the message itself */
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_delivered_seq, 0);

    ASSERT_KIND(fixture_ack_delivered(r, "bob", "phone", 1), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_delivered_seq, 1);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 0);
    uint64_t head = fixture_state(r, "ann", 0)->head;
    /* the ack of bob's second device does not change ann's state feed */
    ASSERT_KIND(fixture_ack_delivered(r, "bob", "laptop", 1), DONE);
    assert_int_equal(fixture_state(r, "ann", 0)->head, head);

    ASSERT_KIND(fixture_read(r, "bob", chat, 1), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 1);
    const Mesh__ChatState *own = fixture_chat_state(r, "bob", chat);
    assert_int_equal(own->read_seq, 1);
    assert_int_equal(own->read_count, 1);
    assert_int_equal(own->others_read_seq, 0);
    assert_int_equal(fixture_rows(r, "o"), owed);
    fixture_destroy(r);
}

/* Returns the work of reading n messages of the other user at once. */
static uint64_t work_of_reading(harness *r, const char *author, const char *reader, uint64_t n)
{
    char *chat = fixture_direct(r, author, reader);
    fixture_hello(r, author, "phone", 0, UINT64_MAX);
    fixture_hello(r, reader, "phone", 0, UINT64_MAX);
    for (uint64_t i = 0; i < n; i++) {
        fixture_send_direct(r, author, reader, "text");
    }
    const uint64_t before = store_work_total(store_kv_work(r->kv));
    ASSERT_KIND(fixture_read(r, reader, chat, n), DONE);
    const uint64_t work = store_work_total(store_kv_work(r->kv)) - before;
    assert_int_equal(fixture_chat_state(r, author, chat)->others_read_seq, n);
    return work;
}

TEST(receipt_in_a_direct_chat_reads_only_the_newest_message)
{
    harness *r = fixture_ready();
    assert_int_equal(work_of_reading(r, "ann", "bob", 6), work_of_reading(r, "cat", "dan", 2));
    fixture_destroy(r);
}

TEST(rejoining_a_group_of_two_notifies_both_authors)
{
    harness *r = fixture_ready();
    char *room = fixture_qualify(r, "room");
    fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    fixture_create(r, "ann", "room", "c1", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "room", "two");
    fixture_post_text(r, "bob", "room", "three");
    ASSERT_KIND(fixture_edit(r, "ann", "room", "e1", MESH__EDIT_OP__EDIT_REMOVE, "bob"), SENT);
    ASSERT_KIND(fixture_edit(r, "ann", "room", "e2", MESH__EDIT_OP__EDIT_ADD, "bob"), SENT);
    assert_true(fixture_chat_state(r, "ann", room)->others_read_seq > 3);
    fixture_destroy(r);
}

TEST(no_receipt_rows_are_written_unless_requested)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    fixture_send_direct(r, "ann", "bob", "one");
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 1), DONE);
    assert_int_equal(fixture_rows(r, "k"), 0);
    Mesh__Read read = MESH__READ__INIT;
    read.user = fixture_qualify(r, "bob");
    read.chat = chat;
    read.seq = 1;
    MESH_MSG(msg, READ, read, &read);
    msg.key = chat;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    /* The read writes only bob's own read position, and no receipt for ann. */
    assert_int_equal(fixture_chat_state(r, "bob", chat)->read_seq, 1);
    assert_int_equal(fixture_rows(r, "k"), 1);
    assert_int_equal(fixture_rows(r, "l"), 1);
    fixture_destroy(r);
}

TEST(group_receipt_requires_all_other_members)
{
    harness *r = fixture_ready();
    char *room = fixture_qualify(r, "room");
    static const char *const users[] = { "ann", "bob", "cat" };
    for (size_t i = 0; i < 3; i++) {
        fixture_hello(r, users[i], "phone", 0, UINT64_MAX);
    }
    fixture_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "room", "two");
    fixture_post_text(r, "bob", "room", "three");
    ASSERT_KIND(fixture_read(r, "bob", room, 3), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", room)->others_read_seq, 0);
    assert_string_equal(fixture_receipts(r, "ann", room, 2), "bob:read cat:-");
    ASSERT_KIND(fixture_ack_delivered(r, "cat", "phone", 3), DONE);
    assert_string_equal(fixture_receipts(r, "ann", room, 2), "bob:read cat:got");
    assert_int_equal(fixture_chat_state(r, "ann", room)->others_delivered_seq, 3);
    ASSERT_KIND(fixture_read(r, "cat", room, 2), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", room)->others_read_seq, 2);
    assert_int_equal(fixture_chat_state(r, "bob", room)->others_read_seq, 0); /* ann has not read bob's message */
    /* Only authors receive receipts, and cat has sent no message. */
    assert_int_equal(fixture_chat_state(r, "cat", room)->others_read_seq, 0);
    ASSERT_KIND(fixture_read(r, "ann", room, 3), DONE);
    ASSERT_KIND(fixture_read(r, "cat", room, 3), DONE);
    assert_int_equal(fixture_chat_state(r, "bob", room)->others_read_seq, 3);
    fixture_destroy(r);
}

TEST(removed_member_does_not_block_receipts)
{
    harness *r = fixture_ready();
    char *room = fixture_qualify(r, "room");
    fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    fixture_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "room", "two");
    ASSERT_KIND(fixture_read(r, "bob", room, 2), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", room)->others_read_seq, 0);
    ASSERT_KIND(fixture_edit(r, "ann", "room", "e1", MESH__EDIT_OP__EDIT_REMOVE, "cat"), SENT);
    assert_int_equal(fixture_chat_state(r, "ann", room)->others_read_seq, 2);
    ASSERT_KIND(fixture_edit(r, "ann", "room", "e2", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    fixture_post_text(r, "ann", "room", "five");
    ASSERT_KIND(fixture_read(r, "bob", room, 5), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", room)->others_read_seq, 2); /* dan joined later and has not read 5 */
    assert_string_equal(fixture_receipts(r, "ann", room, 5), "bob:read dan:-");
    fixture_destroy(r);
}

TEST(earlier_messages_count_as_read_for_a_new_member)
{
    harness *r = fixture_ready();
    char *room = fixture_qualify(r, "room");
    fixture_hello(r, "dan", "phone", 0, UINT64_MAX);
    fixture_create(r, "ann", "room", "c1", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "room", "two");
    fixture_post_text(r, "ann", "room", "three");
    ASSERT_KIND(fixture_edit(r, "ann", "room", "e1", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    assert_int_equal(fixture_chat_state(r, "dan", room)->read_count, 2);
    assert_int_equal(fixture_chat_state(r, "dan", room)->read_seq, 0);
    ASSERT_KIND(fixture_read(r, "dan", room, 2), DONE); /* he reads the history */
    assert_int_equal(fixture_chat_state(r, "dan", room)->read_count, 2);
    assert_int_equal(fixture_chat_state(r, "dan", room)->read_seq, 2);
    fixture_destroy(r);
}

TEST(hidden_read_receipts_reach_only_the_users_own_devices)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    fixture_send_direct(r, "ann", "bob", "one");
    ASSERT_KIND(fixture_settings(r, "bob", true), DONE);
    ASSERT_KIND(fixture_read(r, "bob", chat, 1), DONE);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 0);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_delivered_seq, 1);
    assert_int_equal(fixture_chat_state(r, "bob", chat)->read_seq, 1);
    assert_string_equal(fixture_receipts(r, "ann", chat, 1), "bob:got");

    fixture_send_direct(r, "cat", "bob", "hello"); /* a chat created after the setting changed */
    fixture_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_read(r, "bob", fixture_direct(r, "cat", "bob"), 1), DONE);
    assert_int_equal(fixture_chat_state(r, "cat", fixture_direct(r, "cat", "bob"))->others_read_seq, 0);

    ASSERT_KIND(fixture_settings(r, "bob", false), DONE);
    assert_string_equal(fixture_receipts(r, "ann", chat, 1), "bob:read");
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 1);
    fixture_destroy(r);
}

TEST(reading_clears_marked_as_unread)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    fixture_send_direct(r, "ann", "bob", "one");
    ASSERT_KIND(fixture_read(r, "bob", chat, 1), DONE);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_UNREAD, chat, 1), DONE);
    assert_true(fixture_chat_state(r, "bob", chat)->marked_unread);
    assert_int_equal(fixture_chat_state(r, "bob", chat)->marked_ms, 0); /* internal field, not exposed */
    ASSERT_KIND(fixture_read(r, "bob", chat, 1), DONE);
    assert_false(fixture_chat_state(r, "bob", chat)->marked_unread);
    fixture_destroy(r);
}

TEST(read_all_marks_every_chat_as_read)
{
    harness *r = fixture_ready();
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    for (unsigned i = 0; i < 30; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        fixture_hello(r, name, "phone", 0, UINT64_MAX);
        fixture_send_direct(r, name, "bob", "hello");
        fixture_send_direct(r, name, "bob", "are you there?");
    }
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_UNREAD, fixture_direct(r, "u3", "bob"), 1), DONE);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    for (unsigned i = 0; i < 30; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        const Mesh__ChatState *s = fixture_chat_state(r, "bob", fixture_direct(r, name, "bob"));
        assert_int_equal(s->read_seq, 2);
        assert_int_equal(s->read_count, 2);
        assert_false(s->marked_unread);
        assert_int_equal(fixture_chat_state(r, name, fixture_direct(r, name, "bob"))->others_read_seq, 2);
    }
    fixture_destroy(r);
}

TEST(first_attach_marks_existing_messages_as_delivered)
{
    harness *r = fixture_ready();
    fixture_hello(r, "ann", "phone", 0, UINT64_MAX);
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_send_direct(r, "ann", "bob", "two");
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = 5;
    attach.fresh = true;
    attach.receipts = true;
    ASSERT_KIND(fixture_attach(r, &attach, "bob", "phone"), ATTACHED);
    assert_int_equal(fixture_chat_state(r, "ann", fixture_direct(r, "ann", "bob"))->others_delivered_seq, 2);
    fixture_destroy(r);
}
