#include "command/restore/restore_conf.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/conf_mount.h"
#include "command/node/conf_text.h"
#include "command/node/data.h"
#include "command/restore/restore_settings.h"
#include "mesh/os/permission.h"
#include "mesh/os/text_file.h"

#define CONF_MAX (1024u * 1024)

static bool failed(const char *path)
{
    cmd_args_fail("restore failed: %s: %s", path, mesh_permission_strerror(path));
    return false;
}

static bool read_text(const char *path, mesh_buf *text)
{
    const bool ok = path == NULL || mesh_text_file_read(path, CONF_MAX, text) == MESH_OK;
    mesh_buf_put(text, "", 1);
    return ok || failed(path);
}

/* Records a config that this restore writes where there was none. `text` is NUL-terminated. */
static bool note_created(cmd_restore_job *r, const mesh_buf *text, uint8_t hash[CMD_RESTORE_MARK_HASH])
{
    (void)crypto_generichash(hash, CMD_RESTORE_MARK_HASH, text->data, text->size - 1, NULL, 0);
    return !r->mark.is_open || cmd_restore_mark_save(&r->mark);
}

bool cmd_restore_conf_discard(cmd_restore_job *r)
{
    uint8_t hash[CMD_RESTORE_MARK_HASH];
    const cmd_restore_state *state = &r->mark.state;
    mesh_buf text = { 0 };
    const bool is_read = !r->is_conf_named && mesh_text_file_read(r->path, CONF_MAX, &text) == MESH_OK;
    (void)crypto_generichash(hash, sizeof hash, text.data, text.size, NULL, 0);
    mesh_buf_fini(&text);
    if (!is_read ||
        (memcmp(hash, state->generated_conf, sizeof hash) != 0 && memcmp(hash, state->saved_conf, sizeof hash) != 0)) {
        return true;
    }
    r->has_conf = false;
    return (unlink(r->path) == 0 && mesh_file_sync(r->home) == MESH_OK) || failed(r->path);
}

static void skip_setting(void *saved, const char *name)
{
    fprintf(stderr, "parley: warning: skipped the backup's setting %s, which is unknown to this release\n", name);
    cmd_conf_text_remove(saved, name);
}

/* Reads the backup's config, without the settings of later releases. `path` is NULL if there is none. */
static bool read_saved(cmd_restore_job *r, const char *path)
{
    char why[512];
    if (!read_text(path, &r->saved)) {
        return false;
    }
    if (path != NULL && mesh_conf_load_known(r->original, path, skip_setting, &r->saved, why, sizeof why) != MESH_OK) {
        fprintf(stderr, "parley: warning: %s\n", why); /* an existing config may override the invalid value */
        mesh_conf_destroy(&r->original);
        r->original = mesh_conf_new();
    }
    return true;
}

/* Creates a data directory for `parley serve`. Only a trial copy may have several shards in it. */
static bool make_data(const cmd_restore_job *r)
{
    char why[512] = "";
    cmd_data_plan plan = { .dir = r->data,
                           .edges = 1,
                           .routers = 1,
                           .shards = (unsigned)r->backup->n_shards,
                           .replicas = 1,
                           .port = 8080,
                           .one_process = true };
    plan.restored = true;
    if ((r->backup->n_shards != 1 && !r->trial) || r->cluster) {
        cmd_args_fail("%s has no cluster.conf: create one with `parley init --shards %zu`", r->data,
                      r->backup->n_shards);
        return false;
    }
    if (cmd_data_create(&plan, why, sizeof why) != MESH_OK) {
        cmd_args_fail("%s", why);
        return false;
    }
    printf("created %s for `parley serve`%s\n", r->data,
           r->files.dir != NULL && r->trial ? ""
           : r->files.dir != NULL ? "; to get the cluster's nodes instead, restore into a new directory with --cluster"
                                  : " with a new token.key; replace it with the old token.key if you still have it");
    return true;
}

void cmd_restore_conf_print_differences(const cmd_restore_job *r)
{
    const mesh_setting *setting;
    for (unsigned i = 0; r->files.dir != NULL && (setting = mesh_conf_setting(i)) != NULL; i++) {
        char ours[MESH_SETTING_MAX + 1], theirs[MESH_SETTING_MAX + 1];
        const char *now = cmd_conf_text_get((char *)r->text.data, setting->name, ours) ? ours : setting->fallback;
        const char *was = cmd_conf_text_get((char *)r->saved.data, setting->name, theirs) ? theirs : setting->fallback;
        if (strcmp(now, was) != 0 && strcmp(setting->name, "cluster.hash_key") != 0) {
            printf("%s is \"%s\"; the backup has \"%s\"\n", setting->name, now, was);
        }
    }
}

/* Builds the new config in r->text, starting from the existing config if there is one, or else from the backup's
 * config. As an exception, a single-shard backup with no existing config gets a config for `parley serve`, unless
 * --cluster is given. So does any trial copy, which must not have the original's node addresses. */
static bool draft_text(cmd_restore_job *r)
{
    char path[MESH_FILE_PATH], value[MESH_SETTING_MAX + 1];
    const char *saved = r->files.dir != NULL ? cmd_contents_path(path, "%s/" CMD_CONTENTS_CONF, r->files.dir) : NULL;
    if (!read_saved(r, saved)) {
        return false;
    }
    bool for_serve = r->trial || (r->backup->n_shards == 1 && !r->cluster);
    bool generated = !r->has_conf && (saved == NULL || (for_serve && !mesh_conf_one_process(r->original)));
    if (generated && !make_data(r)) {
        return false;
    }
    const bool has_conf = r->has_conf || generated;
    cmd_account_limit_reads(NULL);
    bool readable = read_text(has_conf ? r->path : NULL, &r->own);
    cmd_account_limit_reads(r->source);
    if (!readable || (generated && !note_created(r, &r->own, r->mark.state.generated_conf))) {
        return false;
    }
    const mesh_buf *base = has_conf ? &r->own : &r->saved;
    mesh_buf_put(&r->text, base->data, base->size);
    r->files.own = (const char *)r->own.data;
    (void)cmd_conf_text_get(r->files.own, "cluster.hash_key", value);
    r->files.same_cluster = strcmp(value, r->backup->hash_key) == 0;
    if (has_conf && !r->files.same_cluster) {
        cmd_conf_text_merge(&r->text, (const char *)r->saved.data);
    }
    if (r->trial && r->files.same_cluster && !cmd_conf_text_get(r->files.own, "cluster.trial", value)) {
        cmd_args_fail("restore failed: %s is the original's config; restore a trial copy into a new directory",
                      r->path);
        return false;
    }
    if (r->trial) {
        cmd_conf_text_set(&r->text, "cluster.trial", "1");
    }
    /* The hash key must stay the same, because the database keys of the rows depend on it. */
    cmd_conf_text_set(&r->text, "cluster.hash_key", r->backup->hash_key);
    if (cmd_conf_text_get((const char *)r->text.data, "cluster.tenants", value) ||
        strcmp(r->backup->tenants, "default") != 0) {
        cmd_conf_text_set(&r->text, "cluster.tenants", r->backup->tenants);
    }
    /* Do not copy store.path from the backup's config, because that directory may still hold the original stores. */
    if (!cmd_conf_text_get(r->files.own, "store.path", value) &&
        cmd_conf_text_get((const char *)r->text.data, "store.path", value)) {
        cmd_conf_text_set(&r->text, "store.path", "");
    }
    return true;
}

/* Finds the config of the restored time, and applies --earlier-settings. */
static bool compare_settings(cmd_restore_job *r)
{
    char path[MESH_FILE_PATH];
    const bool is_extracted = r->files.scratch != NULL && cmd_data_exists(r->files.scratch, CMD_EXTRACT_EARLIER_CONF);
    if (is_extracted &&
        !read_text(cmd_contents_path(path, "%s/" CMD_EXTRACT_EARLIER_CONF, r->files.scratch), &r->earlier)) {
        return false;
    }
    if (r->at == NULL && r->files.dir != NULL) {
        mesh_buf_put(&r->earlier, r->saved.data, r->saved.size);
    }
    if (r->earlier_settings && r->earlier.size == 0) {
        cmd_args_fail("restore failed: --earlier-settings needs the config of the restored time, which is missing");
        return false;
    }
    if (r->earlier_settings) {
        cmd_restore_settings_revert(&r->text, (const char *)r->earlier.data);
    }
    if (is_extracted) { /* cmd_restore_conf_print_differences covers the other cases */
        cmd_restore_settings_print((const char *)r->text.data, (const char *)r->earlier.data);
    }
    return true;
}

static bool is_changed(const cmd_restore_job *r)
{
    return strcmp((const char *)r->text.data, (const char *)r->own.data) != 0;
}

static bool write_draft(const cmd_restore_job *r)
{
    if (mesh_file_make_dirs(r->home) != MESH_OK || mesh_file_make_dirs(r->data) != MESH_OK) {
        return failed(r->draft);
    }
    if (mesh_file_write(r->draft, 0600, (mesh_slice){ r->text.data, r->text.size - 1 }) == MESH_OK) {
        return true;
    }
    if (r->files.own[0] != '\0') {
        return cmd_conf_mount_fail(r->path, (const char *)r->text.data);
    }
    return failed(r->draft);
}

mesh_conf *cmd_restore_conf_draft(cmd_restore_job *r)
{
    if (!draft_text(r) || !compare_settings(r) || (is_changed(r) && !write_draft(r))) {
        return NULL;
    }
    mesh_conf *conf = cmd_data_conf_to_restore(is_changed(r) ? r->draft : r->path);
    (void)unlink(r->draft);
    return conf;
}

bool cmd_restore_conf_can_save(const cmd_restore_job *r, const mesh_conf *conf)
{
    if (cmd_conf_mount_can_replace(r->path)) {
        return true;
    }
    const int error = errno;
    cmd_restore_files files = r->files;
    files.dry_run = true;
    if (!cmd_restore_files_write(&files, conf)) {
        return false;
    }
    errno = error;
    return !is_changed(r) || cmd_conf_mount_fail(r->path, (const char *)r->text.data);
}

bool cmd_restore_conf_save(cmd_restore_job *r)
{
    if (!is_changed(r)) {
        return true;
    }
    if (!r->has_conf && !note_created(r, &r->text, r->mark.state.saved_conf)) {
        return false;
    }
    if (!write_draft(r)) {
        return false;
    }
    if (!cmd_account_copy_access(r->path, r->draft)) {
        return failed(r->draft);
    }
    if (mesh_file_rename(r->draft, r->path) != MESH_OK) {
        cmd_conf_mount_fail(r->path, (const char *)r->text.data);
        (void)unlink(r->draft);
        return false;
    }
    printf("wrote %s\n", r->path);
    return true;
}
