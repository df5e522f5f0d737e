/* Tests that a subscriber with unread posts has an unread badge, even if posts were deleted or have expired. */
#include "mesh/base/num.h"
#include "tests/fixtures/store/audience.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"

/* Returns the unread count that bob's connected device computes after the next pass. */
static uint64_t badge(audience *c)
{
    audience_run_pass(c);
    const Mesh__InboxPage *page = fixture_inbox(c->bobs, c->bob, 0, 50);
    const Mesh__ChatState *state = fixture_chat_state(c->bobs, c->bob, NEWS);
    uint64_t count = 0, seen = state != NULL ? state->read_count : 0;
    for (size_t i = 0; i < page->n_entries; i++) {
        const Mesh__Entry *entry = page->entries[i]->entry;
        count = mesh_max(count, entry->channel_notice != NULL ? entry->channel_notice->count : entry->count);
    }
    return count - mesh_min(count, seen);
}

static void delete_post(audience *c, uint64_t seq)
{
    ASSERT_KIND(change_do(c->chats, "ann", NEWS, MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
}

/* Returns a channel in which bob was notified of post 2. */
static audience notified(void)
{
    audience c = audience_new();
    audience_post(c.chats);
    assert_int_equal(badge(&c), 1);
    return c;
}

TEST(the_post_after_a_deleted_one_is_announced)
{
    audience c = notified();
    delete_post(&c, 2);
    assert_int_equal(badge(&c), 0);
    audience_post(c.chats);
    assert_int_equal(badge(&c), 1);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 news:4");
}

TEST(deleting_either_of_two_unread_posts_leaves_a_badge)
{
    for (uint64_t seq = 2; seq <= 3; seq++) {
        audience c = notified();
        audience_post(c.chats);
        delete_post(&c, seq);
        assert_int_equal(badge(&c), 1);
        pair_destroy(c.p);
    }
}

TEST(a_post_that_is_deleted_before_its_pass_is_not_announced)
{
    audience c = audience_new();
    audience_post(c.chats);
    pair_settle(c.p);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 2), DONE);
    audience_post(c.chats);
    delete_post(&c, 3);
    assert_int_equal(badge(&c), 0);
    audience_post(c.chats);
    assert_int_equal(badge(&c), 1);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 news:5");
}

TEST(the_post_after_an_expired_one_is_announced)
{
    audience c = notified();
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.keep_days = 4;
    ASSERT_KIND(change_rules(c.chats, "ann", NEWS, rules), SENT);
    fixture_pass_days(c.chats, 5);
    assert_int_equal(badge(&c), 0);
    audience_post(c.chats);
    assert_int_equal(badge(&c), 1);
}

/* A member's own message moves the read position on the user's shard only. */
TEST(a_subscriber_who_posted_as_a_member_is_notified_after_a_deletion)
{
    audience c = audience_new();
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MESH__ROLE__ROLE_ADMIN), SENT);
    audience_post_as(c.chats, c.bob, "", 0);
    ASSERT_KIND(change_role(c.chats, "ann", NEWS, c.bob, MESH__ROLE__ROLE_MEMBER), SENT);
    audience_post(c.chats);
    audience_run_pass(&c);
    delete_post(&c, 5);
    assert_int_equal(badge(&c), 0);
    audience_post(c.chats);
    assert_int_equal(badge(&c), 1);
}

TEST(finalizing_notifies_a_subscriber_who_was_silenced)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1 - 1);
    audience c = notified();
    delete_post(&c, 2);
    audience_post(c.chats);
    audience_post(c.chats);
    assert_int_equal(badge(&c), 0);
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V1);
    assert_int_equal(badge(&c), 2);
    assert_int_equal(fixture_rows(c.chats, "N"), 0);
}

TEST(finalizing_does_not_notify_a_subscriber_who_has_a_badge)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1 - 1);
    audience c = notified();
    audience_post(c.chats);
    audience_post(c.chats);
    ASSERT_KIND(fixture_read(c.chats, c.bob, NEWS, 2), DONE);
    audience_post(c.chats);
    delete_post(&c, 3);
    assert_int_equal(badge(&c), 1);
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V1);
    assert_int_equal(badge(&c), 1);
    assert_string_equal(audience_notices(c.bobs, c.bob), "join:1 news:2 news:4");
}
