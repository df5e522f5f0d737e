/* Tests app users, which connect with an API key. They can have any number of chats, and the rows read per request do
 * not grow with that number. */
#include "store/apply/model/placeholder_user.h"
#include "store/apply/model/recent_chats.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

#include "mesh/version.h"

enum { MANY = STORE_RECENT_LIST_MAX + 3000 };

/* Sends a direct message in which the edge has marked the user "app" as an app user: the user that an API key acts
 * as. */
static Mesh__Msg *send_with_app(harness *r, const char *from, const char *to)
{
    char *app = fixture_qualify(r, "app");
    Mesh__Begin begin = MESH__BEGIN__INIT;
    begin.n_apps = 1;
    begin.apps = &app;
    Mesh__Send send = fixture_send_body(r, from, fixture_direct(r, from, to), to, fixture_id(r), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    msg.begin = &begin;
    return fixture_call(r, &msg);
}

/* Adds `chats` chats (c0, c1, ...) to the inbox of the user "app". That user starts the first STORE_USER_CHATS_MAX
 * chats, and ann starts the rest. */
static void fill(harness *r, unsigned chats)
{
    for (unsigned i = 0; i < chats; i++) {
        char chat[16];
        (void)snprintf(chat, sizeof chat, "c%u", i);
        Mesh__Entry entry =
            fixture_entry(r, fixture_qualify(r, chat), 1, i < STORE_USER_CHATS_MAX ? "app" : "ann", "text");
        ASSERT_KIND(fixture_append(r, &entry, 0, "app"), APPENDED);
        fixture_clear_seen(r);
    }
}

static uint64_t rows_read(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_LIST_ROWS);
}

static Mesh__UserChatPage *page_of(harness *r, uint64_t before)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = fixture_qualify(r, "app");
    ask.before = before;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    return fixture_call(r, &msg)->user_chat_page;
}

static store_user *app_of(harness *r)
{
    store_user *user;
    assert_int_equal(store_users_get(r->core->fsm->users, "default/app", &user), MESH_OK);
    return user;
}

/* Asserts that the first 1,000 chats are listed newest first, without a gap. */
static void assert_newest_first(harness *r, uint64_t head)
{
    uint64_t before = 0;
    for (unsigned n = 0; n < 1000; n += 50) {
        const Mesh__UserChatPage *page = page_of(r, before);
        assert_int_equal(page->n_chats, 50);
        assert_true(page->has_more && page->incomplete);
        for (unsigned i = 0; i < 50; i++) {
            assert_int_equal(page->chats[i]->inbox_seq, head - n - i);
        }
        before = page->chats[49]->inbox_seq;
        fixture_clear_seen(r);
    }
}

TEST(app_user_has_no_chat_limit)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, UINT64_MAX), ATTACHED);
    assert_int_equal(r->core->fsm->level, STORE_GROUP_LEVEL);
    fill(r, MANY);
    /* The app user must not be marked as a placeholder (a user who has never attached a device), because loading a
     * placeholder user reads all its chats. */
    assert_false(app_of(r)->is_placeholder);
    ASSERT_FAULT(fixture_send(r, "app", fixture_direct(r, "app", "bob"), "bob", "m", "hi"), FAULT_TOO_MANY_CHATS);
    ASSERT_FAULT(fixture_send(r, "bob", fixture_direct(r, "app", "bob"), "app", "m", "hi"), FAULT_TOO_MANY_CHATS);
    ASSERT_KIND(send_with_app(r, "app", "bob"), SENT);
    ASSERT_KIND(send_with_app(r, "cat", "app"), SENT);
    assert_newest_first(r, MANY + 2);
    assert_in_range(rows_read(r), 1, MANY);

    /* The cached chat list is full and omits the chat c9999. A new message must put that chat at the top of the list
     * without reading more rows. */
    char *before = fixture_qualify(r, "c9999");
    uint64_t rows = rows_read(r);
    Mesh__Entry entry = fixture_entry(r, before, 2, "ann", "again");
    ASSERT_KIND(fixture_append(r, &entry, 1, "app"), APPENDED);
    assert_string_equal(page_of(r, 0)->chats[0]->chat, before);
    assert_newest_first(r, MANY + 3);
    assert_int_equal(rows_read(r), rows);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    ASSERT_KIND(send_with_app(r, "dan", "app"), SENT);
    assert_newest_first(r, MANY + 4);
    fixture_destroy(r);
}
