/* Tests that thread-only replies add nothing to the cost of a chat's timeline. */
#include "store/apply/model/metrics.h"
#include "tests/fixtures/store/edits.h"

#define FEW 5

static void add_replies(harness *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "g"), NULL, fixture_id(r), "reply");
        send.reply_to = 2;
        send.thread_only = true;
        ASSERT_KIND(change_send_more(r, &send), SENT);
        fixture_clear_seen(r);
    }
}

static uint64_t metric(harness *r, enum store_metric which)
{
    return mesh_stats_get(store_core_stats(r->core), which);
}

typedef struct cost {
    uint64_t rows, work;
} cost;

static cost page_cost(harness *r, bool from_start)
{
    Mesh__History ask = MESH__HISTORY__INIT;
    ask.messages_only = ask.main = true;
    ask.from_start = from_start;
    ask.limit = 50;
    cost before = { metric(r, STORE_M_SEARCH_ROWS), metric(r, STORE_M_WORK) };
    Mesh__Msg *answer = fixture_history(r, "bob", "g", ask);
    ASSERT_KIND(answer, PAGE);
    assert_int_equal(answer->page->n_entries, 3);
    assert_false(answer->page->has_more);
    return (cost){ metric(r, STORE_M_SEARCH_ROWS) - before.rows, metric(r, STORE_M_WORK) - before.work };
}

/* Returns a group whose timeline has three entries, with n replies before the last one and n after it. */
static harness *group(unsigned n)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "root"), SENT);
    add_replies(r, n);
    ASSERT_KIND(fixture_post_text(r, "bob", "g", "last"), SENT);
    add_replies(r, n);
    return r;
}

TEST(a_page_costs_the_same_behind_few_or_many_replies)
{
    harness *r = group(FEW);
    cost few = page_cost(r, false);
    assert_in_range(few.rows, 1, 5);
    add_replies(r, test_sized(2000, 50000) - FEW);
    cost many = page_cost(r, false);
    assert_int_equal(many.rows, few.rows);
    assert_int_equal(many.work, few.work);
}

TEST(replies_between_messages_are_not_scanned)
{
    harness *r = group(1000);
    assert_in_range(page_cost(r, false).rows, 1, 5);
    assert_in_range(page_cost(r, true).rows, 1, 30); /* paging forward bisects */
}
