/* Tests rows that reference a missing entry: the store continues without it, and no replica is taken out of service. An
 * unreadable row is different: it means that this replica's data is corrupt. */
#include "store/apply/model/slot_move_state.h"
#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

static char long_text[3 * STORE_INBOX_INLINE];

static mesh_slot slot_of(harness *r, const char *qid)
{
    return mesh_id_slot(mesh_conf_hash_key(r->conf), qid);
}

/* Changes or deletes a row directly in the database and restarts the core. */
static void change_row(harness *r, const store_key *key, const char *value)
{
    store_kv_batch *batch = store_kv_batch_new();
    if (value != NULL) {
        store_kv_batch_put(batch, store_key_slice(key), (mesh_slice){ (const uint8_t *)value, strlen(value) });
    } else {
        store_kv_batch_delete(batch, store_key_slice(key));
    }
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_sleep(r, 3000);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
}

/* Deletes all outbox rows, as if everything had been delivered. */
static void empty_outbox(harness *r)
{
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ (const uint8_t *)"o", 1 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        store_kv_batch_delete(batch, store_kv_iter_key(it));
    }
    store_kv_iter_destroy(&it);
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

static void change_entry(harness *r, const char *chat, uint64_t seq, const char *value)
{
    store_key key;
    store_key_entry(&key, slot_of(r, chat), chat, seq);
    change_row(r, &key, value);
}

static uint64_t missing_count(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_ABSENT);
}

/* Creates a store with three messages from ann to bob. The second is long. */
static harness *with_messages(const char **chat_p)
{
    harness *r = fixture_ready();
    fixture_connect(r, "ann bob");
    memset(long_text, 'x', sizeof long_text - 1);
    (void)fixture_send_direct(r, "ann", "bob", "one");
    Mesh__Msg *sent = fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", "second", long_text);
    assert_int_equal(sent->sent->seq, 2);
    (void)fixture_send_direct(r, "ann", "bob", "three");
    *chat_p = fixture_direct(r, "ann", "bob");
    return r;
}

TEST(inbox_row_of_a_missing_entry_has_no_body)
{
    const char *chat;
    harness *r = with_messages(&chat);
    assert_int_equal(fixture_inbox(r, "bob", 0, 10)->entries[1]->entry->body.len, strlen(long_text));
    change_entry(r, chat, 2, NULL);
    uint64_t before = missing_count(r); /* may be nonzero: the outbox also looks up the entry */
    Mesh__InboxPage *page = fixture_inbox(r, "bob", 0, 10);
    assert_int_equal(page->n_entries, 3);
    const Mesh__Entry *entry = page->entries[1]->entry;
    assert_true(entry->seq == 2 && entry->body.len == 0 && !entry->body_elsewhere);
    assert_int_equal(missing_count(r), before + 1);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    fixture_destroy(r);
}

TEST(history_skips_missing_entries)
{
    const char *chat;
    harness *r = with_messages(&chat);
    (void)fixture_send_direct(r, "ann", "bob", "four");
    change_entry(r, chat, 2, NULL);
    change_entry(r, chat, 3, NULL);
    Mesh__History up = MESH__HISTORY__INIT, down = MESH__HISTORY__INIT, at = MESH__HISTORY__INIT;
    up.from_start = true;
    Mesh__Msg *page = fixture_history(r, "bob", chat, up);
    ASSERT_KIND(page, PAGE);
    assert_string_equal(fixture_seqs(r, page->page), "1 4");
    assert_string_equal(fixture_seqs(r, fixture_history(r, "bob", chat, down)->page), "1 4");
    down.before = 4;
    assert_string_equal(fixture_seqs(r, fixture_history(r, "bob", chat, down)->page), "1");
    at.around = 3;
    at.limit = 3;
    assert_string_equal(fixture_seqs(r, fixture_history(r, "bob", chat, at)->page), "1 4");
    change_entry(r, chat, 1, NULL); /* A missing first entry is skipped too. */
    down.before = 4;
    assert_string_equal(fixture_seqs(r, fixture_history(r, "bob", chat, down)->page), "");
    assert_true(missing_count(r) >= 1);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    fixture_destroy(r);
}

static Mesh__Msg *mark_read(harness *r, const char *chat, uint64_t seq)
{
    Mesh__Read read = MESH__READ__INIT;
    read.user = fixture_qualify(r, "bob");
    read.chat = (char *)(uintptr_t)chat;
    read.seq = seq;
    MESH_MSG(msg, READ, read, &read);
    msg.key = read.chat;
    return fixture_call(r, &msg);
}

TEST(requests_for_a_missing_entry_affect_nothing_else)
{
    const char *chat;
    harness *r = with_messages(&chat);
    change_entry(r, chat, 2, NULL);
    uint64_t before = missing_count(r);
    /* A retry of the send fails, because its ack cannot be rebuilt without the missing entry. */
    ASSERT_FAULT(fixture_send(r, "ann", chat, "bob", "second", long_text), FAULT_UNAVAILABLE);
    ASSERT_FAULT(fixture_send(r, "ann", chat, "bob", "second", "other"), FAULT_CONFLICT);
    ASSERT_KIND(mark_read(r, chat, 2), DONE);
    ASSERT_KIND(mark_read(r, chat, 3), DONE);
    assert_int_equal(missing_count(r), before + 2);
    assert_int_equal(fixture_send_direct(r, "ann", "bob", "on it goes")->seq, 4);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    fixture_destroy(r);
}

static const fixture_seen *last_deliver(const harness *r)
{
    const fixture_seen *last = NULL;
    for (size_t i = 0; i < r->n_seen; i++) {
        last = r->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER ? &r->seen[i] : last;
    }
    assert_non_null(last);
    return last;
}

/* Checks the delivery of entry 3 to an inbox that has only entry 1. The store first names entry 2 as the predecessor
 * (prev=2), and the inbox reports a gap. Entry 2 is missing from the chat, so the store resends entry 3 with prev=1. */
static void three_follows_one(harness *r)
{
    const fixture_seen *first = last_deliver(r);
    const Mesh__Deliver *three = first->msg->deliver;
    char *user = three->users[0]->user;
    assert_int_equal(three->users[0]->prev, 2);
    Mesh__Gap gap = MESH__GAP__INIT, *gaps[] = { &gap };
    gap.user = user;
    gap.expected = 1;
    Mesh__Delivered delivered = MESH__DELIVERED__INIT;
    delivered.item = three->item;
    delivered.parcel = three->parcel;
    delivered.n_gaps = 1;
    delivered.gaps = gaps;
    MESH_MSG(msg, DELIVERED, delivered, &delivered);
    mesh_peer router = first->to;
    fixture_clear_seen(r);
    fixture_inject(r, router, &msg);
    fixture_sleep(r, 200);
    const Mesh__Deliver *again = last_deliver(r)->msg->deliver;
    assert_int_equal(again->entry->seq, 3);
    assert_string_equal(again->users[0]->user, user);
    assert_int_equal(again->users[0]->prev, 1);
}

/* A slot move brought two pending deliveries to this shard. One of the deliveries refers to a chat entry that is
 * missing. */
TEST(pending_deliveries_skip_a_missing_entry)
{
    const char *chat;
    harness *r = with_messages(&chat);
    Store__OutboxItem items[2];
    Store__OutboxItem *list[2] = { &items[0], &items[1] };
    Store__OutboxRow owed = STORE__OUTBOX_ROW__INIT;
    mesh_buf value = { 0 };
    store_key key;
    for (uint64_t i = 0; i < 2; i++) {
        store__outbox_item__init(&items[i]);
        items[i].chat = (char *)(uintptr_t)chat;
        items[i].seq = 2 + i;
    }
    owed.n_items = 2;
    owed.items = list;
    mesh_wire_pack(&owed, &value);
    mesh_buf_put(&value, "", 1);
    value.size--;
    empty_outbox(r);
    change_entry(r, chat, 2, NULL);
    fixture_clear_seen(r);
    store_key_moved_delivery(&key, slot_of(r, chat), 1);
    change_row(r, &key, (const char *)value.data);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    assert_int_equal(fixture_rows(r, "w"), 0);
    bool three = false;
    for (size_t i = 0; i < r->n_seen; i++) {
        const Mesh__Msg *msg = r->seen[i].msg;
        if (msg->body_case == MESH__MSG__BODY_DELIVER) {
            assert_int_equal(msg->deliver->entry->seq, 3);
            three = true;
        }
    }
    assert_true(three);
    assert_int_equal(missing_count(r), 1);
    three_follows_one(r);
    mesh_buf_fini(&value);
    fixture_destroy(r);
}

/* A new leader finds an outbox row whose chat entry is missing. */
TEST(outbox_row_of_a_missing_entry_is_completed)
{
    const char *chat;
    harness *r = with_messages(&chat);
    Store__OutboxItem item = STORE__OUTBOX_ITEM__INIT;
    Store__OutboxItem *list[1] = { &item };
    Store__OutboxRow owed = STORE__OUTBOX_ROW__INIT;
    mesh_buf value = { 0 };
    store_key key;
    item.chat = (char *)(uintptr_t)chat;
    item.seq = 9;
    owed.n_items = 1;
    owed.items = list;
    mesh_wire_pack(&owed, &value);
    mesh_buf_put(&value, "", 1);
    empty_outbox(r);
    store_key_outbox(&key, 1);
    change_row(r, &key, (const char *)value.data);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    assert_int_equal(missing_count(r), 1);
    fixture_sleep(r, 1000);
    assert_int_equal(fixture_rows(r, "o"), 0);
    mesh_buf_fini(&value);
    fixture_destroy(r);
}

TEST(slot_moves_without_a_missing_body)
{
    const char *chat;
    harness *r = with_messages(&chat);
    change_entry(r, chat, 2, NULL);
    mesh_buf rows = { 0 };
    bool last;
    uint64_t before = missing_count(r);
    mesh_slot slot = slot_of(r, fixture_qualify(r, "bob"));
    assert_int_equal(store_slot_part(r->core->fsm, r->arena, slot, (mesh_slice){ NULL, 0 }, &rows, &last), MESH_OK);
    assert_true(last && rows.size < strlen(long_text));
    assert_int_equal(missing_count(r), before + 1);
    mesh_buf_fini(&rows);
    fixture_destroy(r);
}

/* Sends requests that need a chat entry whose row exists but cannot be decoded. Unlike a missing row, it is not taken
 * for absent: a read fails, and a write halts the replica. */
TEST(unreadable_entry_fails_a_read_and_halts_a_write)
{
    for (int i = 0; i < 4; i++) {
        const char *chat;
        harness *r = with_messages(&chat);
        empty_outbox(r);
        change_entry(r, chat, 2, "\xff\xff\xff");
        assert_int_equal(store_core_error(r->core), MESH_OK);
        if (i == 0) {
            Mesh__InboxRead read = MESH__INBOX_READ__INIT;
            read.user = fixture_qualify(r, "bob");
            MESH_MSG(msg, INBOX_READ, inbox_read, &read);
            msg.key = read.user;
            ASSERT_FAULT(fixture_call(r, &msg), FAULT_UNAVAILABLE);
        } else if (i == 1) {
            ASSERT_FAULT(fixture_history(r, "bob", chat, (Mesh__History)MESH__HISTORY__INIT), FAULT_UNAVAILABLE);
        } else {
            Mesh__Send send = fixture_send_body(r, "ann", chat, "bob", "second", long_text);
            MESH_MSG(msg, SEND, send, &send);
            Mesh__Read read = MESH__READ__INIT;
            read.user = fixture_qualify(r, "bob");
            read.chat = (char *)(uintptr_t)chat;
            read.seq = 2;
            MESH_MSG(mark, READ, read, &read);
            msg.key = mark.key = send.chat;
            fixture_post(r, FIXTURE_R1, i == 2 ? &msg : &mark);
            fixture_run(r);
        }
        assert_int_equal(store_core_is_halted(r->core), i >= 2);
        assert_int_equal(r->core->findings.n_rows, 1);
        assert_int_equal(missing_count(r), 0);
        fixture_destroy(r);
    }
}

/* An inbox row omits a long message body if this shard already stores the chat entry, so an append first looks up that
 * entry. If the entry is unreadable, the append must write no row. */
TEST(append_writes_nothing_if_the_entry_lookup_fails)
{
    const char *chat;
    harness *r = with_messages(&chat);
    fixture_close(r); /* clear the caches */
    fixture_open(r);
    fixture_with_router(r);
    fixture_sleep(r, 3000);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    store_key key;
    store_key_entry(&key, slot_of(r, chat), chat, 2);
    sim_disk_flip_row(r->disk, store_key_slice(&key));
    Mesh__Entry entry = fixture_entry(r, chat, 2, "ann", long_text);
    Mesh__Recipient cat = MESH__RECIPIENT__INIT, *users[] = { &cat };
    cat.user = fixture_qualify(r, "cat");
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = &entry;
    append.n_users = 1;
    append.users = users;
    MESH_MSG(msg, APPEND, append, &append);
    msg.key = cat.user;
    size_t before = fixture_rows(r, "i");
    uint64_t applied = r->core->fsm->applied;
    (void)fixture_post(r, FIXTURE_R1, &msg);
    fixture_run(r);
    assert_int_equal(store_core_error(r->core), MESH_CORRUPT);
    assert_int_equal(r->core->fsm->applied, applied);
    assert_int_equal(fixture_rows(r, "i"), before);
    fixture_destroy(r);
}
