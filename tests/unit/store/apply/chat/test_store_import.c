/* Tests imported history: messages keep their original time and cause no unread count or push notification. */
#include "store/apply/model/chat.h"
#include "store/core/batch.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/push_store.h"

#define SOON (STORE_PUSH_ACTIVE_MS + 1000)
#define LONG_AGO UINT64_C(1000000000000)

static Mesh__Msg *ask(harness *r, Mesh__Send *send)
{
    MESH_MSG(msg, SEND_PAST, send_past, send);
    msg.key = send->chat;
    return fixture_call(r, &msg);
}

static Mesh__Msg *import(harness *r, const char *user, const char *peer, const char *id, uint64_t ms)
{
    Mesh__Send send = fixture_send_body(r, user, fixture_direct(r, user, peer), peer, id, "long ago");
    send.past_ms = ms;
    return ask(r, &send);
}

TEST(imported_messages_are_not_unread_or_pushed)
{
    harness *r = fixture_with_phone(); /* bob has a push token */
    char *chat = fixture_direct(r, "ann", "bob");
    ASSERT_KIND(import(r, "ann", "bob", "m1", LONG_AGO), SENT);
    ASSERT_KIND(import(r, "cat", "bob", "m1", LONG_AGO), SENT);
    Mesh__Msg *answer = import(r, "ann", "bob", "m2", LONG_AGO + 1000);
    assert_int_equal(answer->sent->seq, 2);
    assert_int_equal(answer->sent->ts_ms, LONG_AGO + 1000);
    answer = import(r, "ann", "bob", "m2", LONG_AGO + 1000);
    assert_true(answer->sent->dup);
    ASSERT_FAULT(import(r, "ann", "bob", "m2", LONG_AGO), FAULT_CONFLICT);
    fixture_clear_seen(r);
    fixture_sleep(r, SOON);
    assert_null(fixture_job(r, NULL));
    fixture_send_direct(r, "ann", "bob", "now");
    const Mesh__PushJob *job = fixture_wait_job(r, SOON, NULL)->push_job;
    assert_int_equal(job->badge, 1);
    assert_int_equal(job->chats[0]->messages, 1);
    Mesh__Msg *page = fixture_history(r, "bob", chat, (Mesh__History)MESH__HISTORY__INIT);
    assert_string_equal(fixture_seqs(r, page->page), "1 2 3");
    assert_int_equal(page->page->entries[0]->ts_ms, LONG_AGO);
    assert_int_equal(page->page->entries[1]->count, 0);
    assert_int_equal(page->page->entries[2]->count, 1);
    fixture_destroy(r);
}

TEST(import_is_denied_after_the_first_live_message)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    Mesh__Send send = fixture_send_body(r, "bob", fixture_qualify(r, "g"), NULL, "m1", "long ago");
    send.past_ms = LONG_AGO;
    ASSERT_KIND(ask(r, &send), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "now"), SENT);
    send.client_msg_id = fixture_id(r);
    Mesh__Msg *late = ask(r, &send);
    ASSERT_FAULT(late, FAULT_DENIED);
    assert_string_equal(late->fault->detail, FAULT_DETAIL_BEGUN);
    fixture_destroy(r);
}

TEST(message_older_than_the_one_before_it_is_flagged)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    Mesh__Send send = fixture_send_body(r, "bob", fixture_qualify(r, "g"), NULL, "m1", "long ago");
    send.past_ms = LONG_AGO;
    assert_false(ask(r, &send)->sent->out_of_order);
    send.client_msg_id = fixture_id(r);
    assert_false(ask(r, &send)->sent->out_of_order); /* the same time */
    ASSERT_KIND(fixture_edit(r, "ann", "g", "add", MESH__EDIT_OP__EDIT_ADD, "cat"), SENT);
    send.client_msg_id = fixture_id(r);
    send.past_ms = LONG_AGO - 1;
    assert_true(ask(r, &send)->sent->out_of_order);
    assert_true(ask(r, &send)->sent->out_of_order); /* a retry */
    fixture_destroy(r);
}

static Mesh__Msg *ask_many(harness *r, Mesh__Send *const *sends, size_t n)
{
    Mesh__SendMany many = MESH__SEND_MANY__INIT;
    many.sends = (Mesh__Send **)(uintptr_t)sends;
    many.n_sends = n;
    MESH_MSG(msg, SEND_MANY, send_many, &many);
    msg.key = sends[0]->chat;
    return fixture_call(r, &msg);
}

TEST(batch_import_keeps_the_order)
{
    harness *r = fixture_ready();
    Mesh__Send sends[4], *list[4];
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    for (unsigned i = 0; i < 4; i++) {
        char id[8];
        snprintf(id, sizeof id, "m%u", i);
        sends[i] = fixture_send_body(r, i % 2 == 0 ? "ann" : "bob", fixture_qualify(r, "g"), NULL,
                                     mesh_arena_strdup(r->arena, id), "long ago");
        sends[i].past_ms = LONG_AGO + i;
        list[i] = &sends[i];
    }
    /* Import one message on its own first, so that the batch contains a duplicate. */
    ASSERT_KIND(ask(r, &sends[1]), SENT);
    char *user = sends[2].user;
    sends[2].user = fixture_qualify(r, "cat"); /* not a member */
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
    sends[3].peer = fixture_qualify(r, "bob");
    ASSERT_FAULT(ask_many(r, list, 4), FAULT_MALFORMED);
    sends[3] = fixture_send_body(r, "ann", fixture_qualify(r, "h"), NULL, "m", "long ago"); /* another chat */
    sends[3].past_ms = LONG_AGO;
    ASSERT_FAULT(ask_many(r, list, 4), FAULT_MALFORMED);
    fixture_destroy(r);
}

/* Each message of a batch counts towards the operation limit of a log entry. */
TEST(import_batches_count_towards_the_log_entry_limit)
{
    store_batch *batch = store_batch_new(1);
    uint8_t bytes[4] = { 0 };
    for (unsigned i = 0; i < 2 * STORE_ENTRY_OPS / STORE_SEND_MANY; i++) {
        store_batch_put(batch, (store_waiter){ FIXTURE_R1, 1, MESH_NEVER, STORE_SEND_MANY - 1 },
                        (mesh_slice){ bytes, 4 });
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

TEST(invalid_import_changes_nothing)
{
    harness *r = fixture_ready();
    ASSERT_FAULT(import(r, "ann", "bob", "m1", (uint64_t)r->now.wall + 3600000), FAULT_INVALID);
    ASSERT_FAULT(import(r, "ann", "bob", "m1", 0), FAULT_INVALID);
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "m1", "text");
    send.past_ms = LONG_AGO;
    /* past_ms, the original send time, is valid only in an import request (send_past). The store rejects it in the
     * request type send_more, because a replica of an older release would ignore the field and store the message. */
    ASSERT_FAULT(change_send_more(r, &send), FAULT_INVALID);
    send.stream = true;
    ASSERT_FAULT(ask(r, &send), FAULT_INVALID);
    assert_int_equal(fixture_rows(r, "c") + fixture_rows(r, "m"), 0);
    fixture_destroy(r);
}

TEST(imported_authors_count_towards_the_member_rows)
{
    harness *r = fixture_ready();
    char *mentions[MESH_MENTIONS_MAX];
    Mesh__ApiKey key = MESH__API_KEY__INIT;
    key.user = fixture_qualify(r, "app");
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "g"), NULL, "m", "long ago");
    MESH_MSG(msg, SEND_PAST, send_past, &send);
    msg.key = send.chat;
    msg.api_key = &key;
    send.past_ms = LONG_AGO;
    send.mentions = mentions;
    for (unsigned rows = 2; rows < STORE_MEMBER_ROWS_MAX;) {
        for (send.n_mentions = 0; send.n_mentions < MESH_MENTIONS_MAX && rows < STORE_MEMBER_ROWS_MAX;) {
            char id[16];
            snprintf(id, sizeof id, "u%05u", rows++);
            mentions[send.n_mentions++] = fixture_qualify(r, id);
        }
        send.client_msg_id = fixture_id(r);
        ASSERT_KIND(fixture_call(r, &msg), SENT);
    }
    send.client_msg_id = fixture_id(r);
    send.user = fixture_qualify(r, "one-more");
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_TOO_MANY_MEMBERS);
    send.user = mentions[0];
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    fixture_destroy(r);
}
