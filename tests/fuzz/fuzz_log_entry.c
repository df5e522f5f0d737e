/* Fuzzes the store's state machine on an in-memory database. Each input chunk is a log entry: a timestamp and a frame.
 * Entries may contain anything, because a faulty leader may have written them. */
#include <assert.h>
#include <stdlib.h>

#include "mesh/http/webhook_json.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/fsm.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/read.h"
#include "store/apply/read/read_webhook_job.h"
#include "store/apply/webhooks/webhook_queue.h"
#include "tests/fuzz/fuzz.h"
#include "tests/simulator/kv_mem.h"

static void on_answer(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)at;
    (void)msg;
    mesh_buf *out = arg;
    mesh_buf_clear(out);
    mesh_wire_pack(answer, out);
}

/* Copies the entry to `out`, expanding its messages with fuzz_grow. */
static void grown(mesh_slice entry, mesh_buf *out)
{
    static mesh_arena *arena;
    arena = arena == NULL ? mesh_arena_new() : arena;
    mesh_arena_reset(arena);
    mesh_frame_reader reader;
    mesh_slice packed;
    Mesh__Msg *msg;
    mesh_buf frame = { 0 };
    mesh_slice rest = { entry.data + STORE_STAMP_SIZE, entry.size - STORE_STAMP_SIZE };
    mesh_err err = mesh_frame_open(&reader, rest);
    while (err == MESH_OK && (err = mesh_frame_next(&reader, arena, &msg, &packed)) == MESH_OK) {
        fuzz_grow(msg, &packed, arena);
        mesh_frame_put_packed(&frame, packed);
    }
    mesh_buf_clear(out);
    mesh_buf_put(out, entry.data, STORE_STAMP_SIZE);
    mesh_buf_put(out, err == MESH_AGAIN ? frame.data : rest.data, err == MESH_AGAIN ? frame.size : rest.size);
    mesh_buf_fini(&frame);
}

/* Builds each webhook's next job for the chat, and the request that a push node would send for it. */
static void read_jobs(store_fsm *fsm, const char *chat, mesh_arena *arena)
{
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        Mesh__HookJob *job;
        Mesh__HookDone *done;
        fuzz_must(store_read_webhook_job(fsm, arena, fsm->hooks[i].name, chat, STORE_WEBHOOK_QUEUE_EVENTS, fsm->stamp,
                                         &job, &done));
        if (job != NULL) {
            mesh_buf body = { 0 };
            mesh_webhook_json(job, &body);
            assert(mesh_wire_size(job) <= MESH_MSG_MAX && mesh_content_text(mesh_buf_slice(&body)) == MESH_TEXT_VALID);
            mesh_buf_fini(&body);
        }
    }
}

/* Checks that the outbox items and history responses built from the rows are small enough to send. */
static void read_all(store_fsm *fsm, mesh_arena *arena)
{
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        const Mesh__Entry *entry = fsm->pending[i].entry;
        if (mesh_wire_size(entry) > MESH_MSG_MAX - 256u * 1024 || /* leaves space for a thousand recipients */
            mesh_content_text((mesh_slice){ entry->body.data, entry->body.len }) != MESH_TEXT_VALID) {
            abort();
        }
        Mesh__History ask = MESH__HISTORY__INIT;
        Mesh__Msg answer = MESH__MSG__INIT;
        ask.user = entry->sender;
        ask.chat = entry->chat;
        MESH_MSG(msg, HISTORY, history, &ask);
        msg.key = ask.chat;
        mesh_arena_reset(arena);
        store_fsm_read(fsm, arena, &msg, 1, &answer);
        if (mesh_wire_size(&answer) > MESH_MSG_MAX) {
            abort();
        }
        if (entry->chat[0] != '\0') {
            read_jobs(fsm, entry->chat, arena);
        }
    }
}

/* Applies the first log entry: a ring that sets the shard level and the cluster level. */
static void start_at(store_fsm *fsm, uint32_t level, mesh_buf *answer)
{
    static const uint8_t stamp[STORE_STAMP_SIZE] = { 1 };
    Mesh__RingSet set = MESH__RING_SET__INIT;
    set.level = level;
    MESH_MSG(msg, RING_SET, ring_set, &set);
    mesh_buf frame = { 0 }, entry = { 0 };
    mesh_frame_put(&frame, &msg);
    mesh_buf_put(&entry, stamp, sizeof stamp);
    mesh_buf_put(&entry, frame.data, frame.size);
    if (store_fsm_apply(fsm, 1, 1, mesh_buf_slice(&entry), on_answer, answer) != MESH_OK) {
        abort();
    }
    mesh_buf_fini(&frame);
    mesh_buf_fini(&entry);
}

static void run_input(const uint8_t *data, size_t size, uint32_t level)
{
    char why[256];
    sim_disk *disk = sim_disk_new("fuzz", 1);
    store_kv *kv = NULL;
    store_kv_options options = { .write_buffer = 1 << 20, .block_cache = 1 << 20, .max_open_files = 100 };
    mesh_stats *stats = store_metrics_new();
    store_fsm *fsm = NULL;
    mesh_buf answer = { 0 }, whole = { 0 };
    mesh_arena *arena = mesh_arena_new();
    if (store_kv_open("fuzz", &options, &kv, why, sizeof why) != MESH_OK ||
        store_fsm_new(fuzz_conf_nodes(), 0, kv, stats, &fsm, why, sizeof why) != MESH_OK) {
        abort();
    }
    mesh_slice rest = { data, size }, entry;
    if (level > 0) {
        start_at(fsm, level, &answer);
    }
    for (uint64_t index = fsm->applied + 1; fuzz_chunk(&rest, &entry); index++) {
        if (entry.size > STORE_STAMP_SIZE) {
            grown(entry, &whole);
            entry = mesh_buf_slice(&whole);
        }
        if (store_fsm_apply(fsm, index, 1, entry, on_answer, &answer) != MESH_OK) {
            break;
        }
        sim_disk_flush_all(disk);
        read_all(fsm, arena);
    }
    store_fsm_destroy(&fsm);
    store_kv_close(&kv);
    sim_disk_destroy(&disk);
    mesh_stats_destroy(&stats);
    mesh_buf_fini(&answer);
    mesh_buf_fini(&whole);
    mesh_arena_destroy(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    run_input(data, size, STORE_GROUP_LEVEL);
    run_input(data, size, 0); /* the logs of older releases start at level 0 */
    return 0;
}
