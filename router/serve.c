/* The router's event loop: passes messages between the link and the core.
 *
 * In a graceful shutdown, the router goes from the state RUN through two more states:
 * - WAIT lasts until the edges have disconnected. It applies only if all nodes run in one process (inproc links).
 * - LEAVE lasts until the router is out of the ring and has no pending requests. */
#include "router/serve.h"

#include <inttypes.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/link/hint_socket.h"
#include "mesh/link/link.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "router/command.h"
#include "router/core/core.h"
#include "router/inspect.h"
#include "router/pool.h"

typedef enum serve_state { SERVE_RUN, SERVE_WAIT, SERVE_LEAVE } serve_state;

typedef struct serve {
    const mesh_conf *conf;
    mesh_peer self;
    const mesh_node_conf *node;
    serve_state state;
    mesh_ms stop_at; /* deadline of the current state */
    mesh_ms last_at; /* deadline of the whole shutdown */
    unsigned edges_up, stores_up;
    mesh_loop *loop;
    mesh_link *link;
    mesh_distances distances;
    mesh_out *out;
    mesh_hint_socket *hints;
    mesh_out *hints_out;
    router_core *core;
    router_command *commands;
    router_pool pool;
} serve;

/* Responds to an operator's request for a user's sessions. */
static void send_sessions(serve *s, mesh_peer from, const Mesh__Msg *msg, mesh_time now)
{
    mesh_buf text = { 0 };
    router_inspect_user(s->core, msg->operate->node, now, &text);
    mesh_buf_put(&text, "", 1);
    Mesh__StatsText told = MESH__STATS_TEXT__INIT;
    told.text = (char *)text.data;
    MESH_MSG(response, STATS_TEXT, stats_text, &told);
    response.corr = msg->corr;
    mesh_out_put(s->out, from, &response);
    mesh_buf_fini(&text);
}

static void prefetch(void *arg, const Mesh__Msg *const *messages, size_t n)
{
    const serve *s = arg;
    router_core_prefetch(s->core, messages, n);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    serve *s = arg;
    if (msg->body_case == MESH__MSG__BODY_OPERATE && msg->operate->op == MESH__OPERATE_OP__OPERATE_SESSIONS) {
        send_sessions(s, from, msg, now);
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_OPERATE) {
        if (router_command_handle(s->commands, from, msg, s->out)) {
            mesh_log(MESH_INFO, "drained_by", "operator=%s", mesh_conf_node(s->conf, from)->name);
            mesh_loop_stop_all();
        }
        return;
    }
    if (mesh_conf_node(s->conf, from)->role == MESH_EDGE &&
        router_command_relay_response(s->commands, from, msg, s->out)) {
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_EDGE_STATE && msg->edge_state->drained) {
        router_pool_drained(&s->pool, from, now.mono, s->out);
    }
    router_core_message(s->core, from, msg, packed, now, s->out);
}

static void on_up(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    serve *s = arg;
    s->edges_up += mesh_conf_node(s->conf, peer)->role == MESH_EDGE;
    s->stores_up += mesh_conf_node(s->conf, peer)->role == MESH_STORE;
    router_command_up(s->commands, peer);
    router_core_peer_level(s->core, peer, mesh_link_level(s->link, peer), mesh_link_cluster_level(s->link, peer));
    router_core_up(s->core, peer, boot, now, s->out);
    router_pool_up(&s->pool, peer, mesh_link_started_ms(s->link, peer), now.mono, s->out);
}

static void on_down(void *arg, mesh_peer peer, mesh_time now)
{
    serve *s = arg;
    s->edges_up -= mesh_conf_node(s->conf, peer)->role == MESH_EDGE;
    s->stores_up -= mesh_conf_node(s->conf, peer)->role == MESH_STORE;
    router_command_down(s->commands, peer);
    router_core_down(s->core, peer, now, s->out);
    router_pool_down(&s->pool, peer, now.mono, s->out);
}

static void print_stats(void *arg, mesh_buf *out)
{
    serve *s = arg;
    mesh_stats_print(router_core_stats(s->core), s->node->name, out);
    mesh_pool_members_print(&s->pool.members, s->conf, s->node->name, mesh_clock_now().mono, out);
    mesh_hint_socket_print_stats(s->hints, s->node->name, out);
    mesh_link_print_stats(s->link, s->node->name, out);
}

static const char *missing(void *arg)
{
    const serve *s = arg;
    return router_core_in_ring(s->core) || router_core_is_standby(s->core) ? NULL : "not in the ring";
}

static bool is_inproc(const serve *s)
{
    return strncmp(s->node->endpoint, "inproc://", 9) == 0;
}

static void start_leaving(serve *s, mesh_time now)
{
    mesh_log(MESH_INFO, "router_leaving", "edges=%u", s->edges_up);
    s->state = SERVE_LEAVE;
    s->stop_at = mesh_earlier(now.mono + ROUTER_STOP_MS, s->last_at);
    router_core_leave(s->core, now, s->out);
}

static void check_stop(serve *s, mesh_time now)
{
    if (s->state == SERVE_RUN && mesh_loop_stopping()) {
        s->state = SERVE_WAIT;
        s->stop_at = now.mono + (is_inproc(s) ? ROUTER_WAIT_EDGES_MS : 0);
        s->last_at = now.mono + ROUTER_LAST_MS;
    }
    if (s->state == SERVE_WAIT && (s->edges_up == 0 || now.mono >= s->stop_at)) {
        start_leaving(s, now);
    }
    if (s->state == SERVE_LEAVE && s->stores_up == 0) {
        s->stop_at = mesh_earlier(s->stop_at, now.mono + ROUTER_ALONE_MS);
    }
}

/* Handles the socket for best-effort updates (typing, read counts, presence): receives subscriptions and publishes
 * updates. It runs after all other messages of this loop iteration have been sent, so that it never delays them. */
static mesh_ms turn_hints(serve *s, mesh_time now)
{
    bool more = mesh_hint_socket_receive(s->hints, now);
    mesh_ms next = router_core_hints(s->core, now, s->hints_out);
    mesh_hint_socket_send(s->hints, s->hints_out);
    next = mesh_earlier(next, mesh_hint_socket_tick(s->hints, now));
    return more ? now.mono : next;
}

static mesh_ms turn(void *arg, mesh_time now)
{
    serve *s = arg;
    if (mesh_link_reload(s->link)) {
        router_core_nodes_added(s->core, now, s->out);
    }
    bool more = mesh_link_receive(s->link, now);
    mesh_link_require_level(s->link, router_core_cluster_level(s->core));
    mesh_ms next = mesh_link_tick(s->link, now);
    check_stop(s, now);
    next = mesh_earlier(next, router_core_turn(s->core, now, s->out));
    mesh_link_send(s->link, s->out, now);
    next = mesh_earlier(next, turn_hints(s, now));
    if (s->state != SERVE_RUN) {
        next = mesh_earlier(next, s->stop_at);
    }
    if (s->state == SERVE_LEAVE && (router_core_is_drained(s->core, now) || now.mono >= s->stop_at)) {
        mesh_loop_stop(s->loop);
        next = MESH_NEVER;
    }
    return more ? now.mono : next;
}

static mesh_err start(serve *s)
{
    static const mesh_link_handler handler = {
        .prefetch = prefetch, .message = on_message, .up = on_up, .down = on_down, .stats = print_stats
    };
    uint64_t boot = mesh_rand_seed();
    router_core_conf core_conf = { .conf = s->conf, .self = s->self, .boot = boot, .distances = &s->distances };
    s->out = mesh_out_new(mesh_conf_peers(s->conf));
    s->loop = mesh_loop_new(turn, s);
    s->commands = router_command_new(s->conf, s->self);
    s->pool.conf = s->conf;
    s->core = router_core_new(&core_conf, mesh_clock_now());
    s->hints_out = mesh_out_new(mesh_conf_capacity(s->conf));
    s->hints = mesh_hint_socket_new(s->loop, s->conf, s->self, NULL, NULL);
    mesh_err err = mesh_link_new(s->loop, s->conf, s->self, boot, &handler, s, &s->link);
    if (err != MESH_OK) {
        return err;
    }
    mesh_link_measure(s->link, &s->distances);
    for (mesh_peer peer = 0; peer < mesh_conf_nodes(s->conf); peer++) {
        if (is_inproc(s)) { /* All nodes run in this process, so every peer has this binary's feature level. */
            router_core_peer_level(s->core, peer, STORE_GROUP_LEVEL, 0);
        }
        if (mesh_conf_node(s->conf, peer)->role == MESH_STORE) {
            mesh_link_dial(s->link, peer);
        }
    }
    mesh_log(MESH_INFO, "router_started", "version=%s endpoint=%s boot=%016" PRIx64, MESH_VERSION, s->node->endpoint,
             boot);
    return MESH_OK;
}

int router_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin)
{
    serve s = { .conf = conf, .self = self, .node = mesh_conf_node(conf, self), .state = SERVE_RUN };
    mesh_err err = start(&s);
    if (err == MESH_OK) {
        mesh_admin_node node = { s.node->name, s.loop, print_stats, missing, &s, NULL };
        mesh_admin_join(admin, &node);
        mesh_loop_run(s.loop);
        mesh_admin_leave(admin, s.loop);
        mesh_log(MESH_INFO, "router_stopped", "quiet=%d", router_core_is_drained(s.core, mesh_clock_now()));
    } else {
        mesh_log(MESH_ERROR, "router_not_started", "error=%s", mesh_err_name(err));
    }
    mesh_link_destroy(&s.link);
    mesh_hint_socket_destroy(&s.hints);
    router_core_destroy(&s.core);
    router_command_destroy(&s.commands);
    mesh_loop_destroy(&s.loop);
    mesh_out_destroy(&s.out);
    mesh_out_destroy(&s.hints_out);
    return err == MESH_OK ? 0 : 1;
}
