/* Event loop of a push node: connects to the stores, runs their push and webhook jobs, and returns the results. */
#include "push/serve.h"

#include <inttypes.h>

#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/link/link.h"
#include "mesh/os/file_guard.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "mesh/wire/fault.h"
#include "push/gateway.h"
#include "push/webhook.h"

typedef struct serve {
    const mesh_conf *conf;
    const char *name;
    unsigned stores_up;
    mesh_ms stop_at; /* shutdown deadline; MESH_NEVER while running */
    mesh_loop *loop;
    mesh_link *link;
    mesh_out *out;
    push_gateway *gateway;
    push_core *core; /* owned by the gateway */
    push_webhooks *hooks;
} serve;

/* Handles an operator's command; only `drain` is supported. No permission check is needed here, because the link layer
 * accepts commands only from operators. */
static void handle_command(serve *s, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Done done = MESH__DONE__INIT;
    Mesh__Fault fault = MESH__FAULT__INIT;
    MESH_MSG(answer, DONE, done, &done);
    answer.corr = msg->corr;
    if (msg->operate->op == MESH__OPERATE_OP__OPERATE_DRAIN) {
        mesh_log(MESH_INFO, "drained_by", "operator=%s", mesh_conf_node(s->conf, from)->name);
        mesh_loop_stop_all();
    } else {
        fault.code = FAULT_UNKNOWN_TYPE;
        answer.body_case = MESH__MSG__BODY_FAULT;
        answer.fault = &fault;
    }
    mesh_out_put(s->out, from, &answer);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    serve *s = arg;
    if (msg->body_case == MESH__MSG__BODY_PUSH_JOB) {
        push_core_job(s->core, from, msg, packed, now, s->out);
    } else if (msg->body_case == MESH__MSG__BODY_HOOK_JOB) {
        push_webhook_job(s->hooks, from, msg, now);
    } else if (msg->body_case == MESH__MSG__BODY_OPERATE) {
        handle_command(s, from, msg);
    }
}

static void on_up(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    serve *s = arg;
    (void)boot;
    (void)now;
    s->stores_up += mesh_conf_node(s->conf, peer)->role == MESH_STORE;
}

static void on_down(void *arg, mesh_peer peer, mesh_time now)
{
    serve *s = arg;
    (void)now;
    s->stores_up -= mesh_conf_node(s->conf, peer)->role == MESH_STORE;
    push_core_down(s->core, peer);
    push_webhook_down(s->hooks, peer);
}

static void print_stats(void *arg, mesh_buf *out)
{
    serve *s = arg;
    push_core_print_stats(s->core, s->name, out);
    mesh_link_print_stats(s->link, s->name, out);
}

static const char *not_ready_reason(void *arg)
{
    const serve *s = arg;
    return s->stores_up > 0 ? NULL : "no store";
}

static void check_stop(serve *s, mesh_time now)
{
    if (s->stop_at == MESH_NEVER && mesh_loop_stopping()) {
        s->stop_at = now.mono + PUSH_STOP_MS;
        push_core_stop(s->core);
    }
}

static bool is_quiet(const serve *s)
{
    return push_core_is_idle(s->core) && push_webhook_is_idle(s->hooks);
}

static mesh_ms turn(void *arg, mesh_time now)
{
    serve *s = arg;
    (void)mesh_link_reload(s->link);
    bool more = mesh_link_receive(s->link, now);
    mesh_ms next = mesh_link_tick(s->link, now);
    check_stop(s, now);
    next = mesh_earlier(next, push_core_turn(s->core, now, s->out));
    push_gateway_send(s->gateway, now);
    push_webhook_turn(s->hooks, now.mono);
    mesh_link_send(s->link, s->out, now);
    bool stops = s->stop_at != MESH_NEVER;
    if (now.mono >= s->stop_at || (stops && (s->stores_up == 0 || is_quiet(s)))) {
        mesh_loop_stop(s->loop);
        return MESH_NEVER;
    }
    return more ? now.mono : mesh_earlier(next, s->stop_at);
}

static mesh_err start(serve *s, mesh_peer self)
{
    static const mesh_link_handler handler = {
        .message = on_message, .up = on_up, .down = on_down, .stats = print_stats
    };
    uint64_t boot = mesh_rand_seed();
    s->out = mesh_out_new(mesh_conf_peers(s->conf));
    s->loop = mesh_loop_new(turn, s);
    mesh_err err = push_gateway_new(s->loop, s->conf, s->out, &s->gateway);
    if (err != MESH_OK) {
        return err;
    }
    s->core = push_gateway_core(s->gateway);
    err = push_webhook_new(s->loop, s->conf, s->out, &s->hooks);
    if (err != MESH_OK) {
        return err;
    }
    err = mesh_link_new(s->loop, s->conf, self, boot, &handler, s, &s->link);
    if (err != MESH_OK) {
        return err;
    }
    for (mesh_peer peer = 0; peer < mesh_conf_nodes(s->conf); peer++) {
        if (mesh_conf_node(s->conf, peer)->role == MESH_STORE) {
            mesh_link_dial(s->link, peer);
        }
    }
    mesh_log(MESH_INFO, "push_started", "version=%s boot=%016" PRIx64, MESH_VERSION, boot);
    return MESH_OK;
}

int push_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin)
{
    serve s = { .conf = conf, .name = mesh_conf_node(conf, self)->name, .stop_at = MESH_NEVER };
    mesh_err err = start(&s, self);
    if (err == MESH_OK) {
        mesh_admin_node node = { s.name, s.loop, print_stats, not_ready_reason, &s, NULL };
        mesh_admin_join(admin, &node);
        mesh_file_guard_enter();
        mesh_loop_run(s.loop);
        mesh_file_guard_leave();
        mesh_admin_leave(admin, s.loop);
        mesh_log(MESH_INFO, "push_stopped", "quiet=%d", is_quiet(&s));
    } else {
        mesh_log(MESH_ERROR, "push_not_started", "error=%s", mesh_err_name(err));
    }
    mesh_link_destroy(&s.link);
    push_gateway_destroy(&s.gateway);
    push_webhook_destroy(&s.hooks);
    mesh_loop_destroy(&s.loop);
    mesh_out_destroy(&s.out);
    return err == MESH_OK ? 0 : 1;
}
