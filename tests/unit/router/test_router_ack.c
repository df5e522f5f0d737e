/* Tests which inbox acks a router forwards at once. Receipts and push notifications must never wait. */
#include "router/inbox/ack.h"
#include "tests/fixtures/router/router_steps.h"

#define ACK_TEST(name) TEST_WITH(name, setup, router_teardown)
#define BOB "default/bob"
#define ANN "default/ann"
#define CHAT "default/g:x"
#define OTHER_CHAT "default/g:y"

enum { PHONE = 1, LAPTOP };

static int setup(void **state)
{
    steps_setup(state);
    steps_attach(*state, EDGE1, PHONE, "phone", 0);
    steps_attach(*state, EDGE1, LAPTOP, "laptop", 0);
    return 0;
}

/* Delivers an entry to bob. Its seq is also its inbox_seq. */
static void deliver_entry(fixture *f, Mesh__Entry *entry)
{
    Mesh__Recipient recipient = MESH__RECIPIENT__INIT, *users = &recipient;
    recipient.user = BOB;
    recipient.inbox_seq = entry->seq;
    Mesh__Deliver body = MESH__DELIVER__INIT;
    body.era = 1;
    body.entry = entry;
    body.users = &users;
    body.n_users = 1;
    MESH_MSG(msg, DELIVER, deliver, &body);
    router_feed(f, STORE1, &msg);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 1);
}

static Mesh__Entry entry_of(Mesh__EntryKind kind, char *sender, char *chat, uint64_t seq)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.kind = kind;
    entry.sender = sender;
    entry.chat = chat;
    entry.seq = seq;
    return entry;
}

static void deliver(fixture *f, char *sender, char *chat, uint64_t seq)
{
    Mesh__Entry entry = entry_of(MESH__ENTRY_KIND__ENTRY_TEXT, sender, chat, seq);
    deliver_entry(f, &entry);
}

static void report_read(fixture *f, char *chat, uint64_t seq)
{
    Mesh__ChatState chat_state = MESH__CHAT_STATE__INIT;
    chat_state.chat = chat;
    chat_state.read_seq = seq;
    Mesh__StateItem item = MESH__STATE_ITEM__INIT, *items = &item;
    item.chat = &chat_state;
    Mesh__StateNews news = MESH__STATE_NEWS__INIT;
    news.user = BOB;
    news.era = 1;
    news.items = &items;
    news.n_items = 1;
    MESH_MSG(msg, STATE_NEWS, state_news, &news);
    router_feed(f, STORE1, &msg);
}

/* Returns true if the router forwards the ack at once. The store then confirms it. */
static bool forwards(fixture *f, uint64_t session, uint64_t inbox_seq, bool active)
{
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.session = session;
    ack.inbox_seq = inbox_seq;
    ack.active = active;
    ack.receipts = true;
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    msg.key = BOB;
    router_feed(f, EDGE1, &msg);
    if (count(f, MESH__MSG__BODY_INBOX_ACK) == 0) {
        return false;
    }
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(response, DONE, done, &done);
    response.corr = router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->corr;
    router_feed(f, STORE1, &response);
    return true;
}

ACK_TEST(ack_of_an_own_message_waits_for_the_periodic_scan)
{
    fixture *f = *state;
    deliver(f, BOB, CHAT, 1);
    assert_false(forwards(f, PHONE, 1, false));
    for (mesh_ms waited = 0; waited <= ROUTER_HEADS_MS && count(f, MESH__MSG__BODY_INBOX_ACK) == 0; waited += 100) {
        router_advance(f, 100);
    }
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 1);
    assert_false(router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->receipts);
}

ACK_TEST(waiting_ack_is_sent_when_the_session_detaches)
{
    fixture *f = *state;
    deliver(f, BOB, CHAT, 1);
    assert_false(forwards(f, PHONE, 1, false));
    Mesh__Detach detach = MESH__DETACH__INIT;
    detach.user = BOB;
    detach.session = PHONE;
    MESH_MSG(msg, DETACH, detach, &detach);
    msg.key = BOB;
    router_feed(f, EDGE1, &msg);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 1);
}

ACK_TEST(ack_of_many_entries_does_not_wait)
{
    for (uint64_t seq = 1; seq <= ROUTER_ACK_WAIT_ENTRIES; seq++) {
        deliver(*state, BOB, CHAT, seq);
        assert_int_equal(forwards(*state, PHONE, seq, false), seq == ROUTER_ACK_WAIT_ENTRIES);
    }
}

ACK_TEST(ack_of_a_change_waits_unless_it_ends_a_stream)
{
    const Mesh__EntryKind kinds[] = { MESH__ENTRY_KIND__ENTRY_REACTED, MESH__ENTRY_KIND__ENTRY_PINNED,
                                      MESH__ENTRY_KIND__ENTRY_DELETED, MESH__ENTRY_KIND__ENTRY_EDITED };
    uint64_t seq = 1;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++, seq++) {
        Mesh__Entry change = entry_of(kinds[i], ANN, CHAT, seq);
        deliver_entry(*state, &change);
        assert_false(forwards(*state, PHONE, seq, false));
    }
    Mesh__Entry end = entry_of(MESH__ENTRY_KIND__ENTRY_EDITED, ANN, CHAT, seq);
    end.ends_stream = true;
    deliver_entry(*state, &end);
    assert_true(forwards(*state, PHONE, seq, false));
}

ACK_TEST(change_does_not_delay_the_ack_of_an_earlier_message)
{
    deliver(*state, ANN, CHAT, 1);
    Mesh__Entry reaction = entry_of(MESH__ENTRY_KIND__ENTRY_REACTED, ANN, CHAT, 2);
    deliver_entry(*state, &reaction);
    assert_true(forwards(*state, PHONE, 2, false));
}

ACK_TEST(ack_waits_only_if_every_message_is_read)
{
    fixture *f = *state;
    deliver(f, ANN, CHAT, 1);
    report_read(f, CHAT, 1);
    assert_false(forwards(f, PHONE, 1, false));
    deliver(f, ANN, CHAT, 2);
    report_read(f, CHAT, 1);
    report_read(f, OTHER_CHAT, 2);
    assert_true(forwards(f, PHONE, 2, false));
    deliver(f, ANN, OTHER_CHAT, 3);
    deliver(f, ANN, CHAT, 4);
    deliver(f, ANN, CHAT, 5);
    deliver(f, BOB, CHAT, 6);
    report_read(f, CHAT, 6);
    assert_true(forwards(f, PHONE, 6, false));
}

ACK_TEST(second_device_waits_unless_it_is_the_first_active_one)
{
    fixture *f = *state;
    assert_false(forwards(f, LAPTOP, 0, true));
    deliver(f, ANN, CHAT, 1);
    assert_true(forwards(f, LAPTOP, 1, true));
    assert_false(forwards(f, PHONE, 1, false));
    deliver(f, ANN, CHAT, 2);
    assert_true(forwards(f, PHONE, 2, false));
    assert_true(forwards(f, LAPTOP, 2, true));
}
