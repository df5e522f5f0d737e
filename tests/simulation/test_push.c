/* Push notifications: a device is notified of messages that its user has not seen, and of nothing else. */
#include "scenario.h"

#include "store/push/pusher.h"

#define NOTIFY_MS (STORE_PUSH_ACTIVE_MS + 3000) /* all due notifications are sent within this time */

static sim *new_cluster(uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2, .routers = 2, .pushes = 1, .seed = seed });
}

/* Registers a phone for push notifications and disconnects it. */
static sim_client *offline_phone(sim *s, const char *user, const char *token)
{
    sim_client *phone = scenario_connect(s, user, "phone", "edge1");
    sim_op *op = sim_register(phone, token);
    WITHIN(s, 2000, op->state == OP_DONE);
    sim_bye(phone);
    /* Right after a ring change, routers do not answer the store's queries about which users are active. Wait until
     * they do. */
    sim_run(s, 5000);
    return phone;
}

TEST(offline_device_is_notified_once_per_message)
{
    sim *s = new_cluster(801);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_send(ann, "bob", "hi");
    sim_run(s, STORE_PUSH_WAIT_MS - 200);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    WITHIN(s, 1000, sim_notified(s, "bob", "phone") == 1);
    const sim_notification *ring = sim_last_notification(s, "bob", "phone");
    assert_int_equal(ring->messages, 1);
    assert_int_equal(ring->badge, 1);
    sim_run(s, 2 * STORE_PUSH_TIMEOUT_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 1);
    sim_send(ann, "bob", "are you there?");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 2);
    ring = sim_last_notification(s, "bob", "phone");
    /* `messages` also counts the message from the first notification, because a phone that was switched off receives
     * only the last notification. */
    assert_int_equal(ring->messages, 2);
    assert_int_equal(ring->chats, 1);
    assert_int_equal(ring->unseen, 1);
    scenario_end(&s);
}

/* The laptop receives every message, but the user is not active on it. */
TEST(inactive_connected_device_does_not_suppress_notifications)
{
    sim *s = new_cluster(802);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    sim_send(ann, "bob", "hi");
    WITHIN(s, 1000, laptop->n_got == 1);
    WITHIN(s, STORE_PUSH_WAIT_MS + 500, sim_notified(s, "bob", "phone") == 1);
    scenario_end(&s);
}

TEST(active_device_suppresses_notifications)
{
    sim *s = new_cluster(803);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    sim_activity(laptop, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    sim_run(s, 500);
    sim_send(ann, "bob", "hi");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    sim_activity(laptop, CLIENT__ACTIVITY__ACTIVITY_INACTIVE); /* he stops using the laptop */
    sim_run(s, 500);
    sim_send(ann, "bob", "lunch?");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 1);
    assert_int_equal(sim_last_notification(s, "bob", "phone")->messages, 1);
    scenario_end(&s);
}

/* The laptop receives the message in the background, and then bob becomes active on it. */
TEST(becoming_active_in_time_cancels_the_notification)
{
    sim *s = new_cluster(804);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    sim_send(ann, "bob", "hi");
    WITHIN(s, 1000, laptop->n_got == 1);
    sim_run(s, 500);
    sim_activity(laptop, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    scenario_end(&s);
}

TEST(reading_or_replying_cancels_the_notification)
{
    sim *s = new_cluster(805);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->chat;
    sim_read(laptop, chat, 1);
    sim_run(s, NOTIFY_MS);
    sim_send(ann, "bob", "how are you?");
    sim_run(s, 300);
    sim_send(laptop, "ann", "fine");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    scenario_end(&s);
}

TEST(muted_chat_sends_no_notification)
{
    sim *s = new_cluster(806);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->chat;
    sim_read(laptop, chat, 1);
    sim_chat_mute(laptop, chat, SIM_WALL_MS + 3600 * 1000);
    sim_run(s, 500);
    sim_send(ann, "bob", "psst");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    sim_chat_mute(laptop, chat, 0);
    sim_run(s, 500);
    sim_send(ann, "bob", "hello?");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 1);
    assert_int_equal(sim_last_notification(s, "bob", "phone")->messages, 2);
    scenario_end(&s);
}

/* A second user registers the same push token, as happens when a phone changes owner without a logout. */
TEST(push_token_belongs_to_its_latest_user_only)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .pushes = 1, .seed = 807 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "the-same-token");
    offline_phone(s, "cat", "the-same-token");
    sim_send(ann, "bob", "are you still there?");
    sim_send(ann, "cat", "hi");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    assert_int_equal(sim_notified(s, "cat", "phone"), 1);
    scenario_end(&s);
}

TEST(unregistered_device_is_not_notified)
{
    sim *s = new_cluster(808);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    sim_client *phone = offline_phone(s, "bob", "token-1");
    sim_hello(phone, "edge1");
    sim_register(phone, NULL);
    sim_run(s, 1000);
    sim_bye(phone);
    sim_send(ann, "bob", "hi");
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    scenario_end(&s);
}

/* While no push node is running, messages are still delivered. When a push node starts, a single notification covers
 * all of those messages. */
TEST(notifications_wait_for_a_push_node)
{
    sim *s = new_cluster(809);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge2");
    offline_phone(s, "bob", "token-1");
    sim_kill(s, "push1");
    for (int i = 0; i < 20; i++) {
        scenario_acked(s, sim_send(ann, "bob", "again"), 500);
        sim_run(s, 3000);
    }
    assert_int_equal(sim_notified(s, "bob", "phone"), 0);
    sim_start(s, "push1");
    WITHIN(s, 5000, sim_notified(s, "bob", "phone") == 1);
    assert_int_equal(sim_last_notification(s, "bob", "phone")->messages, 20);
    sim_run(s, NOTIFY_MS);
    assert_int_equal(sim_notified(s, "bob", "phone"), 1);
    scenario_end(&s);
}
