/* Tests messages that a moderation webhook changed or rejected (edge/handler/moderation.h). A retry gets the ack of the
 * stored message, whatever the webhook decides the second time. */
#include "mesh/msg/dedupe_hash.h"
#include "tests/fixtures/store/store.h"

static uint64_t request_hash(harness *r, Mesh__Msg *msg)
{
    mesh_buf scratch = { 0 };
    uint64_t hash = mesh_dedupe_hash(mesh_conf_hash_key(r->conf), msg, &scratch);
    mesh_buf_fini(&scratch);
    return hash;
}

/* Ann sends `text` to bob, and the webhook changes it to `body`, or rejects it if `body` is NULL. */
static Mesh__Msg *moderated_send(harness *r, const char *id, const char *text, const char *body)
{
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Send plain = fixture_send_body(r, "ann", chat, "bob", id, text);
    MESH_MSG(original, SEND, send, &plain);
    Mesh__Send send = fixture_send_body(r, "ann", chat, "bob", id, body != NULL ? body : "");
    send.request_hash = request_hash(r, &original);
    send.refused = body == NULL;
    MESH_MSG(msg, SEND_JUDGED, send_judged, &send);
    msg.key = chat;
    return fixture_call(r, &msg);
}

static const Mesh__Sent *sent(const Mesh__Msg *answer, uint64_t seq, bool dup)
{
    ASSERT_KIND(answer, SENT);
    assert_int_equal(answer->sent->seq, seq);
    assert_int_equal(answer->sent->dup, dup);
    return answer->sent;
}

TEST(retry_of_a_rewritten_message_gets_the_first_ack)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    sent(moderated_send(r, "m1", "damn", "d1"), 1, false);
    sent(moderated_send(r, "m1", "damn", "d2"), 1, true);
    sent(fixture_send(r, "ann", chat, "bob", "m1", "damn"), 1, true); /* a retry while the webhook is down */
    sent(moderated_send(r, "m1", "damn", NULL), 1, true);             /* a retry that the webhook rejects */
    ASSERT_FAULT(moderated_send(r, "m1", "other", "d1"), FAULT_CONFLICT);
    ASSERT_FAULT(fixture_send(r, "ann", chat, "bob", "m1", "d1"), FAULT_CONFLICT);
    Mesh__History all = MESH__HISTORY__INIT;
    all.from_start = true;
    all.limit = 10;
    const Mesh__Msg *page = fixture_history(r, "ann", chat, all);
    assert_int_equal(page->page->n_entries, 1);
    assert_memory_equal(page->page->entries[0]->body.data, "d1", 2);
    fixture_destroy(r);
}

TEST(retry_of_an_accepted_message_is_not_rejected)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_FAULT(moderated_send(r, "m1", "spam", NULL), FAULT_REFUSED);
    assert_int_equal(fixture_rows(r, "m"), 0);
    sent(fixture_send(r, "ann", chat, "bob", "m1", "spam"), 1, false);
    sent(moderated_send(r, "m1", "spam", NULL), 1, true);
    fixture_destroy(r);
}

static Mesh__Msg *moderated_edit(harness *r, const char *text, const char *body)
{
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Change change = MESH__CHANGE__INIT;
    change.user = fixture_qualify(r, "ann");
    change.chat = chat;
    change.client_msg_id = (char *)"e1";
    change.op = MESH__CHANGE_OP__CHANGE_EDIT;
    change.seq = 1;
    change.body = (ProtobufCBinaryData){ strlen(text), (uint8_t *)(uintptr_t)text };
    MESH_MSG(plain, CHANGE, change, &change);
    uint64_t hash = request_hash(r, &plain);
    change.request_hash = hash;
    change.refused = body == NULL;
    change.body = (ProtobufCBinaryData){ body != NULL ? strlen(body) : 0, (uint8_t *)(uintptr_t)body };
    MESH_MSG(msg, CHANGE_JUDGED, change_judged, &change);
    msg.key = chat;
    return fixture_call(r, &msg);
}

TEST(retry_of_a_moderated_edit_gets_the_first_ack)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "hi");
    ASSERT_FAULT(moderated_edit(r, "damn", NULL), FAULT_REFUSED);
    sent(moderated_edit(r, "damn", "d1"), 2, false);
    sent(moderated_edit(r, "damn", "d2"), 2, true);
    sent(moderated_edit(r, "damn", NULL), 2, true);
    ASSERT_FAULT(moderated_edit(r, "other", "d1"), FAULT_CONFLICT);
    fixture_destroy(r);
}

/* Acts as an edge after the moderation webhook has rejected a group name. The request may be a retry of one that
 * succeeded, so the edge still asks the store. If the store finds an earlier attempt with the same hash, it
 * acknowledges the retry. */
static Mesh__Msg *rejected_name(harness *r, Mesh__Msg__BodyCase kind, const void *request, const char *id)
{
    mesh_buf scratch = { 0 };
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "g"), NULL, id, "");
    send.request_hash = mesh_dedupe_hash_all(mesh_conf_hash_key(r->conf), kind, request, &scratch);
    send.refused = true;
    mesh_buf_fini(&scratch);
    MESH_MSG(msg, SEND_JUDGED, send_judged, &send);
    msg.key = send.chat;
    return fixture_call(r, &msg);
}

TEST(retry_of_an_accepted_group_name_is_not_rejected)
{
    harness *r = fixture_ready();
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = fixture_qualify(r, "ann");
    edit.chat = fixture_qualify(r, "g");
    edit.client_msg_id = (char *)"n";
    edit.op = MESH__EDIT_OP__EDIT_RENAME;
    edit.name = (char *)"new";
    /* The store reports the webhook's rejection even though the group does not exist yet. */
    ASSERT_FAULT(rejected_name(r, MESH__MSG__BODY_CHAT_EDIT, &edit, "n"), FAULT_REFUSED);
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_FAULT(rejected_name(r, MESH__MSG__BODY_CHAT_EDIT, &edit, "n"), FAULT_REFUSED);
    sent(fixture_edit(r, "ann", "g", "n", MESH__EDIT_OP__EDIT_RENAME, "new"), 2, false);
    sent(rejected_name(r, MESH__MSG__BODY_CHAT_EDIT, &edit, "n"), 2, true);
    edit.name = (char *)"other";
    ASSERT_FAULT(rejected_name(r, MESH__MSG__BODY_CHAT_EDIT, &edit, "n"), FAULT_CONFLICT);
    fixture_destroy(r);
}

/* Only the request type send_judged may carry moderation fields. The type `send` must reject them: replicas of an
 * earlier release would ignore the fields, and so apply the request differently. */
TEST(plain_send_with_moderation_fields_is_invalid)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Send send = fixture_send_body(r, "ann", chat, "bob", "m1", "hi");
    send.request_hash = 1;
    MESH_MSG(msg, SEND, send, &send);
    msg.key = chat;
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_INVALID);
    fixture_destroy(r);
}
