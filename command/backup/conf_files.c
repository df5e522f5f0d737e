/* Finds the files of the settings, webhooks and nodes. */
#include "command/backup/conf_files.h"

#include "command/backup/contents.h"
#include "mesh/os/text_file.h"

#define PEM_MAX (1024u * 1024)

/* Returns true if the file contains a private key, as a certificate file may, or if the file cannot be read. */
static bool has_private_key(const char *path)
{
    mesh_buf pem = { 0 };
    bool has = mesh_text_file_read(path, PEM_MAX, &pem) != MESH_OK ||
               (pem.size > 0 && memmem(pem.data, pem.size, "PRIVATE KEY", 11) != NULL);
    mesh_buf_fini(&pem);
    return has;
}

/* The API key file is optional only for a single-process server. In a cluster, the file may be absent on this host but
 * exist on the edge hosts. */
static bool is_optional(const mesh_conf *conf, const char *setting)
{
    return strcmp(setting, "edge.token_previous_key_file") == 0 ||
           (strcmp(setting, "edge.api_key_file") == 0 && mesh_conf_one_process(conf));
}

void cmd_conf_files_each(const mesh_conf *conf, const char *data, void (*visit)(void *arg, const cmd_conf_file *file),
                         void *arg)
{
    char name[MESH_FILE_PATH], key[MESH_FILE_PATH];
    const mesh_setting *setting;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        const char *dir = cmd_contents_dir_of(setting);
        const char *path = dir != NULL ? mesh_conf_str(conf, setting->name) : "";
        if (path[0] != '\0') {
            visit(arg, &(cmd_conf_file){ path, has_private_key(path) ? "secrets" : dir, setting->name,
                                         is_optional(conf, setting->name) ? CMD_CONF_FILE_OPTIONAL
                                                                          : CMD_CONF_FILE_REQUIRED });
        }
    }
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        const mesh_hook_conf *hook = mesh_conf_hook(conf, i);
        cmd_contents_path(name, "hook.%s", hook->name);
        visit(arg, &(cmd_conf_file){ hook->secret_file, "secrets", name, CMD_CONF_FILE_REQUIRED });
    }
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (node->public_key[0] != '\0') {
            cmd_contents_path(name, "node.%s", node->name);
            cmd_contents_path(key, "%s/keys/%s.key", data, node->name);
            visit(arg, &(cmd_conf_file){ key, "secrets", name, CMD_CONF_FILE_NODE_KEY });
        }
    }
}

bool cmd_conf_files_lack(const char *setting, char variable[MESH_VARIABLE_SIZE])
{
    const char *value = mesh_environment_get(setting, variable);
    return value != NULL && (strcmp(setting, "edge.host") != 0 || strcmp(value, "::") != 0);
}
