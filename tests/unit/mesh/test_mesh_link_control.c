/* Tests that control messages have priority at the sender, in the send queue and at a busy receiver. */
#include "tests/fixtures/mesh/link.h"

static void put_lease(mesh_out *out, mesh_peer to)
{
    Mesh__Lease lease = MESH__LEASE__INIT;
    MESH_MSG(msg, LEASE, lease, &lease);
    msg.epoch = 7; /* set header fields, which are encoded before the body */
    msg.key = (char *)"default/ann";
    mesh_out_put(out, to, &msg);
}

static bool frame_of(const char *kinds) /* in `kinds`, l is a lease and d is a delivery */
{
    Mesh__Lease lease = MESH__LEASE__INIT;
    Mesh__Deliver deliver = MESH__DELIVER__INIT;
    MESH_MSG(control, LEASE, lease, &lease);
    MESH_MSG(other, DELIVER, deliver, &deliver);
    mesh_buf frame = { 0 };
    for (const char *at = kinds; *at != '\0'; at++) {
        mesh_frame_put(&frame, *at == 'l' ? &control : &other);
    }
    bool found = mesh_control_frame(mesh_buf_slice(&frame));
    mesh_buf_fini(&frame);
    return found;
}

TEST(frames_are_classified_by_their_control_messages)
{
    assert_true(frame_of("l"));
    assert_true(frame_of("lll"));
    assert_false(frame_of("d"));
    assert_false(frame_of("ddd"));
    assert_false(frame_of(""));
    assert_false(mesh_control_frame((mesh_slice){ (const uint8_t *)"\x01\x09\0\0\0x", 6 }));
    mesh_buf later = { 0 }; /* the same lease in a frame of an unknown version */
    Mesh__Lease lease = MESH__LEASE__INIT;
    MESH_MSG(msg, LEASE, lease, &lease);
    mesh_frame_put(&later, &msg);
    later.data[0]++;
    assert_false(mesh_control_frame(mesh_buf_slice(&later)));
    mesh_buf_fini(&later);
}

TEST(control_messages_are_sent_first_in_their_own_frame)
{
    mesh_out *out = mesh_out_new(2);
    mesh_peer to;
    mesh_buf frame;
    put_deliver(out, 0, 0);
    put_deliver(out, 1, 0);
    put_lease(out, 1);
    put_deliver(out, 1, 1);
    put_lease(out, 1);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(mesh_out_take(out, &to, &frame));
        assert_int_equal(to, i == 1 ? 0 : 1);
        assert_int_equal(mesh_control_frame(mesh_buf_slice(&frame)), i == 0);
        mesh_buf_fini(&frame);
    }
    assert_false(mesh_out_take(out, &to, &frame));
    assert_int_equal(mesh_out_bytes(out), 0);
    mesh_out_destroy(&out);
}

/* A lease, which is a control message, must overtake 250 queued frames. The receiver is slowed so that it cannot handle
 * them all within the test's timeout, WAIT_MS. However late the lease arrives, there are still frames to overtake. */
TEST(busy_receiver_handles_control_messages_first)
{
    static node edge, router;
    pair(&edge, &router);
    router.spend_ms = LINK_TURN_MS + 1;
    for (uint64_t i = 0; i < 250; i++) {
        put_deliver(edge.out, ROUTER1, i);
        mesh_link_send(edge.link, edge.out, now_of(&edge));
    }
    TURN_UNTIL(&edge, &router, stat_of(router.link, "parley_link_backlog_bytes{") > 0);
    put_lease(edge.out, ROUTER1);
    TURN_UNTIL(&edge, &router, router.lease_at > 0);
    assert_in_range(router.lease_at, 1, 249);
    router.spend_ms = 0;
    TURN_UNTIL(&edge, &router, router.got == 251);
    assert_false(router.out_of_order);
    assert_int_equal(stat_of(router.link, "parley_link_backlog_bytes{"), 0);
    stop(&edge);
    stop(&router);
}

/* When zmq accepts no more frames for the router, frames wait in the edge's queue, and control messages move ahead of
 * them. The test uses inproc, which has no I/O thread that could free space in zmq's pipe at an arbitrary time. */
TEST(control_messages_overtake_queued_frames)
{
    enum { QUEUED = 20, LEASES = 2 };
    static node edge, router;
    mesh_conf *c = mesh_conf_new();
    add_nodes(c, "inproc://test-overtake", false);
    start(&router, c, ROUTER1, 900);
    start(&edge, c, EDGE1, 100);
    link_dial(&edge, ROUTER1);
    TURN_UNTIL(&edge, &router, edge.ups == 1 && router.ups == 1);
    const mesh_link_list *waiting = &edge.link->peers[ROUTER1].out;
    uint64_t items = 0;
    for (int queued = 0; queued < QUEUED; queued += waiting->first != NULL ? 1 : 0) {
        assert_true(items < 10 * MESH_LINK_HWM);
        put_deliver(edge.out, ROUTER1, items++);
        mesh_link_send(edge.link, edge.out, now_of(&edge));
    }
    assert_false(waiting->first->is_control);
    for (int i = 0; i < LEASES; i++) {
        put_lease(edge.out, ROUTER1);
        mesh_link_send(edge.link, edge.out, now_of(&edge));
    }
    assert_true(waiting->first->is_control);
    assert_true(waiting->first->next->is_control);
    assert_false(waiting->last->is_control);
    TURN_UNTIL(&edge, &router, router.got == items + LEASES);
    assert_in_range(router.lease_at, 0, items - QUEUED + LEASES - 1);
    assert_false(router.out_of_order);
    assert_int_equal(edge.downs + router.downs, 0);
    stop(&edge);
    stop(&router);
    mesh_conf_destroy(&c);
}

int main(void)
{
    return test_run(link_setup, link_teardown);
}
