/* Tests how router sessions handle stale inbox pages and ring changes, and which nodes receive the ring. */
#include "router/state/state.h"
#include "tests/fixtures/router/router.h"

enum { EDGE1, ROUTER1, STORE1, STORE2 }; /* STORE1 is in shard 0 and STORE2 in shard 1 */
#define BOOT 77
#define SESSION 1
#define USER "default/bob"

static void set_ring(fixture *f, bool member)
{
    Mesh__RingNode node = MESH__RING_NODE__INIT;
    Mesh__RingNode *list[] = { &node };
    node.name = "router1";
    node.boot = BOOT;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = ++f->epoch;
    ring.routers = list;
    ring.n_routers = member ? 1 : 0;
    MESH_MSG(msg, RING, ring, &ring);
    router_feed(f, STORE1, &msg);
}

static int setup(void **state)
{
    mesh_conf *conf = mesh_conf_new();
    add_node(conf, "edge1", MESH_EDGE, 0);
    add_node(conf, "router1", MESH_ROUTER, 0);
    add_node(conf, "store1", MESH_STORE, 0);
    add_node(conf, "store2", MESH_STORE, 1);
    fixture *f = router_fixture_new(conf, ROUTER1, BOOT);
    up(f, EDGE1);
    up(f, STORE1);
    up(f, STORE2);
    set_ring(f, true);
    *state = f;
    return 0;
}

/* Attaches with the cursor at `after` and the inbox head at `head`. */
static void attach(fixture *f, uint64_t after, uint64_t head)
{
    Mesh__Attach ask = MESH__ATTACH__INIT;
    ask.user = USER;
    ask.device = "phone";
    ask.session = SESSION;
    ask.has_cursor = true;
    ask.after = after;
    MESH_MSG(msg, ATTACH, attach, &ask);
    msg.key = ask.user;
    msg.corr = 500;
    router_feed(f, EDGE1, &msg);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr;
    Mesh__Attached body = MESH__ATTACHED__INIT;
    body.session = SESSION;
    body.generation = 1;
    body.after = after;
    body.head = head;
    body.era = f->era;
    MESH_MSG(answer, ATTACHED, attached, &body);
    answer.corr = corr;
    router_feed(f, STORE1, &answer);
    router_only(f, EDGE1, MESH__MSG__BODY_ATTACHED);
}

static uint64_t reads_after(fixture *f, uint64_t after)
{
    Mesh__Msg *msg = router_only(f, STORE1, MESH__MSG__BODY_INBOX_READ);
    assert_int_equal(msg->inbox_read->after, after);
    return msg->corr;
}

static void page(fixture *f, uint64_t corr, uint64_t from, uint64_t to)
{
    Mesh__InboxEntry entries[8];
    Mesh__InboxEntry *list[8];
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:x";
    Mesh__InboxPage body = MESH__INBOX_PAGE__INIT;
    body.entries = list;
    body.head = to;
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

/* The router is reading a page of the inbox from the store. Meanwhile the edge, which missed some entries, attaches
 * again from an earlier position. */
TEST_WITH(page_of_an_earlier_attach_is_ignored, setup, router_teardown)
{
    fixture *f = *state;
    attach(f, 10, 12);
    uint64_t first = reads_after(f, 10);
    attach(f, 5, 12);
    uint64_t second = reads_after(f, 5);
    page(f, first, 11, 12);
    assert_int_equal(f->n_sent, 0); /* no gap is reported, and the second read stays in flight */
    page(f, second, 6, 12);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 7);
}

TEST_WITH(failed_page_of_an_earlier_attach_is_ignored, setup, router_teardown)
{
    fixture *f = *state;
    attach(f, 10, 12);
    uint64_t first = reads_after(f, 10);
    attach(f, 5, 12);
    uint64_t second = reads_after(f, 5);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_BUSY;
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = first;
    router_feed(f, STORE1, &msg);
    for (mesh_ms end = f->now.mono + ROUTER_HEADS_MS - 50; f->now.mono < end;) {
        router_advance(f, 50);
        assert_int_equal(count(f, MESH__MSG__BODY_INBOX_READ), 0); /* a read is already in flight */
    }
    page(f, second, 6, 12);
    assert_int_equal(count(f, MESH__MSG__BODY_LIVE), 7);
}

/* Runs one whole scan of the sessions. Returns the backlog age that the scan measured: the longest time that a session
 * has waited for stored inbox entries. */
static uint64_t backlog_age_after_scan(fixture *f)
{
    for (mesh_ms end = f->now.mono + ROUTER_HEADS_MS; f->now.mono < end;) {
        router_advance(f, 50);
    }
    return mesh_stats_get(router_core_stats(f->core), ROUTER_STAT_BACKLOG_AGE);
}

TEST_WITH(backlog_age_grows_until_the_session_catches_up, setup, router_teardown)
{
    fixture *f = *state;
    attach(f, 10, 12);
    (void)backlog_age_after_scan(f);
    assert_int_equal(backlog_age_after_scan(f), ROUTER_HEADS_MS);
    assert_int_equal(backlog_age_after_scan(f), 2 * ROUTER_HEADS_MS);
    attach(f, 10, 12);
    page(f, reads_after(f, 10), 11, 12);
    assert_int_equal(backlog_age_after_scan(f), 0);
}

TEST_WITH(moved_session_is_notified_after_the_new_ring, setup, router_teardown)
{
    fixture *f = *state;
    attach(f, 10, 10);
    set_ring(f, true);
    assert_int_equal(count(f, MESH__MSG__BODY_REPLACED), 0);
    set_ring(f, false);
    assert_int_equal(f->sent[0].msg->body_case, MESH__MSG__BODY_RING);
    Mesh__Replaced *told = router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced;
    assert_int_equal(told->session, SESSION);
    assert_int_equal(told->code, FAULT_NOT_OWNER);
    set_ring(f, true); /* the user's slot returns to this router, but the session stays closed */
    assert_int_equal(count(f, MESH__MSG__BODY_REPLACED), 0);
    router_advance(f, ROUTER_HEADS_MS);
    assert_int_equal(count(f, MESH__MSG__BODY_SESSION_HEADS), 0);
}

static size_t rings_sent_after_message(fixture *f, mesh_peer from, uint64_t epoch)
{
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(msg, DONE, done, &done);
    msg.corr = 12345; /* matches no request */
    msg.epoch = epoch;
    router_feed(f, from, &msg);
    for (size_t i = 0; i < f->n_sent; i++) {
        assert_true(f->sent[i].to == from && f->sent[i].msg->ring->epoch == f->epoch);
    }
    return f->n_sent;
}

/* A store misses the ring if it has no database when the ring arrives. The router resends the ring when the store
 * announces itself as leader, but that announcement can be lost. The router therefore also checks the ring version
 * (epoch) in the store's other messages. */
TEST_WITH(store_with_an_old_epoch_is_sent_the_ring, setup, router_teardown)
{
    fixture *f = *state;
    set_ring(f, true);
    assert_int_equal(count(f, MESH__MSG__BODY_RING), 2); /* sent to the edge and to the store of the other shard */
    assert_int_equal(rings_sent_after_message(f, STORE2, f->epoch), 0);
    assert_int_equal(rings_sent_after_message(f, STORE2, f->epoch + 1), 0);
    assert_int_equal(rings_sent_after_message(f, STORE2, f->epoch - 1), 1);
    f->now.mono += ROUTER_RING_RESEND_MS - 1;
    assert_int_equal(rings_sent_after_message(f, STORE2, f->epoch - 1),
                     0); /* not resent yet: the store may still be committing the ring */
    f->now.mono += 1;
    assert_int_equal(rings_sent_after_message(f, STORE2, 0), 1);
    /* never sent to shard 0, which creates the rings */
    assert_int_equal(rings_sent_after_message(f, STORE1, f->epoch - 1), 0);
}
