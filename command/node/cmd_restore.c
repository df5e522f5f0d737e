/* `parley restore`: copies the hash key and tenants from the backup's manifest into the config, then creates the stores
 * from the backup (see store/recovery/restore.c). */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/conf_edit.h"
#include "command/node/data.h"
#include "command/node/roles.h"
#include "mesh/alloc.h"
#include "mesh/file.h"
#include "mesh/log.h"
#include "store/recovery/restore.h"

#define CONF_MAX (1024u * 1024)

static int restore(const mesh_conf *conf, const char *dir, const char *data)
{
    char why[5000];
    store_restore_counts counts;
    mesh_err err = store_restore_run(conf, dir, &counts, why, sizeof why);
    if (err != MESH_OK) {
        cmd_args_fail("restore failed: %s", why[0] != '\0' ? why : mesh_err_name(err));
        return 1;
    }
    if (mesh_conf_shards(conf) > 1) {
        printf("reconciled shards: %" PRIu64 " inbox positions rewound, %" PRIu64
               " of these chats removed from a user's list; %" PRIu64 " entries queued for redelivery\n",
               counts.rewound, counts.chats_removed, counts.redelivered);
    }
    printf("restore done: %" PRIu64 " rows, %zu shards in %s; start the cluster\n", counts.rows, mesh_conf_shards(conf),
           data);
    return 0;
}

/* ---- config ---- */

/* Rewrites the config file with the manifest's hash key and tenants. Returns false after printing an error. */
static bool save_conf(const char *path, const store_backup *backup)
{
    mesh_buf text = { 0 }, keyed = { 0 }, whole = { 0 };
    char *draft = mesh_alloc(strlen(path) + 6);
    sprintf(draft, "%s.next", path);
    mesh_err err = mesh_file_read(path, CONF_MAX, &text);
    if (err == MESH_OK) {
        mesh_buf_put(&text, "", 1);
        cmd_conf_edit((const char *)text.data, "cluster", "hash_key", backup->hash_key, &keyed);
        mesh_buf_put(&keyed, "", 1);
        cmd_conf_edit((const char *)keyed.data, "cluster", "tenants", backup->tenants, &whole);
        err = mesh_file_write(draft, 0644, mesh_buf_slice(&whole));
    }
    err = err == MESH_OK ? mesh_file_rename(draft, path) : err;
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, strerror(errno));
    } else {
        printf("%s: copied cluster.hash_key and cluster.tenants from the backup\n", path);
    }
    mesh_buf_fini(&text);
    mesh_buf_fini(&keyed);
    mesh_buf_fini(&whole);
    free(draft);
    return err == MESH_OK;
}

/* Copies the backup's hash key and tenants into the config, provided that the cluster has no data yet. The hash key
 * determines under which database keys the rows are stored, so the restored cluster must use the same one. Returns
 * false after printing an error. If the backup is unreadable, store_restore_run reports that later. */
static bool adopt(mesh_conf *conf, const char *path, const store_backup *backup)
{
    char why[5000];
    bool same = strcmp(backup->hash_key, mesh_conf_str(conf, "cluster.hash_key")) == 0 &&
                strcmp(backup->tenants, mesh_conf_str(conf, "cluster.tenants")) == 0;
    if (same) {
        return true;
    }
    if (store_restore_is_new(conf, why, sizeof why) != MESH_OK) {
        cmd_args_fail("restore failed: %s", why);
        return false;
    }
    bool good = mesh_conf_set(conf, "cluster.hash_key", backup->hash_key) == MESH_OK &&
                mesh_conf_set(conf, "cluster.tenants", backup->tenants) == MESH_OK;
    if (!good) {
        cmd_args_fail("restore failed: the manifest has an invalid hash_key or tenants value");
    }
    return good && save_conf(path, backup);
}

/* Creates a data directory for `parley serve`. The backup must have a single shard. Returns false after printing an
 * error. */
static bool make_data(const char *data, const store_backup *backup)
{
    char why[512] = "";
    cmd_data_plan plan = {
        .dir = data, .edges = 1, .routers = 1, .shards = 1, .replicas = 1, .port = 8080, .one_process = true
    };
    if (backup->n_shards != 1) {
        cmd_args_fail("%s has no cluster.conf: create one with `parley init --shards %zu`", data, backup->n_shards);
        return false;
    }
    if (cmd_data_create(&plan, why, sizeof why) != MESH_OK) {
        cmd_args_fail("%s", why);
        return false;
    }
    printf(
        "created %s for `parley serve` with a new token.key; replace it with the old token.key if you still have it\n",
        data);
    return true;
}

static int run(const char *dir, const char *data, const char *conf_path)
{
    char why[1024] = "";
    char *path = conf_path != NULL ? mesh_strdup(conf_path) : cmd_data_path(data, "cluster.conf");
    store_backup *backup = NULL;
    int code = 1;
    if (store_backup_load(dir, &backup, why, sizeof why) != MESH_OK) {
        cmd_args_fail("restore failed: %s", why);
    } else if (conf_path != NULL || cmd_data_exists(data, "cluster.conf") || make_data(data, backup)) {
        mesh_conf *conf = cmd_data_conf(path);
        if (conf != NULL && cmd_roles_set_store_path(conf, data) && cmd_audit(data, "restore", dir, "asked")) {
            code = adopt(conf, path, backup) ? restore(conf, dir, mesh_conf_str(conf, "store.path")) : 1;
            (void)cmd_audit_end(data, "restore", dir, code);
        }
        mesh_conf_destroy(&conf);
    }
    store_backup_destroy(&backup);
    free(path);
    return code;
}

int cmd_restore_run(int argc, char **argv)
{
    const char *data = NULL, *conf_path = NULL;
    const char *words[1];
    const cmd_option options[] = {
        { "data", "DIR", "data directory of the new cluster (required)", &data },
        { "conf", "FILE", "config file (default: cluster.conf in the data directory)", &conf_path },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley restore BACKUP --data DIR",
        "Restores a backup into a new cluster. The stores must be empty, and the config must have as many shards as\n"
        "the backup. The backup's hash_key and tenants are copied into the config. If DIR has no config, it is set up\n"
        "for `parley serve`. The first store of each shard receives the data, and the other stores copy it when they\n"
        "start. All devices resync.",
        options,
        words,
        1,
        1
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    if (data == NULL || strlen(words[0]) > STORE_BACKUP_PATH - 64) {
        return cmd_args_fail("--data is missing or the backup path is too long (usage: %s)", args.usage);
    }
    mesh_log_setup("restore", MESH_ERROR);
    return run(words[0], data, conf_path);
}
