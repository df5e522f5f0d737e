/* Tests how updates of per-user state reach the edges, and how the router recovers when it may have missed some. */
#include "router/inbox/state_feed.h"
#include "tests/fixtures/router/router.h"
#include "tests/fixtures/router/router_steps.h"

#define USER "default/bob"

static void attach(fixture *f, mesh_peer edge, uint64_t session, const char *device, bool state)
{
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.user = USER;
    body.device = (char *)(uintptr_t)device;
    body.session = session;
    body.has_cursor = body.fresh = true;
    body.after = 10;
    body.state = state;
    body.receipts = true;
    MESH_MSG(msg, ATTACH, attach, &body);
    msg.key = body.user;
    msg.corr = 500 + session;
    router_feed(f, edge, &msg);
    Mesh__Attached answer = MESH__ATTACHED__INIT;
    answer.session = session;
    answer.generation = session;
    answer.after = answer.head = 10;
    answer.era = 1;
    answer.state_head = 4;
    MESH_MSG(reply, ATTACHED, attached, &answer);
    reply.corr = router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr;
    router_feed(f, STORE1, &reply);
    assert_int_equal(router_only(f, edge, MESH__MSG__BODY_ATTACHED)->attached->state_head, 4);
}

static void send_update(fixture *f, const char *user, uint64_t before, uint64_t head)
{
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    Mesh__StateItem item = MESH__STATE_ITEM__INIT;
    Mesh__StateItem *list[] = { &item };
    item.state_seq = head;
    item.settings = &settings;
    Mesh__StateNews body = MESH__STATE_NEWS__INIT;
    body.user = (char *)(uintptr_t)user;
    body.era = 1;
    body.before = before;
    body.head = head;
    body.items = list;
    body.n_items = 1;
    MESH_MSG(msg, STATE_NEWS, state_news, &body);
    msg.key = body.user;
    msg.epoch = f->epoch;
    router_feed(f, STORE1, &msg);
}

TEST_WITH(state_update_is_sent_once_per_edge, steps_setup, router_teardown)
{
    fixture *f = *state;
    attach(f, EDGE1, 1, "phone", true);
    attach(f, EDGE1, 2, "laptop", true);
    attach(f, EDGE1, 3, "old", false);
    attach(f, EDGE2, 4, "tablet", true);
    send_update(f, USER, 4, 5);
    assert_int_equal(count(f, MESH__MSG__BODY_STATE_NEWS), 2);
    const Mesh__StateNews *one = router_only(f, EDGE1, MESH__MSG__BODY_STATE_NEWS)->state_news;
    assert_int_equal(one->n_sessions, 2);
    assert_int_equal(one->sessions[0] + one->sessions[1], 1 + 2);
    assert_true(one->before == 4 && one->head == 5 && one->n_items == 1);
    const Mesh__StateNews *two = router_only(f, EDGE2, MESH__MSG__BODY_STATE_NEWS)->state_news;
    assert_true(two->n_sessions == 1 && two->sessions[0] == 4);
    send_update(f, "default/cid", 4, 5);
    assert_int_equal(count(f, MESH__MSG__BODY_STATE_NEWS), 0); /* the user has no sessions */
}

/* Advances the clock by one interval of the router's periodic session reports. Returns the latest state feed position
 * reported for `session`. *unsure counts the reports that tell the edge to read the state feed because an update may
 * have been lost. */
static uint64_t round_of_heads(fixture *f, uint64_t session, unsigned *unsure)
{
    uint64_t head = 0;
    *unsure = 0;
    for (mesh_ms ms = 0; ms < ROUTER_HEADS_MS; ms += 100) {
        router_advance(f, 100);
        for (size_t i = 0; i < f->n_sent; i++) {
            const Mesh__Msg *msg = f->sent[i].msg;
            for (size_t j = 0; msg->body_case == MESH__MSG__BODY_SESSION_HEADS && j < msg->session_heads->n_heads;
                 j++) {
                const Mesh__Target *target = msg->session_heads->heads[j];
                head = target->session == session ? target->state_head : head;
                *unsure += target->session == session && target->state_unsure ? 1 : 0;
            }
        }
    }
    return head;
}

static void leading(fixture *f, uint64_t term)
{
    Mesh__Leading body = MESH__LEADING__INIT;
    body.term = term;
    MESH_MSG(msg, LEADING, leading, &body);
    msg.epoch = f->epoch;
    router_feed(f, STORE1, &msg);
}

TEST_WITH(session_heads_include_the_state_head, steps_setup, router_teardown)
{
    fixture *f = *state;
    unsigned unsure;
    attach(f, EDGE1, 1, "phone", true);
    attach(f, EDGE1, 2, "old", false);
    send_update(f, USER, 4, 9);
    assert_int_equal(round_of_heads(f, 1, &unsure), 9);
    assert_int_equal(round_of_heads(f, 2, &unsure), 0);
    assert_int_equal(unsure, 0);
}

/* Counts how often the router asks the edge to read the state feed of session 1. Covers two report intervals, because
 * the router waits ROUTER_STATE_SETTLE_MS before it asks after a change of ring or of leader. */
static unsigned two_rounds(fixture *f)
{
    unsigned one, two;
    round_of_heads(f, 1, &one);
    round_of_heads(f, 1, &two);
    return one + two;
}

TEST_WITH(edges_read_the_state_when_updates_may_be_lost, steps_setup, router_teardown)
{
    fixture *f = *state;
    attach(f, EDGE1, 1, "phone", true);
    /* The setup installed a ring, which makes the router ask for a state feed read. Skip that request. */
    two_rounds(f);
    assert_int_equal(two_rounds(f), 0);
    leading(f, 7);
    assert_int_equal(two_rounds(f), 1);
    leading(f, 7); /* the same term again */
    assert_int_equal(two_rounds(f), 0);
    leading(f, 8);
    assert_int_equal(two_rounds(f), 1);
    down(f, STORE1);
    up(f, STORE1);
    assert_int_equal(two_rounds(f), 1);
    steps_set_ring(f, false);
    assert_int_equal(two_rounds(f), 1);
}

TEST_WITH(state_requests_are_forwarded_to_the_store, steps_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__StateRead read = MESH__STATE_READ__INIT;
    read.user = USER;
    read.after = 3;
    MESH_MSG(msg, STATE_READ, state_read, &read);
    msg.key = read.user;
    msg.corr = 9;
    router_feed(f, EDGE1, &msg);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_STATE_READ)->corr;
    Mesh__StatePage page = MESH__STATE_PAGE__INIT;
    page.head = 5;
    MESH_MSG(answer, STATE_PAGE, state_page, &page);
    answer.corr = corr;
    router_feed(f, STORE1, &answer);
    const Mesh__Msg *back = router_only(f, EDGE1, MESH__MSG__BODY_STATE_PAGE);
    assert_true(back->corr == 9 && back->state_page->head == 5);
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    set.user = USER;
    MESH_MSG(change, STATE_SET, state_set, &set);
    change.key = set.user;
    router_feed(f, EDGE1, &change);
    router_only(f, STORE1, MESH__MSG__BODY_STATE_SET);
    Mesh__Who who = MESH__WHO__INIT;
    who.chat = "default/g:x";
    MESH_MSG(question, WHO, who, &who);
    question.key = who.chat;
    router_feed(f, EDGE1, &question);
    router_only(f, STORE1, MESH__MSG__BODY_WHO);
}

/* An ack that the router sends to the store keeps the receipts flag of the device's last ack. */
TEST_WITH(acks_keep_the_receipts_flag, steps_setup, router_teardown)
{
    fixture *f = *state;
    attach(f, EDGE1, 1, "phone", false);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = USER;
    ack.device = "phone";
    ack.session = 1;
    ack.inbox_seq = 11;
    ack.receipts = true;
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    msg.key = ack.user;
    router_feed(f, EDGE1, &msg);
    assert_true(router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->receipts);
}
