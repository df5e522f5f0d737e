/* Tests the avatars in the chat list that a device loads when it must resync. If the other user of a direct chat is on
 * another shard, the router fetches that user's avatar. */
#include "tests/fixtures/router/shards.h"

/* Attaches a session that must reload its chat list. The user's only chat is on shard 1, and the other user in that
 * chat is on shard 0. Returns the router's request for that user's avatar. */
static const Mesh__Msg *begin_resync(fixture *f)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = shards_fixture_id(f, "u", 1, 0);
    attach.device = "phone";
    attach.session = 9;
    attach.fresh = true;
    MESH_MSG(hello, ATTACH, attach, &attach);
    hello.key = attach.user;
    hello.corr = 8;
    router_feed(f, EDGE, &hello);

    Mesh__Attached attached = MESH__ATTACHED__INIT;
    attached.session = 9;
    attached.generation = attached.era = 1;
    attached.resync = true;
    MESH_MSG(answer, ATTACHED, attached, &attached);
    answer.corr = router_only(f, S1, MESH__MSG__BODY_ATTACH)->corr;
    router_feed(f, S1, &answer);

    Mesh__HeadAsk row = MESH__HEAD_ASK__INIT, *rows = &row;
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    row.chat = shards_fixture_id(f, "g:", 1, 0);
    page.chats = &rows;
    page.n_chats = 1;
    MESH_MSG(paged, USER_CHAT_PAGE, user_chat_page, &page);
    paged.corr = router_only(f, S1, MESH__MSG__BODY_USER_CHATS)->corr;
    router_feed(f, S1, &paged);

    Mesh__Summary summary = MESH__SUMMARY__INIT, *summaries = &summary;
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    summary.chat = shards_fixture_id(f, "g:", 1, 0);
    summary.peer = shards_fixture_id(f, "u", 0, 0);
    summary.profile_elsewhere = true;
    list.chats = &summaries;
    list.n_chats = 1;
    MESH_MSG(listed, CHAT_LIST, chat_list, &list);
    listed.corr = router_only(f, S1, MESH__MSG__BODY_HEADS)->corr;
    router_feed(f, S1, &listed);
    return router_only(f, S0A, MESH__MSG__BODY_CARDS);
}

static void expect_avatar(fixture *f, const char *avatar)
{
    const Mesh__Attached *attached = router_only(f, EDGE, MESH__MSG__BODY_ATTACHED)->attached;
    assert_int_equal(attached->n_chats, 1);
    assert_false(attached->chats[0]->unavailable);
    assert_string_equal(attached->chats[0]->peer_avatar, avatar);
}

TEST_WITH(resync_has_the_avatar_from_another_shard, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    const Mesh__Msg *ask = begin_resync(f);
    Mesh__Card card = MESH__CARD__INIT, *found = &card;
    Mesh__Cards cards = MESH__CARDS__INIT;
    card.user = ask->cards->users[0];
    card.avatar = "a/peer";
    cards.found = &found;
    cards.n_found = 1;
    MESH_MSG(msg, CARDS, cards, &cards);
    msg.corr = ask->corr;
    router_feed(f, S0A, &msg);
    expect_avatar(f, "a/peer");
}

TEST_WITH(resync_omits_the_avatar_after_an_error, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_INVALID;
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = begin_resync(f)->corr;
    router_feed(f, S0A, &msg);
    expect_avatar(f, "");
}

TEST_WITH(resync_omits_the_avatar_of_an_unresponsive_shard, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    (void)begin_resync(f);
    router_advance(f, ROUTER_LIST_WAIT_MS);
    expect_avatar(f, "");
}
