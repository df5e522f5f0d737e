/* Names the live services of a restored config, and keeps a trial copy away from its original. */
#include "command/restore/restore_shared.h"

#include <dirent.h>
#include <limits.h>
#include <stdlib.h>

#include "command/node/args.h"
#include "command/node/conf_text.h"

static const char *const dirs[] = { "cold.dir", "media.dir" };

/* Returns true if the directory has files and lies outside `data`, so that another cluster may be using it. */
static bool may_be_shared(const char *path, const char *data)
{
    char real[PATH_MAX], top[PATH_MAX];
    if (realpath(path, real) == NULL || realpath(data, top) == NULL ||
        (strncmp(real, top, strlen(top)) == 0 && real[strlen(top)] == '/')) {
        return false;
    }
    DIR *dir = opendir(real);
    bool found = dir == NULL;
    for (const struct dirent *entry; !found && (entry = readdir(dir)) != NULL;) {
        found = entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0;
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return found;
}

void cmd_restore_shared_print(const mesh_conf *conf, const char *data)
{
    /* A service is in use if `setting` has a value. `prefix` is NULL for a push service. */
    static const struct {
        const char *what, *setting, *prefix;
    } services[] = {
        { "cold store", "cold.s3_url", "cold.s3_prefix" },
        { "file store", "media.s3_url", "media.s3_prefix" },
        { "push service APNs, with", "push.apns_key_file", NULL },
        { "push service FCM, with", "push.fcm_account_file", NULL },
        { "push service Web Push, with", "push.web_key_file", NULL },
    };
    const bool trial = mesh_conf_int(conf, "cluster.trial") != 0;
    const char *called = trial ? "not contacted" : "live";
    size_t n = mesh_conf_webhooks(conf);
    for (size_t i = 0; i < n; i++) {
        const mesh_hook_conf *hook = mesh_conf_hook(conf, i);
        printf("%s: %swebhook %s, %s\n", called, hook == mesh_conf_moderation_hook(conf) ? "moderation " : "",
               hook->name, hook->url);
    }
    for (size_t i = 0; i < sizeof services / sizeof *services; i++) {
        const char *value = mesh_conf_str(conf, services[i].setting);
        const char *prefix = services[i].prefix != NULL ? mesh_conf_str(conf, services[i].prefix) : "";
        if (value[0] != '\0') {
            printf("%s: %s %s%s%s\n", trial && services[i].prefix != NULL ? "read only" : called, services[i].what,
                   value, prefix[0] != '\0' ? "/" : "", prefix);
            n++;
        }
    }
    for (size_t i = 0; i < sizeof dirs / sizeof *dirs && !trial; i++) {
        if (may_be_shared(mesh_conf_str(conf, dirs[i]), data)) {
            printf("live: %s %s\n", dirs[i], mesh_conf_str(conf, dirs[i]));
            n++;
        }
    }
    if (!trial && n > 0) {
        printf("this cluster will use the live services above; if the original still runs, restore with --trial "
               "instead\n");
    }
}

bool cmd_restore_shared_check_trial(const mesh_conf *conf, const char *data, const char *own, const mesh_conf *original)
{
    const char *shared = NULL;
    for (size_t i = 0; i < sizeof dirs / sizeof *dirs; i++) {
        /* A path that only the backup has is moved into the new directory anyway. */
        char value[MESH_SETTING_MAX + 1];
        const char *path = mesh_conf_str(conf, dirs[i]);
        if (cmd_conf_text_get(own, dirs[i], value) && path[0] != '\0' &&
            (may_be_shared(path, data) || (value[0] == '/' && strcmp(value, mesh_conf_str(original, dirs[i])) == 0))) {
            shared = path;
        }
    }
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const char *endpoint = mesh_conf_node(conf, (mesh_peer)i)->endpoint;
        for (size_t j = 0; j < mesh_conf_nodes(original) && strncmp(endpoint, "tcp://", 6) == 0; j++) {
            shared = strcmp(endpoint, mesh_conf_node(original, (mesh_peer)j)->endpoint) == 0 ? endpoint : shared;
        }
    }
    if (shared != NULL) {
        cmd_args_fail("restore failed: a trial copy must not share %s with the original; change the config, or restore "
                      "into a new directory",
                      shared);
    }
    return shared == NULL;
}
