/* Fuzzes the only store of a shard across restarts, between which the input may replace rows (tests/fuzz/shard.h). The
 * store must be able to start from any rows that it has written itself. */
#include <assert.h>

#include "mesh/base/num.h"
#include "mesh/link/link_priv.h"
#include "mesh/version.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/core/core.h"
#include "store/core/core_state.h"
#include "store/kv/scan.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/shard.h"
#include "tests/simulator/kv_mem.h"

#define BOOT 7
#define TURNS 6
#define TURN_MS 5
#define WAIT_MAX_S 16

typedef struct shard {
    store_core_conf conf;
    sim_disk *disk;
    store_kv *kv;
    store_core *core; /* NULL while the store is stopped */
    mesh_out *out;
    mesh_arena *arena;
    mesh_link_peer operator_link;
    mesh_time now;
    bool has_foreign_rows;
} shard;

/* Does a router's part in the shard's reconciliation with itself, because the fuzzer cannot guess the responses. */
static void relay(void *arg, mesh_peer to, Mesh__Msg *msg, mesh_slice packed)
{
    const shard *s = arg;
    const uint32_t own = s->core->fsm->shard;
    const bool is_status =
        msg->body_case == MESH__MSG__BODY_RECOVERY_STATUS || msg->body_case == MESH__MSG__BODY_RECOVERY_REPORT;
    const bool is_step =
        msg->body_case == MESH__MSG__BODY_RECONCILE_QUERY || msg->body_case == MESH__MSG__BODY_RECONCILE_STEP;
    if ((is_status && msg->recovery_status->to == own) || (is_step && msg->reconcile_step->shard == own)) {
        store_core_message(s->core, to, msg, packed, s->now, s->out);
    }
}

static void run(shard *s, unsigned turns, mesh_ms turn_ms)
{
    for (unsigned i = 0; i < turns; i++) {
        s->now.mono += turn_ms;
        s->now.wall += turn_ms;
        (void)store_core_turn(s->core, s->now, s->out);
        (void)fuzz_drain_to(s->out, s->arena, relay, s);
        sim_disk_flush(s->disk);
        for (int64_t at = s->now.mono * 1000; at != INT64_MAX;) {
            at = sim_disk_run_threads(s->disk, at);
        }
    }
}

static void open_database(shard *s)
{
    char why[256];
    fuzz_must(store_kv_open(s->conf.path, &s->conf.options, &s->kv, why, sizeof why));
}

static bool start(shard *s)
{
    char why[256];
    open_database(s);
    if (store_core_new(&s->conf, s->kv, s->now, &s->core, why, sizeof why) != MESH_OK) {
        assert(s->has_foreign_rows);
        return false;
    }
    s->core->min_level = STORE_GROUP_LEVEL;
    store_core_up(s->core, FUZZ_ROUTER, BOOT, s->now, s->out);
    store_core_up(s->core, FUZZ_OPERATOR, BOOT, s->now, s->out);
    run(s, TURNS, TURN_MS);
    return true;
}

static void stop(shard *s)
{
    if (s->core != NULL) {
        (void)store_core_stats(s->core);
    }
    store_core_destroy(&s->core);
    sim_disk_flush_all(s->disk);
    store_kv_close(&s->kv);
}

static store_key key_of(fuzz_shard_step step, const char *chat)
{
    const mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(fuzz_conf_nodes()), chat);
    store_key key;
    switch (step) {
    case FUZZ_SHARD_TENANT_VERSION:
        store_key_tenant_version(&key);
        break;
    case FUZZ_SHARD_TENANT_BUCKET:
        store_key_tenant_bucket(&key, 0);
        break;
    case FUZZ_SHARD_INDEX_FILL:
        store_key_tenant_index_fill(&key);
        break;
    case FUZZ_SHARD_APPLIED:
        store_key_applied(&key);
        break;
    case FUZZ_SHARD_SEARCH_CHECKPOINT:
        store_key_search_checkpoint(&key);
        break;
    case FUZZ_SHARD_SEARCH_JOURNAL:
        store_key_search_journal(&key, 1);
        break;
    case FUZZ_SHARD_GENERATION:
        store_key_generation(&key);
        break;
    case FUZZ_SHARD_RECONCILIATION:
        store_key_reconciliation(&key, 0);
        break;
    case FUZZ_SHARD_RETENTION:
        store_key_retention_period(&key, MESH__RETENTION_KIND__RETENTION_MESSAGES);
        break;
    case FUZZ_SHARD_INDEX_KEY:
        store_key_tenant_index(&key, chat, STORE_TENANT_INDEX_USERS, slot);
        break;
    default:
        store_key_listed(&key, slot, chat);
    }
    return key;
}

/* Returns NULL if the row is missing or invalid. */
static const void *stored_row(shard *s, const store_key *key, const ProtobufCMessageDescriptor *desc)
{
    const void *row;
    mesh_buf scratch = { 0 };
    const mesh_err err = store_row_get(s->kv, key, desc, s->arena, &scratch, &row);
    mesh_buf_fini(&scratch);
    return err == MESH_OK ? row : NULL;
}

/* Adds the fields that the fuzzer cannot guess, and without which the store would not use the others. Returns NULL if
 * the data is to be written as it is. */
static const void *complete_row(shard *s, fuzz_shard_step step, const store_key *key, mesh_slice data)
{
    if (step == FUZZ_SHARD_APPLIED) {
        const Store__AppliedRow *stored = stored_row(s, key, &store__applied_row__descriptor);
        Store__AppliedRow *row = store_row_unpack(data, &store__applied_row__descriptor, s->arena);
        if (stored != NULL && row != NULL && row->index == 0) {
            row->index = stored->index;
            row->term = stored->term;
            return row;
        }
    } else if (step == FUZZ_SHARD_SEARCH_CHECKPOINT) {
        const Mesh__SearchCheckpoint *stored = stored_row(s, key, &mesh__search_checkpoint__descriptor);
        Mesh__SearchCheckpoint *row = store_row_unpack(data, &mesh__search_checkpoint__descriptor, s->arena);
        if (stored != NULL && row != NULL && row->scope == 0) {
            row->scope = stored->scope;
            return row;
        }
    }
    return NULL;
}

static void write_row(shard *s, fuzz_shard_step step, mesh_slice data)
{
    const bool is_id = step >= FUZZ_SHARD_INDEX_KEY;
    const char *chat = is_id ? fuzz_string(data, s->arena) : "";
    if (is_id && !mesh_qid_chat_valid(chat)) {
        return; /* the store validates an ID before it becomes part of a key, and trusts it afterwards */
    }
    const store_key key = key_of(step, chat);
    stop(s);
    open_database(s);
    mesh_buf completed = { 0 };
    const void *row = complete_row(s, step, &key, data);
    if (row != NULL) {
        mesh_wire_pack(row, &completed);
        data = mesh_buf_slice(&completed);
    }
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&key), is_id ? fuzz_slice("") : data);
    (void)store_kv_write(s->kv, batch, true);
    stop(s);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&completed);
    s->has_foreign_rows = true;
}

static void receive(shard *s, mesh_peer from, mesh_slice packed)
{
    ProtobufCMessage *decoded;
    if (mesh_wire_unpack(&mesh__msg__descriptor, packed, s->arena, &decoded) != MESH_OK) {
        return;
    }
    const Mesh__Msg *msg = (const Mesh__Msg *)decoded;
    if (from == FUZZ_OPERATOR) {
        mesh_link_audit_asked(&s->operator_link, msg);
    }
    s->has_foreign_rows = s->has_foreign_rows || msg->body_case == MESH__MSG__BODY_SLOT_ROWS;
    store_core_prefetch(s->core, &(const Mesh__Msg *){ msg }, 1);
    store_core_message(s->core, from, msg, packed, s->now, s->out);
    run(s, TURNS, TURN_MS);
}

/* Returns false if the store cannot start. */
static bool run_step(shard *s, fuzz_shard_step step, mesh_slice data)
{
    if (step > FUZZ_SHARD_RESTART) {
        write_row(s, step, data);
        return true;
    }
    if (step == FUZZ_SHARD_RESTART) {
        stop(s);
    }
    if (s->core == NULL && !start(s)) {
        return false;
    }
    if (step == FUZZ_SHARD_WAIT) {
        run(s, (unsigned)mesh_min(data.size, WAIT_MAX_S), 1000);
    } else if (step == FUZZ_SHARD_LOW_DISK) {
        store_core_set_space(s->core, false);
    } else if (step != FUZZ_SHARD_RESTART) {
        receive(s, step == FUZZ_SHARD_ROUTER ? FUZZ_ROUTER : FUZZ_OPERATOR, data);
    }
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    const mesh_peer self = data[0] % 2 == 0 ? FUZZ_STORE : FUZZ_STORE_2;
    shard s = {
        .conf = { .conf = fuzz_conf_nodes(), .self = self, .seed = 1, .path = "fuzz" },
        .disk = sim_disk_new("fuzz", 1),
        .out = mesh_out_new(FUZZ_NODES),
        .arena = mesh_arena_new(),
        .now = { 1000, 1700000000000 },
    };
    sim_disk_set_speed(s.disk, (sim_disk_speed){ .read_us = 1 }); /* runs the predictors of store/apply/predict/ */
    for (mesh_slice rest = { data + 1, size - 1 }, chunk; fuzz_chunk(&rest, &chunk) && chunk.size > 0;) {
        if (!run_step(&s, chunk.data[0] % FUZZ_SHARD_STEPS, (mesh_slice){ chunk.data + 1, chunk.size - 1 })) {
            break;
        }
    }
    stop(&s);
    sim_disk_destroy(&s.disk);
    mesh_out_destroy(&s.out);
    mesh_arena_destroy(&s.arena);
    return 0;
}
