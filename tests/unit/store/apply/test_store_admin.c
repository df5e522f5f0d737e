/* Tests how the store handles requests that use an API key. Covers admin access and the receipts of the key's user.
 * Also covers assigned chats, which are chats that a user was added to with an API key. */
#include "tests/fixtures/store/blocks.h"

#include "store/core/core_state.h"

static Mesh__Msg *call_with_key(harness *r, Mesh__Msg *msg, const char *key_user, bool admin)
{
    Mesh__ApiKey key = MESH__API_KEY__INIT;
    Mesh__Begin begin = MESH__BEGIN__INIT;
    key.user = mesh_arena_strdup(r->arena, key_user);
    key.admin = admin;
    begin.n_apps = 1;
    begin.apps = &key.user;
    Mesh__Msg keyed = *msg;
    keyed.api_key = &key;
    keyed.begin = &begin;
    return fixture_call(r, &keyed);
}

static Mesh__Msg *create_by_key(harness *r, const char *chat, const char *members, bool channel)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    create.user = fixture_qualify(r, "app");
    create.chat = msg.key = fixture_qualify(r, chat);
    create.client_msg_id = fixture_id(r);
    create.members = fixture_list(r, members, &create.n_members);
    create.channel = channel;
    return call_with_key(r, &msg, "default/app", false);
}

static harness *ready(const char *users, const char *requests)
{
    harness *r = fixture_with_users(users, requests);
    return r;
}

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
}

TEST(admin_access_needs_an_admin_key_of_the_chats_tenant_and_its_own_user)
{
    static const struct {
        const char *user, *key_user;
        bool admin, allowed;
    } cases[] = {
        { "default/app", "default/app", true, true },
        { "default/app", "default/app", false, false },
        { "default/eve", "default/app", true, false },
        { "default/app", "other/app", true, false },
        { "other/app", "other/app", true, false },
        { "defaults/app", "defaults/app", true, false },
        { "default/app", "", true, false },
    };
    harness *r = ready("ann bob", NULL);
    fixture_send_direct(r, "ann", "bob", "private");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        Mesh__History history = MESH__HISTORY__INIT;
        Mesh__Send send = fixture_send_body(r, "app", fixture_direct(r, "ann", "bob"), NULL, fixture_id(r), "hi");
        MESH_MSG(read, HISTORY, history, &history);
        MESH_MSG(write, SEND, send, &send);
        history.user = send.user = mesh_arena_strdup(r->arena, cases[i].user);
        history.chat = read.key = write.key = send.chat;
        assert_int_equal(call_with_key(r, &read, cases[i].key_user, cases[i].admin)->body_case,
                         cases[i].allowed ? MESH__MSG__BODY_PAGE : MESH__MSG__BODY_FAULT);
        ASSERT_KIND(fixture_call(r, &read), FAULT); /* the same request without the API key is denied */
        assert_int_equal(call_with_key(r, &write, cases[i].key_user, cases[i].admin)->body_case,
                         cases[i].allowed ? MESH__MSG__BODY_SENT : MESH__MSG__BODY_FAULT);
    }
    fixture_destroy(r);
}

TEST(system_message_needs_admin_access)
{
    harness *r = ready("ann", NULL);
    ASSERT_KIND(create_by_key(r, "g", "ann", false), SENT);
    Mesh__Send send = fixture_send_body(r, "app", fixture_qualify(r, "g"), NULL, "m", "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    send.system = true;
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_DENIED);
    ASSERT_FAULT(call_with_key(r, &msg, "default/app", false), FAULT_DENIED);
    ASSERT_KIND(call_with_key(r, &msg, "default/app", true), SENT);
    assert_true(fixture_inbox(r, "ann", 1, 1)->entries[0]->entry->system);
    fixture_destroy(r);
}

TEST(app_receives_receipts_but_is_no_reader)
{
    harness *r = ready("ann app bob", NULL);
    ASSERT_KIND(create_by_key(r, "g", "ann bob", false), SENT);
    ASSERT_KIND(fixture_post_text(r, "app", "g", "paid"), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "thanks"), SENT);
    restart(r);
    char *chat = fixture_qualify(r, "g");
    assert_int_equal(fixture_read(r, "bob", chat, 3)->done->read_by->count, 1);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 3);
    ASSERT_KIND(fixture_read(r, "ann", chat, 3), DONE);
    assert_int_equal(fixture_chat_state(r, "app", chat)->others_read_seq, 3);
    assert_int_equal(fixture_read(r, "app", chat, 3)->done->read_by->count, 1);
    assert_int_equal(fixture_summary(r, "ann", chat)->member_count, 2);
    fixture_destroy(r);
}

TEST(chats_from_an_api_key_neither_use_nor_need_room_for_unanswered_chats)
{
    harness *r = ready("ann eve", NULL);
    store_user *ann;
    assert_int_equal(store_users_get(r->core->fsm->users, "default/ann", &ann), MESH_OK);
    ann->unanswered_chats = STORE_USER_INVITED_MAX;
    const Mesh__Msg *full = fixture_create(r, "eve", "spam", "c", "ann", MESH__HISTORY_RULE__HISTORY_ALL);
    ASSERT_FAULT(full, FAULT_TOO_MANY_CHATS);
    assert_int_equal(full->fault->n_users, 1);
    assert_string_equal(full->fault->users[0], "default/ann");
    assert_string_equal(full->fault->detail, FAULT_DETAIL_INVITED);
    ASSERT_KIND(create_by_key(r, "order", "ann", false), SENT);
    ASSERT_KIND(create_by_key(r, "news", "ann", true), SENT);
    assert_non_null(fixture_summary(r, "ann", fixture_qualify(r, "order")));
    assert_int_equal(ann->unanswered_chats, STORE_USER_INVITED_MAX);
    fixture_destroy(r);
}
