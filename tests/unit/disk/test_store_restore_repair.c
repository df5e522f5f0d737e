/* Tests how a restore reconciles shards that were backed up at different times. An inbox may then have entries that its
 * chat lacks, or the reverse. Also covers slots that were moving during the backup, and the era (the ID of an inbox's
 * history). */
#include "mesh/msg/ring.h"
#include "mesh/version.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/slot_move_state.h"
#include "store/kv/key.h"
#include "store/recovery/backup.h"
#include "store/recovery/restore.h"
#include "store/recovery/salvage.h"
#include "store/replica/fetch.h"
#include "store/replica/transfer.h"
#include "tests/fixtures/disk/restore.h"
#include "tests/fixtures/shell.h"
#include "tests/fixtures/store/cold_blocks.h"
#include "tests/fixtures/test.h"
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns a chat or user ID of the form "default/<what><n>" that maps to the shard. */
static const char *id_of(const char *what, uint32_t shard)
{
    static char ids[64][32];
    static unsigned next;
    char *id = ids[next++ % 64];
    for (unsigned n = 0;; n++) {
        snprintf(id, sizeof ids[0], "default/%s%u", what, n);
        if (mesh_ring_shard_of(restore_fixture_ring, id) == shard) {
            return id;
        }
    }
}

TEST_WITH(restore_rejects_shards_with_different_slot_maps, restore_fixture_setup, restore_fixture_teardown)
{
    store_key key;
    restore_fixture_open_shards();
    assert_int_equal(store_kv_wait(restore_fixture_to[0].kv,
                                   store_kv_write(restore_fixture_to[0].kv, restore_fixture_to[0].batch, true)),
                     MESH_OK);
    store_key_ring(&key);
    restore_fixture_pack(restore_fixture_to[1].batch, &key, restore_fixture_ring_row(EPOCH + 1, MESH_SLOTS / 2 + 1));
    restore_fixture_close_shards();
    assert_int_equal(store_restore_fits(restore_fixture_conf, restore_fixture_backup_dir, restore_fixture_why, WHY),
                     MESH_CONFLICT);
    assert_int_equal(restore_fixture_save(), MESH_OK);
    restore_fixture_expect_error(restore_fixture_conf, MESH_CONFLICT, "moving");
    assert_int_not_equal(access(place, F_OK), 0);
}

static void put_slot(unsigned shard, mesh_slot slot, unsigned slot_state)
{
    store_key key;
    Store__SlotRow row = STORE__SLOT_ROW__INIT;
    row.state = slot_state;
    row.era = 77;
    store_key_slot(&key, slot);
    restore_fixture_pack(restore_fixture_to[shard].batch, &key, &row);
}

/* In the fixture's slot map, slot 1 belongs to shard 0 and the last slot to shard 1. */
TEST_WITH(restore_rejects_moving_slots, restore_fixture_setup, restore_fixture_teardown)
{
    const struct {
        unsigned shard;
        mesh_slot slot;
        unsigned state;
        mesh_err err;
    } cases[] = {
        { 0, 1, STORE_SLOT_LEAVING, MESH_CONFLICT },     { 1, 1, STORE_SLOT_ARRIVING, MESH_CONFLICT },
        { 1, 1, STORE_SLOT_HELD, MESH_CONFLICT },        { 0, 1, STORE_SLOT_GONE, MESH_CONFLICT },
        { 1, MESH_SLOTS - 1, STORE_SLOT_HELD, MESH_OK }, { 0, MESH_SLOTS - 1, STORE_SLOT_GONE, MESH_OK },
        { 0, 1, STORE_SLOT_DEPARTED, MESH_CONFLICT },    { 1, 1, STORE_SLOT_DEPARTED, MESH_OK },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        restore_fixture_open_shards();
        put_slot(cases[i].shard, cases[i].slot, cases[i].state);
        restore_fixture_close_shards();
        assert_int_equal(store_restore_fits(restore_fixture_conf, restore_fixture_backup_dir, restore_fixture_why, WHY),
                         cases[i].err);
        shell("rm -r %s/shard-0 %s/shard-1", restore_fixture_backup_dir, restore_fixture_backup_dir);
    }
}

static void put_entry(unsigned shard, const char *chat, uint64_t seq)
{
    store_key key;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.seq = entry.count = seq;
    store_key_entry(&key, mesh_ring_slot(restore_fixture_ring, chat), chat, seq);
    restore_fixture_pack(restore_fixture_to[shard].batch, &key, &entry);
}

static void put_member(unsigned shard, const char *chat, const char *user, uint64_t from, uint64_t until)
{
    store_key key;
    Store__Span span = STORE__SPAN__INIT;
    Store__Span *spans[1] = { &span };
    Store__MemberRow row = STORE__MEMBER_ROW__INIT;
    span.from = from;
    span.to = until;
    row.n_spans = 1;
    row.spans = spans;
    store_key_member(&key, mesh_ring_slot(restore_fixture_ring, chat), chat, user);
    restore_fixture_pack(restore_fixture_to[shard].batch, &key, &row);
}

static void put_position(unsigned shard, const char *user, const char *chat, uint64_t seq)
{
    store_key key;
    Store__UserChatRow row = STORE__USER_CHAT_ROW__INIT;
    row.last_seq = row.own_count = row.inbox_seq = seq;
    row.n_mentions = 1;
    row.mentions = &seq;
    store_key_user_chat(&key, mesh_ring_slot(restore_fixture_ring, user), user, chat);
    restore_fixture_pack(restore_fixture_to[shard].batch, &key, &row);
}

/* Writes the user's state for the chat: read up to seq, with one mention. */
static void put_state(unsigned shard, const char *user, const char *chat, uint64_t seq)
{
    store_key key;
    Mesh__StateItem row = MESH__STATE_ITEM__INIT;
    Mesh__ChatState state = MESH__CHAT_STATE__INIT;
    state.chat = (char *)(uintptr_t)chat;
    state.read_seq = state.read_count = state.others_read_seq = state.others_delivered_seq = seq;
    state.mentions = 1;
    state.hidden = (uint64_t[]){ seq, 1 };
    state.n_hidden = 2;
    row.state_seq = 1;
    row.chat = &state;
    store_key_state(&key, mesh_ring_slot(restore_fixture_ring, user), user, chat);
    restore_fixture_pack(restore_fixture_to[shard].batch, &key, &row);
}

static void put_user(unsigned shard, const char *user, uint64_t chats)
{
    store_key key;
    Store__UserRow row = STORE__USER_ROW__INIT;
    row.chats = chats;
    store_key_user(&key, mesh_ring_slot(restore_fixture_ring, user), user);
    restore_fixture_pack(restore_fixture_to[shard].batch, &key, &row);
}

static store_kv *open_made(const char *store)
{
    char path[256];
    store_kv *kv;
    store_kv_options options = { .write_buffer = 4u << 20, .block_cache = 4u << 20, .max_open_files = 200 };
    snprintf(path, sizeof path, "%s/%s", place, store);
    assert_int_equal(store_kv_open(path, &options, &kv, restore_fixture_why, WHY), MESH_OK);
    return kv;
}

static const void *get(store_kv *kv, const store_key *key, const ProtobufCMessageDescriptor *desc, mesh_arena *arena)
{
    mesh_buf value = { 0 };
    ProtobufCMessage *row = NULL;
    mesh_err err = store_kv_get(kv, store_key_slice(key), &value);
    if (err == MESH_OK) {
        assert_int_equal(mesh_wire_unpack(desc, mesh_buf_slice(&value), arena, &row), MESH_OK);
    } else {
        assert_int_equal(err, MESH_NOT_FOUND);
    }
    mesh_buf_fini(&value);
    return row;
}

static const Store__UserChatRow *position(store_kv *kv, const char *user, const char *chat, mesh_arena *arena)
{
    store_key key;
    store_key_user_chat(&key, mesh_ring_slot(restore_fixture_ring, user), user, chat);
    return get(kv, &key, &store__user_chat_row__descriptor, arena);
}

static const Mesh__ChatState *state_with(store_kv *kv, const char *user, const char *chat, mesh_arena *arena)
{
    store_key key;
    store_key_state(&key, mesh_ring_slot(restore_fixture_ring, user), user, chat);
    return ((const Mesh__StateItem *)get(kv, &key, &mesh__state_item__descriptor, arena))->chat;
}

TEST_WITH(inbox_ahead_of_its_chat_is_rolled_back, restore_fixture_setup, restore_fixture_teardown)
{
    const char *chat = id_of("chat", 0), *unknown = id_of("none", 0), *own = id_of("own", 1);
    const char *left = id_of("left", 0), *ann = id_of("ann", 1);
    store_restore_counts counts;
    store_key key;
    restore_fixture_open_shards();
    for (uint64_t seq = 1; seq <= 5; seq++) {
        put_entry(0, chat, seq);
        put_entry(0, left, seq);
    }
    put_member(0, chat, ann, 1, 0);
    put_member(0, left, ann, 2, 4);
    put_position(1, ann, chat, 7);
    put_state(1, ann, chat, 7);
    put_state(1, ann, left, 4);
    put_position(1, ann, unknown, 3);
    put_position(1, ann, left, 4);
    put_position(1, ann, own, 9); /* a chat on the same shard, which the restore leaves alone */
    put_user(1, ann, 4);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, &counts), MESH_OK);
    assert_int_equal(counts.rewound, 2);
    assert_int_equal(counts.chats_removed, 1);
    assert_int_equal(counts.redelivered, 0);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store2");
    assert_int_equal(position(kv, ann, chat, arena)->last_seq, 5);
    assert_int_equal(position(kv, ann, chat, arena)->own_count, 5);
    assert_int_equal(position(kv, ann, chat, arena)->n_mentions, 0);
    const Mesh__ChatState *with = state_with(kv, ann, chat, arena);
    assert_int_equal(with->n_hidden, 1);
    assert_int_equal(with->hidden[0], 1);
    /* The read position is lowered from 7 to the chat's last seq. Otherwise the next two messages would already count
     * as read. */
    assert_int_equal(with->read_seq, 5);
    assert_int_equal(with->read_count, 5);
    assert_int_equal(with->others_delivered_seq, 5);
    assert_int_equal(with->others_read_seq, 5);
    assert_int_equal(with->mentions, 0);
    assert_int_equal(state_with(kv, ann, left, arena)->read_seq, 4);
    assert_int_equal(state_with(kv, ann, left, arena)->mentions, 1);
    assert_int_equal(position(kv, ann, left, arena)->last_seq, 4);
    assert_int_equal(position(kv, ann, own, arena)->last_seq, 9);
    assert_null(position(kv, ann, unknown, arena));
    store_key_user(&key, mesh_ring_slot(restore_fixture_ring, ann), ann);
    assert_int_equal(((const Store__UserRow *)get(kv, &key, &store__user_row__descriptor, arena))->chats, 3);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

TEST_WITH(inbox_behind_its_chat_is_delivered_again, restore_fixture_setup, restore_fixture_teardown)
{
    const char *chat = id_of("chat", 1), *even = id_of("even", 1);
    const char *bob = id_of("bob", 0), *new = id_of("new", 0), *gone = id_of("gone", 0), *here = id_of("here", 1);
    store_restore_counts counts;
    store_key key;
    restore_fixture_open_shards();
    for (uint64_t seq = 1; seq <= 9; seq++) {
        put_entry(1, chat, seq);
        put_entry(1, even, seq);
    }
    put_member(1, chat, bob, 1, 0);
    put_member(1, chat, new, 8, 0);
    put_member(1, chat, gone, 1, 6);
    put_member(1, chat, here, 1, 0);
    put_member(1, even, bob, 1, 0);
    put_position(0, bob, chat, 4);
    put_position(0, gone, chat, 2);
    put_position(0, bob, even, 9);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, &counts), MESH_OK);
    assert_int_equal(counts.rewound, 0);
    assert_int_equal(counts.redelivered, 2);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store2");
    store_key_outbox(&key, INDEX + 1);
    const Store__OutboxRow *row = get(kv, &key, &store__outbox_row__descriptor, arena);
    assert_non_null(row);
    assert_int_equal(row->n_items, 2);
    assert_string_equal(row->items[0]->chat, chat);
    assert_int_equal(row->items[0]->seq, 6);
    assert_int_equal(row->items[1]->seq, 9);
    store_key_applied(&key);
    assert_int_equal(((const Store__AppliedRow *)get(kv, &key, &store__applied_row__descriptor, arena))->index,
                     INDEX + 1);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

static void put_notice_position(const char *user, const char *chat)
{
    store_key key;
    Store__UserChatRow row = STORE__USER_CHAT_ROW__INIT;
    row.inbox_seq = 1;
    row.news_seq = row.count = row.roster_version = 9;
    store_key_user_chat(&key, mesh_ring_slot(restore_fixture_ring, user), user, chat);
    restore_fixture_pack(restore_fixture_to[1].batch, &key, &row);
}

TEST_WITH(subscribers_are_rolled_back_and_notified_again, restore_fixture_setup, restore_fixture_teardown)
{
    const char *chat = id_of("chat", 0), *ann = id_of("ann", 1), *late = id_of("late", 1);
    mesh_slot slot = mesh_ring_slot(restore_fixture_ring, chat);
    Store__SubscriberRow subscriber = STORE__SUBSCRIBER_ROW__INIT;
    Store__NoticeQueueRow queue = STORE__NOTICE_QUEUE_ROW__INIT;
    store_key key;
    restore_fixture_open_shards();
    put_entry(0, chat, 5);
    store_key_subscriber(&key, slot, chat, ann);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &subscriber);
    queue.roster_version = 3;
    store_key_waiting(&key, slot, chat, 0);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &queue);
    put_notice_position(ann, chat);
    put_state(1, ann, chat, 7);
    put_notice_position(late, chat);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_OK);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store2");
    assert_int_equal(position(kv, ann, chat, arena)->news_seq, 5);
    assert_int_equal(position(kv, ann, chat, arena)->count, 5);
    assert_int_equal(position(kv, ann, chat, arena)->roster_version, 3);
    assert_int_equal(state_with(kv, ann, chat, arena)->read_seq, 5);
    assert_null(position(kv, late, chat, arena));
    store_kv_close(&kv);
    kv = open_made("store1");
    const Store__NoticeQueueRow *restored = get(kv, &key, &store__notice_queue_row__descriptor, arena);
    assert_true(restored->scan && restored->scan_roster);
    assert_int_equal(restored->roster_version, 4);
    store_key_pass(&key, slot, chat);
    assert_non_null(get(kv, &key, &store__pass_row__descriptor, arena));
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

TEST_WITH(restored_store_leads_with_a_new_era, restore_fixture_setup, restore_fixture_teardown)
{
    store_key key;
    char path[256];
    restore_fixture_open_shards();
    put_slot(1, MESH_SLOTS - 1, STORE_SLOT_HELD);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    /* Create an incoming directory, as if an earlier restore had left it behind. */
    shell("mkdir -p %s/store1.incoming && touch %s/store1.incoming/FINISHED", place, place);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_OK);
    assert_int_equal(restore_fixture_check(), MESH_OK); /* the backup is unchanged */
    mesh_arena *arena = mesh_arena_new();
    uint64_t eras[2];
    for (unsigned i = 0; i < 2; i++) {
        store_kv *kv = open_made(i == 0 ? "store1" : "store2");
        store_key_shard(&key);
        const Store__ShardRow *shard = get(kv, &key, &store__shard_row__descriptor, arena);
        eras[i] = shard->era;
        assert_true(eras[i] != 0 && eras[i] != 11 + i);
        assert_string_equal(shard->cluster, "there");
        store_key_slot(&key, MESH_SLOTS - 1);
        const Store__SlotRow *moved = get(kv, &key, &store__slot_row__descriptor, arena);
        /* The restore resets the slot's era (the ID of its inbox history) to 0, so the slot uses the shard's new
         * era. */
        assert_true(i == 0 || (moved->state == STORE_SLOT_HELD && moved->era == 0));
        store_key_ring(&key);
        const Mesh__Ring *row = get(kv, &key, &mesh__ring__descriptor, arena);
        /* Each slot has a fence: the lowest ring version (epoch) that it accepts. The restored ring takes the highest
         * fence as its epoch. Shard 0 adds a margin for the rings that were created after the backup. */
        assert_int_equal(row->epoch, FENCE + (i == 0 ? STORE_SALVAGE_EPOCHS : 0));
        assert_int_equal(row->n_routers, 0);
        /* the map lists only shard 1's range, because unlisted slots belong to shard 0 */
        assert_int_equal(row->n_map, 1);
        store_key_applied(&key);
        const Store__AppliedRow *applied = get(kv, &key, &store__applied_row__descriptor, arena);
        assert_int_equal(applied->index, INDEX);
        assert_int_equal(applied->last_id, 4711);
        store_kv_close(&kv);
    }
    assert_true(eras[0] != eras[1]);
    mesh_arena_destroy(&arena);
    snprintf(path, sizeof path, "%s/store1", place);
    assert_int_equal(store_salvage_replay_core(restore_fixture_conf, path, restore_fixture_why, WHY),
                     MESH_OK); /* becomes leader and applies its first entry */
    assert_int_equal(store_salvage_replay_core(restore_fixture_conf, path, restore_fixture_why, WHY), MESH_OK);
    store_kv *kv = open_made("store1");
    arena = mesh_arena_new();
    store_key_applied(&key);
    assert_true(((const Store__AppliedRow *)get(kv, &key, &store__applied_row__descriptor, arena))->index > INDEX);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

/* Writes a chat of five messages on shard 0, which the member has read up to `read`. */
static void put_read_chat(const char *chat, const char *user, uint64_t read)
{
    store_key key;
    Store__Span span = STORE__SPAN__INIT;
    Store__Span *spans[1] = { &span };
    Store__MemberRow row = STORE__MEMBER_ROW__INIT;
    span.from = row.n_spans = 1;
    row.spans = spans;
    row.read_seq = row.read_count = read;
    store_key_member(&key, mesh_ring_slot(restore_fixture_ring, chat), chat, user);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &row);
    for (uint64_t seq = 1; seq <= 5; seq++) {
        put_entry(0, chat, seq);
    }
}

TEST_WITH(chat_and_state_feed_get_the_later_read_position, restore_fixture_setup, restore_fixture_teardown)
{
    const char *behind = id_of("behind", 0), *ahead = id_of("ahead", 0), *ann = id_of("ann", 1);
    ProtobufCMessage *message;
    store_key key;
    restore_fixture_open_shards();
    put_read_chat(behind, ann, 2);
    put_position(1, ann, behind, 7);
    put_state(1, ann, behind, 7);
    put_read_chat(ahead, ann, 4);
    put_position(1, ann, ahead, 5);
    put_state(1, ann, ahead, 3);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_OK);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store1");
    store_key_member(&key, mesh_ring_slot(restore_fixture_ring, behind), behind, ann);
    const Store__MemberRow *member = get(kv, &key, &store__member_row__descriptor, arena);
    assert_int_equal(member->read_seq, 5);
    assert_int_equal(member->read_count, 5);
    store_key_outbox(&key, INDEX + 1);
    const Store__OutboxRow *row = get(kv, &key, &store__outbox_row__descriptor, arena);
    assert_non_null(row);
    assert_int_equal(row->n_items, 1);
    mesh_slice packed = { row->items[0]->marks.data, row->items[0]->marks.len };
    assert_int_equal(mesh_wire_unpack(&mesh__entry__descriptor, packed, arena, &message), MESH_OK);
    const Mesh__Marks *marks = ((const Mesh__Entry *)message)->marks[0];
    assert_string_equal(marks->to, ann);
    assert_string_equal(marks->chat, ahead);
    assert_int_equal(marks->read_seq, 4);
    assert_int_equal(marks->read_count, 4);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

/* Makes entry 6 a cold deletion of message 2. */
static void put_cold_deletion(const char *chat)
{
    store_key key;
    mesh_slot slot = mesh_ring_slot(restore_fixture_ring, chat);
    Store__DeletedRow leaf = STORE__DELETED_ROW__INIT;
    leaf.sums = (uint64_t[]){ 0, 0, 1 };
    leaf.n_sums = 3;
    store_key_deleted(&key, slot, chat, "", 0);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &leaf);
    cold_block_put_row(restore_fixture_to[0].batch, slot, chat, (store_span){ 6, 6 }, 5);
}

static void check_lost_deletion(bool cold)
{
    const char *chat = id_of("chat", 0), *ann = id_of("ann", 1);
    /* ann's row records that messages 2 and 4 were deleted, but the chat's backup has only the first deletion. */
    uint64_t deleted[] = { 2, 4 };
    Mesh__Entry deletion = MESH__ENTRY__INIT;
    Store__UserChatRow row = STORE__USER_CHAT_ROW__INIT;
    store_key key;
    restore_fixture_open_shards();
    put_read_chat(chat, ann, 1);
    deletion.kind = MESH__ENTRY_KIND__ENTRY_DELETED;
    deletion.count = 5;
    deletion.ref_count = 2;
    if (cold) {
        put_cold_deletion(chat);
        deletion.kind = MESH__ENTRY_KIND__ENTRY_REACTED; /* the head is always local */
    }
    store_key_entry(&key, mesh_ring_slot(restore_fixture_ring, chat), chat, cold ? 7 : 6);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &deletion);
    row.last_seq = cold ? 8 : 7;
    row.count = 5;
    row.read_count = 1;
    row.deleted_unread = row.n_deleted_counts = 2;
    row.deleted_counts = deleted;
    store_key_user_chat(&key, mesh_ring_slot(restore_fixture_ring, ann), ann, chat);
    restore_fixture_pack(restore_fixture_to[1].batch, &key, &row);
    put_state(1, ann, chat, 3);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_OK);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store2");
    assert_int_equal(position(kv, ann, chat, arena)->deleted_unread, 1);
    assert_int_equal(state_with(kv, ann, chat, arena)->read_count, 2);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

TEST_WITH(message_whose_deletion_was_lost_is_unread_again, restore_fixture_setup, restore_fixture_teardown)
{
    check_lost_deletion(false);
}

TEST_WITH(deletion_in_a_cold_block_is_recounted, restore_fixture_setup, restore_fixture_teardown)
{
    check_lost_deletion(true);
}

TEST_WITH(imported_author_without_a_row_for_the_chat_gets_it_back, restore_fixture_setup, restore_fixture_teardown)
{
    const char *chat = id_of("chat", 0), *ann = id_of("ann", 1);
    Store__MemberRow author = STORE__MEMBER_ROW__INIT;
    ProtobufCMessage *message;
    store_key key;
    author.imported = true;
    restore_fixture_open_shards();
    put_entry(0, chat, 1);
    store_key_member(&key, mesh_ring_slot(restore_fixture_ring, chat), chat, ann);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &author);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_OK);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store1");
    store_key_outbox(&key, INDEX + 1);
    const Store__OutboxRow *row = get(kv, &key, &store__outbox_row__descriptor, arena);
    assert_non_null(row);
    mesh_slice packed = { row->items[0]->marks.data, row->items[0]->marks.len };
    assert_int_equal(mesh_wire_unpack(&mesh__entry__descriptor, packed, arena, &message), MESH_OK);
    const Mesh__Marks *marks = ((const Mesh__Entry *)message)->marks[0];
    assert_string_equal(marks->to, ann);
    assert_true(marks->authored);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}

TEST_WITH(step_that_is_in_no_outbox_is_queued_again, restore_fixture_setup, restore_fixture_teardown)
{
    Mesh__Marks step = MESH__MARKS__INIT;
    ProtobufCMessage *message;
    store_key key;
    step.to = (char *)(uintptr_t)id_of("chat", 0);
    step.purge_step = 2;
    step.step_id = 7;
    restore_fixture_open_shards();
    store_key_chain_step(&key, mesh_ring_slot(restore_fixture_ring, step.to), step.to, step.step_id);
    restore_fixture_pack(restore_fixture_to[0].batch, &key, &step);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_OK);
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = open_made("store1");
    assert_non_null(get(kv, &key, &mesh__marks__descriptor, arena));
    store_key_outbox(&key, INDEX + 1);
    const Store__OutboxRow *row = get(kv, &key, &store__outbox_row__descriptor, arena);
    assert_non_null(row);
    mesh_slice packed = { row->items[0]->marks.data, row->items[0]->marks.len };
    assert_int_equal(mesh_wire_unpack(&mesh__entry__descriptor, packed, arena, &message), MESH_OK);
    const Mesh__Marks *queued = ((const Mesh__Entry *)message)->marks[0];
    assert_string_equal(queued->to, step.to);
    assert_int_equal(queued->purge_step, step.purge_step);
    assert_int_equal(queued->step_id, step.step_id);
    store_kv_close(&kv);
    mesh_arena_destroy(&arena);
}
