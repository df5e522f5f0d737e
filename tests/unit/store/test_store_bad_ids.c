/* Tests IDs from other nodes that a store cannot use, because they are too long for a key or belong to another
 * tenant. */
#include "tests/fixtures/store/blocks.h"

static char *overlong_id(harness *r)
{
    char *id = mesh_arena_alloc(r->arena, STORE_KEY_MAX + 1);
    memset(id, 'x', STORE_KEY_MAX);
    return id;
}

static Mesh__Msg *append_mark(harness *r, Mesh__Marks *marks)
{
    Mesh__Recipient to = MESH__RECIPIENT__INIT;
    to.user = marks->to;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = marks->to;
    entry.marks = &marks;
    entry.n_marks = 1;
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = &entry;
    append.users = (Mesh__Recipient *[]){ &to };
    append.n_users = 1;
    MESH_MSG(msg, APPEND, append, &append);
    msg.key = marks->to;
    return fixture_call(r, &msg);
}

TEST(notice_with_an_overlong_chat_is_rejected)
{
    harness *r = fixture_with_users("ann", NULL);
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = fixture_qualify(r, "ann");
    marks.person = fixture_qualify(r, "bob");
    marks.left_seq = 1;
    ASSERT_KIND(append_mark(r, &marks), APPENDED);
    marks.chat = overlong_id(r);
    ASSERT_FAULT(append_mark(r, &marks), FAULT_MALFORMED);
    fixture_destroy(r);
}

TEST(notice_with_an_overlong_user_is_rejected)
{
    harness *r = fixture_with_users("ann", NULL);
    Mesh__Sweep sweep = MESH__SWEEP__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = fixture_qualify(r, "ann");
    marks.sweep = &sweep;
    ASSERT_KIND(append_mark(r, &marks), APPENDED);
    marks.person = overlong_id(r);
    ASSERT_FAULT(append_mark(r, &marks), FAULT_MALFORMED);
    fixture_destroy(r);
}

TEST(operator_request_with_an_overlong_chat_is_rejected)
{
    harness *r = fixture_with_users("ann", NULL);
    Mesh__PushAsk ask = MESH__PUSH_ASK__INIT;
    ask.user = fixture_qualify(r, "ann");
    ask.chat = overlong_id(r);
    ask.seq = 1;
    MESH_MSG(msg, PUSH_ASK, push_ask, &ask);
    ASSERT_FAULT(fixture_call_from(r, FIXTURE_OPERATOR, &msg), FAULT_MALFORMED);
    fixture_destroy(r);
}

TEST(delivery_query_with_an_overlong_second_id_is_rejected)
{
    harness *r = fixture_with_users("ann", NULL);
    for (Mesh__DeliveryStep step = 0; step <= MESH__DELIVERY_STEP__DELIVERY_DEVICES; step++) {
        Mesh__DeliveryQuery query = MESH__DELIVERY_QUERY__INIT;
        query.step = step;
        query.seq = query.limit = 1;
        MESH_MSG(msg, DELIVERY_QUERY, delivery_query, &query);
        msg.key = query.user = fixture_qualify(r, "ann");
        query.chat = overlong_id(r);
        ASSERT_FAULT(fixture_call_from(r, FIXTURE_OPERATOR, &msg), FAULT_MALFORMED);
        msg.key = query.chat = fixture_qualify(r, "room");
        query.user = overlong_id(r);
        ASSERT_FAULT(fixture_call_from(r, FIXTURE_OPERATOR, &msg), FAULT_MALFORMED);
    }
    fixture_destroy(r);
}

TEST(sender_of_another_tenant_creates_a_message_request)
{
    harness *r = fixture_with_users("ann", NULL);
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    settings.requests = true;
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    set.user = fixture_qualify(r, "ann");
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "g"), 1, "eve", "hello");
    entry.sender = "other/eve";
    ASSERT_KIND(fixture_append(r, &entry, 0, "ann"), APPENDED);
    assert_true(fixture_chat_state(r, "ann", entry.chat)->request);
    fixture_destroy(r);
}
