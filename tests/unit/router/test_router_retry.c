/* Tests request retries during leader failover: which store gets the request, how often, and which response counts. */
#include "router/inbox/confirm.h"
#include "tests/fixtures/router/retry.h"
#include "tests/fixtures/router/router.h"

#define TTL_MS 5000

/* Asserts that the request was retried with a new correlation ID, and returns that ID. */
static uint64_t expect_retry(fixture *f, mesh_peer store, uint64_t before)
{
    uint64_t corr = retry_fixture_expect_send(f, store);
    assert_int_not_equal(corr, before);
    return corr;
}

static void expect_fault(fixture *f, uint64_t corr, uint32_t code)
{
    const Mesh__Msg *msg = retry_fixture_lone(f, EDGE, MESH__MSG__BODY_FAULT);
    assert_int_equal(msg->corr, corr);
    assert_int_equal(msg->fault->code, code);
}

TEST_WITH(rejected_request_follows_the_leader_hint, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 3000, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1);
    assert_int_equal(retry_fixture_lone(f, S1, MESH__MSG__BODY_SEND)->ttl_ms, 3000);
    retry_fixture_refuse(f, S1, corr, "s3");
    assert_int_equal(f->n_sent, 0);
    retry_fixture_send_text(f, 43, 0, 10); /* the backoff also applies to new requests */
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    router_advance(f, FIRST_PAUSE - 1);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    router_advance(f, 1);
    assert_int_equal(count(f, MESH__MSG__BODY_SEND), 2);
    assert_int_equal(f->sent[0].to, S3);
    /* The requests are resent in order, each with a new correlation ID and its remaining TTL. */
    assert_int_not_equal(f->sent[0].msg->corr, corr);
    corr = f->sent[0].msg->corr;
    assert_int_equal(f->sent[0].msg->ttl_ms, 3000 - FIRST_PAUSE);
    assert_int_equal(f->sent[0].msg->send->body.len, 10);
    retry_fixture_sent(f, S3, corr, 7);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
    router_advance(f, 0);
    assert_true(retry_fixture_metric(f, "parley_router_resent_total{node=\"router1\"} 1\n"));
    assert_true(retry_fixture_metric(f, "parley_router_leader_changes_total{node=\"router1\"} 1\n"));
    assert_true(retry_fixture_metric(f, "parley_router_leader_known{node=\"router1\",shard=\"0\"} 1\n"));
    assert_true(retry_fixture_metric(f, "parley_router_leader_known{node=\"router1\",shard=\"7\"} 0\n"));
}

/* During an election, the router tries each store with increasing backoff until one announces that it is the leader. */
TEST_WITH(stores_are_tried_round_robin_without_a_hint, retry_fixture_setup, router_teardown)
{
    static const mesh_peer turns[] = { S1, S2, S3, S1 };
    fixture *f = *state;
    mesh_ms pause = ROUTER_BACKOFF_MIN_MS;
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = 0;
    for (size_t i = 0; i < sizeof turns / sizeof *turns; i++, pause *= 2) {
        corr = expect_retry(f, turns[i], corr);
        retry_fixture_refuse(f, turns[i], corr, "");
        retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
        if (i + 1 < sizeof turns / sizeof *turns) {
            router_advance(f, pause);
        }
    }
    router_advance(f, 1);
    assert_true(retry_fixture_metric(f, "parley_router_leader_known{node=\"router1\",shard=\"0\"} 0\n"));
    retry_fixture_announce_leader(f, S3, 0, 2);
    corr = expect_retry(f, S3, corr); /* without delay */
}

TEST_WITH(request_survives_a_leader_crash, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1);
    down(f, S1);
    retry_fixture_expect_none(f, MESH__MSG__BODY_FAULT);
    router_advance(f, FIRST_PAUSE);
    corr = expect_retry(f, S2, corr);
    down(f, S2);
    down(f, S3);
    router_advance(f, 1000); /* all stores are down, so the request waits */
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    retry_fixture_send_text(f, 43, 0, 10); /* a new request waits too */
    assert_int_equal(f->n_sent, 0);
    up(f, S3);
    assert_int_equal(count(f, MESH__MSG__BODY_SEND), 2);
    assert_int_equal(f->sent[0].to, S3);
    router_core_up(f->core, S3, 6, f->now, f->out); /* S3 restarted without a down event */
    router_advance(f, ROUTER_BACKOFF_MAX_MS);
    assert_int_equal(count(f, MESH__MSG__BODY_SEND), 2);
    size_t first = 0; /* skip the lease requests, which are sent first */
    while (f->sent[first].msg->body_case != MESH__MSG__BODY_SEND) {
        first++;
    }
    corr = f->sent[first].msg->corr;
    retry_fixture_sent(f, S3, corr, 7);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
}

TEST_WITH(request_moves_on_from_an_unresponsive_store, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1);
    router_advance(f, ROUTER_TRY_MS - 1);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    router_advance(f, 1);
    router_advance(f, FIRST_PAUSE);
    corr = expect_retry(f, S2, corr);
    retry_fixture_refuse(f, S2, corr, "s1"); /* S2 still considers S1 the leader */
    router_advance(f, 2 * FIRST_PAUSE);
    corr = expect_retry(f, S1, corr);
    /* When S3 announces that it is the leader, the router retries there at once, without waiting for the attempt at
     * S1. */
    retry_fixture_announce_leader(f, S3, 0, 2);
    corr = expect_retry(f, S3, corr);
    retry_fixture_refuse(f, S1, corr, "s3"); /* a late response to an earlier attempt */
    assert_int_equal(f->n_sent, 0);
    router_advance(f, 100);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    retry_fixture_sent(f, S3, corr, 7);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
}

/* A store that responds to other requests is slow, not down. A retry would only add load. */
TEST_WITH(request_to_a_slow_store_is_not_retried, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1);
    for (unsigned i = 0; i < 4; i++) {
        router_advance(f, ROUTER_TRY_MS / 2);
        retry_fixture_send_text(f, 50 + i, 0, 10);
        retry_fixture_sent(f, S1, retry_fixture_expect_send(f, S1), i + 1);
        retry_fixture_set_ring(f, S1, 1, 1); /* response to the lease */
        router_advance(f, ROUTER_TRY_MS / 2);
        retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    }
    retry_fixture_sent(f, S1, corr, 9);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
}

/* A later attempt may succeed where an earlier one was denied, so responses to earlier attempts are ignored. */
TEST_WITH(only_the_response_to_the_last_attempt_counts, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t first = retry_fixture_expect_send(f, S1);
    router_advance(f, ROUTER_TRY_MS);
    router_advance(f, FIRST_PAUSE);
    uint64_t last = expect_retry(f, S2, first);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_DENIED;
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = first;
    router_feed(f, S1, &msg);
    assert_int_equal(f->n_sent, 0);
    assert_true(retry_fixture_metric(f, "parley_router_late_total{node=\"router1\"} 1\n"));
    retry_fixture_sent(f, S2, last, 7);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
}

TEST_WITH(request_is_retried_if_the_store_is_not_ready, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_UNAVAILABLE;
    fault.after_ms = 250;
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = retry_fixture_expect_send(f, S1);
    uint64_t corr = msg.corr;
    router_feed(f, S1, &msg);
    assert_int_equal(f->n_sent, 0);
    retry_fixture_send_text(f, 43, 0, 10); /* other requests are not delayed */
    retry_fixture_sent(f, S1, retry_fixture_expect_send(f, S1), 1);
    router_advance(f, 249);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    router_advance(f, 1);
    corr = expect_retry(f, S1, corr);
}

TEST_WITH(retries_stop_at_the_deadline, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    mesh_ms end = f->now.mono + TTL_MS;
    while (f->now.mono < end - 1) {
        for (size_t i = 0; i < f->n_sent; i++) {
            const Mesh__Msg *msg = f->sent[i].msg;
            assert_false(msg->body_case == MESH__MSG__BODY_FAULT);
            if (msg->body_case == MESH__MSG__BODY_SEND) {
                assert_in_range(msg->ttl_ms, 1, end - f->now.mono);
                Mesh__Fault fault = MESH__FAULT__INIT;
                fault.code = FAULT_NOT_LEADER;
                MESH_MSG(answer, FAULT, fault, &fault);
                answer.corr = msg->corr;
                router_core_message(f->core, f->sent[i].to, &answer, (mesh_slice){ NULL, 0 }, f->now, f->out);
            }
        }
        router_advance(f, 1);
        mesh_arena_reset(f->arena);
        router_collect(f);
    }
    assert_int_equal(count(f, MESH__MSG__BODY_FAULT), 0);
    router_advance(f, 1);
    expect_fault(f, 42, FAULT_UNAVAILABLE);
    router_advance(f, 1000);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
}

TEST_WITH(requests_kept_for_retry_are_limited_in_bytes, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    const size_t size = 500 * 1024;
    /* The bytes available to one shard. Half of the limit is a common pool, and the other half is reserved in equal
     * parts for the 8 shards: 1/2 + 1/16 = 9/16. */
    const size_t max = ROUTER_HELD_BYTES_MAX / 16 * 9;
    uint64_t n = 0;
    uint64_t first = 0;
    for (;; n++) {
        mesh_arena_reset(f->arena);
        retry_fixture_send_text(f, n + 1, 0, size);
        if (count(f, MESH__MSG__BODY_FAULT) > 0) {
            break;
        }
        first = first ? first : retry_fixture_expect_send(f, S1);
        assert_true(n < max / size);
    }
    assert_int_equal(n, max / size);
    expect_fault(f, n + 1, FAULT_BUSY);
    retry_fixture_sent(f, S1, first, 1);
    retry_fixture_send_text(f, n + 2, 0, size); /* completing one request frees capacity for another */
    retry_fixture_expect_send(f, S1);
}

/* Rejects the last request to S1 and asserts that S2 receives it unchanged. Then makes S1 the leader again. Returns the
 * correlation ID of the new attempt at S1. */
static uint64_t expect_resend(fixture *f, Mesh__Msg__BodyCase kind, uint64_t term)
{
    mesh_buf first = { 0 };
    mesh_buf second = { 0 };
    Mesh__Msg *msg = retry_fixture_lone(f, S1, kind);
    uint64_t corr = msg->corr;
    assert_int_not_equal(corr, 0);
    msg->ttl_ms = 0;
    mesh_wire_pack(msg, &first);
    retry_fixture_refuse(f, S1, corr, "s2");
    router_advance(f, FIRST_PAUSE);
    msg = retry_fixture_lone(f, S2, kind);
    assert_in_range(msg->ttl_ms, 1, TTL_MS - FIRST_PAUSE);
    assert_int_not_equal(msg->corr, corr);
    msg->corr = corr;
    msg->ttl_ms = 0;
    mesh_wire_pack(msg, &second);
    assert_int_equal(first.size, second.size);
    assert_memory_equal(first.data, second.data, first.size);
    mesh_buf_fini(&first);
    mesh_buf_fini(&second);
    retry_fixture_announce_leader(f, S1, 0, term);
    return retry_fixture_lone(f, S1, kind)->corr; /* S2 has not answered yet */
}

static void respond_attached(fixture *f, mesh_peer from, uint64_t corr, uint64_t generation, bool resync)
{
    Mesh__Attached attached = MESH__ATTACHED__INIT;
    attached.session = 1;
    attached.generation = generation;
    attached.era = 1;
    attached.resync = resync;
    MESH_MSG(answer, ATTACHED, attached, &attached);
    answer.corr = corr;
    router_feed(f, from, &answer);
}

static void ask_attach(fixture *f)
{
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.user = "default/bob";
    body.device = "phone";
    body.session = 1;
    body.fresh = true;
    MESH_MSG(ask, ATTACH, attach, &body);
    ask.key = body.user;
    ask.corr = 8;
    router_feed(f, EDGE, &ask);
}

static void attach_and_resync(fixture *f)
{
    ask_attach(f);
    respond_attached(f, S2, expect_resend(f, MESH__MSG__BODY_ATTACH, 1), 1, true);
    Mesh__HeadAsk chat = MESH__HEAD_ASK__INIT;
    Mesh__HeadAsk *chats[] = { &chat };
    chat.chat = "default/g:x";
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    page.chats = chats;
    page.n_chats = 1;
    MESH_MSG(rows, USER_CHAT_PAGE, user_chat_page, &page);
    rows.corr = expect_resend(f, MESH__MSG__BODY_USER_CHATS, 2);
    router_feed(f, S1, &rows);
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    MESH_MSG(heads, CHAT_LIST, chat_list, &list);
    heads.corr = expect_resend(f, MESH__MSG__BODY_HEADS, 3);
    router_feed(f, S2, &heads);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_ATTACHED)->corr, 8);
}

static void append_pull_and_ack(fixture *f)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:x";
    entry.seq = 1;
    Mesh__Recipient recipient = MESH__RECIPIENT__INIT;
    Mesh__Recipient *users[] = { &recipient };
    recipient.user = "default/bob";
    Mesh__Deliver body = MESH__DELIVER__INIT;
    body.item = 900;
    body.entry = &entry;
    body.users = users;
    body.n_users = 1;
    MESH_MSG(deliver, DELIVER, deliver, &body);
    router_feed(f, S3, &deliver);
    Mesh__AppendResult result = MESH__APPEND_RESULT__INIT;
    Mesh__AppendResult *results[] = { &result };
    result.state = MESH__APPEND_STATE__APPEND_DUP; /* the first attempt had succeeded */
    result.inbox_seq = 1;
    Mesh__Appended appended = MESH__APPENDED__INIT;
    appended.results = results;
    appended.n_results = 1;
    appended.era = 1;
    MESH_MSG(done, APPENDED, appended, &appended);
    done.corr = expect_resend(f, MESH__MSG__BODY_APPEND, 4);
    router_feed(f, S1, &done);
    Mesh__InboxEntry row = MESH__INBOX_ENTRY__INIT;
    Mesh__InboxEntry *rows[] = { &row };
    row.inbox_seq = 1;
    row.entry = &entry;
    Mesh__InboxPage page = MESH__INBOX_PAGE__INIT;
    page.entries = rows;
    page.n_entries = page.head = page.era = 1;
    MESH_MSG(pulled, INBOX_PAGE, inbox_page, &page);
    pulled.corr = expect_resend(f, MESH__MSG__BODY_INBOX_READ, 5);
    router_feed(f, S1, &pulled);
    retry_fixture_lone(f, EDGE, MESH__MSG__BODY_LIVE);
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = "default/bob";
    ack.device = "phone";
    ack.session = ack.inbox_seq = 1;
    MESH_MSG(acked, INBOX_ACK, inbox_ack, &ack);
    acked.key = ack.user;
    router_feed(f, EDGE, &acked);
    expect_resend(f, MESH__MSG__BODY_INBOX_ACK, 6);
    router_feed(f, S3, &deliver);
    done.corr = expect_resend(f, MESH__MSG__BODY_APPEND, 7);
    router_feed(f, S1, &done);
    router_advance(f, ROUTER_CONFIRM_DELAY_MS);
    /* The confirmation (Delivered) goes to S3, which sent the delivery, and not to the current leader. */
    assert_int_equal(retry_fixture_lone(f, S3, MESH__MSG__BODY_DELIVERED)->delivered->item, 900);
}

TEST_WITH(every_request_type_is_retried, retry_fixture_setup, router_teardown)
{
    attach_and_resync(*state);
    append_pull_and_ack(*state);
}

/* The store gives each session of a device a number, the generation. Each time the router resends an attach, the store
 * may raise that number. Only the response to the last try is sure to have the current generation. */
TEST_WITH(attach_uses_the_response_to_its_last_attempt, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    ask_attach(f);
    uint64_t first = retry_fixture_lone(f, S1, MESH__MSG__BODY_ATTACH)->corr;
    down(f, S1);
    router_advance(f, FIRST_PAUSE);
    uint64_t last = retry_fixture_lone(f, S2, MESH__MSG__BODY_ATTACH)->corr;
    up(f, S1);
    respond_attached(f, S1, first, 1, false);
    assert_int_equal(f->n_sent, 0);
    respond_attached(f, S2, last, 2, false);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_ATTACHED)->attached->generation, 2);
}

/* A store that becomes leader again in a new term has dropped the requests of its earlier term, so the router retries
 * them. A repeated announcement of the same term causes no retry. */
TEST_WITH(request_is_retried_when_the_same_store_leads_a_new_term, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_announce_leader(f, S1, 0, 5);
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1);
    ask_attach(f);
    uint64_t first = retry_fixture_lone(f, S1, MESH__MSG__BODY_ATTACH)->corr;
    retry_fixture_announce_leader(f, S1, 0, 5);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
    retry_fixture_announce_leader(f, S1, 0, 6);
    corr = expect_retry(f, S1, corr);
    assert_int_not_equal(retry_fixture_lone(f, S1, MESH__MSG__BODY_ATTACH)->corr, first);
    retry_fixture_sent(f, S1, corr, 7);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
    retry_fixture_announce_leader(f, S1, 0, 7);
    retry_fixture_expect_none(f, MESH__MSG__BODY_SEND);
}

/* A leaving router keeps running while a request waits for a retry. */
TEST_WITH(shutdown_waits_for_pending_retries, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1);
    router_core_leave(f->core, f->now, f->out);
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = 2;
    MESH_MSG(msg, RING, ring, &ring);
    router_feed(f, S1, &msg);
    assert_true(retry_fixture_lone(f, S1, MESH__MSG__BODY_LEASE)->lease->leaving);
    down(f, S1);
    assert_false(router_core_is_drained(f->core, f->now));
    router_advance(f, FIRST_PAUSE);
    /* the lease request to the next store also says that the router is leaving */
    assert_true(retry_fixture_lone(f, S2, MESH__MSG__BODY_LEASE)->lease->leaving);
    corr = router_only(f, S2, MESH__MSG__BODY_SEND)->corr;
    retry_fixture_sent(f, S2, corr, 7);
    assert_true(router_core_is_drained(f->core, f->now));
}

TEST_WITH(pending_requests_follow_their_slot_to_the_new_shard, retry_fixture_setup, router_teardown)
{
    fixture *f = *state;
    up(f, LONE);
    retry_fixture_send_text(f, 42, 0, 10);
    uint64_t corr = retry_fixture_expect_send(f, S1); /* in flight */
    retry_fixture_send_text(f, 43, 0, 10);
    uint64_t second = retry_fixture_expect_send(f, S1);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_UNAVAILABLE;
    fault.after_ms = 50;
    MESH_MSG(no, FAULT, fault, &fault);
    no.corr = second;
    router_feed(f, S1, &no); /* this request is in backoff */
    retry_fixture_give_all_to_lone(f);
    assert_int_equal(count(f, MESH__MSG__BODY_SEND), 2);
    uint64_t anew[2] = { 0 };
    for (size_t i = 0, n = 0; i < f->n_sent; i++) {
        if (f->sent[i].msg->body_case == MESH__MSG__BODY_SEND) {
            assert_int_equal(f->sent[i].to, LONE);
            anew[n++] = f->sent[i].msg->corr;
        }
    }
    retry_fixture_sent(f, S1, corr, 7); /* the old shard's response is ignored; the new shard returns the same result */
    retry_fixture_expect_none(f, MESH__MSG__BODY_SENT);
    retry_fixture_sent(f, LONE, anew[0], 7);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 42);
    retry_fixture_sent(f, LONE, anew[1], 8);
    assert_int_equal(retry_fixture_lone(f, EDGE, MESH__MSG__BODY_SENT)->corr, 43);
}
