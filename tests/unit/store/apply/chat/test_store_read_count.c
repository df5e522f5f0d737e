/* Tests the cached count of the members who have read a chat's last message. */
#include "tests/fixtures/store/blocks.h"

static uint32_t readers(harness *r)
{
    fixture_run(r);
    return fixture_member_list(r, "ann", fixture_qualify(r, "g"))->read_by->count;
}

TEST(read_count_follows_every_change_in_a_group_of_500)
{
    harness *r = fixture_with_users("ann bob cat", NULL);
    ASSERT_KIND(fixture_create(r, "ann", "g", fixture_id(r), "bob cat", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    for (unsigned batch = 0; batch < 10; batch++) {
        char users[512] = "";
        for (unsigned i = 0; i < 50; i++) {
            (void)snprintf(users + strlen(users), sizeof users - strlen(users), "%su%u", i ? " " : "", batch * 50 + i);
        }
        ASSERT_KIND(fixture_edit(r, "ann", "g", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, users), SENT);
    }
    uint64_t seq = fixture_post_text(r, "ann", "g", "one")->sent->seq;
    assert_int_equal(readers(r), 0);
    static const char *const order[] = { "bob", "bob", "ann", "cat", "u499" };
    static const uint32_t counts[] = { 1, 1, 1, 2, 3 };
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(fixture_read(r, order[i], fixture_qualify(r, "g"), seq)->done->read_by->count, counts[i]);
    }
    fixture_settings(r, "cat", true);
    assert_int_equal(readers(r), 2);
    ASSERT_KIND(fixture_edit(r, "ann", "g", fixture_id(r), MESH__EDIT_OP__EDIT_REMOVE, "bob"), SENT);
    assert_int_equal(readers(r), 1);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "two"), SENT);
    assert_int_equal(readers(r), 0);
    fixture_destroy(r);
}
