/* Tests content validation. The store accepts the same texts, names and attachments as the edge. Content that was
 * committed without validation is sanitized identically by every replica and never stops a store. */
#include "mesh/text/utf8.h"
#include "mesh/version.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "store/kv/kv_rows.h"
#include "store/replica/transfer.h"
#include "tests/fixtures/store/store.h"

#define SMILE "\xf0\x9f\x98\x80"
#define GONE "\xef\xbf\xbd" /* U+FFFD */

static char *repeated(harness *r, const char *part, size_t n)
{
    size_t size = strlen(part);
    char *text = mesh_arena_alloc(r->arena, n * size + 1);
    for (size_t i = 0; i < n; i++) {
        memcpy(text + i * size, part, size);
    }
    text[n * size] = '\0';
    return text;
}

/* ---- rejected content ---- */

static Mesh__Msg *send_this(harness *r, Mesh__Send *send)
{
    MESH_MSG(msg, SEND, send, send);
    msg.key = send->chat;
    send->client_msg_id = fixture_id(r);
    return fixture_call(r, &msg);
}

TEST(text_is_validated_before_commit)
{
    harness *r = fixture_ready();
    char *chat = fixture_direct(r, "ann", "bob");
    Mesh__Send send = fixture_send_body(r, "ann", chat, "bob", "m", repeated(r, SMILE, MESH_TEXT_MAX));
    ASSERT_KIND(send_this(r, &send), SENT);
    send = fixture_send_body(r, "ann", chat, "bob", "m", repeated(r, "x", MESH_TEXT_MAX + 1));
    ASSERT_FAULT(send_this(r, &send), FAULT_TEXT_TOO_LONG);
    send = fixture_send_body(r, "ann", chat, "bob", "m", repeated(r, "x", 900 * 1024));
    ASSERT_FAULT(send_this(r, &send), FAULT_TEXT_TOO_LONG);
    send = fixture_send_body(r, "ann", chat, "bob", "m", "caf\xe9");
    ASSERT_FAULT(send_this(r, &send), FAULT_INVALID);
    send = fixture_send_body(r, "ann", chat, "bob", "m", "a");
    send.body = (ProtobufCBinaryData){ 3, (uint8_t *)(uintptr_t) "a\0b" };
    ASSERT_FAULT(send_this(r, &send), FAULT_INVALID);
    ASSERT_KIND(fixture_send(r, "ann", chat, "bob", "n", "goes on"), SENT);
    assert_int_equal(fixture_inbox(r, "bob", 0, 10)->head, 2);
    fixture_destroy(r);
}

TEST(group_name_is_validated_before_commit)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_edit(r, "ann", "g", "0", MESH__EDIT_OP__EDIT_RENAME, repeated(r, SMILE, MESH_CHAT_NAME_MAX)),
                SENT);
    ASSERT_FAULT(fixture_edit(r, "ann", "g", "1", MESH__EDIT_OP__EDIT_RENAME, "a\tb"), FAULT_INVALID);
    ASSERT_FAULT(fixture_edit(r, "ann", "g", "2", MESH__EDIT_OP__EDIT_RENAME,
                              repeated(r, "n", MESH_NAME_BYTES(MESH_CHAT_NAME_MAX) + 1)),
                 FAULT_INVALID);
    fixture_destroy(r);
}

/* The store remembers the highest ring epoch (the ring's version number) of any attach, and rejects attaches with a
 * lower one. Accepting an impossibly high epoch would therefore lock bob out. */
TEST(implausible_epoch_is_rejected)
{
    harness *r = fixture_ready();
    r->epoch = UINT64_MAX;
    ASSERT_FAULT(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), FAULT_MALFORMED);
    r->epoch = 1;
    ASSERT_KIND(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), ATTACHED);
    /* A large but plausible increase of the epoch is accepted, because `parley store salvage` on shard 0 causes one. */
    r->epoch = 1 + MESH_RING_EPOCH_JUMP_MAX;
    ASSERT_KIND(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), ATTACHED);
    fixture_destroy(r);
}

/* ---- invalid content that is already in the log ---- */

/* Commits a log entry with this message, like a leader that validates nothing. */
static void commit_unchecked(harness *r, const Mesh__Msg *msg)
{
    uint64_t index;
    uint8_t stamp[STORE_STAMP_SIZE];
    mesh_buf frame = { 0 };
    mesh_buf entry = { 0 };
    mesh_put_u32le(stamp, (uint32_t)r->now.wall);
    mesh_put_u32le(stamp + 4, (uint32_t)(r->now.wall >> 32));
    mesh_frame_put(&frame, msg);
    mesh_buf_put(&entry, stamp, sizeof stamp);
    mesh_buf_put(&entry, frame.data, frame.size);
    assert_int_equal(store_consensus_submit(r->core->cons, mesh_buf_slice(&entry), r->now, &index), MESH_OK);
    mesh_buf_fini(&frame);
    mesh_buf_fini(&entry);
    fixture_run(r);
    assert_int_equal(store_core_error(r->core), MESH_OK);
}

static void commit_text(harness *r, const char *user, const char *chat, const char *text)
{
    Mesh__Send send = fixture_send_body(r, user, fixture_qualify(r, chat), NULL, fixture_id(r), text);
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    commit_unchecked(r, &msg);
}

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_clear_seen(r);
    fixture_run(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_sleep(r, 3000);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    assert_int_equal(store_core_error(r->core), MESH_OK);
}

static const Mesh__Entry *delivered(const harness *r, uint64_t seq)
{
    for (size_t i = 0; i < r->n_seen; i++) {
        const Mesh__Msg *msg = r->seen[i].msg;
        if (msg->body_case == MESH__MSG__BODY_DELIVER && msg->deliver->entry->seq == seq) {
            return msg->deliver->entry;
        }
    }
    fail_msg("entry %llu was not delivered", (unsigned long long)seq);
    return NULL;
}

static void assert_body(const Mesh__Entry *entry, const char *text)
{
    assert_int_equal(entry->body.len, strlen(text));
    assert_memory_equal(entry->body.data, text, entry->body.len);
}

/* Returns the member list of a full group, with the longest possible user IDs. Such a list makes a delivery as large as
 * it can be. */
static char *longest_names(harness *r)
{
    char *names = mesh_arena_alloc(r->arena, (size_t)MESH_GROUP_MAX * (MESH_ID_MAX + 1) + 1);
    char *to = names;
    for (unsigned i = 0; i < MESH_GROUP_MAX - 1; i++) {
        to += sprintf(to, "%0*u ", MESH_ID_MAX, i);
    }
    return names;
}

TEST(oversized_text_is_delivered_truncated)
{
    harness *r = fixture_ready();
    fixture_connect(r, "ann");
    char *cut = repeated(r, "x", MESH_TEXT_MAX);
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", longest_names(r), MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    commit_text(r, "ann", "g", repeated(r, "x", 990 * 1024));
    restart(r); /* on startup, the outbox sends its pending deliveries */
    assert_body(delivered(r, 2), cut);
    commit_text(r, "ann", "g", repeated(r, SMILE, 240 * 1024));
    restart(r);
    assert_body(delivered(r, 3), repeated(r, SMILE, MESH_TEXT_MAX));
    const Mesh__Msg *page = fixture_history(r, "ann", fixture_qualify(r, "g"), (Mesh__History)MESH__HISTORY__INIT);
    ASSERT_KIND(page, PAGE);
    assert_body(page->page->entries[page->page->n_entries - 1], repeated(r, SMILE, MESH_TEXT_MAX));
    assert_body(fixture_inbox(r, "ann", 1, 10)->entries[0]->entry, cut);
    fixture_destroy(r);
}

/* Even if the log contains an oversized text, the stored row must fit in one transfer message. Snapshots and slot moves
 * never split a row, so a larger row would make them fail every time. */
TEST(oversized_text_fits_in_snapshots_and_slot_moves)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    commit_text(r, "ann", "g", repeated(r, "x", 990 * 1024));
    commit_text(r, "ann", "g", "after it");
    restart(r);
    store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ (const uint8_t *)"m", 1 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        size_t size = STORE_KV_ROW_HEAD + store_kv_iter_key(it).size + store_kv_iter_value(it).size;
        assert_in_range(size, 1, STORE_TRANSFER_ROWS_MAX);
    }
    store_kv_iter_destroy(&it);
    mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(r->conf), fixture_qualify(r, "g"));
    mesh_buf rows = { 0 }, after = { 0 };
    unsigned parts = 0;
    for (bool last = false; !last; parts++) {
        mesh_slice rest, key, value;
        assert_int_equal(store_slot_part(r->core->fsm, r->arena, slot, mesh_buf_slice(&after), &rows, &last), MESH_OK);
        assert_in_range(rows.size, 1, STORE_MSG_MAX - 1024);
        rest = mesh_buf_slice(&rows);
        while (store_kv_rows_next(&rest, &key, &value) == MESH_OK) {
            mesh_buf_clear(&after);
            mesh_buf_put(&after, key.data, key.size);
        }
    }
    assert_in_range(parts, 1, 3);
    mesh_buf_fini(&rows);
    mesh_buf_fini(&after);
    fixture_destroy(r);
}

/* Snapshots, backups and slot moves bring in rows from elsewhere. Their keys must fit in a store_key. */
TEST(row_with_an_oversized_key_is_rejected)
{
    static const uint8_t key[STORE_KEY_MAX + 1] = "m";
    mesh_buf rows = { 0 };
    store_kv_rows_put(&rows, (mesh_slice){ key, STORE_KEY_MAX }, (mesh_slice){ 0 });
    assert_int_equal(store_kv_rows_check(mesh_buf_slice(&rows), (mesh_slice){ 0 }, NULL), MESH_OK);
    store_kv_rows_put(&rows, (mesh_slice){ key, STORE_KEY_MAX + 1 }, (mesh_slice){ 0 });
    assert_int_equal(store_kv_rows_check(mesh_buf_slice(&rows), (mesh_slice){ 0 }, NULL), MESH_MALFORMED);
    mesh_buf_fini(&rows);
}

TEST(invalid_utf8_is_replaced)
{
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    commit_text(r, "ann", "g", "caf\xe9 \xed\xa0\x80!");
    restart(r);
    static const char mended[] = "caf" GONE " " GONE GONE GONE "!";
    assert_body(delivered(r, 2), mended);
    assert_body(fixture_inbox(r, "bob", 1, 10)->entries[0]->entry, mended);
    const Mesh__Msg *page = fixture_history(r, "bob", fixture_qualify(r, "g"), (Mesh__History)MESH__HISTORY__INIT);
    assert_body(page->page->entries[1], mended);
    fixture_destroy(r);
}

/* A store must skip an invalid message in the log, which only a faulty leader writes. Every replica applies the same
 * log, so stopping at that message would stop the whole shard. */
TEST(invalid_log_messages_are_skipped)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    Mesh__Send send =
        /* This client_msg_id is too long to fit in a database key. */
        fixture_send_body(r, "ann", fixture_qualify(r, "g"), NULL, repeated(r, "i", 500), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    commit_unchecked(r, &msg);
    send.client_msg_id = fixture_id(r);
    send.user = repeated(r, "u", 500); /* too long, and without a tenant */
    commit_unchecked(r, &msg);
    char *twice[] = { fixture_qualify(r, "cat"), fixture_qualify(r, "cat") };
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = fixture_qualify(r, "ann");
    edit.chat = fixture_qualify(r, "g");
    edit.client_msg_id = fixture_id(r);
    edit.op = MESH__EDIT_OP__EDIT_ADD;
    edit.members = twice;
    edit.n_members = 2;
    MESH_MSG(add, CHAT_EDIT, chat_edit, &edit);
    add.key = edit.chat;
    commit_unchecked(r, &add);
    Mesh__SlotGone gone = MESH__SLOT_GONE__INIT;
    gone.slot = MESH_SLOTS;
    MESH_MSG(slot, SLOT_GONE, slot_gone, &gone);
    commit_unchecked(r, &slot);
    Mesh__SlotRange range = MESH__SLOT_RANGE__INIT;
    Mesh__SlotRange *map[] = { &range };
    Mesh__RingSet set = MESH__RING_SET__INIT;
    range.last = MESH_SLOTS;
    set.map = map;
    set.n_map = 1;
    MESH_MSG(ring, RING_SET, ring_set, &set);
    commit_unchecked(r, &ring);
    restart(r);
    assert_int_equal(fixture_post_text(r, "bob", "g", "all is well")->sent->seq, 2);
    fixture_destroy(r);
}

/* ---- sanitizing ---- */

TEST(attachments_beyond_the_limits_are_dropped)
{
    enum { N = MESH_ATTACHMENTS_MAX + 3 };
    static char longer[MESH_ATTACHMENT_REF + 2];
    Mesh__Attachment files[N];
    Mesh__Attachment *list[N];
    memset(longer, 'r', sizeof longer - 1);
    for (size_t i = 0; i < N; i++) {
        mesh__attachment__init(&files[i]);
        files[i].ref = i == 1 ? longer : (char *)(uintptr_t) "r";
        files[i].size = i;
        list[i] = &files[i];
    }
    mesh_arena *arena = mesh_arena_new();
    for (unsigned again = 0; again < 2; again++) { /* several entries may share the same list */
        Mesh__Entry entry = MESH__ENTRY__INIT;
        entry.attachments = list;
        entry.n_attachments = N;
        mesh_content_repair(&entry, arena);
        assert_int_equal(entry.n_attachments, MESH_ATTACHMENTS_MAX);
        assert_int_equal(entry.attachments[1]->size, 2);
        assert_int_equal(entry.attachments[9]->size, 10);
    }
    mesh_arena_destroy(&arena);
}

TEST(sanitized_text_is_valid_utf8)
{
    uint8_t bytes[300];
    uint8_t out[MESH_UTF8_REPAIRED_MAX(sizeof bytes)];
    mesh_rand rand = { 5 };
    for (unsigned round = 0; round < 3000; round++) {
        for (size_t i = 0; i < sizeof bytes; i++) {
            bytes[i] = (uint8_t)mesh_rand_next(&rand);
        }
        size_t count;
        size_t n = mesh_utf8_repair(bytes, sizeof bytes, 100, out);
        assert_true(mesh_utf8_valid(out, n, &count) && memchr(out, 0, n) == NULL);
        assert_int_equal(count, 100);
    }
}
