/* Tests that a pending attach is canceled with its session, so that the router does not resend it to a new leader. */
#include "tests/fixtures/router/router.h"

enum { EDGE1, EDGE2, ROUTER1, STORE1, STORE2, OPERATOR }; /* two stores of one shard */
#define BOOT 77
#define USER "default/bob"

static int setup(void **state)
{
    mesh_conf *conf = mesh_conf_new();
    add_node(conf, "edge1", MESH_EDGE, 0);
    add_node(conf, "edge2", MESH_EDGE, 0);
    add_node(conf, "router1", MESH_ROUTER, 0);
    add_node(conf, "store1", MESH_STORE, 0);
    add_node(conf, "store2", MESH_STORE, 0);
    assert_int_equal(mesh_conf_add_node(conf, &(mesh_node_conf){ .name = "operator", .role = MESH_OPERATOR }), MESH_OK);
    fixture *f = router_fixture_new(conf, ROUTER1, BOOT);
    up(f, EDGE1);
    up(f, EDGE2);
    up(f, STORE1);
    up(f, STORE2);
    Mesh__RingNode node = MESH__RING_NODE__INIT;
    Mesh__RingNode *list[] = { &node };
    node.name = "router1";
    node.boot = BOOT;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = 1;
    ring.routers = list;
    ring.n_routers = 1;
    MESH_MSG(msg, RING, ring, &ring);
    router_feed(f, STORE1, &msg);
    *state = f;
    return 0;
}

/* Sends an attach for bob's phone without an attempt number. age_ms is the age of its socket. */
static void ask(fixture *f, mesh_peer edge, uint64_t session, uint64_t age_ms)
{
    Mesh__Attach body = MESH__ATTACH__INIT;
    body.user = USER;
    body.device = "phone";
    body.session = session;
    body.fresh = true;
    body.age_ms = age_ms;
    MESH_MSG(msg, ATTACH, attach, &body);
    msg.key = body.user;
    msg.corr = 500 + session;
    router_feed(f, edge, &msg);
}

/* Sends an attach and asserts that it reaches the store, which does not respond. */
static void hello(fixture *f, mesh_peer edge, uint64_t session, uint64_t age_ms)
{
    ask(f, edge, session, age_ms);
    assert_int_equal(router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->attach->session, session);
}

/* Takes down the store that received the attaches, so that the pending ones are resent to the other store. */
static void change_store(fixture *f)
{
    down(f, STORE1);
    assert_int_equal(f->n_sent, 0);
    router_advance(f, ROUTER_BACKOFF_MIN_MS);
}

TEST_WITH(reconnected_edge_has_one_pending_attach, setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 0);
    down(f, EDGE1);
    up(f, EDGE1);
    hello(f, EDGE1, 1, 0);
    change_store(f);
    assert_int_equal(router_only(f, STORE2, MESH__MSG__BODY_ATTACH)->attach->session, 1);
}

TEST_WITH(detach_cancels_the_pending_attach, setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 0);
    Mesh__Detach detach = MESH__DETACH__INIT;
    detach.user = USER;
    detach.session = 1;
    MESH_MSG(msg, DETACH, detach, &detach);
    msg.key = detach.user;
    router_feed(f, EDGE1, &msg);
    change_store(f);
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACH), 0);
}

TEST_WITH(later_hello_cancels_an_earlier_attach, setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, ROUTER_AGE_ERROR_MS + 1);
    hello(f, EDGE2, 2, 0);
    const Mesh__Replaced *replaced = router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced;
    assert_int_equal(replaced->session, 1);
    /* The earlier session gets a retryable error so that it can attach again. It may yet be the device's only session,
     * because the store can still reject the later one for a revoked token. */
    assert_int_equal(replaced->code, FAULT_BUSY);
    change_store(f);
    assert_int_equal(router_only(f, STORE2, MESH__MSG__BODY_ATTACH)->attach->session, 2);
}

/* One device attaches over two sockets that were opened at about the same time. Each attach reports its socket's age,
 * but either may have been delayed in transit, so the router cannot tell which socket is newer. */
TEST_WITH(sockets_of_similar_age_must_attach_again, setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 0);
    ask(f, EDGE2, 2, 300);
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACH), 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_REPLACED)->replaced->code, FAULT_BUSY);
    assert_int_equal(router_only(f, EDGE2, MESH__MSG__BODY_FAULT)->fault->code, FAULT_BUSY);
    router_advance(f, 100);
    /* Socket 2 attaches again. It was 300 ms old 100 ms ago, so it now reports an age of 400 ms. */
    hello(f, EDGE2, 2, 400);
    Mesh__Attached accepted = MESH__ATTACHED__INIT;
    MESH_MSG(response, ATTACHED, attached, &accepted);
    response.corr = router_only(f, STORE1, MESH__MSG__BODY_ATTACH)->corr;
    router_feed(f, STORE1, &response);
    /* Socket 1 now reports an age about one second above that of socket 2, so it is clearly the older one. */
    ask(f, EDGE1, 1, 1500);
    assert_int_equal(count(f, MESH__MSG__BODY_ATTACH), 0);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_FAULT)->fault->code, FAULT_REPLACED);
}

static void revoke(fixture *f, const char *user)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = (char *)(uintptr_t)user;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.key = body.user;
    msg.corr = 900;
    router_feed(f, OPERATOR, &msg);
}

/* When a user's tokens are revoked, the router makes the edges attach the user's sessions again, so that the store
 * validates each session's token. */
TEST_WITH(all_sessions_attach_again_when_tokens_are_revoked, setup, router_teardown)
{
    fixture *f = *state;
    hello(f, EDGE1, 1, 0);
    revoke(f, USER);
    const Mesh__Msg *ask = router_only(f, STORE1, MESH__MSG__BODY_REVOKE);
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(msg, DONE, done, &done);
    msg.corr = ask->corr;
    router_feed(f, STORE1, &msg);
    assert_int_equal(f->n_sent, 2);
    for (size_t i = 0; i < f->n_sent; i++) {
        const Mesh__Msg *sent = f->sent[i].msg;
        if (f->sent[i].to == EDGE1) {
            assert_int_equal(sent->body_case, MESH__MSG__BODY_REPLACED);
            assert_int_equal(sent->replaced->code, FAULT_BUSY);
        } else {
            assert_int_equal(f->sent[i].to, OPERATOR);
            assert_int_equal(sent->body_case, MESH__MSG__BODY_DONE);
            assert_int_equal(sent->corr, 900);
        }
    }
}
