/* Sessions: reconnecting, flow control, recovery of lost entries, resync, and replacement by a later hello. */
#include "scenario.h"

#include "edge/common/close_codes.h"

#include <stdlib.h>

static void send_messages(sim *s, sim_client *from, const char *to, int n)
{
    for (int i = 0; i < n; i++) {
        char text[32];
        snprintf(text, sizeof text, "line %d", i);
        sim_send(from, to, text);
        if (i % 10 == 9) {
            sim_run(s, 20);
        }
    }
}

TEST(offline_device_catches_up_on_another_edge)
{
    sim *s = scenario_new(2, 2, 11);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    send_messages(s, ann, "bob", 5);
    WITHIN(s, 500, bob->n_got == 5);
    sim_bye(bob);
    sim_run(s, 100);
    send_messages(s, ann, "bob", 300);
    sim_run(s, 1000);
    assert_int_equal(bob->n_got, 5);
    sim_hello(bob, "edge2");
    WITHIN(s, 1000, sim_live(bob) && bob->n_got == 305);
    assert_int_equal(bob->resyncs, 1);
    scenario_end(&s);
}

TEST(lost_last_entry_is_recovered_by_the_head_check)
{
    sim *s = scenario_new(1, 1, 12);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_run(s, 100);
    sim_lose(s, "edge1", "router1", MESH__MSG__BODY_LIVE, 5);
    scenario_acked(s, sim_send(ann, "bob", "lost on its last way"), 500);
    sim_run(s, 100);
    assert_int_equal(bob->n_got, 0);
    sim_lose_none(s);
    WITHIN(s, 2 * ROUTER_HEADS_MS + 1000, bob->n_got == 1 && ann->n_got == 1);
    scenario_end(&s);
}

TEST(gap_at_the_edge_triggers_a_new_attach)
{
    sim *s = scenario_new(1, 1, 13);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_run(s, 100);
    sim_lose(s, "edge1", "router1", MESH__MSG__BODY_LIVE, 1);
    scenario_acked(s, sim_send(ann, "bob", "one"), 500);
    sim_run(s, 100);
    assert_int_equal(bob->n_got, 0);
    sim_lose_none(s);
    scenario_acked(s, sim_send(ann, "bob", "two"), 500);
    WITHIN(s, 500, bob->n_got == 2);
    assert_string_equal(bob->got[0].message->body, "one");
    scenario_end(&s);
}

TEST(delivery_pauses_without_acks_and_resumes_with_them)
{
    sim *s = scenario_new(2, 2, 14);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *slow = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *quick = scenario_connect(s, "bob", "laptop", "edge1");
    sim_mute(slow, true);
    send_messages(s, ann, "bob", 400);
    WITHIN(s, 5000, quick->n_got == 400);
    sim_run(s, 15000);
    assert_int_equal(slow->n_got, ROUTER_CREDIT);
    assert_true(sim_live(slow));
    sim_mute(slow, false);
    WITHIN(s, 1000, slow->n_got == 400);
    scenario_end(&s);
}

/* The messages overflow the edge's send queue. The remaining ones wait at the router until the queue has space. */
TEST(stalled_reader_eventually_receives_everything)
{
    sim *s = scenario_new(1, 1, 25);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    static char text[30001];
    memset(text, 'x', sizeof text - 1);
    sim_stall(bob, 6000);
    for (int i = 0; i < 100; i++) {
        sim_send(ann, "bob", text);
        sim_run(s, 10);
    }
    sim_run(s, 2000);
    assert_int_equal(bob->n_got, 0);
    assert_int_not_equal(scenario_edge_metric(s, "edge1", "parley_edge_starved_total"), 0);
    WITHIN(s, 5000, bob->n_got == 100);
    scenario_end(&s);
}

TEST(later_hello_wins)
{
    sim *s = scenario_new(2, 2, 15);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *old = scenario_connect(s, "bob", "phone", "edge1");
    send_messages(s, ann, "bob", 3);
    WITHIN(s, 500, old->n_got == 3);
    sim_client *fresh = sim_client_new(s, "bob", "phone");
    fresh->has_cursor = true;
    fresh->era = old->era;
    fresh->cursor = fresh->first = fresh->acked = old->cursor;
    sim_hello(fresh, "edge2");
    WITHIN(s, 1000, sim_live(fresh) && old->state == SIM_OFFLINE);
    assert_int_equal(old->close_code, EDGE_CLOSE_REPLACED);
    assert_int_equal(old->replaced, 1);
    send_messages(s, ann, "bob", 3);
    WITHIN(s, 500, fresh->n_got == 3);
    assert_int_equal(old->n_got, 3);
    scenario_end(&s);
}

TEST(later_hello_wins_on_the_same_edge)
{
    sim *s = scenario_new(1, 1, 16);
    sim_client *old = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *fresh = scenario_connect(s, "bob", "phone", "edge1");
    WITHIN(s, 1000, old->state == SIM_OFFLINE);
    assert_int_equal(old->replaced, 1);
    assert_true(sim_live(fresh));
    sim_run(s, 15000);
    assert_true(sim_live(fresh));
    assert_int_equal(fresh->reconnects, 0);
    scenario_end(&s);
}

TEST(hello_without_a_cursor_gets_a_resync)
{
    sim *s = scenario_new(1, 1, 17);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = "";
    for (int i = 0; i < 7; i++) {
        chat = scenario_acked(s, sim_send(ann, "bob", "before"), 500)->chat;
    }
    sim_run(s, 200);
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    assert_int_equal(bob->resyncs, 1);
    assert_int_equal(bob->n_got, 0);
    assert_int_equal(bob->first, 7);
    assert_int_equal(bob->resync->n_chats, 1);
    assert_string_equal(bob->resync->chats[0]->chat, chat);
    assert_int_equal(bob->resync->chats[0]->unread, 7);
    send_messages(s, ann, "bob", 1);
    WITHIN(s, 500, bob->n_got == 1);
    scenario_end(&s);
}

TEST(cursor_of_another_era_gets_a_resync)
{
    sim *s = scenario_new(1, 1, 18);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    send_messages(s, ann, "bob", 4);
    WITHIN(s, 500, bob->n_got == 4);
    uint64_t era = bob->era;
    sim_bye(bob);
    bob->era ^= 1;
    bob->resync_fine = true;
    sim_hello(bob, "edge1");
    WITHIN(s, 1000, sim_live(bob));
    assert_int_equal(bob->resyncs, 2);
    assert_true(bob->era == era);
    assert_int_equal(bob->cursor, 4);
    scenario_end(&s);
}

TEST(cursor_beyond_the_head_gets_a_resync)
{
    sim *s = scenario_new(1, 1, 19);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    send_messages(s, ann, "bob", 4);
    WITHIN(s, 500, bob->n_got == 4);
    sim_bye(bob);
    bob->cursor = 1000;
    bob->resync_fine = true;
    sim_hello(bob, "edge1");
    WITHIN(s, 1000, sim_live(bob));
    assert_int_equal(bob->resyncs, 2);
    assert_int_equal(bob->cursor, 4);
    scenario_end(&s);
}

TEST(device_that_lost_its_last_entries_gets_them_again)
{
    sim *s = scenario_new(2, 1, 20);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    bob->mute = true;
    send_messages(s, ann, "bob", 20);
    WITHIN(s, 500, bob->n_got == 20);
    sim_vanish(bob);
    sim_forget(bob, 15);
    assert_int_equal(bob->cursor, 5);
    sim_hello(bob, "edge2");
    WITHIN(s, 1000, sim_live(bob) && bob->n_got == 35);
    scenario_end(&s);
}

TEST(ack_beyond_the_last_sent_entry_is_rejected)
{
    sim *s = scenario_new(1, 1, 21);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    bob->mute = true;
    Client__Ack ack = CLIENT__ACK__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ack.inbox_seq = 500;
    request.body_case = CLIENT__REQUEST__BODY_ACK;
    request.ack = &ack;
    sim_op *op = sim_ask(bob, &request, false);
    WITHIN(s, 500, op->state == OP_REFUSED);
    assert_int_equal(op->code, FAULT_ACK_BEYOND);
    send_messages(s, ann, "bob", 300);
    sim_run(s, 3000);
    assert_int_equal(bob->n_got, ROUTER_CREDIT);
    scenario_end(&s);
}

/* The client abandons its first socket without closing it. The edge of that socket does not notice, and keeps trying to
 * attach the session. */
TEST(hello_delayed_by_a_partition_does_not_replace_a_later_one)
{
    sim *s = scenario_new(2, 1, 22);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_client *bob = sim_client_new(s, "bob", "phone");
    sim_run(s, 300);
    sim_cut(s, "edge1", "router1");
    WITHIN(s, 3000, !sim_linked(s, "edge1", "router1"));
    sim_run(s, 2000);
    sim_hello(bob, "edge1");
    sim_run(s, 500);
    sim_vanish(bob);
    sim_hello(bob, "edge2");
    WITHIN(s, 1000, sim_live(bob));
    sim_heal(s, "edge1", "router1");
    sim_run(s, 5000);
    assert_true(sim_live(bob));
    send_messages(s, ann, "bob", 1);
    WITHIN(s, 500, bob->n_got == 1);
    scenario_end(&s);
}

/* The first edge is stalled, so it sees the first hello after another edge has seen the second. */
TEST(hello_delayed_by_a_stalled_edge_does_not_replace_a_later_one)
{
    sim *s = scenario_new(2, 1, 26);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_client *bob = sim_client_new(s, "bob", "phone");
    sim_run(s, 300);
    unsigned long long attaches = scenario_edge_metric(s, "edge1", "parley_edge_attaches_total");
    sim_pause(s, "edge1", 1500);
    sim_hello(bob, "edge1");
    sim_run(s, 100);
    sim_vanish(bob);
    sim_hello(bob, "edge2");
    WITHIN(s, 1000, sim_live(bob));
    sim_run(s, 5000);
    assert_true(sim_live(bob));
    assert_int_equal(bob->replaced + bob->reconnects, 0);
    assert_int_equal(scenario_edge_metric(s, "edge1", "parley_edge_attaches_total"), attaches + 1);
    send_messages(s, ann, "bob", 1);
    WITHIN(s, 500, bob->n_got == 1);
    scenario_end(&s);
}

/* A delayed hello arrives after a later hello from the same device. The router no longer has the later session, because
 * its link to that session's edge is down. The store must therefore reject the delayed hello. */
TEST(store_rejects_a_delayed_hello_that_the_router_cannot_detect)
{
    sim *s = scenario_new(2, 1, 27);
    scenario_connect(s, "ann", "phone", "edge2");
    sim_client *bob = sim_client_new(s, "bob", "phone");
    sim_run(s, 300);
    sim_pause(s, "edge1", 1500);
    sim_hello(bob, "edge1");
    sim_run(s, 100);
    sim_vanish(bob);
    sim_hello(bob, "edge2");
    WITHIN(s, 1000, sim_live(bob));
    sim_cut(s, "edge2", "router1");
    WITHIN(s, 3000, !sim_linked(s, "edge2", "router1"));
    sim_run(s, 2000);
    sim_kill(s, "edge1");
    WITHIN(s, 3000, !sim_linked(s, "edge1", "router1"));
    sim_run(s, 500);
    sim_heal(s, "edge2", "router1");
    sim_run(s, 5000);
    assert_true(sim_live(bob));
    assert_int_equal(bob->replaced + bob->reconnects, 0);
    scenario_end(&s);
}

/* Inbox entries are trimmed once every device has acked them, so a lagging device still finds the entries that it
 * needs. A device whose cursor is before the trimmed position gets a resync. */
TEST(inbox_is_trimmed_only_up_to_the_slowest_device)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .seed = 24, .no_readers = true });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *lags = scenario_connect(s, "bob", "laptop", "edge2");
    send_messages(s, ann, "bob", 50);
    WITHIN(s, 2000, lags->n_got == 50 && bob->n_got == 50);
    sim_run(s, 200);
    sim_bye(lags);
    send_messages(s, ann, "bob", 450);
    WITHIN(s, 5000, bob->n_got == 500);
    sim_run(s, 200);
    sim_hello(lags, "edge1");
    WITHIN(s, 2000, sim_live(lags) && lags->n_got == 500);
    assert_int_equal(lags->resyncs, 1);
    sim_run(s, 500);
    send_messages(s, ann, "bob", 10); /* both devices have now acked nearly everything */
    WITHIN(s, 2000, lags->n_got == 510 && bob->n_got == 510);
    sim_client *old = sim_client_new(s, "bob", "tablet");
    old->has_cursor = true;
    old->era = bob->era;
    old->resync_fine = true;
    sim_hello(old, "edge2");
    WITHIN(s, 2000, sim_live(old));
    assert_int_equal(old->resyncs, 1);
    assert_int_equal(old->n_got, 0);
    assert_int_equal(old->cursor, 510);
    sim_settle(s);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(session_heads_are_sent_at_the_configured_interval)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .seed = 23, .trace = true });
    scenario_connect(s, "ann", "phone", "edge1");
    /* The simulator briefly connects a second device for each user, for its final check. Wait until it is gone. */
    sim_run(s, 100);
    const char *text = sim_trace_text(s);
    size_t before = strlen(text);
    sim_run(s, 4 * ROUTER_HEADS_MS);
    unsigned n = 0;
    text = sim_trace_text(s);
    for (const char *at = text + before; (at = strstr(at, ": session_heads")) != NULL; at++) {
        n++;
    }
    assert_in_range(n, 3, 5);
    scenario_end(&s);
}
