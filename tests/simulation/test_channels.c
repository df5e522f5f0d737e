/* Tests channels on a simulated cluster: restoring from a backup, retrying a request after the sender was removed from
 * the channel, and repeating a delivery. */
#include "scenario.h"

static sim_client *connect_user(sim *s, const char *user)
{
    sim_client *c = sim_client_new(s, user, "phone");
    c->channels = true;
    sim_hello(c, NULL);
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static const sim_op *finished(const sim_op *op, sim_op_state state)
{
    WITHIN(op->by->s, 10000, op->state != OP_WAITING);
    assert_int_equal(op->state, state);
    return op;
}

static bool has_notice(const sim_client *c, Client__NoticeReason reason, uint64_t last_seq)
{
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__ChannelNotice *notice = c->got[i].message->notice;
        if (notice && notice->reason == reason && notice->last_seq == last_seq) {
            return true;
        }
    }
    return false;
}

static unsigned long long notices_sent(sim *s)
{
    return scenario_store_metric(s, "store1", "parley_store_channel_notices_total") +
           scenario_store_metric(s, "store2", "parley_store_channel_notices_total");
}

static bool lists(sim_client *c, const char *chat)
{
    const Client__ChatList *list = finished(sim_chats(c, 0), OP_DONE)->answer->chats;
    return list->n_chats == 1 && strcmp(list->chats[0]->chat, chat) == 0 &&
           list->chats[0]->role == CLIENT__ROLE__ROLE_MEMBER;
}

TEST(restore_keeps_subscribers_bans_and_invites_and_notifies_again)
{
    const Client__NoticeReason news = CLIENT__NOTICE_REASON__NOTICE_REASON_NEWS;
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 1, .shards = 2, .seed = 563 });
    sim_client *ann = connect_user(s, "ann"), *waiting = connect_user(s, "bob"), *notified = connect_user(s, "cyd");
    sim_client *banned = connect_user(s, "dan"), *late = connect_user(s, "eve");
    const char *chat = scenario_acked(s, sim_create_channel(ann, "news"), 1000)->chat;
    scenario_acked(s, sim_add(ann, chat, "bob cyd dan"), 1000);
    scenario_acked(s, sim_ban(ann, chat, "dan", false), 1000);
    const char *invite = finished(sim_invite(ann, chat, 1), OP_DONE)->answer->invite->invite;
    uint64_t seq = scenario_acked(s, sim_post(ann, chat, "before"), 1000)->seq;
    WITHIN(s, 12000, has_notice(waiting, news, seq) && has_notice(notified, news, seq));
    finished(sim_read(waiting, chat, seq), OP_DONE);
    assert_true(sim_backup_make(s));

    scenario_acked(s, sim_ban(ann, chat, "dan", true), 1000);
    scenario_acked(s, sim_remove(ann, chat, "cyd"), 1000);
    finished(sim_join(late, invite), OP_DONE);
    scenario_acked(s, sim_post(ann, chat, "lost"), 1000);
    assert_true(sim_restore(s));
    for (sim_client *c = sim_clients(s); c; c = c->next) {
        WITHIN(s, 20000, !c->channels || (sim_live(c) && c->resyncs == 2));
    }
    sim_run(s, 12000);
    /* After the restore, bob and cyd are each sent one notice that says that they are subscribed. */
    assert_int_equal(notices_sent(s), 2);
    assert_true(lists(waiting, chat) && lists(notified, chat) && !lists(late, chat));

    /* A subscriber who was notified of a post normally gets no further notification before reading the channel. At the
     * time of the backup, bob had read the channel and cyd had not. Both must still be notified of the first post after
     * the restore. */
    assert_int_equal(scenario_acked(s, sim_post(ann, chat, "after"), 10000)->seq, seq + 1);
    WITHIN(s, 12000, has_notice(waiting, news, seq + 1) && has_notice(notified, news, seq + 1));
    assert_false(has_notice(late, news, seq + 1) || has_notice(banned, news, seq + 1));
    finished(sim_join(banned, invite), OP_REFUSED);
    /* The single-use invite link works again, because the restore undid eve's earlier join. */
    finished(sim_join(late, invite), OP_DONE);
    finished(sim_join(connect_user(s, "fay"), invite), OP_REFUSED);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(restore_keeps_the_order_of_read_and_unread_channels)
{
    enum { CHANNELS = 6 };
    const char *chats[CHANNELS];
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 565 });
    sim_client *ann = connect_user(s, "ann"), *bob = connect_user(s, "bob");
    for (size_t i = 0; i < CHANNELS; i++) {
        chats[i] = scenario_acked(s, sim_create_channel(ann, "news"), 1000)->chat;
        scenario_acked(s, sim_add(ann, chats[i], "bob"), 1000);
        scenario_acked(s, sim_post(ann, chats[i], "with a notice"), 1000);
        sim_run(s, 12000);
        uint64_t seq = scenario_acked(s, sim_post(ann, chats[i], "without a notice"), 1000)->seq;
        if (i % 2 == 0) {
            finished(sim_read(bob, chats[i], seq), OP_DONE);
        }
    }
    /* The last post waits for the channel's next pass, so its notice must still arrive after the restore. */
    uint64_t seq = scenario_acked(s, sim_post(ann, chats[0], "starts a pass"), 1000)->seq;
    sim_run(s, 500);
    finished(sim_read(bob, chats[0], seq), OP_DONE);
    scenario_acked(s, sim_post(ann, chats[2], "overtakes"), 1000);
    sim_run(s, 500);
    scenario_acked(s, sim_post(ann, chats[0], "waits"), 1000);
    assert_string_equal(finished(sim_chats(bob, 0), OP_DONE)->answer->chats->chats[0]->chat, chats[2]);
    assert_true(sim_backup_make(s) && sim_restore(s));
    WITHIN(s, 20000, sim_live(bob) && bob->resyncs == 2);
    sim_run(s, 12000);
    const Client__ChatList *list = finished(sim_chats(bob, 0), OP_DONE)->answer->chats;
    assert_int_equal(list->n_chats, 3); /* the first page */
    assert_string_equal(list->chats[0]->chat, chats[0]);
    assert_string_equal(list->chats[1]->chat, chats[2]);
    assert_string_equal(list->chats[2]->chat, chats[5]);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(mentions_of_all_subscribers_follow_reads_deletions_and_a_restore)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 566 });
    const char *const names[] = { "bob", "cyd", "dan", "eve" }; /* some are on another shard than the channel */
    sim_client *ann = connect_user(s, "ann"), *readers[4];
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.mention_all = CLIENT__ROLE__ROLE_ADMIN;
    const char *chat = scenario_acked(s, sim_create_channel(ann, "news"), 1000)->chat;
    scenario_acked(s, sim_rules(ann, chat, rules), 1000);
    scenario_acked(s, sim_add(ann, chat, "bob cyd dan eve"), 1000);
    uint64_t first = scenario_acked(s, sim_mention(ann, chat, "", "read"), 1000)->seq;
    scenario_acked(s, sim_mention(ann, chat, "", "deleted"), 1000);
    scenario_acked(s, sim_mention(ann, chat, "", "kept"), 1000);
    for (size_t i = 0; i < 4; i++) {
        readers[i] = connect_user(s, names[i]);
        WITHIN(s, 12000, sim_state(readers[i], chat)->mentions == 3);
        finished(sim_read(readers[i], chat, first), OP_DONE);
        WITHIN(s, 1000, sim_state(readers[i], chat)->mentions == 2);
    }
    /* The backup has the deletion, but the subscribers' shards do not know of it yet. */
    scenario_acked(s, sim_change_message(ann, SIM_DELETE, chat, first + 1, ""), 1000);
    assert_int_equal(sim_state(readers[0], chat)->mentions, 2);
    assert_true(sim_backup_make(s));
    scenario_acked(s, sim_mention(ann, chat, "", "lost"), 1000);
    assert_true(sim_restore(s));
    sim_run(s, 30000);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(sim_state(readers[i], chat)->mentions, 1);
        finished(sim_read(readers[i], chat, first + 2), OP_DONE);
        WITHIN(s, 1000, sim_state(readers[i], chat)->mentions == 0);
    }
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

TEST(retry_by_a_removed_subscriber_gets_the_original_ack)
{
    sim *s = scenario_new(1, 1, 564);
    sim_client *ann = connect_user(s, "ann"), *bob = connect_user(s, "bob");
    const char *chat = scenario_acked(s, sim_create_channel(ann, "news"), 1000)->chat;
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.post = CLIENT__ROLE__ROLE_MEMBER;
    scenario_acked(s, sim_rules(ann, chat, rules), 1000);
    scenario_acked(s, sim_add(ann, chat, "bob"), 1000);
    uint64_t seq = scenario_acked(s, sim_post(bob, chat, "helo"), 1000)->seq;
    sim_op *edit = sim_change_message(bob, SIM_EDIT, chat, seq, "hello");
    const Client__Sent *first = scenario_acked(s, edit, 1000);
    scenario_acked(s, sim_remove(ann, chat, "bob"), 1000);
    scenario_acked(s, sim_post(ann, chat, "later"), 1000);
    const Client__Sent *second = scenario_acked(s, sim_again(bob, edit), 1000);
    assert_true(second->dup);
    assert_int_equal(second->seq, first->seq);
    assert_int_equal(second->message_id, first->message_id);
    sim_destroy(&s);
}

TEST(repeated_delivery_of_an_entry_does_not_replace_a_later_notice)
{
    sim *s = scenario_new(1, 1, 567);
    sim_client *ann = connect_user(s, "ann"), *bob = connect_user(s, "bob");
    const char *chat = scenario_acked(s, sim_create(ann, "news", "bob", false), 1000)->chat;
    WITHIN(s, 1000, bob->n_got == 1);
    sim_run(s, 1000);
    /* The conversion gives bob an entry and then a notice. The store repeats the entry while bob's session still waits
     * for the notice. */
    sim_lose(s, "store1", "router1", MESH__MSG__BODY_DELIVERED, UINT32_MAX);
    sim_lose(s, "router1", "store1", MESH__MSG__BODY_INBOX_PAGE, UINT32_MAX);
    uint64_t seq = scenario_acked(s, sim_convert(ann, chat, true), 1000)->seq;
    sim_run(s, 8000);
    assert_int_equal(bob->n_got, 2);
    assert_int_equal(bob->got[1].message->seq, seq);
    sim_lose_none(s);
    WITHIN(s, 20000, has_notice(bob, CLIENT__NOTICE_REASON__NOTICE_REASON_ROSTER, seq));
    assert_int_equal(bob->n_got, 3);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}
