/* Reads and edits the text of a config file, preserving comments and layout. The environment has
 * no effect here. All texts are NUL-terminated, and a mesh_buf's size includes the NUL. */
#ifndef CMD_CONF_TEXT_H
#define CMD_CONF_TEXT_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

/* `name` is a dotted path such as edge.port or hook.app.secret_file. */

/* Copies a setting's value to `value`. Returns false and an empty value if the text does not have the setting. */
bool cmd_conf_text_get(const char *text, const char *name, char value[MESH_SETTING_MAX + 1]);
/* Replaces or adds a setting. If `name` belongs to a node or webhook, as hook.app.secret_file does, that node or
 * webhook must already be in the text. */
void cmd_conf_text_set(mesh_buf *text, const char *name, const char *value);
void cmd_conf_text_remove(mesh_buf *text, const char *name); /* with the lines that are indented below it */
/* Adds to `text` the settings, webhooks and tenants that only `from` has. Does not add nodes or edge.host, because
 * those addresses may belong to other machines. */
void cmd_conf_text_merge(mesh_buf *text, const char *from);
/* Appends the lines that are new or changed in `next` to `added`, and those that only `old` has to `removed`. Each line
 * comes below the heads of its section and its node or webhook. */
void cmd_conf_text_diff(const char *old, const char *next, mesh_buf *added, mesh_buf *removed);

#endif
