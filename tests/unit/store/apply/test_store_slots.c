/* Tests outgoing and incoming slot moves and the slot map of shard 0. Late, duplicate and invalid messages change
 * nothing. For complete moves, see tests/simulation/test_slot_move.c. */
#include "mesh/version.h"
#include "store/apply/model/slot_move_state.h"
#include "store/core/core_state.h"
#include "store/kv/kv_rows.h"
#include "store/leader/slot_move.h"
#include "tests/fixtures/store/store.h"

#define ERA UINT64_C(0x1234)

/* Creates shard 0. The upper half of the slots belongs to shard 1. */
static harness *sharded(void)
{
    harness *r = mesh_alloc(sizeof *r);
    r->conf = mesh_conf_new();
    fixture_node(r, "store1", MESH_STORE);
    fixture_node(r, "router1", MESH_ROUTER);
    fixture_node(r, "router2", MESH_ROUTER);
    fixture_node(r, "edge1", MESH_EDGE);
    mesh_node_conf other = { .role = MESH_STORE, .shard = 1 };
    snprintf(other.name, sizeof other.name, "store2");
    snprintf(other.endpoint, sizeof other.endpoint, "inproc://store2");
    assert_int_equal(mesh_conf_add_node(r->conf, &other), MESH_OK);
    r->disk = sim_disk_new("/rig", 3);
    r->arena = mesh_arena_new();
    r->now = (mesh_time){ 1000000, FIXTURE_WALL };
    r->out = mesh_out_new(mesh_conf_nodes(r->conf));
    r->epoch = 1;
    r->corr = 1000;
    fixture_open(r);
    return fixture_with_router(r);
}

static mesh_slot slot_of(harness *r, const char *qid)
{
    return mesh_id_slot(mesh_conf_hash_key(r->conf), qid);
}

/* Returns a user whose slot is in the lower or upper half. */
static const char *user_in_half(harness *r, bool upper)
{
    for (unsigned i = 0;; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        if ((slot_of(r, fixture_qualify(r, name)) >= MESH_SLOTS / 2) == upper) {
            return mesh_arena_strdup(r->arena, name);
        }
    }
}

/* Returns a user whose chat with themselves is on this shard. */
static const char *user_with_local_chat(harness *r)
{
    for (unsigned i = 0;; i++) {
        char name[16];
        snprintf(name, sizeof name, "t%u", i);
        if (slot_of(r, fixture_direct(r, name, name)) < MESH_SLOTS / 2) {
            return mesh_arena_strdup(r->arena, name);
        }
    }
}

static Mesh__Msg *ask_move(harness *r, uint32_t slot, uint32_t shard)
{
    Mesh__SlotMove move = MESH__SLOT_MOVE__INIT;
    move.slot = slot;
    move.shard = shard;
    MESH_MSG(msg, SLOT_MOVE, slot_move, &move);
    return fixture_call(r, &msg);
}

static Mesh__Msg *ask_map(harness *r, uint32_t slot, uint32_t shard, uint64_t move)
{
    Mesh__MapSet set = MESH__MAP_SET__INIT;
    set.slot = slot;
    set.shard = shard;
    set.move = move;
    MESH_MSG(msg, MAP_SET, map_set, &set);
    return fixture_call(r, &msg);
}

/* Returns the last message of this type since fixture_clear_seen, or NULL. */
static Mesh__Msg *last_sent(harness *r, Mesh__Msg__BodyCase kind)
{
    for (size_t i = r->n_seen; i-- > 0;) {
        if (r->seen[i].msg->body_case == kind) {
            return r->seen[i].msg;
        }
    }
    return NULL;
}

static void answer_taken(harness *r, const Mesh__Msg *request, bool whole, mesh_slice after)
{
    Mesh__SlotTaken t = MESH__SLOT_TAKEN__INIT;
    t.slot = request->slot_rows->slot;
    t.move = request->slot_rows->move;
    t.whole = whole;
    t.after = (ProtobufCBinaryData){ after.size, (uint8_t *)(uintptr_t)after.data };
    MESH_MSG(msg, SLOT_TAKEN, slot_taken, &t);
    msg.corr = request->corr;
    fixture_inject(r, FIXTURE_R1, &msg);
    fixture_run(r);
}

TEST(leaving_slot_rejects_requests)
{
    harness *r = sharded();
    const char *ann = user_in_half(r, false);
    mesh_slot slot = slot_of(r, fixture_qualify(r, ann));
    ASSERT_KIND(fixture_hello(r, ann, "phone", 0, UINT64_MAX), ATTACHED);
    ASSERT_FAULT(ask_move(r, slot, 0), FAULT_INVALID);
    ASSERT_FAULT(ask_move(r, slot, 2), FAULT_INVALID);
    ASSERT_FAULT(ask_move(r, MESH_SLOTS - 1, 1), FAULT_NOT_FOUND); /* belongs to another shard */
    ASSERT_KIND(ask_move(r, slot, 1), DONE);
    ASSERT_KIND(ask_move(r, slot, 1), DONE); /* retry */
    ASSERT_FAULT(ask_move(r, slot + 1u, 1), FAULT_BUSY);
    /* The store still serves the slot, because the copy has not caught up yet. */
    ASSERT_KIND(fixture_hello(r, ann, "phone", 0, UINT64_MAX), ATTACHED);
    answer_taken(r, last_sent(r, MESH__MSG__BODY_SLOT_ROWS), false, (mesh_slice){ NULL, 0 });
    ASSERT_KIND(ask_move(r, slot, 1), DONE);
    ASSERT_FAULT(ask_move(r, slot + 1u, 1), FAULT_BUSY);
    Mesh__Msg *refused = fixture_hello(r, ann, "phone", 0, UINT64_MAX);
    ASSERT_FAULT(refused, FAULT_UNAVAILABLE);
    assert_int_equal(refused->fault->after_ms, STORE_SLOT_RETRY_MS);
    ASSERT_FAULT(fixture_ack(r, ann, "phone", 0), FAULT_UNAVAILABLE);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), 1, "zoe", "hi");
    Mesh__Msg *appended = fixture_append(r, &entry, 0, ann);
    assert_int_equal(appended->appended->results[0]->state, MESH__APPEND_STATE__APPEND_REFUSED);
    fixture_destroy(r);
}

/* A user who has never connected has no inbox rows (store/apply/model/placeholder_user.h). A slot move must first
 * create the user's rows, because the destination shard may run an older release that requires them. */
TEST(placeholder_user_gets_full_rows_before_a_move)
{
    fixture_at_level(STORE_GROUP_LEVEL_CHANNELS);
    harness *r = sharded();
    const char *ann = user_in_half(r, false);
    const char *bob = "b0";
    for (unsigned i = 1; slot_of(r, fixture_qualify(r, bob)) >= MESH_SLOTS / 2; i++) {
        char name[16];
        snprintf(name, sizeof name, "b%u", i);
        bob = mesh_arena_strdup(r->arena, name);
    }
    ASSERT_KIND(fixture_hello(r, ann, "phone", 0, UINT64_MAX), ATTACHED);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), 1, "zoe", "hi");
    ASSERT_KIND(fixture_append(r, &entry, 0, bob), APPENDED);
    assert_int_equal(fixture_rows(r, "i") + fixture_rows(r, "h"), 0);
    ASSERT_KIND(ask_move(r, slot_of(r, fixture_qualify(r, bob)), 1), DONE);
    assert_int_equal(fixture_rows(r, "i"), 1);
    assert_int_equal(fixture_rows(r, "h"), 1);
    fixture_destroy(r);
}

/* The store sends the rows, requests the map change, and deletes the rows once the map has changed. It restarts along
 * the way. */
TEST(outgoing_move_resumes_after_a_restart)
{
    harness *r = sharded();
    const char *ann = user_in_half(r, false);
    mesh_slot slot = slot_of(r, fixture_qualify(r, ann));
    uint64_t era = fixture_hello(r, ann, "phone", 0, UINT64_MAX)->attached->era;
    ASSERT_KIND(ask_move(r, slot, 1), DONE);
    assert_false(last_sent(r, MESH__MSG__BODY_SLOT_ROWS)->slot_rows->last);
    answer_taken(r, last_sent(r, MESH__MSG__BODY_SLOT_ROWS), false, (mesh_slice){ NULL, 0 });
    for (int life = 0; life < 2; life++) {
        Mesh__Msg *request = last_sent(r, MESH__MSG__BODY_SLOT_ROWS);
        assert_non_null(request);
        const Mesh__SlotRows *part = request->slot_rows;
        mesh_slice rows = { part->rows.data, part->rows.len };
        mesh_slice key, value;
        assert_true(part->last && part->era == era && part->move == 1 && part->shard == 1 && part->after.len == 0);
        assert_int_equal(store_kv_rows_next(&rows, &key, &value), MESH_OK);
        assert_int_equal(key.data[0], 'v'); /* the device is the only row */
        assert_int_equal(rows.size, 0);
        if (life == 0) {
            fixture_close(r);
            fixture_open(r);
            fixture_clear_seen(r);
            fixture_with_router(r);
            fixture_sleep(r, 3000);
            fixture_lease(r, FIXTURE_R1, 11, false);
            fixture_run(r);
        } else {
            answer_taken(r, request, true, (mesh_slice){ NULL, 0 });
        }
    }
    const Mesh__Msg *set = last_sent(r, MESH__MSG__BODY_MAP_SET);
    assert_non_null(set);
    assert_true(set->map_set->slot == slot && set->map_set->shard == 1 && set->map_set->move == 1);
    assert_int_equal(fixture_rows(r, "v"), 1);
    ASSERT_KIND(ask_map(r, slot, 1, 1), DONE); /* this store also owns the map */
    fixture_run(r);
    assert_int_equal(fixture_rows(r, "v"), 0);
    assert_int_equal(fixture_rows(r, "s"), 1);
    ASSERT_FAULT(ask_move(r, slot, 1), FAULT_NOT_FOUND);
    fixture_destroy(r);
}

TEST(map_ignores_outdated_moves)
{
    harness *r = sharded();
    fixture_clear_seen(r);
    ASSERT_KIND(ask_map(r, 5, 1, 1), DONE);
    uint64_t epoch = last_sent(r, MESH__MSG__BODY_RING)->ring->epoch;
    assert_int_equal(last_sent(r, MESH__MSG__BODY_RING)->ring->n_map, 2);
    ASSERT_KIND(ask_map(r, 5, 0, 2), DONE);
    assert_int_equal(last_sent(r, MESH__MSG__BODY_RING)->ring->epoch, epoch + 1);
    assert_int_equal(last_sent(r, MESH__MSG__BODY_RING)->ring->n_map, 1);
    fixture_clear_seen(r);
    ASSERT_KIND(ask_map(r, 5, 1, 1), DONE); /* late duplicate */
    ASSERT_KIND(ask_map(r, 5, 0, 2), DONE); /* retry */
    assert_null(last_sent(r, MESH__MSG__BODY_RING));
    ASSERT_FAULT(ask_map(r, 5, MESH_NODES_MAX, 3), FAULT_MALFORMED);
    ASSERT_FAULT(ask_map(r, MESH_SLOTS, 1, 3), FAULT_MALFORMED);
    ASSERT_FAULT(ask_map(r, 5, 1, 0), FAULT_MALFORMED);
    fixture_destroy(r);
}

/* ---- incoming slots ---- */

static void put_inbox(mesh_buf *rows, harness *r, const char *user, uint64_t seq)
{
    store_key key;
    mesh_buf value = { 0 };
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), seq, "zoe", "hi");
    mesh_wire_pack(&entry, &value);
    store_key_inbox(&key, slot_of(r, fixture_qualify(r, user)), fixture_qualify(r, user), seq);
    store_kv_rows_put(rows, store_key_slice(&key), mesh_buf_slice(&value));
    mesh_buf_fini(&value);
}

static Mesh__Msg *give_part(harness *r, const char *user, uint64_t move, mesh_slice after, mesh_slice rows, bool last)
{
    Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
    part.slot = slot_of(r, fixture_qualify(r, user));
    part.from = 1;
    part.move = move;
    part.after = (ProtobufCBinaryData){ after.size, (uint8_t *)(uintptr_t)after.data };
    part.rows = (ProtobufCBinaryData){ rows.size, (uint8_t *)(uintptr_t)rows.data };
    part.last = last;
    part.era = ERA;
    part.fence = 1;
    part.last_id = UINT64_C(1) << 62;
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &part);
    return fixture_call(r, &msg);
}

TEST(incoming_slot_keeps_its_order_and_era)
{
    harness *r = sharded();
    const char *bob = user_in_half(r, true);
    const char *qid = fixture_qualify(r, bob);
    const mesh_slice none = { NULL, 0 };
    mesh_buf first = { 0 }, second = { 0 }, bad = { 0 };
    store_key key;
    put_inbox(&first, r, bob, 1);
    put_inbox(&first, r, bob, 2);
    put_inbox(&second, r, bob, 3);
    put_inbox(&bad, r, user_in_half(r, false), 1);
    store_key_inbox(&key, slot_of(r, qid), qid, 2);
    mesh_slice after = store_key_slice(&key);

    ASSERT_FAULT(fixture_hello(r, bob, "phone", 0, UINT64_MAX), FAULT_UNAVAILABLE);
    ASSERT_FAULT(give_part(r, bob, 1, none, mesh_buf_slice(&bad), false), FAULT_MALFORMED);
    ASSERT_FAULT(give_part(r, bob, 0, none, mesh_buf_slice(&first), false), FAULT_MALFORMED);
    Mesh__SlotTaken *t = give_part(r, bob, 1, after, mesh_buf_slice(&second), true)->slot_taken; /* out of order */
    assert_true(!t->whole && t->after.len == 0);
    assert_int_equal(fixture_rows(r, "i"), 0);
    t = give_part(r, bob, 1, none, mesh_buf_slice(&first), false)->slot_taken;
    assert_true(!t->whole && t->after.len == after.size);
    t = give_part(r, bob, 1, none, mesh_buf_slice(&first), false)->slot_taken; /* retry */
    assert_true(!t->whole && t->after.len == after.size);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    ASSERT_FAULT(fixture_hello(r, bob, "phone", 0, UINT64_MAX), FAULT_UNAVAILABLE);
    t = give_part(r, bob, 1, after, mesh_buf_slice(&second), true)->slot_taken;
    assert_true(t->whole);
    /* The new shard serves the slot before the slot map is updated. */
    Mesh__Attached *attached = fixture_hello(r, bob, "phone", ERA, 2)->attached;
    assert_non_null(attached);
    assert_true(attached->era == ERA && attached->head == 3 && !attached->resync);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), 1, "zoe", "hi");
    Mesh__Msg *appended = fixture_append(r, &entry, 0, bob);
    assert_int_equal(appended->appended->results[0]->inbox_seq, 4);
    assert_true(appended->appended->results[0]->era == ERA);
    const char *ann = user_with_local_chat(r);
    assert_true(fixture_send_direct(r, ann, ann, "later than all that came")->id > UINT64_C(1) << 62);
    /* a late duplicate of the first batch of rows, wrongly marked as the last batch */
    t = give_part(r, bob, 1, none, mesh_buf_slice(&first), true)->slot_taken;
    assert_true(t->whole);
    assert_int_equal(fixture_inbox(r, bob, 0, 10)->head, 4);
    /* A new move of the same slot is rejected, because this shard already has the slot. */
    ASSERT_FAULT(give_part(r, bob, 2, none, mesh_buf_slice(&first), true), FAULT_INVALID);
    mesh_buf_fini(&first);
    mesh_buf_fini(&second);
    mesh_buf_fini(&bad);
    fixture_destroy(r);
}

/* The rows that a log entry writes become readable only after the whole entry is applied. If one entry holds both the
 * last batch of an incoming slot's rows and an append to that slot, the append is rejected. */
TEST(append_in_the_same_entry_as_the_last_part_is_rejected)
{
    harness *r = sharded();
    const char *bob = user_in_half(r, true);
    mesh_buf rows = { 0 };
    put_inbox(&rows, r, bob, 1);
    Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
    part.slot = slot_of(r, fixture_qualify(r, bob));
    part.move = 1;
    part.rows = (ProtobufCBinaryData){ rows.size, rows.data };
    part.last = true;
    part.era = ERA;
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &part);
    uint64_t corr = fixture_post(r, FIXTURE_R1, &msg);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), 9, "zoe", "hi");
    Mesh__Msg *appended = fixture_append(r, &entry, 0, bob);
    assert_int_equal(appended->appended->results[0]->state, MESH__APPEND_STATE__APPEND_REFUSED);
    assert_true(fixture_find_response(r, corr)->slot_taken->whole);
    assert_int_equal(fixture_inbox(r, bob, 0, 10)->head, 1);
    mesh_buf_fini(&rows);
    fixture_destroy(r);
}

/* A slot has moved to this shard, but the slot map, which shard 0 maintains, has lost that change. This shard must keep
 * sending a correction (MapSet) until the map is right. */
TEST(arrived_slot_is_announced_until_the_map_has_it)
{
    harness *r = sharded();
    const char *bob = user_in_half(r, true);
    mesh_slot slot = slot_of(r, fixture_qualify(r, bob));
    mesh_buf rows = { 0 };
    put_inbox(&rows, r, bob, 1);
    assert_true(give_part(r, bob, 3, (mesh_slice){ NULL, 0 }, mesh_buf_slice(&rows), true)->slot_taken->whole);
    for (int i = 0; i < 3; i++) { /* repeated until the map is updated */
        fixture_clear_seen(r);
        for (int s = 0; s < STORE_SLOT_MOVE_MAP_MS / 1000; s++) {
            fixture_lease(r, FIXTURE_R1, 11, false);
            fixture_sleep(r, 1000);
        }
        const Mesh__Msg *set = last_sent(r, MESH__MSG__BODY_MAP_SET);
        assert_non_null(set);
        assert_true(set->map_set->slot == slot && set->map_set->shard == 0 && set->map_set->move == 3);
    }
    fixture_clear_seen(r);
    /* A new ring whose slot map is still wrong triggers a correction at once. */
    fixture_lease(r, FIXTURE_R2, 22, false);
    fixture_run(r);
    fixture_sleep(r, 100);
    assert_non_null(last_sent(r, MESH__MSG__BODY_MAP_SET));
    ASSERT_KIND(ask_map(r, slot, 0, 3), DONE);
    fixture_clear_seen(r);
    for (int s = 0; s < 3 * STORE_SLOT_MOVE_MAP_MS / 1000; s++) {
        fixture_lease(r, FIXTURE_R1, 11, false);
        fixture_sleep(r, 1000);
    }
    assert_null(last_sent(r, MESH__MSG__BODY_MAP_SET));
    mesh_buf_fini(&rows);
    fixture_destroy(r);
}

/* Each periodic check of the slot map sends at most STORE_SLOT_MOVE_MAPS corrections. The next check must cover the
 * remaining slots. */
TEST(many_arrived_slots_are_announced_in_rounds)
{
    harness *r = sharded();
    bool named[MESH_SLOTS] = { false };
    for (unsigned i = 0; i < STORE_SLOT_MOVE_MAPS + 10; i++) {
        Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
        part.slot = MESH_SLOTS - 1 - 7 * i;
        part.from = 1;
        part.move = 1;
        part.last = true;
        part.era = ERA;
        MESH_MSG(msg, SLOT_ROWS, slot_rows, &part);
        ASSERT_KIND(fixture_call(r, &msg), SLOT_TAKEN);
    }
    for (unsigned round = 1; round <= 2; round++) {
        unsigned n = 0, different = 0;
        fixture_clear_seen(r);
        for (int s = 0; s < STORE_SLOT_MOVE_MAP_MS / 1000; s++) {
            fixture_lease(r, FIXTURE_R1, 11, false);
            fixture_sleep(r, 1000);
        }
        for (size_t i = 0; i < r->n_seen; i++) {
            const Mesh__Msg *msg = r->seen[i].msg;
            if (msg->body_case == MESH__MSG__BODY_MAP_SET) {
                n++;
                named[msg->map_set->slot] = true;
            }
        }
        for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
            different += named[slot];
        }
        assert_int_equal(n, STORE_SLOT_MOVE_MAPS);
        assert_int_equal(different, round == 1 ? STORE_SLOT_MOVE_MAPS : STORE_SLOT_MOVE_MAPS + 10);
    }
    fixture_destroy(r);
}

/* ---- slots that have left a recovered shard ---- */

static store_slot_state state_of(harness *r, mesh_slot slot)
{
    return r->core->fsm->slots[slot].state;
}

/* Responds to the last slots_query, and reports these slots as held since `move`. Does not run the store. */
static void report_held(harness *r, const mesh_slot *slots, size_t n, uint64_t move)
{
    const Mesh__Msg *query = last_sent(r, MESH__MSG__BODY_SLOTS_QUERY);
    assert_non_null(query);
    Mesh__HeldSlots held = MESH__HELD_SLOTS__INIT;
    held.from = query->slots_query->to;
    held.epoch = query->slots_query->epoch;
    held.n_moves = MESH_SLOTS;
    held.moves = mesh_arena_alloc(r->arena, MESH_SLOTS * sizeof *held.moves);
    for (size_t i = 0; i < n; i++) {
        held.moves[slots[i]] = move;
    }
    MESH_MSG(msg, SLOTS_REPORT, slots_report, &held);
    msg.corr = query->corr;
    fixture_inject(r, FIXTURE_R1, &msg);
}

/* Returns a user whose slot has arrived with move 1, and who has this many inbox rows. */
static const char *receive_user(harness *r, uint64_t inbox_rows)
{
    const char *bob = user_in_half(r, true);
    mesh_buf rows = { 0 };
    for (uint64_t seq = 1; seq <= inbox_rows; seq++) {
        put_inbox(&rows, r, bob, seq);
    }
    assert_true(give_part(r, bob, 1, (mesh_slice){ NULL, 0 }, mesh_buf_slice(&rows), true)->slot_taken->whole);
    mesh_buf_fini(&rows);
    return bob;
}

TEST(shard_without_rows_of_foreign_slots_asks_no_other_shard)
{
    harness *r = sharded();
    ASSERT_KIND(fixture_hello(r, user_in_half(r, false), "phone", 0, UINT64_MAX), ATTACHED);
    ASSERT_KIND(ask_map(r, MESH_SLOTS - 1, 1, 1), DONE);
    fixture_sleep(r, 1000);
    assert_null(last_sent(r, MESH__MSG__BODY_SLOTS_QUERY));
    fixture_destroy(r);
}

TEST(held_slot_is_given_up_only_for_a_report_of_a_later_move)
{
    for (uint64_t move = 0; move <= 2; move++) {
        harness *r = sharded();
        const mesh_slot slot = slot_of(r, fixture_qualify(r, receive_user(r, 2)));
        ASSERT_KIND(ask_map(r, slot, 1, 2), DONE);
        fixture_sleep(r, 1000);
        assert_int_equal(state_of(r, slot), STORE_SLOT_HELD);
        assert_false(store_slot_audit_is_done(r->core));
        report_held(r, &slot, 1, move);
        fixture_run(r);
        assert_true(store_slot_audit_is_done(r->core));
        assert_int_equal(state_of(r, slot), move == 2 ? STORE_SLOT_GONE : STORE_SLOT_HELD);
        assert_int_equal(fixture_rows(r, "i"), move == 2 ? 0 : 2);
        fixture_destroy(r);
    }
}

TEST(departed_slots_are_given_up_together_and_deleted_after_a_restart)
{
    harness *r = sharded();
    const char *ann = user_in_half(r, false);
    ASSERT_KIND(fixture_hello(r, ann, "phone", 0, UINT64_MAX), ATTACHED);
    const mesh_slot slots[] = { slot_of(r, fixture_qualify(r, ann)),
                                slot_of(r, fixture_qualify(r, receive_user(r, 2))) };
    ASSERT_KIND(ask_move(r, slots[0], 1), DONE); /* the copy of the data has an unfinished move */
    ASSERT_KIND(ask_map(r, slots[0], 1, 2), DONE);
    fixture_sleep(r, 100);
    report_held(r, slots, 2, 2);
    store_kv_batch *nothing = store_kv_batch_new();
    for (unsigned turn = 0; state_of(r, slots[1]) == STORE_SLOT_HELD; turn++) {
        assert_true(turn < 100);
        assert_int_equal(state_of(r, slots[0]), STORE_SLOT_BY_MAP);
        fixture_turn(r);
        assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, nothing, true)), MESH_OK);
    }
    store_kv_batch_destroy(&nothing);
    assert_int_equal(state_of(r, slots[0]), STORE_SLOT_DEPARTED);
    assert_int_equal(state_of(r, slots[1]), STORE_SLOT_DEPARTED);
    assert_false(r->core->fsm->journaling);

    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_run(r);
    assert_int_equal(state_of(r, slots[0]), STORE_SLOT_GONE);
    assert_int_equal(state_of(r, slots[1]), STORE_SLOT_GONE);
    assert_int_equal(fixture_rows(r, "i") + fixture_rows(r, "v") + fixture_rows(r, "w"), 0);
    fixture_destroy(r);
}

TEST(arrival_discards_the_rows_of_an_earlier_stay)
{
    harness *r = sharded();
    const char *bob = receive_user(r, 3);
    mesh_buf rows = { 0 };
    put_inbox(&rows, r, bob, 1);
    ASSERT_FAULT(give_part(r, bob, 3, (mesh_slice){ NULL, 0 }, mesh_buf_slice(&rows), true), FAULT_UNAVAILABLE);
    fixture_run(r);
    assert_true(give_part(r, bob, 3, (mesh_slice){ NULL, 0 }, mesh_buf_slice(&rows), true)->slot_taken->whole);
    assert_int_equal(fixture_rows(r, "i"), 1);
    assert_int_equal(fixture_inbox(r, bob, 0, 10)->head, 1);
    mesh_buf_fini(&rows);
    fixture_destroy(r);
}
