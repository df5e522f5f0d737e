/* Blocking, message requests, reports and display names. Chats and users are spread over three shards. A change within
 * one shard takes one log entry, while a change across shards also needs a notice (an update from one shard to
 * another). */
#include "scenario.h"

#include "store/apply/chat/reports.h"
#include "store/core/core_state.h"

static sim *three_shards(uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 3, .seed = seed });
}

static const char *first_words(sim *s, sim_client *from, const char *to)
{
    return scenario_acked(s, sim_send(from, to, "first words"), 1000)->chat;
}

static const Client__Summary *listed(sim *s, sim_client *c, const char *chat)
{
    sim_op *list = sim_chats(c, 0);
    WITHIN(s, 1000, list->state == OP_DONE);
    for (size_t i = 0; i < list->answer->chats->n_chats; i++) {
        if (strcmp(list->answer->chats->chats[i]->chat, chat) == 0) {
            return list->answer->chats->chats[i];
        }
    }
    fail_msg("%s does not list %s", c->name, chat);
    return NULL;
}

/* ---- blocks ---- */

/* User pairs that cover the ways to place a chat and its two inboxes on shards. */
static const char *const pairs[][2] = { { "ann", "bob" }, { "cat", "dan" }, { "eve", "fay" }, { "gil", "hal" } };
#define PAIRS (sizeof pairs / sizeof *pairs)

TEST(block_stops_messages_typing_and_receipts)
{
    sim *s = three_shards(501);
    for (size_t i = 0; i < PAIRS; i++) {
        sim_client *ann = scenario_connect(s, pairs[i][0], "phone", "edge1");
        sim_client *laptop = scenario_connect(s, pairs[i][0], "laptop", "edge2");
        sim_client *bob = scenario_connect(s, pairs[i][1], "phone", "edge2");
        sim_client *bot = sim_client_new(s, pairs[i][1], "bot");
        bot->plain = true; /* a legacy client, which does not receive per-user state such as blocks */
        sim_hello(bot, "edge1");
        WITHIN(s, 1000, sim_live(bot));
        const char *chat = first_words(s, ann, bob->user);
        WITHIN(s, 1000, bob->n_got == 1 && sim_state(ann, chat)->others_delivered_seq == 1);
        sim_focus(ann, chat, true);
        sim_focus(bob, chat, true);
        sim_focus(bot, chat, true);
        sim_block(bob, ann->user, true);
        WITHIN(s, 1000, sim_blocks(bob, ann->user));
        sim_run(s, 500);
        sim_saw(ann);
        sim_saw(bob);
        sim_saw(bot);

        uint64_t unseen = scenario_acked(s, sim_post(ann, chat, "are you there?"), 1000)->seq;
        sim_typing(ann, chat, true);
        sim_typing(bob, chat, true);
        sim_typing(bot, chat, true);
        sim_read(bob, chat, 1);
        sim_op *answer = sim_post(bob, chat, "no");
        WITHIN(s, 1000, answer->state == OP_REFUSED && sim_find(laptop, chat, unseen));
        sim_run(s, 2000);
        assert_int_equal(answer->code, FAULT_DENIED);
        assert_int_equal(bob->n_got, 1);
        assert_null(strstr(sim_saw(bob), "typing"));
        assert_null(strstr(sim_saw(bot), "typing"));
        assert_null(strstr(sim_saw(ann), "typing"));
        assert_int_equal(sim_state(ann, chat)->others_read_seq, 0);
        assert_int_equal(sim_state(ann, chat)->others_delivered_seq, 1);
        sim_op *list = sim_members(ann, chat);
        WITHIN(s, 1000, list->state == OP_DONE);
        assert_int_equal(list->answer->members->n_members, 2); /* the member list does not reveal the block */

        sim_block(bob, ann->user, false);
        WITHIN(s, 1000, !sim_blocks(bob, ann->user));
        sim_run(s, 500);
        assert_int_equal(listed(s, bob, chat)->last->seq, 1); /* the chat list does not reveal the blocked message */
        uint64_t seen = scenario_acked(s, sim_post(ann, chat, "and now?"), 1000)->seq;
        WITHIN(s, 1000, sim_find(bob, chat, seen));
        assert_null(sim_find(bob, chat, unseen));
        scenario_acked(s, sim_post(bob, chat, "yes"), 1000);
    }
    scenario_end(&s);
}

/* A block also applies if the chat does not exist yet. The blocked sender gets an ack, but the message is not
 * delivered. */
TEST(block_applies_to_a_chat_created_later)
{
    sim *s = three_shards(502);
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_block(bob, "ann", true);
    WITHIN(s, 1000, sim_blocks(bob, "ann"));
    sim_run(s, 500);
    first_words(s, ann, "bob");
    sim_run(s, 2000);
    assert_int_equal(bob->n_got, 0);
    assert_int_equal(ann->n_got, 1);
    scenario_end(&s);
}

/* ---- message requests ---- */

TEST(message_request_hides_receipts_until_accepted)
{
    sim *s = three_shards(503);
    for (size_t i = 0; i < PAIRS; i++) {
        sim_client *ann = scenario_connect(s, pairs[i][0], "phone", "edge1");
        sim_client *bob = scenario_connect(s, pairs[i][1], "phone", "edge2");
        sim_client *laptop = scenario_connect(s, pairs[i][1], "laptop", "edge1");
        sim_want_requests(bob, true);
        WITHIN(s, 1000, sim_settings(laptop)->requests);
        const char *chat = first_words(s, ann, bob->user);
        WITHIN(s, 1000, sim_state(bob, chat)->request && sim_state(laptop, chat)->request);
        assert_true(listed(s, bob, chat)->request);
        sim_read(bob, chat, 1);
        sim_run(s, 2000);
        assert_int_equal(sim_state(ann, chat)->others_delivered_seq, 0);
        assert_int_equal(sim_state(ann, chat)->others_read_seq, 0);
        if (i % 2 == 0) {
            sim_chat_answer(laptop, chat, true);
        } else {
            scenario_acked(s, sim_post(laptop, chat, "hello"), 1000);
        }
        WITHIN(s, 1000, !sim_state(bob, chat)->request && sim_state(ann, chat)->others_read_seq == 1);
        assert_false(listed(s, bob, chat)->request);
    }
    scenario_end(&s);
}

/* After declining a message request, a user receives nothing from that chat until the user writes in it. The sender
 * does not learn that the request was declined. */
TEST(declined_message_request_stops_delivery_until_the_user_writes)
{
    sim *s = three_shards(504);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_want_requests(bob, true);
    WITHIN(s, 1000, sim_settings(bob)->requests);
    const char *chat = first_words(s, ann, "bob");
    WITHIN(s, 1000, sim_state(bob, chat)->request);
    sim_op *decline = sim_chat_answer(bob, chat, false);
    WITHIN(s, 1000, decline->state == OP_DONE && sim_state(bob, chat)->left);
    scenario_acked(s, sim_post(ann, chat, "hello?"), 1000);
    sim_run(s, 1000);
    assert_int_equal(bob->n_got, 1);
    uint64_t back = scenario_acked(s, sim_post(bob, chat, "I changed my mind"), 1000)->seq;
    WITHIN(s, 1000, sim_find(ann, chat, back) && !sim_state(bob, chat)->left);
    uint64_t next = scenario_acked(s, sim_post(ann, chat, "good"), 1000)->seq;
    WITHIN(s, 1000, sim_find(bob, chat, next));
    assert_int_equal(bob->n_got, 3);
    scenario_end(&s);
}

TEST(group_invitation_from_a_non_contact_is_a_message_request)
{
    sim *s = three_shards(505);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *cat = scenario_connect(s, "cat", "phone", "edge2");
    sim_want_requests(bob, true);
    scenario_acked(s, sim_send(bob, "cat", "I know you"), 1000);
    const char *strange = scenario_acked(s, sim_create(ann, "buy now", "bob", false), 1000)->chat;
    const char *known = scenario_acked(s, sim_create(cat, "us two", "bob", false), 1000)->chat;
    WITHIN(s, 1000, sim_find(bob, strange, 1) && sim_find(bob, known, 1) && sim_state(bob, strange)->request);
    assert_false(sim_state(bob, known)->request);
    sim_op *decline = sim_chat_answer(bob, strange, false);
    WITHIN(s, 1000, decline->state == OP_DONE);
    sim_op *list = sim_members(ann, strange);
    WITHIN(s, 1000, list->state == OP_DONE);
    assert_int_equal(list->answer->members->n_members, 1);
    scenario_end(&s);
}

/* Others can add a user to only a limited number of groups, counted across all shards. A user at that limit can still
 * create chats and receive direct messages. */
TEST(invitations_cannot_exhaust_a_users_chat_limit)
{
    sim *s = three_shards(508);
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *bots[10];
    sim_op *asked[10] = { NULL };
    for (int i = 0; i < 10; i++) {
        char name[16];
        snprintf(name, sizeof name, "bot%d", i);
        bots[i] = scenario_connect(s, name, "phone", "edge2");
    }
    for (int i = 0; i < STORE_USER_INVITED_MAX; i++) {
        asked[i % 10] = sim_create(bots[i % 10], "buy", "bob", false);
        if (i % 10 == 9) {
            WITHIN(s, 20000, asked[9]->state != OP_WAITING);
            sim_run(s, 60);
        }
    }
    for (int i = 0; i < 10; i++) {
        WITHIN(s, 20000, asked[i]->state == OP_DONE);
    }
    sim_run(s, 2000);
    /* bob is at the limit. Try ten more groups, so that they fall on different shards. */
    for (int i = 0; i < 10; i++) {
        sim_op *more = sim_create(bots[i], "buy more", "bob", false);
        WITHIN(s, 20000, more->state != OP_WAITING);
        assert_int_equal(more->state, OP_REFUSED);
        assert_int_equal(more->code, FAULT_TOO_MANY_CHATS);
    }
    const char *own = scenario_acked(s, sim_create(bob, "my own", "bot1", false), 5000)->chat;
    scenario_acked(s, sim_send(bots[2], "bob", "but I can write"), 5000);
    sim_op *add = sim_add(bob, own, "bot3"); /* a user below the limit can be added */
    scenario_acked(s, add, 5000);
    sim_settle(s); /* instead of scenario_end, whose checker would read 4,000 histories */
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

/* ---- reports ---- */

/* Checks the text of the only reported message. */
static void expect_report(sim *s, const char *chat, const char *text)
{
    char qid[100];
    Mesh__ReportsRead ask = MESH__REPORTS_READ__INIT;
    Mesh__Msg answer = MESH__MSG__INIT;
    mesh_arena *arena = mesh_arena_new();
    snprintf(qid, sizeof qid, "default/%s", chat);
    store_reports_read(sim_store_at(s, sim_leader(s, sim_shard(s, qid)))->fsm, arena, &ask, &answer);
    assert_int_equal(answer.report_page->n_items, 1);
    const Mesh__ReportItem *item = answer.report_page->items[0];
    assert_memory_equal(item->entry->body.data, text, strlen(text));
    assert_string_equal(item->complaints[0]->reason, "rude");
    mesh_arena_destroy(&arena);
}

/* The operator sees the reported text even after it is edited or deleted, or the chat moves to another shard. */
TEST(report_keeps_the_original_message_text)
{
    sim *s = three_shards(506);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    const char *chat = first_words(s, ann, "bob");
    uint64_t seq = scenario_acked(s, sim_post(ann, chat, "something rude"), 1000)->seq;
    sim_op *report = sim_report(bob, chat, seq, "rude");
    WITHIN(s, 1000, report->state == OP_DONE);
    scenario_acked(s, sim_change_message(ann, SIM_EDIT, chat, seq, "something nice"), 1000);
    expect_report(s, chat, "something rude");
    scenario_acked(s, sim_change_message(ann, SIM_DELETE, chat, seq, ""), 1000);
    char qid[100];
    snprintf(qid, sizeof qid, "default/%s", chat);
    uint32_t to = (sim_shard(s, qid) + 1) % 3;
    assert_true(sim_move_slot(s, sim_slot(s, qid), to));
    WITHIN(s, 5000, sim_shard(s, qid) == to && !sim_moving(s));
    expect_report(s, chat, "something rude");
    scenario_end(&s);
}

/* ---- names ---- */

TEST(lists_and_entries_show_current_display_names)
{
    sim *s = three_shards(507);
    for (size_t i = 0; i < PAIRS; i++) {
        sim_client *ann = scenario_connect(s, pairs[i][0], "phone", "edge1");
        sim_client *bob = scenario_connect(s, pairs[i][1], "phone", "edge2");
        const char *chat = first_words(s, ann, bob->user);
        const char *group = scenario_acked(s, sim_create(bob, "all", ann->user, false), 1000)->chat;
        static const char *const names[] = { "Ann", "Ann Other" };
        for (size_t n = 0; n < 2; n++) {
            sim_op *named = sim_profile(ann, names[n]);
            WITHIN(s, 1000, named->state == OP_DONE);
            sim_run(s, 1000);
            assert_string_equal(listed(s, bob, chat)->peer_name, names[n]);
            sim_op *list = sim_members(bob, group);
            WITHIN(s, 1000, list->state == OP_DONE);
            assert_string_equal(list->answer->members->members[0]->user, ann->user);
            assert_string_equal(list->answer->members->members[0]->name, names[n]);
        }
        uint64_t role = scenario_acked(s, sim_role(bob, group, ann->user, CLIENT__ROLE__ROLE_ADMIN), 1000)->seq;
        WITHIN(s, 1000, sim_find(bob, group, role));
        /* entries about users include their names */
        const Client__Message *entry = sim_find(bob, group, role)->message;
        assert_int_equal(entry->n_user_names, 1);
        assert_string_equal(entry->user_names[0], names[1]);
        sim_op *history = sim_history(bob, group, 0, 0, true, 50);
        WITHIN(s, 1000, history->state == OP_DONE);
        entry = history->answer->page->messages[0];
        assert_string_equal(entry->users[1], ann->user);
        assert_string_equal(entry->user_names[1], names[1]);
    }
    scenario_end(&s);
}
