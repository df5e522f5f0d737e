/* Adds a node to a config file and preserves every other byte. Used by the `parley cluster` commands. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/conf_mount.h"
#include "command/node/data.h"
#include "command/node/install.h"
#include "command/node/paths.h"
#include "command/operator/cluster.h"
#include "mesh/base/alloc.h"
#include "mesh/link/link.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/os/text_file.h"

#define FILE_MAX (1024 * 1024)

/* ---- text ---- */

static size_t line_size(const char *line)
{
    size_t n = strcspn(line, "\n");
    return line[n] == '\n' ? n + 1 : n;
}

static bool is_node_section(const char *line)
{
    return strncmp(line, "node", 4) == 0 && strspn(line + 4, " \t") == strcspn(line + 4, "\n#");
}

static bool begins_section(const char *line)
{
    return strchr(" \t\n#", line[0]) == NULL;
}

static void put_node(mesh_buf *out, const mesh_node_conf *node)
{
    mesh_buf_printf(out, "    %s\n        role = %s\n", node->name, mesh_role_name(node->role));
    if (node->endpoint[0] != '\0') {
        mesh_buf_printf(out, "        endpoint = \"%s\"\n", node->endpoint);
    }
    mesh_buf_printf(out, "        public_key = \"%s\"\n", node->public_key);
    if (node->zone[0] != '\0') {
        mesh_buf_printf(out, "        zone = %s\n", node->zone);
    }
    if (node->region[0] != '\0') {
        mesh_buf_printf(out, "        region = %s\n", node->region);
    }
    if (node->role == MESH_STORE) {
        mesh_buf_printf(out, "        shard = %u\n", node->shard);
    }
}

bool cmd_cluster_insert(const char *text, const mesh_node_conf *node, mesh_buf *out)
{
    const char *end = NULL; /* end of the section's last line that is neither empty nor a comment */
    bool inside = false;
    for (const char *line = text; *line != '\0'; line += line_size(line)) {
        if (begins_section(line)) {
            inside = is_node_section(line);
        }
        if (inside && line[strspn(line, " \t")] != '\n' && line[0] != '#') {
            end = line + line_size(line);
        }
    }
    if (end == NULL) {
        return false;
    }
    mesh_buf_put(out, text, (size_t)(end - text));
    mesh_buf_puts(out, end[-1] == '\n' ? "" : "\n");
    put_node(out, node);
    mesh_buf_puts(out, end);
    return true;
}

/* ---- files ---- */

char *cmd_cluster_read_conf(const char *path)
{
    mesh_buf text = { 0 };
    cmd_account_limit_reads(NULL);
    mesh_err err = mesh_text_file_read(path, FILE_MAX, &text);
    cmd_account_allow_reads();
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_TOO_BIG ? "larger than 1 MiB" : mesh_permission_strerror(path));
        mesh_buf_fini(&text);
        return NULL;
    }
    mesh_buf_put(&text, "", 1);
    return (char *)text.data;
}

static void hint(void *arg, const char *what)
{
    (void)arg;
    printf("to do: %s\n", what);
}

/* Returns true if the edited copy of the config, at path `draft`, can be loaded. Problems that mesh_conf_check finds
 * are only printed, because a new shard is incomplete until all its stores have been added. */
static bool check(const char *draft)
{
    mesh_conf *conf = cmd_data_conf(draft);
    if (conf != NULL) {
        (void)mesh_conf_check(conf, hint, NULL);
    }
    bool ok = conf != NULL;
    mesh_conf_destroy(&conf);
    return ok;
}

bool cmd_cluster_write_conf(const char *path, const char *text)
{
    char *draft = mesh_alloc(strlen(path) + 6);
    sprintf(draft, "%s.next", path);
    bool ok = mesh_file_write(draft, 0600, (mesh_slice){ (const uint8_t *)text, strlen(text) }) == MESH_OK &&
              cmd_account_copy_access(path, draft);
    if (!ok) {
        cmd_args_fail("%s: %s", draft, mesh_permission_strerror(draft));
    }
    ok = ok && check(draft);
    if (ok && mesh_file_rename(draft, path) != MESH_OK) {
        ok = cmd_conf_mount_fail(path, text);
    }
    if (!ok) {
        (void)unlink(draft);
    }
    free(draft);
    return ok;
}

static bool put_in_place(const char *path, const char *text, const mesh_node_conf *node)
{
    mesh_buf next = { 0 };
    bool ok = cmd_cluster_insert(text, node, &next);
    if (!ok) {
        cmd_args_fail("%s: the config has no node section", path);
    }
    mesh_buf_put(&next, "", 1);
    ok = ok && cmd_cluster_write_conf(path, (const char *)next.data);
    mesh_buf_fini(&next);
    return ok;
}

/* Checks the config before the key is created, because the key's directory may be read-only too. */
static bool can_add(const char *path, const char *text, const mesh_node_conf *node)
{
    if (cmd_conf_mount_can_replace(path)) {
        return true;
    }
    const int error = errno;
    mesh_buf next = { 0 };
    const bool has_nodes = cmd_cluster_insert(text, node, &next);
    mesh_buf_put(&next, "", 1);
    errno = error;
    cmd_conf_mount_fail(path, has_nodes ? (const char *)next.data : NULL);
    mesh_buf_fini(&next);
    return false;
}

static void print_next(const char *dir, const mesh_node_conf *node)
{
    char *data = cmd_paths_quote(dir);
    printf("Added %s to %s/cluster.conf and created its key, %s/keys/%s.key. Next steps:\n"
           "  1. copy cluster.conf to every host, and the key to the host of %s only\n"
           "  2. parley cluster reload --data %s\n"
           "  3. start the node on that host: systemctl enable --now parley-%s@%s\n",
           node->name, dir, dir, node->name, node->name, data, mesh_role_name(node->role), node->name);
    if (node->role == MESH_STORE) {
        printf("The store then joins shard %u and copies its data automatically; check with parley cluster status "
               "--data %s\n",
               node->shard, data);
    }
    free(data);
}

int cmd_cluster_extend(const char *dir, const mesh_node_conf *node)
{
    const mesh_ms began = mesh_clock_now().wall;
    mesh_node_conf full = *node;
    char *path = cmd_data_path(dir, "cluster.conf");
    char *keys = cmd_data_path(dir, "keys");
    char *key = mesh_alloc(strlen(keys) + MESH_NODE_NAME_MAX + 6);
    char *text = cmd_cluster_read_conf(path);
    int code = 1;
    sprintf(key, "%s/%s.key", keys, node->name);
    if (text != NULL && can_add(path, text, node)) {
        if (access(key, F_OK) == 0) {
            cmd_args_fail("%s already exists", key);
        } else if (mesh_link_make_key(keys, node->name, full.public_key) != MESH_OK) {
            cmd_args_fail("%s: %s", key, mesh_permission_strerror(key));
        } else if (put_in_place(path, text, &full)) {
            cmd_install_assign(dir, began);
            print_next(dir, &full);
            code = 0;
        } else {
            (void)unlink(key);
        }
    }
    free(text);
    free(key);
    free(keys);
    free(path);
    return code;
}
