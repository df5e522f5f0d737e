/* Tests the unread and mention counts of channel subscribers, and the recounts that correct them after posts are
 * deleted or expire. */
#include "store/apply/channel/notice_queue.h"
#include "store/recovery/restore_channels.h"
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"
#include "tests/fixtures/store/retention.h"

static void delete_post(audience *c, uint64_t seq)
{
    ASSERT_KIND(change_do(c->chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
}

TEST(deleted_posts_are_not_unread)
{
    audience c = audience_new();
    for (unsigned i = 0; i < 6; i++) { /* seqs 2 to 7 */
        audience_post(c.chats);
    }
    delete_post(&c, 2);
    delete_post(&c, 5);
    assert_int_equal(audience_listed(&c)->unread, 4);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 3), DONE);
    pair_settle(c.p);
    assert_int_equal(audience_listed(&c)->unread, 3);
    assert_int_equal(6 - fixture_chat_state(c.bobs, c.bob, NEWS)->read_count, 3);
    delete_post(&c, 6);
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MESH__ROLE__ROLE_ADMIN), SENT);
    delete_post(&c, 7);
    pair_settle(c.p);
    assert_int_equal(audience_listed(&c)->unread, 1);
    assert_int_equal(6 - fixture_chat_state(c.bobs, c.bob, NEWS)->read_count, 1);
}

static uint64_t read_count(const audience *c)
{
    return fixture_chat_state(c->bobs, c->bob, NEWS)->read_count;
}

static void post_many(audience *c, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        audience_post(c->chats);
    }
}

TEST(a_burst_of_deletions_costs_an_unread_subscriber_one_recount)
{
    audience c = audience_new();
    post_many(&c, 5); /* seqs 2 to 6 */
    /* The mention reports all six posts to bob, so the deletions do not clear his badge. */
    audience_post_as(c.chats, "ann", c.bob, 0);
    pair_settle(c.p);
    uint64_t sent = audience_metric(c.chats, STORE_M_MARKS_OWED),
             inbox_head = fixture_inbox(c.bobs, c.bob, 0, 50)->head;
    for (uint64_t seq = 2; seq <= 4; seq++) {
        delete_post(&c, seq);
        pair_settle(c.p);
    }
    audience_run_pass(&c);
    assert_int_equal(read_count(&c), 3);
    assert_int_equal(audience_metric(c.chats, STORE_M_MARKS_OWED) - sent, 1);
    /* The inbox is unchanged, so the recount cannot trigger a push notification or reorder the chat list. */
    assert_int_equal(fixture_inbox(c.bobs, c.bob, 0, 50)->head, inbox_head);
    assert_int_equal(fixture_rows(c.chats, "N"), 0);
}

TEST(a_deletion_sends_nothing_to_a_subscriber_who_has_read_the_post)
{
    audience c = audience_new();
    post_many(&c, 3);
    delete_post(&c, 4);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 2), DONE);
    audience_run_pass(&c);
    audience_run_pass(&c);
    uint64_t sent = audience_metric(c.chats, STORE_M_MARKS_OWED);
    delete_post(&c, 2);
    audience_run_pass(&c);
    assert_int_equal(audience_metric(c.chats, STORE_M_MARKS_OWED), sent);
    assert_int_equal(read_count(&c), 2);
}

/* Two updates about bob arrive out of order. The notice that he has subscribed always travels through a router, even
 * within one shard, and the router drops it here. The count of his deleted unread posts (a recount) needs no router,
 * because bob is on the channel's shard. It arrives first, is discarded, and must be requested again. */
TEST(a_recount_that_overtakes_the_roster_notice_is_repeated)
{
    for (unsigned promoted = 0; promoted < 2; promoted++) {
        audience c = audience_new();
        c.bobs = c.chats;
        c.bob = pair_name_on_shard(c.p, "eve", c.chats == c.p->shards[0] ? 0 : 1);
        fixture_hello(c.bobs, c.bob, "phone", 0, UINT64_MAX);
        c.p->deaf = true;
        ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_ADD, c.bob), SENT);
        post_many(&c, 2);
        delete_post(&c, 2);
        fixture_sleep(c.chats, STORE_NOTICE_PASS_EVERY_MS + 1000);
        assert_int_equal(fixture_rows(c.chats, "N"), 0);
        assert_string_equal(audience_notices(c.bobs, c.bob), "");
        if (promoted) {
            ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MESH__ROLE__ROLE_ADMIN), SENT);
        }
        c.p->deaf = false;
        audience_run_pass(&c);
        assert_int_equal(read_count(&c), 1);
        pair_destroy(c.p);
    }
}

TEST(an_early_recount_is_repeated_for_a_user_who_had_no_device)
{
    audience c = audience_new();
    c.bobs = c.chats;
    c.bob = pair_name_on_shard(c.p, "eve", c.chats == c.p->shards[0] ? 0 : 1);
    c.p->deaf = true;
    ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_ADD, c.bob), SENT);
    post_many(&c, 2);
    delete_post(&c, 2);
    fixture_sleep(c.chats, STORE_NOTICE_PASS_EVERY_MS + 1000);
    assert_int_equal(fixture_rows(c.chats, "N"), 0);
    pair_restart(c.p, c.chats == c.p->shards[0] ? 0 : 1);
    store_user *user; /* a replica that reloads the user must agree with one that has the user cached */
    assert_int_equal(store_users_get(c.bobs->core->fsm->users, fixture_qualify(c.bobs, c.bob), &user), MESH_OK);
    assert_false(user->is_placeholder);
    fixture_hello(c.bobs, c.bob, "phone", 0, UINT64_MAX);
    c.p->deaf = false;
    audience_run_pass(&c);
    assert_non_null(fixture_chat_state(c.bobs, c.bob, NEWS));
    assert_int_equal(read_count(&c), 1);
    pair_destroy(c.p);
}

TEST(expired_posts_are_not_unread)
{
    audience c = audience_new();
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.keep_days = 10;
    ASSERT_KIND(change_rules(c.chats, "ann", NEWS, rules), SENT);
    post_many(&c, 3); /* seqs 3 to 5 */
    delete_post(&c, 4);
    audience_run_pass(&c);
    fixture_pass_days(c.chats, 8);
    post_many(&c, 3); /* seqs 7 to 9 */
    delete_post(&c, 8);
    fixture_pass_days(c.chats, 4);
    audience_run_pass(&c);
    assert_int_equal(audience_listed(&c)->unread, 2);
    assert_int_equal(6 - read_count(&c), 2);
}

TEST(a_deletion_or_an_edit_withdraws_a_mention)
{
    audience c = audience_new();
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_MEMBER);
    audience_post_as(c.chats, c.bob, "", 0);
    audience_post_as(c.chats, "ann", c.bob, 0); /* seq 4 */
    audience_post_as(c.chats, "ann", c.bob, 3);
    audience_post_as(c.chats, "ann", c.bob, 0);
    pair_settle(c.p);
    assert_int_equal(audience_listed(&c)->mentions, 3);
    delete_post(&c, 4);
    ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 5, "still a reply"), SENT);
    ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 6, "no mention"), SENT);
    pair_settle(c.p);
    assert_int_equal(audience_listed(&c)->mentions, 1);
    delete_post(&c, 5);
    audience_post_as(c.chats, "ann", c.bob, 0); /* seq 11 */
    delete_post(&c, 11);
    /* Drop three delivery confirmations. The outbox retries, so the mention arrives again after it was withdrawn. */
    c.p->lost = 3;
    pair_settle(c.p);
    assert_int_equal(audience_listed(&c)->unread, 1);
    assert_int_equal(audience_listed(&c)->mentions, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->mentions, 0);
}

TEST(read_all_reads_past_the_last_notice)
{
    audience c = audience_new();
    audience_post(c.chats);
    audience_run_pass(&c);
    audience_post(c.chats);
    c.bobs->now.wall = c.chats->now.wall;
    ASSERT_KIND(fixture_set(c.bobs, c.bob, MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    pair_settle(c.p);
    assert_int_equal(audience_listed(&c)->unread, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->read_seq, 3);
}

TEST(recounts_are_paced_and_survive_a_restart_and_a_slot_move)
{
    audience c = audience_new();
    audience_add_many(&c);
    post_many(&c, 3);
    audience_run_pass(&c);
    audience_run_pass(&c); /* waits out the interval between passes, so the next can start at once */
    uint64_t before = audience_metric(c.chats, STORE_M_MARKS_OWED);
    delete_post(&c, 2);
    fixture_sleep(c.chats, 2 * STORE_PASS_STEP_MS);
    assert_in_range(audience_metric(c.chats, STORE_M_MARKS_OWED) - before, 1, 3 * STORE_PASS_STEP_USERS);
    /* Some subscribers have already been updated for the first deletion, so they must be updated again. */
    delete_post(&c, 3);
    unsigned shard = c.chats == c.p->shards[0] ? 0 : 1;
    pair_restart(c.p, shard);
    pair_move(c.p, NEWS, 1 - shard);
    audience_run_pass(&c);
    audience_run_pass(&c);
    for (unsigned i = 0; i < AUDIENCE_MANY; i++) {
        assert_int_equal(audience_row_of(&c, i).deleted_unread, 2);
    }
    assert_int_equal(fixture_rows(c.chats, "N") + fixture_rows(c.bobs, "N"), 0);
}

/* A restore can roll back a user's count of deleted unread posts. The scan after the restore must therefore count them
 * again. */
TEST(the_scan_after_a_restore_repeats_the_recounts)
{
    audience c = audience_new();
    audience_add_many(&c);
    post_many(&c, 2);
    audience_run_pass(&c);
    Store__UserChatRow earlier = audience_row_of(&c, 0);
    mesh_buf value = { 0 };
    mesh_wire_pack(&earlier, &value);
    delete_post(&c, 2);
    audience_run_pass(&c);
    audience_run_pass(&c);
    assert_int_equal(audience_row_of(&c, 0).deleted_unread, 1);
    for (unsigned i = 0; i < 2; i++) {
        store_fsm *fsm = c.p->shards[i]->core->fsm;
        store_kv_batch *batch = store_kv_batch_new();
        store_key key;
        store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, "default/u0"), "default/u0", NEWS);
        if (pair_of(c.p, "default/u0") == c.p->shards[i]) {
            store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
        }
        assert_int_equal(restore_channels_rescan(fsm->kv, batch), MESH_OK);
        assert_int_equal(store_kv_wait(fsm->kv, store_kv_write(fsm->kv, batch, true)), MESH_OK);
        store_kv_batch_destroy(&batch);
        pair_restart(c.p, i);
    }
    mesh_buf_fini(&value);
    audience_run_pass(&c);
    assert_int_equal(audience_row_of(&c, 0).deleted_unread, 1);
}

static const Store__NoticeQueueRow *queue_of(const audience *c)
{
    store_fsm *fsm = c->chats->core->fsm;
    return store_notice_queue_get(fsm, c->chats->arena, mesh_id_slot(fsm->hash_key, NEWS), NEWS);
}

/* In a large channel, recounting every subscriber's deleted unread posts can last until the next round of notifications
 * is due. The test simulates this by advancing the wall clock in the middle of the recount. */
TEST(notices_do_not_wait_for_recounts_and_do_not_stop_them)
{
    audience c = audience_new();
    audience_add_many(&c);
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_ALL, MESH__ROLE__ROLE_ADMIN);
    post_many(&c, 2); /* seqs 3 and 4 */
    audience_run_pass(&c);
    audience_run_pass(&c);
    audience_run_pass(&c); /* waits out the interval between passes, so the next can start at once */
    uint64_t before = audience_metric(c.chats, STORE_M_CHANNEL_NOTICES);
    delete_post(&c, 3);
    fixture_sleep(c.chats, STORE_PASS_STEP_MS);
    audience_post(c.chats);
    fixture_sleep(c.chats, STORE_PASS_STEP_MS);
    assert_int_equal(audience_metric(c.chats, STORE_M_CHANNEL_NOTICES), before); /* passes still start 10 s apart */
    const Store__NoticeQueueRow *earlier = queue_of(&c);
    c.chats->now.wall += STORE_NOTICE_PASS_EVERY_MS;
    fixture_sleep(c.chats, 2 * STORE_PASS_STEP_MS);
    assert_true(audience_metric(c.chats, STORE_M_CHANNEL_NOTICES) - before >= STORE_PASS_STEP_USERS);
    assert_true(queue_of(&c)->recount_upto > 0);
    assert_string_not_equal(queue_of(&c)->recount_after, earlier->recount_after);
    audience_run_pass(&c);
    assert_int_equal(audience_count_notified(&c, 6), AUDIENCE_MANY);
    for (unsigned i = 0; i < AUDIENCE_MANY; i++) {
        assert_int_equal(audience_row_of(&c, i).deleted_unread, 1);
    }
}
