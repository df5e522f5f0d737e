/* Tests the mention count of a user who changes between member and subscriber. */
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/subscribers.h"

typedef enum way { BY_ROLE, BY_CONVERSION, WAYS } way;

static void set_subscriber(audience *c, way by, bool subscriber)
{
    Mesh__Role role = subscriber ? MESH__ROLE__ROLE_MEMBER : MESH__ROLE__ROLE_ADMIN;
    const Mesh__Msg *answer = by == BY_ROLE ? change_role(c->chats, "ann", NEWS, c->bob, role)
                                            : subscribers_convert(c->chats, "ann", "news", subscriber);
    ASSERT_KIND(answer, SENT);
}

static void mention_all(audience *c)
{
    Mesh__Send send = fixture_send_body(c->chats, "ann", NEWS, NULL, fixture_id(c->chats), "everyone");
    send.mention_all = true;
    ASSERT_KIND(change_send_more(c->chats, &send), SENT);
}

static uint32_t mentions(audience *c)
{
    pair_settle(c->p);
    const Mesh__ChatState *state = fixture_chat_state(c->bobs, c->bob, NEWS);
    uint32_t n = state != NULL ? state->mentions : 0;
    assert_int_equal(audience_listed(c)->mentions, n);
    return n;
}

/* Delivers the channel's pending notices or its pending chat entries, so that they overtake the other kind. */
static void deliver_first(audience *c, bool notices)
{
    unsigned shard = c->chats == c->p->shards[0] ? 0 : 1;
    for (size_t i = c->p->seen[shard]; i < c->chats->n_seen; i++) {
        const Mesh__Msg *msg = c->chats->seen[i].msg;
        if (msg->body_case == MESH__MSG__BODY_DELIVER && (msg->deliver->entry->n_marks > 0) == notices) {
            pair_route(c->p, shard, msg);
        }
    }
}

TEST(mention_all_stops_counting_for_a_new_subscriber)
{
    for (way by = 0; by < WAYS; by++) {
        audience c = audience_new();
        set_subscriber(&c, by, false);
        mention_all(&c);
        audience_post_as(c.chats, "ann", c.bob, 0);
        assert_int_equal(mentions(&c), 2);
        set_subscriber(&c, by, true);
        assert_int_equal(mentions(&c), 1);
        assert_true(fixture_chat_state(c.bobs, c.bob, NEWS)->subscriber_mentions);
        pair_destroy(c.p);
    }
}

TEST(mention_all_keeps_counting_before_the_upgrade_is_finalized)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1 - 1);
    audience c = audience_new();
    set_subscriber(&c, BY_CONVERSION, false);
    mention_all(&c);
    set_subscriber(&c, BY_CONVERSION, true);
    assert_int_equal(mentions(&c), 1);
}

TEST(a_reply_stops_counting_for_a_new_member)
{
    for (way by = 0; by < WAYS; by++) {
        audience c = audience_new();
        audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_NONE, MESH__ROLE__ROLE_MEMBER);
        audience_post_as(c.chats, c.bob, "", 0);
        audience_post_as(c.chats, "ann", "", 3);
        audience_post_as(c.chats, "ann", c.bob, 3);
        assert_int_equal(mentions(&c), 2);
        set_subscriber(&c, by, false);
        assert_int_equal(mentions(&c), 1);
        assert_false(fixture_chat_state(c.bobs, c.bob, NEWS)->subscriber_mentions);
        pair_destroy(c.p);
    }
}

TEST(a_mention_that_a_promotion_overtakes_counts_unless_it_was_removed)
{
    for (way by = 0; by < WAYS; by++) {
        audience c = audience_new();
        for (unsigned i = 0; i < 3; i++) { /* seqs 2 to 4 */
            audience_post_as(c.chats, "ann", c.bob, 0);
        }
        set_subscriber(&c, by, false);
        ASSERT_KIND(change_do(c.chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_DELETE, 2), SENT);
        ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 3, "no mention"), SENT);
        deliver_first(&c, false);
        assert_int_equal(mentions(&c), 1);
        pair_destroy(c.p);
    }
}

TEST(a_mention_does_not_count_if_its_withdrawal_arrives_first)
{
    audience c = audience_new();
    set_subscriber(&c, BY_CONVERSION, false);
    pair_settle(c.p);
    audience_post_as(c.chats, "ann", c.bob, 0);
    set_subscriber(&c, BY_CONVERSION, true);
    ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 3, "no mention"), SENT);
    deliver_first(&c, true);
    deliver_first(&c, false);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->mentions, 0);
}

TEST(mention_all_does_not_outlast_a_subscription_whose_notice_is_late)
{
    audience c = audience_new();
    set_subscriber(&c, BY_ROLE, false);
    mention_all(&c);
    assert_int_equal(mentions(&c), 1);
    set_subscriber(&c, BY_ROLE, true);
    ASSERT_KIND(change_edit(c.chats, "ann", NEWS, 3, "no mention"), SENT);
    set_subscriber(&c, BY_ROLE, false);
    deliver_first(&c, false);
    assert_int_equal(mentions(&c), 0);
}
