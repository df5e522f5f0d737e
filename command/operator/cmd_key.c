/* `parley key`: creates, lists and revokes backend API keys. The keys are stored in edge.api_key_file, which edges
 * reload when it changes. */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/bundle.h"
#include "command/node/data.h"
#include "command/operator/key_user.h"
#include "edge/auth/api_keys.h"
#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"

#define FILE_SETTING "edge.api_key_file"

typedef struct key_args { /* command-line arguments */
    const char *dir, *name, *rights, *user, *tenant;
    bool checks_user; /* --user is given without --app */
} key_args;

static bool parse_rights(const char *list, unsigned *rights)
{
    char *copy = mesh_strdup(list);
    bool ok = true;
    for (char *rest = copy; ok && rest != NULL;) {
        unsigned one = 0;
        ok = edge_permissions_parse(cmd_args_next_item(&rest), &one);
        *rights |= one;
    }
    free(copy);
    return ok;
}

static bool read_file(const char *path, edge_api_keys *keys)
{
    unsigned line;
    mesh_err err = edge_api_keys_read(path, keys, &line);
    if (err == MESH_MALFORMED) {
        cmd_args_fail("%s: line %u is not a valid API key entry", path, line);
    } else if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_IO ? mesh_permission_strerror(path) : "too many keys");
    }
    return err == MESH_OK;
}

/* Rewrites the API key file. The new file keeps the owner and mode of the old one, because edges may run as another
 * user. If there is no old file, the owner and mode are copied from the token key file, which the edges also read. */
static bool replace_file(const mesh_conf *conf, const edge_api_keys *keys)
{
    const char *path = mesh_conf_str(conf, FILE_SETTING);
    const char *model = access(path, F_OK) == 0 ? path : mesh_conf_str(conf, "edge.token_key_file");
    char draft[MESH_FILE_PATH];
    mesh_buf text = { 0 };
    edge_api_keys_print(keys, &text);
    bool done = mesh_file_write(cmd_bundle_path(draft, "%s.next", path), 0600, mesh_buf_slice(&text)) == MESH_OK &&
                cmd_account_copy_access(model, draft) && mesh_file_rename(draft, path) == MESH_OK;
    mesh_buf_fini(&text);
    if (!done) {
        cmd_args_fail("%s: %s", path, mesh_permission_strerror(path));
        return false;
    }
    fprintf(stderr, "%s updated; edges that use this file reload it within 4 s\n", path);
    return true;
}

/* Rewrites the key file and records `action` in the audit log. */
static bool write_file(const key_args *cli, const char *action, const mesh_conf *conf, const edge_api_keys *keys)
{
    return cmd_audit(cli->dir, action, cli->name, "asked") &&
           cmd_audit_end(cli->dir, action, cli->name, replace_file(conf, keys) ? 0 : 1) == 0;
}

static void today(char day[11])
{
    time_t now = (time_t)(mesh_clock_now().wall / 1000);
    struct tm parts;
    gmtime_r(&now, &parts);
    strftime(day, 11, "%Y-%m-%d", &parts);
}

static int make_key(const key_args *cli, const mesh_conf *conf, edge_api_keys *keys)
{
    edge_api_key key = { .rights = 0 };
    char text[EDGE_API_KEY_MAX + 1];
    if (!mesh_tenant_valid(cli->name)) {
        return cmd_args_fail("invalid key name '%s': use 1 to 32 characters from a-z 0-9 -", cli->name);
    }
    if (!parse_rights(cli->rights, &key.rights)) {
        return cmd_args_fail("--rights must list one or more of " EDGE_PERMISSIONS_ALL);
    }
    if (!mesh_id_user_valid(cli->user)) {
        return cmd_args_fail("invalid user ID '%s': use " MESH_USER_ID_RULE, cli->user);
    }
    if (!mesh_conf_has_tenant(conf, cli->tenant)) {
        return cmd_args_fail("unknown tenant '%s': add it to cluster.tenants, and restart the server", cli->tenant);
    }
    /* The check can take long, and a key may be revoked meanwhile, so the file is read again. */
    if (cli->checks_user && (!cmd_key_user_check_free(cli->dir, conf, keys, cli->tenant, cli->user) ||
                             !read_file(mesh_conf_str(conf, FILE_SETTING), keys))) {
        return 1;
    }
    if (edge_api_keys_named(keys, cli->name) != NULL) {
        return cmd_args_fail("key '%s' already exists: revoke it or choose another name", cli->name);
    }
    if (keys->n == EDGE_API_KEYS_MAX) {
        return cmd_args_fail("the limit of %d API keys has been reached: revoke one first", EDGE_API_KEYS_MAX);
    }
    strcpy(key.name, cli->name);
    strcpy(key.user, cli->user);
    strcpy(key.tenant, cli->tenant);
    today(key.created);
    edge_api_key_generate(&key, text);
    keys->all[keys->n++] = key;
    bool done = write_file(cli, "key-make", conf, keys);
    if (done) {
        puts(text);
    }
    sodium_memzero(text, sizeof text);
    return done ? 0 : 1;
}

static int revoke_key(const key_args *cli, const mesh_conf *conf, edge_api_keys *keys)
{
    const edge_api_key *key = edge_api_keys_named(keys, cli->name);
    if (key == NULL) {
        cmd_args_fail("key '%s' not found", cli->name);
        return 1;
    }
    edge_api_keys_revoke(keys, key);
    return write_file(cli, "key-revoke", conf, keys) ? 0 : 1;
}

static int list_keys(const edge_api_keys *keys)
{
    for (size_t i = 0; i < keys->n; i++) {
        const edge_api_key *key = &keys->all[i];
        mesh_buf rights = { 0 };
        edge_permissions_print(key->rights, &rights);
        printf("%-20s %s  %s/%s  %.*s\n", key->name, key->created, key->tenant, key->user, (int)rights.size,
               (const char *)rights.data);
        mesh_buf_fini(&rights);
    }
    return 0;
}

static int run(const char *verb, const key_args *cli, const mesh_conf *conf)
{
    edge_api_keys keys = { .n = 0 };
    const char *path = mesh_conf_str(conf, FILE_SETTING);
    bool lists = strcmp(verb, "list") == 0;
    if (!lists && strcmp(verb, "make") != 0 && strcmp(verb, "revoke") != 0) {
        return cmd_args_fail("unknown action '%s': use make, list or revoke", verb);
    }
    if (lists != (cli->name == NULL)) {
        return cmd_args_fail(lists ? "list does not take a key name" : "a key name is required");
    }
    if (path[0] == '\0') {
        return cmd_args_fail(FILE_SETTING " is empty, so API keys are disabled in this cluster");
    }
    if (!read_file(path, &keys)) {
        return 1;
    }
    return lists                       ? list_keys(&keys)
           : strcmp(verb, "make") == 0 ? make_key(cli, conf, &keys)
                                       : revoke_key(cli, conf, &keys);
}

int cmd_key_run(int argc, char **argv)
{
    key_args cli = { .rights = "", .tenant = "default" };
    const char *dir = "data", *app = NULL, *words[2] = { NULL, NULL };
    const cmd_option options[] = {
        { "rights", "WORDS", "make: permissions of the key, one or more of " EDGE_PERMISSIONS_ALL, &cli.rights },
        { "user", "USER", "make: user that the key acts as when a request specifies none (default: app)", &cli.user },
        { "app", NULL, "make: accept a USER that is in use already, because it is your bot and not a person", &app },
        { "tenant", "TENANT",
          "make: tenant whose users the key can access, or a family such as 'org-*' (default: default)", &cli.tenant },
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = { "parley key make NAME --rights WORDS | list | revoke NAME [options]",
                            "Manages the API keys of your backend.\n"
                            "make: create a key and print it; the key is shown only once\n"
                            "list: print the name, creation date, user and permissions of each key\n"
                            "revoke: revoke a key",
                            options,
                            words,
                            1,
                            2 };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    cli.dir = dir;
    cli.name = words[1];
    /* The default is not checked, or a person who signs up as `app` could keep the backend from getting a key. */
    cli.checks_user = cli.user != NULL && app == NULL;
    if (cli.user == NULL) {
        cli.user = "app";
    }
    mesh_conf *conf = sodium_init() >= 0 ? cmd_data_conf_of(dir) : NULL;
    code = conf != NULL ? run(words[0], &cli, conf) : 1;
    mesh_conf_destroy(&conf);
    return code;
}
