/* Unread mentions at a store core: what adds one, what ends it, and what a list of chats says of them. */
#include "store/apply/common/notice.h"
#include "tests/fixtures/store/state.h"

/* A message of ann in a group of another shard comes into bob's inbox. */
static void hear(rig *r, uint64_t seq, const char *mentioned, bool all)
{
    Mesh__Entry entry = rig_entry(r, rig_q(r, "room"), seq, "ann", "hello");
    entry.mentions = rig_list(r, mentioned, &entry.n_mentions);
    entry.mention_all = all;
    Mesh__Msg *answer = rig_append(r, &entry, seq - 1, "bob");
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
}

static uint32_t mentions(rig *r)
{
    return rig_chat_state(r, "bob", rig_q(r, "room"))->mentions;
}

/* What the list of chats asks the chat's store with. */
static uint32_t listed(rig *r)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = rig_q(r, "bob");
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    const Mesh__Msg *answer = rig_ask(r, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    assert_int_equal(answer->user_chat_page->n_chats, 1);
    return answer->user_chat_page->chats[0]->mentions;
}

/* The chat's store says that bob has read up to seq. */
static void read_up_to(rig *r, uint64_t seq)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__Marks *list[1] = { &marks };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    marks.to = rig_q(r, "bob");
    marks.chat = rig_q(r, "room");
    marks.read_seq = marks.read_count = seq;
    marks.read_ms = (uint64_t)r->now.wall;
    entry.chat = marks.to;
    entry.n_marks = 1;
    entry.marks = list;
    Mesh__Msg *answer = rig_append(r, &entry, 0, "bob");
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DUP);
}

static rig *bobs(void)
{
    rig *r = rig_ready();
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    return r;
}

static void mentions_are_counted_until_they_are_read(void **state)
{
    (void)state;
    rig *r = bobs();
    hear(r, 1, "", false);
    hear(r, 2, "cat", false);
    assert_int_equal(mentions(r), 0);
    hear(r, 3, "bob cat", false);
    hear(r, 4, "", true);
    hear(r, 5, "bob", false);
    assert_int_equal(mentions(r), 3);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    assert_int_equal(listed(r), 3);
    read_up_to(r, 4);
    assert_int_equal(mentions(r), 1);
    assert_int_equal(listed(r), 1);
    read_up_to(r, 3); /* late */
    assert_int_equal(mentions(r), 1);
    read_up_to(r, 5);
    assert_int_equal(mentions(r), 0);
    rig_destroy(r);
}

/* Ann edits or deletes a message; seq is that of the entry that says so. */
static void change(rig *r, uint64_t seq, Mesh__EntryKind kind, uint64_t of, const char *mentioned)
{
    Mesh__Entry entry = rig_entry(r, rig_q(r, "room"), seq, "ann", "hello");
    entry.kind = kind;
    entry.ref_seq = of;
    entry.mentions = rig_list(r, mentioned, &entry.n_mentions);
    ASSERT_KIND(rig_append(r, &entry, seq - 1, "bob"), APPENDED);
}

static void a_changed_message_mentions_whom_it_names_now(void **state)
{
    (void)state;
    const Mesh__EntryKind edited = MESH__ENTRY_KIND__ENTRY_EDITED, deleted = MESH__ENTRY_KIND__ENTRY_DELETED;
    rig *r = bobs();
    hear(r, 1, "bob", false);
    hear(r, 2, "", false);
    hear(r, 3, "bob", false);
    change(r, 4, edited, 1, "bob");
    change(r, 5, edited, 1, "bob");
    assert_int_equal(mentions(r), 2);
    change(r, 6, edited, 2, "bob");
    assert_int_equal(mentions(r), 3);
    change(r, 7, edited, 1, "cat");
    assert_int_equal(mentions(r), 2);
    change(r, 8, deleted, 3, "");
    assert_int_equal(mentions(r), 1);
    read_up_to(r, 2);
    assert_int_equal(mentions(r), 0);
    change(r, 9, edited, 2, "bob"); /* he has read that message */
    assert_int_equal(mentions(r), 0);
    assert_int_equal(listed(r), 0);
    rig_destroy(r);
}

static void what_is_read_before_it_arrives_is_no_mention(void **state)
{
    (void)state;
    rig *r = bobs();
    hear(r, 1, "", false);
    read_up_to(r, 3);
    hear(r, 2, "bob", false);
    hear(r, 3, "bob", false);
    assert_int_equal(mentions(r), 0);
    hear(r, 4, "bob", false);
    assert_int_equal(mentions(r), 1);
    rig_destroy(r);
}

static void whoever_answers_has_read(void **state)
{
    (void)state;
    rig *r = bobs();
    hear(r, 1, "bob", false);
    assert_int_equal(mentions(r), 1);
    Mesh__Entry entry = rig_entry(r, rig_q(r, "room"), 2, "bob", "yes?");
    entry.mentions = rig_list(r, "bob", &entry.n_mentions); /* of oneself */
    ASSERT_KIND(rig_append(r, &entry, 1, "bob"), APPENDED);
    assert_int_equal(mentions(r), 0);
    rig_destroy(r);
}

static void there_is_an_end_to_mentions(void **state)
{
    (void)state;
    rig *r = bobs();
    for (uint64_t seq = 1; seq <= STORE_MENTIONS_MAX + 5; seq++) {
        hear(r, seq, "bob", false);
    }
    assert_int_equal(mentions(r), STORE_MENTIONS_MAX);
    read_up_to(r, STORE_MENTIONS_MAX + 5);
    assert_int_equal(mentions(r), 0);
    rig_destroy(r);
}

static void who_never_came_finds_them_in_the_list(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_hello(r, "cat", "phone", 0, UINT64_MAX); /* the log says now what every voter knows */
    hear(r, 1, "bob", false);
    assert_int_equal(rig_rows(r, "k"), 0);
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    assert_int_equal(listed(r), 1);
    read_up_to(r, 1);
    assert_int_equal(listed(r), 0);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(mentions_are_counted_until_they_are_read),
        RIG_TEST(a_changed_message_mentions_whom_it_names_now),
        RIG_TEST(what_is_read_before_it_arrives_is_no_mention),
        RIG_TEST(whoever_answers_has_read),
        RIG_TEST(there_is_an_end_to_mentions),
        RIG_TEST(who_never_came_finds_them_in_the_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
