/* Looks for the files that stores, edges and archivers write into their directories. */
#include "command/node/data_dirs.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "command/node/data.h"
#include "mesh/msg/owner.h"

#define HEX "[0-9a-f]"
#define PATTERN_SIZE 128

/* Data of earlier releases has no owner object, and a damaged directory may have lost any one file. */
static const struct {
    const char *setting, *pattern;
} marks[] = {
    { "media.dir", "key" },
    { "media.dir", MESH_OWNER_NAME "*" },
    { "media.dir", HEX HEX "/" HEX HEX HEX HEX HEX HEX HEX HEX "*" },
    { "cold.dir", MESH_OWNER_NAME "*" },
    { "cold.dir", "[0-9][0-9][0-9][0-9]/+(" HEX ")-+(" HEX ")" },
    { "backup.dir", "owner" },
    { "backup.dir", "@(runs|bases)/+([0-9])-+([0-9])" },
};

/* Returns true if a regular file below `dir` matches the pattern, or if permissions hide the answer. */
static bool may_have_file(const char *dir, const char *pattern)
{
    char first[PATTERN_SIZE];
    const char *slash = strchr(pattern, '/');
    snprintf(first, sizeof first, "%.*s", (int)strcspn(pattern, "/"), pattern);
    DIR *entries = opendir(dir);
    if (entries == NULL) {
        return errno == EACCES;
    }
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(entries)) != NULL;) {
        if (fnmatch(first, entry->d_name, FNM_EXTMATCH) == 0) {
            struct stat st;
            char *path = cmd_data_path(dir, entry->d_name);
            found = slash != NULL ? may_have_file(path, slash + 1) : stat(path, &st) == 0 && S_ISREG(st.st_mode);
            free(path);
        }
    }
    (void)closedir(entries);
    return found;
}

static bool may_have_store(const mesh_conf *conf, const char *dir)
{
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        char pattern[PATTERN_SIZE];
        /* An interrupted switch to a copy can leave the database in a directory such as store1.incoming. */
        snprintf(pattern, sizeof pattern, "%s?(.*)/*", node->name);
        if (node->role == MESH_STORE && may_have_file(dir, pattern)) {
            return true;
        }
    }
    return false;
}

bool cmd_data_dirs_is_unused(const mesh_conf *conf, const char *setting, const char *dir)
{
    if (strcmp(setting, "store.path") == 0) {
        return !may_have_store(conf, dir);
    }
    bool is_data_dir = false;
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        if (strcmp(marks[i].setting, setting) == 0) {
            is_data_dir = true;
            if (may_have_file(dir, marks[i].pattern)) {
                return false;
            }
        }
    }
    return is_data_dir;
}
