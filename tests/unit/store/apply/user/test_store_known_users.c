/* Who has come, at a store core: with `known` in a request nobody else comes into a chat. */
#include "tests/fixtures/store/blocks.h"

static Mesh__Msg *add_user(rig *r, const char *user, const char *name)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = strchr(user, '/') != NULL ? (char *)(uintptr_t)user : rig_q(r, user);
    add.name = (char *)(uintptr_t)name;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user;
    return rig_ask(r, &msg);
}

/* ann writes to somebody for the first time; the router says that only known people may be written to. */
static Mesh__Msg *write_to(rig *r, const char *peer)
{
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", peer), peer, rig_id(r), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.known = true;
    return rig_ask(r, &msg);
}

static bool has_come(rig *r, const char *user)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    Mesh__Blocks ask = MESH__BLOCKS__INIT;
    ask.user = rig_q(r, user);
    ask.token = &token;
    ask.came = true;
    MESH_MSG(msg, BLOCKS, blocks, &ask);
    msg.key = ask.user;
    const Mesh__Msg *answer = rig_ask(r, &msg);
    ASSERT_KIND(answer, BLOCK_LIST);
    return answer->block_list->came;
}

static void people_come_with_a_device_or_are_added(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann bob", NULL);
    ASSERT_KIND(write_to(r, "bob"), SENT);
    const Mesh__Msg *nobody = write_to(r, "zeo");
    ASSERT_FAULT(nobody, FAULT_NO_SUCH_USER);
    assert_int_equal(nobody->fault->n_users, 1);
    assert_string_equal(nobody->fault->users[0], "default/zeo");
    assert_false(has_come(r, "zoe"));
    ASSERT_KIND(add_user(r, "zoe", ""), DONE);
    ASSERT_KIND(add_user(r, "zoe", ""), DONE);
    assert_true(has_come(r, "zoe"));
    assert_true(has_come(r, "bob"));
    ASSERT_KIND(write_to(r, "zoe"), SENT);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    assert_true(has_come(r, "zoe"));
    assert_false(has_come(r, "zeo"));
    ASSERT_FAULT(write_to(r, "zeo"), FAULT_NO_SUCH_USER);
    rig_destroy(r);
}

/* Without the setting somebody may have got messages before they come. */
static void who_is_added_has_a_name(void **state)
{
    (void)state;
    rig *r = rig_with_people("ann", NULL);
    rig_say(r, "ann", "zoe", "early");
    ASSERT_KIND(add_user(r, "zoe", "Zoe"), DONE);
    assert_string_equal(rig_named(r, "ann", rig_direct(r, "ann", "zoe"), "zoe"), "Zoe");
    ASSERT_KIND(rig_rename(r, "zoe", "Dr. Zoe"), DONE);
    ASSERT_KIND(add_user(r, "zoe", "Zoe"), DONE); /* her own word counts */
    assert_string_equal(rig_named(r, "ann", rig_direct(r, "ann", "zoe"), "zoe"), "Dr. Zoe");
    rig_destroy(r);
}

static void bad_fields_are_refused(void **state)
{
    (void)state;
    static char name[2000];
    rig *r = rig_with_people("ann", NULL);
    memset(name, 'n', sizeof name - 1);
    ASSERT_FAULT(add_user(r, "zoe", name), FAULT_MALFORMED);
    ASSERT_FAULT(add_user(r, "default/no id", ""), FAULT_MALFORMED);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(people_come_with_a_device_or_are_added),
        RIG_TEST(who_is_added_has_a_name),
        RIG_TEST(bad_fields_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
