/* Tests the history option messages_only, which omits entries that record a change, such as edits and reactions. */
#include "store/apply/model/metrics.h"
#include "tests/fixtures/store/edits.h"

/* Appends n changes to message 2. */
static void add_changes(harness *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        ASSERT_KIND(change_edit(r, "ann", "g", 2, i % 2 == 0 ? "even" : "odd"), SENT);
        fixture_clear_seen(r);
    }
}

static harness *group(Mesh__HistoryRule rule)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", rule), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "hello"), SENT);
    return r;
}

static Mesh__Page *page_of(harness *r, const char *user, Mesh__History ask)
{
    Mesh__Msg *answer = fixture_history(r, user, "g", ask);
    ASSERT_KIND(answer, PAGE);
    return answer->page;
}

static Mesh__History messages(uint32_t limit)
{
    Mesh__History ask = MESH__HISTORY__INIT;
    ask.messages_only = true;
    ask.limit = limit;
    return ask;
}

/* Checks that the page consists of the messages seqs[from] up to, but excluding, seqs[to]. */
static void assert_page(const Mesh__Page *page, const uint64_t *seqs, size_t from, size_t to)
{
    assert_int_equal(page->n_entries, to - from);
    for (size_t i = from; i < to; i++) {
        assert_int_equal(page->entries[i - from]->seq, seqs[i]);
    }
}

/* Requests a messages-only page before, after and around every seq. Checks each page against the messages in the user's
 * full history. */
static void assert_matches_full_history(harness *r, const char *user)
{
    Mesh__History ask = MESH__HISTORY__INIT;
    ask.limit = 200;
    const Mesh__Page *page = page_of(r, user, ask);
    uint64_t seqs[200], last = page->last_seq;
    size_t n = 0;
    for (size_t i = 0; i < page->n_entries; i++) {
        if (page->entries[i]->kind < MESH__ENTRY_KIND__ENTRY_EDITED) {
            seqs[n++] = page->entries[i]->seq;
        }
    }
    size_t upto = 0; /* number of messages up to seq */
    for (uint64_t seq = 1; seq <= last + 1; seq++) {
        upto += upto < n && seqs[upto] == seq;
        size_t older = upto > 2 ? upto - 2 : 0;
        ask = messages(2);
        ask.before = seq + 1;
        page = page_of(r, user, ask);
        assert_page(page, seqs, older, upto);
        assert_int_equal(page->has_more, older > 0);
        ask = messages(2);
        ask.after = seq;
        page = page_of(r, user, ask);
        assert_page(page, seqs, upto, upto + 2 < n ? upto + 2 : n);
        assert_int_equal(page->has_more, upto + 2 < n);
        ask = messages(4);
        ask.around = seq;
        page = page_of(r, user, ask);
        assert_page(page, seqs, older, older + 4 < n ? older + 4 : n);
        assert_int_equal(page->has_more_after, older + 4 < n);
        fixture_clear_seen(r);
    }
    assert_page(page_of(r, user, messages(200)), seqs, 0, n);
    ask = messages(200);
    ask.from_start = true;
    assert_page(page_of(r, user, ask), seqs, 0, n);
}

TEST(pages_equal_the_full_history_without_changes)
{
    harness *r = group(MESH__HISTORY_RULE__HISTORY_FROM_JOIN);
    for (unsigned i = 0; i < 12; i++) {
        add_changes(r, i);
        if (i % 3 == 2) { /* cat joins and leaves twice */
            Mesh__EditOp op = i % 6 == 2 ? MESH__EDIT_OP__EDIT_ADD : MESH__EDIT_OP__EDIT_REMOVE;
            ASSERT_KIND(fixture_edit(r, "ann", "g", fixture_id(r), op, "cat"), SENT);
        }
        for (unsigned k = 0; k < i % 3; k++) {
            ASSERT_KIND(fixture_post_text(r, "bob", "g", "text"), SENT);
        }
    }
    add_changes(r, 5);
    assert_matches_full_history(r, "bob");
    assert_matches_full_history(r, "cat");
}

TEST(messages_are_in_their_current_state_also_in_a_thread)
{
    harness *r = group(MESH__HISTORY_RULE__HISTORY_ALL);
    ASSERT_KIND(change_react(r, "bob", "g", 2, "+1", false), SENT);
    ASSERT_KIND(change_reply(r, "bob", "g", 2, "reply"), SENT);
    ASSERT_KIND(change_do(r, "bob", "g", MESH__CHANGE_OP__CHANGE_DELETE, 4), SENT);
    add_changes(r, 2);
    const Mesh__Page *page = page_of(r, "bob", messages(2));
    assert_string_equal(fixture_seqs(r, page), "2 4");
    assert_string_equal(change_text(r, page->entries[0]), "odd");
    assert_int_equal(page->entries[0]->n_reactions, 1);
    assert_true(page->entries[1]->deleted);
    assert_int_equal(page->last_seq, 7);
    Mesh__History ask = messages(10);
    ask.thread = 2;
    assert_string_equal(fixture_seqs(r, page_of(r, "bob", ask)), "2 4");
    ask.from_start = true;
    assert_string_equal(fixture_seqs(r, page_of(r, "bob", ask)), "2 4");
    ask.thread = 3; /* a change */
    assert_string_equal(fixture_seqs(r, page_of(r, "bob", ask)), "");
}

static uint64_t rows_searched(harness *r, Mesh__History ask)
{
    uint64_t before = mesh_stats_get(store_core_stats(r->core), STORE_M_SEARCH_ROWS);
    assert_string_equal(fixture_seqs(r, page_of(r, "bob", ask)), "1 2 1003");
    return mesh_stats_get(store_core_stats(r->core), STORE_M_SEARCH_ROWS) - before;
}

TEST(changes_between_messages_are_not_scanned)
{
    harness *r = group(MESH__HISTORY_RULE__HISTORY_ALL);
    add_changes(r, 1000);
    ASSERT_KIND(fixture_post_text(r, "bob", "g", "last"), SENT);
    add_changes(r, 100);
    Mesh__History ask = messages(50);
    assert_in_range(rows_searched(r, ask), 1, 5);
    ask.from_start = true;
    assert_in_range(rows_searched(r, ask), 1, 22);
}
