/* A bundle is a directory with the files that one host of a cluster needs, laid out like /etc/parley:
 *
 *   cluster.conf      the same on every host
 *   keys/<node>.key   the secret keys of this host's nodes; they determine which nodes the host runs
 *   token.key, ...    the files that the config names by a relative path, if a node of this host reads them
 *   archiver/         on at most one host: the data directory of `parley archive`. It is itself a bundle, with the
 *                     operator key, the archive's key and the files of all roles, which the archiver has to save.
 *
 * The bundles of a cluster are in DIR/hosts/<host>. `parley bundle` writes them and `parley install` installs one. */
#ifndef CMD_BUNDLE_H
#define CMD_BUNDLE_H

#include "mesh/conf/conf.h"
#include "mesh/os/file.h"

/* Characters with a special meaning in a systemd unit. `parley install` rejects a data directory that has one. */
#define CMD_BUNDLE_UNIT_SPECIALS " \"'\\%"

#define CMD_BUNDLE_ARCHIVER "archiver"

typedef struct cmd_bundle {
    const char *dir;                             /* borrowed */
    mesh_conf *conf;                             /* relative paths in this config are not resolved */
    const mesh_node_conf *nodes[MESH_NODES_MAX]; /* the nodes of this host */
    size_t n_nodes;
    unsigned roles; /* bit 1 << R for each mesh_role R of those nodes; MESH_OPERATOR stands for the archiver */
} cmd_bundle;

/* Loads and checks conf_dir/cluster.conf, and finds the nodes whose keys are in dir/keys. Returns false after printing
 * an error. Call cmd_bundle_close in either case. */
bool cmd_bundle_open(cmd_bundle *bundle, const char *dir, const char *conf_dir);
void cmd_bundle_close(cmd_bundle *bundle);

/* Calls `visit` for each file that belongs in the bundle, even if the file does not exist. Skips the config and the
 * node keys. `name` is the file's relative path. `readers` has bit 1 << R set for each role R on this host that reads
 * the file. If `visit` returns false, stops and returns false. */
typedef bool cmd_bundle_visit(void *arg, const char *name, unsigned readers);
bool cmd_bundle_files(const cmd_bundle *bundle, cmd_bundle_visit *visit, void *arg);
/* Returns true if nodes work without this file. */
bool cmd_bundle_is_optional(const cmd_bundle *bundle, const char *name);

/* Formats a path into out and returns out. A path that is too long becomes "", which no file operation accepts. */
const char *cmd_bundle_path(char out[MESH_FILE_PATH], const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Copies the config and the files that it names from dir into every bundle in dir/hosts, and prints the nodes of each
 * host. The archiver stays on its host. Returns false after printing an error. */
bool cmd_bundle_write_all(const char *dir);

#endif
