/* Tests rows with more elements than a message between nodes may have (MESH_WIRE_ELEMENTS): a store reads them, and
 * sends them in pieces. The fixture fails a test if the store sends a message that its receiver would reject. */
#include "mesh/version.h"
#include "store/apply/chat/reports.h"
#include "store/apply/search/search_journal.h"
#include "store/core/core_state.h"
#include "store/leader/search_indexer.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/outbox.h"
#include "tests/fixtures/store/two_shards.h"

static char *numbered(harness *r, const char *prefix, size_t number)
{
    char name[32];
    snprintf(name, sizeof name, "%s%zu", prefix, number);
    return mesh_arena_strdup(r->arena, name);
}

static void write_row(harness *r, const store_key *key, const void *row)
{
    mesh_buf packed = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    mesh_wire_pack(row, &packed);
    store_kv_batch_put(batch, store_key_slice(key), mesh_buf_slice(&packed));
    (void)store_kv_write(r->kv, batch, true);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&packed);
}

static Mesh__Entry *read_entry(harness *r, const char *chat, uint64_t seq, store_key *key)
{
    Mesh__Entry *entry;
    mesh_buf value = { 0 };
    store_key_entry(key, mesh_id_slot(mesh_conf_hash_key(r->conf), chat), chat, seq);
    assert_int_equal(store_row_get(r->kv, key, &mesh__entry__descriptor, r->arena, &value, &entry), MESH_OK);
    mesh_buf_fini(&value);
    return entry;
}

static void restart(harness *r)
{
    fixture_run(r);
    fixture_close(r);
    fixture_open(r);
    fixture_clear_seen(r);
    fixture_with_router(r);
}

/* ---- the search journal ---- */

#define CHATS 2400 /* each edit of the burst changes one block and fills another */

/* Creates chats whose next entry fills their second block. The entries between the second and the last are
 * left out. */
static harness *store_with_nearly_full_blocks(void)
{
    harness *r = fixture_ready();
    for (size_t i = 0; i < CHATS; i++) {
        store_key key;
        const char *name = numbered(r, "u", i), *chat = fixture_qualify(r, name);
        ASSERT_KIND(fixture_create(r, name, name, "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        ASSERT_KIND(fixture_post_text(r, name, name, "text"), SENT);
        Mesh__Entry *entry = read_entry(r, chat, 2, &key);
        entry->seq = 2 * STORE_SEARCH_INDEX_ENTRIES - 1;
        store_key_entry(&key, mesh_id_slot(mesh_conf_hash_key(r->conf), chat), chat, entry->seq);
        write_row(r, &key, entry);
        fixture_clear_seen(r);
    }
    restart(r);
    return r;
}

/* All edits arrive while the disk pauses. They are short, so that one log entry could hold most of them. */
static void edit_all(harness *r)
{
    for (size_t i = 0; i < CHATS; i++) {
        const char *name = numbered(r, "u", i);
        Mesh__Change change = change_of(r, name, name, MESH__CHANGE_OP__CHANGE_EDIT, 2);
        change.client_msg_id = fixture_id(r);
        change.body = (ProtobufCBinaryData){ 1, (uint8_t *)change.client_msg_id };
        change.user_name[0] = '\0';
        MESH_MSG(msg, CHANGE, change, &change);
        msg.key = change.chat;
        (void)fixture_post(r, FIXTURE_R1, &msg);
    }
    fixture_run(r);
    size_t acks = 0;
    for (size_t i = 0; i < r->n_seen; i++) {
        acks += r->seen[i].msg->body_case == MESH__MSG__BODY_SENT;
    }
    assert_int_equal(acks, CHATS);
}

typedef struct journal {
    size_t blocks, longest, partial_rows;
} journal;

static void count_row(void *arg, uint64_t index, const store_search_block *blocks, bool is_partial)
{
    journal *j = arg;
    size_t n = 0;
    (void)index;
    for (; blocks != NULL; blocks = blocks->next) {
        n++;
    }
    j->blocks += n;
    j->longest = n > j->longest ? n : j->longest;
    j->partial_rows += is_partial;
}

static journal read_journal(harness *r)
{
    journal j = { 0 };
    store_search_journal_read(r->core->fsm, 0, count_row, &j);
    assert_int_equal(store_core_error(r->core), MESH_OK);
    return j;
}

static uint64_t metric(harness *r, enum store_metric which)
{
    return mesh_stats_get(store_core_stats(r->core), which);
}

static size_t count_filters(harness *r)
{
    size_t n = 0;
    store_scan scan = store_scan_table(r->kv, STORE_TABLE_SEARCH_FILTER);
    while (store_scan_next(&scan)) {
        const Store__SearchFilterRow *row = store_scan_unpack(&scan, &store__search_filter_row__descriptor, r->arena);
        n += row->format != 0;
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    return n;
}

static void wait_for_checkpoint(harness *r)
{
    for (unsigned seconds = 0; metric(r, STORE_M_SEARCH_BACKLOG) > 0; seconds++) {
        assert_true(seconds < 600);
        fixture_sleep(r, 1000);
        fixture_clear_seen(r);
    }
    fixture_sleep(r, STORE_SEARCH_INDEXER_CHECKPOINT_MS + 1000);
}

TEST(journal_row_of_level_14_lists_all_blocks_and_can_be_read)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_4);
    harness *r = store_with_nearly_full_blocks();
    edit_all(r);
    const journal j = read_journal(r);
    assert_int_equal(j.blocks, 2 * CHATS);
    assert_true(2 * j.longest > MESH_WIRE_ELEMENTS);
    assert_int_equal(j.partial_rows, 0);
    fixture_destroy(r);
}

TEST(new_leader_indexes_the_blocks_that_a_partial_row_omits)
{
    harness *r = store_with_nearly_full_blocks();
    wait_for_checkpoint(r);
    edit_all(r);
    const journal j = read_journal(r);
    assert_int_equal(j.longest, STORE_SEARCH_JOURNAL_BLOCKS_MAX);
    assert_int_equal(j.partial_rows, 1);
    restart(r);
    wait_for_checkpoint(r);
    assert_int_equal(count_filters(r), 2 * CHATS);
    assert_int_equal(read_journal(r).blocks, 0);
    fixture_destroy(r);
}

TEST(store_starts_with_a_long_journal_row_of_1_4_0)
{
    enum { BLOCKS = MESH_WIRE_ELEMENTS / 2 + 100 };
    static char *chats[BLOCKS];
    static uint64_t first_seqs[BLOCKS];
    fixture_at_level(STORE_GROUP_LEVEL_V1_4);
    harness *r = fixture_ready();
    for (size_t i = 0; i < BLOCKS; i++) {
        chats[i] = fixture_qualify(r, numbered(r, "g", i));
        first_seqs[i] = 1;
    }
    Store__SearchJournalRow row = STORE__SEARCH_JOURNAL_ROW__INIT;
    row.chats = chats;
    row.first_seqs = first_seqs;
    row.n_chats = row.n_first_seqs = BLOCKS;
    store_key key;
    store_key_search_journal(&key, 1);
    write_row(r, &key, &row);
    restart(r);
    assert_int_equal(read_journal(r).blocks, BLOCKS);
    assert_int_equal(fixture_send_direct(r, "ann", "bob", "hi")->seq, 1);
    fixture_destroy(r);
}

TEST(only_stored_rows_may_exceed_the_limit_on_elements)
{
    static uint64_t items[MESH_WIRE_ELEMENTS + 1];
    Mesh__OutboxDone done = MESH__OUTBOX_DONE__INIT;
    done.items = items;
    done.n_items = MESH_WIRE_ELEMENTS + 1;
    mesh_buf packed = { 0 };
    mesh_arena *arena = mesh_arena_new();
    ProtobufCMessage *message;
    mesh_wire_pack(&done, &packed);
    assert_int_equal(mesh_wire_unpack(done.base.descriptor, mesh_buf_slice(&packed), arena, &message), MESH_MALFORMED);
    assert_non_null(store_row_unpack(mesh_buf_slice(&packed), done.base.descriptor, arena));
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&packed);
}

/* ---- deliveries ---- */

/* Each receipt of a direct chat lists the messages that were sent during a block. */
TEST(long_receipts_of_one_log_entry_reach_another_shard)
{
    enum { BLOCKS = 60, READS = 300 };
    pair *p = pair_new();
    harness *any = p->shards[0];
    const char *bob = pair_name_on_shard(p, "bob", 0), *ann;
    for (size_t i = 0;; i++) {
        ann = pair_name_on_shard(p, numbered(any, "ann", i), 1);
        if (pair_of(p, fixture_direct(any, ann, bob)) == p->shards[0]) {
            break;
        }
    }
    harness *home = p->shards[0], *away = p->shards[1];
    char *chat = fixture_direct(home, ann, bob);
    fixture_connect(home, bob);
    fixture_connect(away, ann);
    fixture_send_direct(home, bob, ann, "hi");
    for (unsigned i = 0; i < BLOCKS; i++) {
        fixture_send_direct(home, ann, bob, "seen");
        pair_settle(p);
        (void)fixture_block(home, bob, ann, true);
        fixture_send_direct(home, ann, bob, "missed");
        pair_settle(p);
        (void)fixture_block(home, bob, ann, false);
    }
    uint64_t last = 0;
    for (unsigned i = 0; i < READS; i++) {
        last = fixture_send_direct(home, ann, bob, "seen")->seq;
    }
    pair_settle(p);
    for (uint64_t seq = last - READS + 1; seq <= last; seq++) {
        Mesh__Read read = MESH__READ__INIT;
        read.user = fixture_qualify(home, bob);
        read.chat = chat;
        read.seq = seq;
        read.receipts = true;
        MESH_MSG(msg, READ, read, &read);
        msg.key = chat;
        (void)fixture_post(home, FIXTURE_R1, &msg);
    }
    pair_settle(p);
    assert_int_equal(fixture_chat_state(away, ann, chat)->others_read_seq, last);
    pair_destroy(p);
}

/* Restarts the store, which then reads its outbox. Confirms each delivery, and returns the number of notices and erased
 * users in them. The users must be "u0", "u1" and so on. */
static size_t restart_and_receive(harness *r)
{
    fixture_run(r);
    fixture_close(r);
    fixture_open(r);
    fixture_clear_seen(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    size_t n = 0;
    for (size_t i = 0; i < r->n_seen; i++) {
        const Mesh__Msg *seen = r->seen[i].msg;
        if (seen->body_case != MESH__MSG__BODY_DELIVER) {
            continue;
        }
        n += seen->deliver->entry->n_marks;
        for (size_t k = 0; k < seen->deliver->entry->n_erased_users; k++) {
            assert_string_equal(seen->deliver->entry->erased_users[k], fixture_qualify(r, numbered(r, "u", n++)));
        }
        Mesh__Delivered delivered = MESH__DELIVERED__INIT;
        delivered.item = seen->deliver->item;
        delivered.parcel = seen->deliver->parcel;
        MESH_MSG(msg, DELIVERED, delivered, &delivered);
        fixture_inject(r, FIXTURE_R1, &msg);
        fixture_run(r);
    }
    assert_int_equal(metric(r, STORE_M_OUTBOX_ITEMS), 0);
    return n;
}

/* The first and the last parts have notices only for one shard, and those between them only for the other. */
TEST(each_route_gets_its_notices_from_all_parts_of_an_item)
{
    enum { NOTICES = 900 };
    static Mesh__Marks notices[NOTICES], *list[NOTICES];
    static uint64_t missed[100];
    post *p = post_new(false);
    for (size_t i = 0; i < NOTICES; i++) {
        list[i] = &notices[i];
        mesh__marks__init(list[i]);
        notices[i].to = fixture_qualify(p->r, i / (NOTICES / 3) == 1 ? p->here[0] : p->there[0]);
        notices[i].others_missed = missed;
        notices[i].n_others_missed = sizeof missed / sizeof *missed;
    }
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = notices[0].to;
    entry.marks = list;
    entry.n_marks = NOTICES;
    mesh_buf packed = { 0 };
    mesh_wire_pack(&entry, &packed);
    Store__OutboxItem item = STORE__OUTBOX_ITEM__INIT, *items[] = { &item };
    item.marks = (ProtobufCBinaryData){ packed.size, packed.data };
    Store__OutboxRow row = STORE__OUTBOX_ROW__INIT;
    row.items = items;
    row.n_items = 1;
    store_key key;
    store_key_outbox(&key, 1);
    write_row(p->r, &key, &row);
    mesh_buf_fini(&packed);
    assert_int_equal(restart_and_receive(p->r), NOTICES);
    post_destroy(p);
}

/* Below level 15, the erasure of each imported author adds the author to the chat's last entry. */
TEST(entry_with_many_erased_users_is_delivered_and_served)
{
    enum { ERASED = MESH_WIRE_ELEMENTS + 1000 };
    static char *users[ERASED];
    store_key key;
    harness *r = fixture_ready_remote();
    const char *chat = fixture_direct(r, "ann", "bob");
    fixture_send_direct(r, "ann", "bob", "hi");
    for (size_t i = 0; i < ERASED; i++) {
        users[i] = fixture_qualify(r, numbered(r, "u", i));
    }
    Mesh__Entry *entry = read_entry(r, chat, 1, &key);
    entry->erased_users = users;
    entry->n_erased_users = ERASED;
    write_row(r, &key, entry);
    assert_int_equal(restart_and_receive(r), ERASED);
    assert_string_equal(change_text(r, change_fetch(r, "bob", chat, 1)), "hi");
    fixture_destroy(r);
}

/* ---- pages ---- */

#define ITEMS 100
#define ITEM_ELEMENTS 100

/* Rewrites each row of a table after `change` has changed it. */
static void change_rows(harness *r, char table, const ProtobufCMessageDescriptor *desc, void (*change)(void *row))
{
    store_scan scan = store_scan_table(r->kv, table);
    while (store_scan_next(&scan)) {
        store_key key;
        void *row = store_scan_unpack(&scan, desc, r->arena);
        store_key_from(&key, scan.key);
        change(row);
        write_row(r, &key, row);
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
}

static void add_hidden_messages(void *row)
{
    static uint64_t seqs[ITEM_ELEMENTS];
    Mesh__ChatState *state = ((Mesh__StateItem *)row)->chat;
    if (state != NULL) {
        state->hidden = seqs;
        state->n_hidden = ITEM_ELEMENTS;
    }
}

TEST(page_of_the_state_feed_ends_at_the_limit_on_elements)
{
    harness *r = fixture_with_users("ann", NULL);
    for (size_t i = 0; i < ITEMS; i++) {
        const char *chat = fixture_send_direct(r, "ann", numbered(r, "u", i), "hi")->chat;
        (void)fixture_set(r, "ann", MESH__STATE_OP__STATE_ARCHIVE, chat, 1);
    }
    change_rows(r, STORE_TABLE_STATE, &mesh__state_item__descriptor, add_hidden_messages);
    const Mesh__StatePage *page = fixture_state(r, "ann", 0);
    size_t items = page->n_items;
    while (page->has_more) {
        page = fixture_state(r, "ann", page->items[page->n_items - 1]->state_seq);
        items += page->n_items;
    }
    assert_int_equal(items, ITEMS);
    fixture_destroy(r);
}

static void add_mentions(void *row)
{
    static char ann[] = "default/ann", *users[ITEM_ELEMENTS];
    Mesh__Entry *entry = ((Mesh__ReportItem *)row)->entry;
    for (size_t i = 0; entry != NULL && i < ITEM_ELEMENTS; i++) {
        users[i] = ann;
        entry->mentions = users;
        entry->n_mentions = i + 1;
    }
}

TEST(page_of_reports_ends_at_the_limit_on_elements)
{
    harness *r = fixture_ready();
    for (size_t i = 0; i < ITEMS; i++) {
        Mesh__Report report = MESH__REPORT__INIT;
        report.user = fixture_qualify(r, numbered(r, "u", i));
        report.chat = fixture_send_direct(r, "ann", numbered(r, "u", i), "spam")->chat;
        report.seq = 1;
        MESH_MSG(msg, REPORT, report, &report);
        msg.key = report.chat;
        ASSERT_KIND(fixture_call(r, &msg), DONE);
    }
    change_rows(r, STORE_TABLE_REPORT, &mesh__report_item__descriptor, add_mentions);
    Mesh__ReportsRead ask = MESH__REPORTS_READ__INIT;
    size_t items = 0;
    for (bool has_more = true; has_more;) {
        Mesh__Msg response = MESH__MSG__INIT;
        store_reports_read(r->core->fsm, r->arena, &ask, &response);
        assert_true(mesh_wire_elements(&response) <= MESH_WIRE_ELEMENTS);
        items += response.report_page->n_items;
        ask.after = response.report_page->last;
        has_more = response.report_page->has_more;
    }
    assert_int_equal(items, ITEMS);
    fixture_destroy(r);
}
