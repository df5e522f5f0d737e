/* Metadata patches and silent messages, which a backend uses to run a support desk. */
#include "scenario.h"

#include "store/apply/model/fsm_state.h"

#define RACES 100

static sim_client *agent(sim *s, const char *user, const char *edge)
{
    sim_client *c = sim_client_new(s, user, "desk");
    c->app = true;
    sim_hello(c, edge);
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static bool has_claim(const sim_client *c, const Client__Sent *sent, const char *claim)
{
    const sim_got *got = sim_find(c, sent->chat, sent->seq);
    return got && strcmp(got->message->metadata, claim) == 0;
}

TEST(each_race_for_a_ticket_has_one_winner_while_leaders_die)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .replicas = 3, .seed = 5701 });
    sim_client *agents[] = { agent(s, "amy", "edge1"), agent(s, "ben", "edge2") };
    const char *const claims[] = { "{\"agent\":\"amy\"}", "{\"agent\":\"ben\"}" };
    const char *chat = scenario_acked(s, sim_send(agents[0], "ben", "ticket"), 1000)->chat;
    unsigned wins[2] = { 0 }, retried_wins = 0;
    for (unsigned race = 0; race < RACES; race++) {
        char leader[32];
        sim_op *ops[2] = { 0 };
        scenario_leader(s, 0, leader);
        for (unsigned i = race; i < race + 2; i++) {
            ops[i % 2] = sim_patch(agents[i % 2], chat, 0, claims[i % 2], "{\"agent\":null}");
        }
        if (race % 5 == 0) { /* each time a little later, so before and after the commit */
            sim_run(s, race / 5);
            sim_kill(s, leader);
            sim_start(s, leader);
        }
        WITHIN(s, 30000, ops[0]->state != OP_WAITING && ops[1]->state != OP_WAITING);
        unsigned winner = ops[1]->state == OP_DONE;
        const Client__Sent *sent = scenario_acked(s, ops[winner], 1);
        assert_int_equal(ops[!winner]->code, FAULT_CONFLICT);
        assert_int_equal(sent->seq, 2 + 2 * race);
        WITHIN(s, 30000, has_claim(agents[!winner], sent, claims[winner]));
        wins[winner]++;
        retried_wins += sent->dup != 0;
        scenario_acked(s, sim_patch(agents[winner], chat, 0, "{\"agent\":null}", claims[winner]), 30000);
    }
    assert_true(wins[0] > 0 && wins[1] > 0 && retried_wins > 0);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(silent_message_causes_no_push_and_no_undelivered_event)
{
    sim *s =
        sim_new((sim_conf){ .edges = 1, .routers = 1, .pushes = 1, .hook = true, .undelivered_s = 20, .seed = 5702 });
    sim_client *amy = agent(s, "amy", "edge1"), *bob = scenario_connect(s, "bob", "phone", "edge1");
    const sim_op *registered = sim_register(bob, "token");
    WITHIN(s, 1000, registered->state == OP_DONE);
    const char *chat = scenario_acked(s, sim_send(amy, "bob", "received, but unread"), 1000)->chat;
    sim_run(s, 30000);
    sim_bye(bob);
    sim_run(s, 30000);
    size_t before = sim_notified(s, "bob", "phone");
    scenario_acked(s, sim_post_silent(amy, chat, "handed over"), 1000);
    sim_run(s, 60000);
    assert_int_equal(sim_notified(s, "bob", "phone"), before);
    assert_int_equal(sim_hook_find(s, chat)->missed, 0);

    sim_post(amy, chat, "hello");
    sim_post_silent(amy, chat, "closed");
    sim_run(s, 60000);
    assert_int_equal(sim_notified(s, "bob", "phone"), before + 1);
    assert_int_equal(sim_last_notification(s, "bob", "phone")->messages, before + 1);
    assert_int_equal(sim_last_notification(s, "bob", "phone")->badge, 2);
    assert_int_equal(sim_hook_find(s, chat)->missed, 1);
    sim_destroy(&s);
}

TEST(patched_streams_all_end_if_one_log_entry_has_no_room_for_their_edits)
{
    enum { STREAMS = 2 * STORE_ENTRY_EXTRA_ITEMS };
    sim *s = scenario_new(1, 1, 5704);
    sim_client *amy = agent(s, "amy", "edge1");
    for (unsigned i = 0; i < STREAMS; i++) {
        char id[16];
        snprintf(id, sizeof id, "stream%u", i);
        Client__Send send = CLIENT__SEND__INIT;
        Client__StreamAppend piece = CLIENT__STREAM_APPEND__INIT;
        Client__Request request = CLIENT__REQUEST__INIT;
        send.to = amy->user;
        send.client_msg_id = piece.text = id;
        send.stream = true;
        request.body_case = CLIENT__REQUEST__BODY_SEND;
        request.send = &send;
        piece.chat = scenario_acked(s, sim_ask(amy, &request, true), 5000)->chat;
        piece.seq = i + 1;
        piece.index = 1;
        piece.metadata_patch = (char *)"{\"a\":1}";
        request.body_case = CLIENT__REQUEST__BODY_STREAM_APPEND;
        request.stream_append = &piece;
        sim_ask(amy, &request, true);
    }
    sim_run(s, 1000);
    sim_kill(s, "store1"); /* all streams are overdue when it returns */
    sim_run(s, 40000);
    sim_start(s, "store1");
    WITHIN(s, 60000, amy->n_got == 3 * (size_t)STREAMS);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}
