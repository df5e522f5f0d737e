/* Push notifications: a phone rings for what nobody has seen, and for nothing else. */
#include "scenario.h"

#include "store/push/pusher.h"

#define NIGHT (STORE_PUSH_ACTIVE_MS + 3000) /* whoever is to be rung has been by then */

static sim *new_mesh(uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2, .routers = 2, .pushes = 1, .seed = seed });
}

/* A phone with a registration, asleep. */
static sim_client *sleeping_phone(sim *s, const char *user, const char *token)
{
    sim_client *phone = scenario_person(s, user, "phone", "edge1");
    sim_op *op = sim_register(phone, token);
    WITHIN(s, 2000, op->state == OP_DONE);
    sim_bye(phone);
    sim_run(s, 5000); /* the routers have known their ring for a while */
    return phone;
}

TEST(a_phone_that_sleeps_rings_once)
{
    sim *s = new_mesh(801);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_send(ann, "bob", "hi");
    sim_run(s, STORE_PUSH_WAIT_MS - 200);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    WITHIN(s, 1000, sim_rang(s, "bob", "phone") == 1);
    const sim_ring *ring = sim_last_ring(s, "bob", "phone");
    assert_int_equal(ring->messages, 1);
    assert_int_equal(ring->badge, 1);
    sim_run(s, 2 * STORE_PUSH_ANSWER_MS);
    assert_int_equal(sim_rang(s, "bob", "phone"), 1);
    sim_send(ann, "bob", "are you there?");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 2);
    ring = sim_last_ring(s, "bob", "phone");
    assert_int_equal(ring->messages, 2); /* a phone that was off has only the last notification: it says all */
    assert_int_equal(ring->chats, 1);
    assert_int_equal(ring->unseen, 1);
    scenario_end(&s);
}

/* The laptop has every message, but nobody looks at it. */
TEST(a_laptop_that_nobody_looks_at_silences_nothing)
{
    sim *s = new_mesh(802);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_person(s, "bob", "laptop", "edge1");
    sim_send(ann, "bob", "hi");
    WITHIN(s, 1000, laptop->n_got == 1);
    WITHIN(s, STORE_PUSH_WAIT_MS + 500, sim_rang(s, "bob", "phone") == 1);
    scenario_end(&s);
}

TEST(what_somebody_looks_at_does_not_ring)
{
    sim *s = new_mesh(803);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_person(s, "bob", "laptop", "edge1");
    sim_activity(laptop, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    sim_run(s, 500);
    sim_send(ann, "bob", "hi");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    sim_activity(laptop, CLIENT__ACTIVITY__ACTIVITY_INACTIVE); /* he has left the room */
    sim_run(s, 500);
    sim_send(ann, "bob", "lunch?");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 1);
    assert_int_equal(sim_last_ring(s, "bob", "phone")->messages, 1);
    scenario_end(&s);
}

/* It was stored in the background, and then he opens the laptop. */
TEST(who_comes_back_in_time_is_not_rung)
{
    sim *s = new_mesh(804);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_person(s, "bob", "laptop", "edge1");
    sim_send(ann, "bob", "hi");
    WITHIN(s, 1000, laptop->n_got == 1);
    sim_run(s, 500);
    sim_activity(laptop, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    scenario_end(&s);
}

TEST(what_was_read_or_answered_does_not_ring)
{
    sim *s = new_mesh(805);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_person(s, "bob", "laptop", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->chat;
    sim_read(laptop, chat, 1);
    sim_run(s, NIGHT);
    sim_send(ann, "bob", "how are you?");
    sim_run(s, 300);
    sim_send(laptop, "ann", "fine");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    scenario_end(&s);
}

TEST(a_muted_chat_does_not_ring)
{
    sim *s = new_mesh(806);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_person(s, "bob", "laptop", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->chat;
    sim_read(laptop, chat, 1);
    sim_chat_mute(laptop, chat, SIM_WALL_MS + 3600 * 1000);
    sim_run(s, 500);
    sim_send(ann, "bob", "psst");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    sim_chat_mute(laptop, chat, 0);
    sim_run(s, 500);
    sim_send(ann, "bob", "hello?");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 1);
    assert_int_equal(sim_last_ring(s, "bob", "phone")->messages, 2);
    scenario_end(&s);
}

/* A phone changes hands, and the app forgot to log out. */
TEST(a_token_rings_for_one_user_only)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .pushes = 1, .seed = 807 });
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "the-same-token");
    sleeping_phone(s, "cat", "the-same-token");
    sim_send(ann, "bob", "are you still there?");
    sim_send(ann, "cat", "hi");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    assert_int_equal(sim_rang(s, "cat", "phone"), 1);
    scenario_end(&s);
}

TEST(who_gives_the_registration_up_is_not_rung)
{
    sim *s = new_mesh(808);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sim_client *phone = sleeping_phone(s, "bob", "token-1");
    sim_hello(phone, "edge1");
    sim_register(phone, NULL);
    sim_run(s, 1000);
    sim_bye(phone);
    sim_send(ann, "bob", "hi");
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    scenario_end(&s);
}

/* Nobody is there to ring: messages go on, and all is rung later, once. */
TEST(without_push_nodes_it_rings_later)
{
    sim *s = new_mesh(809);
    sim_client *ann = scenario_person(s, "ann", "phone", "edge2");
    sleeping_phone(s, "bob", "token-1");
    sim_kill(s, "push1");
    for (int i = 0; i < 20; i++) {
        scenario_acked(s, sim_send(ann, "bob", "again"), 500);
        sim_run(s, 3000);
    }
    assert_int_equal(sim_rang(s, "bob", "phone"), 0);
    sim_start(s, "push1");
    WITHIN(s, 5000, sim_rang(s, "bob", "phone") == 1);
    assert_int_equal(sim_last_ring(s, "bob", "phone")->messages, 20);
    sim_run(s, NIGHT);
    assert_int_equal(sim_rang(s, "bob", "phone"), 1);
    scenario_end(&s);
}
