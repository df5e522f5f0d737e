/* Marks at a store core that has chats and users: who learns what was delivered and read. */
#include "tests/fixtures/store/state.h"

static void a_message_is_sent_then_delivered_then_read(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    rig_hello(r, "ann", "phone", 0, UINT64_MAX);
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    rig_hello(r, "bob", "laptop", 0, UINT64_MAX);
    rig_say(r, "ann", "bob", "one");
    size_t owed = rig_rows(r, "o"); /* the message itself */
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_delivered_seq, 0);

    ASSERT_KIND(rig_got(r, "bob", "phone", 1), DONE);
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_delivered_seq, 1);
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_read_seq, 0);
    uint64_t head = rig_state(r, "ann", 0)->head;
    ASSERT_KIND(rig_got(r, "bob", "laptop", 1), DONE); /* the second device is no news */
    assert_int_equal(rig_state(r, "ann", 0)->head, head);

    ASSERT_KIND(rig_read(r, "bob", chat, 1), DONE);
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_read_seq, 1);
    const Mesh__ChatState *own = rig_chat_state(r, "bob", chat);
    assert_int_equal(own->read_seq, 1);
    assert_int_equal(own->read_count, 1);
    assert_int_equal(own->others_read_seq, 0);
    assert_int_equal(rig_rows(r, "o"), owed);
    rig_destroy(r);
}

static void without_marks_nothing_is_written(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    rig_say(r, "ann", "bob", "one");
    ASSERT_KIND(rig_ack(r, "bob", "phone", 1), DONE);
    Mesh__Read read = MESH__READ__INIT;
    read.user = rig_q(r, "bob");
    read.chat = chat;
    read.seq = 1;
    MESH_MSG(msg, READ, read, &read);
    msg.key = chat;
    ASSERT_KIND(rig_ask(r, &msg), DONE);
    assert_int_equal(rig_rows(r, "k"), 0);
    assert_int_equal(rig_rows(r, "l"), 0);
    rig_destroy(r);
}

static void a_group_counts_when_the_last_one_has_it(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *room = rig_q(r, "room");
    static const char *const users[] = { "ann", "bob", "cat" };
    for (size_t i = 0; i < 3; i++) {
        rig_hello(r, users[i], "phone", 0, UINT64_MAX);
    }
    rig_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    rig_post_text(r, "ann", "room", "two");
    rig_post_text(r, "bob", "room", "three");
    ASSERT_KIND(rig_read(r, "bob", room, 3), DONE);
    assert_int_equal(rig_chat_state(r, "ann", room)->others_read_seq, 0);
    assert_string_equal(rig_who(r, "ann", room, 2), "bob:read cat:-");
    ASSERT_KIND(rig_got(r, "cat", "phone", 3), DONE);
    assert_string_equal(rig_who(r, "ann", room, 2), "bob:read cat:got");
    assert_int_equal(rig_chat_state(r, "ann", room)->others_delivered_seq, 3);
    ASSERT_KIND(rig_read(r, "cat", room, 2), DONE);
    assert_int_equal(rig_chat_state(r, "ann", room)->others_read_seq, 2);
    assert_int_equal(rig_chat_state(r, "bob", room)->others_read_seq, 0); /* ann has not read it */
    assert_int_equal(rig_chat_state(r, "cat", room)->others_read_seq, 0); /* she wrote nothing */
    ASSERT_KIND(rig_read(r, "ann", room, 3), DONE);
    ASSERT_KIND(rig_read(r, "cat", room, 3), DONE);
    assert_int_equal(rig_chat_state(r, "bob", room)->others_read_seq, 3);
    rig_destroy(r);
}

static void who_leaves_holds_up_nobody(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *room = rig_q(r, "room");
    rig_hello(r, "ann", "phone", 0, UINT64_MAX);
    rig_create(r, "ann", "room", "c1", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    rig_post_text(r, "ann", "room", "two");
    ASSERT_KIND(rig_read(r, "bob", room, 2), DONE);
    assert_int_equal(rig_chat_state(r, "ann", room)->others_read_seq, 0);
    ASSERT_KIND(rig_edit(r, "ann", "room", "e1", MESH__EDIT_OP__EDIT_REMOVE, "cat"), SENT);
    assert_int_equal(rig_chat_state(r, "ann", room)->others_read_seq, 2);
    ASSERT_KIND(rig_edit(r, "ann", "room", "e2", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    rig_post_text(r, "ann", "room", "five");
    ASSERT_KIND(rig_read(r, "bob", room, 5), DONE);
    assert_int_equal(rig_chat_state(r, "ann", room)->others_read_seq, 2); /* dan came later, and has not read 5 */
    assert_string_equal(rig_who(r, "ann", room, 5), "bob:read dan:-");
    rig_destroy(r);
}

static void to_a_new_member_earlier_messages_are_read(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *room = rig_q(r, "room");
    rig_hello(r, "dan", "phone", 0, UINT64_MAX);
    rig_create(r, "ann", "room", "c1", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    rig_post_text(r, "ann", "room", "two");
    rig_post_text(r, "ann", "room", "three");
    ASSERT_KIND(rig_edit(r, "ann", "room", "e1", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    assert_int_equal(rig_chat_state(r, "dan", room)->read_count, 2);
    assert_int_equal(rig_chat_state(r, "dan", room)->read_seq, 0);
    ASSERT_KIND(rig_read(r, "dan", room, 2), DONE); /* he looks at the history */
    assert_int_equal(rig_chat_state(r, "dan", room)->read_count, 2);
    assert_int_equal(rig_chat_state(r, "dan", room)->read_seq, 2);
    rig_destroy(r);
}

static void hidden_reads_are_seen_by_ones_own_devices_alone(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    rig_hello(r, "ann", "phone", 0, UINT64_MAX);
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    rig_say(r, "ann", "bob", "one");
    ASSERT_KIND(rig_settings(r, "bob", true), DONE);
    ASSERT_KIND(rig_read(r, "bob", chat, 1), DONE);
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_read_seq, 0);
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_delivered_seq, 1);
    assert_int_equal(rig_chat_state(r, "bob", chat)->read_seq, 1);
    assert_string_equal(rig_who(r, "ann", chat, 1), "bob:got");

    rig_say(r, "cat", "bob", "hello"); /* a chat that began later */
    rig_hello(r, "cat", "phone", 0, UINT64_MAX);
    ASSERT_KIND(rig_read(r, "bob", rig_direct(r, "cat", "bob"), 1), DONE);
    assert_int_equal(rig_chat_state(r, "cat", rig_direct(r, "cat", "bob"))->others_read_seq, 0);

    ASSERT_KIND(rig_settings(r, "bob", false), DONE);
    assert_string_equal(rig_who(r, "ann", chat, 1), "bob:read");
    assert_int_equal(rig_chat_state(r, "ann", chat)->others_read_seq, 1);
    rig_destroy(r);
}

static void reading_ends_marked_as_unread(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *chat = rig_direct(r, "ann", "bob");
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    rig_say(r, "ann", "bob", "one");
    ASSERT_KIND(rig_read(r, "bob", chat, 1), DONE);
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_UNREAD, chat, 1), DONE);
    assert_true(rig_chat_state(r, "bob", chat)->marked_unread);
    assert_int_equal(rig_chat_state(r, "bob", chat)->marked_ms, 0); /* that is the store's own business */
    ASSERT_KIND(rig_read(r, "bob", chat, 1), DONE);
    assert_false(rig_chat_state(r, "bob", chat)->marked_unread);
    rig_destroy(r);
}

static void read_all_reads_all(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    for (unsigned i = 0; i < 30; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        rig_hello(r, name, "phone", 0, UINT64_MAX);
        rig_say(r, name, "bob", "hello");
        rig_say(r, name, "bob", "are you there?");
    }
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_UNREAD, rig_direct(r, "u3", "bob"), 1), DONE);
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    for (unsigned i = 0; i < 30; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        const Mesh__ChatState *s = rig_chat_state(r, "bob", rig_direct(r, name, "bob"));
        assert_int_equal(s->read_seq, 2);
        assert_int_equal(s->read_count, 2);
        assert_false(s->marked_unread);
        assert_int_equal(rig_chat_state(r, name, rig_direct(r, name, "bob"))->others_read_seq, 2);
    }
    rig_destroy(r);
}

static void what_a_new_device_finds_in_its_list_was_delivered(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_hello(r, "ann", "phone", 0, UINT64_MAX);
    rig_say(r, "ann", "bob", "one");
    rig_say(r, "ann", "bob", "two");
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = 5;
    attach.fresh = true;
    attach.receipts = true;
    ASSERT_KIND(rig_attach(r, &attach, "bob", "phone"), ATTACHED);
    assert_int_equal(rig_chat_state(r, "ann", rig_direct(r, "ann", "bob"))->others_delivered_seq, 2);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(a_message_is_sent_then_delivered_then_read),
        RIG_TEST(without_marks_nothing_is_written),
        RIG_TEST(a_group_counts_when_the_last_one_has_it),
        RIG_TEST(who_leaves_holds_up_nobody),
        RIG_TEST(to_a_new_member_earlier_messages_are_read),
        RIG_TEST(hidden_reads_are_seen_by_ones_own_devices_alone),
        RIG_TEST(reading_ends_marked_as_unread),
        RIG_TEST(read_all_reads_all),
        RIG_TEST(what_a_new_device_finds_in_its_list_was_delivered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
