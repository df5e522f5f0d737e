/* Unread counts, mentions, and delivery and read receipts across devices, crashes and offline periods. After each test,
 * the checker recounts them from the entries (tests/simulator/check_list.c). */
#include "scenario.h"

static const Client__Summary *listed(sim *s, sim_client *c, const char *chat)
{
    uint64_t before = 0;
    for (bool more = true; more;) {
        sim_op *list = sim_chats(c, before);
        WITHIN(s, 2000, list->state == OP_DONE);
        const Client__ChatList *page = list->answer->chats;
        for (size_t i = 0; i < page->n_chats; i++) {
            before = page->chats[i]->inbox_seq;
            if (strcmp(page->chats[i]->chat, chat) == 0) {
                return page->chats[i];
            }
        }
        more = page->has_more;
    }
    fail_msg("%s does not list %s", c->name, chat);
    return NULL;
}

TEST(unread_and_mention_counts_agree_on_all_devices)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 541 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    char leader[32];
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *g = scenario_group_at(s, ann, "bob cat", shard);
        scenario_acked(s, sim_post(ann, g, "one"), 1000);
        uint64_t first = scenario_acked(s, sim_mention(ann, g, "bob", "two, bob"), 1000)->seq;
        scenario_acked(s, sim_mention(ann, g, "", "three, all of you"), 1000);
        scenario_acked(s, sim_mention(ann, g, "cat zoe", "four, cat"), 1000);
        WITHIN(s, 1000, sim_state(bob, g)->mentions == 2);
        scenario_leader(s, shard, leader);
        sim_kill(s, leader);
        WITHIN(s, 10000, sim_leader(s, shard));
        sim_start(s, leader);
        sim_run(s, 3000);
        assert_int_equal(listed(s, bob, g)->unread, 4);
        assert_int_equal(listed(s, bob, g)->mentions, 2);
        sim_read(bob, g, first);
        WITHIN(s, 5000, sim_state(bob, g)->mentions == 1);
        char device[16];
        snprintf(device, sizeof device, "new%u", shard);
        sim_client *fresh = scenario_connect(s, "bob", device, "edge1"); /* starts with a resync */
        WITHIN(s, 1000, sim_state(fresh, g)->mentions == 1);
        assert_int_equal(listed(s, fresh, g)->unread, 2);
        scenario_acked(s, sim_post(bob, g, "yes?"), 2000); /* posting marks all earlier messages as read */
        WITHIN(s, 1000, sim_state(bob, g)->mentions == 0 && sim_state(fresh, g)->mentions == 0);
        assert_int_equal(listed(s, fresh, g)->unread, 0);
    }
    scenario_end(&s);
}

TEST(new_message_unarchives_a_chat_unless_it_is_muted)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 542 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *loud = scenario_group_at(s, ann, "bob", shard);
        const char *muted = scenario_group_at(s, ann, "bob", shard);
        WITHIN(s, 1000, sim_find(bob, muted, 1));
        sim_chat_archive(bob, loud, false);
        sim_chat_archive(bob, muted, false);
        sim_chat_mute(bob, muted, SIM_WALL_MS + 3600000);
        WITHIN(s, 1000, sim_state(laptop, muted)->archived && sim_state(laptop, muted)->muted_until_ms);
        scenario_acked(s, sim_post(ann, loud, "hey"), 1000);
        scenario_acked(s, sim_post(ann, muted, "hey"), 1000);
        WITHIN(s, 1000, !sim_state(laptop, loud)->archived && !sim_state(bob, loud)->archived);
        sim_run(s, 1000);
        assert_true(sim_state(laptop, muted)->archived);
    }
    scenario_end(&s);
}

TEST(read_all_clears_unread_counts_and_marks_on_all_shards)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 3, .seed = 543 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "bob", "laptop", "edge1");
    const char *chats[3];
    for (uint32_t shard = 0; shard < 3; shard++) {
        chats[shard] = scenario_group_at(s, ann, "bob", shard);
        scenario_acked(s, sim_post(ann, chats[shard], "hey"), 1000);
        WITHIN(s, 1000, sim_find(bob, chats[shard], 2));
    }
    sim_read(bob, chats[0], 2);
    sim_chat_unread(bob, chats[0], false);
    WITHIN(s, 1000, sim_state(laptop, chats[0])->marked_unread);
    sim_read_all(laptop);
    for (uint32_t shard = 0; shard < 3; shard++) {
        WITHIN(s, 2000, sim_state(bob, chats[shard])->read_seq == 2 && !sim_state(bob, chats[shard])->marked_unread);
        assert_int_equal(listed(s, bob, chats[shard])->unread, 0);
    }
    scenario_end(&s);
}

/* ---- receipts in groups ---- */

static unsigned readers(sim *s, sim_client *c, const char *chat, uint64_t seq)
{
    unsigned n = 0;
    sim_op *who = sim_who(c, chat, seq);
    WITHIN(s, 1000, who->state == OP_DONE);
    for (size_t i = 0; i < who->answer->who->n_users; i++) {
        n += who->answer->who->users[i]->read ? 1 : 0;
    }
    return n;
}

TEST(group_receipts_wait_for_all_members)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .seed = 544 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    sim_client *cat = scenario_connect(s, "cat", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "cat", "laptop", "edge2");
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *g = scenario_group_at(s, ann, "bob cat", shard);
        sim_op *open = sim_hide_read(cat, false);
        WITHIN(s, 1000, open->state == OP_DONE);
        sim_run(s, 500);
        sim_bye(cat);
        sim_bye(laptop);
        uint64_t seq = scenario_acked(s, sim_post(ann, g, "all of you"), 1000)->seq;
        sim_read(bob, g, seq);
        sim_run(s, 1000);
        assert_true(sim_state(ann, g)->others_delivered_seq < seq && sim_state(ann, g)->others_read_seq < seq);
        assert_int_equal(readers(s, ann, g, seq), 1);
        sim_hello(cat, "edge1");
        WITHIN(s, 2000, sim_state(ann, g)->others_delivered_seq == seq);
        sim_read(cat, g, seq);
        WITHIN(s, 1000, sim_state(ann, g)->others_read_seq == seq);
        assert_int_equal(readers(s, ann, g, seq), 2);

        /* The sender gets a read receipt without waiting for a member who hides read receipts. That member's read
         * marker still syncs across their own devices. */
        sim_hello(laptop, "edge2");
        sim_hide_read(cat, true);
        WITHIN(s, 2000, sim_live(laptop) && sim_settings(laptop)->hide_read);
        sim_run(s, 500);
        uint64_t next = scenario_acked(s, sim_post(ann, g, "and you?"), 1000)->seq;
        sim_read(cat, g, next);
        WITHIN(s, 1000, sim_state(laptop, g)->read_seq == next);
        sim_run(s, 500);
        assert_int_equal(readers(s, ann, g, next), 0);
        sim_read(bob, g, next);
        WITHIN(s, 1000, sim_state(ann, g)->others_read_seq == next);
    }
    scenario_end(&s);
}

/* bob's device acks a message, but the router crashes before the ack reaches the store. ann must still get the delivery
 * receipt when the device attaches again. */
TEST(lost_inbox_ack_is_recovered_at_the_next_attach)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 545 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    sim_lose(s, "store1", "router1", MESH__MSG__BODY_INBOX_ACK, 1000);
    sim_lose(s, "store2", "router1", MESH__MSG__BODY_INBOX_ACK, 1000);
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "hi"), 1000)->chat;
    WITHIN(s, 1000, bob->n_got == 1);
    sim_run(s, 1000);
    assert_int_equal(sim_state(ann, chat)->others_delivered_seq, 0);
    sim_lose_none(s);
    sim_kill(s, "router1");
    sim_start(s, "router1");
    WITHIN(s, 10000, sim_state(ann, chat)->others_delivered_seq == 1);
    scenario_end(&s);
}
