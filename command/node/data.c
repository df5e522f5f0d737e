/* Creates the data directory of a new cluster. For an existing cluster, loads the config, issues tokens and determines
 * the client address. */
#include "command/node/data.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/bundle.h"
#include "command/node/local.h"
#include "command/node/paths.h"
#include "edge/auth/jwt.h"
#include "mesh/base/alloc.h"
#include "mesh/conf/environment.h"
#include "mesh/conf/notes.h"
#include "mesh/link/link.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"

#define TOKEN_KEY_BYTES 32
/* Routers and stores listen on loopback ports that start this far above the client port, or this far below it if the
 * client port is 60000 or higher. */
#define PORTS_ABOVE 1000

char *cmd_data_path(const char *dir, const char *name)
{
    size_t size = strlen(dir) + strlen(name) + 2;
    char *path = mesh_alloc(size);
    snprintf(path, size, "%s/%s", dir, name);
    return path;
}

bool cmd_data_exists(const char *dir, const char *name)
{
    char *path = cmd_data_path(dir, name);
    bool there = access(path, F_OK) == 0;
    free(path);
    return there;
}

bool cmd_data_check_restored(const char *dir)
{
    if (!cmd_data_exists(dir, CMD_DATA_RESTORING)) {
        return true;
    }
    cmd_args_fail(
        "a restore into %s has not finished. If it has stopped, run the same `parley restore` command again to "
        "continue it. To give it up, delete %s/" CMD_DATA_RESTORING " and everything else that it has written",
        dir, dir);
    return false;
}

/* ---- creating a cluster ---- */

static void random_hex(char *out, size_t bytes)
{
    int rc = sodium_init();
    if (rc < 0) {
        abort();
    }
    uint8_t *random = mesh_alloc(bytes);
    randombytes_buf(random, bytes);
    sodium_bin2hex(out, 2 * bytes + 1, random, bytes);
    sodium_memzero(random, bytes);
    free(random);
}

/* Copies a node's secret key into the bundle of its host. */
static mesh_err bundle_key(const cmd_data_plan *plan, const char *keys, const char *name, const cmd_layout_host *host)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    mesh_err err = mesh_file_make_dirs(cmd_bundle_path(to, "%s/hosts/%s/keys", plan->dir, host->address));
    cmd_bundle_path(to, "%s/hosts/%s/keys/%s.key", plan->dir, host->address, name);
    return err == MESH_OK ? mesh_file_copy(cmd_bundle_path(from, "%s/%s.key", keys, name), to, 0600) : err;
}

/* Appends one node to the config text. port is 0 if the node does not listen; shard is -1 if it is not a store. host is
 * NULL if the node runs on this host. */
static mesh_err put_node(mesh_buf *text, const cmd_data_plan *plan, const char *keys, const char *role,
                         const char *name, int port, int shard, const cmd_layout_host *host)
{
    char public_key[41] = "";
    mesh_err err = plan->one_process ? MESH_OK : mesh_link_make_key(keys, name, public_key);
    if (err != MESH_OK) {
        return err;
    }
    mesh_buf_printf(text, "    %s\n        role = %s\n", name, role);
    if (port > 0 && plan->one_process) {
        mesh_buf_printf(text, "        endpoint = \"inproc://%s\"\n", name);
    } else if (port > 0) {
        const char *address = host != NULL ? host->address : "127.0.0.1";
        bool ipv6 = strchr(address, ':') != NULL;
        mesh_buf_printf(text, "        endpoint = \"tcp://%s%s%s:%d\"\n", ipv6 ? "[" : "", address, ipv6 ? "]" : "",
                        port);
    }
    if (public_key[0]) {
        mesh_buf_printf(text, "        public_key = \"%s\"\n", public_key);
    }
    if (shard >= 0) {
        mesh_buf_printf(text, "        shard = %d\n", shard);
    }
    if (host != NULL) {
        mesh_buf_printf(text, "        zone = %s\n", host->zone);
    }
    if (host != NULL && plan->layout->has_regions) {
        mesh_buf_printf(text, "        region = %s\n", host->zone);
    }
    return host != NULL ? bundle_key(plan, keys, name, host) : MESH_OK;
}

/* Appends n nodes of one role. port is the first node's port, or 0 if the role does not listen. per_shard is the number
 * of stores per shard, or 0 for other roles. */
static mesh_err put_role(mesh_buf *text, const cmd_data_plan *plan, const char *keys, const char *role, unsigned n,
                         int port, unsigned per_shard)
{
    mesh_err err = MESH_OK;
    for (unsigned i = 0; i < n && err == MESH_OK; i++) {
        char name[MESH_NODE_NAME_MAX + 1];
        snprintf(name, sizeof name, "%s%u", role, i + 1);
        err = put_node(text, plan, keys, role, name, port > 0 ? port + (int)i : 0,
                       per_shard > 0 ? (int)(i / per_shard) : -1,
                       plan->layout != NULL ? cmd_layout_place(plan->layout, role, i, plan->replicas) : NULL);
    }
    return err;
}

static mesh_err put_nodes(mesh_buf *text, const cmd_data_plan *plan, const char *keys)
{
    int base = plan->port < 60000 ? plan->port + PORTS_ABOVE : plan->port - PORTS_ABOVE;
    unsigned stores = plan->shards * plan->replicas;
    mesh_buf_puts(text, "node\n");
    mesh_err err = put_role(text, plan, keys, "store", stores, base, plan->replicas);
    if (err == MESH_OK) {
        err = put_role(text, plan, keys, "router", plan->routers, base + (int)stores, 0);
    }
    if (err == MESH_OK) {
        err = put_role(text, plan, keys, "push", plan->push, base + (int)(stores + plan->routers), 0);
    }
    if (err == MESH_OK) {
        err = put_role(text, plan, keys, "edge", plan->edges, 0, 0);
    }
    return err == MESH_OK && !plan->one_process ? put_node(text, plan, keys, "operator", "operator", 0, -1, NULL) : err;
}

static void put_home_regions(mesh_buf *text, const cmd_data_plan *plan)
{
    mesh_buf_puts(text, "    home_regions = \"");
    for (unsigned i = 0; i < cmd_layout_homes(plan->layout, plan->replicas); i++) {
        mesh_buf_printf(text, "%s%s", i > 0 ? " " : "", plan->layout->hosts[i].zone);
    }
    mesh_buf_puts(text, "\"\n");
}

static mesh_err make_token_key(const char *path)
{
    if (access(path, F_OK) == 0) {
        return MESH_OK;
    }
    char hex[2 * TOKEN_KEY_BYTES + 2];
    random_hex(hex, TOKEN_KEY_BYTES);
    strcat(hex, "\n");
    return mesh_file_write(path, 0600, (mesh_slice){ (const uint8_t *)hex, strlen(hex) });
}

static bool environment_has_cold_bucket(void)
{
    char variable[MESH_VARIABLE_SIZE];
    const char *url = mesh_environment_get("cold.s3_url", variable);
    return url != NULL && url[0] != '\0';
}

static mesh_err make_conf(const cmd_data_plan *plan, const char *conf_path, const char *keys)
{
    char hash_key[33];
    random_hex(hash_key, 16);
    char web[PATH_MAX];
    mesh_buf text = { 0 };
    mesh_buf_printf(&text,
                    "# created by `parley init`; run `parley config defaults` to list every setting\n"
                    "cluster\n    name = \"parley\"\n    hash_key = \"%s\"\n    tenants = \"default\"\n",
                    hash_key);
    if (plan->layout != NULL && plan->layout->has_regions) {
        put_home_regions(&text, plan);
    }
    mesh_err err = put_nodes(&text, plan, keys);
    if (err == MESH_OK) {
        if (plan->one_process && !plan->restored && !environment_has_cold_bucket()) {
            mesh_buf_puts(&text, "cold\n    dir = \"cold\"\n");
        }
        mesh_buf_printf(&text, "edge\n    port = %d\n    token_key_file = \"token.key\"\n", plan->port);
        if (plan->one_process && !plan->restored) {
            mesh_buf_puts(&text, "    encrypt_chats = unmoderated\n");
        }
        if (plan->layout != NULL) {
            mesh_buf_printf(&text, "    host = \"%s\"\n    web_dir = \"/usr/share/parley/web\"\n",
                            cmd_layout_has_ipv6(plan->layout) ? "::" : "0.0.0.0");
        } else if (cmd_paths_web_dir(web, sizeof web)) {
            char quote = strchr(web, '"') ? '\'' : '"';
            mesh_buf_printf(&text, "    web_dir = %c%s%c\n", quote, web, quote);
        }
        if (plan->media != NULL) {
            mesh_buf_printf(&text, "media\n    dir = \"%s\"\n", plan->media);
        }
        err = mesh_file_write(conf_path, 0600, mesh_buf_slice(&text));
    }
    mesh_buf_fini(&text);
    return err;
}

mesh_err cmd_data_create(const cmd_data_plan *plan, char *why, size_t why_size)
{
    char *conf_path = cmd_data_path(plan->dir, "cluster.conf");
    char *keys = cmd_data_path(plan->dir, "keys");
    char *token_key = cmd_data_path(plan->dir, "token.key");
    mesh_err err = MESH_OK;
    if (access(conf_path, F_OK) == 0) {
        snprintf(why, why_size, "%s already exists", conf_path);
        err = MESH_CONFLICT;
    }
    if (err == MESH_OK) {
        err = mesh_file_make_dirs(plan->dir);
    }
    if (err == MESH_OK && !plan->one_process) {
        err = mesh_file_make_dirs(keys);
        if (err == MESH_OK) {
            (void)chmod(keys, 0700);
        }
    }
    if (err == MESH_OK) {
        err = make_token_key(token_key);
    }
    if (err == MESH_OK && plan->media != NULL && plan->media[0] != '/') {
        char *media = cmd_data_path(plan->dir, plan->media);
        err = mesh_file_make_dirs(media);
        free(media);
    }
    if (err == MESH_OK) {
        err = make_conf(plan, conf_path, keys);
    }
    if (err != MESH_OK && err != MESH_CONFLICT) {
        snprintf(why, why_size, "%s: %s", plan->dir, mesh_permission_strerror(plan->dir));
    }
    free(conf_path);
    free(keys);
    free(token_key);
    return err;
}

/* ---- using an existing cluster ---- */

static void warn(void *arg, const char *what)
{
    (void)arg;
    fprintf(stderr, "parley: warning: %s\n", what);
}

void cmd_data_warn_open(const char *path)
{
    unsigned mode;
    struct stat st;
    /* The mode of another user's directory, such as a pod's volume, cannot be changed. New files in it are private. */
    if (geteuid() != 0 && stat(path, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid != geteuid()) {
        return;
    }
    if (mesh_file_is_world_accessible(path, &mode)) {
        fprintf(stderr, "parley: warning: %s is accessible to all users on this host (mode %04o); run chmod o-rwx %s\n",
                path, mode, path);
    }
}

void cmd_data_warn_ineffective(const mesh_conf *conf)
{
    if (conf != NULL) {
        mesh_conf_check_ineffective(conf, warn, NULL);
    }
}

/* Warns about one setting, or about all of them if `setting` is NULL. */
static void warn_of_working_dir(const mesh_conf *conf, const char *setting)
{
    const mesh_note *note;
    for (size_t i = 0; (note = mesh_notes_get(conf, MESH_NOTE_WORKING_DIR, i)) != NULL; i++) {
        if (setting == NULL || strcmp(note->name, setting) == 0) {
            fprintf(stderr,
                    "parley: warning: %s: using %s, which is in the working directory instead of beside %s; write the "
                    "full path in the config\n",
                    note->name, note->text, mesh_conf_path(conf));
        }
    }
}

static void warn_of_ignored(const mesh_conf *conf)
{
    const mesh_note *note;
    for (size_t i = 0; (note = mesh_notes_get(conf, MESH_NOTE_IGNORED, i)) != NULL; i++) {
        fprintf(stderr, "parley: warning: %s: ignored: %s\n", note->name, note->text);
    }
}

/* Limits the warnings about the working directory to `setting`, unless that is NULL. */
static mesh_conf *load_conf(const char *path, const char *setting)
{
    char why[512] = "";
    mesh_conf *conf = mesh_conf_new();
    mesh_err err = mesh_conf_load(conf, path, why, sizeof why);
    if (err != MESH_OK) {
        cmd_args_fail("%s", why[0] ? why : mesh_err_name(err));
        mesh_conf_destroy(&conf);
    } else if (!cmd_paths_resolve(conf, path)) {
        mesh_conf_destroy(&conf);
    } else {
        mesh_conf_check_environment(environ, warn, NULL);
        warn_of_ignored(conf);
        warn_of_working_dir(conf, setting);
    }
    return conf;
}

mesh_conf *cmd_data_conf(const char *path)
{
    return load_conf(path, NULL);
}

mesh_conf *cmd_data_conf_to_restore(const char *path)
{
    return load_conf(path, "store.path");
}

mesh_conf *cmd_data_conf_of(const char *dir)
{
    char *path = cmd_data_path(dir, "cluster.conf");
    mesh_conf *conf = cmd_data_conf(path);
    free(path);
    return conf;
}

bool cmd_data_can_sign(const mesh_conf *conf)
{
    return mesh_conf_str(conf, "edge.token_key_file")[0] != '\0';
}

bool cmd_data_create_token_key(const char *dir)
{
    mesh_conf *conf = cmd_data_conf_of(dir);
    if (conf == NULL) {
        return false;
    }
    const char *path = mesh_conf_str(conf, "edge.token_key_file");
    bool ok = false;
    if (path[0] == '\0') {
        cmd_args_fail("%s does not set edge.token_key_file", mesh_conf_path(conf));
    } else if (access(path, F_OK) == 0) {
        printf("kept %s, which already exists\n", path);
        ok = true;
    } else if (make_token_key(path) == MESH_OK) {
        printf("created %s\n", path);
        ok = true;
    } else {
        cmd_args_fail("%s: %s", path, mesh_permission_strerror(path));
    }
    mesh_conf_destroy(&conf);
    return ok;
}

static void ignore(void *arg, const char *setting)
{
    (void)arg;
    (void)setting;
}

static bool is_readable_key(const char *path)
{
    mesh_buf key = { 0 };
    const bool is_readable = edge_jwt_read_key(path, &key) != MESH_IO;
    mesh_buf_fini(&key);
    return is_readable;
}

char *cmd_data_token_key(const char *dir)
{
    char why[512];
    char *conf_path = cmd_data_path(dir, "cluster.conf");
    mesh_conf *conf = mesh_conf_new();
    const bool is_configured = mesh_conf_load_known(conf, conf_path, ignore, NULL, why, sizeof why) == MESH_OK &&
                               cmd_paths_resolve(conf, conf_path) &&
                               is_readable_key(mesh_conf_str(conf, "edge.token_key_file"));
    if (is_configured) {
        warn_of_working_dir(conf, "edge.token_key_file");
    }
    char *path =
        is_configured ? mesh_strdup(mesh_conf_str(conf, "edge.token_key_file")) : cmd_data_path(dir, "token.key");
    mesh_conf_destroy(&conf);
    free(conf_path);
    return path;
}

static char *make(const char *dir, const char *user, const char *tenant, const char *name, int64_t ttl_s,
                  unsigned flags)
{
    char *path = cmd_data_token_key(dir);
    char *token = NULL;
    mesh_buf key = { 0 };
    mesh_err err = edge_jwt_read_key(path, &key);
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_IO ? mesh_permission_strerror(path) : edge_jwt_key_error(err));
    } else if (!mesh_id_user_valid(user)) {
        cmd_args_fail("invalid user ID '%s': use " MESH_USER_ID_RULE, user);
    } else {
        token = edge_jwt_issue(mesh_buf_slice(&key), user, tenant, name, mesh_clock_now().wall, ttl_s, flags);
    }
    mesh_buf_fini(&key);
    free(path);
    return token;
}

char *cmd_data_token(const char *dir, const char *user, const char *tenant, const char *name, int64_t ttl_s)
{
    return make(dir, user, tenant, name, ttl_s, 0);
}

char *cmd_data_app_token(const char *dir, const char *user, const char *tenant, const char *name)
{
    return make(dir, user, tenant, name, CMD_TOKEN_TTL_S, EDGE_JWT_AS_APP);
}

/* Prefers a listed tenant, so that the probe adds no tenant to a family. */
static void choose_probe_tenant(const char *names, char tenant[MESH_TENANT_MAX + 1])
{
    for (const char *at = names + strspn(names, " "); *at != '\0'; at += strspn(at, " ")) {
        const size_t n = strcspn(at, " *");
        const bool is_family = at[n] == '*';
        snprintf(tenant, MESH_TENANT_MAX + 1, "%.*s%s", (int)n, at, is_family ? MESH_PROBE_USER : "");
        if (!is_family) {
            return;
        }
        at += n + 1;
    }
}

char *cmd_data_probe_token(const char *dir)
{
    char why[512], tenant[MESH_TENANT_MAX + 1] = "";
    char *path = cmd_data_path(dir, "cluster.conf");
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load_known(conf, path, ignore, NULL, why, sizeof why) == MESH_OK &&
        !mesh_conf_lists_tenant(conf, "default")) {
        choose_probe_tenant(mesh_conf_str(conf, "cluster.tenants"), tenant);
    }
    mesh_conf_destroy(&conf);
    free(path);
    return cmd_data_app_token(dir, MESH_PROBE_USER, tenant[0] != '\0' ? tenant : NULL, NULL);
}

char *cmd_data_code(const char *dir, const char *user, const char *name)
{
    return make(dir, user, NULL, name, CMD_CODE_TTL_S, EDGE_JWT_AS_CODE);
}

bool cmd_data_is_wildcard(const char *host)
{
    return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0 || strcmp(host, "*") == 0;
}

client_url cmd_data_edge(const mesh_conf *conf)
{
    client_url url = { .host = "127.0.0.1", .port = (int)mesh_conf_int(conf, "edge.port"), .path = "/v1/ws" };
    const char *host = mesh_conf_str(conf, "edge.host");
    if (!cmd_data_is_wildcard(host) && strlen(host) < sizeof url.host) {
        snprintf(url.host, sizeof url.host, "%s", host);
    }
    return url;
}

static bool target_of_dir(const char *dir, client_url *out)
{
    mesh_conf *conf = cmd_data_conf_of(dir);
    if (!conf) {
        return false;
    }
    *out = cmd_data_edge(conf);
    int port = cmd_local_port(dir);
    out->port = port != 0 ? port : out->port;
    mesh_conf_destroy(&conf);
    return true;
}

bool cmd_data_target(const char *url, const char *port, const char *dir, client_url *out)
{
    client_url target = { .host = "127.0.0.1", .port = 8080, .path = "/v1/ws" };
    int64_t number;
    if (url) {
        if (client_url_parse(url, &target) != MESH_OK) {
            cmd_args_fail("invalid URL %s: expected a form such as ws://127.0.0.1:8080/v1/ws or wss://chat.example.com",
                          url);
            return false;
        }
    } else if (dir && cmd_data_exists(dir, "cluster.conf") && !target_of_dir(dir, &target)) {
        return false;
    }
    if (!url && port) {
        if (!cmd_args_int("port", port, 0, 1, 65535, &number)) {
            return false;
        }
        target.port = (int)number;
    }
    *out = target;
    return true;
}
