/* Tests how a router delivers inbox entries to sessions: in order, from memory or from the store, with credit-based
 * flow control. */
#include "tests/fixtures/router/router.h"
#include "tests/fixtures/router/router_steps.h"

static void ack(fixture *f, uint64_t session, uint64_t inbox_seq)
{
    Mesh__InboxAck body = MESH__INBOX_ACK__INIT;
    body.user = "default/bob";
    body.device = "phone";
    body.session = session;
    body.inbox_seq = inbox_seq;
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &body);
    msg.key = body.user;
    router_feed(f, EDGE1, &msg);
}

static void page(fixture *f, uint64_t corr, uint64_t from, uint64_t to, uint64_t head)
{
    Mesh__InboxEntry entries[ROUTER_PULL_ROWS];
    Mesh__InboxEntry *list[ROUTER_PULL_ROWS];
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:x";
    Mesh__InboxPage body = MESH__INBOX_PAGE__INIT;
    body.entries = list;
    body.head = head;
    body.era = f->era;
    for (uint64_t i = from; i <= to; i++) {
        mesh__inbox_entry__init(&entries[body.n_entries]);
        entries[body.n_entries].inbox_seq = i;
        entries[body.n_entries].entry = &entry;
        list[body.n_entries] = &entries[body.n_entries];
        body.n_entries++;
    }
    MESH_MSG(msg, INBOX_PAGE, inbox_page, &body);
    msg.corr = corr;
    router_feed(f, STORE1, &msg);
}

TEST_WITH(next_entry_is_delivered_live, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    steps_attach(f, EDGE2, 2, "laptop", 10);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_LIVE)->live->targets[0]->inbox_seq, 11);
    assert_int_equal(router_only(f, EDGE2, MESH__MSG__BODY_LIVE)->live->targets[0]->session, 2);
    Mesh__Delivered *done = steps_confirmed(f);
    assert_int_equal(done->item, 900);
    assert_int_equal(done->parcel, 3);
    assert_false(done->retry);
    assert_int_equal(done->n_gaps, 0);
}

/* Delivers an entry to bob and cid. The arguments are the entry's inbox_seq for each user, or 0 if the store has not
 * appended it to that user's inbox yet. */
static void deliver_to_two(fixture *f, uint64_t bob, uint64_t cid)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Recipient users[2] = { MESH__RECIPIENT__INIT, MESH__RECIPIENT__INIT };
    Mesh__Recipient *list[2] = { &users[0], &users[1] };
    Mesh__Deliver body = MESH__DELIVER__INIT;
    entry.chat = "default/g:x";
    entry.seq = 5;
    users[0].user = "default/bob";
    users[0].inbox_seq = bob;
    users[1].user = "default/cid";
    users[1].inbox_seq = cid;
    body.item = 900;
    body.entry = &entry;
    body.users = list;
    body.n_users = 2;
    body.era = f->era;
    MESH_MSG(msg, DELIVER, deliver, &body);
    router_feed(f, STORE1, &msg);
}

TEST_WITH(entry_appended_by_the_store_is_delivered_immediately, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    deliver_to_two(f, 11, 3);
    assert_int_equal(count(f, MESH__MSG__BODY_APPEND), 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_LIVE)->live->targets[0]->inbox_seq, 11);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_LIVE)->live->era, f->era);
    assert_false(steps_confirmed(f)->retry);
    deliver_to_two(f, 11, 3); /* a duplicate: bob's session has already received entry 11 */
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    assert_int_equal(steps_confirmed(f)->item, 900);
    deliver_to_two(f, 13, 4); /* a gap: the missing entries are read immediately */
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ)->inbox_read->after, 11);
}

TEST_WITH(append_skips_users_who_already_have_the_entry, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    deliver_to_two(f, 0, 3);
    Mesh__Msg *append = router_only(f, STORE1, MESH__MSG__BODY_APPEND);
    assert_int_equal(append->append->n_users, 1);
    assert_string_equal(append->append->users[0]->user, "default/bob");
    assert_string_equal(append->key, "default/bob");
    assert_int_equal(count(f, MESH__MSG__BODY_DELIVERED), 0);
    steps_appended(f, append->corr, MESH__APPEND_STATE__APPEND_DONE, 11, 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_LIVE)->live->targets[0]->inbox_seq, 11);
    assert_int_equal(steps_confirmed(f)->n_gaps, 0);

    f->era = 0; /* without an era (the ID of the inbox's history), the inbox_seq values are ignored */
    deliver_to_two(f, 12, 4);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_APPEND)->append->n_users, 2);
}

TEST_WITH(entry_beyond_next_is_pulled_in_order, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 13, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    Mesh__Msg *pull = router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ);
    assert_int_equal(pull->inbox_read->after, 10);
    page(f, pull->corr, 11, 13, 13);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 3);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(f->sent[i].msg->live->targets[0]->inbox_seq, 11 + i);
    }
    assert_int_equal(count(f, MESH__MSG__BODY_INBOX_READ), 0); /* no further read, because the inbox head was reached */
}

TEST_WITH(gap_and_rejection_are_reported_to_the_outbox, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_GAP, 0, 2);
    Mesh__Delivered *answer = router_only(f, STORE1, MESH__MSG__BODY_DELIVERED)->delivered;
    assert_int_equal(answer->n_gaps, 1);
    assert_string_equal(answer->gaps[0]->user, "default/bob");
    assert_int_equal(answer->gaps[0]->expected, 2);
    steps_appended(f, steps_deliver(f, 901, 6)->corr, MESH__APPEND_STATE__APPEND_REFUSED, 0, 0);
    assert_true(router_only(f, STORE1, MESH__MSG__BODY_DELIVERED)->delivered->retry);
}

TEST_WITH(duplicate_append_only_raises_the_head, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DUP, 10, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    assert_int_equal(count(f, MESH__MSG__BODY_INBOX_READ), 0);
    assert_false(steps_confirmed(f)->retry);
}

TEST_WITH(credit_pauses_a_session_that_does_not_ack, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 0);
    for (uint64_t i = 1; i <= ROUTER_CREDIT; i++) {
        steps_appended(f, steps_deliver(f, i, i)->corr, MESH__APPEND_STATE__APPEND_DONE, i, 0);
        assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 1);
    }
    steps_appended(f, steps_deliver(f, 999, 999)->corr, MESH__APPEND_STATE__APPEND_DONE, ROUTER_CREDIT + 1, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    assert_int_equal(count(f, MESH__MSG__BODY_INBOX_READ), 0);
    ack(f, 1, ROUTER_CREDIT + 5); /* an ack beyond the sent entries is ignored */
    assert_int_equal(f->n_sent, 0);
    ack(f, 1, 200);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 200);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ)->inbox_read->after, ROUTER_CREDIT);
}

TEST_WITH(acks_are_one_at_a_time_and_cumulative, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 0);
    for (uint64_t i = 1; i <= 9; i++) {
        steps_appended(f, steps_deliver(f, i, i)->corr, MESH__APPEND_STATE__APPEND_DONE, i, 0);
    }
    ack(f, 1, 3);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->corr;
    ack(f, 1, 5);
    ack(f, 1, 9);
    assert_int_equal(f->n_sent, 0);
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(answer, DONE, done, &done);
    answer.corr = corr;
    router_feed(f, STORE1, &answer);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->inbox_seq, 9);
}

TEST_WITH(failed_ack_is_retried, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 0);
    steps_appended(f, steps_deliver(f, 1, 1)->corr, MESH__APPEND_STATE__APPEND_DONE, 1, 0);
    ack(f, 1, 1);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_UNAVAILABLE;
    MESH_MSG(answer, FAULT, fault, &fault);
    answer.corr = router_only(f, STORE1, MESH__MSG__BODY_INBOX_ACK)->corr;
    router_feed(f, STORE1, &answer);
    assert_int_equal(count(f, MESH__MSG__BODY_INBOX_ACK), 0); /* the retry is not sent immediately */
    size_t again = 0;
    for (mesh_ms end = f->now.mono + ROUTER_HEADS_MS; f->now.mono <= end; f->now.mono += 50) {
        router_core_turn(f->core, f->now, f->out);
        router_collect(f);
        again += count(f, MESH__MSG__BODY_INBOX_ACK);
    }
    assert_int_equal(again, 1);
}

TEST_WITH(era_change_causes_a_resync, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    f->era = 2;
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 3, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 0);
    page(f, router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ)->corr, 1, 0, 3);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->code, FAULT_RESYNC);
}

TEST_WITH(gap_in_a_page_causes_a_resync, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    steps_appended(f, steps_deliver(f, 900, 5)->corr, MESH__APPEND_STATE__APPEND_DONE, 15, 0);
    page(f, router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ)->corr, 13, 15, 15);
    assert_int_equal(count(f, MESH__MSG__BODY_INBOX_READ), 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->code, FAULT_RESYNC);
}

/* A group's members have more sessions on one edge than one Live message can address. */
TEST_WITH(many_targets_are_split_across_messages, steps_setup, router_teardown)
{
    fixture *f = *state;
    enum { USERS = 1500 };
    static char names[USERS][24];
    static Mesh__Recipient recipients[USERS];
    static Mesh__Recipient *users[USERS];
    static Mesh__AppendResult results[USERS];
    static Mesh__AppendResult *list[USERS];
    for (int i = 0; i < USERS; i++) {
        snprintf(names[i], sizeof names[i], "default/u%d", i);
        Mesh__Attach body = MESH__ATTACH__INIT;
        body.user = names[i];
        body.device = "d";
        body.session = 1000 + (uint64_t)i;
        body.fresh = true;
        MESH_MSG(msg, ATTACH, attach, &body);
        msg.key = names[i];
        msg.corr = 1;
        router_feed(f, EDGE1, &msg);
        steps_attached(f, router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr, body.session, 1, 0, 0, false);
        mesh_arena_reset(f->arena);
        mesh__recipient__init(&recipients[i]);
        recipients[i].user = names[i];
        users[i] = &recipients[i];
        mesh__append_result__init(&results[i]);
        results[i].state = MESH__APPEND_STATE__APPEND_DONE;
        results[i].inbox_seq = 1;
        list[i] = &results[i];
    }
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:x";
    entry.seq = 1;
    Mesh__Deliver deliver_body = MESH__DELIVER__INIT;
    deliver_body.item = 1;
    deliver_body.entry = &entry;
    deliver_body.users = users;
    deliver_body.n_users = USERS;
    MESH_MSG(msg, DELIVER, deliver, &deliver_body);
    router_feed(f, STORE1, &msg);
    Mesh__Appended body = MESH__APPENDED__INIT;
    body.results = list;
    body.n_results = USERS;
    body.era = 1;
    MESH_MSG(answer, APPENDED, appended, &body);
    answer.corr = router_only(f, STORE1, MESH__MSG__BODY_APPEND)->corr;
    router_feed(f, STORE1, &answer);
    size_t targets = 0;
    for (size_t i = 0; i < f->n_sent; i++) {
        if (f->sent[i].msg->body_case == MESH__MSG__BODY_LIVE) {
            assert_true(f->sent[i].msg->live->n_targets <= ROUTER_LIVE_TARGETS);
            targets += f->sent[i].msg->live->n_targets;
        }
    }
    assert_int_equal(targets, USERS);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 2);
}

TEST_WITH(inbox_heads_are_sent_periodically, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 10);
    size_t seen = 0;
    for (mesh_ms end = f->now.mono + ROUTER_HEADS_MS; f->now.mono <= end; f->now.mono += 50) {
        router_core_turn(f->core, f->now, f->out);
        router_collect(f);
        for (size_t i = 0; i < f->n_sent; i++) {
            if (f->sent[i].msg->body_case == MESH__MSG__BODY_SESSION_HEADS) {
                assert_int_equal(f->sent[i].to, EDGE1);
                assert_int_equal(f->sent[i].msg->session_heads->heads[0]->inbox_seq, 10);
                seen++;
            }
        }
    }
    assert_true(seen >= 1);
}
