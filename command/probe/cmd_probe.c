/* `parley probe`: sends echo messages through every combination of edge and shard, and exports the results. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/probe/edge_host.h"
#include "command/probe/placement.h"
#include "command/probe/report.h"
#include "edge/auth/jwt.h"
#include "mesh/admin/admin.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/conf/pool.h"
#include "mesh/os/log.h"
#include "mesh/os/log_writer.h"
#include "mesh/os/permission.h"
#include "mesh/os/thread.h"

/* The interval between requests for the slot map. Each request opens links to the nodes and closes them again, and the
 * nodes count each closed link as lost. This interval keeps that count well below the threshold of the ParleyLinksFlap
 * alert. */
#define MAP_INTERVAL_MS (5 * 60 * 1000)

typedef struct prober {
    const char *dir;
    mesh_conf *conf;
    probe_settings settings;
    bool once;
    mesh_loop *loop;
    bool running;
    probe_path *paths;
    size_t n_paths;
    probe_slot_map map;
    mesh_ms map_due; /* when to request the slot map; MESH_NEVER if it is never requested */
    uv_work_t fetch; /* requests the slot map on a worker thread, because the request blocks */
    bool fetching;   /* while set, only the worker thread may access `fetched` and `fetch_ok` */
    probe_slot_map fetched;
    bool fetch_ok;
} prober;

static void place_users(prober *p)
{
    for (probe_path *path = p->paths; path < p->paths + p->n_paths; path++) {
        mesh_qid user = probe_placement_user(mesh_conf_hash_key(p->conf), &p->map, path);
        if (strcmp(user.s, path->user.s) != 0) {
            probe_path_set_user(path, &user, mesh_clock_now().mono);
        }
    }
}

static void fetch_map(uv_work_t *work)
{
    prober *p = work->data;
    p->fetch_ok = probe_placement_fetch_map(p->dir, &p->fetched);
}

static void on_map_fetched(uv_work_t *work, int status)
{
    (void)status;
    prober *p = work->data;
    p->fetching = false;
    if (!p->fetch_ok) {
        mesh_log(MESH_WARN, "probe_map_unknown", "reason=%s", "no response from the leader of shard 0");
    } else if (memcmp(&p->map, &p->fetched, sizeof p->map) != 0) {
        p->map = p->fetched;
        place_users(p);
    }
}

static mesh_ms turn(void *arg, mesh_time now)
{
    prober *p = arg;
    if (!p->running) {
        return MESH_NEVER;
    }
    if (now.mono >= p->map_due && !p->fetching && !mesh_loop_stopping()) {
        p->map_due = now.mono + MAP_INTERVAL_MS;
        p->fetching = uv_queue_work(mesh_loop_uv(p->loop), &p->fetch, fetch_map, on_map_fetched) == 0;
    }
    mesh_ms next = p->fetching ? MESH_NEVER : p->map_due;
    bool finished = p->once;
    for (probe_path *path = p->paths; path < p->paths + p->n_paths; path++) {
        if (!p->once || path->results.echoes == 0) {
            next = mesh_earlier(next, probe_path_turn(path, now.mono));
        }
        finished = finished && (path->results.echoes > 0 || path->user.s[0] == '\0');
    }
    if ((finished || mesh_loop_stopping()) && !p->fetching) {
        mesh_loop_stop(p->loop);
    }
    return next;
}

static void print_metrics(void *arg, mesh_buf *out)
{
    const prober *p = arg;
    probe_report_metrics(p->paths, p->n_paths, out);
}

/* Readiness check of the probe process. It always passes, because the probe must keep reporting while the cluster is
 * down. */
static const char *always_ready(void *arg)
{
    (void)arg;
    return NULL;
}

/* Converts an edge's public HTTP(S) URL into its WebSocket URL. */
static bool url_of_edge(const mesh_node_conf *edge, client_url *out)
{
    char text[MESH_NODE_URL_MAX + 16];
    const char *rest = edge->url + strlen("http");
    int length = (int)strlen(rest) - (rest[strlen(rest) - 1] == '/');
    snprintf(text, sizeof text, "ws%.*s/v1/ws", length, rest);
    if (client_url_parse(text, out) != MESH_OK) {
        cmd_args_fail("cannot connect to %s at its url %s: pass --url instead", edge->name, edge->url);
        return false;
    }
    return true;
}

static bool add_paths(prober *p, const char *url)
{
    client_url shared;
    if (!cmd_data_target(url, NULL, p->dir, &shared)) {
        return false;
    }
    size_t shards = mesh_conf_shards(p->conf), behind_shared = 0;
    p->paths = mesh_alloc((mesh_conf_nodes(p->conf) * shards + 1) * sizeof *p->paths);
    for (size_t i = 0; i < mesh_conf_nodes(p->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(p->conf, (mesh_peer)i);
        if (node->role != MESH_EDGE) {
            continue;
        }
        client_url target = shared;
        if (url == NULL && node->url[0] != '\0' && !url_of_edge(node, &target)) {
            return false;
        }
        mesh_host host;
        if (url == NULL && node->url[0] == '\0' && probe_edge_host_find(p->conf, p->dir, node, &host)) {
            snprintf(target.host, sizeof target.host, "%s", host.name);
        }
        p->settings.edges++;
        probe_path path = { .settings = &p->settings, .url = target, .optional = mesh_pool_has(p->conf, node) };
        path.any_edge = path.optional && target.port == shared.port && strcmp(target.host, shared.host) == 0;
        path.edge = path.any_edge ? "pool" : node->name;
        if (path.any_edge && behind_shared++ > 0) {
            continue;
        }
        for (; path.shard < shards; path.shard++) {
            p->paths[p->n_paths++] = path;
        }
    }
    if (p->n_paths == 0) {
        cmd_args_fail("%s lists no edge or no store", mesh_conf_path(p->conf));
    }
    return p->n_paths > 0;
}

/* Assigns a probe user to each path (one edge and one shard). Staggers the paths' first echo messages evenly over
 * settings.interval_ms. */
static void start_paths(prober *p)
{
    bool sharded = mesh_conf_shards(p->conf) > 1;
    bool fetch = sharded && cmd_data_exists(p->dir, "keys/operator.key");
    probe_placement_initial_map(p->conf, &p->map);
    if (sharded && !(fetch && probe_placement_fetch_map(p->dir, &p->map))) {
        mesh_log(MESH_WARN, "probe_map_unknown", "reason=%s",
                 fetch ? "no response from the leader of shard 0" : "keys/operator.key is missing");
    }
    mesh_log_node_set(p->settings.name);
    place_users(p);
    mesh_ms now = mesh_clock_now().mono;
    p->map_due = fetch && !p->once ? now + MAP_INTERVAL_MS : MESH_NEVER;
    p->fetch.data = p;
    for (size_t i = 0; i < p->n_paths; i++) {
        p->paths[i].due = p->once ? now : now + p->settings.interval_ms * (mesh_ms)i / (mesh_ms)p->n_paths;
    }
}

static int run(prober *p, const char *admin_at)
{
    mesh_admin *admin = NULL;
    mesh_log_setup(p->settings.name, p->once ? MESH_ERROR : MESH_INFO);
    mesh_loop_signals();
    mesh_log_writer_start();
    if (!p->once && mesh_admin_new(admin_at, 1, &admin) != MESH_OK) {
        return 1;
    }
    int code = 1;
    mesh_thread_name_pool("probe-map");
    p->loop = mesh_loop_new(turn, p);
    if (client_socket_new(mesh_loop_uv(p->loop), 2 * (unsigned)p->n_paths + 64, &p->settings.socket) == MESH_OK) {
        start_paths(p);
        mesh_admin_join(admin, &(mesh_admin_node){ p->settings.name, p->loop, print_metrics, always_ready, p, NULL });
        p->running = true;
        mesh_loop_run(p->loop);
        p->running = false;
        mesh_admin_leave(admin, p->loop);
        code = p->once && !probe_report_table(p->paths, p->n_paths) ? 1 : 0;
        for (size_t i = 0; i < p->n_paths; i++) {
            probe_path_close(&p->paths[i]);
        }
        client_socket_destroy(&p->settings.socket);
    } else {
        cmd_args_fail("cannot initialize libwebsockets");
    }
    mesh_loop_destroy(&p->loop);
    mesh_admin_destroy(&admin);
    return code;
}

static bool load_cluster(prober *p, mesh_buf *key)
{
    p->conf = cmd_data_conf_of(p->dir);
    if (p->conf == NULL) {
        return false;
    }
    if (mesh_tenant_is_family(p->settings.tenant)) {
        cmd_args_fail("%s is a family: pass --tenant with one of its tenants, such as %.*sprobe", p->settings.tenant,
                      (int)strlen(p->settings.tenant) - 1, p->settings.tenant);
        return false;
    }
    if (!mesh_conf_has_tenant(p->conf, p->settings.tenant)) {
        cmd_args_fail("the cluster has no tenant '%s': pass --tenant with one of: %s", p->settings.tenant,
                      mesh_conf_str(p->conf, "cluster.tenants"));
        return false;
    }
    char *path = cmd_data_token_key(p->dir);
    mesh_err err = edge_jwt_read_key(path, key);
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_IO ? mesh_permission_strerror(path) : edge_jwt_key_error(err));
    }
    free(path);
    p->settings.token_key = mesh_buf_slice(key);
    return err == MESH_OK;
}

int cmd_probe_run(int argc, char **argv)
{
    const char *dir = "data", *url = NULL, *admin = "7900", *name = "probe", *tenant = "default", *interval = NULL,
               *timeout = NULL, *once = NULL;
    const cmd_option options[] = {
        { "data", "DIR", "directory with cluster.conf, its token key and keys/operator.key (default: data)", &dir },
        { "url", "URL", "reach all edges through this URL (default: each edge's url, or edge.host and edge.port)",
          &url },
        { "admin", "ADDRESS", "serve /metrics on this PORT or HOST:PORT (default: 7900)", &admin },
        { "name", "NAME", "name of this probe; each running probe needs its own (default: probe)", &name },
        { "tenant", "TENANT", "tenant of the probe's users (default: default)", &tenant },
        { "interval", "SECONDS", "time between two echoes through the same edge and shard (default: 10)", &interval },
        { "timeout", "SECONDS", "time after which an echo fails; at most the interval (default: 5)", &timeout },
        { "once", NULL, "send one echo on each path, print the results, and exit with status 1 if any failed", &once },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = { "parley probe [options]",
                            "Sends echo messages through every edge and shard, and exports latency and failures to\n"
                            "Prometheus. The messages are stored, expire automatically and trigger no webhooks.",
                            options,
                            NULL,
                            0,
                            0 };
    int code;
    int64_t interval_s, timeout_s;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    if (!cmd_args_int("interval", interval, 10, 1, 3600, &interval_s) ||
        !cmd_args_int("timeout", timeout, interval_s < 5 ? interval_s : 5, 1, interval_s, &timeout_s)) {
        return CMD_EXIT_USAGE;
    }
    if (!mesh_tenant_valid(name)) { /* a probe name has the same syntax as a tenant name */
        return cmd_args_fail("invalid name '%s': use 1 to 32 characters from a-z 0-9 -", name);
    }
    prober *p = mesh_alloc(sizeof *p);
    p->dir = dir;
    p->once = once != NULL;
    p->settings = (probe_settings){
        .name = name, .tenant = tenant, .interval_ms = interval_s * 1000, .timeout_ms = timeout_s * 1000
    };
    mesh_buf key = { 0 };
    code = load_cluster(p, &key) && add_paths(p, url) ? run(p, admin) : CMD_EXIT_USAGE;
    mesh_buf_fini(&key);
    mesh_conf_destroy(&p->conf);
    free(p->paths);
    free(p);
    return code;
}
