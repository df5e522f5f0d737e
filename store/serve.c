/* The event loop of one store. It passes messages between the link (mesh/link/link.c) and the database
 * (store/database.c).
 *
 * Graceful shutdown goes through these states:
 *   RUN     normal operation
 *   GRACE   stop requested; still serves requests
 *   FINISH  ignores routers and operators, and commits the remaining log entries with the other stores of the shard
 *
 * While the database is closed (store/database.h), the links stay up and all requests are rejected, including reads.
 * All acknowledged data is on disk and is available again when the database reopens. */
#include "store/serve.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/conf/facts.h"
#include "mesh/link/link.h"
#include "mesh/os/huge_pages.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "mesh/wire/fault.h"
#include "store/core/row_check.h"
#include "store/crash_log.h"
#include "store/database.h"
#include "store/incidents.h"
#include "store/kv/files/kv_read.h"

/* A loop iteration that takes this long counts as slow, and run_core() then spends extra time applying the Raft log. */
#define SLOW_ITERATION_MS 5
#define EXTRA_TURNS_MS 20 /* limit on that extra time, per loop iteration */
#define GRACE_POLL_MS 10

typedef enum serve_state { SERVE_RUN, SERVE_GRACE, SERVE_FINISH } serve_state;

typedef struct serve {
    const mesh_conf *conf;
    mesh_peer self;
    const mesh_node_conf *node;
    serve_state state;
    mesh_ms grace_until, stop_at;
    unsigned routers_up;
    bool alone; /* no other store in the shard */
    mesh_loop *loop;
    mesh_link *link;
    store_database *database;
    mesh_peer_levels levels;
    mesh_distances distances;
    store_incidents incidents;
    mesh_huge_pages heap;
} serve;

static atomic_bool lacks_space, is_open, is_held;
static atomic_uint cluster_level;

void store_serve_share_files(uint64_t files)
{
    store_kv_read_share_files(files);
}

void store_serve_hold(bool holds)
{
    atomic_store(&is_held, holds);
}

bool store_serve_lacks_space(void)
{
    return atomic_load(&lacks_space);
}

bool store_serve_is_open(void)
{
    return atomic_load(&is_open);
}

uint32_t store_serve_cluster_level(void)
{
    return atomic_load(&cluster_level);
}

/* ---- between link and core ---- */

/* Handles the operator command `drain`, the only one that needs no database. Other commands reach this function only
 * while the database is closed, and it rejects them. */
static void on_command(serve *s, mesh_peer from, const Mesh__Msg *msg)
{
    static char closed[] = "the database is closed";
    bool drain = msg->operate->op == MESH__OPERATE_OP__OPERATE_DRAIN;
    Mesh__Done done = MESH__DONE__INIT;
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_UNAVAILABLE;
    fault.detail = closed;
    MESH_MSG(yes, DONE, done, &done);
    MESH_MSG(no, FAULT, fault, &fault);
    Mesh__Msg *answer = drain ? &yes : &no;
    answer->corr = msg->corr;
    mesh_out_put(store_database_out(s->database), from, answer);
    if (drain) {
        mesh_log(MESH_INFO, "drained_by", "operator=%s", mesh_conf_node(s->conf, from)->name);
        mesh_loop_stop_all();
    }
}

static void prefetch(void *arg, const Mesh__Msg *const *messages, size_t n)
{
    const serve *s = arg;
    if (store_database_core(s->database) != NULL) {
        store_core_prefetch(store_database_core(s->database), messages, n);
    }
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    serve *s = arg;
    if (msg->body_case == MESH__MSG__BODY_OPERATE &&
        (store_database_core(s->database) == NULL || msg->operate->op == MESH__OPERATE_OP__OPERATE_DRAIN)) {
        on_command(s, from, msg);
        return;
    }
    if (s->state == SERVE_FINISH && mesh_conf_node(s->conf, from)->role != MESH_STORE) {
        return;
    }
    if (msg->trace != 0) {
        mesh_log(MESH_DEBUG, "received", "trace=%016" PRIx64 " type=%s from=%s", msg->trace, mesh_msg_kind_name(msg),
                 mesh_conf_node(s->conf, from)->name);
    }
    if (store_database_core(s->database) != NULL) {
        store_core_set_link_delay(store_database_core(s->database), mesh_link_waited_ms(s->link));
    }
    store_database_message(s->database, from, msg, packed, now);
}

static void on_up(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    serve *s = arg;
    s->routers_up += mesh_conf_node(s->conf, peer)->role == MESH_ROUTER;
    mesh_peer_levels_set(&s->levels, peer, mesh_link_level(s->link, peer));
    store_database_up(s->database, peer, boot, now);
}

static void on_down(void *arg, mesh_peer peer, mesh_time now)
{
    serve *s = arg;
    s->routers_up -= mesh_conf_node(s->conf, peer)->role == MESH_ROUTER;
    store_database_down(s->database, peer, now);
    if (mesh_link_was_closed(s->link, peer) && store_database_core(s->database) != NULL) {
        store_core_closed(store_database_core(s->database), peer, now);
    }
}

static void print_stats(void *arg, mesh_buf *out)
{
    serve *s = arg;
    store_database_print_stats(s->database, out);
    store_incidents_print(&s->incidents, s->node, mesh_clock_now(), out);
    mesh_link_print_stats(s->link, s->node->name, out);
}

static void print_facts(void *arg, mesh_buf *out)
{
    const serve *s = arg;
    const store_core *core = store_database_core(s->database);
    mesh_facts_print(s->conf, s->conf, MESH_STORE, out);
    if (core != NULL) {
        store_row_check_print_facts(core, out);
        store_database_print_facts(s->database, out);
    }
}

static const char *missing(void *arg)
{
    const serve *s = arg;
    const store_core *core = store_database_core(s->database);
    if (core == NULL) {
        return "the database is closed";
    }
    return store_core_follows(core) ? NULL : "no leader is known";
}

static const char *blocks_rollout(void *arg)
{
    const serve *s = arg;
    return store_core_blocks_rollout(store_database_core(s->database));
}

/* ---- the loop ---- */

static bool is_inproc(const serve *s)
{
    return strncmp(s->node->endpoint, "inproc://", 9) == 0;
}

/* Advances the shutdown state after a stop signal. In `parley serve`, all nodes share one process and receive the
 * signal together. In that mode the store uses a longer grace period, because the routers need the store while they
 * drain. */
static void check_stop(serve *s, mesh_time now)
{
    if (s->state == SERVE_RUN && mesh_loop_stopping()) {
        s->state = SERVE_GRACE;
        s->grace_until = now.mono + (is_inproc(s) ? STORE_WAIT_ROUTERS_MS : STORE_GRACE_MS);
        s->stop_at = s->grace_until + (is_inproc(s) ? STORE_GRACE_MS : STORE_STOP_MS);
        mesh_log(MESH_INFO, "store_stopping", "routers=%u", s->routers_up);
        store_core *core = store_database_core(s->database);
        if (core != NULL) {
            store_core_leave(core);
        }
    }
    if (s->state == SERVE_GRACE && !atomic_load(&is_held) && (s->routers_up == 0 || now.mono >= s->grace_until)) {
        s->state = SERVE_FINISH;
    }
}

static bool is_alone(const serve *s)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    return mesh_conf_stores(s->conf, s->node->shard, stores) == 1;
}

static bool is_quiet(const serve *s)
{
    const store_core *core = store_database_core(s->database);
    return core == NULL || store_core_quiet(core);
}

static mesh_ms turn_core(serve *s, mesh_time now)
{
    mesh_ms next = store_database_turn(s->database, now);
    atomic_store_explicit(&is_open, store_database_core(s->database) != NULL, memory_order_relaxed);
    atomic_store_explicit(&lacks_space, store_database_lacks_space(s->database), memory_order_release);
    mesh_link_send(s->link, store_database_out(s->database), now);
    return next;
}

/* Runs the store's logic. Each call of turn_core() applies only STORE_DELIVER_MAX bytes of the Raft log. With one call
 * per loop iteration, slow iterations (caused by many reads, for example) would limit the write rate. After a slow
 * iteration, this function therefore makes extra calls. */
static mesh_ms run_core(serve *s, mesh_time start)
{
    mesh_ms next = turn_core(s, start);
    mesh_time now = mesh_clock_now();
    mesh_ms spent = now.mono - start.mono;
    mesh_ms until = now.mono + (spent >= SLOW_ITERATION_MS ? mesh_earlier(spent, EXTRA_TURNS_MS) : 0);
    for (; next <= now.mono && now.mono < until; now = mesh_clock_now()) {
        next = turn_core(s, now);
    }
    return next;
}

static mesh_ms turn(void *arg, mesh_time now)
{
    serve *s = arg;
    mesh_huge_pages_extend(&s->heap);
    check_stop(s, now);
    if (mesh_link_reload(s->link)) {
        s->alone = is_alone(s);
        store_database_nodes_added(s->database, now);
    }
    if (store_database_core(s->database) != NULL) {
        uint32_t level = store_core_cluster_level(store_database_core(s->database));
        atomic_store_explicit(&cluster_level, level, memory_order_relaxed);
        mesh_link_require_level(s->link, level);
    }
    bool more = (s->state != SERVE_FINISH || !s->alone) && mesh_link_receive(s->link, now);
    mesh_ms next = mesh_link_tick(s->link, now);
    next = mesh_earlier(next, run_core(s, now));
    store_incidents_set_elections(&s->incidents, store_database_elections(s->database), now);
    if (s->state == SERVE_GRACE) {
        next = mesh_earlier(next, now.mono + GRACE_POLL_MS); /* store_serve_hold does not wake the loop */
    } else if (s->state == SERVE_FINISH) {
        next = mesh_earlier(next, s->stop_at);
        if (is_quiet(s) || now.mono >= s->stop_at) {
            mesh_loop_stop(s->loop);
        }
    }
    return more ? now.mono : next;
}

/* ---- start and stop ---- */

/* Connects to the other stores of the shard. Of any two, the one that is earlier in the node list opens the
 * connection. */
static void dial_peers(serve *s)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    size_t n = mesh_conf_stores(s->conf, s->node->shard, stores);
    for (size_t i = 0; i < n; i++) {
        if (stores[i] > s->self) {
            mesh_link_dial(s->link, stores[i]);
        }
    }
}

/* Returns 0 on success, or an exit status. A full disk at startup is not fatal: the database waits for space. */
static int start(serve *s)
{
    static const mesh_link_handler handler = { .prefetch = prefetch,
                                               .message = on_message,
                                               .up = on_up,
                                               .down = on_down,
                                               .stats = print_stats,
                                               .facts = print_facts };
    mesh_peer_levels_init(&s->levels, s->conf, mesh_clock_now());
    if (strncmp(s->node->endpoint, "inproc://", 9) == 0) {
        /* All nodes run in this process, so they all have this build's feature level. */
        for (mesh_peer peer = 0; peer < mesh_conf_nodes(s->conf); peer++) {
            mesh_peer_levels_set(&s->levels, peer, STORE_GROUP_LEVEL);
        }
    }
    if (store_database_new(s->conf, s->self, s->loop, &s->levels, &s->distances, &s->database) != MESH_OK) {
        return 1;
    }
    int status = store_database_open(s->database, mesh_clock_now());
    if (status != 0) {
        return status;
    }
    uint64_t boot = mesh_rand_seed();
    mesh_err err = mesh_link_new(s->loop, s->conf, s->self, boot, &handler, s, &s->link);
    if (err != MESH_OK) {
        mesh_log(MESH_ERROR, "store_not_started", "error=%s", mesh_err_name(err));
        return 1;
    }
    mesh_link_measure(s->link, &s->distances);
    store_incidents_start(&s->incidents, store_database_path(s->database), mesh_clock_now());
    dial_peers(s);
    mesh_log(MESH_INFO, "store_started", "version=%s endpoint=%s shard=%" PRIu32 " path=%s boot=%016" PRIx64,
             MESH_VERSION, s->node->endpoint, s->node->shard, store_database_path(s->database), boot);
    return 0;
}

int store_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin)
{
    serve *s = mesh_alloc(sizeof *s);
    s->conf = conf;
    s->self = self;
    s->node = mesh_conf_node(conf, self);
    s->alone = is_alone(s);
    if (!is_inproc(s)) { /* the store has the process to itself */
        mesh_huge_pages_begin(&s->heap);
    }
    store_crash_log_start();
    s->loop = mesh_loop_new(turn, s);
    int status = start(s);
    if (status == 0) {
        mesh_admin_node node = { s->node->name, s->loop, print_stats, missing, s, blocks_rollout };
        mesh_admin_join(admin, &node);
        mesh_loop_run(s->loop);
        mesh_admin_leave(admin, s->loop);
        status = store_database_status(s->database);
        if (status == 0) {
            store_incidents_stop(&s->incidents, store_database_path(s->database), mesh_clock_now());
        }
        mesh_log(MESH_INFO, "store_stopped", "status=%d quiet=%d", status, is_quiet(s));
    }
    mesh_link_destroy(&s->link);
    store_database_destroy(&s->database);
    mesh_loop_destroy(&s->loop);
    store_crash_log_stop();
    free(s);
    return status;
}
