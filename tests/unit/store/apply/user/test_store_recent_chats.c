/* Tests a user's chat list: it stays ordered when chats change between pages, and a page does not read the whole
 * list. */
#include "store/apply/model/recent_chats.h"
#include "tests/fixtures/store/store.h"

#include "mesh/base/rand.h"

static Mesh__UserChatPage *page_of(harness *r, const char *user, uint64_t before, uint32_t limit)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = fixture_qualify(r, user);
    ask.before = before;
    ask.limit = limit;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    return answer->user_chat_page;
}

static uint64_t rows_read(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_LIST_ROWS);
}

/* Appends entry `seq` of chat n to zoe's inbox. */
static void append(harness *r, unsigned n, uint64_t seq, const char *sender)
{
    char chat[16];
    snprintf(chat, sizeof chat, "c%u", n);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, chat), seq, sender, "text");
    entry.count = seq;
    Mesh__Msg *answer = fixture_append(r, &entry, seq - 1, "zoe");
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
    fixture_clear_seen(r);
}

TEST(pages_after_the_first_read_no_rows)
{
    enum { CHATS = 3000 };
    harness *r = fixture_ready();
    for (unsigned i = 0; i < CHATS; i++) {
        append(r, i, 1, "ann");
    }
    uint64_t by_appends = rows_read(r); /* the appends loaded the unread totals */
    page_of(r, "zoe", 0, 10);
    assert_int_equal(rows_read(r), by_appends + CHATS);
    uint64_t before = 0;
    for (unsigned i = 0; i < 50; i++) {
        append(r, i, 2, "ann"); /* moves the chat from the end of the list to the front */
        Mesh__UserChatPage *page = page_of(r, "zoe", before, 50);
        assert_int_equal(page->n_chats, 50);
        before = page->chats[49]->inbox_seq;
    }
    assert_int_equal(rows_read(r), by_appends + CHATS);
    fixture_destroy(r);
}

enum { MANY = 150 };

/* Pages through zoe's chat list and compares it with `last`, the inbox_seq of each chat's last entry. */
static void assert_list(harness *r, const uint64_t last[MANY], const uint64_t own[MANY])
{
    uint64_t before = 0;
    bool more = true;
    size_t n = 0;
    while (more) {
        Mesh__UserChatPage *page = page_of(r, "zoe", before, 37);
        for (size_t i = 0; i < page->n_chats; i++, n++) {
            const Mesh__HeadAsk *chat = page->chats[i];
            unsigned at = (unsigned)strtoul(chat->chat + strlen("default/c"), NULL, 10);
            assert_true(before == 0 || chat->inbox_seq < before);
            assert_true(chat->inbox_seq == last[at] && chat->own_count == own[at]);
            before = chat->inbox_seq;
        }
        more = page->has_more;
    }
    assert_int_equal(n, MANY);
    fixture_clear_seen(r);
}

TEST(list_stays_ordered_under_random_appends)
{
    harness *r = fixture_ready();
    mesh_rand rand = { .state = 7 };
    uint64_t last[MANY] = { 0 }, seq[MANY] = { 0 }, own[MANY] = { 0 };
    uint64_t head = 0, by_appends = 0;
    for (unsigned i = 0; i < 1500; i++) {
        unsigned n = i < MANY ? i : (unsigned)mesh_rand_below(&rand, i % 5 == 0 ? MANY : 3);
        bool mine = mesh_rand_below(&rand, 4) == 0;
        append(r, n, ++seq[n], mine ? "zoe" : "ann");
        last[n] = ++head;
        own[n] = mine ? seq[n] : own[n];
        by_appends = i < MANY ? rows_read(r) : by_appends;
        if (i >= MANY - 1 && i % 50 == 49) {
            assert_list(r, last, own);
        }
    }
    assert_int_equal(rows_read(r), by_appends + MANY);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_list(r, last, own); /* the same after reloading from disk */
    fixture_destroy(r);
}

TEST(list_by_id_has_one_chat_unless_it_asks_for_more)
{
    harness *r = fixture_ready();
    for (unsigned n = 1; n <= 5; n++) {
        append(r, n, 1, "bob");
    }
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    ask.user = msg.key = fixture_qualify(r, "zoe");
    ask.by_id = true;
    assert_int_equal(fixture_call(r, &msg)->user_chat_page->n_chats, 1);

    ask.limit = 3;
    ask.after = fixture_qualify(r, "c1");
    const Mesh__UserChatPage *page = fixture_call(r, &msg)->user_chat_page;
    assert_true(page->has_records); /* otherwise an edge of the previous release exports none */
    assert_int_equal(page->n_chats, 3);
    assert_string_equal(page->chats[0]->chat, fixture_qualify(r, "c2"));
    assert_string_equal(page->chats[2]->chat, fixture_qualify(r, "c4"));
    fixture_destroy(r);
}

TEST(cached_lists_are_limited)
{
    enum { EACH = STORE_USER_CHATS_MAX, LISTS = STORE_RECENT_CHATS_MAX / EACH };
    store_recents *all = store_recents_new();
    store_recent *lists[LISTS + 1];
    store_recent_chat chat;
    for (unsigned n = 0; n <= LISTS; n++) {
        if (n == LISTS) {
            assert_int_equal(store_recents_chats(all), STORE_RECENT_CHATS_MAX);
            /* list 0 was just used, so list 1 is now the oldest */
            assert_int_equal(store_recent_page(lists[0], 0, &chat, 1), 1);
        }
        store_recent_new(all, &lists[n]);
        for (uint64_t i = 1; i <= EACH; i++) {
            store_recent_add(lists[n], (mesh_slice){ (const uint8_t *)"c", 1 }, i);
        }
        store_recent_begin(lists[n]);
        store_recent_keep(&lists[n]);
    }
    assert_null(lists[1]);
    for (unsigned n = 0; n <= LISTS; n++) {
        assert_true(n == 1 || lists[n] != NULL);
        store_recent_drop(&lists[n]);
    }
    store_recent_new(all, &lists[0]);
    store_recent_add(lists[0], (mesh_slice){ (const uint8_t *)"c", 1 }, 1);
    store_recent_begin(lists[0]);
    store_recent_keep(&lists[0]);
    assert_null(lists[0]); /* this list is too short to be worth caching */
    assert_int_equal(store_recents_chats(all), 0);
    store_recents_destroy(&all);
}

/* Appends an entry to zoe's inbox. The entry's message count is 0, as if the chat had no regular message yet. */
static void append_old(harness *r, unsigned n, uint64_t seq, Mesh__EntryKind kind, uint64_t ts_ms)
{
    char chat[16];
    snprintf(chat, sizeof chat, "c%u", n);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, chat), seq, "ann", "text");
    entry.kind = kind;
    entry.count = 0;
    entry.ts_ms = ts_ms;
    Mesh__Msg *answer = fixture_append(r, &entry, seq - 1, "zoe");
    ASSERT_KIND(answer, APPENDED);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
    fixture_clear_seen(r);
}

static unsigned number_of(const Mesh__HeadAsk *chat)
{
    return (unsigned)strtoul(chat->chat + strlen("default/c"), NULL, 10);
}

static void assert_order(harness *r, const char *expected)
{
    char order[64] = "";
    const Mesh__UserChatPage *page = page_of(r, "zoe", 0, 1);
    for (; page->n_chats > 0; page = page_of(r, "zoe", page->chats[0]->inbox_seq, 1)) {
        snprintf(order + strlen(order), sizeof order - strlen(order), "%u", number_of(page->chats[0]));
    }
    assert_string_equal(order, expected);
}

TEST(imported_chats_come_last_in_the_order_of_their_last_message)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, 0), ATTACHED);
    append(r, 1, 1, "ann");
    append_old(r, 2, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 1000);
    append_old(r, 5, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 2000);
    append(r, 6, 1, "ann");
    append_old(r, 4, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 2000);
    append_old(r, 3, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 500);
    assert_order(r, "614523");
    append_old(r, 2, 2, MESH__ENTRY_KIND__ENTRY_TEXT, 3000);
    append_old(r, 3, 2, MESH__ENTRY_KIND__ENTRY_RENAMED, 9000);
    assert_order(r, "612453");
    assert_int_equal(page_of(r, "zoe", 0, 9)->chats[2]->imported_ms, 3000);
    append(r, 5, 2, "ann");
    assert_order(r, "561243");
    assert_int_equal(page_of(r, "zoe", 0, 9)->chats[0]->imported_ms, 0);
    fixture_destroy(r);
}

TEST(new_messages_do_not_disturb_pagination_over_imported_chats)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, 0), ATTACHED);
    mesh_rand rand = { 7 };
    for (unsigned i = 0; i < MANY; i++) {
        if (i % 3 == 0) {
            append(r, i, 1, "ann");
        } else {
            append_old(r, i, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 1 + mesh_rand_below(&rand, 40));
        }
    }
    unsigned listed[MANY] = { 0 }, messages[MANY] = { 0 };
    const Mesh__UserChatPage *page = page_of(r, "zoe", 0, 5);
    while (page->n_chats > 0) {
        uint64_t before = page->chats[page->n_chats - 1]->inbox_seq;
        for (size_t i = 0; i < page->n_chats; i++) {
            listed[number_of(page->chats[i])]++;
        }
        unsigned moved = (unsigned)mesh_rand_below(&rand, MANY);
        append(r, moved, 2 + messages[moved]++, "ann");
        listed[moved] = 1; /* the client learns of this chat from its inbox */
        assert_int_equal(number_of(page_of(r, "zoe", 0, 1)->chats[0]), moved);
        page = page_of(r, "zoe", before, 5);
    }
    for (unsigned i = 0; i < MANY; i++) {
        assert_int_equal(listed[i], 1);
    }
    fixture_destroy(r);
}

/* Pages through the list by token, and imports messages of random age between the pages. */
static void page_during_import(Mesh__ChatFilter *filter)
{
    harness *r = fixture_ready();
    mesh_rand rand = { 7 };
    for (unsigned i = 0; i < MANY; i++) {
        if (i % 3 == 0) {
            append(r, i, 1, "ann");
        } else {
            append_old(r, i, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 1 + mesh_rand_below(&rand, 20));
        }
    }
    unsigned listed[MANY] = { 0 };
    char token[100] = "";
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.page_token = token;
    ask.filter = filter;
    ask.limit = 7;
    for (unsigned added = MANY; added == MANY || token[0] != '\0'; added++) {
        MESH_MSG(msg, USER_CHATS, user_chats, &ask);
        msg.key = ask.user = fixture_qualify(r, "zoe");
        const Mesh__UserChatPage *page = fixture_call(r, &msg)->user_chat_page;
        for (size_t i = 0; i < page->n_chats; i++) {
            ask.before = page->chats[i]->inbox_seq;
            if (number_of(page->chats[i]) < MANY) {
                listed[number_of(page->chats[i])]++;
            }
        }
        snprintf(token, sizeof token, "%s", page->next_page_token);
        append_old(r, added, 1, MESH__ENTRY_KIND__ENTRY_TEXT, 1 + mesh_rand_below(&rand, 20));
        if (added > MANY) {
            append_old(r, added - 1, 2, MESH__ENTRY_KIND__ENTRY_TEXT, 1 + mesh_rand_below(&rand, 20));
        }
    }
    for (unsigned i = 0; i < MANY; i++) {
        assert_int_equal(listed[i], 1);
    }
    fixture_destroy(r);
}

TEST(imports_do_not_disturb_pagination_by_token)
{
    Mesh__ChatFilter filter = MESH__CHAT_FILTER__INIT;
    filter.no_archived = true;
    page_during_import(NULL);
    page_during_import(&filter);
}

/* ---- walks ---- */

enum { WALKED = 30 };

typedef struct walk_plan {
    unsigned messages; /* between two pages, to random chats */
    bool restarts;
    bool imports; /* all messages are imported */
} walk_plan;

static void write_to(harness *r, const walk_plan *plan, unsigned n, uint64_t *seqs)
{
    seqs[n]++;
    if (plan->imports) {
        append_old(r, n, seqs[n], MESH__ENTRY_KIND__ENTRY_TEXT, 100 * seqs[n] + n);
    } else {
        append(r, n, seqs[n], "ann");
    }
}

/* Checks that a walk lists every chat, and returns the number of repeats. */
static unsigned walk(walk_plan plan, uint64_t seed)
{
    harness *r = fixture_ready();
    mesh_rand rand = { seed };
    uint64_t seqs[WALKED] = { 0 };
    for (unsigned n = 0; n < WALKED; n++) {
        write_to(r, &plan, n, seqs);
    }
    unsigned listed[WALKED] = { 0 }, total = 0;
    char token[128] = "";
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.page_token = token;
    ask.limit = 4;
    ask.walk = true;
    do {
        MESH_MSG(msg, USER_CHATS, user_chats, &ask);
        msg.key = ask.user = fixture_qualify(r, "zoe");
        const Mesh__UserChatPage *page = fixture_call(r, &msg)->user_chat_page;
        for (size_t i = 0; i < page->n_chats; i++, total++) {
            listed[number_of(page->chats[i])]++;
        }
        snprintf(token, sizeof token, "%s", page->next_page_token);
        for (unsigned i = 0; i < plan.messages; i++) {
            write_to(r, &plan, (unsigned)mesh_rand_below(&rand, WALKED), seqs);
        }
        if (plan.restarts && mesh_rand_below(&rand, 3) == 0) {
            fixture_close(r);
            fixture_open(r);
            fixture_run(r);
        }
    } while (token[0] != '\0');
    for (unsigned n = 0; n < WALKED; n++) {
        assert_in_range(listed[n], 1, 2);
    }
    fixture_destroy(r);
    return total - WALKED;
}

TEST(walk_lists_each_chat_once_while_the_chats_get_messages)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        assert_int_equal(walk((walk_plan){ .messages = STORE_RECENT_HISTORY_MIN / 8 }, seed), 0);
    }
}

TEST(walk_skips_no_chat_after_the_history_of_the_list_is_lost)
{
    assert_true(walk((walk_plan){ .messages = STORE_RECENT_HISTORY_MIN }, 1) > 0);
    for (uint64_t seed = 1; seed <= 3; seed++) {
        (void)walk((walk_plan){ .messages = 3, .restarts = true }, seed);
        (void)walk((walk_plan){ .messages = 3, .imports = true }, seed);
    }
}
