/* Tests the `metadata` filter of chat lists, on the user's shard and on a chat's shard. */
#include "tests/fixtures/store/two_shards.h"

#define OPEN "{\"open\":true}"
#define CLOSED "{\"open\":false}"

static void create(harness *r, const char *chat, const char *metadata)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    create.user = fixture_qualify(r, "ann");
    msg.key = create.chat = fixture_qualify(r, chat);
    create.client_msg_id = fixture_id(r);
    create.name = (char *)"a ticket";
    create.members = fixture_list(r, "bob", &create.n_members);
    create.metadata = mesh_arena_strdup(r->arena, metadata);
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

static void create_many(harness *r, unsigned n, const char *metadata)
{
    for (unsigned i = 0; i < n; i++) {
        create(r, fixture_id(r), metadata);
        fixture_clear_seen(r);
    }
}

static const Mesh__UserChatPage *candidates(harness *r, const char *metadata, uint32_t limit)
{
    Mesh__ChatFilter filter = MESH__CHAT_FILTER__INIT;
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    filter.metadata = mesh_arena_strdup(r->arena, metadata);
    ask.filter = &filter;
    ask.limit = limit;
    msg.key = ask.user = fixture_qualify(r, "bob");
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    return answer->user_chat_page;
}

static size_t summaries(harness *r, const char *chat, const char *metadata)
{
    Mesh__HeadAsk ask = MESH__HEAD_ASK__INIT, *asks[] = { &ask };
    Mesh__Heads heads = MESH__HEADS__INIT;
    MESH_MSG(msg, HEADS, heads, &heads);
    msg.key = ask.chat = fixture_qualify(r, chat);
    heads.user = fixture_qualify(r, "bob");
    heads.chats = asks;
    heads.n_chats = 1;
    heads.metadata = mesh_arena_strdup(r->arena, metadata);
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, CHAT_LIST);
    return answer->chat_list->n_chats;
}

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
}

TEST(one_page_examines_more_chats_than_its_limit)
{
    harness *r = fixture_ready();
    create(r, "ticket", "{\"open\":true,\"rank\":1}");
    create_many(r, 100, CLOSED);
    create_many(r, 100, "");
    for (unsigned round = 0; round < 2; round++) { /* with cached chats, and from their rows */
        const Mesh__UserChatPage *page = candidates(r, OPEN, 5);
        assert_int_equal(page->n_chats, 1);
        assert_string_equal(page->chats[0]->chat, "default/ticket");
        assert_false(page->has_more);
        assert_int_equal(candidates(r, "{\"rank\":1.0}", 5)->n_chats, 1);
        assert_int_equal(candidates(r, "{\"rank\":null}", 5)->n_chats, 0);
        assert_int_equal(candidates(r, "{}", 100)->n_chats, 100);
        restart(r);
    }
    fixture_destroy(r);
}

TEST(chat_is_summarized_only_if_it_matches)
{
    harness *r = fixture_ready();
    create(r, "ticket", OPEN);
    create(r, "plain", "");
    assert_int_equal(summaries(r, "ticket", OPEN), 1);
    assert_int_equal(summaries(r, "ticket", CLOSED), 0);
    assert_int_equal(summaries(r, "plain", OPEN), 0);
    assert_int_equal(summaries(r, "plain", "{}"), 1);
    fixture_destroy(r);
}

TEST(former_member_cannot_probe_the_metadata)
{
    harness *r = fixture_ready();
    create(r, "ticket", OPEN);
    ASSERT_KIND(fixture_edit(r, "ann", "ticket", fixture_id(r), MESH__EDIT_OP__EDIT_REMOVE, "bob"), SENT);
    assert_int_equal(candidates(r, "", 5)->n_chats, 1);
    assert_int_equal(candidates(r, OPEN, 5)->n_chats, 0);
    assert_int_equal(summaries(r, "ticket", ""), 1);
    assert_int_equal(summaries(r, "ticket", OPEN), 0);
    fixture_destroy(r);
}

/* Returns the work of filtering bob's list, which has only a chat that he has left. */
static uint64_t work_of_former_member(const char *metadata)
{
    harness *r = fixture_ready();
    create(r, "ticket", metadata);
    ASSERT_KIND(fixture_edit(r, "ann", "ticket", fixture_id(r), MESH__EDIT_OP__EDIT_REMOVE, "bob"), SENT);
    const uint64_t before = store_work_total(store_kv_work(r->kv));
    assert_int_equal(candidates(r, OPEN, 5)->n_chats, 0);
    const uint64_t work = store_work_total(store_kv_work(r->kv)) - before;
    fixture_destroy(r);
    return work;
}

TEST(cost_for_a_former_member_does_not_depend_on_the_metadata)
{
    char long_metadata[500];
    (void)snprintf(long_metadata, sizeof long_metadata, "{\"open\":true,\"note\":\"%0400d\"}", 0);
    assert_int_equal(work_of_former_member(long_metadata), work_of_former_member(CLOSED));
}

TEST(chat_of_another_shard_stays_a_candidate)
{
    pair *p = pair_new();
    harness *bobs = pair_of(p, "default/bob");
    const unsigned other = bobs == p->shards[0];
    create(p->shards[other], pair_name_on_shard(p, "ticket", other), CLOSED);
    pair_settle(p);
    assert_int_equal(candidates(bobs, OPEN, 5)->n_chats, 1);
    pair_destroy(p);
}
