/* Per-user state (last write wins) reaches all of a user's devices, and delivery and read receipts reach the sender. */
#include "scenario.h"

/* Sends a first message from ann to bob and returns the ID of their chat. */
static const char *first_word(sim *s, sim_client *ann)
{
    return scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->chat;
}

TEST(sender_gets_delivery_and_then_read_receipts)
{
    sim *s = scenario_new(2, 2, 71);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    const char *chat = first_word(s, ann);
    WITHIN(s, 1000, sim_state(ann, chat)->others_delivered_seq == 1);
    assert_int_equal(sim_state(ann, chat)->others_read_seq, 0);
    sim_read(bob, chat, 1);
    WITHIN(s, 1000, sim_state(ann, chat)->others_read_seq == 1);
    scenario_end(&s);
}

/* The message is delivered and read while the sender is offline. */
TEST(offline_sender_gets_receipts_after_reconnecting)
{
    sim *s = scenario_new(2, 2, 72);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = first_word(s, ann);
    sim_bye(ann);
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_read(bob, chat, 1);
    sim_run(s, 1000);
    assert_int_equal(sim_state(ann, chat)->others_read_seq, 0);
    sim_hello(ann, "edge2");
    WITHIN(s, 1000, sim_state(ann, chat)->others_read_seq == 1 && sim_state(ann, chat)->others_delivered_seq == 1);
    scenario_end(&s);
}

TEST(read_marker_syncs_to_other_devices)
{
    sim *s = scenario_new(2, 2, 73);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *phone = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge2");
    const char *chat = first_word(s, ann);
    for (int i = 0; i < 4; i++) {
        sim_send(ann, "bob", "and");
    }
    WITHIN(s, 1000, phone->n_got == 5 && laptop->n_got == 5);
    sim_read(phone, chat, 4);
    WITHIN(s, 1000, sim_state(laptop, chat)->read_seq == 4);
    assert_int_equal(sim_state(laptop, chat)->read_count, 4); /* one unread */
    WITHIN(s, 1000, sim_state(phone, chat)->read_count == 4);
    scenario_end(&s);
}

TEST(chat_settings_sync_to_other_devices)
{
    sim *s = scenario_new(2, 2, 74);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge2");
    const char *chat = first_word(s, ann);
    sim_chat_mute(ann, chat, 99);
    sim_chat_pin(ann, chat, false);
    sim_chat_archive(ann, chat, false);
    sim_chat_unread(ann, chat, false);
    sim_draft(ann, chat, "not yet");
    sim_hide_read(ann, true);
    const Client__ChatState *is = NULL;
    WITHIN(s, 1000, sim_settings(laptop)->hide_read);
    WITHIN(s, 1000,
           (is = sim_state(laptop, chat))->muted_until_ms == 99 && is->pinned && is->archived && is->marked_unread &&
               strcmp(is->draft, "not yet") == 0);
    sim_chat_pin(laptop, chat, true);
    sim_draft(laptop, chat, "");
    WITHIN(s, 1000, !sim_state(ann, chat)->pinned && sim_state(ann, chat)->draft[0] == 0);
    scenario_end(&s);
}

static uint32_t outcome(const sim_op *op)
{
    WITHIN(op->by->s, 1000, op->state != OP_WAITING);
    return op->state == OP_DONE ? FAULT_NONE : op->code;
}

TEST(unread_mark_names_a_message_until_it_is_cleared)
{
    sim *s = scenario_new(2, 2, 78);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge2");
    const char *chat = first_word(s, ann);
    const uint64_t id = scenario_acked(s, sim_send(ann, "bob", "and"), 1000)->message_id;
    WITHIN(s, 1000, bob->n_got == 2);
    assert_int_equal(outcome(sim_read(bob, chat, 2)), FAULT_NONE);
    assert_int_equal(outcome(sim_chat_unread_from(bob, chat, 3, 0)), FAULT_NOT_FOUND);
    assert_int_equal(outcome(sim_chat_unread_from(bob, chat, 1, id)), FAULT_NOT_FOUND);
    assert_false(sim_state(laptop, chat)->marked_unread);
    enum { READ, READ_ALL, OFF, PLAIN_MARK, WAYS };
    for (unsigned way = 0; way < WAYS; way++) {
        sim_chat_unread_from(bob, chat, 2, id);
        WITHIN(s, 1000, sim_state(laptop, chat)->unread_seq == 2);
        sim_chat_unread_from(bob, chat, 1, 0);
        WITHIN(s, 1000, sim_state(laptop, chat)->unread_seq == 1);
        const sim_op *list = sim_chats(laptop, 0);
        assert_int_equal(outcome(list), FAULT_NONE);
        const Client__Summary *summary = list->answer->chats->chats[0];
        assert_true(summary->unread == 0 && summary->read_seq == 2 && sim_state(ann, chat)->others_read_seq == 2);
        if (way == READ) {
            sim_read(bob, chat, 2);
        } else if (way == READ_ALL) {
            sim_read_all(bob);
        } else {
            sim_chat_unread(bob, chat, way == OFF);
        }
        WITHIN(s, 1000, sim_state(laptop, chat)->unread_seq == 0);
        assert_int_equal(sim_state(laptop, chat)->marked_unread, way == PLAIN_MARK);
    }
    scenario_end(&s);
}

/* Updates of per-user state are not acked. Here the last update is lost between router and edge. The edge detects the
 * loss, because the router periodically reports the sequence number of the latest update (state_seq). */
TEST(lost_state_update_is_recovered_by_the_head_check)
{
    sim *s = scenario_new(1, 1, 75);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge1");
    const char *chat = first_word(s, ann);
    sim_run(s, 1000);
    sim_lose(s, "edge1", "router1", MESH__MSG__BODY_STATE_NEWS, 1);
    sim_chat_pin(ann, chat, false);
    sim_run(s, 200);
    assert_false(sim_state(laptop, chat)->pinned);
    WITHIN(s, ROUTER_HEADS_MS + 500, sim_state(laptop, chat)->pinned && sim_state(ann, chat)->pinned);
    scenario_end(&s);
}

/* The leader commits the change and crashes before it sends the update. */
TEST(state_update_lost_in_a_leader_crash_is_recovered)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 76 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge1");
    const char *chat = first_word(s, ann);
    char leader[32];
    scenario_leader(s, 0, leader);
    sim_run(s, 8000);
    sim_lose(s, "router1", leader, MESH__MSG__BODY_STATE_NEWS, 1);
    sim_op *pin = sim_chat_pin(ann, chat, false);
    WITHIN(s, 1000, pin->state == OP_DONE);
    sim_kill(s, leader);
    assert_false(sim_state(laptop, chat)->pinned);
    WITHIN(s, 2 * ROUTER_HEADS_MS + 3000, sim_state(laptop, chat)->pinned && sim_state(ann, chat)->pinned);
    scenario_end(&s);
}

static void random_change(sim *s, sim_client *by, sim_client *other, const char *chat, int i)
{
    char draft[32];
    snprintf(draft, sizeof draft, "draft %d", i);
    switch (sim_random(s, 8)) {
    case 0:
        sim_chat_pin(by, chat, sim_random(s, 2));
        break;
    case 1:
        sim_draft(by, chat, draft);
        break;
    case 2:
        sim_chat_unread(by, chat, sim_random(s, 2));
        break;
    case 3:
        sim_read_all(by);
        break;
    case 4:
        sim_read(by, chat, 1 + sim_random(s, by->n_got));
        break;
    case 5:
        sim_chat_archive(by, chat, sim_random(s, 2));
        break;
    default:
        sim_send(other, "ann", "more");
        break;
    }
}

static void inject_fault(sim *s, int i)
{
    char store[32], router[32];
    snprintf(store, sizeof store, "store%d", 1 + i % 6);
    snprintf(router, sizeof router, "router%d", 1 + i % 2);
    switch (i % 5) {
    case 0:
        sim_kill(s, store);
        sim_run(s, 1500);
        sim_start(s, store);
        break;
    case 1:
        sim_kill(s, router);
        sim_run(s, 500);
        sim_start(s, router);
        break;
    case 2:
        sim_move_slot(s, sim_slot(s, "default/ann"), sim_shard(s, "default/ann") == 0 ? 1 : 0);
        break;
    default:
        sim_lose(s, "edge1", NULL, MESH__MSG__BODY_STATE_NEWS, 2);
        break;
    }
}

/* Two devices connect and disconnect while stores and routers crash, slots move and updates are lost. Both must end
 * with the same state as a device that stayed online, and the checker compares that with the store. */
TEST(state_converges_on_devices_that_were_offline)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 77 });
    sim_client *always = scenario_connect(s, "ann", "always", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *away[2] = { scenario_connect(s, "ann", "phone", "edge1"),
                            scenario_connect(s, "ann", "laptop", "edge2") };
    const char *chats[3] = { first_word(s, always) };
    chats[1] = scenario_acked(s, sim_create(always, "one", "bob", false), 1000)->chat;
    chats[2] = scenario_acked(s, sim_create(bob, "two", "ann", false), 1000)->chat;
    WITHIN(s, 1000, always->n_got >= 3);
    for (int i = 0; i < 150; i++) {
        sim_client *c = away[sim_random(s, 2)];
        if (sim_random(s, 10) == 0) {
            if (c->stay_away) {
                sim_hello(c, NULL);
            } else {
                sim_bye(c);
            }
        }
        random_change(s, sim_random(s, 2) ? always : c, bob, chats[sim_random(s, 3)], i);
        if (i % 15 == 14) {
            inject_fault(s, i / 15);
        }
        sim_run(s, (mesh_ms)sim_random(s, 300));
    }
    sim_lose_none(s);
    sim_settle(s);
    assert_true(sim_same_state(always, away[0]));
    assert_true(sim_same_state(always, away[1]));
    scenario_end(&s);
}
