/* Tests webhooks, erasure, export and retention for the subscribers of a channel. */
#include "mesh/msg/invite.h"
#include "store/apply/channel/cleanup.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/user/erasure/erase.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/subscribers.h"
#include "tests/fixtures/store/two_shards.h"
#include "tests/fixtures/store/webhooks.h"

#define CANARY "the quick brown canary"

/* Creates a channel that ann owns and in which subscribers may post. It has the entries 1 and 2. */
static void create_channel(harness *r, const char *chat, const char *subscribers)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    create.user = fixture_qualify(r, "ann");
    create.chat = msg.key = fixture_qualify(r, chat);
    create.client_msg_id = fixture_id(r);
    create.members = fixture_list(r, subscribers, &create.n_members);
    create.channel = true;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    Mesh__Rules rules = MESH__RULES__INIT;
    MESH_MSG(more, CHAT_EDIT_MORE, chat_edit_more, &edit);
    rules.post = MESH__ROLE__ROLE_MEMBER;
    edit.user = create.user;
    edit.chat = more.key = create.chat;
    edit.client_msg_id = fixture_id(r);
    edit.op = MESH__EDIT_OP__EDIT_RULES;
    edit.rules = &rules;
    ASSERT_KIND(fixture_call(r, &more), SENT);
}

static void edit(harness *r, const char *user, Mesh__EditOp op, const char *users)
{
    ASSERT_KIND(fixture_edit(r, user, "g", fixture_id(r), op, users), SENT);
}

static void assert_only_event(const Mesh__Msg *job, Mesh__HookKind kind, const char *user)
{
    assert_int_equal(job->hook_job->n_news, 1);
    assert_int_equal(job->hook_job->news[0]->kind, kind);
    assert_string_equal(job->hook_job->news[0]->user, user);
}

TEST(webhook_ends_with_the_latest_state_of_each_subscriber)
{
    harness *r = fixture_with_webhook("joined left");
    create_channel(r, "g", "bob");
    const Mesh__Msg *job = fixture_wait_webhook_job(r, 1000);
    assert_only_event(job, MESH__HOOK_KIND__HOOK_JOINED, "default/bob");
    assert_true(job->hook_job->channel);
    assert_int_equal(job->hook_job->member_count, 2);
    assert_int_equal(job->hook_job->n_members, 1);
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 1000);
    fixture_clear_seen(r);
    edit(r, "bob", MESH__EDIT_OP__EDIT_LEAVE, "");
    job = fixture_wait_webhook_job(r, 1000);
    assert_only_event(job, MESH__HOOK_KIND__HOOK_LEFT, "default/bob");
    /* bob rejoins while the `left` event is in flight. Subscriptions add no chat entry, so both events have the same
     * seq. */
    edit(r, "ann", MESH__EDIT_OP__EDIT_ADD, "bob");
    fixture_respond_webhook(r, job, true, "");
    job = fixture_wait_webhook_job(r, 1000);
    assert_only_event(job, MESH__HOOK_KIND__HOOK_JOINED, "default/bob");
    fixture_respond_webhook(r, job, true, "");
    fixture_sleep(r, 1000);
    assert_int_equal(fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}

TEST(read_webhook_covers_only_the_staff)
{
    harness *r = fixture_with_webhook("read");
    create_channel(r, "g", "bob cat");
    uint64_t seq = fixture_post_text(r, "cat", "g", "text")->sent->seq;
    ASSERT_KIND(fixture_read(r, "bob", "default/g", seq), DONE);
    assert_int_equal(fixture_rows(r, "H"), 0);
    ASSERT_KIND(fixture_read(r, "ann", "default/g", seq), DONE);
    assert_only_event(fixture_wait_webhook_job(r, 2000), MESH__HOOK_KIND__HOOK_READ, "default/ann");
    fixture_destroy(r);
}

static const Mesh__EraseTold *erase(pair *p, const char *user, bool look)
{
    Mesh__Erase ask = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &ask);
    ask.user = msg.key = fixture_qualify(p->shards[0], user);
    ask.look = look;
    return fixture_call(pair_of(p, ask.user), &msg)->erase_told;
}

TEST(erasure_removes_current_and_former_subscribers_and_the_last_owner)
{
    pair *p = pair_new();
    harness *r = p->shards[0];
    const char *chat = pair_name_on_shard(p, "g", 0);
    char *users[] = { mesh_arena_strdup(r->arena, pair_name_on_shard(p, "bob", 1)),
                      mesh_arena_strdup(r->arena, pair_name_on_shard(p, "cat", 0)) };
    char names[128];
    (void)snprintf(names, sizeof names, "%s %s dan", users[0], users[1]);
    create_channel(r, chat, names);
    uint64_t kept = fixture_post_text(r, "dan", chat, "kept")->sent->seq;
    for (unsigned i = 0; i < STORE_ERASE_TEXTS + 2; i++) {
        ASSERT_KIND(fixture_post_text(r, users[0], chat, CANARY), SENT);
        r->now.wall += 100; /* stays below the channel post rate */
    }
    ASSERT_KIND(fixture_post_text(r, users[1], chat, CANARY), SENT);
    ASSERT_KIND(fixture_edit(r, users[1], chat, fixture_id(r), MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    pair_settle(p);
    const char *erased[] = { users[0], users[1], "ann" };
    for (unsigned i = 0; i < 3; i++) {
        erase(p, erased[i], false);
        pair_settle(p);
        assert_true(erase(p, erased[i], true)->done);
        ASSERT_KIND(fixture_post_text(r, erased[i], chat, "again"), FAULT);
    }
    assert_int_equal(change_count_rows_with(r, CANARY) + change_count_rows_with(p->shards[1], CANARY), 0);
    assert_int_equal(fixture_rows(r, "S"), 1);
    assert_false(change_fetch(r, "dan", chat, kept)->deleted);
    pair_destroy(p);
}

TEST(export_includes_the_posts_of_a_former_subscriber)
{
    harness *r = fixture_ready();
    Mesh__History ask = MESH__HISTORY__INIT;
    create_channel(r, "g", "bob");
    ASSERT_KIND(fixture_post_text(r, "bob", "g", CANARY), SENT);
    edit(r, "bob", MESH__EDIT_OP__EDIT_LEAVE, "");
    ask.from_start = true;
    ASSERT_FAULT(fixture_history(r, "bob", "g", ask), FAULT_NOT_FOUND);
    ask.limit = UINT32_MAX;
    Mesh__Msg *answer = fixture_history(r, "bob", "g", ask);
    ASSERT_KIND(answer, PAGE);
    assert_string_equal(fixture_seqs(r, answer->page), "1 2 3");
    fixture_destroy(r);
}

TEST(retention_deletes_posts_and_keeps_subscribers)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, "2");
    create_channel(r, "g", "bob cat");
    ASSERT_KIND(fixture_post_text(r, "bob", "g", CANARY), SENT);
    ASSERT_KIND(change_react(r, "cat", "g", 3, "+1", false), SENT);
    fixture_pass_days(r, 2);
    ASSERT_KIND(fixture_post_text(r, "bob", "g", "young"), SENT);
    fixture_pass_days(r, 1);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_int_equal(fixture_rows(r, "r"), 0);
    assert_string_equal(fixture_seqs(r, fixture_history(r, "cat", "g", (Mesh__History)MESH__HISTORY__INIT)->page), "4");
    fixture_destroy(r);
}

TEST(export_of_a_subscriber_is_paginated)
{
    harness *r = fixture_ready();
    Mesh__History ask = MESH__HISTORY__INIT;
    create_channel(r, "g", "bob");
    for (unsigned i = 0; i < STORE_PAGE_ROWS; i++) {
        ASSERT_KIND(fixture_post_text(r, "ann", "g", "text"), SENT);
    }
    edit(r, "bob", MESH__EDIT_OP__EDIT_LEAVE, "");
    ask.from_start = true;
    ask.limit = UINT32_MAX;
    const Mesh__Page *page = fixture_history(r, "bob", "g", ask)->page;
    assert_int_equal(page->n_entries, STORE_PAGE_ROWS);
    assert_true(page->has_more);
    ask.after = STORE_PAGE_ROWS;
    page = fixture_history(r, "bob", "g", ask)->page;
    assert_int_equal(page->n_entries, 2);
    assert_false(page->has_more);
    fixture_destroy(r);
}

TEST(undelivered_webhook_covers_only_the_staff)
{
    harness *r = fixture_ready();
    const mesh_hook_conf hook = {
        .name = "app", .url = "http://backend.test/", .secret_file = "none", .undelivered_s = 60
    };
    assert_int_equal(mesh_conf_add_hook(r->conf, &hook), MESH_OK);
    fixture_push_up(r, FIXTURE_P1, 21);
    create_channel(r, "g", "bob cat");
    ASSERT_KIND(fixture_post_text(r, "cat", "g", "text"), SENT);
    assert_only_event(fixture_wait_webhook_job(r, 120000), MESH__HOOK_KIND__HOOK_UNDELIVERED, "default/ann");
    fixture_destroy(r);
}

/* ---- cleanup ---- */

/* Writes n reaction rows directly, which is much faster than n requests. */
static void add_reaction_rows(harness *r, uint64_t seq, unsigned n)
{
    store_fsm *fsm = r->core->fsm;
    Store__OwnNoteRow row = STORE__OWN_NOTE_ROW__INIT;
    row.reactions = fixture_list(r, "x", &row.n_reactions);
    for (unsigned i = 0; i < n; i++) {
        char user[32];
        store_key key;
        (void)snprintf(user, sizeof user, "default/u%05u", i);
        store_key_own_note(&key, mesh_id_slot(fsm->hash_key, "default/g"), "default/g", seq, user);
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
    }
    (void)store_rows_commit(fsm->rows);
    fixture_run(r);
}

static const store_chat *channel_of(harness *r)
{
    store_chat *chat;
    assert_int_equal(store_chats_get(r->core->fsm->chats, "default/g", &chat), MESH_OK);
    return chat;
}

TEST(cleanup_deletes_the_remaining_reactions_of_a_deleted_post)
{
    harness *r = fixture_ready();
    create_channel(r, "g", "bob");
    for (uint64_t seq = 3; seq <= 5; seq++) {
        ASSERT_KIND(fixture_post_text(r, "ann", "g", "text"), SENT);
        ASSERT_KIND(change_react(r, "bob", "g", seq, "+1", false), SENT);
    }
    add_reaction_rows(r, 4, STORE_REACTIONS_CLEARED + 4 * STORE_CLEANUP_ROWS);
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, 4), SENT);
    assert_int_equal(fixture_rows(r, "r"), 3 + 4 * STORE_CLEANUP_ROWS);
    fixture_keep_days(r, "0"); /* the schedule survives a restart */
    fixture_pass_days(r, 2);
    assert_int_equal(fixture_rows(r, "r"), 2);
    assert_int_equal(channel_of(r)->cleanup_steps, 5);
    fixture_destroy(r);
}

TEST(expiry_deletes_reactions_and_dedupe_rows_in_bounded_steps)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, "2");
    create_channel(r, "g", "bob");
    ASSERT_KIND(fixture_post_text(r, "bob", "g", "old"), SENT);
    edit(r, "ann", MESH__EDIT_OP__EDIT_ADD, "cat");
    ASSERT_KIND(change_react(r, "cat", "g", 3, "+1", false), SENT);
    add_reaction_rows(r, 3, STORE_MESSAGE_RETENTION_REACTIONS + 9);
    fixture_pass_days(r, 1);
    ASSERT_KIND(fixture_post_text(r, "bob", "g", "young"), SENT);
    ASSERT_KIND(change_react(r, "cat", "g", 4, "+1", false), SENT);
    fixture_pass_days(r, 1);
    assert_int_equal(channel_of(r)->expired_seq, 3);
    assert_int_equal(fixture_rows(r, "r"), 10 + 1);
    assert_int_equal(fixture_rows(r, "d"), 4);
    fixture_keep_days(r, "30");
    fixture_pass_days(r, 2);
    assert_int_equal(fixture_rows(r, "r"), 1);
    assert_int_equal(fixture_rows(r, "d"), 2); /* the post that has not expired, and its reaction */
    fixture_destroy(r);
}

static void set_slow_mode(harness *r, const char *chat, uint32_t slow_s)
{
    Mesh__ChatEdit ask = MESH__CHAT_EDIT__INIT;
    Mesh__Rules rules = MESH__RULES__INIT;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &ask);
    rules.slow_s = slow_s;
    ask.user = fixture_qualify(r, "ann");
    ask.chat = msg.key = fixture_qualify(r, chat);
    ask.client_msg_id = fixture_id(r);
    ask.op = MESH__EDIT_OP__EDIT_RULES;
    ask.rules = &rules;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

static void post_and_leave(harness *r, const char *user, const char *chat)
{
    ASSERT_KIND(fixture_post_text(r, user, chat, "text"), SENT);
    ASSERT_KIND(subscribers_leave(r, user, chat), SENT);
}

TEST(cleanup_deletes_slow_mode_rows_once_their_delay_has_ended)
{
    harness *r = fixture_ready();
    create_channel(r, "g", "bob cat");
    set_slow_mode(r, "g", 86400);
    post_and_leave(r, "bob", "g");
    fixture_pass_hours(r, 12);
    post_and_leave(r, "cat", "g");
    assert_int_equal(fixture_rows(r, "P"), 2);
    fixture_pass_hours(r, 15);
    assert_int_equal(fixture_rows(r, "P"), 1);
    fixture_pass_days(r, 2);
    assert_int_equal(fixture_rows(r, "P"), 0);
    assert_int_equal(channel_of(r)->cleanup_ms, 0);
    fixture_destroy(r);
}

TEST(slot_move_carries_bans_invites_and_slow_mode_rows)
{
    pair *p = pair_new();
    harness *r = p->shards[0], *to = p->shards[1];
    const char *chat = mesh_arena_strdup(r->arena, pair_name_on_shard(p, "g", 0));
    uint8_t hash[MESH_INVITE_HASH] = { 1 };
    Mesh__Invite invite = MESH__INVITE__INIT;
    Mesh__InviteSet link = MESH__INVITE_SET__INIT;
    Mesh__Ban ban = MESH__BAN__INIT;
    Mesh__BanSet set = MESH__BAN_SET__INIT;
    MESH_MSG(invites, INVITE_SET, invite_set, &link);
    MESH_MSG(bans, BAN_SET, ban_set, &set);
    create_channel(r, chat, "bob");
    set_slow_mode(r, chat, 3600);
    post_and_leave(r, "bob", chat);
    invite.hash = (ProtobufCBinaryData){ sizeof hash, hash };
    ban.user = fixture_qualify(r, "eve");
    link.user = set.user = fixture_qualify(r, "ann");
    link.chat = set.chat = invites.key = bans.key = fixture_qualify(r, chat);
    link.invite = &invite;
    set.ban = &ban;
    set.client_msg_id = fixture_id(r);
    assert_int_not_equal(fixture_call(r, &invites)->body_case, MESH__MSG__BODY_FAULT);
    ASSERT_KIND(fixture_call(r, &bans), SENT);
    pair_settle(p);
    pair_move(p, set.chat, 1);
    assert_int_equal(fixture_rows(r, "B") + fixture_rows(r, "I") + fixture_rows(r, "P"), 0);
    assert_int_equal(fixture_rows(to, "I"), 1);
    ASSERT_FAULT(fixture_edit(to, "ann", chat, "add1", MESH__EDIT_OP__EDIT_ADD, "eve"), FAULT_DENIED);
    ASSERT_KIND(fixture_edit(to, "ann", chat, "add2", MESH__EDIT_OP__EDIT_ADD, "bob"), SENT);
    ASSERT_FAULT(fixture_send(to, "bob", set.chat, NULL, "early", "text"), FAULT_RATE_LIMITED);
    pair_destroy(p);
}
