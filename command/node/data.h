/* command/node/data.h: the data directory of a cluster:
 *
 *   cluster.conf      nodes and settings (mesh/conf/conf.h)
 *   token.key         the key of the users' tokens: 32 random bytes in hex, mode 0600
 *   keys/<node>.key   secret keys of the nodes; operator.key is for status, backup and cluster
 *   <store>/          a store's database */
#ifndef CMD_DATA_H
#define CMD_DATA_H

#include "client/socket.h"
#include "mesh/conf/conf.h"

#define CMD_TOKEN_TTL_S (30 * 24 * 3600)
#define CMD_CODE_TTL_S (24 * 3600)

typedef struct cmd_data_plan {
    const char *dir;
    unsigned edges;
    unsigned routers;
    unsigned shards;
    unsigned replicas; /* stores of each shard: 1, 3 or 5 */
    unsigned push;     /* nodes; one process has its own without being named here */
    int port;          /* for clients; all edges share it */
    bool one_process;  /* nodes talk over inproc, without keys */
} cmd_data_plan;

/* dir/name. Yours. */
char *cmd_data_path(const char *dir, const char *name);
bool cmd_data_exists(const char *dir, const char *name);

/* Make the directory, keys and config of a new cluster. why gets the reason.
 * Errors: MESH_CONFLICT there is a cluster.conf already; MESH_IO and what mesh_file_write says. */
MESH_MUST mesh_err cmd_data_make(const cmd_data_plan *plan, char *why, size_t why_size);

/* Load a config. An environment variable that looks like a setting but is none gets a warning on stderr. NULL: one line
 * was printed. Yours. */
mesh_conf *cmd_data_conf(const char *path);
mesh_conf *cmd_data_conf_of(const char *dir); /* the same of dir/cluster.conf */

/* Warn on stderr if every account of this host can get at this file or directory. Its mode is not changed: somebody may
 * rely on it. */
void cmd_data_warn_open(const char *path);

/* A token signed with dir/token.key; name and tenant may be NULL. NULL: one line was printed. Yours (free). */
char *cmd_data_token(const char *dir, const char *user, const char *tenant, const char *name, int64_t ttl_s);

/* The same with the claim app, valid for CMD_TOKEN_TTL_S. It may act as the user of an API key. */
char *cmd_data_app_token(const char *dir, const char *user, const char *name);

/* The same for a one-time code, of a link to the web page; good for CMD_CODE_TTL_S. */
char *cmd_data_code(const char *dir, const char *user, const char *name);

/* Where programs on this host reach the edge of this config. */
client_url cmd_data_edge(const mesh_conf *conf);

/* Where clients connect: url if it is not NULL; else what dir/cluster.conf says, if there is one, or 127.0.0.1:8080. A
 * port that is not NULL replaces that one. False: one line was printed. */
bool cmd_data_target(const char *url, const char *port, const char *dir, client_url *out);

#endif
