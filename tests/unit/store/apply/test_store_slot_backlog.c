/* Tests that a slot move cannot start while the outbox backlog is too large. The limit exists because starting a move
 * reads the whole backlog in one step. */
#include <time.h>

#include "store/apply/model/slot_move_state.h"
#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

typedef struct backlog {
    harness *r;
    char *chat;
    mesh_slot slot; /* the chat's slot */
} backlog;

/* Writes n outbox items for the chat's first entry, under log indexes far in the future. */
static void seed(backlog *o, size_t n, size_t row_items)
{
    harness *r = o->r;
    Store__OutboxItem item = STORE__OUTBOX_ITEM__INIT;
    Store__OutboxItem **list = mesh_arena_alloc(r->arena, row_items * sizeof *list);
    mesh_buf value = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    item.chat = o->chat;
    item.seq = 1;
    for (size_t i = 0; i < row_items; i++) {
        list[i] = &item;
    }
    for (uint64_t index = 1u << 20; n > 0; index++) {
        Store__OutboxRow owes = STORE__OUTBOX_ROW__INIT;
        owes.items = list;
        owes.n_items = n < row_items ? n : row_items;
        n -= owes.n_items;
        store_key key;
        store_key_outbox(&key, index);
        mesh_buf_clear(&value);
        mesh_wire_pack(&owes, &value);
        store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    }
    store_kv_write(r->kv, batch, true);
    sim_disk_flush(r->disk);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&value);
}

/* Creates the store of shard 0 in a cluster of two shards, with n pending outbox items. One of the items comes from a
 * real send. No router is connected. */
static backlog *backlog_new(size_t n, size_t row_items)
{
    backlog *o = mesh_alloc(sizeof *o);
    harness *r = fixture_new();
    mesh_node_conf other = { .role = MESH_STORE, .shard = 1 };
    snprintf(other.name, sizeof other.name, "store2");
    snprintf(other.endpoint, sizeof other.endpoint, "inproc://store2");
    fixture_close(r);
    assert_int_equal(mesh_conf_add_node(r->conf, &other), MESH_OK);
    mesh_out_destroy(&r->out);
    r->out = mesh_out_new(mesh_conf_nodes(r->conf));
    fixture_open(r);
    fixture_with_router(r);
    o->r = r;
    o->slot = MESH_SLOTS;
    for (unsigned i = 0; o->slot >= MESH_SLOTS / 2; i++) {
        char name[16];
        snprintf(name, sizeof name, "t%u", i);
        o->chat = fixture_direct(r, name, name);
        o->slot = mesh_id_slot(mesh_conf_hash_key(r->conf), o->chat);
        if (o->slot < MESH_SLOTS / 2) {
            fixture_send_direct(r, name, name, "hi");
        }
    }
    fixture_close(r);
    fixture_open(r);
    seed(o, n - 1, row_items);
    fixture_run(r);
    assert_int_equal(mesh_stats_get(store_core_stats(r->core), STORE_M_OUTBOX_ITEMS), n);
    return o;
}

static void backlog_destroy(backlog *o)
{
    fixture_destroy(o->r);
    free(o);
}

static Mesh__Msg *ask_move(backlog *o)
{
    Mesh__SlotMove move = MESH__SLOT_MOVE__INIT;
    move.slot = o->slot;
    move.shard = 1;
    MESH_MSG(msg, SLOT_MOVE, slot_move, &move);
    return fixture_call(o->r, &msg);
}

/* Ends the copy phase of the move, which hands the slot's pending deliveries over. */
static Mesh__Msg *freeze(backlog *o)
{
    Mesh__SlotMove move = MESH__SLOT_MOVE__INIT;
    move.slot = o->slot;
    move.shard = 1;
    move.freeze_move = store_slot_outgoing_move(&o->r->core->fsm->slots[o->slot]);
    MESH_MSG(msg, SLOT_MOVE, slot_move, &move);
    return fixture_call(o->r, &msg);
}

static double seconds(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

TEST(slot_move_is_rejected_while_the_backlog_is_large)
{
    backlog *o = backlog_new(STORE_SLOT_MOVE_BACKLOG_MAX, 100);
    ASSERT_FAULT(ask_move(o), FAULT_BUSY);
    assert_int_equal(fixture_rows(o->r, "w"), 0);
    backlog_destroy(o);
}

TEST(pending_deliveries_move_with_their_slot)
{
    static const size_t row_items[] = { 1, 100 }; /* items per outbox row, as in an idle store and a busy store */
    for (size_t i = 0; i < sizeof row_items / sizeof *row_items; i++) {
        backlog *o = backlog_new(STORE_SLOT_MOVE_BACKLOG_MAX - 1, row_items[i]);
        double begun = seconds();
        ASSERT_KIND(ask_move(o), DONE);
        ASSERT_KIND(freeze(o), DONE);
        print_message("%d items in rows of %zu: %.1f ms\n", STORE_SLOT_MOVE_BACKLOG_MAX - 1, row_items[i],
                      1000 * (seconds() - begun));
        assert_int_equal(fixture_rows(o->r, "w"), (STORE_SLOT_MOVE_BACKLOG_MAX - 2) / STORE_SLOT_OUTBOX_ITEMS + 1);
        backlog_destroy(o);
    }
}
