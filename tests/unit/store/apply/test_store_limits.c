/* Tests boundary cases: page sizes, the per-user chat limit, what former members see, and device cursors that belong to
 * a different history of the inbox (another era). */
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/recovery/salvage.h"
#include "tests/fixtures/store/edits.h"

static char *many(harness *r, const char *prefix, unsigned n)
{
    char *names = mesh_arena_alloc(r->arena, n * 16 + 1);
    char *to = names;
    for (unsigned i = 0; i < n; i++) {
        to += sprintf(to, "%s%04u ", prefix, i);
    }
    return names;
}

static Mesh__ChatList *heads(harness *r, const char *user, char **chats, size_t n)
{
    Mesh__Heads ask = MESH__HEADS__INIT;
    ask.user = fixture_qualify(r, user);
    ask.chats = mesh_arena_alloc(r->arena, n * sizeof *ask.chats);
    for (size_t i = 0; i < n; i++) {
        ask.chats[i] = mesh_arena_alloc(r->arena, sizeof *ask.chats[i]);
        mesh__head_ask__init(ask.chats[i]);
        ask.chats[i]->chat = chats[i];
    }
    ask.n_chats = n;
    MESH_MSG(msg, HEADS, heads, &ask);
    msg.key = chats[0];
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, CHAT_LIST);
    return answer->chat_list;
}

static Mesh__Summary *head(harness *r, const char *user, char *chat)
{
    return heads(r, user, &chat, 1)->chats[0];
}

static Mesh__History after(uint64_t seq)
{
    Mesh__History h = MESH__HISTORY__INIT;
    h.after = seq;
    h.limit = 200;
    h.from_start = seq == 0;
    return h;
}

/* ---- responses must stay within the decoding limits of mesh/wire/wire.h ---- */

/* Creates a group with 21 entries that list 900 users each. */
static void create_large_group(harness *r)
{
    char *names = many(r, "u", 900);
    ASSERT_KIND(fixture_create(r, "ann", "g1", "c", names, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    for (int i = 0; i < 10; i++) {
        ASSERT_KIND(fixture_edit(r, "ann", "g1", fixture_id(r), MESH__EDIT_OP__EDIT_REMOVE, names), SENT);
        ASSERT_KIND(fixture_edit(r, "ann", "g1", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, names), SENT);
    }
}

TEST(pages_are_limited_by_the_number_of_listed_users)
{
    harness *r = fixture_ready();
    fixture_connect(r, "ann");
    create_large_group(r);
    uint64_t at = 0;
    while (at < 21) {
        Mesh__Page *page = fixture_history(r, "ann", "g1", after(at))->page;
        assert_in_range(page->n_entries, 1, 4);
        assert_int_equal(page->has_more, at + page->n_entries < 21);
        for (size_t i = 0; i < page->n_entries; i++) {
            assert_int_equal(page->entries[i]->seq, ++at);
            assert_in_range(page->entries[i]->n_users, 900, 901);
            ASSERT_KIND(fixture_append(r, page->entries[i], at - 1, "ann"), APPENDED);
        }
    }
    Mesh__History last = MESH__HISTORY__INIT;
    last.limit = 200;
    assert_string_equal(fixture_seqs(r, fixture_history(r, "ann", "g1", last)->page), "18 19 20 21");
    for (at = 0; at < 21;) {
        Mesh__InboxPage *page = fixture_inbox(r, "ann", at, 200);
        assert_in_range(page->n_entries, 1, 4);
        for (size_t i = 0; i < page->n_entries; i++) {
            assert_int_equal(page->entries[i]->inbox_seq, ++at);
            assert_in_range(page->entries[i]->entry->n_users, 900, 901);
        }
    }
    fixture_destroy(r);
}

TEST(chat_list_omits_large_user_lists)
{
    harness *r = fixture_ready();
    char *names = many(r, "u", 999);
    char *chats[60];
    for (int i = 0; i < 60; i++) {
        char chat[16];
        snprintf(chat, sizeof chat, "g%d", i);
        chats[i] = fixture_qualify(r, chat);
        ASSERT_KIND(fixture_create(r, "ann", chat, chat, names, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        fixture_clear_seen(r);
    }
    Mesh__ChatList *list = heads(r, "ann", chats, 60);
    assert_int_equal(list->n_chats, 60);
    size_t users = 0;
    for (size_t i = 0; i < list->n_chats; i++) {
        users += list->chats[i]->last->n_users;
        assert_int_equal(list->chats[i]->member_count, 1000);
    }
    assert_in_range(users, 1000, STORE_PAGE_ELEMENTS);
    fixture_destroy(r);
}

/* The pins and mentions in this chat list add up to 10,000 repeated elements, which is more than a receiver decodes in
 * one message. */
TEST(list_with_many_pins_and_mentions_fits_into_a_message)
{
    enum { CHATS = 100 };
    harness *r = fixture_ready();
    char *names = many(r, "u", MESH_MENTIONS_MAX);
    char *chats[CHATS];
    for (int i = 0; i < CHATS; i++) {
        char chat[16];
        snprintf(chat, sizeof chat, "g%d", i);
        chats[i] = fixture_qualify(r, chat);
        ASSERT_KIND(fixture_create(r, "ann", chat, chat, names, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        for (int pin = 0; pin < STORE_PINNED_MAX; pin++) {
            uint64_t seq = fixture_post_text(r, "ann", chat, "text")->sent->seq;
            ASSERT_KIND(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_PIN, seq), SENT);
            fixture_clear_seen(r);
        }
        Mesh__Send send = fixture_send_body(r, "ann", chats[i], NULL, fixture_id(r), "last");
        send.mentions = fixture_list(r, names, &send.n_mentions);
        ASSERT_KIND(change_send_more(r, &send), SENT);
    }
    assert_int_equal(head(r, "u0000", chats[0])->last->n_mentions, MESH_MENTIONS_MAX);
    Mesh__ChatList *list = heads(r, "u0000", chats, CHATS);
    assert_int_equal(list->n_chats, CHATS);
    for (size_t i = 0; i < CHATS; i++) {
        assert_false(list->chats[i]->unavailable);
        assert_int_equal(list->chats[i]->n_pinned, STORE_PINNED_MAX);
        assert_string_equal(change_text(r, list->chats[i]->last), "last");
    }
    fixture_destroy(r);
}

TEST(positions_beyond_the_head_do_not_overflow)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    for (int i = 0; i < 5; i++) {
        fixture_send_direct(r, "ann", "bob", "text");
    }
    static const uint64_t far[] = { 6, UINT64_MAX - 1, UINT64_MAX };
    for (size_t i = 0; i < 3; i++) {
        Mesh__Page *page = fixture_history(r, "bob", chat, after(far[i]))->page;
        assert_string_equal(fixture_seqs(r, page), "");
        assert_false(page->has_more);
        Mesh__History h = MESH__HISTORY__INIT;
        h.limit = 2;
        h.before = far[i];
        page = fixture_history(r, "bob", chat, h)->page;
        assert_string_equal(fixture_seqs(r, page), "4 5");
        assert_true(page->has_more);
        h.before = 0;
        h.around = far[i];
        page = fixture_history(r, "bob", chat, h)->page;
        assert_string_equal(fixture_seqs(r, page), "5");
        assert_true(page->has_more);
        assert_false(page->has_more_after);
        h.limit = 1;
        assert_false(fixture_history(r, "bob", chat, h)->page->has_more_after);
        assert_int_equal(fixture_inbox(r, "bob", far[i], 5)->n_entries, 0);
    }
    fixture_destroy(r);
}

TEST(member_pagination_accepts_any_cursor)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "g1", "c", "bob cat dan eve", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_edit(r, "ann", "g1", "r", MESH__EDIT_OP__EDIT_REMOVE, "cat");
    static const struct {
        const char *after;
        const char *first;
        size_t n;
    } cases[] = { { "a", "default/ann", 4 },   { "bob", "default/dan", 2 }, { "bz", "default/dan", 2 },
                  { "cat", "default/dan", 2 }, { "eve", NULL, 0 },          { "zoe", NULL, 0 } };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        Mesh__Members ask = MESH__MEMBERS__INIT;
        ask.user = fixture_qualify(r, "ann");
        ask.chat = fixture_qualify(r, "g1");
        ask.after = fixture_qualify(r, cases[i].after);
        MESH_MSG(msg, MEMBERS, members, &ask);
        msg.key = ask.chat;
        Mesh__MemberList *list = fixture_call(r, &msg)->member_list;
        assert_int_equal(list->n_members, cases[i].n);
        assert_true(cases[i].n == 0 || strcmp(list->members[0]->user, cases[i].first) == 0);
    }
    fixture_destroy(r);
}

/* ---- visibility ---- */

TEST(former_member_sees_the_chat_as_it_was)
{
    harness *r = fixture_ready();
    char *chat = fixture_qualify(r, "g1");
    fixture_create(r, "ann", "g1", "c", "bob cat dan", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_edit(r, "ann", "g1", "r", MESH__EDIT_OP__EDIT_REMOVE, "cat");
    fixture_edit(r, "dan", "g1", "l", MESH__EDIT_OP__EDIT_LEAVE, "");
    fixture_edit(r, "ann", "g1", "n", MESH__EDIT_OP__EDIT_RENAME, "without cat");
    static const char *const gone[] = { "cat", "dan" };
    for (size_t i = 0; i < 2; i++) {
        Mesh__Summary *s = head(r, gone[i], chat);
        assert_string_equal(s->name, "the group");
        assert_int_equal(s->member_count, 0);
        assert_int_equal(s->role, MESH__ROLE__ROLE_NONE);
        assert_int_equal(s->last->seq, 2 + i);
    }
    assert_string_equal(head(r, "bob", chat)->name, "without cat");
    assert_int_equal(head(r, "bob", chat)->member_count, 2);
    fixture_destroy(r);
}

TEST(own_message_clears_the_unread_count)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_send_direct(r, "ann", "bob", "two");
    assert_int_equal(head(r, "bob", chat)->unread, 2);
    /* Sending a reply clears Bob's unread count immediately, before the outbox delivers anything to his inbox. */
    fixture_send_direct(r, "bob", "ann", "three");
    assert_int_equal(head(r, "bob", chat)->unread, 0);
    /* Ann's own messages count as unread here. Only her inbox records which messages are her own, and it is empty. */
    assert_int_equal(head(r, "ann", chat)->unread, 3);
    fixture_destroy(r);
}

/* ---- retries ---- */

TEST(direct_send_is_deduplicated_with_or_without_a_peer)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    assert_int_equal(fixture_send(r, "ann", chat, "bob", "a", "hi")->sent->seq, 1);
    Mesh__Msg *again = fixture_send(r, "ann", chat, NULL, "a", "hi");
    ASSERT_KIND(again, SENT);
    assert_true(again->sent->dup);
    assert_int_equal(again->sent->seq, 1);
    ASSERT_FAULT(fixture_send(r, "ann", chat, NULL, "a", "ho"), FAULT_CONFLICT);
    fixture_destroy(r);
}

TEST(retry_of_a_no_op_edit_has_no_effect)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    Mesh__Sent *first = fixture_edit(r, "ann", "g1", "a", MESH__EDIT_OP__EDIT_ADD, "bob")->sent;
    assert_true(first->dup);
    assert_int_equal(first->seq, 1);
    fixture_edit(r, "ann", "g1", "r", MESH__EDIT_OP__EDIT_REMOVE, "bob");
    Mesh__Msg *again = fixture_edit(r, "ann", "g1", "a", MESH__EDIT_OP__EDIT_ADD, "bob");
    ASSERT_KIND(again, SENT);
    assert_true(again->sent->dup);
    assert_int_equal(again->sent->seq, 1);
    assert_int_equal(again->sent->id, first->id);
    ASSERT_FAULT(fixture_post_text(r, "bob", "g1", "x"), FAULT_DENIED); /* still not a member */
    ASSERT_FAULT(fixture_edit(r, "ann", "g1", "a", MESH__EDIT_OP__EDIT_ADD, "cat"), FAULT_CONFLICT);
    fixture_destroy(r);
}

TEST(member_lists_must_be_sorted_and_unique)
{
    harness *r = fixture_ready();
    static const char *const wrong[] = { "cat bob", "bob bob", "bob dan cat" };
    for (size_t i = 0; i < 3; i++) {
        Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
        create.user = fixture_qualify(r, "ann");
        create.chat = fixture_qualify(r, "g1");
        create.client_msg_id = fixture_id(r);
        create.members = fixture_list(r, wrong[i], &create.n_members);
        MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
        msg.key = create.chat;
        ASSERT_FAULT(fixture_call(r, &msg), FAULT_MALFORMED);
        Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
        edit.user = create.user;
        edit.chat = create.chat;
        edit.client_msg_id = create.client_msg_id;
        edit.op = MESH__EDIT_OP__EDIT_ADD;
        edit.members = create.members;
        edit.n_members = create.n_members;
        MESH_MSG(second, CHAT_EDIT, chat_edit, &edit);
        second.key = edit.chat;
        ASSERT_FAULT(fixture_call(r, &second), FAULT_MALFORMED);
    }
    fixture_destroy(r);
}

/* ---- inboxes ---- */

static void append(harness *r, const char *chat, uint64_t seq, const char *user)
{
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, chat), seq, "zoe", "text");
    Mesh__Msg *answer = fixture_append(r, &entry, seq - 1, user);
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
    fixture_clear_seen(r);
}

TEST(old_inbox_entries_are_trimmed_without_acks)
{
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    uint64_t seq = 0;
    while (seq < 600) {
        append(r, "g1", ++seq, "bob");
    }
    assert_int_equal(fixture_rows(r, "i"), 600);
    r->now.wall += STORE_INBOX_KEEP_MS + 1000;
    while (seq < 600 + 3 * 128) {
        append(r, "g1", ++seq, "bob");
    }
    assert_in_range(fixture_rows(r, "i"), 3 * 128, 3 * 128 + 128); /* only the old entries were trimmed */
    assert_true(fixture_inbox(r, "bob", 599, 5)->trimmed);
    assert_false(fixture_inbox(r, "bob", 600, 5)->trimmed);
    assert_int_equal(fixture_inbox(r, "bob", 600, 5)->entries[0]->inbox_seq, 601);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_true(fixture_inbox(r, "bob", 599, 5)->trimmed);
    assert_int_equal(fixture_inbox(r, "bob", 600, 5)->head, seq);
    fixture_destroy(r);
}

/* Appends entries to bob's inbox until its latest entry is number `head`. His phone acks every 64th entry. */
static void receive_on_phone(harness *r, uint64_t head)
{
    for (uint64_t seq = fixture_inbox(r, "bob", 0, 1)->head + 1; seq <= head; seq++) {
        append(r, "g1", seq, "bob");
        if (seq % 64 == 0) {
            ASSERT_KIND(fixture_ack(r, "bob", "phone", seq), DONE);
        }
    }
}

/* Connects bob's phone, and a browser tab that never acks. */
static harness *with_closed_tab(uint64_t *era_p)
{
    harness *r = fixture_ready();
    *era_p = fixture_hello(r, "bob", "tab", 0, UINT64_MAX)->attached->era;
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    return r;
}

TEST(inbox_keeps_no_rows_for_an_absent_device)
{
    uint64_t era;
    harness *r = with_closed_tab(&era);
    r->now.wall += STORE_INBOX_ABSENT_MS + 1000;
    receive_on_phone(r, STORE_INBOX_ABSENT_ROWS);
    /* No row is deleted yet, because the tab is not more than STORE_INBOX_ABSENT_ROWS behind. */
    assert_int_equal(fixture_rows(r, "i"), STORE_INBOX_ABSENT_ROWS);
    receive_on_phone(r, 640);
    assert_int_equal(fixture_rows(r, "i"), 1);
    const Mesh__Attached *back = fixture_hello(r, "bob", "tab", era, 0)->attached;
    assert_true(back->resync);
    assert_int_equal(back->after, 640);
    /* The device "tab" has reconnected, so the inbox must keep the rows that this device has not acknowledged. */
    receive_on_phone(r, 1280);
    assert_false(fixture_hello(r, "bob", "tab", era, 640)->attached->resync);
    fixture_destroy(r);
}

TEST(inbox_keeps_rows_for_a_recent_device_and_below_level_8)
{
    uint64_t era;
    harness *r = with_closed_tab(&era);
    r->now.wall += STORE_INBOX_ABSENT_MS - 60000;
    receive_on_phone(r, 640);
    assert_int_equal(fixture_rows(r, "i"), 640);
    r->now.wall += 120000;
    fixture_at_level(STORE_GROUP_LEVEL_CHANNELS);
    r->core->fsm->level = STORE_GROUP_LEVEL_CHANNELS;
    receive_on_phone(r, 768);
    assert_false(fixture_hello(r, "bob", "tab", era, 0)->attached->resync);
    fixture_destroy(r);
}

TEST(unanswered_chats_count_toward_the_chat_limit_below_level_4)
{
    fixture_at_level(STORE_GROUP_LEVEL_SPARSE);
    harness *r = fixture_ready();
    fixture_create(r, "ann", "old", "c", "cat", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_create(r, "bob", "bobs", "c", "cat", MESH__HISTORY_RULE__HISTORY_ALL);
    /* Together with the chat "bobs" above, this loop leaves bob one chat below his limit. Creating g1 then reaches the
     * limit. */
    for (unsigned i = 0; i + 2 < STORE_USER_CHATS_MAX; i++) {
        char chat[16];
        snprintf(chat, sizeof chat, "x%u", i);
        append(r, chat, 1, "bob");
    }
    append(r, "x7", 2, "bob"); /* bob already has chat x7, so his chat count does not change */
    ASSERT_KIND(fixture_create(r, "bob", "g1", "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    ASSERT_FAULT(fixture_create(r, "bob", "g2", "d", "", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    ASSERT_FAULT(fixture_create(r, "ann", "g3", "d", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_CHATS);
    ASSERT_FAULT(fixture_edit(r, "ann", "old", "a", MESH__EDIT_OP__EDIT_ADD, "bob dan"), FAULT_TOO_MANY_CHATS);
    ASSERT_FAULT(fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "m", "hi"), FAULT_TOO_MANY_CHATS);
    ASSERT_FAULT(fixture_send(r, "bob", fixture_direct(r, "ann", "bob"), "ann", "m", "hi"), FAULT_TOO_MANY_CHATS);
    ASSERT_KIND(fixture_post_text(r, "bob", "bobs", "what is there goes on"), SENT);
    ASSERT_KIND(fixture_edit(r, "bob", "bobs", "e", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    ASSERT_KIND(fixture_edit(r, "ann", "old", "b", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    /* The chat limit restricts only requests. bob's inbox still accepts an entry from a new chat. */
    append(r, "late", 1, "bob");

    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = fixture_qualify(r, "bob");
    ask.limit = 3;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    Mesh__UserChatPage *page = fixture_call(r, &msg)->user_chat_page;
    assert_int_equal(page->n_chats, 3);
    assert_string_equal(page->chats[0]->chat, "default/late");
    assert_string_equal(page->chats[1]->chat, "default/bobs");
    assert_string_equal(page->chats[2]->chat, "default/g1");
    fixture_destroy(r);
}

TEST(new_era_invalidates_every_cursor)
{
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    for (uint64_t seq = 1; seq <= 5; seq++) {
        append(r, "g1", seq, "bob");
    }
    uint64_t era = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->era;
    assert_false(fixture_hello(r, "bob", "phone", era, 3)->attached->resync);
    store_core_destroy(&r->core);
    assert_int_equal(store_salvage_put_era(r->kv, 4711, ""), MESH_OK);
    store_kv_close(&r->kv);
    fixture_open(r);
    fixture_run(r);
    Mesh__Attached *attached = fixture_hello(r, "bob", "phone", era, 3)->attached;
    assert_true(attached->resync);
    assert_int_equal(attached->era, 4711);
    assert_int_equal(attached->head, 5);
    assert_false(fixture_hello(r, "bob", "phone", 4711, 3)->attached->resync);
    fixture_destroy(r);
}
