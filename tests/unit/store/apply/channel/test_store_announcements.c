/* Tests the rule mention_all, and the notices that bring all subscribers of a channel up to date. */
#include "store/apply/channel/announcements.h"
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/edits.h"

#define ADMIN MESH__ROLE__ROLE_ADMIN
#define MEMBER MESH__ROLE__ROLE_MEMBER

static Mesh__Msg *set_rule(audience *c, const char *user, Mesh__Role role)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.mention_all = role;
    return change_rules(c->chats, user, NEWS, rules);
}

/* The rule is entry 2, and bob has been notified of it. */
static audience with_rule(void)
{
    audience c = audience_new();
    ASSERT_KIND(set_rule(&c, "ann", ADMIN), SENT);
    audience_run_pass(&c);
    return c;
}

static Mesh__Msg *announce_as(audience *c, const char *user, const char *mentions)
{
    Mesh__Send send = fixture_send_body(c->chats, user, NEWS, NULL, fixture_id(c->chats), "everyone");
    send.mention_all = true;
    send.mentions = fixture_list(c->chats, mentions, &send.n_mentions);
    return change_send_more(c->chats, &send);
}

static uint64_t announce(audience *c, const char *mentions)
{
    const Mesh__Msg *answer = announce_as(c, "ann", mentions);
    ASSERT_KIND(answer, SENT);
    return answer->sent->seq;
}

static void edit(audience *c, uint64_t seq, bool mention_all, const char *mentions)
{
    Mesh__Change change = change_of(c->chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_EDIT, seq);
    change.body = (ProtobufCBinaryData){ 1, (uint8_t *)mesh_arena_strdup(c->chats->arena, "x") };
    change.mention_all = mention_all;
    change.mentions = fixture_list(c->chats, mentions, &change.n_mentions);
    ASSERT_KIND(change_request(c->chats, &change), SENT);
}

static uint32_t mentions(audience *c)
{
    audience_run_pass(c);
    const Mesh__ChatState *state = fixture_chat_state(c->bobs, c->bob, NEWS);
    uint32_t n = state != NULL ? state->mentions : 0;
    assert_int_equal(audience_listed(c)->mentions, n);
    return n;
}

static void describe(audience *c)
{
    ASSERT_KIND(fixture_edit(c->chats, "ann", NEWS, fixture_id(c->chats), MESH__EDIT_OP__EDIT_RENAME, "Renamed"), SENT);
}

TEST(mention_all_reaches_subscribers_only_once_the_rule_is_set)
{
    audience c = audience_new();
    announce(&c, "");
    assert_int_equal(mentions(&c), 0);
    assert_int_equal(set_rule(&c, "ann", ADMIN)->sent->seq, 3);
    assert_int_equal(set_rule(&c, "ann", ADMIN)->sent->seq, 3); /* no change */
    announce(&c, "");
    assert_int_equal(mentions(&c), 1);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 details:3 mention:4");
}

TEST(the_rule_is_the_lowest_role_that_may_mention_all)
{
    audience c = with_rule();
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_NONE, MEMBER);
    ASSERT_FAULT(announce_as(&c, c.bob, ""), FAULT_DENIED);
    ASSERT_KIND(set_rule(&c, "ann", MEMBER), SENT);
    ASSERT_KIND(announce_as(&c, c.bob, ""), SENT);
    assert_int_equal(mentions(&c), 0); /* the post is bob's own */
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, ADMIN), SENT);
    ASSERT_FAULT(set_rule(&c, c.bob, MESH__ROLE__ROLE_OWNER), FAULT_DENIED);
    ASSERT_KIND(set_rule(&c, "ann", MESH__ROLE__ROLE_OWNER), SENT);
    ASSERT_FAULT(announce_as(&c, c.bob, ""), FAULT_DENIED);
}

TEST(a_subscriber_without_news_notices_gets_one_notice_for_several_announcements)
{
    audience c = with_rule();
    audience_set_rules(c.chats, MESH__NOTIFY__NOTIFY_MENTIONS, MESH__ROLE__ROLE_NONE);
    pair_settle(c.p); /* a round has just started, so the next one must wait */
    announce(&c, "");
    announce(&c, "");
    audience_post(c.chats);
    assert_int_equal(mentions(&c), 2);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 details:2 details:3 mention:6");
}

TEST(an_edit_or_a_deletion_withdraws_the_mention)
{
    audience c = with_rule();
    uint64_t edited = announce(&c, ""), deleted = announce(&c, "");
    assert_int_equal(mentions(&c), 2);
    edit(&c, edited, true, "");
    ASSERT_KIND(change_do(c.chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_DELETE, deleted), SENT);
    assert_int_equal(mentions(&c), 1);
    edit(&c, edited, false, "");
    assert_int_equal(mentions(&c), 0);
    edit(&c, edited, true, "");
    assert_int_equal(mentions(&c), 0); /* an edit cannot add a subscriber's mention */
}

TEST(a_post_that_also_lists_the_subscriber_counts_once_until_both_are_removed)
{
    audience c = with_rule();
    uint64_t first = announce(&c, c.bob), second = announce(&c, c.bob);
    assert_int_equal(mentions(&c), 2);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 details:2 mention:3 mention:4");
    edit(&c, first, true, "");
    edit(&c, second, false, c.bob);
    assert_int_equal(mentions(&c), 2);
    edit(&c, first, false, "");
    edit(&c, second, false, "");
    assert_int_equal(mentions(&c), 0);
}

TEST(a_late_notice_does_not_restore_a_withdrawn_mention)
{
    audience c = with_rule();
    unsigned shard = c.chats == c.p->shards[0] ? 0 : 1;
    uint64_t seq = announce(&c, "");
    assert_int_equal(mentions(&c), 1);
    size_t sent = c.chats->n_seen;
    edit(&c, seq, false, "");
    assert_int_equal(mentions(&c), 0);
    for (size_t i = 0; i < sent; i++) {
        if (c.chats->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER) {
            pair_route(c.p, shard, c.chats->seen[i].msg);
        }
    }
    assert_int_equal(mentions(&c), 0);
}

TEST(only_the_newest_announcements_count)
{
    audience c = with_rule();
    uint64_t oldest = announce(&c, "");
    assert_int_equal(mentions(&c), 1);
    for (unsigned i = 0; i < STORE_ANNOUNCEMENTS_MAX; i++) {
        announce(&c, "");
    }
    assert_int_equal(mentions(&c), STORE_ANNOUNCEMENTS_MAX);
    edit(&c, oldest, false, "");
    edit(&c, oldest + 1, false, "");
    assert_int_equal(mentions(&c), STORE_ANNOUNCEMENTS_MAX - 1);
}

TEST(announcements_stop_counting_after_a_promotion_or_a_removal)
{
    audience c = with_rule();
    announce(&c, "");
    assert_int_equal(mentions(&c), 1);
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, ADMIN), SENT);
    assert_int_equal(mentions(&c), 0);
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MEMBER), SENT);
    assert_int_equal(mentions(&c), 1);
    ASSERT_KIND(fixture_edit(c.chats, "ann", NEWS, fixture_id(c.chats), MESH__EDIT_OP__EDIT_REMOVE, c.bob), SENT);
    audience_run_pass(&c);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, NEWS)->mentions, 0);
}

TEST(a_change_of_the_description_causes_one_notice_and_keeps_the_pace_of_news)
{
    audience c = audience_new();
    audience_post(c.chats);
    audience_run_pass(&c);
    describe(&c);
    audience_run_pass(&c);
    ASSERT_KIND(change_avatar(c.chats, "ann", NEWS, "https://example.com/a.png"), SENT);
    audience_run_pass(&c);
    ASSERT_KIND(change_do(c.chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_DELETE, 4), SENT); /* removes the avatar */
    audience_run_pass(&c);
    audience_post(c.chats); /* bob has not read the first post */
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 details:3 details:4 details:6");
}

TEST(a_change_of_the_description_does_not_replace_the_notice_of_a_post)
{
    audience c = audience_new();
    audience_add_many(&c);
    describe(&c);
    audience_post(c.chats);
    audience_run_pass(&c);
    audience_run_pass(&c);
    assert_non_null(strstr(audience_notices(c.bobs, c.bob), "news:3"));
    assert_int_equal(audience_count_notified(&c, 3), AUDIENCE_MANY);
}

TEST(continuous_changes_reach_the_last_subscriber)
{
    audience c = with_rule();
    audience_add_many(&c);
    for (unsigned i = 0; i < 50; i++) { /* 12.5 s */
        announce(&c, "");
        pair_settle(c.p);
    }
    for (unsigned i = 0; i < AUDIENCE_MANY; i++) {
        assert_true(audience_row_of(&c, i).n_announcements > 0);
    }
    /* Besides the notice of joining, each subscriber got one or two in each of two rounds: one from the queue, and one
     * for the announcements that were posted until the round's corrections arrived. */
    assert_in_range(audience_metric(c.chats, STORE_M_CHANNEL_NOTICES), 3 * AUDIENCE_MANY, 5 * (AUDIENCE_MANY + 1));
}

TEST(a_change_of_the_description_causes_no_notice_before_the_upgrade_is_finalized)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_2 - 1);
    audience c = audience_new();
    describe(&c);
    audience_run_pass(&c);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1");
}
