/* Tests webhooks, erasure, export and retention for the subscribers of a channel. */
#include "store/apply/user/erase.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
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
    fixture_raise_cluster_level(r);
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
    edit(r, "ann", MESH__EDIT_OP__EDIT_ADD, "bob"); /* at the same seq, while `left` is in flight */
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
    fixture_raise_cluster_level(r);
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
    fixture_raise_cluster_level(r);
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
    fixture_raise_cluster_level(r);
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
