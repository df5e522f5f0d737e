/* A user's state feed at a store core: what each device learns of mutes, drafts and settings, and of which changes. */
#include "store/apply/validate.h"
#include "tests/fixtures/store/state.h"

static void a_device_that_was_away_gets_each_chat_once(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "one");
    char *chat = rig_direct(r, "ann", "bob");
    for (uint64_t until = 1; until <= 10; until++) {
        ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_MUTE, chat, until), DONE);
    }
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 1), DONE);
    Mesh__StatePage *page = rig_state(r, "bob", 0);
    assert_int_equal(page->n_items, 1);
    assert_int_equal(page->head, 11);
    assert_int_equal(page->items[0]->state_seq, 11);
    assert_string_equal(page->items[0]->chat->chat, chat);
    assert_int_equal(page->items[0]->chat->muted_until_ms, 10);
    assert_true(page->items[0]->chat->pinned);
    assert_int_equal(rig_state(r, "bob", 11)->n_items, 0);
    assert_int_equal(rig_state(r, "ann", 0)->n_items, 0);
    assert_int_equal(rig_rows(r, "l"), 1);
    rig_destroy(r);
}

static void what_changes_nothing_makes_no_news(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "one");
    char *chat = rig_direct(r, "ann", "bob");
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 1), DONE);
    rig_forget(r);
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 1), DONE);
    assert_null(rig_news(r, "bob"));
    assert_int_equal(rig_state(r, "bob", 0)->head, 1);
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 0), DONE);
    const Mesh__StateNews *news = rig_news(r, "bob");
    assert_non_null(news);
    assert_int_equal(news->before, 1);
    assert_int_equal(news->head, 2);
    assert_int_equal(news->n_items, 1);
    assert_false(news->items[0]->chat->pinned);
    rig_destroy(r);
}

static void only_chats_of_ones_own_list_have_a_state(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "one");
    ASSERT_FAULT(rig_set(r, "eve", MESH__STATE_OP__STATE_PIN, rig_direct(r, "ann", "bob"), 1), FAULT_NOT_FOUND);
    ASSERT_FAULT(rig_set(r, "eve", MESH__STATE_OP__STATE_PIN, rig_q(r, "nothing"), 1), FAULT_NOT_FOUND);
    assert_int_equal(rig_rows(r, "k"), 0);
    rig_destroy(r);
}

static void drafts_are_kept_for_the_other_devices(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "one");
    char *chat = rig_direct(r, "ann", "bob");
    ASSERT_KIND(rig_draft(r, "bob", chat, "I was about to say", 1), DONE);
    rig_close(r);
    rig_open(r);
    rig_run(r);
    const Mesh__ChatState *s = rig_chat_state(r, "bob", chat);
    assert_int_equal(s->draft.len, 18);
    assert_memory_equal(s->draft.data, "I was about to say", 18);
    assert_int_equal(s->draft_reply_to, 1);
    ASSERT_KIND(rig_draft(r, "bob", chat, "", 1), DONE);
    s = rig_chat_state(r, "bob", chat);
    assert_int_equal(s->draft.len, 0);
    assert_int_equal(s->draft_reply_to, 0);
    char *wide = mesh_arena_alloc(r->arena, 4 * MESH_DRAFT_MAX + 2);
    for (size_t i = 0; i < MESH_DRAFT_MAX; i++) {
        memcpy(wide + 4 * i, "\xf0\x9f\x98\x80", 4);
    }
    ASSERT_KIND(rig_draft(r, "bob", chat, wide, 0), DONE);
    ASSERT_FAULT(rig_draft(r, "bob", chat, rig_body(r, MESH_DRAFT_MAX + 1), 0), FAULT_TEXT_TOO_LONG);
    ASSERT_FAULT(rig_draft(r, "bob", chat, "\xff", 0), FAULT_INVALID);
    rig_destroy(r);
}

static void an_archived_chat_comes_back_unless_it_is_muted(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "one");
    rig_hello(r, "bob", "phone", 0, UINT64_MAX);
    char *chat = rig_direct(r, "ann", "bob");
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_ARCHIVE, chat, 1), DONE);
    rig_say(r, "bob", "ann", "my own words");
    assert_true(rig_chat_state(r, "bob", chat)->archived);
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_MUTE, chat, (uint64_t)r->now.wall + 60000), DONE);
    rig_say(r, "ann", "bob", "two");
    assert_true(rig_chat_state(r, "bob", chat)->archived);
    rig_sleep(r, 60000);
    rig_say(r, "ann", "bob", "three");
    assert_false(rig_chat_state(r, "bob", chat)->archived);
    rig_destroy(r);
}

static void a_page_ends_and_goes_on(void **state)
{
    (void)state;
    rig *r = rig_ready();
    for (unsigned i = 0; i < STORE_PAGE_ROWS + 5; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        rig_say(r, name, "bob", "hello");
        ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_PIN, rig_direct(r, name, "bob"), 1), DONE);
    }
    Mesh__StatePage *page = rig_state(r, "bob", 0);
    assert_int_equal(page->n_items, STORE_PAGE_ROWS);
    assert_true(page->has_more);
    page = rig_state(r, "bob", page->items[STORE_PAGE_ROWS - 1]->state_seq);
    assert_int_equal(page->n_items, 5);
    assert_false(page->has_more);
    rig_destroy(r);
}

static void another_era_gets_all(void **state)
{
    (void)state;
    rig *r = rig_ready();
    rig_say(r, "ann", "bob", "one");
    ASSERT_KIND(rig_set(r, "bob", MESH__STATE_OP__STATE_PIN, rig_direct(r, "ann", "bob"), 1), DONE);
    assert_int_equal(rig_state_of_era(r, "bob", 1, 77)->n_items, 1);
    assert_int_equal(rig_state(r, "bob", 5)->n_items, 1); /* a cursor beyond the head is of another feed */
    assert_int_equal(rig_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->state_head, 1);
    rig_destroy(r);
}

/* Two devices read whenever they like, one of them each change: in the end both know the same. */
static void pauses_make_no_difference(void **state)
{
    (void)state;
    static const char *const peers[] = { "ann", "cat", "dan", "eve", "fay" };
    rig *r = rig_ready();
    mesh_rand rand = { .state = 7 };
    for (size_t i = 0; i < 5; i++) {
        rig_say(r, peers[i], "bob", "hello");
    }
    rig_map eager = { 0 }, lazy = { 0 };
    for (unsigned step = 0; step < 400; step++) {
        char *chat = rig_direct(r, peers[mesh_rand_below(&rand, 5)], "bob");
        Mesh__StateOp op = (Mesh__StateOp)(MESH__STATE_OP__STATE_MUTE + mesh_rand_below(&rand, 4));
        ASSERT_KIND(rig_set(r, "bob", op, chat, mesh_rand_below(&rand, 3)), DONE);
        rig_map_read(r, &eager, "bob");
        if (mesh_rand_below(&rand, 9) == 0) {
            rig_map_read(r, &lazy, "bob");
            assert_true(rig_map_same(&eager, &lazy));
        }
        if (step % 100 == 50) {
            rig_close(r);
            rig_open(r);
            rig_run(r);
        }
    }
    rig_map_read(r, &lazy, "bob");
    assert_int_equal(lazy.n, 5);
    assert_true(rig_map_same(&eager, &lazy));
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(a_device_that_was_away_gets_each_chat_once),
        RIG_TEST(what_changes_nothing_makes_no_news),
        RIG_TEST(only_chats_of_ones_own_list_have_a_state),
        RIG_TEST(drafts_are_kept_for_the_other_devices),
        RIG_TEST(an_archived_chat_comes_back_unless_it_is_muted),
        RIG_TEST(a_page_ends_and_goes_on),
        RIG_TEST(another_era_gets_all),
        RIG_TEST(pauses_make_no_difference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
