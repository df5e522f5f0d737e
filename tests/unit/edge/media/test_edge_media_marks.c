/* Tests that equal marks are merged, and that no user, API key or tenant can use up the queue of marks. */
#include "edge/media/media_marks.h"
#include "tests/fixtures/test.h"

#include <stdio.h>

#define GONE 0 /* the correlation ID of a request that has ended */

static int set_up(void **state)
{
    *state = edge_media_marks_new(NULL);
    return 0;
}

static int tear_down(void **state)
{
    edge_media_marks *marks = *state;
    edge_media_marks_destroy(&marks);
    return 0;
}

#define MARKS_TEST(name) TEST_WITH(name, set_up, tear_down)

static bool is_waiting(const void *arg, uint64_t corr)
{
    (void)arg;
    return corr != GONE;
}

static edge_media_use use_of(const char *user, unsigned message)
{
    edge_media_use use = { .id = "file", .chat = { "a/chat" } };
    snprintf(use.sender.s, sizeof use.sender.s, "%s", user);
    snprintf(use.client_msg_id, sizeof use.client_msg_id, "%u", message);
    return use;
}

/* Adds up to n different marks of a user. Returns how many were accepted. */
static unsigned add(edge_media_marks *marks, const char *user, const char *key_user, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const edge_media_use use = use_of(user, i);
        if (!edge_media_marks_add(marks, &use, 1, user, key_user)) {
            return i;
        }
    }
    return n;
}

/* Adds marks for new users of a tenant until one is rejected. Returns how many were accepted. */
static unsigned fill_group(edge_media_marks *marks, const char *tenant, const char *key_user)
{
    unsigned total = 0;
    for (unsigned i = 0, added = 1; added > 0; i++, total += added) {
        char user[32];
        snprintf(user, sizeof user, "%s/user%u", tenant, i);
        added = add(marks, user, key_user, 100);
    }
    return total;
}

static unsigned start_all(edge_media_marks *marks)
{
    unsigned n = 0;
    for (edge_media_use use; edge_media_marks_next(marks, is_waiting, NULL, &use);) {
        n++;
    }
    return n;
}

/* Returns the number of requests that waited for the mark. */
static size_t finish(edge_media_marks *marks, edge_media_use use)
{
    mesh_buf corrs = edge_media_marks_finish(marks, &use);
    const size_t n = corrs.size / sizeof(uint64_t);
    mesh_buf_fini(&corrs);
    return n;
}

MARKS_TEST(equal_marks_share_a_write_only_until_it_ends)
{
    edge_media_marks *marks = *state;
    add(marks, "a/ann", NULL, 1);
    assert_int_equal(finish(marks, use_of("a/ann", 0)), 0); /* it has not started */
    assert_int_equal(start_all(marks), 1);
    add(marks, "a/ann", "a/backend", 1);
    assert_int_equal(start_all(marks), 0);
    assert_int_equal(finish(marks, use_of("a/ann", 0)), 2);
    add(marks, "a/ann", NULL, 1);
    assert_int_equal(start_all(marks), 1);
}

MARKS_TEST(marks_that_differ_in_any_part_are_not_merged)
{
    edge_media_use uses[] = { use_of("a/ann", 0), use_of("a/ann", 1), use_of("a/bob", 0), use_of("a/ann", 0),
                              use_of("a/ann", 0) };
    uses[3].id[0] = 'x';
    uses[4].chat.s[2] = 'x';
    for (size_t i = 0; i < 5; i++) {
        assert_true(edge_media_marks_add(*state, &uses[i], 1, "a/backend", "a/backend"));
    }
    assert_int_equal(start_all(*state), 5);
}

MARKS_TEST(mark_is_dropped_only_if_all_its_requests_have_ended)
{
    const edge_media_use abandoned = use_of("a/ann", 0), retried = use_of("a/ann", 1);
    assert_true(edge_media_marks_add(*state, &abandoned, GONE, "a/ann", NULL));
    assert_true(edge_media_marks_add(*state, &retried, GONE, "a/ann", NULL));
    assert_true(edge_media_marks_add(*state, &retried, 1, "a/ann", NULL));
    assert_int_equal(start_all(*state), 1);
    assert_int_equal(finish(*state, retried), 2);
}

MARKS_TEST(user_is_limited_to_a_share)
{
    edge_media_marks *marks = *state;
    assert_int_equal(add(marks, "a/joe", NULL, EDGE_MEDIA_MARKS_MAX), EDGE_MEDIA_MARKS_USER_MAX);
    assert_int_equal(start_all(marks), EDGE_MEDIA_MARKS_USER_WRITES);
    assert_int_equal(add(marks, "a/ann", NULL, 1), 1);
    assert_int_equal(start_all(marks), 1);
    for (unsigned i = 0; i < EDGE_MEDIA_MARKS_USER_MAX; i++) {
        assert_int_equal(finish(marks, use_of("a/joe", i)), 1);
        assert_int_equal(start_all(marks), i + EDGE_MEDIA_MARKS_USER_WRITES < EDGE_MEDIA_MARKS_USER_MAX);
    }
    assert_int_equal(add(marks, "a/joe", NULL, EDGE_MEDIA_MARKS_MAX), EDGE_MEDIA_MARKS_USER_MAX);
}

MARKS_TEST(api_key_that_acts_for_many_users_is_limited_to_a_share)
{
    edge_media_marks *marks = *state;
    assert_int_equal(fill_group(marks, "a", "a/backend"), EDGE_MEDIA_MARKS_GROUP_MAX);
    assert_int_equal(start_all(marks), EDGE_MEDIA_MARKS_GROUP_WRITES);
    add(marks, "a/ann", NULL, 1);
    add(marks, "a/bob", "a/bot", 1);
    assert_int_equal(start_all(marks), 2);
}

MARKS_TEST(tenant_and_edge_are_limited)
{
    edge_media_marks *marks = *state;
    assert_int_equal(fill_group(marks, "a", NULL), EDGE_MEDIA_MARKS_GROUP_MAX);
    assert_int_equal(start_all(marks), EDGE_MEDIA_MARKS_GROUP_WRITES);
    add(marks, "c/ann", NULL, 1);
    assert_int_equal(fill_group(marks, "b", NULL), EDGE_MEDIA_MARKS_MAX - EDGE_MEDIA_MARKS_GROUP_MAX - 1);
    assert_int_equal(start_all(marks), EDGE_MEDIA_MARKS_WRITES - EDGE_MEDIA_MARKS_GROUP_WRITES);
    assert_int_equal(finish(marks, use_of("c/ann", 0)), 1);
    assert_int_equal(start_all(marks), 1);
}
