/* Fuzzes the `keys.*` requests in the store. Each input chunk is an encoded KeysRequest from one user. */
#include <stdlib.h>

#include "mesh/msg/keys_request.h"
#include "store/apply/encryption/keyring.h"
#include "store/apply/fsm.h"
#include "store/apply/model/metrics.h"
#include "tests/fuzz/fuzz.h"
#include "tests/simulator/kv_mem.h"

static char user[] = "default/ann";

static void check_answer(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)arg;
    (void)at;
    (void)msg;
    if (answer->body_case == MESH__MSG__BODY__NOT_SET || mesh_wire_size(answer) > MESH_MSG_MAX) {
        abort();
    }
}

/* Runs the request as a write and as a read, of which the store accepts at most one. */
static void run(store_fsm *fsm, mesh_arena *arena, mesh_slice request)
{
    static const uint8_t stamp[STORE_STAMP_SIZE] = { 1 };
    Mesh__Keys keys = MESH__KEYS__INIT;
    MESH_MSG(msg, KEYS_WRITE, keys_write, &keys);
    msg.key = keys.user = user;
    keys.users = &keys.user;
    keys.n_users = 1;
    keys.changes_max = UINT32_MAX;
    keys.request = (ProtobufCBinaryData){ request.size, (uint8_t *)(uintptr_t)request.data };
    mesh_buf frame = { 0 }, entry = { 0 };
    mesh_frame_put(&frame, &msg);
    mesh_buf_put(&entry, stamp, sizeof stamp);
    mesh_buf_put(&entry, frame.data, frame.size);
    if (store_fsm_apply(fsm, fsm->applied + 1, 1, mesh_buf_slice(&entry), check_answer, NULL) != MESH_OK ||
        store_keyring_load(fsm, arena, user).row.n_devices > MESH_KEYS_DEVICES + 1) {
        abort();
    }
    Mesh__Msg answer = MESH__MSG__INIT;
    msg.body_case = MESH__MSG__BODY_KEYS_READ;
    store_fsm_read(fsm, arena, &msg, 1, &answer);
    check_answer(NULL, 0, &msg, &answer);
    mesh_buf_fini(&frame);
    mesh_buf_fini(&entry);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char why[256];
    sim_disk *disk = sim_disk_new("fuzz", 1);
    store_kv_options options = { .write_buffer = 1 << 20, .block_cache = 1 << 20, .max_open_files = 100 };
    mesh_stats *stats = store_metrics_new();
    mesh_arena *arena = mesh_arena_new();
    store_kv *kv = NULL;
    store_fsm *fsm = NULL;
    if (store_kv_open("fuzz", &options, &kv, why, sizeof why) != MESH_OK ||
        store_fsm_new(fuzz_conf_nodes(), 0, kv, stats, &fsm, why, sizeof why) != MESH_OK) {
        abort();
    }
    for (mesh_slice rest = { data, size }, request; fuzz_chunk(&rest, &request);) {
        run(fsm, arena, request);
        sim_disk_flush_all(disk);
        mesh_arena_reset(arena);
    }
    store_fsm_destroy(&fsm);
    store_kv_close(&kv);
    sim_disk_destroy(&disk);
    mesh_stats_destroy(&stats);
    mesh_arena_destroy(&arena);
    return 0;
}
