/* command/node/paths.h: where the files are that a config names, and how commands are printed that name files. */
#ifndef CMD_PATHS_H
#define CMD_PATHS_H

#include "mesh/conf/conf.h"

/* The web page that came with this program. False: it is not where it is installed or built. */
bool cmd_paths_web_dir(char *out, size_t size);

/* A relative path in a config begins at the config's directory, so that the directory can be moved and copied; one that
 * only exists below the working directory is taken there, as earlier releases did, and so is one from the environment.
 * A web page or token key that is gone is looked for beside this program and beside the config.
 * conf_path: the file that conf was read from. False: one line was printed. */
bool cmd_paths_resolve(mesh_conf *conf, const char *conf_path);

/* A word as a shell reads it: quoted, if that is needed. Yours. */
char *cmd_paths_quote(const char *word);

#endif
