/* Tests the shipper's verdicts and its memory against scripted stores. tests/simulation/test_archive.c has real ones.
 */
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/archive/shipper.h"
#include "tests/fixtures/test.h"

#define STORES 3
#define OBJECT_BYTES 4096
#define ENTRY_BYTES 512
#define RESPONSE_ENTRIES 4
#define STEP_MS 10
#define WALL_MS 1795305600000

typedef struct fake_store {
    bool leads;
    uint64_t era, generation, applied;
    uint64_t diverges_at; /* the first entry that differs from the original history, or 0 */
} fake_store;

typedef struct world {
    mesh_conf *conf;
    fake_store stores[STORES];
    store_shipper *shipper;
    mesh_time now;
    bool is_away;               /* the archive stores nothing */
    store_shipper_state end;    /* as the stored objects describe it */
    uint64_t previous;          /* from the newest marker */
    size_t served_bytes, bases; /* `bases` counts the requests for a snapshot */
} world;

static void restart(world *w)
{
    const store_shipper_conf conf = {
        .conf = w->conf, .seed = 1, .object_bytes = OBJECT_BYTES, .base_age_ms = 86400000, .base_log_bytes = UINT32_MAX
    };
    store_shipper_destroy(&w->shipper);
    w->shipper = store_shipper_new(&conf, &w->end);
}

static void respond(world *w, mesh_peer peer, const Mesh__Msg *ask)
{
    const fake_store *store = &w->stores[peer];
    Mesh__TailEntries body = MESH__TAIL_ENTRIES__INIT;
    Mesh__TailSource source = MESH__TAIL_SOURCE__INIT;
    Mesh__Generation generation = MESH__GENERATION__INIT;
    Mesh__TailEntry entries[RESPONSE_ENTRIES], *list[RESPONSE_ENTRIES];
    uint8_t payloads[RESPONSE_ENTRIES][ENTRY_BYTES] = { 0 };
    generation.number = store->generation;
    generation.id = store->generation != 0;
    source.generation = &generation;
    source.era = store->era;
    source.applied = store->applied;
    source.now_ms = (uint64_t)w->now.wall;
    body.after = ask->tail_ask->after;
    body.source = store->leads ? &source : NULL;
    body.entries = list;
    const uint64_t last = store->leads && body.after != 0 ? store->applied : 0;
    for (size_t i = 0; i < RESPONSE_ENTRIES && body.after + i < last; i++) {
        Mesh__TailEntry *entry = list[body.n_entries++] = &entries[i];
        mesh__tail_entry__init(entry);
        entry->index = body.after + i + 1;
        entry->term = 1;
        entry->payload = (ProtobufCBinaryData){ ENTRY_BYTES, payloads[i] };
        payloads[i][ENTRY_BYTES - 1] = store->diverges_at != 0 && entry->index >= store->diverges_at;
        w->served_bytes += ENTRY_BYTES;
    }
    body.more = body.after + body.n_entries < last;
    MESH_MSG(msg, TAIL_ENTRIES, tail_entries, &body);
    msg.corr = ask->corr;
    store_shipper_message(w->shipper, peer, &msg, w->now);
}

static void serve(world *w, mesh_out *out, mesh_arena *arena)
{
    mesh_peer peer;
    for (mesh_buf frame = { 0 }; mesh_out_take(out, &peer, &frame); mesh_buf_fini(&frame)) {
        mesh_frame_reader reader;
        Mesh__Msg *msg;
        mesh_slice packed;
        assert_int_equal(mesh_frame_open(&reader, mesh_buf_slice(&frame)), MESH_OK);
        while (mesh_frame_next(&reader, arena, &msg, &packed) == MESH_OK) {
            w->bases += msg->body_case == MESH__MSG__BODY_STATE_ASK;
            if (msg->body_case == MESH__MSG__BODY_TAIL_ASK) {
                respond(w, peer, msg);
            }
        }
    }
}

static void store_object(world *w, store_archive_object *object, mesh_arena *arena)
{
    const mesh_slice bytes = mesh_buf_slice(&object->bytes);
    const Store__ArchiveRun *marker;
    const Store__ArchiveLog *log;
    if (object->objects == 0) {
        assert_int_equal(store_archive_object_unpack(bytes, &store__archive_run__descriptor, arena, &marker, NULL),
                         MESH_OK);
        w->previous = marker->previous;
        w->end.era = marker->era;
        w->end.generation = (mesh_generation){ marker->generation, marker->generation_id };
        w->end.gap_ms = marker->gap_ms;
        w->end.hash = marker->after->hash;
    } else {
        assert_int_equal(store_archive_object_unpack(bytes, &store__archive_log__descriptor, arena, &log, NULL),
                         MESH_OK);
        w->end.hash = log->last->hash;
    }
    w->end.run = object->run;
    w->end.objects = object->objects;
    w->end.index = object->index;
    store_shipper_stored(w->shipper, STORE_SHIPPER_LOG, &object);
}

static void run(world *w, mesh_ms ms)
{
    mesh_out *out = mesh_out_new(STORES);
    mesh_arena *arena = mesh_arena_new();
    for (; ms > 0; ms -= STEP_MS) {
        w->now = (mesh_time){ w->now.mono + STEP_MS, w->now.wall + STEP_MS };
        (void)store_shipper_turn(w->shipper, w->now, out);
        serve(w, out, arena);
        if (store_shipper_has_entries(w->shipper)) {
            store_shipper_flush(w->shipper);
        }
        store_archive_object *object = w->is_away ? NULL : store_shipper_take(w->shipper, STORE_SHIPPER_LOG);
        if (object != NULL) {
            store_object(w, object, arena);
        }
    }
    mesh_arena_destroy(&arena);
    mesh_out_destroy(&out);
}

/* The first store leads, and the archive has a base and the log up to index 20. */
static world *world_new(size_t n_stores)
{
    static const mesh_node_conf nodes[STORES] = {
        { .name = "store1", .role = MESH_STORE, .endpoint = "inproc://store1" },
        { .name = "store2", .role = MESH_STORE, .endpoint = "inproc://store2" },
        { .name = "store3", .role = MESH_STORE, .endpoint = "inproc://store3" },
    };
    world *w = mesh_alloc(sizeof *w);
    w->conf = mesh_conf_new();
    for (size_t i = 0; i < n_stores; i++) {
        assert_int_equal(mesh_conf_add_node(w->conf, &nodes[i]), MESH_OK);
        w->stores[i] = (fake_store){ .leads = i == 0, .era = 7, .generation = 1, .applied = 20 };
    }
    w->now = (mesh_time){ 1000, WALL_MS };
    w->end = (store_shipper_state){ .run = 1, .era = 7, .generation = { 1, 1 }, .index = 10, .base_ms = WALL_MS };
    restart(w);
    run(w, 1000);
    assert_int_equal(w->end.index, 20);
    assert_int_equal(w->bases, 0);
    return w;
}

static void world_end(world *w, store_shipper_verdict verdict, uint64_t index)
{
    assert_int_equal(store_shipper_judge(w->shipper), verdict);
    assert_int_equal(w->end.index, index);
    store_shipper_destroy(&w->shipper);
    mesh_conf_destroy(&w->conf);
    free(w);
}

TEST(diverged_copy_with_the_same_era_is_foreign)
{
    world *w = world_new(STORES);
    w->stores[0].diverges_at = 15;
    w->stores[0].applied = 30;
    restart(w);
    run(w, 1000);
    world_end(w, STORE_SHIPPER_FOREIGN, 20);
}

TEST(copy_that_stays_behind_the_archive_is_foreign)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        world *w = world_new(STORES);
        w->stores[0].applied = 15;
        if (restarts) {
            restart(w);
        }
        run(w, 10000);
        world_end(w, STORE_SHIPPER_FOREIGN, 20);
    }
}

TEST(sole_store_behind_the_archive_is_foreign_at_once)
{
    world *w = world_new(1);
    w->stores[0].applied = 15;
    restart(w);
    run(w, STEP_MS);
    world_end(w, STORE_SHIPPER_FOREIGN, 20);
}

TEST(copy_that_diverges_while_the_archive_is_away_is_foreign)
{
    world *w = world_new(STORES);
    w->is_away = true;
    w->stores[0].applied = 100;
    run(w, 1000);
    w->stores[0].diverges_at = 21;
    w->is_away = false;
    run(w, 1000);
    assert_in_range(w->end.index, 20, 40);
    world_end(w, STORE_SHIPPER_FOREIGN, w->end.index);
}

TEST(deposed_leader_is_not_foreign)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        world *w = world_new(STORES);
        w->stores[0].applied = 15;
        if (restarts) {
            restart(w);
        }
        run(w, 1500);
        w->stores[0].leads = false;
        w->stores[2].leads = true;
        w->stores[2].applied = 25;
        run(w, 2000);
        assert_int_equal(w->end.gap_ms, 0);
        world_end(w, STORE_SHIPPER_OWN, 25);
    }
}

TEST(leader_that_has_missed_a_restore_is_skipped)
{
    world *w = world_new(STORES);
    w->stores[0].generation = 2;
    run(w, 1000);
    w->stores[2] = w->stores[0];
    w->stores[2].applied = 25;
    w->stores[0] = (fake_store){ .leads = true, .era = 6, .generation = 1, .applied = 40 };
    run(w, 10000);
    world_end(w, STORE_SHIPPER_OWN, 25);
}

TEST(lost_log_tail_causes_a_gap_and_a_new_base)
{
    world *w = world_new(1);
    w->stores[0].era = 8;
    w->stores[0].applied = 18;
    run(w, 1000);
    assert_int_equal(w->previous, 0);
    assert_true(w->end.gap_ms > WALL_MS);
    assert_true(w->bases > 0);
    world_end(w, STORE_SHIPPER_OWN, 18);
}

TEST(lost_log_tail_is_not_foreign_if_the_generation_began_during_the_run)
{
    world *w = world_new(1);
    w->stores[0].generation = w->end.generation.number = w->end.generation.id = 0; /* the upgrade is not finalized */
    restart(w);
    run(w, 1000);
    w->stores[0].generation = 1;
    run(w, 1000);
    w->stores[0].era = 8;
    w->stores[0].applied = 18;
    restart(w);
    run(w, 1000);
    world_end(w, STORE_SHIPPER_OWN, 18);
}

TEST(restored_or_salvaged_shard_is_foreign)
{
    world *w = world_new(1);
    w->stores[0] = (fake_store){ .leads = true, .era = 8, .generation = 2, .applied = 30 };
    run(w, 1000);
    world_end(w, STORE_SHIPPER_FOREIGN, 20);
}

TEST(shipper_stops_reading_while_nothing_is_stored)
{
    world *w = world_new(STORES);
    w->is_away = true;
    w->served_bytes = 0;
    w->stores[0].applied = 1000;
    run(w, 60000);
    assert_in_range(w->served_bytes, OBJECT_BYTES, 2 * (OBJECT_BYTES + RESPONSE_ENTRIES * ENTRY_BYTES));
    w->is_away = false;
    run(w, 10000);
    world_end(w, STORE_SHIPPER_OWN, 1000);
}

TEST(finishing_stores_the_log_up_to_that_moment_and_no_more)
{
    world *w = world_new(STORES);
    w->stores[0].applied = 40;
    store_shipper_finish(w->shipper);
    assert_false(store_shipper_has_finished(w->shipper));
    run(w, STORE_SHIPPER_POLL_MS / 2);
    assert_true(store_shipper_has_finished(w->shipper));
    w->stores[0].applied = 50;
    run(w, 1000);
    world_end(w, STORE_SHIPPER_OWN, 40);
}

TEST(finishing_needs_a_leader_the_archive_and_a_base)
{
    world *w = world_new(STORES);
    w->stores[0].leads = false;
    store_shipper_finish(w->shipper);
    run(w, 1000);
    assert_false(store_shipper_has_finished(w->shipper));

    w->stores[1] = (fake_store){ .leads = true, .era = 7, .generation = 1, .applied = 22 };
    w->is_away = true;
    run(w, 2000);
    assert_false(store_shipper_has_finished(w->shipper));
    w->is_away = false;
    run(w, 1000);
    assert_true(store_shipper_has_finished(w->shipper));

    w->end.base_ms = 0;
    restart(w);
    store_shipper_finish(w->shipper);
    run(w, 2000);
    assert_true(w->bases > 0);
    assert_false(store_shipper_has_finished(w->shipper));
    world_end(w, STORE_SHIPPER_OWN, 22);
}
