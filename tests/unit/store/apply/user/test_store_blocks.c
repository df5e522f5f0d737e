/* Tests display names, blocking a user, and leaving a direct chat. */
#include "tests/fixtures/store/blocks.h"

TEST(blocked_users_messages_reach_only_themselves)
{
    harness *r = fixture_with_users("ann bob", NULL);
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_send_direct(r, "bob", "ann", "two");
    ASSERT_KIND(fixture_block(r, "ann", "bob", true), DONE);
    assert_int_equal(fixture_send_direct(r, "bob", "ann", "three")->seq, 3);
    assert_int_equal(fixture_inbox(r, "ann", 0, 9)->head, 2);
    assert_int_equal(fixture_inbox(r, "bob", 0, 9)->head, 3);
    Mesh__Msg *refused = fixture_send(r, "ann", chat, "bob", "m", "four");
    ASSERT_FAULT(refused, FAULT_DENIED);
    assert_string_equal(refused->fault->detail, FAULT_DETAIL_BLOCKED);
    assert_string_equal(fixture_blocked(r, "ann", ""), "bob");
    assert_string_equal(fixture_blocked(r, "bob", ""), "");

    ASSERT_KIND(fixture_block(r, "ann", "bob", false), DONE);
    assert_string_equal(fixture_blocked(r, "ann", ""), "");
    fixture_send_direct(r, "bob", "ann", "four");
    fixture_send_direct(r, "ann", "bob", "five");
    assert_int_equal(fixture_inbox(r, "ann", 0, 9)->head, 4);
    assert_string_equal(fixture_seen_seqs(r, "ann", chat), "1 2 4 5");
    assert_string_equal(fixture_seen_seqs(r, "bob", chat), "1 2 3 4 5");
    fixture_destroy(r);
}

/* Nothing that bob can query changes when he is blocked. */
TEST(blocked_user_cannot_detect_the_block)
{
    harness *r = fixture_with_users("ann bob", NULL);
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_send_direct(r, "bob", "ann", "one");
    fixture_send_direct(r, "bob", "ann", "two");
    ASSERT_KIND(fixture_read(r, "ann", chat, 1), DONE);
    const Mesh__Summary before = *fixture_summary(r, "bob", chat);
    const char *who = fixture_receipts(r, "bob", chat, 1);
    assert_int_equal(fixture_member_list(r, "bob", chat)->read_by->count, 0);
    uint64_t head = fixture_state(r, "bob", 0)->head;
    ASSERT_KIND(fixture_block(r, "ann", "bob", true), DONE);
    ASSERT_KIND(fixture_read(r, "ann", chat, 2), DONE); /* she can still read earlier messages */
    ASSERT_KIND(fixture_ack_delivered(r, "ann", "phone", 2), DONE);
    const Mesh__Summary *after = fixture_summary(r, "bob", chat);
    assert_int_equal(after->member_count, before.member_count);
    assert_int_equal(after->member_count, 2);
    assert_int_equal(after->role, before.role);
    assert_string_equal(after->peer, "default/ann");
    assert_string_equal(fixture_receipts(r, "bob", chat, 1), who);
    assert_string_equal(fixture_receipts(r, "bob", chat, 2), "ann:-");
    assert_int_equal(fixture_member_list(r, "bob", chat)->read_by->count, 0);
    assert_string_equal(fixture_members_of(r, "bob", chat), "ann:3:1 bob:3:0");
    assert_int_equal(fixture_state(r, "bob", 0)->head, head);
    assert_int_equal(fixture_summary(r, "ann", chat)->unread, 0);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->read_seq, 2);

    fixture_send_direct(r, "bob", "ann", "three");
    ASSERT_KIND(fixture_block(r, "ann", "bob", false), DONE);
    assert_int_equal(fixture_state(r, "bob", 0)->head, head);
    /* messages sent during the block do not count as unread */
    assert_int_equal(fixture_summary(r, "ann", chat)->unread, 0);
    fixture_send_direct(r, "bob", "ann", "four");
    assert_int_equal(fixture_summary(r, "ann", chat)->unread, 1);
    fixture_destroy(r);
}

TEST(block_applies_to_a_chat_created_later)
{
    harness *r = fixture_with_users("ann eve", NULL);
    char *chat = fixture_direct(r, "ann", "eve");
    ASSERT_KIND(fixture_block(r, "ann", "eve", true), DONE);
    ASSERT_FAULT(fixture_send(r, "ann", chat, "eve", "m", "hi"), FAULT_DENIED);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(fixture_send_direct(r, "eve", "ann", "one")->seq, 1);
    assert_int_equal(fixture_inbox(r, "ann", 0, 9)->head, 0);
    assert_int_equal(fixture_summary(r, "eve", chat)->member_count, 2);
    ASSERT_FAULT(fixture_send(r, "ann", chat, "eve", "m", "hi"), FAULT_DENIED);
    ASSERT_FAULT(fixture_history(r, "ann", chat, (Mesh__History)MESH__HISTORY__INIT), FAULT_NOT_FOUND);
    ASSERT_KIND(fixture_block(r, "ann", "eve", false), DONE);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    fixture_send_direct(r, "eve", "ann", "two");
    assert_string_equal(fixture_seen_seqs(r, "ann", chat), "2");
    assert_int_equal(fixture_inbox(r, "ann", 0, 9)->head, 1);
    fixture_destroy(r);
}

TEST(blocking_and_unblocking_can_be_repeated_without_limit)
{
    harness *r = fixture_with_users("ann bob", NULL);
    char *chat = fixture_direct(r, "ann", "bob");
    uint64_t got = 0;
    for (unsigned i = 0; i < 2 * STORE_SPANS_MAX; i++) {
        fixture_send_direct(r, "bob", "ann", "heard");
        got++;
        ASSERT_KIND(fixture_block(r, "ann", "bob", true), DONE);
        fixture_send_direct(r, "bob", "ann", "not heard");
        ASSERT_KIND(fixture_block(r, "ann", "bob", false), DONE);
        ASSERT_KIND(fixture_block(r, "ann", "bob", true), DONE); /* no message in between */
        ASSERT_KIND(fixture_block(r, "ann", "bob", false), DONE);
        assert_int_equal(fixture_inbox(r, "ann", 0, 1)->head, got);
    }
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    fixture_send_direct(r, "ann", "bob", "last");
    assert_int_equal(fixture_inbox(r, "ann", 0, 1)->head, got + 1);
    assert_string_equal(fixture_summary(r, "bob", chat)->last->sender, "default/ann");
    fixture_destroy(r);
}

TEST(block_list_is_paginated)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(fixture_block(r, "ann", "dan", true), DONE);
    ASSERT_KIND(fixture_block(r, "ann", "bob", true), DONE);
    ASSERT_KIND(fixture_block(r, "ann", "cat", true), DONE);
    ASSERT_KIND(fixture_block(r, "ann", "cat", false), DONE);
    ASSERT_KIND(fixture_block(r, "ann", "eve", true), DONE);
    assert_string_equal(fixture_blocked(r, "ann", ""), "bob dan more");
    assert_string_equal(fixture_blocked(r, "ann", "dan"), "eve");
    assert_string_equal(fixture_blocked(r, "ann", "cat"), "dan eve");
    ASSERT_FAULT(fixture_block(r, "ann", "ann", true), FAULT_INVALID);
    const Mesh__StatePage *page = fixture_state(r, "ann", 0);
    assert_int_equal(page->n_items, 4);
    assert_string_equal(page->items[2]->person->user, "default/cat");
    assert_false(page->items[2]->person->blocked);
    assert_int_equal(page->items[2]->person->block, 0); /* internal field, not exposed */
    fixture_destroy(r);
}

TEST(sending_rejoins_a_direct_chat_after_leaving)
{
    harness *r = fixture_with_users("ann bob", NULL);
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_send_direct(r, "bob", "ann", "two");
    ASSERT_KIND(fixture_edit(r, "ann", chat, "l", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    assert_true(fixture_chat_state(r, "ann", chat)->left);
    fixture_send_direct(r, "bob", "ann", "three");
    assert_int_equal(fixture_inbox(r, "ann", 0, 9)->head, 2);
    assert_int_equal(fixture_summary(r, "ann", chat)->role, MESH__ROLE__ROLE_NONE);
    assert_int_equal(fixture_summary(r, "bob", chat)->member_count, 2);
    fixture_send_direct(r, "ann", "bob", "four");
    assert_false(fixture_chat_state(r, "ann", chat)->left);
    assert_string_equal(fixture_seen_seqs(r, "ann", chat), "1 2 4");
    assert_int_equal(fixture_inbox(r, "ann", 0, 9)->head, 3);
    ASSERT_FAULT(fixture_edit(r, "eve", chat, "l", MESH__EDIT_OP__EDIT_LEAVE, ""), FAULT_NOT_FOUND);
    fixture_destroy(r);
}

TEST(display_name_is_current_in_all_chats)
{
    harness *r = fixture_with_users("ann bob", NULL);
    char *chat = fixture_direct(r, "ann", "bob");
    char *room = fixture_qualify(r, "room");
    ASSERT_KIND(fixture_rename(r, "bob", "Bob"), DONE);
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_create(r, "ann", "room", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    assert_string_equal(fixture_summary(r, "ann", chat)->peer_name, "Bob");
    assert_string_equal(fixture_member_name(r, "ann", room, "bob"), "Bob");
    assert_string_equal(fixture_member_name(r, "bob", chat, "ann"),
                        "ann"); /* from the token that her message carried */
    ASSERT_KIND(fixture_rename(r, "bob", "Robert"), DONE);
    assert_string_equal(fixture_summary(r, "ann", chat)->peer_name, "Robert");
    assert_string_equal(fixture_member_name(r, "ann", room, "bob"), "Robert");
    Mesh__Send old = fixture_send_body(r, "bob", room, NULL, "m", "from a device that still has the old name");
    old.user_name = mesh_arena_strdup(r->arena, "Bob");
    MESH_MSG(msg, SEND, send, &old);
    msg.key = old.chat;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    assert_string_equal(fixture_member_name(r, "ann", room, "bob"), "Robert");
    Mesh__Send first = fixture_send_body(r, "ann", room, NULL, "m", "with a new token");
    first.user_name = mesh_arena_strdup(r->arena, "Ann");
    msg.send = &first;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_string_equal(fixture_member_name(r, "bob", room, "ann"), "Ann");
    fixture_destroy(r);
}

/* Attaches bob with a token that carries the display name `name`. */
static void hello_as(harness *r, const char *name)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = fixture_qualify(r, "bob");
    attach.device = (char[]){ "phone" };
    attach.session = ++r->corr;
    attach.fresh = true;
    attach.user_name = mesh_arena_strdup(r->arena, name);
    MESH_MSG(msg, ATTACH, attach, &attach);
    msg.key = attach.user;
    ASSERT_KIND(fixture_call(r, &msg), ATTACHED);
}

TEST(token_sets_the_name_unless_the_user_has_set_one)
{
    harness *r = fixture_with_users("ann", NULL);
    char *chat = fixture_direct(r, "ann", "bob");
    hello_as(r, "Bob");
    fixture_send_direct(r, "ann", "bob", "one");
    assert_string_equal(fixture_summary(r, "ann", chat)->peer_name, "Bob");
    hello_as(r, "Bobby");
    assert_string_equal(fixture_summary(r, "ann", chat)->peer_name, "Bobby");
    ASSERT_KIND(fixture_rename(r, "bob", "Bobby"), DONE);
    hello_as(r, "Bob");
    assert_string_equal(fixture_summary(r, "ann", chat)->peer_name, "Bobby");
    fixture_destroy(r);
}
