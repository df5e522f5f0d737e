/* Path resolution for config files, and shell quoting for paths in printed commands. */
#ifndef CMD_PATHS_H
#define CMD_PATHS_H

#include <limits.h>

#include "mesh/conf/conf.h"

/* Stores the absolute path that starts this program. Returns false if it is unknown. */
bool cmd_paths_program(char out[PATH_MAX]);

/* Finds the directory of the bundled web app. Returns false if it is in neither the install nor the build location. */
bool cmd_paths_web_dir(char *out, size_t size);

/* Resolves the file paths in `conf`, which was loaded from conf_path. Returns false after printing an error.
 *
 * A relative path is resolved against the config's directory, so that the directory can be moved or copied. There
 * are two exceptions, in which the path stays relative to the working directory:
 * - The path comes from an environment variable.
 * - The file exists only relative to the working directory. Older installations rely on this. A directory for data must
 *   also hold such data (data_dirs.h). `conf` receives a MESH_NOTE_WORKING_DIR (mesh/conf/notes.h).
 *
 * If the web app is missing, it is looked up next to the executable. If the token key is missing, it is looked up
 * next to the config. */
bool cmd_paths_resolve(mesh_conf *conf, const char *conf_path);

/* Returns word, quoted for the shell if necessary. The caller frees it. */
char *cmd_paths_quote(const char *word);

#endif
