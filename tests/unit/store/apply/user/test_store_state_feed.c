/* Tests a user's state feed, through which devices sync mutes, pins, drafts and settings. */
#include "store/apply/message_types.h"
#include "tests/fixtures/store/state.h"

TEST(offline_device_gets_only_the_latest_state_per_chat)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    char *chat = fixture_direct(r, "ann", "bob");
    for (uint64_t until = 1; until <= 10; until++) {
        ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_MUTE, chat, until), DONE);
    }
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 1), DONE);
    Mesh__StatePage *page = fixture_state(r, "bob", 0);
    assert_int_equal(page->n_items, 1);
    assert_int_equal(page->head, 11);
    assert_int_equal(page->items[0]->state_seq, 11);
    assert_string_equal(page->items[0]->chat->chat, chat);
    assert_int_equal(page->items[0]->chat->muted_until_ms, 10);
    assert_true(page->items[0]->chat->pinned);
    assert_int_equal(fixture_state(r, "bob", 11)->n_items, 0);
    assert_int_equal(fixture_state(r, "ann", 0)->n_items, 0);
    assert_int_equal(fixture_rows(r, "l"), 1);
    fixture_destroy(r);
}

TEST(unchanged_state_causes_no_update)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 1), DONE);
    fixture_clear_seen(r);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 1), DONE);
    assert_null(fixture_last_state_update(r, "bob"));
    assert_int_equal(fixture_state(r, "bob", 0)->head, 1);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_PIN, chat, 0), DONE);
    const Mesh__StateNews *news = fixture_last_state_update(r, "bob");
    assert_non_null(news);
    assert_int_equal(news->before, 1);
    assert_int_equal(news->head, 2);
    assert_int_equal(news->n_items, 1);
    assert_false(news->items[0]->chat->pinned);
    fixture_destroy(r);
}

TEST(state_can_be_set_only_for_the_users_own_chats)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    ASSERT_FAULT(fixture_set(r, "eve", MESH__STATE_OP__STATE_PIN, fixture_direct(r, "ann", "bob"), 1), FAULT_NOT_FOUND);
    ASSERT_FAULT(fixture_set(r, "eve", MESH__STATE_OP__STATE_PIN, fixture_qualify(r, "nothing"), 1), FAULT_NOT_FOUND);
    assert_int_equal(fixture_rows(r, "k"), 0);
    fixture_destroy(r);
}

TEST(drafts_are_kept_for_the_other_devices)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_KIND(fixture_draft(r, "bob", chat, "I was about to say", 1), DONE);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    const Mesh__ChatState *s = fixture_chat_state(r, "bob", chat);
    assert_int_equal(s->draft.len, 18);
    assert_memory_equal(s->draft.data, "I was about to say", 18);
    assert_int_equal(s->draft_reply_to, 1);
    ASSERT_KIND(fixture_draft(r, "bob", chat, "", 1), DONE);
    s = fixture_chat_state(r, "bob", chat);
    assert_int_equal(s->draft.len, 0);
    assert_int_equal(s->draft_reply_to, 0);
    char *wide = mesh_arena_alloc(r->arena, 4 * MESH_DRAFT_MAX + 2);
    for (size_t i = 0; i < MESH_DRAFT_MAX; i++) {
        memcpy(wide + 4 * i, "\xf0\x9f\x98\x80", 4);
    }
    ASSERT_KIND(fixture_draft(r, "bob", chat, wide, 0), DONE);
    ASSERT_FAULT(fixture_draft(r, "bob", chat, fixture_body(r, MESH_DRAFT_MAX + 1), 0), FAULT_TEXT_TOO_LONG);
    ASSERT_FAULT(fixture_draft(r, "bob", chat, "\xff", 0), FAULT_INVALID);
    fixture_destroy(r);
}

TEST(new_message_unarchives_a_chat_unless_it_is_muted)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_ARCHIVE, chat, 1), DONE);
    fixture_send_direct(r, "bob", "ann", "my own words");
    assert_true(fixture_chat_state(r, "bob", chat)->archived);
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_MUTE, chat, (uint64_t)r->now.wall + 60000), DONE);
    fixture_send_direct(r, "ann", "bob", "two");
    assert_true(fixture_chat_state(r, "bob", chat)->archived);
    fixture_sleep(r, 60000);
    fixture_send_direct(r, "ann", "bob", "three");
    assert_false(fixture_chat_state(r, "bob", chat)->archived);
    fixture_destroy(r);
}

TEST(state_feed_is_paginated)
{
    harness *r = fixture_ready();
    for (unsigned i = 0; i < STORE_PAGE_ROWS + 5; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        fixture_send_direct(r, name, "bob", "hello");
        ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_PIN, fixture_direct(r, name, "bob"), 1), DONE);
    }
    Mesh__StatePage *page = fixture_state(r, "bob", 0);
    assert_int_equal(page->n_items, STORE_PAGE_ROWS);
    assert_true(page->has_more);
    page = fixture_state(r, "bob", page->items[STORE_PAGE_ROWS - 1]->state_seq);
    assert_int_equal(page->n_items, 5);
    assert_false(page->has_more);
    fixture_destroy(r);
}

TEST(cursor_from_another_era_gets_the_whole_feed)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    ASSERT_KIND(fixture_set(r, "bob", MESH__STATE_OP__STATE_PIN, fixture_direct(r, "ann", "bob"), 1), DONE);
    assert_int_equal(fixture_state_of_era(r, "bob", 1, 77)->n_items, 1);
    /* A cursor beyond the end of the feed is also invalid, so the store returns the whole feed. */
    assert_int_equal(fixture_state(r, "bob", 5)->n_items, 1);
    assert_int_equal(fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->state_head, 1);
    fixture_destroy(r);
}

/* One device reads after every change and the other at random. Both must end up with the same state. */
TEST(devices_converge_however_often_they_read)
{
    static const char *const peers[] = { "ann", "cat", "dan", "eve", "fay" };
    harness *r = fixture_ready();
    mesh_rand rand = { .state = 7 };
    for (size_t i = 0; i < 5; i++) {
        fixture_send_direct(r, peers[i], "bob", "hello");
    }
    fixture_map eager = { 0 }, lazy = { 0 };
    for (unsigned step = 0; step < 400; step++) {
        char *chat = fixture_direct(r, peers[mesh_rand_below(&rand, 5)], "bob");
        Mesh__StateOp op = (Mesh__StateOp)(MESH__STATE_OP__STATE_MUTE + mesh_rand_below(&rand, 4));
        ASSERT_KIND(fixture_set(r, "bob", op, chat, mesh_rand_below(&rand, 3)), DONE);
        fixture_map_read(r, &eager, "bob");
        if (mesh_rand_below(&rand, 9) == 0) {
            fixture_map_read(r, &lazy, "bob");
            assert_true(fixture_map_same(&eager, &lazy));
        }
        if (step % 100 == 50) {
            fixture_close(r);
            fixture_open(r);
            fixture_run(r);
        }
    }
    fixture_map_read(r, &lazy, "bob");
    assert_int_equal(lazy.n, 5);
    assert_true(fixture_map_same(&eager, &lazy));
    fixture_destroy(r);
}
