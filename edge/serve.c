/* Event loop of an edge node. It connects the core to the client sockets and to the links to other nodes.
 *
 * Client sockets are read in libuv's poll phase. Each loop iteration (a turn) then receives from the links, runs the
 * core's timers, writes to the clients and sends to other nodes. All messages for one node since the previous
 * iteration are batched into one frame. */
#include "edge/serve.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "edge/api/login.h"
#include "edge/api/revocation_check.h"
#include "edge/auth/key_files.h"
#include "edge/auth/password_worker.h"
#include "edge/common/timezones.h"
#include "edge/facts.h"
#include "edge/handler/moderation.h"
#include "edge/http/http_app_version.h"
#include "edge/http/http_media.h"
#include "edge/limit/rate_tenant.h"
#include "edge/limit/suspension.h"
#include "edge/listener.h"
#include "edge/media/media_sharing.h"
#include "edge/media_check.h"
#include "edge/media_gc.h"
#include "edge/moderation_client.h"
#include "edge/multipart_client.h"
#include "edge/reload.h"
#include "edge/session/stall.h"
#include "edge/ws/ws.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/conf/family_limits.h"
#include "mesh/link/hint_socket.h"
#include "mesh/link/link.h"
#include "mesh/link/pool_members.h"
#include "mesh/os/file.h"
#include "mesh/os/file_guard.h"
#include "mesh/os/log.h"
#include "mesh/os/system.h"
#include "mesh/os/thread.h"
#include "mesh/wire/fault.h"

typedef enum serve_state { SERVE_RUN, SERVE_DRAIN, SERVE_STOPPED } serve_state;

typedef struct serve {
    const mesh_conf *conf;
    const char *name;
    const char *bundled_web_dir;
    serve_state state;
    mesh_ms stop_at;
    edge_reload *reload;
    edge_timezones zones;
    mesh_distances distances;
    edge_media *media;                /* NULL if file storage is disabled */
    edge_media_conns *files;          /* NULL unless files are stored in a directory */
    edge_media_gc *media_gc;          /* NULL if file storage is disabled */
    edge_media_sharing *sharing;      /* NULL unless files are stored in a directory */
    edge_media_check *check;          /* NULL if files are not checked for damage */
    edge_multipart_client *multipart; /* NULL without multipart uploads or probes */
    size_t max_sockets;
    mesh_loop *loop;
    edge_password_worker *passwords;
    edge_moderation_client *moderation; /* NULL if there is no moderation webhook */
    mesh_link *link;
    mesh_hint_socket *hints;
    mesh_out *out;
    edge_core *core;
    edge_http_static *http;
    edge_http_app_version app_version;
    edge_http_conn_handler handler; /* callbacks for the listener */
    edge_listener *listener;
    edge_ws *ws;
    const mesh_admin *admin; /* NULL if there is no admin port */
    mesh_pool_members pool;  /* only the members that a router has reported as vanished */
} serve;

/* ---- mesh link callbacks ---- */

/* Handles an operator command forwarded by a router. */
static void handle_command(serve *s, mesh_peer from, const Mesh__Msg *msg)
{
    bool drain = msg->operate->op == MESH__OPERATE_OP__OPERATE_DRAIN && strcmp(msg->operate->node, s->name) == 0;
    Mesh__Done done = MESH__DONE__INIT;
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_UNKNOWN_TYPE;
    MESH_MSG(yes, DONE, done, &done);
    MESH_MSG(no, FAULT, fault, &fault);
    Mesh__Msg *answer = drain ? &yes : &no;
    answer->corr = msg->corr;
    mesh_out_put(s->out, from, answer);
    if (drain) {
        mesh_log(MESH_INFO, "drained_by", "way=%s", mesh_conf_node(s->conf, from)->name);
        mesh_loop_stop_all();
    }
}

static void record_pool_member(serve *s, const Mesh__PoolMember *member, mesh_time now)
{
    mesh_peer peer = mesh_conf_find(s->conf, member->node);
    if (peer != MESH_NO_PEER) { /* the router may have a newer config */
        mesh_pool_state state = member->vanished ? MESH_POOL_VANISHED : MESH_POOL_UNKNOWN;
        s->pool.by_peer[peer] = (mesh_pool_member){ state, member->started_ms, now.mono };
    }
}

static void prefetch(void *arg, const Mesh__Msg *const *messages, size_t n)
{
    const serve *s = arg;
    edge_core_prefetch(s->core, messages, n);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    serve *s = arg;
    if (msg->body_case == MESH__MSG__BODY_OPERATE) {
        handle_command(s, from, msg);
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_EDGE_STATES && msg->edge_states->member != NULL) {
        record_pool_member(s, msg->edge_states->member, now);
    }
    if (!edge_media_conns_on_response(s->files, msg)) {
        edge_core_message(s->core, from, msg, packed, now, s->out);
    }
}

static void on_up(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    serve *s = arg;
    edge_core_up(s->core, peer, boot, now, s->out);
    mesh_hint_socket_up(s->hints, peer, now);
}

static void on_hints(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    serve *s = arg;
    edge_core_message(s->core, from, msg, packed, now, s->out);
}

static void on_down(void *arg, mesh_peer peer, mesh_time now)
{
    serve *s = arg;
    edge_core_down(s->core, peer, now, s->out);
    mesh_hint_socket_down(s->hints, peer);
}

static void print_stats(void *arg, mesh_buf *out)
{
    serve *s = arg;
    mesh_stats_print(edge_core_stats(s->core), s->name, out);
    edge_moderation_print(s->core, s->name, out);
    edge_ws_print_stats(s->ws, s->name, out);
    edge_listener_print_stats(s->listener, s->name, out);
    edge_media_conns_print_stats(s->files, s->name, out);
    edge_media_check_print_stats(s->check, s->name, out);
    edge_media_gc_print_jobs(s->media_gc, s->name, mesh_clock_now().mono, out);
    mesh_pool_members_print(&s->pool, s->conf, s->name, mesh_clock_now().mono, out);
    mesh_hint_socket_print_stats(s->hints, s->name, out);
    mesh_link_print_stats(s->link, s->name, out);
}

static void print_facts(void *arg, mesh_buf *out)
{
    serve *s = arg;
    edge_facts_print(s->core, s->media, s->max_sockets, &s->app_version, out);
    edge_media_sharing_report(s->sharing, out);
    edge_media_check_print_facts(s->check, out);
}

static const char *not_ready_reason(void *arg)
{
    const serve *s = arg;
    if (!edge_core_connected(s->core)) {
        return "no router of the ring is up";
    }
    if (!edge_core_healthy(s->core)) {
        return "cut off from a part of the cluster";
    }
    return edge_listener_accepts(s->listener) ? NULL : "the socket limit is reached";
}

/* ---- client socket callbacks ---- */

static bool is_ready(void *arg)
{
    const serve *s = arg;
    return edge_core_healthy(s->core);
}

static mesh_err on_open(void *arg, const edge_http_head *head, edge_session_id *session_p)
{
    serve *s = arg;
    char token[EDGE_HTTP_HEAD_TOKEN_MAX + 1];
    memcpy(token, head->token.size > 0 ? (const char *)head->token.data : "", head->token.size);
    token[head->token.size] = '\0';
    mesh_err err =
        edge_core_open(s->core, head->kind, head->token.size > 0 ? token : NULL, mesh_clock_now(), session_p);
    sodium_memzero(token, sizeof token);
    if (err == MESH_OK) {
        edge_core_set_address(s->core, *session_p, head->address);
    }
    return err;
}

static void on_adopt(void *arg, edge_session_id session, edge_codec_kind kind, int fd, edge_conn_limit *address,
                     mesh_slice request)
{
    serve *s = arg;
    edge_ws_adopt(s->ws, session, kind, fd, address, request);
}

static void on_file(void *arg, int fd, edge_conn_limit *address, mesh_slice request)
{
    serve *s = arg;
    edge_media_conns_add(s->files, fd, address, request);
}

static bool are_files_stuck(void *arg)
{
    const serve *s = arg;
    return edge_media_conns_are_stuck(s->files, mesh_clock_now().mono);
}

/* Returns the size limit for a request body: EDGE_FRAME_MAX with a valid token, and otherwise the size limit of a hello
 * frame. */
static size_t body_max(void *arg, const edge_http_head *head)
{
    const serve *s = arg;
    /* A valid token only raises the limit, so skip the token check if the body fits the lower limit. `length` is 0 if
     * the client did not declare a length. */
    if (head->length > 0 && head->length <= EDGE_HELLO_FRAME_MAX) {
        return EDGE_HELLO_FRAME_MAX;
    }
    edge_reload_new_api_key(s->reload, head->token);
    bool valid = edge_api_request_has_valid_token(s->core, head->token, head->address, mesh_clock_now());
    return valid ? EDGE_FRAME_MAX : EDGE_HELLO_FRAME_MAX;
}

static mesh_err on_api_request(void *arg, uint64_t caller, const edge_http_head *head, mesh_slice body)
{
    serve *s = arg;
    edge_api_request call = { .caller = caller,
                              .get = head->method == EDGE_GET,
                              .name = edge_http_head_api_path(head),
                              .query = head->query,
                              .token = head->token,
                              .address = head->address,
                              .last_event = head->last_event,
                              .gzip = edge_http_head_accepts_gzip(head),
                              .codec = edge_http_head_is(head->content_type, "application/x-protobuf") ? EDGE_PROTOBUF
                                                                                                       : EDGE_JSON,
                              .body = body };
    edge_reload_new_api_key(s->reload, head->token);
    return edge_api_request_take(s->core, &call, mesh_clock_now(), s->out);
}

static void on_gone(void *arg, uint64_t caller)
{
    serve *s = arg;
    edge_api_request_gone(s->core, caller, mesh_clock_now(), s->out);
}

static void send_api_responses(serve *s, mesh_time now)
{
    edge_reply reply;
    while (edge_api_request_next(s->core, now, s->out, &reply)) {
        edge_listener_reply(s->listener, &reply);
    }
}

static void on_password(void *arg, edge_password_job **job_p)
{
    serve *s = arg;
    edge_login_job_done(s->core, job_p, mesh_clock_now(), s->out);
}

static void check_passwords(serve *s)
{
    edge_password_job *job = edge_password_worker_idle(s->passwords) ? edge_login_next(s->core) : NULL;
    if (job != NULL) {
        edge_password_worker_start(s->passwords, job);
    }
}

static void on_release(void *arg, edge_conn_limit *address)
{
    serve *s = arg;
    edge_listener_release(s->listener, address);
}

/* ---- event loop ---- */

static void start_drain(serve *s, mesh_time now)
{
    mesh_log(MESH_INFO, "edge_draining", "sockets=%zu sessions=%zu", edge_ws_sockets(s->ws),
             edge_core_sessions(s->core));
    s->state = SERVE_DRAIN;
    s->stop_at = now.mono + EDGE_STOP_MS;
    edge_listener_stop(s->listener);
    edge_core_drain(s->core, now);
}

/* Notifies the routers (router/pool.h) before the cleanup, which can take long enough for the links to time out. */
static void finish_drain(serve *s, mesh_time now)
{
    Mesh__EdgeState state = MESH__EDGE_STATE__INIT;
    state.closed = true;
    state.drained = true;
    MESH_MSG(msg, EDGE_STATE, edge_state, &state);
    for (mesh_peer peer = 0; peer < mesh_conf_nodes(s->conf); peer++) {
        if (mesh_conf_node(s->conf, peer)->role == MESH_ROUTER) {
            mesh_out_put(s->out, peer, &msg);
        }
    }
    mesh_link_send(s->link, s->out, now);
    s->state = SERVE_STOPPED;
    mesh_loop_stop(s->loop);
}

static mesh_ms turn(void *arg, mesh_time now)
{
    serve *s = arg;
    if (s->state == SERVE_STOPPED) { /* the edge has stopped; the loop keeps running only to close libuv handles */
        return MESH_NEVER;
    }
    if (s->state == SERVE_RUN && mesh_loop_stopping()) {
        start_drain(s, now);
    }
    mesh_ms next = edge_stall_tick(s->core, now.mono);
    if (mesh_link_reload(s->link)) {
        edge_core_nodes_added(s->core, now, s->out);
    }
    bool more = mesh_link_receive(s->link, now);
    more = mesh_hint_socket_receive(s->hints, now) || more;
    next = mesh_earlier(next, edge_reload_tick(s->reload, now.mono));
    next = mesh_earlier(next, edge_api_request_release_held(s->core, now, s->out));
    next = mesh_earlier(next, edge_core_turn(s->core, now, s->out));
    edge_moderation_client_turn(s->moderation, now);
    edge_ws_flush(s->ws, now);
    send_api_responses(s, now);
    check_passwords(s);
    mesh_link_send(s->link, s->out, now);
    edge_ws_resume(s->ws);
    next = mesh_earlier(next, mesh_link_tick(s->link, now));
    next = mesh_earlier(next, mesh_hint_socket_tick(s->hints, now));
    next = mesh_earlier(next, edge_listener_tick(s->listener, now.mono));
    next = mesh_earlier(next, edge_ws_tick(s->ws, now));
    next = mesh_earlier(next, edge_media_conns_tick(s->files, now.mono));
    next = mesh_earlier(next, edge_media_tick(s->media, now.mono));
    next = mesh_earlier(next, edge_media_gc_turn(s->media_gc, now));
    next = mesh_earlier(next, edge_media_check_turn(s->check, now.mono));
    edge_multipart_client_turn(s->multipart);
    /* Call edge_reload_tick a second time. edge_ws_resume may have handled input whose token has an unknown key,
     * which should start a key fetch. */
    next = mesh_earlier(next, edge_reload_tick(s->reload, now.mono));
    if (s->state == SERVE_DRAIN) {
        size_t left = edge_ws_sockets(s->ws) + edge_core_sessions(s->core) + edge_media_conns_count(s->files);
        if (left == 0 || now.mono >= s->stop_at) {
            finish_drain(s, now);
        }
        next = mesh_earlier(next, s->stop_at);
    }
    return more ? now.mono : next;
}

/* ---- start and stop ---- */

static bool has_tls(const mesh_conf *conf)
{
    return mesh_conf_str(conf, "edge.tls_cert")[0] != '\0';
}

static size_t max_sockets(const mesh_conf *conf, size_t files)
{
    return mesh_min((size_t)mesh_conf_int(conf, "edge.max_sockets"), edge_listener_capacity(files, has_tls(conf)));
}

size_t edge_serve_spare_files(const mesh_conf *conf)
{
    const size_t files = mesh_system_file_limit();
    return files - max_sockets(conf, files) * (has_tls(conf) ? EDGE_TLS_FILES : 1);
}

static void check_app_version(serve *s, const char *web_dir)
{
    edge_http_app_version *version = &s->app_version;
    edge_http_app_version_compare(web_dir, s->bundled_web_dir, version);
    if (version->differs) {
        mesh_log(MESH_WARN, "web_app_version_differs", "dir=%s app_version=%s server_version=%s next=%s", web_dir,
                 version->app, version->server, version->advice);
    }
}

static mesh_err start_http(serve *s)
{
    const char *web_dir = mesh_conf_str(s->conf, "edge.web_dir");
    mesh_err err = edge_http_static_new(web_dir, &s->http);
    if (err == MESH_IO) { /* the edge can run without the web app */
        mesh_log(MESH_WARN, "web_dir_unreadable", "dir=%s", web_dir);
        err = edge_http_static_new("", &s->http);
    } else if (err == MESH_OK) {
        check_app_version(s, web_dir);
    }
    if (err == MESH_OK) {
        edge_http_static_allow(s->http, mesh_conf_str(s->conf, "media.s3_url"));
    }
    return err;
}

static uint64_t check_uploader(void *arg, const char *user)
{
    serve *s = arg;
    return edge_revocation_check_ban(s->core, user, s->out);
}

static size_t max_transfers(void *arg, const char *user)
{
    const serve *s = arg;
    return edge_rate_tenant_transfers(s->core, user);
}

static bool is_suspended(void *arg, const char *user)
{
    const serve *s = arg;
    return edge_suspension_covers(s->core, user);
}

static void on_damage_record(void *arg)
{
    serve *s = arg;
    edge_media_check_recount(s->check);
}

static void start_files(serve *s)
{
    uv_loop_t *uv = mesh_loop_uv(s->loop);
    if (s->media != NULL) {
        mesh_thread_name_pool("edge-files");
    }
    edge_handle_media_open(s->core, s->media);
    s->check = edge_media_check_new(uv, s->conf, s->media, s->name);
    s->multipart = edge_multipart_client_new(uv, s->media, s->core, s->out);
    if (s->media != NULL) {
        s->media_gc = edge_media_gc_new(uv, s->conf, s->media, s->check, s->core, s->out);
    }
    if (edge_media_get_dir(s->media) != NULL) {
        edge_media_conns_conf conf = { .uv = uv,
                                       .media = s->media,
                                       .release = on_release,
                                       .release_arg = s,
                                       .check_user = check_uploader,
                                       .max_transfers = max_transfers,
                                       .is_suspended = is_suspended,
                                       .on_record = on_damage_record };
        s->files = edge_media_conns_new(&conf);
        edge_media_gc_measure(s->media_gc, edge_media_conns_dir_wait(s->files));
        s->sharing = edge_media_sharing_new(uv, edge_media_get_dir(s->media), s->name);
    }
}

static mesh_err start_sockets(serve *s)
{
    s->handler = (edge_http_conn_handler){ .open = on_open,
                                           .adopt = on_adopt,
                                           .file = s->files != NULL ? on_file : NULL,
                                           .body_max = body_max,
                                           .submit = on_api_request,
                                           .disconnected = on_gone,
                                           .metrics = print_stats,
                                           .ready = is_ready,
                                           .files_stuck = are_files_stuck };
    uv_loop_t *uv = mesh_loop_uv(s->loop);
    edge_ws_conf ws_conf = { .uv = uv, .core = s->core, .out = s->out, .release = on_release, .release_arg = s };
    edge_listener_conf conf = { .uv = uv,
                                .host = mesh_system_listen_host(mesh_conf_str(s->conf, "edge.host")),
                                .port = (int)mesh_conf_int(s->conf, "edge.port"),
                                .reuse_port = mesh_conf_int(s->conf, "edge.reuse_port") != 0,
                                .max_sockets = max_sockets(s->conf, mesh_system_file_limit()),
                                .max_per_address = (size_t)mesh_conf_int(s->conf, "edge.max_sockets_per_address"),
                                .tls_cert = mesh_conf_str(s->conf, "edge.tls_cert"),
                                .tls_key = mesh_conf_str(s->conf, "edge.tls_key"),
                                .proxy_protocol = mesh_conf_int(s->conf, "edge.proxy_protocol") != 0,
                                .origins = mesh_conf_str(s->conf, "edge.origins"),
                                .http = s->http,
                                .admin_url = s->admin != NULL ? mesh_admin_url(s->admin) : NULL };
    s->max_sockets = conf.max_sockets;
    edge_core_set_sockets(s->core, conf.max_sockets);
    mesh_err err = mesh_ip_filter_parse(mesh_conf_str(s->conf, "edge.trusted_proxies"), &conf.proxies);
    assert(err == MESH_OK); /* validated when the config was loaded */
    err = edge_ws_new(&ws_conf, &s->ws);
    if (err == MESH_OK) {
        err = edge_listener_new(&conf, &s->handler, s, &s->listener);
    }
    if (err == MESH_OK) {
        edge_ws_set_tls(s->ws, edge_listener_tls(s->listener));
        edge_reload_set_listener(s->reload, s->listener);
        char url[192];
        snprintf(url, sizeof url, strchr(conf.host, ':') ? "http%s://[%s]:%d/" : "http%s://%s:%d/",
                 conf.tls_cert[0] != '\0' ? "s" : "", conf.host, edge_listener_port(s->listener));
        mesh_log(MESH_INFO, "edge_started", "url=%s max_sockets=%zu files=%zu", url, conf.max_sockets,
                 edge_http_static_files(s->http));
    }
    return err;
}

static void log_family_setting(void *arg, const char *what)
{
    (void)arg;
    mesh_log(MESH_WARN, "family_setting_unsafe", "advice=%s", what);
}

static void log_unsafe_setting(void *arg, const char *what)
{
    (void)arg;
    mesh_log(MESH_WARN, "token_setting_unsafe", "advice=%s", what);
}

static mesh_err start(serve *s, mesh_peer self)
{
    static const mesh_link_handler handler = { .prefetch = prefetch,
                                               .message = on_message,
                                               .up = on_up,
                                               .down = on_down,
                                               .stats = print_stats,
                                               .facts = print_facts };
    edge_key_files_warn(s->conf, log_unsafe_setting, NULL);
    mesh_family_limits_check(s->conf, log_family_setting, NULL);
    edge_jwt_keys *keys = NULL;
    mesh_err err = edge_key_files_read(s->conf, (mesh_slice){ 0 }, &keys);
    if (err == MESH_OK) {
        err = start_http(s);
    }
    if (err == MESH_OK) {
        err = edge_media_new(s->conf, &s->media);
    }
    if (err != MESH_OK) {
        edge_jwt_keys_destroy(&keys);
        return err;
    }
    s->out = mesh_out_new(mesh_conf_capacity(s->conf));
    s->loop = mesh_loop_new(turn, s);
    char zones[MESH_FILE_PATH];
    (void)snprintf(zones, sizeof zones, "%s/" EDGE_TIMEZONES_FILE, mesh_system_zone_dir());
    edge_timezones_open(&s->zones, zones);
    edge_core_conf core_conf = {
        .conf = s->conf,
        .self = self,
        .seed = mesh_rand_seed(),
        .keys = keys,
        .zones = s->zones.names,
        .distances = &s->distances,
    };
    s->core = edge_core_new(&core_conf, mesh_clock_now());
    s->reload = edge_reload_new(s->loop, s->conf, s->core);
    s->passwords = edge_password_worker_new(s->loop, on_password, s);
    s->moderation = edge_moderation_client_new(s->loop, s->conf, s->core, s->out);
    start_files(s);
    s->hints = mesh_hint_socket_new(s->loop, s->conf, self, on_hints, s);
    err = mesh_link_new(s->loop, s->conf, self, mesh_rand_seed(), &handler, s, &s->link);
    if (err == MESH_OK) {
        mesh_link_measure(s->link, &s->distances);
        err = edge_reload_api_keys(s->reload);
    }
    if (err == MESH_OK) {
        err = start_sockets(s);
    }
    for (mesh_peer peer = 0; err == MESH_OK && peer < mesh_conf_nodes(s->conf); peer++) {
        if (mesh_conf_node(s->conf, peer)->role == MESH_ROUTER) {
            mesh_link_dial(s->link, peer);
        }
    }
    return err;
}

static void stop(serve *s)
{
    s->state = SERVE_STOPPED;
    if (s->core) {
        edge_multipart_client_destroy(&s->multipart);
        edge_media_gc_destroy(&s->media_gc);
        edge_media_check_destroy(&s->check);
        edge_media_sharing_destroy(&s->sharing);
        edge_media_conns_destroy(&s->files);
        edge_ws_destroy(&s->ws); /* Close the WebSockets first: they refer to the core and to the listener. */
        edge_listener_destroy(&s->listener);
        if (s->link) {
            mesh_link_send(s->link, s->out, mesh_clock_now());
            mesh_link_destroy(&s->link);
        }
        mesh_hint_socket_destroy(&s->hints);
        edge_moderation_client_destroy(&s->moderation);
        edge_core_destroy(&s->core);
        edge_reload_destroy(&s->reload);
        edge_password_worker_destroy(&s->passwords);
        mesh_loop_destroy(&s->loop);
        mesh_out_destroy(&s->out);
    }
    edge_timezones_close(&s->zones);
    edge_media_destroy(&s->media);
    edge_http_static_destroy(&s->http);
}

int edge_serve_run(const mesh_conf *conf, mesh_peer self, mesh_admin *admin, const char *bundled_web_dir)
{
    serve s = { .conf = conf,
                .name = mesh_conf_node(conf, self)->name,
                .bundled_web_dir = bundled_web_dir,
                .state = SERVE_RUN,
                .admin = admin };
    mesh_err err = start(&s, self);
    if (err == MESH_OK) {
        mesh_admin_node node = { s.name, s.loop, print_stats, not_ready_reason, &s, NULL };
        mesh_admin_join(admin, &node);
        mesh_file_guard_enter();
        mesh_loop_run(s.loop);
        mesh_file_guard_leave();
        mesh_admin_leave(admin, s.loop);
        mesh_log(MESH_INFO, "edge_stopped", "sockets=%zu", edge_ws_sockets(s.ws));
    } else {
        mesh_log(MESH_ERROR, "edge_not_started", "error=%s", mesh_err_name(err));
    }
    stop(&s);
    return err == MESH_OK ? 0 : 1;
}
