/* Chats that others begin, at a store core: how many there may be, and what strangers learn before they are answered.
 */
#include "tests/fixtures/store/blocks.h"

static char *group(rig *r, unsigned i)
{
    char name[16];
    snprintf(name, sizeof name, "g%u", i);
    return mesh_arena_strdup(r->arena, name);
}

static void nobody_can_fill_up_somebody_elses_chats(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann eve", NULL);
    for (unsigned i = 0; i < STORE_USER_INVITED_MAX; i++) {
        ASSERT_KIND(rig_create(r, "eve", group(r, i), "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    }
    ASSERT_FAULT(rig_create(r, "eve", "more", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    rig_say(r, "cat", "ann", "I can still write to you");
    rig_say(r, "ann", "cat", "yes");
    ASSERT_KIND(rig_create(r, "ann", "anns", "c", "cat", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    ASSERT_FAULT(rig_create(r, "eve", "more", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    ASSERT_KIND(rig_edit(r, "ann", "g0", "l", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    ASSERT_KIND(rig_create(r, "eve", "more", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_FAULT(rig_create(r, "eve", "and", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    ASSERT_KIND(rig_post_text(r, "ann", "g1", "an answer"), SENT);
    ASSERT_KIND(rig_create(r, "eve", "and", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(rig_edit(r, "eve", "g0", "a", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    ASSERT_FAULT(rig_edit(r, "eve", "g0", "b", MESH__EDIT_OP__EDIT_ADD, "ann"), FAULT_TOO_MANY_CHATS);
    rig_destroy(r);
}

static void what_one_makes_counts_until_one_leaves(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann", NULL);
    rig_say(r, "ann", "bob", "one");
    for (unsigned i = 1; i < STORE_USER_CHATS_MAX; i++) {
        ASSERT_KIND(rig_create(r, "ann", group(r, i), "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        rig_forget(r);
    }
    ASSERT_FAULT(rig_create(r, "ann", "more", "c", "", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    ASSERT_FAULT(rig_send(r, "ann", rig_direct(r, "ann", "cat"), "cat", "m", "hi"), FAULT_TOO_MANY_CHATS);
    ASSERT_KIND(rig_create(r, "eve", "eves", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(rig_edit(r, "ann", rig_direct(r, "ann", "bob"), "l", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    ASSERT_KIND(rig_create(r, "ann", "more", "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(rig_edit(r, "ann", "g7", "l", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    ASSERT_KIND(rig_create(r, "ann", "and", "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_FAULT(rig_create(r, "ann", "so", "c", "", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    rig_destroy(r);
}

static void a_stranger_learns_nothing_before_the_answer(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann eve", "ann");
    char *chat = rig_direct(r, "ann", "eve");
    rig_say(r, "eve", "ann", "do you know me?");
    assert_true(rig_summary(r, "ann", chat)->request);
    assert_true(rig_chat_state(r, "ann", chat)->request);
    assert_false(rig_summary(r, "eve", chat)->request);
    ASSERT_KIND(rig_got(r, "ann", "phone", 1), DONE);
    ASSERT_KIND(rig_read(r, "ann", chat, 1), DONE);
    assert_int_equal(rig_summary(r, "ann", chat)->unread, 0);
    assert_int_equal(rig_chat_state(r, "eve", chat)->others_delivered_seq, 0);
    assert_int_equal(rig_chat_state(r, "eve", chat)->others_read_seq, 0);
    assert_string_equal(rig_who(r, "eve", chat, 1), "ann:-");
    assert_string_equal(rig_members_of(r, "eve", chat), "ann:3:0 eve:3:0");
    assert_int_equal(rig_member_list(r, "eve", chat)->read_by->count, 0);
    assert_true(rig_member_list(r, "ann", chat)->silent); /* the router shows nobody that she types */

    ASSERT_KIND(rig_set(r, "ann", MESH__STATE_OP__STATE_ANSWER, chat, 0), DONE);
    assert_false(rig_summary(r, "ann", chat)->request);
    assert_false(rig_chat_state(r, "ann", chat)->request);
    assert_int_equal(rig_chat_state(r, "eve", chat)->others_read_seq, 1);
    assert_string_equal(rig_who(r, "eve", chat, 1), "ann:read");
    assert_int_equal(rig_member_list(r, "eve", chat)->read_by->count, 1);
    assert_false(rig_member_list(r, "ann", chat)->silent);
    ASSERT_KIND(rig_create(r, "eve", "room", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    assert_false(rig_summary(r, "ann", rig_q(r, "room"))->request); /* she is no stranger any more */
    ASSERT_FAULT(rig_set(r, "ann", MESH__STATE_OP__STATE_ANSWER, rig_q(r, "nowhere"), 0), FAULT_NOT_FOUND);
    rig_destroy(r);
}

static void to_write_back_is_to_accept(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann eve", "ann");
    char *chat = rig_direct(r, "ann", "eve");
    rig_say(r, "eve", "ann", "do you know me?");
    ASSERT_KIND(rig_got(r, "ann", "phone", 1), DONE);
    rig_say(r, "ann", "eve", "no, who are you?");
    assert_false(rig_summary(r, "ann", chat)->request);
    assert_int_equal(rig_chat_state(r, "eve", chat)->others_delivered_seq, 1);
    rig_destroy(r);
}

static Mesh__Msg *decline(rig *r, const char *user, char *chat)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = rig_q(r, user);
    edit.chat = chat;
    edit.client_msg_id = mesh_arena_strdup(r->arena, "declined");
    edit.op = MESH__EDIT_OP__EDIT_DECLINE;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    msg.key = chat;
    return rig_ask(r, &msg);
}

static void to_decline_is_to_leave(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann eve", "ann");
    char *chat = rig_direct(r, "ann", "eve"), *room = rig_q(r, "room");
    rig_say(r, "eve", "ann", "do you know me?");
    ASSERT_KIND(rig_create(r, "eve", "room", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    assert_true(rig_summary(r, "ann", room)->request);
    for (unsigned i = 0; i < 2; i++) { /* the second one changes nothing */
        ASSERT_KIND(decline(r, "ann", chat), SENT);
        ASSERT_KIND(decline(r, "ann", room), SENT);
    }
    assert_false(rig_summary(r, "ann", chat)->request);
    assert_false(rig_summary(r, "ann", room)->request);
    uint64_t head = rig_inbox(r, "ann", 0, 1)->head;
    rig_say(r, "eve", "ann", "hello?");
    ASSERT_KIND(rig_post_text(r, "eve", "room", "hello?"), SENT);
    assert_int_equal(rig_inbox(r, "ann", 0, 1)->head, head);

    ASSERT_KIND(rig_edit(r, "eve", "room", "a", MESH__EDIT_OP__EDIT_ADD, "ann"), SENT);
    assert_true(rig_summary(r, "ann", room)->request);
    ASSERT_KIND(decline(r, "ann", room), SENT);
    assert_int_equal(rig_summary(r, "ann", room)->role, MESH__ROLE__ROLE_NONE);
    rig_destroy(r);
}

static void without_the_setting_all_is_as_it_was(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann eve", NULL);
    char *chat = rig_direct(r, "ann", "eve");
    rig_say(r, "eve", "ann", "do you know me?");
    assert_false(rig_summary(r, "ann", chat)->request);
    ASSERT_KIND(rig_got(r, "ann", "phone", 1), DONE);
    assert_int_equal(rig_chat_state(r, "eve", chat)->others_delivered_seq, 1);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(nobody_can_fill_up_somebody_elses_chats),
        RIG_TEST(what_one_makes_counts_until_one_leaves),
        RIG_TEST(a_stranger_learns_nothing_before_the_answer),
        RIG_TEST(to_write_back_is_to_accept),
        RIG_TEST(to_decline_is_to_leave),
        RIG_TEST(without_the_setting_all_is_as_it_was),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
