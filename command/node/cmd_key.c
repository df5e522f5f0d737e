/* `parley key`, called from command/main.c: makes, lists and revokes the API keys of the app's backend, in the file of
 * edge.api_key_file. Edges read it again when it has changed. */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/data.h"
#include "edge/auth/api_keys.h"
#include "mesh/clock.h"
#include "mesh/file.h"

#define FILE_SETTING "edge.api_key_file"

typedef struct key_order { /* what was typed */
    const char *dir, *name, *rights, *user, *tenant;
} key_order;

static bool read_file(const char *path, edge_api_keys *keys)
{
    unsigned line;
    mesh_err err = edge_api_keys_read(path, keys, &line);
    if (err == MESH_MALFORMED) {
        cmd_args_fail("%s: line %u is not as `parley key` writes it", path, line);
    } else if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_IO ? strerror(errno) : "too many keys");
    }
    return err == MESH_OK;
}

/* Edges may run as another user, who owns the file or reads it by its group: the new file gets owner and mode of the
 * old one, and the first one those of the token key, which the same edges read. */
static bool replace_file(const mesh_conf *conf, const edge_api_keys *keys)
{
    const char *path = mesh_conf_str(conf, FILE_SETTING);
    struct stat st;
    bool known = stat(path, &st) == 0 || stat(mesh_conf_str(conf, "edge.token_key_file"), &st) == 0;
    mesh_buf text = { 0 };
    edge_api_keys_print(keys, &text);
    bool done = mesh_file_write(path, 0600, mesh_buf_slice(&text)) == MESH_OK;
    mesh_buf_fini(&text);
    if (done && known) {
        done = (chown(path, st.st_uid, st.st_gid) == 0 || errno == EPERM) && chmod(path, st.st_mode & 0777) == 0;
    }
    if (!done) {
        cmd_args_fail("%s: %s", path, strerror(errno));
        return false;
    }
    fprintf(stderr, "%s: written; edges with this file read it within 4 s\n", path);
    return true;
}

/* action: for the audit log. */
static bool write_file(const key_order *order, const char *action, const mesh_conf *conf, const edge_api_keys *keys)
{
    return cmd_audit(order->dir, action, order->name, "asked") &&
           cmd_audit_end(order->dir, action, order->name, replace_file(conf, keys) ? 0 : 1) == 0;
}

static void today(char day[11])
{
    time_t now = (time_t)(mesh_clock_now().wall / 1000);
    struct tm parts;
    gmtime_r(&now, &parts);
    strftime(day, 11, "%Y-%m-%d", &parts);
}

static int make_key(const key_order *order, const mesh_conf *conf, edge_api_keys *keys)
{
    edge_api_key key = { .rights = 0 };
    char text[EDGE_API_KEY_MAX + 1];
    if (!mesh_tenant_valid(order->name)) {
        return cmd_args_fail("'%s' is no name of a key: 1 to 32 of a-z 0-9 -", order->name);
    }
    if (!edge_permissions_parse(order->rights, &key.rights)) {
        return cmd_args_fail("--rights: some of " EDGE_PERMISSIONS_ALL);
    }
    if (!mesh_id_valid(order->user)) {
        return cmd_args_fail("'%s' is no user id: 1 to 64 of A-Z a-z 0-9 _ . : -", order->user);
    }
    if (!mesh_conf_has_tenant(conf, order->tenant)) {
        return cmd_args_fail("this cluster has no tenant '%s'", order->tenant);
    }
    if (edge_api_keys_named(keys, order->name) != NULL) {
        return cmd_args_fail("there is a key '%s' already: revoke it, or take another name", order->name);
    }
    if (keys->n == EDGE_API_KEYS_MAX) {
        return cmd_args_fail("there are %d keys, and no more may be", EDGE_API_KEYS_MAX);
    }
    strcpy(key.name, order->name);
    strcpy(key.user, order->user);
    strcpy(key.tenant, order->tenant);
    today(key.made);
    edge_api_key_make(&key, text);
    keys->all[keys->n++] = key;
    bool done = write_file(order, "key-make", conf, keys);
    if (done) {
        puts(text);
    }
    sodium_memzero(text, sizeof text);
    return done ? 0 : 1;
}

static int revoke_key(const key_order *order, const mesh_conf *conf, edge_api_keys *keys)
{
    const edge_api_key *key = edge_api_keys_named(keys, order->name);
    if (key == NULL) {
        cmd_args_fail("there is no key '%s'", order->name);
        return 1;
    }
    edge_api_keys_revoke(keys, key);
    return write_file(order, "key-revoke", conf, keys) ? 0 : 1;
}

static int list_keys(const edge_api_keys *keys)
{
    for (size_t i = 0; i < keys->n; i++) {
        const edge_api_key *key = &keys->all[i];
        mesh_buf rights = { 0 };
        edge_permissions_print(key->rights, &rights);
        printf("%-20s %s  %s/%s  %.*s\n", key->name, key->made, key->tenant, key->user, (int)rights.size,
               (const char *)rights.data);
        mesh_buf_fini(&rights);
    }
    return 0;
}

static int run(const char *verb, const key_order *order, const mesh_conf *conf)
{
    edge_api_keys keys = { .n = 0 };
    const char *path = mesh_conf_str(conf, FILE_SETTING);
    bool lists = strcmp(verb, "list") == 0;
    if (!lists && strcmp(verb, "make") != 0 && strcmp(verb, "revoke") != 0) {
        return cmd_args_fail("'%s': make, list or revoke", verb);
    }
    if (lists != (order->name == NULL)) {
        return cmd_args_fail(lists ? "list takes no name" : "the name of the key is missing");
    }
    if (path[0] == '\0') {
        return cmd_args_fail(FILE_SETTING " is empty: this cluster takes no API keys");
    }
    if (!read_file(path, &keys)) {
        return 1;
    }
    return lists                       ? list_keys(&keys)
           : strcmp(verb, "make") == 0 ? make_key(order, conf, &keys)
                                       : revoke_key(order, conf, &keys);
}

int cmd_key_run(int argc, char **argv)
{
    key_order order = { .rights = "", .user = "app", .tenant = "default" };
    const char *dir = "data", *words[2] = { NULL, NULL };
    const cmd_option options[] = {
        { "rights", "WORDS", "for make: some of " EDGE_PERMISSIONS_ALL, &order.rights },
        { "user", "USER", "for make: whom the key acts as when a request names nobody (app)", &order.user },
        { "tenant", "TENANT", "for make: whose users it is for (default)", &order.tenant },
        { "data", "DIR", "the cluster's directory (data)", &dir },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = { "parley key make NAME --rights WORDS | list | revoke NAME [options]",
                            "Makes an API key for your backend and prints it, once; lists and revokes such keys.",
                            options,
                            words,
                            1,
                            2 };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    order.dir = dir;
    order.name = words[1];
    mesh_conf *conf = sodium_init() >= 0 ? cmd_data_conf_of(dir) : NULL;
    code = conf != NULL ? run(words[0], &order, conf) : 1;
    mesh_conf_destroy(&conf);
    return code;
}
