/* Tests the limits on how much the store accepts, holds and sends at once: the outbox backlog, member rows, log entries
 * and the write queue. */
#include "store/apply/model/chat.h"
#include "store/apply/model/fsm_state.h"
#include "store/consensus/consensus.h"
#include "store/core/batch.h"
#include "store/recovery/salvage_check.h"
#include "tests/fixtures/store/store.h"

static char *filled(harness *r, size_t n)
{
    char *text = mesh_arena_alloc(r->arena, n + 1);
    memset(text, 'x', n);
    return text;
}

static uint64_t outbox_items(harness *r)
{
    fixture_turn(r);
    return mesh_stats_get(store_core_stats(r->core), STORE_M_OUTBOX_ITEMS);
}

static uint64_t applied(harness *r)
{
    store_key key;
    mesh_buf value = { 0 };
    ProtobufCMessage *message;
    store_key_applied(&key);
    assert_int_equal(store_kv_get(r->kv, store_key_slice(&key), &value), MESH_OK);
    assert_int_equal(mesh_wire_unpack(&store__applied_row__descriptor, mesh_buf_slice(&value), r->arena, &message),
                     MESH_OK);
    mesh_buf_fini(&value);
    return ((const Store__AppliedRow *)message)->index;
}

static void write_row(harness *r, const store_key *key, const void *message)
{
    mesh_buf packed = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    mesh_wire_pack(message, &packed);
    store_kv_batch_put(batch, store_key_slice(key), mesh_buf_slice(&packed));
    (void)store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&packed);
}

static uint64_t post_send(harness *r, const char *user, const char *peer, const char *text)
{
    Mesh__Send send = fixture_send_body(r, user, fixture_direct(r, user, peer), peer, fixture_id(r), text);
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    return fixture_post(r, FIXTURE_R1, &msg);
}

/* ---- outbox backlog ---- */

/* Writes n outbox items for the chat's first entry. Outbox rows are keyed by Raft log index, so the function uses high
 * indexes that the test's real log entries never reach. */
static void seed_outbox(harness *r, char *chat, size_t n)
{
    static Store__OutboxItem items[STORE_ENTRY_OPS];
    static Store__OutboxItem *list[STORE_ENTRY_OPS];
    for (size_t i = 0; i < STORE_ENTRY_OPS; i++) {
        store__outbox_item__init(&items[i]);
        items[i].chat = chat;
        items[i].seq = 1;
        list[i] = &items[i];
    }
    for (uint64_t index = 1u << 20; n > 0; index++) {
        Store__OutboxRow owes = STORE__OUTBOX_ROW__INIT;
        owes.n_items = n < STORE_ENTRY_OPS ? n : STORE_ENTRY_OPS;
        owes.items = list;
        n -= owes.n_items;
        store_key key;
        store_key_outbox(&key, index);
        write_row(r, &key, &owes);
    }
}

/* Acts as the router and confirms the first unconfirmed delivery. */
static void confirm_one(harness *r)
{
    for (size_t i = 0; i < r->n_seen; i++) {
        const Mesh__Msg *seen = r->seen[i].msg;
        if (seen->body_case == MESH__MSG__BODY_DELIVER && seen->deliver->item != 0) {
            Mesh__Delivered delivered = MESH__DELIVERED__INIT;
            delivered.item = seen->deliver->item;
            delivered.parcel = seen->deliver->parcel;
            seen->deliver->item = 0;
            MESH_MSG(msg, DELIVERED, delivered, &delivered);
            fixture_inject(r, r->seen[i].to, &msg);
            fixture_run(r);
            return;
        }
    }
    fail_msg("nothing was sent");
}

TEST(sends_are_rejected_while_the_outbox_is_full)
{
    /* The inboxes are on another shard, so deliveries stay in the outbox until they are confirmed. */
    harness *r = fixture_ready_remote();
    fixture_send_direct(r, "ann", "bob", "hi"); /* the first pending item */
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    assert_int_equal(outbox_items(r), 2);
    fixture_close(r);
    fixture_open(r);
    fixture_clear_seen(r); /* discard the previous leader's deliveries */
    seed_outbox(r, fixture_direct(r, "ann", "bob"), STORE_OUTBOX_BACKLOG_MAX - 3);
    fixture_run(r);
    assert_int_equal(outbox_items(r), STORE_OUTBOX_BACKLOG_MAX - 1);
    fixture_send_direct(r, "ann", "bob", "the last one");
    assert_int_equal(outbox_items(r), STORE_OUTBOX_BACKLOG_MAX);
    char *direct = fixture_direct(r, "ann", "bob");
    ASSERT_FAULT(fixture_send(r, "ann", direct, "bob", "m", "one more"), FAULT_BUSY);
    ASSERT_FAULT(fixture_create(r, "ann", "g2", "d", "bob", MESH__HISTORY_RULE__HISTORY_ALL), FAULT_BUSY);
    ASSERT_FAULT(fixture_edit(r, "ann", "g1", "e", MESH__EDIT_OP__EDIT_ADD, "cat"), FAULT_BUSY);
    /* requests that need no delivery still work */
    ASSERT_KIND(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), ATTACHED);
    ASSERT_KIND(fixture_history(r, "bob", direct, (Mesh__History)MESH__HISTORY__INIT), PAGE);
    assert_int_equal(outbox_items(r), STORE_OUTBOX_BACKLOG_MAX);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    confirm_one(r);
    assert_int_equal(outbox_items(r), STORE_OUTBOX_BACKLOG_MAX - 1);
    ASSERT_KIND(fixture_send(r, "ann", direct, "bob", "m", "one more"), SENT);
    ASSERT_FAULT(fixture_send(r, "ann", direct, "bob", "n", "and one"), FAULT_BUSY);
    fixture_destroy(r);
}

/* When an inbox reports a gap, the store resends the missing entries, but at most one page (STORE_PAGE_BYTES) per
 * report. The next report gets the next page. */
TEST(gap_is_filled_one_page_at_a_time)
{
    enum { SIZE = 60000, N = 12 };
    harness *r = fixture_ready();
    for (unsigned i = 0; i < N; i++) {
        fixture_send_direct(r, "ann", "bob", fixture_body(r, SIZE));
    }
    const Mesh__Deliver *last = NULL;
    for (size_t i = 0; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER) {
            last = r->seen[i].msg->deliver;
        }
    }
    assert_non_null(last);
    assert_int_equal(last->entry->seq, N);
    while (outbox_items(r) > 1) {
        confirm_one(r);
    }
    uint64_t next = 1;
    for (unsigned round = 0; next < N; round++) {
        assert_true(round < N);
        Mesh__Gap gap = MESH__GAP__INIT;
        Mesh__Gap *gaps[] = { &gap };
        gap.user = fixture_qualify(r, "bob");
        gap.expected = next - 1;
        Mesh__Delivered delivered = MESH__DELIVERED__INIT;
        delivered.item = last->item;
        delivered.parcel = last->parcel;
        delivered.n_gaps = 1;
        delivered.gaps = gaps;
        MESH_MSG(msg, DELIVERED, delivered, &delivered);
        fixture_clear_seen(r);
        fixture_inject(r, FIXTURE_R1, &msg);
        size_t bytes = 0;
        for (size_t i = 0; i < r->n_seen; i++) {
            ASSERT_KIND(r->seen[i].msg, DELIVER);
            assert_int_equal(r->seen[i].msg->deliver->entry->seq, next++);
            assert_in_range(bytes, 0, STORE_PAGE_BYTES - 1); /* the page was not full before this entry */
            bytes += r->seen[i].msg->deliver->entry->body.len;
        }
        /* Every page is full except the last. The last page ends with entry N, whose delivery reported the gap. */
        assert_true(next > N || bytes >= STORE_PAGE_BYTES - SIZE);
        assert_true(r->n_seen > 0);
    }
    fixture_destroy(r);
}

/* ---- member rows ---- */

/* Writes rows for n former members of a group, each a member for the first entry only. */
static void seed_former_members(harness *r, const char *chat, size_t n)
{
    Store__Span span = STORE__SPAN__INIT;
    Store__Span *spans[] = { &span };
    Store__MemberRow member = STORE__MEMBER_ROW__INIT;
    span.from = 1;
    span.to = 1;
    member.spans = spans;
    member.n_spans = 1;
    for (size_t i = 0; i < n; i++) {
        char user[32];
        snprintf(user, sizeof user, "default/f%05zu", i);
        store_key key;
        store_key_member(&key, mesh_id_slot(mesh_conf_hash_key(r->conf), chat), chat, user);
        write_row(r, &key, &member);
    }
}

TEST(member_rows_per_chat_are_limited)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_close(r);
    fixture_open(r);
    seed_former_members(r, fixture_qualify(r, "g1"), STORE_MEMBER_ROWS_MAX - 4);
    fixture_run(r);
    ASSERT_KIND(fixture_edit(r, "ann", "g1", "1", MESH__EDIT_OP__EDIT_ADD, "cat"), SENT);
    ASSERT_FAULT(fixture_edit(r, "ann", "g1", "2", MESH__EDIT_OP__EDIT_ADD, "dan eve"), FAULT_TOO_MANY_MEMBERS);
    ASSERT_KIND(fixture_edit(r, "ann", "g1", "3", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT); /* exactly at the limit */
    ASSERT_FAULT(fixture_edit(r, "ann", "g1", "4", MESH__EDIT_OP__EDIT_ADD, "eve"), FAULT_TOO_MANY_MEMBERS);
    ASSERT_KIND(fixture_edit(r, "ann", "g1", "5", MESH__EDIT_OP__EDIT_REMOVE, "dan"), SENT);
    ASSERT_FAULT(fixture_edit(r, "ann", "g1", "6", MESH__EDIT_OP__EDIT_ADD, "eve"), FAULT_TOO_MANY_MEMBERS);
    /* Former members can be added again at the limit, because they reuse their member rows. */
    ASSERT_KIND(fixture_edit(r, "ann", "g1", "7", MESH__EDIT_OP__EDIT_ADD, "dan f00007"), SENT);
    ASSERT_KIND(fixture_post_text(r, "f00007", "g1", "here again"), SENT);
    fixture_close(r); /* a chat at the limit can be loaded */
    fixture_open(r);
    fixture_run(r);
    ASSERT_KIND(fixture_post_text(r, "dan", "g1", "here too"), SENT);
    ASSERT_FAULT(fixture_edit(r, "ann", "g1", "8", MESH__EDIT_OP__EDIT_ADD, "eve"), FAULT_TOO_MANY_MEMBERS);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    fixture_destroy(r);
}

/* ---- log entries ---- */

/* Submits the oldest batched entry and returns its size. */
static size_t submit_one(store_batch *gather, size_t *n_p)
{
    mesh_slice payload = store_batch_submit(gather, FIXTURE_WALL);
    store_batch_entry *entry = store_batch_committed(gather);
    assert_int_equal(entry->payload.size, payload.size);
    *n_p = entry->n;
    store_batch_done(gather, entry);
    return payload.size;
}

TEST(log_entry_is_closed_at_its_size_limit)
{
    enum { SIZE = 1000, N = 2000, BIG = 300000 };
    static const uint8_t bytes[BIG];
    store_batch *gather = store_batch_new(1);
    for (unsigned i = 0; i < N; i++) {
        store_batch_put(gather, (store_waiter){ FIXTURE_R1, i, MESH_NEVER, 0 }, (mesh_slice){ bytes, SIZE });
    }
    size_t total = 0, n;
    assert_true(store_batch_bytes(gather) > N * SIZE);
    while (store_batch_waits(gather)) {
        size_t size = submit_one(gather, &n);
        total += n;
        assert_true(size <= STORE_ENTRY_SOFT_MAX + SIZE);
        assert_true(total == N || size > STORE_ENTRY_SOFT_MAX - SIZE - 16);
    }
    assert_int_equal(total, N);
    assert_int_equal(store_batch_bytes(gather), 0);
    /* an oversized request gets its own entry */
    store_batch_put(gather, (store_waiter){ FIXTURE_R1, 1, MESH_NEVER, 0 }, (mesh_slice){ bytes, SIZE });
    store_batch_put(gather, (store_waiter){ FIXTURE_R1, 2, MESH_NEVER, 0 }, (mesh_slice){ bytes, BIG });
    store_batch_put(gather, (store_waiter){ FIXTURE_R1, 3, MESH_NEVER, 0 }, (mesh_slice){ bytes, SIZE });
    store_batch_put(gather, (store_waiter){ FIXTURE_R1, 4, MESH_NEVER, 0 }, (mesh_slice){ bytes, SIZE });
    assert_true(submit_one(gather, &n) < 2 * SIZE);
    assert_int_equal(n, 1);
    assert_true(submit_one(gather, &n) > BIG);
    assert_int_equal(n, 1);
    assert_true(submit_one(gather, &n) < 3 * SIZE);
    assert_int_equal(n, 2);
    /* the number of small requests per entry is also limited */
    for (unsigned i = 0; i < STORE_ENTRY_OPS + 1; i++) {
        store_batch_put(gather, (store_waiter){ FIXTURE_R1, i, MESH_NEVER, 0 }, (mesh_slice){ bytes, 20 });
    }
    assert_true(submit_one(gather, &n) < STORE_ENTRY_SOFT_MAX / 2);
    assert_int_equal(n, STORE_ENTRY_OPS);
    (void)submit_one(gather, &n);
    assert_int_equal(n, 1);
    assert_true(store_batch_empty(gather));
    store_batch_destroy(&gather);
}

TEST(burst_is_split_but_still_fits_in_the_pipeline)
{
    enum { BURST = 1000 };
    static const uint8_t bytes[10];
    store_batch *batch = store_batch_new(STORE_PIPELINE);
    for (unsigned i = 0; i < BURST; i++) {
        store_batch_put(batch, (store_waiter){ FIXTURE_R1, i, MESH_NEVER, 0 }, (mesh_slice){ bytes, sizeof bytes });
    }
    size_t n;
    for (unsigned i = 1; i < STORE_PIPELINE; i++) {
        (void)submit_one(batch, &n);
        assert_int_equal(n, STORE_ENTRY_EARLY);
    }
    (void)submit_one(batch, &n);
    assert_int_equal(n, BURST - (STORE_PIPELINE - 1) * STORE_ENTRY_EARLY);
    assert_true(store_batch_empty(batch));
    store_batch_destroy(&batch);
}

/* If a replica applied all large entries in one turn, it would be unresponsive for too long. */
TEST(only_one_large_entry_is_applied_per_turn)
{
    enum { SIZE = 200000, N = 4 };
    harness *r = fixture_ready();
    const char *text = fixture_body(r, SIZE);
    for (unsigned i = 0; i < N; i++) {
        Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", fixture_id(r), text);
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        (void)fixture_post(r, FIXTURE_R1, &msg);
    }
    fixture_turn(r);
    assert_true(sim_disk_flush(r->disk));
    for (unsigned i = 1; i <= N; i++) {
        fixture_turn(r);
        assert_int_equal(fixture_rows(r, "m"), i);
        assert_true(i == N || r->next <= r->now.mono);
    }
    fixture_destroy(r);
}

TEST(large_burst_is_split_into_several_log_entries)
{
    enum { SIZE = 100000, N = 20 };
    harness *r = fixture_ready();
    uint64_t corr[N];
    uint64_t before = applied(r);
    for (unsigned i = 0; i < N; i++) {
        corr[i] = post_send(r, "ann", "bob", fixture_body(r, SIZE));
    }
    fixture_run(r);
    assert_int_equal(applied(r), before + N / (STORE_ENTRY_SOFT_MAX / SIZE));
    for (unsigned i = 0; i < N; i++) {
        ASSERT_KIND(fixture_find_response(r, corr[i]), SENT);
        assert_int_equal(fixture_find_response(r, corr[i])->sent->seq, i + 1);
    }
    before = applied(r);
    uint64_t big = post_send(r, "ann", "bob", fixture_body(r, STORE_ENTRY_SOFT_MAX + 1));
    uint64_t small = post_send(r, "ann", "bob", "small");
    fixture_run(r);
    assert_int_equal(applied(r), before + 2);
    assert_int_equal(fixture_find_response(r, big)->sent->seq, N + 1);
    assert_int_equal(fixture_find_response(r, small)->sent->seq, N + 2);
    fixture_destroy(r);
}

/* ---- write queue ---- */

TEST(writes_are_rejected_while_the_write_queue_is_full)
{
    harness *r = fixture_ready();
    char *direct = fixture_direct(r, "ann", "bob");
    fixture_send_direct(r, "ann", "bob", "hi");
    mesh_slice value = { (const uint8_t *)filled(r, 1 << 20), 1 << 20 };
    store_kv_batch *batch = store_kv_batch_new();
    while (!store_kv_full(r->kv)) {
        assert_true(store_kv_counted(r->kv).queued_bytes <= STORE_KV_QUEUE_MAX);
        store_kv_batch_put(batch, (mesh_slice){ (const uint8_t *)"~", 1 }, value);
        (void)store_kv_write(r->kv, batch, true);
    }
    assert_true(store_kv_counted(r->kv).queued_bytes > STORE_KV_QUEUE_MAX);
    store_kv_batch_destroy(&batch);
    uint64_t corr = post_send(r, "ann", "bob", "no");
    ASSERT_FAULT(fixture_find_response(r, corr), FAULT_BUSY);
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = fixture_qualify(r, "bob");
    ack.device = mesh_arena_strdup(r->arena, "phone");
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    msg.key = ack.user;
    corr = fixture_post(r, FIXTURE_R1, &msg);
    ASSERT_FAULT(fixture_find_response(r, corr), FAULT_BUSY);
    Mesh__History history = MESH__HISTORY__INIT;
    assert_string_equal(fixture_seqs(r, fixture_history(r, "bob", direct, history)->page), "1"); /* reads still work */
    while (sim_disk_flush(r->disk)) {
    }
    assert_false(store_kv_full(r->kv));
    ASSERT_KIND(fixture_send(r, "ann", direct, "bob", "m", "yes"), SENT);
    fixture_destroy(r);
}

/* ---- salvage report ---- */

/* Runs the salvage check and returns the number of lines in its report. First it writes a device row with cursor n for
 * an empty inbox, so that n inbox rows appear to be missing. */
static unsigned report_of(harness *r, uint64_t n, uint64_t *missing)
{
    Store__DeviceRow device = STORE__DEVICE_ROW__INIT;
    store_key key;
    device.cursor = n;
    store_key_device(&key, mesh_id_slot(mesh_conf_hash_key(r->conf), "default/zoe"), "default/zoe", "phone");
    write_row(r, &key, &device);
    FILE *report = tmpfile();
    assert_non_null(report);
    salvage_totals totals;
    char why[256] = "";
    assert_int_equal(store_salvage_check(r->kv, NULL, report, &totals, why, sizeof why), MESH_OK);
    *missing = totals.missing;
    rewind(report);
    unsigned lines = 0;
    for (int c; (c = fgetc(report)) != EOF;) {
        lines += c == '\n' ? 1 : 0;
    }
    fclose(report);
    return lines;
}

TEST(salvage_report_limits_the_lines_per_gap)
{
    enum { LINES = 10000 }; /* MISSING_PER_GAP_MAX of store/recovery/salvage_check.c */
    uint64_t missing;
    harness *r = fixture_ready();
    assert_int_equal(report_of(r, LINES, &missing), LINES);
    assert_int_equal(missing, LINES);
    /* The report lists at most LINES missing rows of one gap. One extra line says where the gap ends. */
    assert_int_equal(report_of(r, LINES + 1, &missing), LINES + 1);
    assert_int_equal(missing, LINES + 1);
    assert_int_equal(report_of(r, UINT64_C(1) << 60, &missing), LINES + 1);
    assert_int_equal(missing, UINT64_C(1) << 60);
    fixture_destroy(r);
}
