/* Tests settings and other state that a user saves before the first connection. */
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/delivery.h"

#include "mesh/version.h"

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
}

static bool eve_sees_receipt(harness *r)
{
    char *chat = fixture_direct(r, "ann", "eve");
    ASSERT_KIND(fixture_read(r, "ann", chat, 1), DONE);
    return strcmp(fixture_receipts(r, "eve", chat, 1), "ann:read") == 0;
}

TEST(message_requests_apply_before_the_first_connection)
{
    harness *r = fixture_with_users("eve", "ann");
    restart(r);
    fixture_send_direct(r, "eve", "ann", "hello");
    assert_true(fixture_summary(r, "ann", fixture_direct(r, "ann", "eve"))->request);
    fixture_destroy(r);
}

TEST(read_receipts_are_hidden_before_the_first_connection)
{
    harness *r = fixture_with_users("eve", NULL);
    ASSERT_KIND(fixture_settings(r, "ann", true), DONE);
    fixture_send_direct(r, "eve", "ann", "hello");
    assert_false(eve_sees_receipt(r));
    fixture_destroy(r);
}

TEST(chat_state_follows_messages_and_reads_before_the_first_connection)
{
    harness *r = fixture_with_users("eve", NULL);
    char *chat = fixture_direct(r, "ann", "eve");
    fixture_send_direct(r, "eve", "ann", "one");
    ASSERT_KIND(fixture_set(r, "ann", MESH__STATE_OP__STATE_UNREAD, chat, 1), DONE);
    ASSERT_KIND(fixture_set(r, "ann", MESH__STATE_OP__STATE_ARCHIVE, chat, 1), DONE);
    ASSERT_KIND(fixture_read(r, "ann", chat, 1), DONE);
    assert_false(fixture_chat_state(r, "ann", chat)->marked_unread);
    fixture_send_direct(r, "eve", "ann", "two");
    assert_false(fixture_chat_state(r, "ann", chat)->archived);
    fixture_destroy(r);
}

TEST(redeeming_a_code_keeps_the_inbox_position)
{
    harness *r = fixture_with_users("eve", NULL);
    fixture_send_direct(r, "eve", "ann", "hello");
    Mesh__Token token = MESH__TOKEN__INIT;
    Mesh__CodeUse code = MESH__CODE_USE__INIT;
    token.issued_ms = FIXTURE_WALL;
    token.jti = code.by = mesh_arena_strdup(r->arena, "code");
    code.token = &token;
    code.until_ms = token.issued_ms + 100000;
    MESH_MSG(msg, CODE_USE, code_use, &code);
    msg.key = code.user = fixture_qualify(r, "ann");
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    restart(r);
    assert_int_equal(fixture_hello(r, "ann", "phone", 0, UINT64_MAX)->attached->head, 1);
    fixture_destroy(r);
}

TEST(settings_from_level_9_apply_to_new_chats_after_finalize)
{
    fixture_at_level(9);
    harness *r = fixture_with_users("eve", "ann");
    fixture_send_direct(r, "eve", "ann", "hello");
    assert_false(fixture_summary(r, "ann", fixture_direct(r, "ann", "eve"))->request);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V1);
    fixture_send_direct(r, "cat", "ann", "hello");
    assert_true(fixture_summary(r, "ann", fixture_direct(r, "ann", "cat"))->request);
    fixture_destroy(r);
}

TEST(first_connection_hides_receipts_in_chats_from_level_9)
{
    fixture_at_level(9);
    harness *r = fixture_with_users("eve", NULL);
    ASSERT_KIND(fixture_settings(r, "ann", true), DONE);
    fixture_send_direct(r, "eve", "ann", "hello");
    fixture_raise_level(r, STORE_GROUP_LEVEL_V1);
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, UINT64_MAX), ATTACHED);
    delivery_relay_all(r, &(relay){ 0 });
    assert_false(eve_sees_receipt(r));
    fixture_destroy(r);
}
