/* `parley config`: validates a config file, or prints its settings, its nodes, a single value or all defaults. */
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "edge/auth/key_files.h"
#include "edge/net/tls.h"
#include "mesh/conf/family_limits.h"
#include "mesh/conf/regions.h"
#include "mesh/s3/s3_provider.h"
#include "push/apns.h"
#include "push/crypt.h"
#include "push/fcm.h"
#include "push/web.h"

static void print_nodes(const mesh_conf *conf)
{
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        printf("%s %s %s", node->name, mesh_role_name(node->role), node->endpoint);
        if (node->role == MESH_STORE) {
            printf(" %u", node->shard);
        }
        putchar('\n');
    }
}

static int print_setting(const mesh_conf *conf, const char *name)
{
    for (unsigned i = 0; mesh_conf_setting(i); i++) {
        if (strcmp(mesh_conf_setting(i)->name, name) == 0) {
            puts(mesh_conf_str(conf, name));
            return 0;
        }
    }
    return cmd_args_fail("unknown setting '%s' (run `parley config defaults` for a list)", name);
}

static int print_defaults(void)
{
    mesh_conf *conf = mesh_conf_new();
    mesh_conf_dump(conf, stdout);
    mesh_conf_destroy(&conf);
    return 0;
}

static void print_problem(void *arg, const char *what)
{
    cmd_args_fail("%s: %s", (const char *)arg, what);
}

static void print_warning(void *arg, const char *what)
{
    fprintf(stderr, "parley: warning: %s: %s\n", (const char *)arg, what);
}

static void print_note(void *arg, const char *note)
{
    (void)arg;
    printf("note: %s\n", note);
}

/* Checks a file that nodes need. Returns 1 if it does not exist, and otherwise 0. A file that is merely unreadable
 * is accepted, because the nodes may run as another user. */
static size_t check_file(const char *conf_path, const char *setting, const char *path)
{
    bool gone = path[0] != '\0' && access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
    if (gone) {
        cmd_args_fail("%s: %s: %s: %s", conf_path, setting, path, strerror(errno));
    }
    return gone;
}

/* The check functions below return the number of problems found. They skip files that this process cannot read, because
 * the node that needs a file may run as another user or on another host. */

static size_t check_certificate(const mesh_conf *conf, const char *conf_path)
{
    const char *cert = mesh_conf_str(conf, "edge.tls_cert");
    edge_tls_problem problem;
    if (cert[0] == '\0' || edge_tls_check(cert, mesh_conf_str(conf, "edge.tls_key"), &problem) != MESH_MALFORMED) {
        return 0;
    }
    cmd_args_fail("%s: %s: %s: %s (%s)", conf_path, problem.file == cert ? "edge.tls_cert" : "edge.tls_key",
                  problem.file, problem.hint, problem.reason);
    return 1;
}

static size_t check_ca_file(const mesh_conf *conf, const char *conf_path, const char *setting)
{
    const char *path = mesh_conf_str(conf, setting);
    if (access(path, R_OK) != 0 || push_crypt_is_ca_file(path)) {
        return 0;
    }
    cmd_args_fail("%s: %s: %s: the file must contain complete PEM certificates, saved as UTF-8", conf_path, setting,
                  path);
    return 1;
}

static size_t report_push_key(const mesh_conf *conf, const char *conf_path, const char *setting, const char *why)
{
    if (why == NULL || access(mesh_conf_str(conf, setting), R_OK) != 0) {
        return 0;
    }
    cmd_args_fail("%s: %s", conf_path, why);
    return 1;
}

static size_t check_push_keys(const mesh_conf *conf, const char *conf_path)
{
    const char *why;
    push_apns *apns = push_apns_new(conf, &why);
    size_t n = report_push_key(conf, conf_path, "push.apns_key_file", why);
    n += report_push_key(conf, conf_path, "push.apns_sandbox_key_file", push_apns_sandbox_problem(apns));
    push_fcm *fcm = push_fcm_new(conf, &why);
    n += report_push_key(conf, conf_path, "push.fcm_account_file", why);
    push_web *web = push_web_new(conf, &why);
    n += report_push_key(conf, conf_path, "push.web_key_file", why);
    char problem[PUSH_STYLE_WHY];
    push_styles *styles = push_style_load(conf, problem);
    n += report_push_key(conf, conf_path, "push.styles_file", problem[0] != '\0' ? problem : NULL);
    push_style_destroy(&styles);
    push_apns_destroy(&apns);
    push_fcm_destroy(&fcm);
    push_web_destroy(&web);
    return n;
}

/* Only warns, because the nodes may have another environment than this command. */
static void check_provider(const mesh_conf *conf, const char *conf_path, const char *section)
{
    mesh_s3_provider provider;
    char why[MESH_S3_PROVIDER_WHY];
    const mesh_s3_source source = mesh_s3_source_of(conf, section);
    if (source != MESH_S3_KEY_FILE && source != MESH_S3_SOURCE_INVALID &&
        !mesh_s3_provider_init(&provider, source, mesh_conf_section_str(conf, section, "s3_region"), why)) {
        fprintf(stderr, "parley: warning: %s: %s.s3_credentials: in this environment, %s\n", conf_path, section, why);
    }
}

static int check(const mesh_conf *conf, const char *path)
{
    size_t n = mesh_conf_check(conf, print_problem, (void *)(uintptr_t)path);
    n += mesh_conf_check_ineffective(conf, print_problem, (void *)(uintptr_t)path);
    const char *web_dir = mesh_conf_str(conf, "edge.web_dir");
    char *page = cmd_data_path(web_dir, "index.html");
    n += check_file(path, "edge.token_key_file", mesh_conf_str(conf, "edge.token_key_file"));
    n += check_file(path, "edge.token_jwks_file", mesh_conf_str(conf, "edge.token_jwks_file"));
    n += check_file(path, "edge.tls_cert", mesh_conf_str(conf, "edge.tls_cert"));
    n += check_file(path, "edge.tls_key", mesh_conf_str(conf, "edge.tls_key"));
    n += check_file(path, "cold.s3_key_file", mesh_conf_str(conf, "cold.s3_key_file"));
    n += check_certificate(conf, path);
    n += check_ca_file(conf, path, "edge.token_jwks_ca_file");
    n += check_ca_file(conf, path, "push.ca_file");
    n += check_ca_file(conf, path, "cold.s3_ca_file");
    n += check_ca_file(conf, path, "media.s3_ca_file");
    n += check_push_keys(conf, path);
    n += web_dir[0] ? check_file(path, "edge.web_dir", page) : 0; /* An empty web_dir disables the web app. */
    free(page);
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        const mesh_hook_conf *hook = mesh_conf_hook(conf, i);
        char setting[sizeof hook->name + sizeof "hook : secret_file"];
        snprintf(setting, sizeof setting, "hook %s: secret_file", hook->name);
        n += check_file(path, setting, hook->secret_file);
    }
    check_provider(conf, path, "cold");
    check_provider(conf, path, "media");
    check_provider(conf, path, "backup");
    edge_key_files_warn(conf, print_warning, (void *)(uintptr_t)path);
    edge_key_files_warn_secrets(conf, print_warning, (void *)(uintptr_t)path);
    mesh_regions_warn(conf, print_warning, (void *)(uintptr_t)path);
    mesh_family_limits_check(conf, print_warning, (void *)(uintptr_t)path);
    mesh_conf_check_streams(conf, print_warning, (void *)(uintptr_t)path);
    mesh_conf_check_encryption(conf, print_warning, (void *)(uintptr_t)path);
    mesh_conf_check_downgrade(conf, mesh_conf_new_settings, print_note, NULL);
    if (n > 0) {
        return 1;
    }
    printf("%s is valid: %zu nodes\n", path, mesh_conf_nodes(conf));
    return 0;
}

int cmd_config_run(int argc, char **argv)
{
    const cmd_option options[] = { { NULL, NULL, NULL, NULL } };
    const char *words[3] = { NULL, NULL, NULL };
    const cmd_args args = { "parley config check FILE | show FILE | nodes FILE | get FILE SECTION.KEY | defaults",
                            "Validates and inspects a cluster config.\n"
                            "check: validate FILE and verify that the files it refers to exist\n"
                            "show: print the effective value of every setting\n"
                            "nodes: print the name, role and endpoint of each node, and the shard of each store\n"
                            "get: print the value of one setting\n"
                            "defaults: print every setting with its default value",
                            options,
                            words,
                            1,
                            3 };
    int code;
    int n = cmd_args_parse(&args, argc, argv, &code);
    if (n < 0) {
        return code;
    }
    const char *what = words[0];
    if (strcmp(what, "defaults") == 0 && n == 1) {
        return print_defaults();
    }
    bool get = strcmp(what, "get") == 0;
    bool known = get || strcmp(what, "check") == 0 || strcmp(what, "show") == 0 || strcmp(what, "nodes") == 0;
    if (!known || n != (get ? 3 : 2)) {
        return cmd_args_fail("usage: %s", args.usage);
    }
    mesh_conf *conf = cmd_data_conf(words[1]);
    if (!conf) {
        return 1;
    }
    code = 0;
    if (get) {
        code = print_setting(conf, words[2]);
    } else if (strcmp(what, "nodes") == 0) {
        print_nodes(conf);
    } else if (strcmp(what, "show") == 0) {
        mesh_conf_dump(conf, stdout);
    } else {
        code = check(conf, words[1]);
    }
    mesh_conf_destroy(&conf);
    return code;
}
