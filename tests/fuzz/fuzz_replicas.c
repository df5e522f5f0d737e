/* Fuzzes the row check and the handling of bad rows, with three stores of one shard (tests/fuzz/replicas.h). Unless the
 * input has changed a row or a result, no store may fail, or find a bad row or a difference. */
#include <assert.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "store/core/row_check.h"
#include "store/integrity/range.h"
#include "store/integrity/row_format.h"
#include "store/kv/scan.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/replicas.h"
#include "tests/simulator/kv_mem.h"

#define BOOT 7
#define TURN_MS 100
#define ROUNDS_MAX 40 /* per turn; what is left waits for the next one */
#define ELECTION_TURNS 50
#define WAIT_MAX_S 4
#define RANGE_BYTES 512 /* so that a pass has several ranges */

enum { STORES = 3, ROUTER = STORES, OPERATOR, NODES };

typedef struct replica {
    store_core_conf conf;
    sim_disk *disk;
    store_kv *kv;
    store_core *core; /* NULL while the store is stopped */
    mesh_out *out;
    Mesh__CheckResult *forged; /* NULL if its results are its own */
} replica;

static struct {
    replica stores[STORES];
    mesh_arena *input, *arena; /* `input` lasts for the whole run */
    mesh_time now;
    bool is_tampered;
} shard;

static const mesh_conf *shard_conf(void)
{
    static mesh_conf *conf;
    static const mesh_node_conf nodes[NODES] = {
        { .name = "store1", .role = MESH_STORE, .endpoint = "inproc://store1" },
        { .name = "store2", .role = MESH_STORE, .endpoint = "inproc://store2" },
        { .name = "store3", .role = MESH_STORE, .endpoint = "inproc://store3" },
        [ROUTER] = { .name = "router1", .role = MESH_ROUTER, .endpoint = "inproc://router1" },
        [OPERATOR] = { .name = "operator", .role = MESH_OPERATOR },
    };
    if (conf == NULL) {
        conf = mesh_conf_new();
        for (size_t i = 0; i < NODES; i++) {
            fuzz_must(mesh_conf_add_node(conf, &nodes[i]));
        }
    }
    return conf;
}

/* ---- the stores ---- */

static void open_database(replica *r)
{
    char why[256];
    fuzz_must(store_kv_open(r->conf.path, &r->conf.options, &r->kv, why, sizeof why));
}

static void stop(replica *r)
{
    for (replica *other = shard.stores; r->core != NULL && other < shard.stores + STORES; other++) {
        if (other != r && other->core != NULL) {
            store_core_down(other->core, r->conf.self, shard.now, other->out);
        }
    }
    store_core_destroy(&r->core);
    fuzz_drain(r->out, shard.arena);
    sim_disk_flush_all(r->disk);
    store_kv_close(&r->kv);
}

static void start(replica *r)
{
    char why[256];
    open_database(r);
    if (store_core_new(&r->conf, r->kv, shard.now, &r->core, why, sizeof why) != MESH_OK) {
        assert(shard.is_tampered);
        return;
    }
    r->core->min_level = STORE_GROUP_LEVEL;
    store_core_up(r->core, ROUTER, BOOT, shard.now, r->out);
    store_core_up(r->core, OPERATOR, BOOT, shard.now, r->out);
    for (replica *other = shard.stores; other < shard.stores + STORES; other++) {
        if (other != r && other->core != NULL) {
            store_core_up(r->core, other->conf.self, BOOT, shard.now, r->out);
            store_core_up(other->core, r->conf.self, BOOT, shard.now, other->out);
        }
    }
}

static void deliver(void *arg, mesh_peer to, Mesh__Msg *msg, mesh_slice packed)
{
    const replica *from = arg;
    if (to >= STORES || shard.stores[to].core == NULL) {
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_CHECK_RESULT && from->forged != NULL) {
        from->forged->index = msg->check_result->index;
        msg->check_result = from->forged;
    }
    store_core_message(shard.stores[to].core, from->conf.self, msg, packed, shard.now, shard.stores[to].out);
}

/* Returns true if the store has more to do. One that needs a rebuild stays stopped. */
static bool run_store(replica *r)
{
    bool is_busy = store_core_turn(r->core, shard.now, r->out) <= shard.now.mono;
    assert(shard.is_tampered || store_core_error(r->core) == MESH_OK);
    if (store_core_verdict(r->core) != STORE_CONTINUE ||
        (store_core_error(r->core) != MESH_OK && !store_core_is_halted(r->core))) {
        stop(r);
        return false;
    }
    is_busy = sim_disk_flush(r->disk) || is_busy;
    for (int64_t at = shard.now.mono * 1000; at != INT64_MAX;) {
        at = sim_disk_run_threads(r->disk, at);
    }
    return fuzz_drain_to(r->out, shard.arena, deliver, r) || is_busy;
}

static void run(size_t turns)
{
    for (size_t turn = 0; turn < turns; turn++) {
        shard.now.mono += TURN_MS;
        shard.now.wall += TURN_MS;
        bool is_busy = true;
        for (int round = 0; is_busy && round < ROUNDS_MAX; round++) {
            is_busy = false;
            for (replica *r = shard.stores; r < shard.stores + STORES; r++) {
                is_busy = (r->core != NULL && run_store(r)) || is_busy;
            }
        }
    }
}

/* Returns a bitmap of the ready leader, or 0 if there is none. */
static unsigned leader(void)
{
    for (unsigned i = 0; i < STORES; i++) {
        const store_core *core = shard.stores[i].core;
        if (core != NULL && core->leads && core->ready) {
            return 1u << i;
        }
    }
    return 0;
}

static void elect(void)
{
    for (int i = 0; i < ELECTION_TURNS && leader() == 0; i++) {
        run(1);
    }
}

/* ---- steps ---- */

/* Returns false if the table has no such row, or if the value decodes. The stores trust a row that does. */
static bool find_row_to_spoil(store_kv *kv, mesh_slice *data, store_key *key)
{
    if (data->size < 2 || data->data[0] == 0) {
        return false;
    }
    store_scan scan = store_scan_table(kv, (char)data->data[0]);
    unsigned skipped = 0;
    while (store_scan_next(&scan) && skipped < data->data[1]) {
        skipped++;
    }
    *data = (mesh_slice){ data->data + 2, data->size - 2 };
    const bool found = scan.valid && !store_row_format_is_valid(scan.key, *data, shard.arena);
    if (found) {
        store_key_from(key, scan.key);
    }
    fuzz_must(store_scan_close(&scan, MESH_OK));
    return found;
}

static void write_row(replica *r, fuzz_replicas_step step, mesh_slice data)
{
    stop(r);
    open_database(r);
    store_key key;
    if (step == FUZZ_REPLICAS_CHECK_ROW) {
        store_key_check(&key);
    } else {
        store_key_findings(&key);
    }
    if (step != FUZZ_REPLICAS_SPOIL || find_row_to_spoil(r->kv, &data, &key)) {
        store_kv_batch *batch = store_kv_batch_new();
        store_kv_batch_put(batch, store_key_slice(&key), data);
        (void)store_kv_write(r->kv, batch, true);
        store_kv_batch_destroy(&batch);
        shard.is_tampered = true;
    }
    stop(r);
    start(r);
}

static void receive(replica *r, mesh_peer from, mesh_slice packed)
{
    const Mesh__Msg *msg = store_row_unpack(packed, &mesh__msg__descriptor, shard.input);
    if (msg != NULL) {
        shard.is_tampered = shard.is_tampered || msg->body_case == MESH__MSG__BODY_SLOT_ROWS;
        store_core_message(r->core, from, msg, packed, shard.now, r->out);
    }
}

static void receive_bad_rows(replica *r, mesh_slice data)
{
    MESH_MSG(msg, BAD_ROWS, bad_rows, store_row_unpack(data, &mesh__bad_rows__descriptor, shard.input));
    if (msg.bad_rows != NULL) {
        store_core_message(r->core, (mesh_peer)((r->conf.self + 1) % STORES), &msg, data, shard.now, r->out);
    }
}

static void step_store(replica *r, fuzz_replicas_step step, mesh_slice data)
{
    if (step > FUZZ_REPLICAS_WAIT) {
        write_row(r, step, data);
    } else if (step == FUZZ_REPLICAS_RESULT) {
        r->forged = store_row_unpack(data, &mesh__check_result__descriptor, shard.input);
        shard.is_tampered = true;
    } else if (r->core != NULL && step == FUZZ_REPLICAS_BAD_ROWS) {
        receive_bad_rows(r, data);
    } else if (r->core != NULL && step != FUZZ_REPLICAS_WAIT) {
        receive(r, step == FUZZ_REPLICAS_ROUTER ? ROUTER : OPERATOR, data);
    }
}

static void run_step(fuzz_replicas_step step, unsigned bitmap, mesh_slice data)
{
    const unsigned stores = bitmap % (1u << STORES) != 0 ? bitmap : leader();
    for (unsigned i = 0; i < STORES; i++) {
        if ((stores >> i & 1) != 0) {
            step_store(&shard.stores[i], step, data);
        }
    }
    if ((bitmap & FUZZ_REPLICAS_HOLD) != 0) {
        return;
    }
    run(step == FUZZ_REPLICAS_WAIT ? mesh_min(data.size, WAIT_MAX_S) * 1000 / TURN_MS : 1);
    if (step > FUZZ_REPLICAS_WAIT) {
        elect();
    }
}

static void check_findings(const store_core *core)
{
    mesh_buf text = { 0 };
    store_row_check_print_metrics(core, &text);
    store_row_check_print_facts(core, &text);
    store_check_export(core->check, &text);
    mesh_buf_fini(&text);
    assert(shard.is_tampered || (core->findings.n_rows == 0 && store_check_state(core->check)->n_differences == 0));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    store_range_bytes = RANGE_BYTES;
    shard.input = mesh_arena_new();
    shard.arena = mesh_arena_new();
    shard.now = (mesh_time){ 1000, 1700000000000 };
    shard.is_tampered = false;
    for (mesh_peer i = 0; i < STORES; i++) {
        const char *name = mesh_conf_node(shard_conf(), i)->name;
        shard.stores[i] = (replica){ .conf = { .conf = shard_conf(), .self = i, .seed = i + 1, .path = name },
                                     .disk = sim_disk_new(name, 1),
                                     .out = mesh_out_new(NODES) };
        start(&shard.stores[i]);
    }
    elect();
    assert(leader() != 0);
    for (mesh_slice rest = { data, size }, chunk; fuzz_chunk(&rest, &chunk) && chunk.size >= 2;) {
        run_step(chunk.data[0] % FUZZ_REPLICAS_STEPS, chunk.data[1], (mesh_slice){ chunk.data + 2, chunk.size - 2 });
    }
    for (replica *r = shard.stores; r < shard.stores + STORES; r++) {
        if (r->core != NULL) {
            check_findings(r->core);
        }
        stop(r);
        sim_disk_destroy(&r->disk);
        mesh_out_destroy(&r->out);
    }
    mesh_arena_destroy(&shard.input);
    mesh_arena_destroy(&shard.arena);
    return 0;
}
