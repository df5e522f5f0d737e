/* The data directory of a cluster:
 *
 *   cluster.conf      nodes and settings (mesh/conf/conf.h)
 *   token.key         signing key for user tokens: 32 random bytes in hex, mode 0600
 *   keys/<node>.key   secret keys of the nodes; operator.key is used by status, backup and cluster
 *   hosts/<host>/     bundle of each host (bundle.h); only after `parley init --hosts`
 *   <store>/          database of a store
 *   demo              exists if `parley serve --demo` has added its content (demo.h)
 *   restore.incomplete   exists from the start of a restore to its end (command/restore/restore_mark.h) */
#ifndef CMD_DATA_H
#define CMD_DATA_H

#include "client/socket.h"
#include "command/node/layout.h"
#include "mesh/conf/conf.h"

#define CMD_DATA_INSTALLED "/var/lib/parley" /* where the stores of `parley install` keep their data */
#define CMD_DATA_RESTORING "restore.incomplete"
#define CMD_DATA_DEMO "demo"
#define CMD_TOKEN_TTL_S (30 * 24 * 3600)
#define CMD_CODE_TTL_S (24 * 3600)

typedef struct cmd_data_plan {
    const char *dir;
    unsigned edges;
    unsigned routers;
    unsigned shards;
    unsigned replicas;        /* stores per shard: 1, 3 or 5 */
    unsigned push;            /* push nodes; single-process mode always has one, which is not counted here */
    int port;                 /* client port, shared by all edges */
    bool one_process;         /* nodes communicate over inproc and need no keys */
    const char *media;        /* value of media.dir, or NULL */
    const cmd_layout *layout; /* hosts of the nodes; NULL if all run on this host */
    bool restored; /* the config is for existing data, whose backup decides about cold.dir and encrypt_chats */
} cmd_data_plan;

/* Returns "dir/name". The caller frees it. */
char *cmd_data_path(const char *dir, const char *name);
bool cmd_data_exists(const char *dir, const char *name);
/* Returns false after printing an error if a restore into `dir` has not finished, so that no store may start there. */
bool cmd_data_check_restored(const char *dir);

/* Creates the directory, keys and config of a new cluster. On failure, writes the reason to why. Returns MESH_CONFLICT
 * if cluster.conf already exists, or MESH_IO or another error from mesh_file_write. */
mesh_err cmd_data_create(const cmd_data_plan *plan, char *why, size_t why_size);

/* Loads a config, which the caller owns. Warns on stderr about environment variables that look like misspelled
 * settings, and about paths that were found in the working directory. Returns NULL after printing an error. */
mesh_conf *cmd_data_conf(const char *path);
mesh_conf *cmd_data_conf_of(const char *dir); /* like cmd_data_conf, for dir/cluster.conf */
/* Like cmd_data_conf, for a config whose files a restore has yet to put beside it. Of the paths that were found in the
 * working directory, it warns only about store.path. */
mesh_conf *cmd_data_conf_to_restore(const char *path);

/* Warns on stderr if the file or directory is accessible to all users on this host. Does not change the mode, because
 * the installation may depend on it. */
void cmd_data_warn_open(const char *path);
/* Prints a warning for each setting that has no effect. conf may be NULL. */
void cmd_data_warn_ineffective(const mesh_conf *conf);

/* Returns false if only a provider's key is set, with which the server verifies tokens but cannot create any. */
bool cmd_data_can_sign(const mesh_conf *conf);
/* Creates the token key that dir/cluster.conf names, unless it exists. Returns false after printing an error. */
bool cmd_data_create_token_key(const char *dir);
/* Returns the path of the key with which commands sign tokens, which the caller frees. That is the edge.token_key_file
 * of dir/cluster.conf if both files are readable, and otherwise dir/token.key. */
char *cmd_data_token_key(const char *dir);

/* Returns a token signed with the key of cmd_data_token_key, which the caller frees. name and tenant may be NULL.
 * Returns NULL after printing an error. */
char *cmd_data_token(const char *dir, const char *user, const char *tenant, const char *name, int64_t ttl_s);

/* Like cmd_data_token, but valid for CMD_TOKEN_TTL_S and with the `app` claim. With this claim, the token can also act
 * as the user that an API key acts as (see edge/handler/app_user.h). */
char *cmd_data_app_token(const char *dir, const char *user, const char *tenant, const char *name);

/* Returns such a token for MESH_PROBE_USER. Its tenant is `default`, or another one if dir/cluster.conf lacks that. */
char *cmd_data_probe_token(const char *dir);

/* Like cmd_data_token, but returns a one-time login code for the web app, valid for CMD_CODE_TTL_S. */
char *cmd_data_code(const char *dir, const char *user, const char *name);

/* Returns the URL at which local programs reach this config's edge. */
client_url cmd_data_edge(const mesh_conf *conf);
/* Returns true if `host`, a value of edge.host, stands for all addresses. */
bool cmd_data_is_wildcard(const char *host);

/* Determines the URL that a client connects to. Uses `url` if it is not NULL. Otherwise uses the address in
 * dir/cluster.conf, or 127.0.0.1:8080 if that file does not exist. A non-NULL `port` overrides the port of that
 * address. Returns false after printing an error. */
bool cmd_data_target(const char *url, const char *port, const char *dir, client_url *out);

#endif
