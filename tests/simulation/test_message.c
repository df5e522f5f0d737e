/* Basic message delivery, as the sender and the recipients see it. */
#include "scenario.h"

TEST(message_is_acked_and_delivered_to_both_users)
{
    sim *s = scenario_new(2, 2, 1);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_op *hi = sim_send(ann, "bob", "hi");
    const Client__Sent *sent = scenario_acked(s, hi, 200);
    assert_int_equal(sent->seq, 1);
    assert_false(sent->dup);
    assert_string_equal(sent->durable, "disk");
    WITHIN(s, 200, bob->n_got == 1 && ann->n_got == 1);
    assert_string_equal(bob->got[0].message->body, "hi");
    assert_string_equal(bob->got[0].message->sender, "ann");
    assert_int_equal(bob->got[0].message->message_id, sent->message_id);
    char saw[256];
    snprintf(saw, sizeof saw, "welcome\nresync\nlive\nmessage %s 1 ann hi\n", sent->chat);
    assert_string_equal(sim_saw(bob), saw);
    sim_op *back = sim_post(bob, sent->chat, "hello ann");
    assert_int_equal(scenario_acked(s, back, 200)->seq, 2);
    WITHIN(s, 200, ann->n_got == 2);
    assert_string_equal(ann->got[1].message->body, "hello ann");
    scenario_end(&s);
}

TEST(devices_of_one_user_get_the_same_inbox)
{
    sim *s = scenario_new(3, 2, 2);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *phone = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge3");
    for (int i = 0; i < 20; i++) {
        char text[32];
        snprintf(text, sizeof text, "line %d", i);
        sim_send(ann, "bob", text);
        sim_run(s, 3);
    }
    sim_op *own = sim_send(phone, "ann", "from my phone");
    scenario_acked(s, own, 500);
    WITHIN(s, 500, phone->n_got == 21 && laptop->n_got == 21 && ann->n_got == 21);
    for (size_t i = 0; i < 21; i++) {
        assert_int_equal(phone->got[i].inbox_seq, laptop->got[i].inbox_seq);
        assert_int_equal(phone->got[i].message->message_id, laptop->got[i].message->message_id);
    }
    scenario_end(&s);
}

TEST(duplicate_send_is_stored_once)
{
    sim *s = scenario_new(2, 1, 3);
    sim_client *phone = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge2");
    sim_op *first = sim_send(phone, "bob", "once");
    sim_op *second = sim_again(laptop, first); /* at the same time, on another connection */
    const Client__Sent *a = scenario_acked(s, first, 500);
    const Client__Sent *b = scenario_acked(s, second, 500);
    assert_int_equal(a->seq, b->seq);
    assert_int_equal(a->message_id, b->message_id);
    assert_true(a->dup != b->dup);
    Client__Send send = *first->request->send;
    Client__Request request = *first->request;
    send.body = (char *)"another body";
    request.send = &send;
    sim_op *conflict = sim_ask(phone, &request, true);
    WITHIN(s, 500, conflict->state == OP_REFUSED);
    assert_int_equal(conflict->code, FAULT_CONFLICT);
    WITHIN(s, 500, phone->n_got == 1 && laptop->n_got == 1);
    scenario_end(&s);
}

TEST(non_member_cannot_tell_whether_a_chat_exists)
{
    sim *s = scenario_new(1, 1, 4);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *eve = scenario_connect(s, "eve", "phone", "edge1");
    sim_op *create = sim_create(ann, "ours", "bob", false);
    const char *chat = scenario_acked(s, create, 500)->chat;
    sim_op *asked[] = { sim_post(eve, chat, "let me in"),
                        sim_post(eve, "g:nothing", "let me in"),
                        sim_history(eve, chat, 0, 0, false, 10),
                        sim_history(eve, "g:nothing", 0, 0, false, 10),
                        sim_members(eve, chat),
                        sim_members(eve, "g:nothing"),
                        sim_add(eve, chat, "eve"),
                        sim_add(eve, "g:nothing", "eve") };
    for (size_t i = 0; i < sizeof asked / sizeof *asked; i++) {
        WITHIN(s, 500, asked[i]->state == OP_REFUSED);
        assert_int_equal(asked[i]->code, FAULT_NOT_FOUND);
    }
    assert_int_equal(eve->n_got, 0);
    scenario_end(&s);
}

TEST(message_to_oneself_is_delivered_once)
{
    sim *s = scenario_new(1, 1, 5);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "ann", "milk"), 500);
    scenario_acked(s, sim_send(ann, "ann", "bread"), 500);
    WITHIN(s, 500, ann->n_got == 2);
    assert_string_equal(ann->got[1].message->body, "bread");
    scenario_end(&s);
}

TEST(chat_list_counts_unread_messages)
{
    sim *s = scenario_new(1, 1, 6);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *chat = "";
    for (int i = 0; i < 5; i++) {
        chat = scenario_acked(s, sim_send(ann, "bob", "hey"), 500)->chat;
    }
    WITHIN(s, 500, bob->n_got == 5);
    sim_op *list = sim_chats(bob, 0);
    WITHIN(s, 500, list->state == OP_DONE);
    assert_int_equal(list->answer->chats->n_chats, 1);
    const Client__Summary *sum = list->answer->chats->chats[0];
    assert_string_equal(sum->chat, chat);
    assert_string_equal(sum->peer, "ann");
    assert_int_equal(sum->unread, 5);
    assert_int_equal(sum->last->seq, 5);
    sim_op *read = sim_read(bob, chat, 3);
    WITHIN(s, 500, read->state == OP_DONE);
    sim_op *back = sim_read(bob, chat, 1); /* succeeds without effect, because the read marker only moves forward */
    WITHIN(s, 500, back->state == OP_DONE);
    list = sim_chats(bob, 0);
    WITHIN(s, 500, list->state == OP_DONE);
    assert_int_equal(list->answer->chats->chats[0]->unread, 2);
    assert_int_equal(list->answer->chats->chats[0]->read_seq, 3);
    list = sim_chats(ann, 0);
    WITHIN(s, 500, list->state == OP_DONE);
    assert_int_equal(list->answer->chats->chats[0]->unread, 0);
    scenario_end(&s);
}

TEST(history_paginates_in_both_directions)
{
    sim *s = scenario_new(1, 1, 7);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = "";
    for (int i = 1; i <= 30; i++) {
        char text[16];
        snprintf(text, sizeof text, "%d", i);
        chat = scenario_acked(s, sim_send(ann, "bob", text), 500)->chat;
    }
    sim_op *newest = sim_history(ann, chat, 0, 0, false, 10);
    sim_op *before = sim_history(ann, chat, 21, 0, false, 10);
    sim_op *after = sim_history(ann, chat, 0, 25, false, 10);
    sim_op *oldest = sim_history(ann, chat, 0, 0, true, 10);
    WITHIN(s, 500,
           newest->state == OP_DONE && before->state == OP_DONE && after->state == OP_DONE && oldest->state == OP_DONE);
    const Client__Page *p = newest->answer->page;
    assert_int_equal(p->n_messages, 10);
    assert_int_equal(p->messages[0]->seq, 21);
    assert_true(p->has_more);
    assert_int_equal(p->last_seq, 30);
    assert_int_equal(p->oldest_available, 1);
    p = before->answer->page;
    assert_int_equal(p->messages[0]->seq, 11);
    assert_int_equal(p->messages[9]->seq, 20);
    p = after->answer->page;
    assert_int_equal(p->n_messages, 5);
    assert_int_equal(p->messages[0]->seq, 26);
    assert_false(p->has_more);
    p = oldest->answer->page;
    assert_int_equal(p->messages[0]->seq, 1);
    assert_true(p->has_more);
    scenario_end(&s);
}

TEST(simulation_is_deterministic_for_a_seed)
{
    uint64_t hash[2];
    char text[2][4000];
    for (int i = 0; i < 2; i++) {
        sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .seed = 99, .trace = true });
        sim_client *ann = scenario_connect(s, "ann", "phone", NULL);
        sim_client *bob = scenario_connect(s, "bob", "phone", NULL);
        sim_send(ann, "bob", "hi");
        sim_kill(s, "router1");
        sim_send(bob, "ann", "ho");
        sim_run(s, 6000);
        hash[i] = sim_hash(s);
        snprintf(text[i], sizeof text[i], "%s", sim_trace_text(s));
        sim_destroy(&s);
    }
    assert_string_equal(text[0], text[1]);
    assert_true(hash[0] == hash[1]);
}
