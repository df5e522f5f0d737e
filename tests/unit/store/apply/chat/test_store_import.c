/* Messages of an older system: they have their own time, and are no news to anybody. */
#include "store/batch.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"

#define SOON (STORE_PUSH_ACTIVE_MS + 1000)
#define LONG_AGO UINT64_C(1000000000000)

static Mesh__Msg *ask(rig *r, Mesh__Send *send)
{
    MESH_MSG(msg, SEND_PAST, send_past, send);
    msg.key = send->chat;
    return rig_ask(r, &msg);
}

static Mesh__Msg *import(rig *r, const char *user, const char *peer, const char *id, uint64_t ms)
{
    Mesh__Send send = rig_send_body(r, user, rig_direct(r, user, peer), peer, id, "long ago");
    send.past_ms = ms;
    return ask(r, &send);
}

static void old_messages_are_no_news(void **state)
{
    (void)state;
    rig *r = rig_with_phone(); /* bob's */
    char *chat = rig_direct(r, "ann", "bob");
    ASSERT_KIND(import(r, "ann", "bob", "m1", LONG_AGO), SENT);
    ASSERT_KIND(import(r, "cat", "bob", "m1", LONG_AGO), SENT);
    Mesh__Msg *answer = import(r, "ann", "bob", "m2", LONG_AGO + 1000);
    assert_int_equal(answer->sent->seq, 2);
    assert_int_equal(answer->sent->ts_ms, LONG_AGO + 1000);
    answer = import(r, "ann", "bob", "m2", LONG_AGO + 1000);
    assert_true(answer->sent->dup);
    ASSERT_FAULT(import(r, "ann", "bob", "m2", LONG_AGO), FAULT_CONFLICT);
    rig_forget(r);
    rig_sleep(r, SOON);
    assert_null(rig_job(r, NULL));
    rig_say(r, "ann", "bob", "now");
    const Mesh__PushJob *job = rig_wait_job(r, SOON, NULL)->push_job;
    assert_int_equal(job->badge, 1);
    assert_int_equal(job->chats[0]->messages, 1);
    Mesh__Msg *page = rig_history(r, "bob", chat, (Mesh__History)MESH__HISTORY__INIT);
    assert_string_equal(rig_seqs(r, page->page), "1 2 3");
    assert_int_equal(page->page->entries[0]->ts_ms, LONG_AGO);
    assert_int_equal(page->page->entries[1]->count, 0);
    assert_int_equal(page->page->entries[2]->count, 1);
    rig_destroy(r);
}

static void they_come_before_the_new_ones(void **state)
{
    (void)state;
    rig *r = rig_ready();
    ASSERT_KIND(rig_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    Mesh__Send send = rig_send_body(r, "bob", rig_q(r, "g"), NULL, "m1", "long ago");
    send.past_ms = LONG_AGO;
    ASSERT_KIND(ask(r, &send), SENT);
    ASSERT_KIND(rig_post_text(r, "ann", "g", "now"), SENT);
    send.client_msg_id = rig_id(r);
    Mesh__Msg *late = ask(r, &send);
    ASSERT_FAULT(late, FAULT_DENIED);
    assert_string_equal(late->fault->detail, FAULT_DETAIL_BEGUN);
    rig_destroy(r);
}

static Mesh__Msg *ask_many(rig *r, Mesh__Send *const *sends, size_t n)
{
    Mesh__SendMany many = MESH__SEND_MANY__INIT;
    many.sends = (Mesh__Send **)(uintptr_t)sends;
    many.n_sends = n;
    MESH_MSG(msg, SEND_MANY, send_many, &many);
    msg.key = sends[0]->chat;
    return rig_ask(r, &msg);
}

static void many_come_in_their_order(void **state)
{
    (void)state;
    rig *r = rig_ready();
    Mesh__Send sends[4], *list[4];
    ASSERT_KIND(rig_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    for (unsigned i = 0; i < 4; i++) {
        char id[8];
        snprintf(id, sizeof id, "m%u", i);
        sends[i] = rig_send_body(r, i % 2 == 0 ? "ann" : "bob", rig_q(r, "g"), NULL, mesh_arena_strdup(r->arena, id),
                                 "long ago");
        sends[i].past_ms = LONG_AGO + i;
        list[i] = &sends[i];
    }
    ASSERT_KIND(ask(r, &sends[1]), SENT); /* alone, as before there were many */
    char *user = sends[2].user;
    sends[2].user = rig_q(r, "cat"); /* no member */
    Mesh__Msg *refused = ask_many(r, list, 4);
    ASSERT_FAULT(refused, FAULT_NOT_FOUND);
    assert_int_equal(refused->fault->place, 3);
    sends[2].user = user;
    Mesh__Msg *answer = ask_many(r, list, 4);
    ASSERT_KIND(answer, SENT_MANY);
    assert_int_equal(answer->sent_many->n_sent, 4);
    const uint64_t seqs[] = { 3, 2, 4, 5 };
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(answer->sent_many->sent[i]->seq, seqs[i]);
        assert_int_equal(answer->sent_many->sent[i]->dup, i < 2);
    }
    sends[3].peer = rig_q(r, "bob");
    ASSERT_FAULT(ask_many(r, list, 4), FAULT_MALFORMED);
    sends[3] = rig_send_body(r, "ann", rig_q(r, "h"), NULL, "m", "long ago"); /* another chat */
    sends[3].past_ms = LONG_AGO;
    ASSERT_FAULT(ask_many(r, list, 4), FAULT_MALFORMED);
    rig_destroy(r);
}

/* A log entry has room for so many messages, and these count one by one. */
static void many_fill_a_log_entry(void **state)
{
    (void)state;
    store_batch *batch = store_batch_new();
    uint8_t bytes[4] = { 0 };
    for (unsigned i = 0; i < 2 * STORE_ENTRY_OPS / STORE_SEND_MANY; i++) {
        store_batch_put(batch, (store_waiter){ RIG_R1, 1, MESH_NEVER, STORE_SEND_MANY - 1 }, (mesh_slice){ bytes, 4 });
    }
    size_t entries = 0, n = 0;
    for (store_batch_entry *entry; (entry = store_batch_drop(batch)) != NULL; entries++) {
        assert_true(entry->n * STORE_SEND_MANY <= STORE_ENTRY_OPS);
        n += entry->n;
        store_batch_done(batch, entry);
    }
    assert_int_equal(n, 2 * STORE_ENTRY_OPS / STORE_SEND_MANY);
    assert_in_range(entries, 2, 3);
    store_batch_destroy(&batch);
}

static void what_is_no_old_message_changes_nothing(void **state)
{
    (void)state;
    rig *r = rig_ready();
    char *bob = rig_q(r, "bob");
    ASSERT_FAULT(import(r, "ann", "bob", "m1", (uint64_t)r->now.wall + 3600000), FAULT_INVALID);
    ASSERT_FAULT(import(r, "ann", "bob", "m1", 0), FAULT_INVALID);
    Mesh__Send send = rig_send_body(r, "ann", rig_direct(r, "ann", "bob"), "bob", "m1", "text");
    send.past_ms = LONG_AGO;
    ASSERT_FAULT(change_send_more(r, &send), FAULT_INVALID); /* a release that does not know the field would do it */
    send.n_mentions = 1;
    send.mentions = &bob;
    ASSERT_FAULT(ask(r, &send), FAULT_INVALID);
    assert_int_equal(rig_rows(r, "c") + rig_rows(r, "m"), 0);
    rig_destroy(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(old_messages_are_no_news),
        RIG_TEST(they_come_before_the_new_ones),
        RIG_TEST(many_come_in_their_order),
        RIG_TEST(many_fill_a_log_entry),
        RIG_TEST(what_is_no_old_message_changes_nothing),
    };
    return cmocka_run_group_tests_name("store past", tests, NULL, NULL);
}
