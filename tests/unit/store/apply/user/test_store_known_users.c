/* Tests the `known` flag of a request. With the flag set, only registered users can be added to a chat. */
#include "tests/fixtures/store/blocks.h"

static Mesh__Msg *add_user(harness *r, const char *user, const char *name)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = strchr(user, '/') != NULL ? (char *)(uintptr_t)user : fixture_qualify(r, user);
    add.name = (char *)(uintptr_t)name;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user;
    return fixture_call(r, &msg);
}

/* Sends ann's first message to `peer`, with the flag that allows only registered recipients. */
static Mesh__Msg *write_to(harness *r, const char *peer)
{
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", peer), peer, fixture_id(r), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.known = true;
    return fixture_call(r, &msg);
}

static bool is_registered(harness *r, const char *user)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    Mesh__Blocks ask = MESH__BLOCKS__INIT;
    ask.user = fixture_qualify(r, user);
    ask.token = &token;
    ask.check_registered = true;
    MESH_MSG(msg, BLOCKS, blocks, &ask);
    msg.key = ask.user;
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, BLOCK_LIST);
    return answer->block_list->registered;
}

TEST(users_are_registered_by_attaching_or_by_user_add)
{
    harness *r = fixture_with_users("ann bob", NULL);
    ASSERT_KIND(write_to(r, "bob"), SENT);
    const Mesh__Msg *nobody = write_to(r, "zeo");
    ASSERT_FAULT(nobody, FAULT_NO_SUCH_USER);
    assert_int_equal(nobody->fault->n_users, 1);
    assert_string_equal(nobody->fault->users[0], "default/zeo");
    assert_false(is_registered(r, "zoe"));
    ASSERT_KIND(add_user(r, "zoe", ""), DONE);
    ASSERT_KIND(add_user(r, "zoe", ""), DONE);
    assert_true(is_registered(r, "zoe"));
    assert_true(is_registered(r, "bob"));
    ASSERT_KIND(write_to(r, "zoe"), SENT);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_true(is_registered(r, "zoe"));
    assert_false(is_registered(r, "zeo"));
    ASSERT_FAULT(write_to(r, "zeo"), FAULT_NO_SUCH_USER);
    fixture_destroy(r);
}

/* This send does not set the request's `known` flag, so zoe receives a message before she is registered. Registering
 * her must then set her name in the existing chat. */
TEST(user_add_sets_the_display_name)
{
    harness *r = fixture_with_users("ann", NULL);
    fixture_send_direct(r, "ann", "zoe", "early");
    ASSERT_KIND(add_user(r, "zoe", "Zoe"), DONE);
    assert_string_equal(fixture_member_name(r, "ann", fixture_direct(r, "ann", "zoe"), "zoe"), "Zoe");
    ASSERT_KIND(fixture_rename(r, "zoe", "Dr. Zoe"), DONE);
    ASSERT_KIND(add_user(r, "zoe", "Zoe"), DONE); /* the name that she chose takes precedence */
    assert_string_equal(fixture_member_name(r, "ann", fixture_direct(r, "ann", "zoe"), "zoe"), "Dr. Zoe");
    fixture_destroy(r);
}

TEST(invalid_user_add_is_rejected)
{
    static char name[2000];
    harness *r = fixture_with_users("ann", NULL);
    memset(name, 'n', sizeof name - 1);
    ASSERT_FAULT(add_user(r, "zoe", name), FAULT_MALFORMED);
    ASSERT_FAULT(add_user(r, "default/no id", ""), FAULT_MALFORMED);
    fixture_destroy(r);
}
