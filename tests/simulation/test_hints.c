/* Hints: typing indicators and read counts, which may be lost. They reach only devices that have the chat open, recover
 * after any loss, and expire by themselves. */
#include "router/presence/hints.h"

#include "edge/presence/hints.h"
#include "scenario.h"

typedef struct room { /* a group of ann, bob and cyd; ann and bob have it open */
    sim *s;
    sim_client *ann, *bob, *cyd;
    const char *chat;
    char ann_types[80], nobody_types[80];
} room;

static room open_room(sim *s)
{
    room r = { .s = s };
    r.ann = scenario_connect(s, "ann", "phone", "edge1");
    r.bob = scenario_connect(s, "bob", "phone", "edge2");
    r.cyd = scenario_connect(s, "cyd", "phone", "edge2");
    r.chat = scenario_acked(s, sim_create(r.ann, "room", "bob cyd", false), 1000)->chat;
    snprintf(r.ann_types, sizeof r.ann_types, "typing %s ann\n", r.chat);
    snprintf(r.nobody_types, sizeof r.nobody_types, "typing %s\n", r.chat);
    sim_focus(r.ann, r.chat, true);
    sim_focus(r.bob, r.chat, true);
    sim_run(s, 1000);
    sim_saw(r.ann);
    sim_saw(r.bob);
    sim_saw(r.cyd);
    return r;
}

/* Returns true if the event log of `c` has gained this line since the last sim_saw. Unlike sim_saw, it does not consume
 * the log. */
static bool saw(sim_client *c, const char *line)
{
    size_t seen = c->n_seen;
    size_t size = c->log->size;
    bool found = strstr(sim_saw(c), line) != NULL;
    c->n_seen = seen;
    c->log->size = size;
    return found;
}

/* Expects this line in the event log of `c` within `ms`, and then consumes the whole log. */
#define EXPECT_EVENT(s, ms, c, line)                                                                                   \
    do {                                                                                                               \
        WITHIN(s, ms, saw(c, line));                                                                                   \
        sim_saw(c);                                                                                                    \
    } while (0)

TEST(typing_reaches_only_devices_with_the_chat_open)
{
    room r = open_room(scenario_new(2, 2, 301));
    sim_client *laptop = scenario_connect(r.s, "ann", "laptop", "edge2");
    sim_focus(laptop, r.chat, true);
    sim_run(r.s, 1000);
    sim_saw(laptop);
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, ROUTER_HINTS_MS + 50, r.bob, r.ann_types);
    sim_run(r.s, 200);
    assert_string_equal(sim_saw(laptop), r.ann_types);
    assert_string_equal(sim_saw(r.ann), ""); /* not echoed to the typing device */
    assert_string_equal(sim_saw(r.cyd), ""); /* cyd is a member, but does not have the chat open */
    sim_typing(r.ann, r.chat, false);
    EXPECT_EVENT(r.s, ROUTER_HINTS_MS + 50, r.bob, r.nobody_types);
    scenario_end(&r.s);
}

TEST(typing_ends_with_the_message)
{
    room r = open_room(scenario_new(2, 2, 302));
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    /* This typing update is sent just before the message, and bob must not receive it after the message. */
    sim_typing(r.ann, r.chat, true);
    scenario_acked(r.s, sim_post(r.ann, r.chat, "done"), 500);
    EXPECT_EVENT(r.s, 500, r.bob, r.nobody_types);
    sim_run(r.s, 1000);
    assert_string_equal(sim_saw(r.bob), "");
    scenario_end(&r.s);
}

TEST(typing_expires_after_5_s_without_renewal)
{
    room r = open_room(scenario_new(2, 2, 303));
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    sim_vanish(r.ann);
    sim_run(r.s, ROUTER_TYPING_MS - 1000);
    assert_string_equal(sim_saw(r.bob), "");
    EXPECT_EVENT(r.s, 1500, r.bob, r.nobody_types);
    scenario_end(&r.s);
}

TEST(typing_continues_while_it_is_renewed)
{
    room r = open_room(scenario_new(2, 2, 304));
    for (int i = 0; i < 4; i++) {
        sim_typing(r.ann, r.chat, true);
        sim_run(r.s, 3000);
    }
    assert_string_equal(sim_saw(r.bob), r.ann_types); /* reported only once */
    scenario_end(&r.s);
}

TEST(removed_member_gets_no_hints)
{
    room r = open_room(scenario_new(2, 2, 305));
    sim_focus(r.cyd, r.chat, true);
    sim_run(r.s, 500);
    sim_typing(r.cyd, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, "cyd");
    scenario_acked(r.s, sim_remove(r.ann, r.chat, "cyd"), 500);
    EXPECT_EVENT(r.s, 500, r.bob, r.nobody_types); /* removing cyd also ends cyd's typing indicator */
    sim_run(r.s, 500);
    sim_saw(r.cyd);
    sim_typing(r.ann, r.chat, true);
    sim_typing(r.cyd, r.chat, true);
    sim_focus(r.cyd, r.chat, true); /* focusing again has no effect */
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    sim_run(r.s, 2000);
    assert_string_equal(sim_saw(r.cyd), "");
    assert_string_equal(sim_saw(r.bob), "");
    scenario_acked(r.s, sim_add(r.ann, r.chat, "cyd"), 500); /* cyd rejoins with the chat still open */
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 1000, r.cyd, r.ann_types);
    scenario_end(&r.s);
}

TEST(non_member_gets_no_hints)
{
    room r = open_room(scenario_new(2, 2, 306));
    /* eve is not a member, but she connects to bob's edge, which receives the chat's hints */
    sim_client *eve = scenario_connect(r.s, "eve", "phone", "edge2");
    sim_saw(eve);
    sim_focus(eve, r.chat, true);
    sim_typing(eve, r.chat, true);
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    sim_run(r.s, 2000);
    assert_string_equal(sim_saw(eve), "");
    assert_string_equal(sim_saw(r.bob), "");
    scenario_end(&r.s);
}

TEST(read_count_reaches_devices_with_the_chat_open)
{
    char want[2][200];
    room r = open_room(scenario_new(2, 2, 307));
    uint64_t seq = scenario_acked(r.s, sim_post(r.ann, r.chat, "read this"), 500)->seq;
    sim_read(r.ann, r.chat, seq); /* the author's own read does not raise the read count */
    sim_run(r.s, 1000);
    sim_saw(r.ann);
    sim_op *read[] = { sim_read(r.bob, r.chat, seq), sim_read(r.cyd, r.chat, seq) };
    WITHIN(r.s, 500, read[0]->state == OP_DONE && read[1]->state == OP_DONE);
    snprintf(want[0], sizeof want[0], "read_by %s %llu 2\n", r.chat, (unsigned long long)seq);
    snprintf(want[1], sizeof want[1], "read_by %s %llu 1\nread_by %s %llu 2\n", r.chat, (unsigned long long)seq, r.chat,
             (unsigned long long)seq);
    sim_run(r.s, 1000);
    const char *heard = sim_saw(r.ann);
    /* ann may see the read count rise to 1 and then to 2, or directly to 2. */
    assert_string_equal(heard, strcmp(heard, want[1]) == 0 ? want[1] : want[0]);
    sim_client *laptop = scenario_connect(r.s, "ann", "laptop", "edge1");
    sim_focus(laptop, r.chat, true); /* a device that opens the chat later gets the count too */
    EXPECT_EVENT(r.s, 1000, laptop, want[0]);
    scenario_end(&r.s);
}

/* ---- failures ---- */

TEST(lost_hint_frame_is_detected_and_repaired)
{
    room r = open_room(scenario_new(2, 1, 308));
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    sim_lose(r.s, "edge2", NULL, MESH__MSG__BODY_HINTS, 1);
    /* this update is lost; the edge detects the loss when the router's next hint frame arrives */
    sim_typing(r.ann, r.chat, false);
    EXPECT_EVENT(r.s, ROUTER_HINTS_BEAT_MS + EDGE_HINTS_RESUBSCRIBE_MS + 1000, r.bob, r.nobody_types);
    assert_int_equal(scenario_edge_metric(r.s, "edge2", "parley_edge_hints_missed_total"), 1);
    scenario_end(&r.s);
}

TEST(typing_converges_after_lost_duplicated_and_delayed_frames)
{
    room r = open_room(scenario_new(2, 2, 309));
    sim_noise_set(r.s, (sim_noise){ .lost = 2000, .twice = 2000, .late = 2000, .late_ms = 3000 });
    for (int i = 0; i < 60; i++) {
        sim_typing(r.ann, r.chat, i % 3 != 2);
        sim_run(r.s, 700);
    }
    assert_true(scenario_edge_metric(r.s, "edge2", "parley_edge_hints_missed_total") > 0);
    assert_true(scenario_edge_metric(r.s, "edge2", "parley_edge_hints_late_total") > 0);
    sim_noise_set(r.s, (sim_noise){ 0 });
    sim_run(r.s, 10000); /* typing has stopped, and bob must see that */
    const char *heard = sim_saw(r.bob);
    assert_true(strlen(heard) > strlen(r.nobody_types));
    assert_string_equal(heard + strlen(heard) - strlen(r.nobody_types), r.nobody_types);
    scenario_end(&r.s);
}

TEST(router_crash_clears_typing_indicators)
{
    room r = open_room(scenario_new(2, 2, 310));
    char qid[100], owner[32];
    snprintf(qid, sizeof qid, "default/%s", r.chat);
    snprintf(owner, sizeof owner, "%s", sim_owner(r.s, qid));
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    sim_kill(r.s, owner);
    EXPECT_EVENT(r.s, 5000, r.bob, r.nobody_types);
    WITHIN(r.s, 5000, strcmp(sim_owner(r.s, qid), owner) != 0);
    sim_run(r.s, 500);
    /* the chat's new router must learn which devices have the chat open, although the clients do not resend `focus` */
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 1000, r.bob, r.ann_types);
    sim_typing(r.ann, r.chat, false);
    EXPECT_EVENT(r.s, 1000, r.bob, r.nobody_types);
    sim_start(r.s, owner); /* the chat moves back to its original router */
    WITHIN(r.s, 5000, strcmp(sim_owner(r.s, qid), owner) == 0);
    sim_run(r.s, 500);
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 1000, r.bob, r.ann_types);
    scenario_end(&r.s);
}

TEST(paused_edge_does_not_delay_hints_to_other_edges)
{
    room r = open_room(scenario_new(3, 2, 311));
    sim_client *dan = scenario_connect(r.s, "cyd", "laptop", "edge3");
    sim_focus(dan, r.chat, true);
    sim_run(r.s, 1000);
    sim_pause(r.s, "edge2", 4000);
    for (int i = 0; i < 4; i++) {
        sim_saw(dan);
        sim_typing(r.ann, r.chat, i % 2 == 0);
        EXPECT_EVENT(r.s, ROUTER_HINTS_MS + 50, dan, i % 2 == 0 ? r.ann_types : r.nobody_types);
    }
    scenario_end(&r.s);
}

TEST(edge_without_focused_devices_gets_no_hint_frames)
{
    room r = open_room(sim_new((sim_conf){ .edges = 3, .routers = 1, .seed = 312, .trace = true }));
    scenario_connect(r.s, "dan", "phone", "edge3");
    sim_typing(r.ann, r.chat, true);
    EXPECT_EVENT(r.s, 500, r.bob, r.ann_types);
    sim_run(r.s, 3000);
    assert_non_null(strstr(sim_trace_text(r.s), "edge2 <- router1: hints"));
    assert_null(strstr(sim_trace_text(r.s), "edge3 <- router1: hints"));
    scenario_end(&r.s);
}
