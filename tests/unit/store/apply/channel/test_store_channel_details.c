/* Tests the notices about a channel's name, avatar, metadata and rules, and changes of metadata without a notice. */
#include <string.h>

#include "store/apply/channel/notice_queue.h"
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/edits.h"

#define VIEWERS "{\"viewers\":17}"

static Mesh__Msg *patch_as(audience *c, const char *id, bool silent)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    edit.user = fixture_qualify(c->chats, "ann");
    edit.chat = msg.key = fixture_qualify(c->chats, "news");
    edit.client_msg_id = mesh_arena_strdup(c->chats->arena, id);
    edit.op = MESH__EDIT_OP__EDIT_RENAME;
    edit.metadata_patch = mesh_arena_strdup(c->chats->arena, VIEWERS);
    edit.silent = silent;
    return fixture_call(c->chats, &msg);
}

static void patch(audience *c)
{
    ASSERT_KIND(patch_as(c, fixture_id(c->chats), false), SENT);
}

/* Delivers the first entry of another chat, which then leads the user's list. */
static void add_newer_chat(harness *r, const char *user)
{
    Mesh__Entry entry = fixture_entry(r, "default/other", 1, "cat", "hello");
    ASSERT_KIND(fixture_append(r, &entry, 0, user), APPENDED);
}

static audience behind_another_chat(void)
{
    audience c = audience_new();
    add_newer_chat(c.bobs, c.bob);
    return c;
}

static const Mesh__UserChatPage *list(harness *r, const char *user)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    ask.user = msg.key = fixture_qualify(r, user);
    return fixture_call(r, &msg)->user_chat_page;
}

static bool channel_is_first(audience *c)
{
    return strcmp(list(c->bobs, c->bob)->chats[0]->chat, NEWS) == 0;
}

static bool has_details(const Mesh__Msg *msg)
{
    const Mesh__Entry *entry = msg->body_case == MESH__MSG__BODY_DELIVER ? msg->deliver->entry : NULL;
    const Mesh__ChannelNotice *notice = entry != NULL && entry->n_marks > 0 ? entry->marks[0]->channel_notice : NULL;
    return notice != NULL && notice->details_only;
}

/* Advances time without delivering anything. */
static void stall(audience *c)
{
    for (mesh_ms ms = 0; ms <= STORE_NOTICE_PASS_EVERY_MS; ms += 250) {
        fixture_lease(c->p->shards[0], FIXTURE_R1, 11, false);
        fixture_sleep(c->p->shards[0], 250);
        fixture_sleep(c->p->shards[1], 250);
    }
}

/* Patches the metadata, and delivers the notice of that change before all notices that are still pending. */
static void overtake(audience *c)
{
    stall(c);
    size_t from = c->chats->n_seen;
    patch(c);
    stall(c);
    while (from < c->chats->n_seen && !has_details(c->chats->seen[from].msg)) {
        from++;
    }
    assert_true(from < c->chats->n_seen);
    pair_route(c->p, c->chats == c->p->shards[0] ? 0 : 1, c->chats->seen[from].msg);
    audience_run_pass(c);
}

static void edit_bob(audience *c, Mesh__EditOp op)
{
    ASSERT_KIND(fixture_edit(c->chats, "ann", NEWS, fixture_id(c->chats), op, c->bob), SENT);
}

TEST(changes_of_the_details_keep_the_order_of_the_chat_list)
{
    audience c = behind_another_chat();
    patch(&c);
    audience_run_pass(&c);
    ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_RENAME, "Renamed"), SENT);
    audience_run_pass(&c);
    ASSERT_KIND(change_avatar(c.chats, "ann", NEWS, "https://example.com/a.png"), SENT);
    audience_run_pass(&c);
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_NONE, MESH__ROLE__ROLE_MEMBER);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 details:2 details:3 details:4 details:5");
    assert_false(channel_is_first(&c));
    audience_post(c.chats);
    audience_run_pass(&c);
    assert_true(channel_is_first(&c));
}

TEST(posts_that_cause_no_notice_do_not_move_the_channel_with_a_later_change)
{
    audience c = audience_new();
    audience_post(c.chats);
    audience_run_pass(&c);
    add_newer_chat(c.bobs, c.bob);
    audience_post(c.chats); /* bob has not read the first post */
    patch(&c);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 details:4");
    assert_false(channel_is_first(&c));
}

TEST(the_order_survives_a_slot_move_and_a_restart)
{
    audience c = behind_another_chat();
    unsigned shard = c.chats == c.p->shards[0] ? 0 : 1;
    patch(&c);
    audience_run_pass(&c);
    pair_move(c.p, fixture_qualify(c.bobs, c.bob), shard);
    pair_restart(c.p, shard);
    c.bobs = c.chats = c.p->shards[shard];
    patch(&c);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 details:2 details:3");
    assert_false(channel_is_first(&c));
}

TEST(a_user_who_has_never_connected_keeps_the_order_too)
{
    audience c = audience_new();
    const char *eve = pair_name_on_shard(c.p, "eve", c.bobs == c.p->shards[0] ? 0 : 1);
    ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_ADD, eve), SENT);
    pair_settle(c.p);
    add_newer_chat(c.bobs, eve);
    patch(&c);
    audience_run_pass(&c);
    const Mesh__UserChatPage *page = list(c.bobs, eve);
    assert_string_equal(page->chats[1]->chat, NEWS);
    assert_int_equal(page->head, page->chats[0]->inbox_seq); /* as a replica computes it after a restart */
}

TEST(a_notice_that_overtakes_the_notice_of_a_post_reports_the_post)
{
    audience c = behind_another_chat();
    audience_post(c.chats);
    overtake(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:3");
    assert_true(channel_is_first(&c));
}

TEST(a_notice_that_overtakes_a_removal_and_a_new_join_reports_the_join)
{
    audience c = behind_another_chat();
    edit_bob(&c, MESH__EDIT_OP__EDIT_REMOVE);
    edit_bob(&c, MESH__EDIT_OP__EDIT_ADD);
    overtake(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 join:2");
    assert_true(channel_is_first(&c));
}

TEST(a_notice_that_overtakes_a_join_from_before_the_upgrade_reports_the_join)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_3 - 1);
    audience c = audience_new();
    edit_bob(&c, MESH__EDIT_OP__EDIT_REMOVE);
    pair_settle(c.p);
    add_newer_chat(c.bobs, c.bob);
    edit_bob(&c, MESH__EDIT_OP__EDIT_ADD);
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V1_3);
    overtake(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 leave:1 join:2");
    assert_true(channel_is_first(&c));
}

/* Returns the number of rows that the channel's shard has written for a patch and its notices. */
static uint64_t rows_for_patch(audience *c, bool silent)
{
    audience_run_pass(c);
    uint64_t before = store_kv_counted(c->chats->kv).rows;
    ASSERT_KIND(patch_as(c, fixture_id(c->chats), silent), SENT);
    audience_run_pass(c);
    return store_kv_counted(c->chats->kv).rows - before;
}

TEST(a_silent_patch_writes_no_row_for_a_subscriber)
{
    audience c = audience_new();
    uint64_t for_one = rows_for_patch(&c, true);
    audience_add_many(&c);
    assert_int_equal(rows_for_patch(&c, true), for_one);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1");
    assert_string_equal(audience_listed(&c)->metadata, VIEWERS);
    assert_true(rows_for_patch(&c, false) > AUDIENCE_MANY);
}

TEST(a_silent_patch_is_idempotent_and_does_not_cancel_an_earlier_notice)
{
    audience c = audience_new();
    patch(&c);
    assert_int_equal(patch_as(&c, "silent", true)->sent->seq, 3);
    assert_int_equal(patch_as(&c, "silent", true)->sent->seq, 3);
    ASSERT_FAULT(patch_as(&c, "silent", false), FAULT_CONFLICT);
    audience_run_pass(&c);
    assert_non_null(strstr(audience_notices(c.bobs, c.bob), "details:"));
}

TEST(until_the_upgrade_is_finalized_a_change_moves_the_channel_and_cannot_be_silent)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_3 - 1);
    audience c = behind_another_chat();
    ASSERT_KIND(patch_as(&c, "silent", true), FAULT);
    patch(&c);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 join:2");
    assert_true(channel_is_first(&c));
}
