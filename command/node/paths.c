/* Resolves the file paths in a config and locates the bundled web app. */
#include "command/node/paths.h"

#include <errno.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/node/data_dirs.h"
#include "mesh/base/alloc.h"
#include "mesh/base/buf.h"
#include "mesh/conf/environment.h"
#include "mesh/conf/notes.h"

static bool has_page(const char *dir)
{
    char page[PATH_MAX + 64];
    int n = snprintf(page, sizeof page, "%s/index.html", dir);
    return n > 0 && (size_t)n < sizeof page && access(page, R_OK) == 0;
}

/* The archive's launcher (packaging/archive/launcher.c) executes the dynamic loader, so the kernel loads no second one.
 */
static bool is_from_archive(void)
{
    return getauxval(AT_BASE) == 0;
}

bool cmd_paths_program(char out[PATH_MAX])
{
    return realpath(is_from_archive() ? program_invocation_name : "/proc/self/exe", out) != NULL;
}

bool cmd_paths_web_dir(char *out, size_t size)
{
    char program[PATH_MAX];
    const char *exe = cmd_paths_program(program) ? dirname(program) : "";
    /* Search the installed and build locations relative to the executable, then ./build/web. */
    static const char *const places[] = { "/../share/parley/web", "/../web", "/build/web" };
    for (size_t i = 0; i < 3; i++) {
        char path[PATH_MAX + 32];
        char real[PATH_MAX];
        snprintf(path, sizeof path, "%s%s", i < 2 ? exe : ".", places[i]);
        if (has_page(path) && realpath(path, real) && strlen(real) < size) {
            snprintf(out, size, "%s", real);
            return true;
        }
    }
    return false;
}

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

/* Returns path resolved against the directory of conf_path. The caller frees it. */
static char *beside(const char *conf_path, const char *path)
{
    const char *slash = strrchr(conf_path, '/');
    char *dir = slash == NULL ? mesh_strdup(".") : mesh_strdup(conf_path);
    if (slash != NULL) {
        dir[slash == conf_path ? 1 : slash - conf_path] = '\0';
    }
    char *full = cmd_data_path(dir, path);
    free(dir);
    return full;
}

/* The setting itself stays relative, because ownership checks take another value for another location. */
static void note_working_dir(mesh_conf *conf, const char *setting, const char *path)
{
    char cwd[PATH_MAX];
    const char *dir = getcwd(cwd, sizeof cwd) != NULL ? cwd : ".";
    char *full = cmd_data_path(strcmp(dir, "/") == 0 ? "" : dir, path);
    mesh_notes_add(conf, MESH_NOTE_WORKING_DIR, setting, full);
    free(full);
}

/* Returns the resolved path of the file that a setting refers to, or NULL if the path needs no change. The caller frees
 * it. */
static char *find(mesh_conf *conf, const char *setting, const char *path, const char *conf_path)
{
    char web[PATH_MAX];
    if (path[0] != '/') {
        char *here = beside(conf_path, path);
        /* A stray file in the working directory must not become a key that verifies tokens. */
        const bool is_implicit_key =
            strcmp(setting, "edge.token_previous_key_file") == 0 && !mesh_conf_is_explicit(conf, setting);
        if (exists(here) || !exists(path) || is_implicit_key || cmd_data_dirs_is_unused(conf, setting, path)) {
            return here;
        }
        free(here);
        note_working_dir(conf, setting, path);
        /* If the token key is missing at its absolute path, the data directory may have been moved. Look for the key
         * next to the config. */
    } else if (!exists(path) && strcmp(setting, "edge.token_key_file") == 0) {
        char *here = beside(conf_path, strrchr(path, '/') + 1);
        if (exists(here)) {
            return here;
        }
        free(here);
    } else if (strcmp(setting, "edge.web_dir") == 0 && cmd_paths_web_dir(web, sizeof web)) {
        /* After an upgrade, the config still names the web app in the folder of the previous archive. */
        bool outdated = is_from_archive() && fnmatch("*/share/parley/web", path, 0) == 0;
        return outdated || !has_page(path) ? mesh_strdup(web) : NULL;
    }
    return NULL;
}

static bool is_from_hook_variable(const mesh_conf *conf, const char *setting)
{
    char variable[MESH_VARIABLE_SIZE];
    const mesh_note *note;
    mesh_environment_name(setting, variable);
    for (size_t i = 0; (note = mesh_notes_get(conf, MESH_NOTE_HOOK_VARIABLE, i)) != NULL; i++) {
        if (strcmp(note->name, variable) == 0) {
            return true;
        }
    }
    return false;
}

bool cmd_paths_resolve(mesh_conf *conf, const char *conf_path)
{
    const mesh_setting *setting;
    bool ok = true;
    for (unsigned i = 0; ok && (setting = mesh_conf_setting(i)) != NULL; i++) {
        const char *path = setting->type == MESH_SETTING_PATH ? mesh_conf_str(conf, setting->name) : "";
        char variable[MESH_VARIABLE_SIZE];
        if (path[0] == '\0' || mesh_environment_get(setting->name, variable) != NULL) {
            continue;
        }
        char *found = find(conf, setting->name, path, conf_path);
        ok = found == NULL || mesh_conf_set(conf, setting->name, found) == MESH_OK;
        if (!ok) {
            cmd_args_fail(
                "%s: %s: the path is too long, or contains control characters or both single and double quotes: %s",
                conf_path, setting->name, found);
        }
        free(found);
    }
    for (size_t i = 0; ok && i < mesh_conf_webhooks(conf); i++) {
        char name[MESH_NODE_NAME_MAX + sizeof "hook..secret_file"];
        snprintf(name, sizeof name, "hook.%s.secret_file", mesh_conf_hook(conf, i)->name);
        if (is_from_hook_variable(conf, name)) {
            continue;
        }
        char *found = find(conf, name, mesh_conf_hook(conf, i)->secret_file, conf_path);
        ok = found == NULL || mesh_conf_hook_secret(conf, i, found) == MESH_OK;
        if (!ok) {
            cmd_args_fail("%s: webhook %s: the path is too long: %s", conf_path, mesh_conf_hook(conf, i)->name, found);
        }
        free(found);
    }
    return ok;
}

char *cmd_paths_quote(const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,@%+";
    mesh_buf out = { 0 };
    if (word[0] != '\0' && word[strspn(word, plain)] == '\0') {
        return mesh_strdup(word);
    }
    mesh_buf_puts(&out, "'");
    for (const char *p = word; *p != '\0'; p++) {
        if (*p == '\'') {
            mesh_buf_puts(&out, "'\\''");
        } else {
            mesh_buf_put(&out, p, 1);
        }
    }
    mesh_buf_put(&out, "'", 2);
    return (char *)out.data;
}
