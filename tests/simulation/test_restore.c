/* Restore from a backup: later changes are undone, and every device resyncs to the same state, whether or not it was
 * online. */
#include "scenario.h"

TEST(restore_undoes_later_changes_and_resyncs_all_devices)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 561 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *laptop = scenario_connect(s, "ann", "laptop", "edge2");
    sim_client *away = scenario_connect(s, "ann", "tablet", "edge2");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    const char *chat = scenario_acked(s, sim_send(bob, "ann", "before"), 1000)->chat;
    sim_chat_pin(ann, chat, false);
    sim_draft(ann, chat, "not yet");
    assert_true(sim_backup_make(s));
    sim_bye(away);
    uint64_t lost = scenario_acked(s, sim_post(bob, chat, "after"), 2000)->seq;
    const sim_op *unpin = sim_chat_pin(ann, chat, true), *read = sim_read(ann, chat, lost);
    /* Wait for the responses. Otherwise the client would retry both requests after the restore. */
    WITHIN(s, 2000, unpin->state == OP_DONE && read->state == OP_DONE);
    WITHIN(s, 2000, !sim_state(laptop, chat)->pinned && sim_state(laptop, chat)->read_seq == lost);
    uint64_t era = ann->era;
    assert_true(sim_restore(s));
    WITHIN(s, 20000, sim_live(ann) && ann->era != era && sim_live(laptop) && laptop->era != era && sim_live(bob));
    WITHIN(s, 10000, sim_state(ann, chat)->pinned && sim_state(laptop, chat)->pinned);
    assert_int_equal(sim_state(ann, chat)->read_seq, 0);
    assert_string_equal(sim_state(laptop, chat)->draft, "not yet");
    uint64_t again = scenario_acked(s, sim_post(bob, chat, "and again"), 10000)->seq;
    assert_int_equal(again, lost); /* the lost message's seq is reused */
    sim_hello(away, "edge1");
    WITHIN(s, 5000, sim_live(away) && sim_find(ann, chat, again));
    WITHIN(s, 12000, sim_same_state(ann, away) && sim_same_state(ann, laptop));
    assert_int_equal(away->resyncs, 2);
    scenario_end(&s);
}

TEST(chat_list_and_state_feed_agree_whichever_shard_was_copied_later)
{
    for (uint32_t later = 0; later < 2; later++) {
        sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 562 });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
        const char *chats[2]; /* one of the two chats is not on bob's shard */
        for (uint32_t shard = 0; shard < 2; shard++) {
            chats[shard] = scenario_group_at(s, ann, "bob", shard);
            scenario_acked(s, sim_post(ann, chats[shard], "one"), 1000);
            scenario_acked(s, sim_post(ann, chats[shard], "two"), 1000);
        }
        assert_true(sim_backup_make(s));
        for (uint32_t shard = 0; shard < 2; shard++) {
            sim_read(bob, chats[shard], 2);
            WITHIN(s, 2000, sim_state(bob, chats[shard])->read_seq == 2);
        }
        sim_run(s, 1000);
        assert_true(sim_backup_again(s, later));
        uint64_t era = bob->era;
        assert_true(sim_restore(s));
        WITHIN(s, 20000, sim_live(bob) && bob->era != era && sim_state(bob, chats[later])->read_seq == 2);
        sim_op *op = sim_chats(bob, 0);
        WITHIN(s, 2000, op->state == OP_DONE);
        assert_true(op->answer->chats->n_chats >= 2);
        for (size_t i = 0; i < op->answer->chats->n_chats; i++) {
            const Client__Summary *summary = op->answer->chats->chats[i];
            assert_int_equal(summary->read_seq, sim_state(bob, summary->chat)->read_seq);
            assert_int_equal(summary->unread, summary->last->count - sim_state(bob, summary->chat)->read_count);
        }
        assert_string_equal(sim_violations(s), "");
        /* Unlike scenario_end, this skips sim_check. That check would fail, because after the restore ann receives
         * bob's read receipt only when he next reads the chat. */
        sim_destroy(&s);
    }
}

typedef enum lost_action { LOST_REPLY, LOST_REPLY_AFTER_READ, LOST_LEAVE, LOST_ACTIONS } lost_action;

/* bob has two unread messages and then acts in the chat. Only the shard without the chat is copied after that. */
static void check_unread_after_restore(lost_action action, uint32_t later)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 563 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *chat = scenario_group_at(s, ann, "bob", 1 - later);
    scenario_acked(s, sim_post(ann, chat, "answered"), 1000);
    scenario_acked(s, sim_post(bob, chat, "answer"), 1000);
    uint64_t first = scenario_acked(s, sim_post(ann, chat, "one"), 1000)->seq;
    scenario_acked(s, sim_post(ann, chat, "two"), 1000);
    if (action == LOST_REPLY_AFTER_READ) {
        sim_read(bob, chat, first);
    }
    sim_run(s, 1000);
    assert_true(sim_backup_make(s));
    scenario_acked(s, action == LOST_LEAVE ? sim_leave(bob, chat) : sim_post(bob, chat, "lost"), 1000);
    sim_run(s, 1000);
    assert_true(sim_backup_again(s, later));
    uint64_t era = bob->era;
    assert_true(sim_restore(s));
    WITHIN(s, 20000, sim_live(bob) && bob->era != era);
    sim_run(s, 2000);
    sim_op *op = sim_chats(bob, 0);
    WITHIN(s, 2000, op->state == OP_DONE);
    uint64_t unread = 0;
    for (size_t i = 0; i < op->answer->chats->n_chats; i++) {
        unread += op->answer->chats->chats[i]->unread;
    }
    assert_int_equal(unread, action == LOST_REPLY_AFTER_READ ? 1 : 2);
    sim_destroy(&s);
}

TEST(entry_that_the_restored_chat_lacks_marks_nothing_as_read)
{
    for (lost_action action = 0; action < LOST_ACTIONS; action++) {
        check_unread_after_restore(action, 0);
        check_unread_after_restore(action, 1);
    }
}
