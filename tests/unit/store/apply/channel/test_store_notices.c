/* Tests channel notices, the inbox items that tell a subscriber of new posts, mentions and membership changes. Covers
 * the queue of waiting subscribers, the periodic pass that notifies them, unread counts, mentions and push
 * notifications. */
#include "store/apply/channel/notice_queue.h"
#include "store/apply/common/entry.h"
#include "store/channel_passes.h"
#include "store/core_state.h"
#include "store/recovery/restore_channels.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/two_shards.h"

#define NEWS "default/news"

static Mesh__Msg *create_channel(harness *r, const char *subscribers)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = fixture_qualify(r, "ann");
    create.chat = fixture_qualify(r, "news");
    create.client_msg_id = fixture_id(r);
    create.name = mesh_arena_strdup(r->arena, "News");
    create.members = fixture_list(r, subscribers, &create.n_members);
    create.history = MESH__HISTORY_RULE__HISTORY_ALL;
    create.channel = true;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    msg.key = create.chat;
    return fixture_call(r, &msg);
}

/* The channel and bob, its subscriber, are on different shards. */
typedef struct audience {
    pair *p;
    harness *chats, *bobs;
    const char *bob;
} audience;

/* Lets the next notification pass over the waiting subscribers start, and delivers its notices. */
static void run_pass(audience *c)
{
    for (mesh_ms ms = 0; ms <= STORE_NOTICE_PASS_EVERY_MS; ms += 250) {
        pair_settle(c->p);
    }
}

static audience audience_new(void)
{
    audience c = { .p = pair_new() };
    c.chats = pair_of(c.p, NEWS);
    unsigned other = c.chats == c.p->shards[0] ? 1 : 0;
    c.bobs = c.p->shards[other];
    c.bob = pair_name_on_shard(c.p, "bob", other);
    cast_raise_level(c.p);
    fixture_hello(c.bobs, c.bob, "phone", 0, UINT64_MAX);
    ASSERT_KIND(create_channel(c.chats, c.bob), SENT);
    pair_settle(c.p);
    return c;
}

static void post_as(harness *r, const char *user, const char *mentions, uint64_t reply_to)
{
    Mesh__Send send = fixture_send_body(r, user, NEWS, NULL, fixture_id(r), "secret");
    send.mentions = fixture_list(r, mentions, &send.n_mentions);
    send.reply_to = reply_to;
    MESH_MSG(msg, SEND_MORE, send_more, &send);
    msg.key = send.chat;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

static void post(harness *r)
{
    post_as(r, "ann", "", 0);
}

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

static void set_rules(harness *r, Mesh__Notify notify, Mesh__Role post_role)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.notify = notify;
    rules.post = post_role;
    edit.user = fixture_qualify(r, "ann");
    edit.chat = fixture_qualify(r, "news");
    edit.client_msg_id = fixture_id(r);
    edit.op = MESH__EDIT_OP__EDIT_RULES;
    edit.rules = &rules;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    msg.key = edit.chat;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

/* Formats the notices in the user's inbox with their last_seq: "join:1 news:3 mention:4 leave:4". */
static const char *notices(harness *r, const char *user)
{
    static const char *const reasons[] = { "news", "mention", "join" };
    const Mesh__InboxPage *page = fixture_inbox(r, user, 0, 50);
    char *text = mesh_arena_alloc(r->arena, 1024);
    for (size_t i = 0, n = 0; i < page->n_entries; i++) {
        const Mesh__ChannelNotice *notice = page->entries[i]->entry->channel_notice;
        if (notice != NULL) {
            const char *reason = notice->role == MESH__ROLE__ROLE_NONE ? "leave" : reasons[notice->reason];
            n += (size_t)snprintf(text + n, 1024 - n, "%s%s:%u", n > 0 ? " " : "", reason, (unsigned)notice->last_seq);
        }
    }
    return text;
}

/* Builds the user's chat list as a router does, and returns its first item or NULL. */
static const Mesh__Summary *listed(audience *c)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    Mesh__Heads heads = MESH__HEADS__INIT;
    heads.user = ask.user = fixture_qualify(c->bobs, c->bob);
    MESH_MSG(first, USER_CHATS, user_chats, &ask);
    first.key = ask.user;
    const Mesh__UserChatPage *page = fixture_call(c->bobs, &first)->user_chat_page;
    heads.chats = page->chats;
    heads.n_chats = page->n_chats;
    MESH_MSG(second, HEADS, heads, &heads);
    second.key = fixture_qualify(c->chats, "news");
    const Mesh__ChatList *list = fixture_call(c->chats, &second)->chat_list;
    return list->n_chats > 0 ? list->chats[0] : NULL;
}

static uint64_t metric(const harness *r, enum store_metric which)
{
    return mesh_stats_get(r->core->stats, which);
}

TEST(a_subscriber_gets_one_notice_until_the_next_read)
{
    audience c = audience_new();
    post(c.chats);
    run_pass(&c);
    post(c.chats);
    run_pass(&c);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 news:2");
    const Mesh__Summary *summary = listed(&c);
    assert_true(summary->channel);
    assert_int_equal(summary->unread, 2);
    assert_int_equal(summary->member_count, 2);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 3), DONE);
    run_pass(&c);
    assert_int_equal(listed(&c)->unread, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->read_count, 2);
    post(c.chats);
    run_pass(&c);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 news:2 news:4");
    assert_int_equal(fixture_rows(c.chats, "N"), 0);
}

TEST(a_read_that_misses_the_last_post_is_notified)
{
    audience c = audience_new();
    post(c.chats);
    run_pass(&c);
    post(c.chats);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 2), DONE);
    pair_settle(c.p);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 news:2 news:3");
    ASSERT_FAULT(fixture_read(c.chats, c.bob, NEWS, 4), FAULT_INVALID);
}

TEST(notify_all_is_notified_by_every_pass_but_passes_are_spaced)
{
    audience c = audience_new();
    ASSERT_KIND(set_notify(c.chats, c.bob, MESH__NOTIFY__NOTIFY_ALL), DONE);
    for (int i = 0; i < 3; i++) {
        post(c.chats);
        pair_settle(c.p);
        pair_settle(c.p);
    }
    assert_string_equal(notices(c.bobs, c.bob), "join:1 news:2");
    assert_int_equal(metric(c.chats, STORE_M_PASSES_DUE), 1);
    run_pass(&c);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 news:2 news:4");
    assert_int_equal(metric(c.chats, STORE_M_PASSES_DUE), 0);
    assert_int_equal(listed(&c)->notify, MESH__NOTIFY__NOTIFY_ALL);
    ASSERT_FAULT(set_notify(c.chats, "ann", MESH__NOTIFY__NOTIFY_ALL), FAULT_DENIED);
    ASSERT_FAULT(set_notify(c.chats, "zed", MESH__NOTIFY__NOTIFY_ALL), FAULT_NOT_FOUND);
}

TEST(mentions_and_replies_are_notified_at_once_and_counted_once)
{
    audience c = audience_new();
    set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_MEMBER);
    post_as(c.chats, c.bob, "", 0);
    post(c.chats);
    run_pass(&c);
    c.p->lost = 3; /* the notices arrive twice */
    post_as(c.chats, "ann", c.bob, 0);
    post_as(c.chats, "ann", "", 3);
    pair_settle(c.p);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 mention:5 mention:6");
    assert_int_equal(listed(&c)->mentions, 2);
    assert_int_equal(listed(&c)->unread, 3);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 5), DONE);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->mentions, 1);
}

static void delete_post(audience *c, uint64_t seq)
{
    ASSERT_KIND(change_do(c->chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
}

TEST(deleted_posts_are_not_unread)
{
    audience c = audience_new();
    for (unsigned i = 0; i < 6; i++) { /* seqs 2 to 7 */
        post(c.chats);
    }
    delete_post(&c, 2);
    delete_post(&c, 5);
    assert_int_equal(listed(&c)->unread, 4);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 3), DONE);
    pair_settle(c.p);
    assert_int_equal(listed(&c)->unread, 3);
    assert_int_equal(6 - fixture_chat_state(c.bobs, c.bob, NEWS)->read_count, 3);
    delete_post(&c, 6);
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MESH__ROLE__ROLE_ADMIN), SENT);
    delete_post(&c, 7);
    pair_settle(c.p);
    assert_int_equal(listed(&c)->unread, 1);
    assert_int_equal(6 - fixture_chat_state(c.bobs, c.bob, NEWS)->read_count, 1);
}

static uint64_t read_count(const audience *c)
{
    return fixture_chat_state(c->bobs, c->bob, NEWS)->read_count;
}

static void post_many(audience *c, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        post(c->chats);
    }
}

TEST(a_burst_of_deletions_costs_an_unread_subscriber_one_recount)
{
    audience c = audience_new();
    post_many(&c, 6); /* seqs 2 to 7 */
    pair_settle(c.p);
    uint64_t sent = metric(c.chats, STORE_M_MARKS_OWED), inbox_head = fixture_inbox(c.bobs, c.bob, 0, 50)->head;
    for (uint64_t seq = 2; seq <= 4; seq++) {
        delete_post(&c, seq);
        pair_settle(c.p);
    }
    run_pass(&c);
    assert_int_equal(read_count(&c), 3);
    assert_int_equal(metric(c.chats, STORE_M_MARKS_OWED) - sent, 1);
    /* Only an inbox entry can trigger a push notification or reorder the chat list. */
    assert_int_equal(fixture_inbox(c.bobs, c.bob, 0, 50)->head, inbox_head);
    assert_int_equal(fixture_rows(c.chats, "N"), 0);
}

TEST(a_deletion_sends_nothing_to_a_subscriber_who_has_read_the_post)
{
    audience c = audience_new();
    post_many(&c, 3);
    delete_post(&c, 4);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 2), DONE);
    run_pass(&c);
    run_pass(&c);
    uint64_t sent = metric(c.chats, STORE_M_MARKS_OWED);
    delete_post(&c, 2);
    run_pass(&c);
    assert_int_equal(metric(c.chats, STORE_M_MARKS_OWED), sent);
    assert_int_equal(read_count(&c), 2);
}

/* bob is on the channel's shard, so the recount needs no router. The roster notice does. */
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
        assert_string_equal(notices(c.bobs, c.bob), "");
        if (promoted) {
            ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MESH__ROLE__ROLE_ADMIN), SENT);
        }
        c.p->deaf = false;
        run_pass(&c);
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
    run_pass(&c);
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
    run_pass(&c);
    fixture_pass_days(c.chats, 8);
    post_many(&c, 3); /* seqs 7 to 9 */
    delete_post(&c, 8);
    fixture_pass_days(c.chats, 4);
    run_pass(&c);
    assert_int_equal(listed(&c)->unread, 2);
    assert_int_equal(6 - read_count(&c), 2);
}

TEST(a_deletion_or_an_edit_withdraws_a_mention)
{
    audience c = audience_new();
    set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_MEMBER);
    post_as(c.chats, c.bob, "", 0);
    post_as(c.chats, "ann", c.bob, 0); /* seq 4 */
    post_as(c.chats, "ann", c.bob, 3);
    post_as(c.chats, "ann", c.bob, 0);
    pair_settle(c.p);
    assert_int_equal(listed(&c)->mentions, 3);
    delete_post(&c, 4);
    ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 5, "still a reply"), SENT);
    ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 6, "no mention"), SENT);
    pair_settle(c.p);
    assert_int_equal(listed(&c)->mentions, 1);
    delete_post(&c, 5);
    post_as(c.chats, "ann", c.bob, 0); /* seq 11 */
    delete_post(&c, 11);
    c.p->lost = 3; /* lost confirmations make the mention arrive again after it was withdrawn */
    pair_settle(c.p);
    assert_int_equal(listed(&c)->unread, 1);
    assert_int_equal(listed(&c)->mentions, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->mentions, 0);
}

TEST(a_wider_rule_reaches_subscribers_who_were_not_waiting)
{
    audience c = audience_new();
    set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_NONE);
    post(c.chats);
    run_pass(&c);
    set_rules(c.chats, MESH__NOTIFY__NOTIFY_ALL, MESH__ROLE__ROLE_NONE);
    post(c.chats);
    run_pass(&c);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 news:5");
}

TEST(a_removed_subscriber_is_told_and_leaves_the_queue)
{
    audience c = audience_new();
    ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_REMOVE, c.bob), SENT);
    assert_int_equal(fixture_rows(c.chats, "W"), 1); /* only the row that describes the queue */
    post(c.chats);
    run_pass(&c);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 leave:1");
    assert_null(listed(&c));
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
    post(c.chats);
    run_pass(&c);
    set_role(c.chats, c.bob, MESH__ROLE__ROLE_MEMBER);
    pair_settle(c.p);
    post(c.chats);
    run_pass(&c);
    assert_string_equal(notices(c.bobs, c.bob), "join:1 join:4 news:5");
    assert_int_equal(fixture_inbox(c.bobs, c.bob, 0, 50)->head, 6);
    assert_int_equal(listed(&c)->unread, 2);
    store_user *bob;
    assert_int_equal(store_users_get(c.bobs->core->fsm->users, fixture_qualify(c.bobs, c.bob), &bob), MESH_OK);
    assert_int_equal(bob->chats, 1);
}

TEST(read_all_reads_past_the_last_notice)
{
    audience c = audience_new();
    post(c.chats);
    run_pass(&c);
    post(c.chats);
    c.bobs->now.wall = c.chats->now.wall;
    ASSERT_KIND(fixture_set(c.bobs, c.bob, MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    pair_settle(c.p);
    assert_int_equal(listed(&c)->unread, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->read_seq, 3);
}

#define MANY (10 * STORE_PASS_STEP_USERS)

static void add_many(audience *c)
{
    char names[MANY * 6] = "";
    for (size_t i = 0, n = 0; i < MANY; i++) {
        n += (size_t)snprintf(names + n, sizeof names - n, "u%zu ", i);
    }
    ASSERT_KIND(fixture_edit(c->chats, "ann", NEWS, fixture_id(c->chats), MESH__EDIT_OP__EDIT_ADD, names), SENT);
    pair_settle(c->p);
}

/* The subscribers have no devices, so only their chat rows record notices and recounts. */
static Store__UserChatRow row_of(audience *c, unsigned subscriber)
{
    char user[32];
    Store__UserChatRow row;
    store_key key;
    snprintf(user, sizeof user, "default/u%u", subscriber);
    store_fsm *fsm = pair_of(c->p, user)->core->fsm;
    store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, user), user, NEWS);
    assert_int_equal(store_entry_user_chat(fsm, c->chats->arena, &key, false, &row), MESH_OK);
    return row;
}

static unsigned count_notified(audience *c, uint64_t seq)
{
    unsigned n = 0;
    for (unsigned i = 0; i < MANY; i++) {
        n += row_of(c, i).news_seq == seq ? 1 : 0;
    }
    return n;
}

TEST(recounts_are_paced_and_survive_a_restart_and_a_slot_move)
{
    audience c = audience_new();
    add_many(&c);
    post_many(&c, 3);
    run_pass(&c);
    run_pass(&c); /* the next pass may start at once */
    uint64_t before = metric(c.chats, STORE_M_MARKS_OWED);
    delete_post(&c, 2);
    fixture_sleep(c.chats, 2 * STORE_PASS_STEP_MS);
    assert_in_range(metric(c.chats, STORE_M_MARKS_OWED) - before, 1, 3 * STORE_PASS_STEP_USERS);
    delete_post(&c, 3); /* the running pass has already visited some subscribers */
    unsigned shard = c.chats == c.p->shards[0] ? 0 : 1;
    pair_restart(c.p, shard);
    pair_move(c.p, NEWS, 1 - shard);
    run_pass(&c);
    run_pass(&c);
    for (unsigned i = 0; i < MANY; i++) {
        assert_int_equal(row_of(&c, i).deleted_unread, 2);
    }
    assert_int_equal(fixture_rows(c.chats, "N") + fixture_rows(c.bobs, "N"), 0);
}

/* A restore can rewind the users' rows to before their recounts. */
TEST(the_scan_after_a_restore_repeats_the_recounts)
{
    audience c = audience_new();
    add_many(&c);
    post_many(&c, 2);
    run_pass(&c);
    Store__UserChatRow earlier = row_of(&c, 0);
    mesh_buf value = { 0 };
    mesh_wire_pack(&earlier, &value);
    delete_post(&c, 2);
    run_pass(&c);
    run_pass(&c);
    assert_int_equal(row_of(&c, 0).deleted_unread, 1);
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
    run_pass(&c);
    assert_int_equal(row_of(&c, 0).deleted_unread, 1);
}

static const Store__NoticeQueueRow *queue_of(const audience *c)
{
    store_fsm *fsm = c->chats->core->fsm;
    return store_notice_queue_get(fsm, c->chats->arena, mesh_id_slot(fsm->hash_key, NEWS), NEWS);
}

/* Moving the wall clock stands in for a channel so large that its recounts outlast the interval between passes. */
TEST(notices_do_not_wait_for_recounts_and_do_not_stop_them)
{
    audience c = audience_new();
    add_many(&c);
    set_rules(c.chats, MESH__NOTIFY__NOTIFY_ALL, MESH__ROLE__ROLE_ADMIN);
    post_many(&c, 2); /* seqs 3 and 4 */
    run_pass(&c);
    run_pass(&c);
    run_pass(&c); /* the next pass may start at once */
    uint64_t before = metric(c.chats, STORE_M_CHANNEL_NOTICES);
    delete_post(&c, 3);
    fixture_sleep(c.chats, STORE_PASS_STEP_MS);
    post(c.chats);
    fixture_sleep(c.chats, STORE_PASS_STEP_MS);
    assert_int_equal(metric(c.chats, STORE_M_CHANNEL_NOTICES), before); /* passes still start 10 s apart */
    const Store__NoticeQueueRow *earlier = queue_of(&c);
    c.chats->now.wall += STORE_NOTICE_PASS_EVERY_MS;
    fixture_sleep(c.chats, 2 * STORE_PASS_STEP_MS);
    assert_true(metric(c.chats, STORE_M_CHANNEL_NOTICES) - before >= STORE_PASS_STEP_USERS);
    assert_true(queue_of(&c)->recount_upto > 0);
    assert_string_not_equal(queue_of(&c)->recount_after, earlier->recount_after);
    run_pass(&c);
    assert_int_equal(count_notified(&c, 6), MANY);
    for (unsigned i = 0; i < MANY; i++) {
        assert_int_equal(row_of(&c, i).deleted_unread, 1);
    }
}

TEST(a_pass_is_paced_and_survives_a_restart_and_a_slot_move)
{
    audience c = audience_new();
    add_many(&c);
    uint64_t before = metric(c.chats, STORE_M_CHANNEL_NOTICES);
    post(c.chats);
    fixture_sleep(c.chats, 2 * STORE_PASS_STEP_MS);
    assert_in_range(metric(c.chats, STORE_M_CHANNEL_NOTICES) - before, 1, 3 * STORE_PASS_STEP_USERS);
    unsigned shard = c.chats == c.p->shards[0] ? 0 : 1;
    pair_restart(c.p, shard);
    fixture_sleep(c.chats, STORE_PASS_STEP_MS);
    assert_true(metric(c.chats, STORE_M_CHANNEL_NOTICES) > 0);
    assert_int_equal(fixture_rows(c.chats, "N"), 1);
    pair_move(c.p, NEWS, 1 - shard);
    run_pass(&c);
    assert_int_equal(count_notified(&c, 2), MANY);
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
    assert_string_equal(notices(r, "bob"), "news:5 mention:3");
    r->epoch = 0; /* an outdated router would not wake bob's sessions */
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
    ASSERT_KIND(create_channel(r, "bob"), SENT);
    post(r);
    append_notice(r, MESH__NOTICE_REASON__NOTICE_NEWS, 2, 1);
    const Mesh__PushJob *job = fixture_wait_job(r, 30000, NULL)->push_job;
    assert_int_equal(job->n_chats, 1);
    assert_string_equal(job->chats[0]->name, "News");
    assert_int_equal(job->chats[0]->last->body.len, 0);
    assert_int_equal(job->badge, 1);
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
