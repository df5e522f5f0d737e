/* Tests disappearing messages: the timer rule, the due index and the leader's schedule. */
#include "store/apply/chat/messages/disappear.h"
#include "store/apply/fsm.h"
#include "store/core/core_state.h"
#include "store/leader/due_schedule.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/two_shards.h"

#define CANARY "the quick brown canary"
#define GROUP "default/g:1"

static Mesh__Msg *set_timer(harness *r, const char *user, const char *chat, uint32_t seconds)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.disappear_s = seconds;
    rules.no_disappear = seconds == 0;
    return change_rules(r, user, chat, rules);
}

static harness *group_with_timer(uint32_t seconds)
{
    harness *r = fixture_ready();
    fixture_connect(r, "ann bob");
    ASSERT_KIND(fixture_create(r, "ann", "g:1", "c1", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(set_timer(r, "ann", GROUP, seconds), SENT);
    return r;
}

static uint64_t post(harness *r, const char *text)
{
    const Mesh__Msg *response = fixture_post_text(r, "ann", "g:1", text);
    ASSERT_KIND(response, SENT);
    return response->sent->seq;
}

/* Advances mostly the wall clock, so that the router keeps its lease. */
static void pass(harness *r, mesh_ms ms)
{
    r->now.wall += ms - 100;
    for (mesh_ms left = 100; left > 0; left -= STORE_DUE_STEP_MS) {
        fixture_sleep(r, STORE_DUE_STEP_MS);
    }
}

static uint64_t disappeared(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_DISAPPEARED);
}

TEST(message_keeps_the_timer_with_which_it_was_sent)
{
    harness *r = group_with_timer(0);
    uint64_t before = post(r, "before");
    assert_int_equal(fixture_rows(r, "A"), 0);
    ASSERT_KIND(set_timer(r, "ann", GROUP, 60), SENT);
    uint64_t slow = post(r, "slow");
    ASSERT_KIND(set_timer(r, "ann", GROUP, 5), SENT);
    uint64_t fast = post(r, "fast"), expires_ms = (uint64_t)r->now.wall + 5000;
    assert_true(change_fetch(r, "bob", GROUP, set_timer(r, "ann", GROUP, 0)->sent->seq)->off);
    uint64_t reply = change_reply(r, "bob", GROUP, fast, "after")->sent->seq;
    pass(r, 4900);
    uint64_t edit = change_edit(r, "ann", GROUP, fast, CANARY)->sent->seq;
    assert_int_equal(change_fetch(r, "bob", GROUP, fast)->expires_ms, expires_ms);
    assert_int_equal(change_fetch(r, "bob", GROUP, edit)->expires_ms, expires_ms);
    assert_int_equal(change_fetch(r, "bob", GROUP, reply)->quote->expires_ms, expires_ms);

    fixture_sleep(r, 150);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_true(change_fetch(r, "bob", GROUP, edit + 1)->disappeared);
    assert_false(change_fetch(r, "bob", GROUP, slow)->deleted);
    pass(r, 55000);
    assert_true(change_fetch(r, "bob", GROUP, slow)->deleted);
    assert_false(change_fetch(r, "bob", GROUP, before)->deleted);
    assert_false(change_fetch(r, "bob", GROUP, reply)->deleted);
    assert_int_equal(fixture_rows(r, "A"), 0);
    fixture_destroy(r);
}

static bool has_canary(const Mesh__Msg *response)
{
    mesh_buf packed = { 0 };
    mesh_wire_pack(response, &packed);
    const bool found = memmem(packed.data, packed.size, CANARY, strlen(CANARY)) != NULL;
    mesh_buf_fini(&packed);
    return found;
}

/* Serves a read at the time now_ms, without a turn in which the leader could delete a message. */
static bool shows_canary(harness *r, Mesh__Msg msg, const char *key, uint64_t now_ms)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    msg.key = (char *)(uintptr_t)key;
    store_fsm_read(r->core->fsm, r->arena, &msg, now_ms, &answer);
    assert_int_not_equal(answer.body_case, MESH__MSG__BODY_FAULT);
    return has_canary(&answer);
}

TEST(reads_hide_a_message_from_its_expiry_on)
{
    harness *r = group_with_timer(5);
    const uint64_t expires_ms = (uint64_t)r->now.wall + 5000, seq = post(r, "draft");
    ASSERT_KIND(change_edit(r, "ann", GROUP, seq, CANARY), SENT);
    ASSERT_KIND(set_timer(r, "ann", GROUP, 0), SENT);
    ASSERT_KIND(change_reply(r, "bob", GROUP, seq, "quoted"), SENT);

    Mesh__History history = MESH__HISTORY__INIT;
    history.user = fixture_qualify(r, "bob");
    history.chat = GROUP;
    Mesh__History search = history, export = history;
    search.query = "canary";
    export.limit = UINT32_MAX;
    Mesh__HeadAsk ask = MESH__HEAD_ASK__INIT, *asks = &ask;
    ask.chat = GROUP;
    Mesh__Heads heads = MESH__HEADS__INIT;
    heads.user = history.user;
    heads.n_chats = 1;
    heads.chats = &asks;
    Mesh__InboxRead inbox = MESH__INBOX_READ__INIT;
    inbox.user = history.user;
    MESH_MSG(history_msg, HISTORY, history, &history);
    MESH_MSG(search_msg, HISTORY, history, &search);
    MESH_MSG(export_msg, HISTORY, history, &export);
    MESH_MSG(heads_msg, HEADS, heads, &heads);
    MESH_MSG(inbox_msg, INBOX_READ, inbox_read, &inbox);
    for (uint64_t now_ms = expires_ms - 1; now_ms <= expires_ms; now_ms++) {
        const bool is_shown = now_ms < expires_ms;
        assert_int_equal(shows_canary(r, history_msg, GROUP, now_ms), is_shown);
        assert_int_equal(shows_canary(r, search_msg, GROUP, now_ms), is_shown);
        assert_int_equal(shows_canary(r, export_msg, GROUP, now_ms), is_shown);
        assert_int_equal(shows_canary(r, heads_msg, GROUP, now_ms), is_shown);
        assert_int_equal(shows_canary(r, inbox_msg, history.user, now_ms), is_shown);
    }
    assert_true(change_count_rows_with(r, CANARY) > 0);
    fixture_destroy(r);
}

TEST(timer_needs_an_admin_and_a_valid_time)
{
    harness *r = group_with_timer(MESH_DISAPPEAR_S_MAX);
    ASSERT_FAULT(set_timer(r, "bob", GROUP, 0), FAULT_DENIED);
    ASSERT_FAULT(set_timer(r, "ann", GROUP, MESH_DISAPPEAR_S_MIN - 1), FAULT_INVALID);
    ASSERT_FAULT(set_timer(r, "ann", GROUP, MESH_DISAPPEAR_S_MAX + 1), FAULT_INVALID);
    fixture_destroy(r);
}

TEST(timer_waits_for_the_feature_level)
{
    fixture_at_level(9);
    harness *r = fixture_ready();
    const char *chat = fixture_send_direct(r, "ann", "bob", "hello")->chat;
    ASSERT_KIND(set_timer(r, "bob", chat, 5), FAULT);
    fixture_raise_level(r, 10);
    ASSERT_KIND(set_timer(r, "bob", chat, 5), SENT);
    fixture_destroy(r);
}

TEST(message_that_is_already_gone_is_not_deleted_again)
{
    harness *r = group_with_timer(3 * 86400);
    fixture_keep_days(r, "1");
    ASSERT_KIND(change_do(r, "ann", GROUP, MESH__CHANGE_OP__CHANGE_DELETE, post(r, "deleted")), SENT);
    assert_int_equal(fixture_rows(r, "A"), 0);
    (void)post(r, "removed by retention");
    (void)post(r, "emptied by retention");
    fixture_pass_days(r, 4);
    assert_int_equal(fixture_rows(r, "A"), 0);
    assert_int_equal(disappeared(r), 0);
    fixture_destroy(r);
}

TEST(backlog_is_deleted_in_bounded_steps)
{
    harness *r = group_with_timer(5);
    const unsigned large = 4, all = large + 2 * STORE_DUE_STEP_ROWS;
    for (unsigned i = 0; i < all; i++) {
        (void)post(r, i < large ? fixture_body(r, STORE_DISAPPEAR_BYTES / large) : CANARY);
    }
    fixture_sleep(r, STORE_DUE_STEP_MS);
    r->now.mono += STORE_DUE_STEP_MS;
    r->now.wall += 5000;
    fixture_run(r);
    uint64_t first = disappeared(r);
    assert_in_range(first, large, STORE_DUE_STEP_ROWS - 1); /* the large messages use up their log entry */
    r->now.mono += STORE_DUE_STEP_MS;
    fixture_run(r);
    assert_int_equal(disappeared(r), first + STORE_DUE_STEP_ROWS);
    fixture_sleep(r, 100);
    assert_int_equal(disappeared(r), all);
    fixture_destroy(r);
}

TEST(restarted_store_finds_the_timers_of_all_slots)
{
    harness *r = fixture_ready();
    const unsigned chats = STORE_DUE_STEP_ROWS + 50;
    for (unsigned i = 0; i < chats; i++) {
        const char *user = fixture_id(r);
        ASSERT_KIND(set_timer(r, user, fixture_send_direct(r, user, user, "kept")->chat, i % 2 ? 5 : 60), SENT);
        (void)fixture_send_direct(r, user, user, CANARY);
        fixture_clear_seen(r);
    }
    fixture_close(r);
    fixture_open(r);
    pass(fixture_with_router(r), 6000);
    assert_int_equal(fixture_rows(r, "A"), chats / 2);
    pass(r, 60000);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    fixture_destroy(r);
}

TEST(waiting_for_a_timer_reads_nothing)
{
    pair *p = pair_new();
    harness *r = pair_of(p, GROUP);
    ASSERT_KIND(fixture_create(r, "ann", "g:1", "c1", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(set_timer(r, "ann", GROUP, 60), SENT);
    (void)post(r, CANARY);
    pair_settle(p);
    fixture_sleep(r, 300);
    uint64_t work = store_kv_work(r->kv)->done;
    fixture_sleep(r, 1000);
    assert_int_equal(store_kv_work(r->kv)->done, work);
    pair_destroy(p);
}

/* The timer ends after the move, while the slot is frozen, or while it is being copied. */
TEST(timers_move_with_their_slot)
{
    for (int when = 0; when < 3; when++) {
        pair *p = pair_new();
        harness *from = pair_of(p, GROUP);
        unsigned to = from == p->shards[0] ? 1 : 0;
        const char *bob = pair_name_on_shard(p, "bob", 1 - to);
        fixture_connect(from, bob);
        ASSERT_KIND(fixture_create(from, "ann", "g:1", "c1", bob, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        ASSERT_KIND(set_timer(from, "ann", GROUP, 600), SENT);
        (void)post(from, CANARY);
        pair_settle(p);
        (when == 1 ? pair_begin_move : pair_begin_copy)(p, GROUP, to);
        if (when != 1) {
            (void)post(from, CANARY);
        }
        pass(from, when == 0 ? 100 : 601000);
        pair_end_move(p, GROUP, from);
        pass(p->shards[to], 700000);
        pair_settle(p);
        assert_int_equal(disappeared(from) + disappeared(p->shards[to]), when == 1 ? 1 : 2);
        for (unsigned i = 0; i < 2; i++) {
            assert_int_equal(change_count_rows_with(p->shards[i], CANARY) + fixture_rows(p->shards[i], "A"), 0);
        }
        pair_destroy(p);
    }
}

/* The chat's shard never runs again, as if it were down or had lost the message in a salvage. */
TEST(inbox_hides_an_overdue_copy_whose_deletion_never_arrives)
{
    pair *p = pair_new();
    harness *home = pair_of(p, GROUP);
    unsigned other = home == p->shards[0] ? 1 : 0;
    harness *r = p->shards[other];
    const char *bob = pair_name_on_shard(p, "bob", other);
    fixture_connect(r, bob);
    ASSERT_KIND(fixture_create(home, "ann", "g:1", "c1", bob, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(set_timer(home, "ann", GROUP, 600), SENT);
    uint64_t seq = post(home, "first");
    ASSERT_KIND(change_edit(home, "ann", GROUP, seq, CANARY), SENT);
    ASSERT_KIND(set_timer(home, "ann", GROUP, 0), SENT);
    ASSERT_KIND(change_reply(home, "ann", GROUP, seq, "stays"), SENT);
    pair_settle(p);
    /* This shard's clock may be up to 30 s ahead of the clock that has started the timer. */
    const uint64_t expires_ms = fixture_inbox(r, bob, seq - 1, 10)->entries[0]->entry->expires_ms;
    pass(r, (mesh_ms)expires_ms + 20000 - r->now.wall);
    for (int overdue = 0; overdue < 2; overdue++) {
        const Mesh__InboxPage *page = fixture_inbox(r, bob, seq - 1, 10);
        size_t size = overdue ? 0 : strlen(CANARY);
        assert_int_equal(page->n_entries, 4);
        assert_int_equal(page->entries[0]->entry->deleted, overdue);
        assert_int_equal(page->entries[0]->entry->body.len, size);
        assert_int_equal(page->entries[1]->entry->body.len, size);
        assert_int_equal(page->entries[3]->entry->quote->body.len, size);
        assert_int_equal(page->entries[3]->entry->body.len, strlen("stays"));
        pass(r, 10000);
    }
    pair_destroy(p);
}
