/* Tests the queries by which edges check whether a message still references an uploaded file. */
#include "store/core/overload.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"

#define FILE_1 "6b2c36af9098423e2de53e654019f91f"

static Mesh__Msg *post_file(harness *r, const char *id, const char *ref)
{
    Mesh__Attachment file = MESH__ATTACHMENT__INIT;
    Mesh__Attachment *files[] = { &file, &file };
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "g"), NULL, id, "look");
    file.ref = (char *)(uintptr_t)ref;
    file.name = file.content_type = (char *)"x";
    send.attachments = files;
    send.n_attachments = 1;
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    return fixture_call(r, &msg);
}

static bool is_referenced(harness *r, const char *chat, uint64_t seq, const char *id)
{
    Mesh__FileAsk ask = MESH__FILE_ASK__INIT;
    ask.chat = fixture_qualify(r, chat);
    ask.seq = seq;
    ask.file = (char *)(uintptr_t)id;
    MESH_MSG(msg, FILE_ASK, file_ask, &ask);
    msg.key = ask.chat;
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, FILE_NAMED);
    assert_string_equal(answer->file_named->file, id);
    assert_int_equal(answer->file_named->seq, seq);
    return answer->file_named->named;
}

/* Like is_referenced(), but identifies the message by its sender and client_msg_id. */
static bool is_referenced_by_client_id(harness *r, const char *chat, const char *sender, const char *client_msg_id,
                                       const char *id)
{
    Mesh__FileAsk ask = MESH__FILE_ASK__INIT;
    ask.chat = fixture_qualify(r, chat);
    ask.sender = fixture_qualify(r, sender);
    ask.client_msg_id = (char *)(uintptr_t)client_msg_id;
    ask.file = (char *)(uintptr_t)id;
    MESH_MSG(msg, FILE_ASK_SENT, file_ask, &ask);
    msg.key = ask.chat;
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, FILE_NAMED);
    return answer->file_named->named;
}

TEST(query_is_shed_before_any_request_of_a_user)
{
    harness *r = fixture_ready();
    Mesh__FileAsk ask = MESH__FILE_ASK__INIT;
    ask.chat = fixture_qualify(r, "g");
    ask.sender = fixture_qualify(r, "ann");
    ask.client_msg_id = (char *)"m1";
    ask.file = (char *)FILE_1;
    MESH_MSG(msg, FILE_ASK, file_ask, &ask);
    msg.key = ask.chat;
    store_core_set_link_delay(r->core, STORE_OVERLOAD_LOGIN_MS);
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_BUSY);
    msg.body_case = MESH__MSG__BODY_FILE_ASK_SENT;
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_BUSY);
    store_core_set_link_delay(r->core, 0);
    ASSERT_KIND(fixture_call(r, &msg), FILE_NAMED);
}

TEST(file_is_referenced_until_its_message_is_deleted)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    for (int i = 0; i < 2; i++) {
        Mesh__Msg *answer = post_file(r, "m1", "parley:" FILE_1 ".46893943c1857c268e64dbdc95e5d0ee");
        assert_int_equal(answer->sent->dup, i);
    }
    ASSERT_KIND(post_file(r, "m2", "https://files.example/1"), SENT);
    assert_true(is_referenced(r, "g", 2, FILE_1));
    assert_false(is_referenced(r, "g", 3, FILE_1));
    assert_false(is_referenced(r, "g", 9, FILE_1));
    assert_false(is_referenced(r, "nobodys", 1, FILE_1));
    assert_true(is_referenced_by_client_id(r, "g", "ann", "m1", FILE_1));
    assert_false(is_referenced_by_client_id(r, "g", "ann", "m2", FILE_1));
    assert_false(is_referenced_by_client_id(r, "g", "ann", "m3", FILE_1)); /* never stored */
    assert_false(is_referenced_by_client_id(r, "g", "bob", "m1", FILE_1));
    assert_false(is_referenced_by_client_id(r, "nobodys", "ann", "m1", FILE_1));
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, 2), SENT);
    assert_false(is_referenced(r, "g", 2, FILE_1));
    assert_false(is_referenced_by_client_id(r, "g", "ann", "m1", FILE_1));
    fixture_destroy(r);
}

/* The query normally finds an entry through the row that maps its client_msg_id to a seq. Retention deletes that row,
 * but the file must count as referenced for as long as it is the group's avatar. */
TEST(avatar_is_referenced_while_the_group_uses_it)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, "2");
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(change_avatar(r, "ann", "g", "parley:one"), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "hello"), SENT);
    fixture_pass_days(r, 4);
    assert_true(is_referenced_by_client_id(r, "g", "ann", "old", "one"));
    ASSERT_KIND(change_avatar(r, "ann", "g", "parley:two"), SENT);
    assert_false(is_referenced_by_client_id(r, "g", "ann", "old", "one"));
    fixture_destroy(r);
}
