/* Tests unread mention counts: how they rise and fall, and how the chat list reports them. */
#include "store/apply/notice/notice.h"
#include "tests/fixtures/store/state.h"

/* Appends a message from ann, in a group on another shard, to bob's inbox. */
static void append_message(harness *r, uint64_t seq, const char *mentioned, bool all)
{
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "room"), seq, "ann", "hello");
    entry.mentions = fixture_list(r, mentioned, &entry.n_mentions);
    entry.mention_all = all;
    Mesh__Msg *answer = fixture_append(r, &entry, seq - 1, "bob");
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
}

static uint32_t mentions(harness *r)
{
    return fixture_chat_state(r, "bob", fixture_qualify(r, "room"))->mentions;
}

/* Returns the mention count in bob's chat list. */
static uint32_t listed(harness *r)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = fixture_qualify(r, "bob");
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    assert_int_equal(answer->user_chat_page->n_chats, 1);
    return answer->user_chat_page->chats[0]->mentions;
}

/* Delivers a notice (an update between shards) in which the chat's store reports that bob has read up to seq. */
static void read_up_to(harness *r, uint64_t seq)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__Marks *list[1] = { &marks };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    marks.to = fixture_qualify(r, "bob");
    marks.chat = fixture_qualify(r, "room");
    marks.read_seq = marks.read_count = seq;
    marks.read_ms = (uint64_t)r->now.wall;
    entry.chat = marks.to;
    entry.n_marks = 1;
    entry.marks = list;
    Mesh__Msg *answer = fixture_append(r, &entry, 0, "bob");
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DUP);
}

static harness *with_bob(void)
{
    harness *r = fixture_ready();
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    return r;
}

TEST(mentions_are_counted_until_they_are_read)
{
    harness *r = with_bob();
    append_message(r, 1, "", false);
    append_message(r, 2, "cat", false);
    assert_int_equal(mentions(r), 0);
    append_message(r, 3, "bob cat", false);
    append_message(r, 4, "", true);
    append_message(r, 5, "bob", false);
    assert_int_equal(mentions(r), 3);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(listed(r), 3);
    read_up_to(r, 4);
    assert_int_equal(mentions(r), 1);
    assert_int_equal(listed(r), 1);
    read_up_to(r, 3); /* arrives out of order */
    assert_int_equal(mentions(r), 1);
    read_up_to(r, 5);
    assert_int_equal(mentions(r), 0);
    fixture_destroy(r);
}

/* Appends ann's edit or deletion of an earlier message to bob's inbox. `seq` is the seq of the new entry, and `of` is
 * the seq of the earlier message. */
static void change(harness *r, uint64_t seq, Mesh__EntryKind kind, uint64_t of, const char *mentioned)
{
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "room"), seq, "ann", "hello");
    entry.kind = kind;
    entry.ref_seq = of;
    entry.mentions = fixture_list(r, mentioned, &entry.n_mentions);
    ASSERT_KIND(fixture_append(r, &entry, seq - 1, "bob"), APPENDED);
}

TEST(edits_and_deletions_update_the_mention_count)
{
    const Mesh__EntryKind edited = MESH__ENTRY_KIND__ENTRY_EDITED, deleted = MESH__ENTRY_KIND__ENTRY_DELETED;
    harness *r = with_bob();
    append_message(r, 1, "bob", false);
    append_message(r, 2, "", false);
    append_message(r, 3, "bob", false);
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
    change(r, 9, edited, 2, "bob"); /* bob has already read message 2, so the mention does not count */
    assert_int_equal(mentions(r), 0);
    assert_int_equal(listed(r), 0);
    fixture_destroy(r);
}

TEST(mention_read_before_it_arrives_is_not_counted)
{
    harness *r = with_bob();
    append_message(r, 1, "", false);
    read_up_to(r, 3);
    append_message(r, 2, "bob", false);
    append_message(r, 3, "bob", false);
    assert_int_equal(mentions(r), 0);
    append_message(r, 4, "bob", false);
    assert_int_equal(mentions(r), 1);
    fixture_destroy(r);
}

TEST(own_message_clears_mentions)
{
    harness *r = with_bob();
    append_message(r, 1, "bob", false);
    assert_int_equal(mentions(r), 1);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "room"), 2, "bob", "yes?");
    entry.mentions = fixture_list(r, "bob", &entry.n_mentions); /* mentions himself */
    ASSERT_KIND(fixture_append(r, &entry, 1, "bob"), APPENDED);
    assert_int_equal(mentions(r), 0);
    fixture_destroy(r);
}

TEST(mention_count_is_capped)
{
    harness *r = with_bob();
    for (uint64_t seq = 1; seq <= STORE_MENTIONS_MAX + 5; seq++) {
        append_message(r, seq, "bob", false);
    }
    assert_int_equal(mentions(r), STORE_MENTIONS_MAX);
    read_up_to(r, STORE_MENTIONS_MAX + 5);
    assert_int_equal(mentions(r), 0);
    fixture_destroy(r);
}

TEST(mentions_before_registration_appear_in_the_chat_list)
{
    harness *r = fixture_ready();
    /* The first attach upgrades the shard to a format that stores no inbox rows for users who have never connected. */
    fixture_hello(r, "cat", "phone", 0, UINT64_MAX);
    append_message(r, 1, "bob", false);
    assert_int_equal(fixture_rows(r, "k"), 0);
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    assert_int_equal(listed(r), 1);
    read_up_to(r, 1);
    assert_int_equal(listed(r), 0);
    fixture_destroy(r);
}
