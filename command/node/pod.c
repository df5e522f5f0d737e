/* Derives node keys from one seed, because a Helm template can create random text but cannot compute a public key. */
#include "command/node/pod.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/bundle.h"
#include "command/node/conf_text.h"
#include "command/node/data.h"
#include "mesh/link/link_auth.h"
#include "mesh/os/file.h"
#include "mesh/os/text_file.h"

#define FILE_MAX (1024u * 1024)
#define SEED_MIN 32

const char *cmd_pod_node(const mesh_conf *conf)
{
    char host[HOST_NAME_MAX + 1] = "";
    (void)gethostname(host, sizeof host);
    host[strcspn(host, ".")] = '\0';
    for (const char *rest = host; *rest != '\0'; rest++) {
        mesh_peer peer = rest == host || rest[-1] == '-' ? mesh_conf_find(conf, rest) : MESH_NO_PEER;
        if (peer != MESH_NO_PEER) {
            return mesh_conf_node(conf, peer)->name;
        }
    }
    cmd_args_fail("--node is required, because the host name '%s' does not end with a node's name", host);
    return NULL;
}

static bool succeeded(mesh_err err, const char *path)
{
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_TOO_BIG ? "larger than 1 MiB" : strerror(errno));
    }
    return err == MESH_OK;
}

/* The existing config may hold the only copy of the hash key of the data beside it. */
static bool may_replace(const char *path, const char *hash_key)
{
    char old[MESH_SETTING_MAX + 1];
    mesh_buf text = { 0 };
    bool ok = access(path, F_OK) != 0 || succeeded(mesh_text_file_read(path, FILE_MAX, &text), path);
    mesh_buf_put(&text, "", 1);
    if (ok && cmd_conf_text_get((char *)text.data, "cluster.hash_key", old) && strcmp(old, hash_key) != 0) {
        cmd_args_fail("%s has another cluster.hash_key, which must never change; supply that key", path);
        ok = false;
    }
    mesh_buf_fini(&text);
    return ok;
}

/* Sets `field` of every node to the public key that the seed gives it. Saves the secret key of `own`, unless NULL. */
static bool derive_keys(const mesh_conf *conf, const char *dir, mesh_slice seed, const char *field, const char *own,
                        mesh_buf *text)
{
    char keys[MESH_FILE_PATH], setting[MESH_FILE_PATH], public_key[MESH_LINK_KEY_SIZE];
    if (seed.size < SEED_MIN) {
        cmd_args_fail("the seed is %zu bytes long; it needs at least %d", seed.size, SEED_MIN);
        return false;
    }
    if (own != NULL && mesh_conf_find(conf, own) == MESH_NO_PEER) {
        cmd_args_fail("%s does not define a node '%s'", mesh_conf_path(conf), own);
        return false;
    }
    cmd_bundle_path(keys, "%s/keys", dir);
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const char *name = mesh_conf_node(conf, (mesh_peer)i)->name;
        bool saves = own != NULL && strcmp(name, own) == 0;
        if (!succeeded(mesh_link_keys_derive(seed, name, saves ? keys : NULL, public_key), keys)) {
            return false;
        }
        cmd_conf_text_set(text, cmd_bundle_path(setting, "node.%s.%s", name, field), public_key);
    }
    return true;
}

/* Adds the public keys of the other seed of a rotation, which is in the file `path`, unless that is NULL. */
static bool add_second_keys(const mesh_conf *conf, const char *path, const char *field, mesh_slice own_seed,
                            mesh_buf *text)
{
    if (path == NULL) {
        return true;
    }
    mesh_buf bytes = { 0 };
    bool ok = succeeded(mesh_text_file_read(path, FILE_MAX, &bytes), path);
    mesh_slice seed = mesh_text_file_trim(mesh_buf_slice(&bytes));
    if (ok && seed.size == own_seed.size && memcmp(seed.data, own_seed.data, seed.size) == 0) {
        cmd_args_fail("%s has the same seed as --seed, so no key would change", path);
        ok = false;
    }
    ok = ok && derive_keys(conf, "", seed, field, NULL, text);
    mesh_buf_fini(&bytes);
    return ok;
}

bool cmd_pod_init(const char *dir, const char *template_path, const cmd_pod_seeds *seeds, const char *node)
{
    mesh_conf *conf = cmd_data_conf(template_path);
    if (conf == NULL) {
        return false;
    }
    const char *hash_key = mesh_conf_str(conf, "cluster.hash_key");
    char *path = cmd_data_path(dir, "cluster.conf");
    mesh_buf text = { 0 }, seed = { 0 };
    bool ok = succeeded(mesh_text_file_read(template_path, FILE_MAX, &text), template_path) &&
              succeeded(mesh_text_file_read(seeds->current, FILE_MAX, &seed), seeds->current) &&
              may_replace(path, hash_key) && succeeded(mesh_file_make_dirs(dir), dir);
    mesh_buf_put(&text, "", 1);
    cmd_conf_text_set(&text, "cluster.hash_key", hash_key);
    if (ok && !mesh_conf_one_process(conf)) {
        node = node != NULL ? node : cmd_pod_node(conf);
        mesh_slice own = mesh_text_file_trim(mesh_buf_slice(&seed));
        ok = node != NULL && derive_keys(conf, dir, own, "public_key", node, &text) &&
             add_second_keys(conf, seeds->next, "next_public_key", own, &text) &&
             add_second_keys(conf, seeds->previous, "previous_public_key", own, &text);
    }
    ok = ok && succeeded(mesh_file_write(path, 0600, (mesh_slice){ text.data, text.size - 1 }), path);
    mesh_buf_fini(&seed);
    mesh_buf_fini(&text);
    free(path);
    mesh_conf_destroy(&conf);
    return ok;
}
