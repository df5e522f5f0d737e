/* Tests channel notices, the inbox items that tell a subscriber of new posts, mentions and membership changes. Covers
 * the queue of waiting subscribers, the periodic pass that notifies them, mentions and push notifications. */
#include "store/apply/channel/notice_queue.h"
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"

static Mesh__Msg *set_notify(harness *r, const char *user, Mesh__Notify notify)
{
    Mesh__ChatNotify request = MESH__CHAT_NOTIFY__INIT;
    request.user = fixture_qualify(r, user);
    request.chat = fixture_qualify(r, "news");
    request.notify = notify;
    MESH_MSG(msg, CHAT_NOTIFY, chat_notify, &request);
    msg.key = request.chat;
    return fixture_call(r, &msg);
}

TEST(a_subscriber_gets_one_notice_until_the_next_read)
{
    audience c = audience_new();
    audience_post(c.chats);
    audience_run_pass(&c);
    audience_post(c.chats);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2");
    const Mesh__Summary *summary = audience_listed(&c);
    assert_true(summary->channel);
    assert_int_equal(summary->unread, 2);
    assert_int_equal(summary->member_count, 2);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 3), DONE);
    audience_run_pass(&c);
    assert_int_equal(audience_listed(&c)->unread, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->read_count, 2);
    audience_post(c.chats);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 news:4");
    assert_int_equal(fixture_rows(c.chats, "N"), 0);
}

TEST(a_read_that_misses_the_last_post_is_notified)
{
    audience c = audience_new();
    audience_post(c.chats);
    audience_run_pass(&c);
    audience_post(c.chats);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 2), DONE);
    pair_settle(c.p);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 news:3");
    ASSERT_FAULT(fixture_read(c.chats, c.bob, NEWS, 4), FAULT_INVALID);
}

TEST(notify_all_is_notified_by_every_pass_but_passes_are_spaced)
{
    audience c = audience_new();
    ASSERT_KIND(set_notify(c.chats, c.bob, MESH__NOTIFY__NOTIFY_ALL), DONE);
    for (int i = 0; i < 3; i++) {
        audience_post(c.chats);
        pair_settle(c.p);
        pair_settle(c.p);
    }
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2");
    assert_int_equal(audience_metric(c.chats, STORE_M_PASSES_DUE), 1);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 news:4");
    assert_int_equal(audience_metric(c.chats, STORE_M_PASSES_DUE), 0);
    assert_int_equal(audience_listed(&c)->notify, MESH__NOTIFY__NOTIFY_ALL);
    ASSERT_FAULT(set_notify(c.chats, "ann", MESH__NOTIFY__NOTIFY_ALL), FAULT_DENIED);
    ASSERT_FAULT(set_notify(c.chats, "zed", MESH__NOTIFY__NOTIFY_ALL), FAULT_NOT_FOUND);
}

TEST(mentions_and_replies_are_notified_at_once_and_counted_once)
{
    audience c = audience_new();
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_MEMBER);
    audience_post_as(c.chats, c.bob, "", 0);
    audience_post(c.chats);
    audience_run_pass(&c);
    c.p->lost = 3; /* the notices arrive twice */
    audience_post_as(c.chats, "ann", c.bob, 0);
    audience_post_as(c.chats, "ann", "", 3);
    pair_settle(c.p);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 details:2 mention:5 mention:6");
    assert_int_equal(audience_listed(&c)->mentions, 2);
    assert_int_equal(audience_listed(&c)->unread, 3);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 5), DONE);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->mentions, 1);
}

TEST(a_wider_rule_reaches_subscribers_who_were_not_waiting)
{
    audience c = audience_new();
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_NONE);
    audience_post(c.chats);
    audience_run_pass(&c);
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_ALL, MESH__ROLE__ROLE_NONE);
    audience_post(c.chats);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 details:2 news:5");
}

TEST(a_removed_subscriber_is_told_and_leaves_the_queue)
{
    audience c = audience_new();
    ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_REMOVE, c.bob), SENT);
    assert_int_equal(fixture_rows(c.chats, "W"), 1); /* only the row that describes the queue */
    audience_post(c.chats);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 leave:1");
    assert_null(audience_listed(&c));
}

static void set_role(harness *r, const char *user, Mesh__Role role)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = fixture_qualify(r, "ann");
    edit.chat = fixture_qualify(r, "news");
    edit.client_msg_id = fixture_id(r);
    edit.op = MESH__EDIT_OP__EDIT_ROLE;
    edit.members = fixture_list(r, user, &edit.n_members);
    edit.role = role;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    msg.key = edit.chat;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

TEST(a_subscriber_gets_entries_while_promoted_and_notices_again_afterwards)
{
    audience c = audience_new();
    set_role(c.chats, c.bob, MESH__ROLE__ROLE_ADMIN);
    audience_post(c.chats);
    audience_run_pass(&c);
    set_role(c.chats, c.bob, MESH__ROLE__ROLE_MEMBER);
    pair_settle(c.p);
    audience_post(c.chats);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 join:4 news:5");
    assert_int_equal(fixture_inbox(c.bobs, c.bob, 0, 50)->head, 6);
    assert_int_equal(audience_listed(&c)->unread, 2);
    store_user *bob;
    assert_int_equal(store_users_get(c.bobs->core->fsm->users, fixture_qualify(c.bobs, c.bob), &bob), MESH_OK);
    assert_int_equal(bob->chats, 1);
}

TEST(a_pass_is_paced_and_survives_a_restart_and_a_slot_move)
{
    audience c = audience_new();
    audience_add_many(&c);
    uint64_t before = audience_metric(c.chats, STORE_M_CHANNEL_NOTICES);
    audience_post(c.chats);
    fixture_sleep(c.chats, 2 * STORE_PASS_STEP_MS);
    assert_in_range(audience_metric(c.chats, STORE_M_CHANNEL_NOTICES) - before, 1, 3 * STORE_PASS_STEP_USERS);
    unsigned shard = c.chats == c.p->shards[0] ? 0 : 1;
    pair_restart(c.p, shard);
    fixture_sleep(c.chats, STORE_PASS_STEP_MS);
    assert_true(audience_metric(c.chats, STORE_M_CHANNEL_NOTICES) > 0);
    assert_int_equal(fixture_rows(c.chats, "N"), 1);
    pair_move(c.p, NEWS, 1 - shard);
    audience_run_pass(&c);
    assert_int_equal(audience_count_notified(&c, 2), AUDIENCE_MANY);
    assert_int_equal(fixture_rows(c.chats, "N") + fixture_rows(c.bobs, "N"), 0);
}

/* Appends a notice to bob's inbox, as a router does. The notice's message count is last_seq - 1. */
static const Mesh__AppendResult *append_notice(harness *r, Mesh__NoticeReason reason, uint64_t last_seq,
                                               uint64_t roster_version)
{
    Mesh__ChannelNotice notice = MESH__CHANNEL_NOTICE__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT, *list = &marks;
    Mesh__Entry envelope = MESH__ENTRY__INIT;
    notice.reason = reason;
    notice.name = mesh_arena_strdup(r->arena, "News");
    notice.role = MESH__ROLE__ROLE_MEMBER;
    notice.last_seq = last_seq;
    notice.count = last_seq - 1;
    notice.mention_seq = reason == MESH__NOTICE_REASON__NOTICE_MENTION ? last_seq : 0;
    notice.roster_version = roster_version;
    envelope.chat = marks.to = fixture_qualify(r, "bob");
    marks.chat = fixture_qualify(r, "news");
    marks.channel_notice = &notice;
    envelope.marks = &list;
    envelope.n_marks = 1;
    return fixture_append(r, &envelope, 0, "bob")->appended->results[0];
}

TEST(an_inbox_drops_outdated_notices_but_keeps_a_late_mention)
{
    harness *r = fixture_with_phone();
    assert_int_equal(append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 5, 2)->inbox_seq, 1);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 5, 2);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 4, 2);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_ROSTER, 1, 1);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_MENTION, 3, 1);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_MENTION, 3, 1);
    assert_string_equal(audience_notices(r, "bob"), "news:5 mention:3");
    /* The store rejects a notice from a router with an outdated epoch. bob's sessions may have moved to another router,
     * and the old router could not wake them. */
    r->epoch = 0;
    assert_int_equal(append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 6, 2)->state,
                     MESH__APPEND_STATE__APPEND_REFUSED);
}

static void enable_previews(harness *r)
{
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    wishes.previews = true;
    settings.wishes = &wishes;
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    set.user = fixture_qualify(r, "bob");
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    assert_int_equal(mesh_conf_set(r->conf, "push.previews", "1"), MESH_OK);
}

TEST(a_push_notification_has_the_name_and_no_text)
{
    harness *r = fixture_with_phone();
    enable_previews(r);
    ASSERT_KIND(audience_create_channel(r, "bob"), SENT);
    audience_post(r);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 2, 1);
    const Mesh__PushJob *job = fixture_wait_job(r, 30000, NULL)->push_job;
    assert_int_equal(job->n_chats, 1);
    assert_string_equal(job->chats[0]->name, "News");
    assert_int_equal(job->chats[0]->last->body.len, 0);
    assert_int_equal(job->badge, 1);
}

TEST(default_previews_add_the_post_for_their_own_tenant)
{
    harness *r = fixture_with_phone();
    assert_int_equal(mesh_conf_set_tenant(r->conf, "default", "push_default_previews", "on"), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(r->conf, "other", "push_chat_ids", "on"), MESH_OK);
    ASSERT_KIND(audience_create_channel(r, "bob"), SENT);
    audience_post(r);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 2, 1);
    const Mesh__PushJob *job = fixture_wait_job(r, 30000, NULL)->push_job;
    assert_true(job->chats[0]->last->body.len > 0);
    assert_false(job->chat_ids);
}

TEST(a_push_notification_lacks_the_post_if_its_shard_does_not_respond)
{
    harness *r = fixture_with_phone();
    store_fsm *fsm = r->core->fsm;
    assert_int_equal(mesh_conf_set(r->conf, "push.default_previews", "on"), MESH_OK);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 2, 1);
    fsm->slots[mesh_id_slot(fsm->hash_key, NEWS)].state = STORE_SLOT_GONE;
    for (mesh_ms ms = 0; ms < 30000 && fixture_count(r, MESH__MSG__BODY_PUSH_LOOKUP) == 0; ms += 100) {
        fixture_lease(r, FIXTURE_R1, 11, false);
        fixture_sleep(r, 100);
    }
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_LOOKUP), 1);
    assert_null(fixture_job(r, NULL));
    const Mesh__PushJob *job = fixture_wait_job(r, STORE_PUSH_LOOKUP_MS + 100, NULL)->push_job;
    assert_int_equal(job->chats[0]->last->body.len, 0);
    assert_int_equal(fixture_count(r, MESH__MSG__BODY_PUSH_LOOKUP), 0);
}

TEST(a_muted_channel_pushes_only_mentions)
{
    harness *r = fixture_with_phone();
    append_notice(r, MESH__NOTICE_REASON__NOTICE_ROSTER, 1, 1);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_MUTE, NEWS, 2 * FIXTURE_WALL), DONE);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 2, 1);
    fixture_sleep(r, 30000);
    assert_null(fixture_job(r, NULL));
    append_notice(r, MESH__NOTICE_REASON__NOTICE_MENTION, 3, 1);
    assert_int_equal(fixture_wait_job(r, 30000, NULL)->push_job->chats[0]->mentions, 1);
}
