/* The event loop of a simulated node: a minimal equivalent of the serve.c files on simulated time.
 *
 * A turn passes the received inputs to the core (control messages first, as a real link does), runs the core, sends its
 * output, and schedules the next turn for the time that the core requested. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/link/link.h"
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "tests/simulator/old_leader.h"

/* After SPINS_MAX back-to-back turns without input, a node is considered stuck in a busy loop. */
#define SPINS_MAX 2000
#define REOPEN_MS 1000

sim_node *sim_node_find(sim *s, const char *name)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (strcmp(s->nodes[i].name, name) == 0) {
            return &s->nodes[i];
        }
    }
    assert(0 && "no such node");
    return NULL;
}

static void turn(sim *s, void *arg, uint64_t tag);

void sim_node_wake(sim_node *n, sim_us at)
{
    sim *s = n->s;
    at = at > s->now ? at : s->now;
    at = at > n->paused_until ? at : n->paused_until;
    at = at > n->busy_until ? at : n->busy_until;
    if (at < n->wake) {
        n->wake = at;
        sim_at(s, at, turn, n, ++n->wake_tag);
    }
}

sim_input *sim_node_input(sim_node *n, sim_input_kind kind)
{
    sim_input *in = mesh_alloc(sizeof *in);
    in->kind = kind;
    *n->inputs_end = in;
    n->inputs_end = &in->next;
    n->spins = 0;
    sim_node_wake(n, n->s->now + sim_between(n->s, 0, 150));
    return in;
}

/* ---- the store's disk ---- */

static void reopen(sim *s, void *arg, uint64_t boot);

/* A store's time within a turn, which its reads and its work advance. */
static uint64_t store_now_us(void *arg)
{
    sim_node *n = arg;
    n->busy_until += sim_disk_take_loop_us(n->disk);
    return (uint64_t)n->busy_until;
}

static mesh_err try_open(sim_node *n, char *why, size_t why_size)
{
    sim *s = n->s;
    store_kv_options options = { .write_buffer = 1u << 20 };
    mesh_err err = store_kv_open(n->disk_path, &options, &n->kv, why, why_size);
    if (!err) {
        store_core_conf conf = {
            .conf = s->mesh, .self = n->self, .seed = mesh_rand_next(&s->rand), .path = n->disk_path, .options = options
        };
        conf.clock = (store_clock){ store_now_us, n };
        conf.peers = &n->levels;
        conf.distances = &n->distances;
        conf.generations = &n->generations;
        conf.may_bootstrap = n->may_bootstrap;
        conf.cold = s->conf.bucket ? s->conf.bucket->conf : conf.cold;
        conf.lost = store_kv_is_lost(n->disk_path);
        err = store_core_new(&conf, n->kv, sim_node_time(n), &n->store, why, why_size);
        if (err) {
            store_kv_close(&n->kv);
        } else if (s->conf.data_level != 0) {
            n->store->min_level = s->conf.data_level;
        }
        old_leader_set_level(s->conf.data_level != 0 ? s->conf.data_level : STORE_GROUP_LEVEL);
    }
    return err;
}

static void quarantine(sim_node *n, const char *why)
{
    char kept[64];
    mesh_err err = store_kv_quarantine(n->disk_path, "then", kept, sizeof kept);
    assert(!err);
    n->disk_old = n->stranger = false;
    sim_trace(n->s, "%s: quarantined: %s", n->name, why);
}

static bool store_open(sim_node *n)
{
    sim *s = n->s;
    char why[256] = "";
    mesh_err err = try_open(n, why, sizeof why);
    if (err == MESH_CORRUPT && s->conf.replicas > 1 && sim_disk_is_flipped(n->disk)) {
        quarantine(n, why);
        err = try_open(n, why, sizeof why);
    }
    bool broke = err == MESH_IO && n->disk_broke;
    if (err && err != MESH_NO_SPACE && !broke) {
        sim_violation(s, "%s cannot open its database: %s, %s", n->name, mesh_err_name(err), why);
    }
    return !err;
}

/* Terminates the node after a failed read or write. */
static void die_of_disk(sim_node *n, const char *what)
{
    sim_trace(n->s, "%s: %s", n->name, what);
    sim_node_die(n);
    /* A failed disk is repaired when the test restarts the node. If the test has instead repaired the disk directly, it
     * expects the node to keep running and will not restart it. Restart the node here in that case. */
    if (!n->disk_broken) {
        sim_node_boot(n);
    }
}

/* Handles an error in a store's core. If the disk is full, closes the database and reopens it once there is space; the
 * links stay up. If the data is corrupt, quarantines it. After an I/O error, terminates the node. */
static void store_failed(sim_node *n)
{
    sim *s = n->s;
    mesh_err err = store_core_error(n->store);
    if (err == MESH_IO && n->disk_broke) {
        die_of_disk(n, "a write failed");
        return;
    }
    /* True if a read has hit the injected corrupt row. That row may have been overwritten since. */
    bool read_it = store_kv_error(n->kv) == MESH_CORRUPT;
    bool flipped = err == MESH_CORRUPT && s->conf.replicas > 1 && (read_it || sim_disk_is_flipped(n->disk));
    if (err != MESH_NO_SPACE && !flipped) {
        sim_violation(s, "%s failed: %s", n->name, mesh_err_name(err));
    }
    sim_trace(s, "%s: %s, closed", n->name, flipped ? "corrupt row" : "out of space");
    store_core_destroy(&n->store);
    store_kv_close(&n->kv);
    n->reopening = true;
    if (flipped) {
        quarantine(n, "corruption detected at run time");
        sim_at(s, s->now, reopen, n, n->boot);
        return;
    }
    sim_at(s, s->now + REOPEN_MS * 1000, reopen, n, n->boot);
}

static void reopen(sim *s, void *arg, uint64_t boot)
{
    sim_node *n = arg;
    if (!n->alive || n->boot != boot) {
        return;
    }
    if (!store_open(n)) {
        if (n->disk_broke && !n->disk_full) {
            die_of_disk(n, "cannot reopen the database");
        } else {
            sim_at(s, s->now + REOPEN_MS * 1000, reopen, n, boot);
        }
        return;
    }
    sim_trace(s, "%s: reopened", n->name);
    n->reopening = false;
    for (mesh_peer p = 0; p < s->n_nodes; p++) {
        if (n->peer_boot[p]) {
            store_core_up(n->store, p, n->peer_boot[p], sim_node_time(n), n->out);
        }
    }
    sim_node_wake(n, s->now);
}

/* Reopens the store's database. Needed after the download of a snapshot was completed or abandoned, and when the store
 * has decided to quarantine its data. */
static void store_replaced(sim_node *n, store_verdict verdict)
{
    sim *s = n->s;
    char why[256] = "";
    store_core_destroy(&n->store);
    store_kv_close(&n->kv);
    if (verdict == STORE_SWITCH) {
        n->switches++;
        mesh_err err = store_kv_switch(n->disk_path, why, sizeof why);
        if (err) {
            sim_violation(s, "%s cannot switch to the snapshot: %s, %s", n->name, mesh_err_name(err), why);
        }
    }
    if (verdict == STORE_QUARANTINE) {
        quarantine(n, "another replica reports that the data is stale");
    } else {
        sim_trace(s, "%s: %s", n->name, verdict == STORE_SWITCH ? "switched to a snapshot" : "abandoned a snapshot");
    }
    n->reopening = true;
    sim_at(s, s->now + (verdict == STORE_REOPEN_LATER ? REOPEN_MS * 1000 : 0), reopen, n, n->boot);
}

static void synced(sim *s, void *arg, uint64_t boot)
{
    sim_node *n = arg;
    if (!n->alive || n->boot != boot) {
        return;
    }
    n->flushing = false;
    if (n->disk_held) {
        return;
    }
    sim_disk_flush_log(n->disk);
    n->spins = 0;
    sim_node_wake(n, s->now);
}

/* Makes queued rows durable in the background, even though no caller waits for them. */
static void flush_queued(sim *s, void *arg, uint64_t boot)
{
    sim_node *n = arg;
    if (!n->alive || n->boot != boot) {
        return;
    }
    n->holding = false;
    if (!n->disk_held && (sim_disk_end_flush(n->disk) || sim_disk_is_queued(n->disk))) {
        sim_node_wake(n, s->now);
    }
}

static void begin_flush(sim *s, void *arg, uint64_t boot)
{
    const sim_node *n = arg;
    if (!n->alive || n->boot != boot) {
        return;
    }
    const sim_us delay = sim_disk_delay_us(n->disk, STORE_KV_IO_FLUSH, s->now);
    sim_disk_begin_flush(n->disk);
    if (delay > 0) {
        sim_at(s, s->now + delay, flush_queued, arg, boot);
    } else {
        flush_queued(s, arg, boot);
    }
}

void sim_node_plan_sync(sim_node *n)
{
    sim *s = n->s;
    if (!n->flushing && !n->disk_held && sim_disk_has_pending(n->disk)) {
        n->flushing = true;
        sim_us takes = sim_between(s, 200, 1500) * (sim_us)n->disk_times;
        sim_at(s, s->now + takes + sim_disk_delay_us(n->disk, STORE_KV_IO_LOG, s->now), synced, n, n->boot);
    }
    if (!n->holding && sim_disk_is_queued(n->disk)) {
        n->holding = true;
        sim_at(s, s->now + sim_between(s, 1, STORE_KV_HOLD_MS) * 1000, begin_flush, n, n->boot);
    }
}

static void plan_warming(sim_node *n)
{
    sim_us next = sim_disk_run_threads(n->disk, n->s->now);
    if (next != SIM_NEVER) {
        sim_node_wake(n, next);
    }
}

/* Extends the turn by the time for which the loop has waited for the disk. A long wait also silences its links. */
static void wait_for_disk(sim_node *n)
{
    const mesh_ms ms = ((sim_us)store_now_us(n) - n->s->now) / 1000;
    if (ms >= LINK_DEAD_MS) {
        sim_pause(n->s, n->name, ms);
    }
}

/* ---- a turn ---- */

static mesh_ms core_turn(sim_node *n)
{
    mesh_time now = sim_node_time(n);
    if (n->edge) {
        return edge_core_turn(n->edge, now, n->out);
    }
    if (n->router) {
        return router_core_turn(n->router, now, n->out);
    }
    if (sim_is_archiver(n)) {
        return sim_archive_turn(n->s);
    }
    return n->store ? store_core_turn(n->store, now, n->out) : MESH_NEVER;
}

static void send_out(sim_node *n)
{
    mesh_peer to;
    mesh_buf frame = { 0 };
    while (mesh_out_take(n->out, &to, &frame)) {
        sim_net_send(n, to, &frame);
        frame = (mesh_buf){ 0 };
    }
}

static mesh_ms send_hints(sim_node *n)
{
    mesh_peer to;
    mesh_buf frame = { 0 };
    mesh_ms next = router_core_hints(n->router, sim_node_time(n), n->hints);
    while (mesh_out_take(n->hints, &to, &frame)) {
        sim_net_hint(n, to, &frame);
        frame = (mesh_buf){ 0 };
    }
    return next;
}

static void maybe_stop(sim_node *n)
{
    if (!n->draining) {
        return;
    }
    if ((n->edge && edge_core_sessions(n->edge) == 0) ||
        (n->router && router_core_is_drained(n->router, sim_node_time(n)))) {
        sim_trace(n->s, "%s: drained", n->name);
        sim_node_die(n);
    }
}

static void turn(sim *s, void *arg, uint64_t tag)
{
    sim_node *n = arg;
    if (tag != n->wake_tag || !n->alive) {
        return;
    }
    n->wake = SIM_NEVER;
    if (n->paused_until > s->now) {
        sim_node_wake(n, n->paused_until);
        return;
    }
    if (n->store) {
        (void)sim_disk_take_loop_us(n->disk); /* forgets what the test itself has read */
        (void)sim_disk_run_threads(n->disk, s->now);
    }
    sim_node_take_inputs(n);
    s->in_core = true;
    mesh_ms next = core_turn(n);
    s->in_core = false;
    if (n->edge) {
        sim_socket_flush(n, sim_time(s));
    }
    const bool was_halted = n->is_halted;
    n->is_halted = n->store && store_core_is_halted(n->store);
    if (n->store && !was_halted && (store_core_error(n->store) || store_core_verdict(n->store) == STORE_QUARANTINE)) {
        mesh_out_destroy(&n->out); /* discards the output, which may be based on a failed read */
        n->out = mesh_out_new(s->n_nodes);
    }
    if (n->store) {
        wait_for_disk(n);
    }
    send_out(n);
    if (n->router) {
        mesh_ms hints = send_hints(n);
        next = next < hints ? next : hints;
    }
    if (n->store) {
        if (store_core_error(n->store) && !(s->has_planted_rows && store_core_is_halted(n->store))) {
            store_failed(n);
            return;
        }
        if (store_core_votes(n->store) && store_kv_is_lost(n->disk_path)) {
            mesh_err err = store_kv_clear_lost(n->disk_path);
            assert(!err);
            sim_trace(s, "%s: has recovered its data", n->name);
        }
        n->may_bootstrap = n->may_bootstrap && !store_core_has_group(n->store);
        store_verdict verdict = store_core_verdict(n->store);
        if (verdict != STORE_CONTINUE) {
            store_replaced(n, verdict);
            return;
        }
        sim_cold_work(n);
        sim_node_plan_sync(n);
        plan_warming(n);
    }
    if (n->inputs) {
        sim_node_wake(n, s->now);
    }
    if (next != MESH_NEVER) {
        if (next <= sim_now(s)) {
            if (++n->spins == SPINS_MAX) {
                sim_violation(s, "%s is in a busy loop: it keeps requesting turns without input", n->name);
            }
            sim_node_wake(n, s->now + 100);
        } else {
            n->spins = 0;
            sim_node_wake(n, next * 1000);
        }
    }
    maybe_stop(n);
}

/* ---- start and crash ---- */

static void boot_store(sim_node *n)
{
    n->disk_broke = false;
    if (n->disk_broken) {
        n->disk_broken = false;
        sim_disk_fail(n->disk, n->disk_full ? MESH_NO_SPACE : MESH_OK);
    }
    if (!store_open(n)) {
        n->reopening = true;
        sim_at(n->s, n->s->now + REOPEN_MS * 1000, reopen, n, n->boot);
    }
}

void sim_node_boot(sim_node *n)
{
    sim *s = n->s;
    assert(!n->alive);
    n->alive = true;
    n->draining = n->flushing = n->holding = n->reopening = false;
    n->boot = mesh_rand_next(&s->rand) | 1;
    n->paused_until = n->busy_until = 0;
    n->wake = SIM_NEVER;
    n->spins = 0;
    n->out = mesh_out_new(s->n_nodes);
    memset(n->peer_boot, 0, s->n_nodes * sizeof *n->peer_boot);
    mesh_time now = sim_time(s);
    sim_trace(s, "%s: started", n->name);
    sim_mix(s, 1, n->self);
    if (n->role == MESH_EDGE) {
        mesh_slice secret = { (const uint8_t *)SIM_TOKEN_KEY, strlen(SIM_TOKEN_KEY) };
        edge_core_conf conf = {
            .conf = s->mesh,
            .self = n->self,
            .seed = mesh_rand_next(&s->rand),
            .keys = edge_jwt_keys_of_text(secret),
            .distances = &n->distances,
        };
        n->edge = edge_core_new(&conf, now);
    } else if (n->role == MESH_ROUTER) {
        router_core_conf conf = { .conf = s->mesh, .self = n->self, .boot = n->boot, .distances = &n->distances };
        n->hints = mesh_out_new(s->n_nodes);
        n->router = router_core_new(&conf, now);
    } else if (n->role == MESH_STORE) {
        mesh_peer_levels_init(&n->levels, s->mesh, now);
        boot_store(n);
    } else if (sim_is_archiver(n)) {
        sim_archive_start(s);
    }
    sim_net_started(n);
    sim_node_wake(n, s->now);
}

static void destroy_core(sim_node *n)
{
    if (n->edge) {
        edge_core_destroy(&n->edge);
    }
    if (n->router) {
        router_core_destroy(&n->router);
        mesh_out_destroy(&n->hints);
    }
    if (n->store) {
        store_core_destroy(&n->store);
    }
    if (n->kv) {
        store_kv_close(&n->kv);
    }
    if (sim_is_archiver(n)) {
        sim_archive_stop(n->s);
    }
}

void sim_node_die(sim_node *n)
{
    sim *s = n->s;
    if (!n->alive) {
        return;
    }
    n->alive = false;
    n->wake_tag++;
    s->push.deaths += n->role == MESH_PUSH;
    sim_trace(s, "%s: dead", n->name);
    sim_mix(s, 2, n->self);
    if (n->role == MESH_STORE && sim_disk_is_open(n->disk)) {
        sim_disk_crash(n->disk, &s->rand);
    }
    destroy_core(n);
    mesh_out_destroy(&n->out);
    sim_node_drop_inputs(n);
    sim_net_died(n);
    if (n->role == MESH_EDGE) {
        sim_sockets_of_dead(n);
    }
}
