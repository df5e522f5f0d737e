/* Puts the files of a backup in place, and gives every node a key that matches the config. */
#include "command/restore/restore_files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/conf_text.h"
#include "edge/media/media_sum.h"
#include "mesh/link/link.h"
#include "mesh/os/hard_link.h"
#include "mesh/os/permission.h"

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static bool failed(const char *path)
{
    cmd_args_fail("restore failed: %s: %s", path, mesh_permission_strerror(path));
    return false;
}

static bool copy(const char *from, const char *to)
{
    char hex[STORE_BACKUP_HEX];
    mesh_err err = cmd_contents_copy(from, true, to, hex);
    return err == MESH_OK || failed(err == MESH_NOT_FOUND ? from : to);
}

/* Copies an uploaded file or a segment. One from an archive is linked if possible, so that it is written only once. */
static bool transfer(const cmd_restore_files *f, const char *from, const char *to)
{
    char parent[MESH_FILE_PATH];
    struct stat ours, theirs;
    if (f->dir != f->scratch) {
        return copy(from, to);
    }
    if (stat(to, &theirs) == 0) {
        const bool is_linked = stat(from, &ours) == 0 && ours.st_dev == theirs.st_dev && ours.st_ino == theirs.st_ino;
        return is_linked || copy(from, to);
    }
    cmd_contents_path(parent, "%s", to);
    return (mesh_file_make_dirs(dirname(parent)) == MESH_OK && mesh_hard_link(from, to)) || copy(from, to);
}

static bool are_equal(const char *a, const char *b)
{
    char ours[STORE_BACKUP_HEX], theirs[STORE_BACKUP_HEX];
    return cmd_contents_digest(a, ours) && cmd_contents_digest(b, theirs) && strcmp(ours, theirs) == 0;
}

/* Copies a small file. If a different file already exists at `to`, `keep` leaves it there and skips the copy. Without
 * `keep`, the existing file is first renamed with the suffix .before-restore. */
static bool place(const char *from, const char *to, bool keep)
{
    char aside[MESH_FILE_PATH];
    if (exists(to)) {
        if (are_equal(from, to)) {
            return true;
        }
        if (keep) {
            printf("kept %s, which differs from %s\n", to, from);
            return true;
        }
        if (rename(to, cmd_contents_path(aside, "%s.before-restore", to)) != 0) {
            return failed(to);
        }
        printf("replaced %s; the previous file is %s\n", to, aside);
    }
    return copy(from, to) && ((mesh_file_sync(to) == MESH_OK && mesh_file_sync_parent(to) == MESH_OK) || failed(to));
}

/* Once the operator has added the backup's hash key to the config, the next run takes this file for the cluster's. */
static bool place_secret(const cmd_restore_files *f, const char *from, const char *to)
{
    if (f->dry_run && !f->same_cluster && exists(to) && !are_equal(from, to)) {
        printf("move %s away before you run this command again, or it is kept instead of the backup's\n", to);
    }
    return f->dry_run || place(from, to, f->same_cluster);
}

/* Chooses the path of a setting's file or directory and records it in the config. `fallback` is the name to use if
 * the setting has no value, or if the backup's value leads outside the config's directory. */
static char *choose_path(const cmd_restore_files *f, const char *setting, const char *fallback,
                         char out[MESH_FILE_PATH])
{
    char value[MESH_SETTING_MAX + 1];
    if (!cmd_conf_text_get(f->own, setting, value) || value[0] == '\0') {
        (void)cmd_conf_text_get((const char *)f->text->data, setting, value);
        bool outside = value[0] == '/' || strstr(value, "..") != NULL;
        if (outside) {
            printf("changed %s from %s to %s/%s\n", setting, value, f->home, fallback);
        }
        if (outside || value[0] == '\0') {
            snprintf(value, sizeof value, "%s", fallback);
            cmd_conf_text_set(f->text, setting, value);
        }
    }
    return value[0] == '/' ? cmd_contents_path(out, "%s", value) : cmd_contents_path(out, "%s/%s", f->home, value);
}

/* Returns true if the setting was removed since the backup: the existing config belongs to the same cluster, and the
 * setting has no value. */
static bool is_dropped(const cmd_restore_files *f, const mesh_conf *conf, const char *setting)
{
    return f->same_cluster && mesh_conf_str(conf, setting)[0] == '\0';
}

/* ---- the files of settings and webhooks ---- */

static bool write_hook_secret(const cmd_restore_files *f, const mesh_hook_conf *hook)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH], name[MESH_FILE_PATH], setting[MESH_FILE_PATH];
    char value[MESH_SETTING_MAX + 1];
    cmd_contents_path(name, "hook.%s", hook->name);
    if (!exists(cmd_contents_path(from, "%s/secrets/%s", f->dir, name))) {
        return true;
    }
    if (cmd_conf_text_get((const char *)f->text->data, name, value)) {
        choose_path(f, cmd_contents_path(setting, "%s.secret_file", name), name, to);
    } else {
        /* Only variables define this webhook, so the config has no place for the path. */
        cmd_contents_path(to, "%s/%s", f->home, name);
        if (!f->dry_run) {
            printf("the backup's secret of the webhook %s goes to %s\n", hook->name, to);
        }
    }
    return place_secret(f, from, to);
}

static bool write_settings(const cmd_restore_files *f, const mesh_conf *conf)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    const mesh_setting *setting;
    bool ok = true;
    for (unsigned i = 0; ok && (setting = mesh_conf_setting(i)) != NULL; i++) {
        const char *name = setting->name;
        if (cmd_contents_dir_of(setting) == NULL || is_dropped(f, conf, name) ||
            (!exists(cmd_contents_path(from, "%s/secrets/%s", f->dir, name)) &&
             !exists(cmd_contents_path(from, "%s/files/%s", f->dir, name)))) {
            continue;
        }
        char value[MESH_SETTING_MAX + 1];
        if (setting->fallback[0] != '\0' && !cmd_conf_text_get((const char *)f->text->data, name, value)) {
            /* The setting uses its default path, so the config needs no line for it. */
            ok = place_secret(f, from, cmd_contents_path(to, "%s/%s", f->home, setting->fallback));
            continue;
        }
        /* Backends, and commands without a config, expect the token key in a file named token.key. */
        const char *fallback = strcmp(name, "edge.token_key_file") == 0 ? "token.key"
                               : setting->fallback[0] != '\0'           ? setting->fallback
                                                                        : name;
        choose_path(f, name, fallback, to);
        ok = place_secret(f, from, to);
    }
    for (size_t i = 0; ok && i < mesh_conf_webhooks(conf); i++) {
        ok = write_hook_secret(f, mesh_conf_hook(conf, i));
    }
    return ok;
}

/* ---- uploaded files ---- */

typedef struct media_job {
    const cmd_restore_files *f;
    bool used;  /* the server had a media directory */
    bool saved; /* the backup has files from the media directory */
    char to[MESH_FILE_PATH];
} media_job;

static bool is_media(const cmd_contents_line *line)
{
    return line->kind == CMD_CONTENTS_FILE && strncmp(line->text, "media/", 6) == 0;
}

static bool note_media(void *arg, const cmd_contents_line *line)
{
    media_job *job = arg;
    job->used = job->used || line->kind == CMD_CONTENTS_MEDIA;
    job->saved = job->saved || is_media(line);
    return true;
}

/* Returns the state of the uploaded file `id` in a media directory. */
static edge_media_health health_in(const char *path, const char *id)
{
    edge_media_reader reader;
    edge_media_dir dir = { .fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) };
    edge_media_health health = edge_media_sum_open(&dir, id, &reader);
    for (uint64_t at = 0; health == EDGE_MEDIA_INTACT && at < reader.size;) {
        health = edge_media_sum_verify(&reader, &at);
    }
    edge_media_sum_close(&reader);
    edge_media_dir_close(&dir);
    return health;
}

static bool copy_media(void *arg, const cmd_contents_line *line)
{
    const media_job *job = arg;
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    struct stat have, want;
    if (!is_media(line)) {
        return true;
    }
    cmd_contents_path(from, "%s/%s", job->f->dir, line->text);
    cmd_contents_path(to, "%s/%s", job->to, line->text + 6);
    if (stat(to, &have) != 0 || stat(from, &want) != 0) {
        return transfer(job->f, from, to);
    }
    /* An uploaded file never changes, and its metadata file only grows. An existing file therefore needs replacing only
     * if it is shorter than the backup's, or damaged. A damaged copy replaces nothing. */
    char saved[MESH_FILE_PATH];
    const char *id = strrchr(line->text, '/') + 1;
    bool replaces = have.st_size < want.st_size;
    if (edge_media_id_valid(id)) {
        replaces = (replaces || health_in(job->to, id) >= EDGE_MEDIA_MISSING) &&
                   health_in(cmd_contents_path(saved, "%s/media", job->f->dir), id) == EDGE_MEDIA_INTACT;
    }
    return !replaces || copy(from, to);
}

static bool write_media(const cmd_restore_files *f, const mesh_conf *conf)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    media_job job = { .f = f };
    if (!cmd_contents_each(f->dir, note_media, &job)) {
        return false;
    }
    bool in_bucket = mesh_conf_str(conf, "media.s3_url")[0] != '\0';
    if (job.saved && in_bucket && !f->dry_run) {
        printf("not restored: uploaded files, because the config has media.s3_url\n");
    }
    if (!job.used || in_bucket) {
        return true;
    }
    cmd_account_enter(choose_path(f, "media.dir", "media", job.to));
    if (f->dry_run) {
        return true;
    }
    if (mesh_file_make_dirs(job.to) != MESH_OK) {
        return failed(job.to);
    }
    if (exists(cmd_contents_path(from, "%s/" CMD_CONTENTS_MEDIA_KEY, f->dir)) &&
        !place(from, cmd_contents_path(to, "%s/key", job.to), false)) {
        return false;
    }
    return !job.saved || (cmd_contents_each(f->dir, copy_media, &job) && cmd_contents_sync(job.to));
}

/* ---- cold storage ---- */

typedef struct cold_job {
    const cmd_restore_files *f;
    char to[MESH_FILE_PATH];
} cold_job;

static bool copy_segment(void *arg, const cmd_contents_line *line)
{
    const cold_job *job = arg;
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    if (line->kind != CMD_CONTENTS_FILE || strncmp(line->text, "cold/", 5) != 0) {
        return true;
    }
    cmd_contents_path(from, "%s/%s", job->f->dir, line->text);
    cmd_contents_path(to, "%s/%s", job->to, line->text + 5);
    return job->f->bad_segments && exists(to) ? place(from, to, true) : transfer(job->f, from, to);
}

static bool has_cold_dir(const char *text)
{
    char value[MESH_SETTING_MAX + 1];
    return cmd_conf_text_get(text, "cold.dir", value) && value[0] != '\0';
}

static bool write_cold(const cmd_restore_files *f, const mesh_conf *conf)
{
    char segments[MESH_FILE_PATH];
    bool saved = exists(cmd_contents_path(segments, "%s/cold", f->dir));
    bool in_dir = has_cold_dir((const char *)f->text->data);
    bool in_bucket = mesh_conf_str(conf, "cold.s3_url")[0] != '\0';
    /* A cluster may span several hosts, so it inherits a directory only if that has segments. */
    bool unneeded = !saved && f->own[0] != '\0' && !has_cold_dir(f->own) && !mesh_conf_one_process(conf);
    if (in_dir && (in_bucket || unneeded)) {
        cmd_conf_text_set(f->text, "cold.dir", "");
        in_dir = false;
    }
    if (saved && in_bucket && !f->dry_run) {
        printf("not restored: old messages; copy the contents of %s into the bucket cold.s3_url\n", segments);
    }
    if (in_bucket || (!saved && !in_dir)) {
        return true;
    }
    cold_job job = { .f = f };
    cmd_account_enter(choose_path(f, "cold.dir", "cold", job.to));
    return !saved || f->dry_run || (cmd_contents_each(f->dir, copy_segment, &job) && cmd_contents_sync(job.to));
}

/* ---- node keys ---- */

/* Gives a node a key pair. Looks in the key directory, and then in the backup, for the secret key that matches the
 * config's public key. If neither has it, increments *lacking, and stops there if `keep` is set. Without `keep`, writes
 * a new public key to the config, derived from the node's existing secret key file or else from a newly generated
 * one. */
static bool write_key(const cmd_restore_files *f, const mesh_node_conf *node, bool keep, size_t *lacking)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH], name[MESH_FILE_PATH], saved[41], key[41];
    cmd_contents_path(to, "%s/%s.key", f->keys, node->name);
    bool has_key = mesh_link_public_key(to, key);
    if (has_key && strcmp(key, node->public_key) == 0) {
        return true;
    }
    if (f->dir != NULL &&
        mesh_link_public_key(cmd_contents_path(from, "%s/secrets/node.%s", f->dir, node->name), saved) &&
        strcmp(saved, node->public_key) == 0) {
        return f->dry_run || place(from, to, false);
    }
    ++*lacking;
    if (keep) {
        return true;
    }
    if (!has_key && exists(to)) {
        cmd_args_fail("restore failed: %s is unreadable or not a key; delete it, or use --keep-keys", to);
        return false;
    }
    cmd_contents_path(name, "node.%s.public_key", node->name);
    if (f->dry_run) {
        cmd_conf_text_set(f->text, name, has_key ? key : "");
        return true;
    }
    if (!has_key &&
        (mesh_file_make_dirs(f->keys) != MESH_OK || mesh_link_make_key(f->keys, node->name, key) != MESH_OK)) {
        return failed(to);
    }
    cmd_conf_text_set(f->text, name, key);
    printf("new key for %s: %s\n", node->name, to);
    return true;
}

/* Returns true if a secret key on this host matches a public key in the existing config. A match suggests that the
 * other node keys were not lost, but are on their own hosts. Generating new keys would lock out those hosts. */
static bool has_own_key(const cmd_restore_files *f, const mesh_conf *conf)
{
    char path[MESH_FILE_PATH], key[41];
    for (size_t i = 0; f->own[0] != '\0' && i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (mesh_link_public_key(cmd_contents_path(path, "%s/%s.key", f->keys, node->name), key) &&
            strcmp(key, node->public_key) == 0) {
            return true;
        }
    }
    return false;
}

static bool write_directories(const cmd_restore_files *f, const mesh_conf *conf)
{
    bool ok = write_media(f, conf);
    cmd_account_leave();
    ok = ok && write_cold(f, conf);
    cmd_account_leave();
    return ok;
}

bool cmd_restore_files_write(const cmd_restore_files *f, const mesh_conf *conf)
{
    size_t lacking = 0;
    bool keep = f->keep_keys || (!f->new_keys && has_own_key(f, conf));
    bool ok = f->dir == NULL || (write_settings(f, conf) && write_directories(f, conf));
    cmd_restore_files older = *f;
    for (size_t i = 0; ok && (older.dir = f->older[i]) != NULL; i++) {
        ok = write_directories(&older, conf);
    }
    for (size_t i = 0; ok && i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        ok = node->public_key[0] == '\0' || write_key(f, node, keep, &lacking);
    }
    if (f->dry_run) {
        return ok;
    }
    if (ok && lacking > 0 && !keep) {
        printf("copy each new key to its node's host, and the config to every host\n");
    } else if (ok && lacking > 0 && !f->keep_keys) {
        printf("%s lacks the keys of %zu nodes; if their hosts have lost them too, delete the restored stores and "
               "restore with --new-keys\n",
               f->keys, lacking);
    }
    return ok;
}
