/* Edits, deletions, replies and reactions while devices are offline and nodes crash. After each test, the checker
 * compares every device's view of the chat with history (tests/simulator/fold.c). */
#include "scenario.h"

static bool has_received(const sim_client *c, const char *text)
{
    for (size_t i = 0; i < c->n_got; i++) {
        if (strcmp(c->got[i].message->body, text) == 0) {
            return true;
        }
    }
    return false;
}

TEST(offline_device_converges_after_edits_and_deletes)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 81 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *away = scenario_connect(s, "bob", "laptop", "edge1");
    sim_client *old = sim_client_new(s, "bob", "tablet");
    char leader[32];
    old->plain = true;
    sim_hello(old, "edge2");
    WITHIN(s, 1000, sim_live(old));
    /* run once per shard, so that the chat is once on the same shard as bob's inbox and once on the other */
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *g = scenario_group_at(s, ann, "bob cyd", shard);
        WITHIN(s, 2000, sim_find(away, g, 1));
        sim_bye(away);
        uint64_t first = scenario_acked(s, sim_post(ann, g, "first words"), 2000)->seq;
        uint64_t second = scenario_acked(s, sim_post(ann, g, "second words"), 2000)->seq;
        WITHIN(s, 2000, sim_find(bob, g, second));
        scenario_acked(s, sim_change_message(ann, SIM_EDIT, g, first, "other words"), 2000);
        scenario_acked(s, sim_change_message(bob, SIM_REACT, g, first, "+1"), 2000);
        scenario_leader(s, shard, leader);
        sim_kill(s, leader);
        sim_op *gone = sim_change_message(ann, SIM_DELETE, g, second, "");
        sim_op *reply = sim_reply(bob, g, first, "an answer");
        scenario_acked(s, gone, 10000);
        uint64_t last = scenario_acked(s, reply, 10000)->seq;
        sim_start(s, leader);
        sim_kill(s, "router1");
        sim_run(s, 3000);
        sim_start(s, "router1");
        sim_hello(away, "edge2");
        WITHIN(s, 20000, sim_live(away) && sim_find(away, g, last) && sim_find(bob, g, last) && sim_find(old, g, last));
        assert_string_equal(sim_find(away, g, first)->message->body, "other words");
        assert_true(sim_find(away, g, second)->message->deleted);
        assert_true(has_received(bob, "first words") && has_received(bob, "second words"));
        assert_int_equal(sim_find(old, g, last - 1)->message->kind, CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN);
    }
    assert_false(has_received(away, "first words") || has_received(away, "second words"));
    scenario_end(&s);
}

/* A removed member must not see any later content, including the new text of an old message. */
TEST(removed_member_does_not_see_later_edits)
{
    sim *s = scenario_new(1, 1, 82);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *g = scenario_acked(s, sim_create(ann, "club", "bob", false), 500)->chat;
    uint64_t seq = scenario_acked(s, sim_post(ann, g, "hello bob"), 500)->seq;
    scenario_acked(s, sim_remove(ann, g, "bob"), 500);
    scenario_acked(s, sim_change_message(ann, SIM_EDIT, g, seq, "bob is a bore"), 500);
    sim_op *asked = sim_history(bob, g, 0, 0, false, 50);
    WITHIN(s, 500, asked->state == OP_DONE);
    assert_int_equal(asked->answer->page->n_messages, 3);
    assert_string_equal(asked->answer->page->messages[1]->body, "");
    assert_false(has_received(bob, "bob is a bore"));
    /* bob sees the edited message as empty, so forwarding it must fail instead of storing an empty message */
    sim_op *forward = sim_forward(bob, "ann", g, seq);
    WITHIN(s, 500, forward->state == OP_REFUSED);
    assert_int_equal(forward->code, FAULT_NOT_FOUND);
    scenario_end(&s);
}

/* Forwarding makes the server copy the message. A retried forward returns the original ack, even if the source message
 * has been deleted since. */
TEST(forward_copies_the_message_and_is_idempotent)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .seed = 83 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *cyd = scenario_connect(s, "cyd", "phone", "edge1");
    const Client__Sent *said = scenario_acked(s, sim_send(ann, "bob", "pass it on"), 500);
    sim_op *forward = sim_forward(bob, "cyd", said->chat, said->seq);
    const Client__Sent *sent = scenario_acked(s, forward, 500);
    WITHIN(s, 500, sim_find(cyd, sent->chat, sent->seq));
    const Client__Message *m = sim_find(cyd, sent->chat, sent->seq)->message;
    assert_string_equal(m->body, "pass it on");
    assert_string_equal(m->sender, "bob");
    assert_string_equal(m->forwarded->sender, "ann");
    scenario_acked(s, sim_change_message(ann, SIM_DELETE, said->chat, said->seq, ""), 500);
    const Client__Sent *again = scenario_acked(s, sim_again(bob, forward), 500);
    assert_true(again->dup && again->seq == sent->seq);
    sim_op *late = sim_forward(bob, "cyd", said->chat, said->seq);
    sim_op *foreign = sim_forward(cyd, "ann", said->chat, said->seq);
    WITHIN(s, 500, late->state == OP_REFUSED && foreign->state == OP_REFUSED);
    assert_int_equal(late->code, FAULT_NOT_FOUND);
    assert_int_equal(foreign->code, FAULT_NOT_FOUND);
    scenario_end(&s);
}

static const Client__Page *page_of(sim *s, sim_client *c, const char *chat, uint64_t thread)
{
    Client__History history = CLIENT__HISTORY__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    history.chat = (char *)(uintptr_t)chat;
    history.from_start = true;
    history.thread = thread;
    request.body_case = CLIENT__REQUEST__BODY_HISTORY;
    request.history = &history;
    sim_op *asked = sim_ask(c, &request, false);
    WITHIN(s, 1000, asked->state == OP_DONE);
    return asked->answer->page;
}

/* A quote shows the current text of its message, both in history and for a device that was offline. */
TEST(reply_quote_follows_edits_and_deletes)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .seed = 84 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *away = scenario_connect(s, "cat", "phone", "edge1");
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *g = scenario_group_at(s, ann, "bob cat", shard);
        sim_run(s, 1000);
        sim_bye(away);
        uint64_t first = scenario_acked(s, sim_post(ann, g, "at eight"), 1000)->seq;
        uint64_t answer = scenario_acked(s, sim_reply(bob, g, first, "fine"), 1000)->seq;
        scenario_acked(s, sim_post(ann, g, "something else"), 1000);
        uint64_t second = scenario_acked(s, sim_reply(ann, g, answer, "good"), 1000)->seq;
        WITHIN(s, 1000, sim_find(bob, g, answer));
        assert_string_equal(sim_find(bob, g, answer)->message->quote->body, "at eight");
        scenario_acked(s, sim_change_message(ann, SIM_EDIT, g, first, "at nine"), 1000);
        sim_run(s, 1000);
        sim_hello(away, NULL);
        WITHIN(s, 2000, sim_live(away) && sim_find(away, g, second));
        assert_string_equal(sim_find(away, g, answer)->message->quote->body, "at nine");
        const Client__Page *thread = page_of(s, bob, g, first);
        assert_int_equal(thread->n_messages, 3);
        assert_int_equal(thread->messages[0]->replies, 2);
        assert_int_equal(thread->messages[2]->thread, first);
        scenario_acked(s, sim_change_message(ann, SIM_DELETE, g, first, ""), 1000);
        thread = page_of(s, bob, g, first);
        assert_true(thread->messages[1]->quote->deleted);
        assert_string_equal(thread->messages[1]->quote->body, "");
    }
    scenario_end(&s);
}

/* A user may add up to three different reactions to a message, and repeating one does not count again. Deleting a
 * message for oneself does not affect other users. */
TEST(reactions_and_private_deletes_apply_per_user)
{
    static const char *const kinds[] = { "+1", "ha", "no", "oh" };
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 85 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "a joke"), 1000)->chat;
    for (int i = 0; i < 3; i++) {
        scenario_acked(s, sim_change_message(bob, SIM_REACT, chat, 1, kinds[i]), 1000);
    }
    sim_op *fourth = sim_change_message(bob, SIM_REACT, chat, 1, kinds[3]);
    WITHIN(s, 1000, fourth->state == OP_REFUSED);
    scenario_acked(s, sim_change_message(ann, SIM_REACT, chat, 1, "+1"), 1000);
    assert_true(scenario_acked(s, sim_change_message(ann, SIM_REACT, chat, 1, "+1"), 1000)->dup);
    scenario_acked(s, sim_change_message(bob, SIM_REACT_OFF, chat, 1, "no"), 1000);
    const Client__Message *m = page_of(s, ann, chat, 0)->messages[0];
    assert_int_equal(m->n_reactions, 2);
    assert_int_equal(m->reactions[0]->count + m->reactions[1]->count, 3);
    scenario_acked(s, sim_change_message(bob, SIM_HIDE, chat, 1, ""), 1000);
    assert_true(page_of(s, bob, chat, 0)->messages[0]->deleted);
    assert_string_equal(page_of(s, ann, chat, 0)->messages[0]->body, "a joke");
    scenario_end(&s);
}
