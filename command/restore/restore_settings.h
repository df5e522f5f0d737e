/* Compares a restored cluster's config with that of the restored time, so that a wrong setting does not take effect
 * again unnoticed. Both texts are as in command/node/conf_text.h. */
#ifndef CMD_RESTORE_SETTINGS_H
#define CMD_RESTORE_SETTINGS_H

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

/* Sets the earlier values in `text`, and prints each. Paths, keys, buckets, the archive, webhooks, tenants and the
 * settings of a single host stay. */
void cmd_restore_settings_revert(mesh_buf *text, const char *earlier);
/* Prints each setting, webhook and tenant that differs. */
void cmd_restore_settings_print(const char *text, const char *earlier);
/* Warns of what `conf` will delete although the earlier config kept it. */
void cmd_restore_settings_warn(const mesh_conf *conf, const char *earlier);
/* Warns if `conf` names another archive than `restored`, which has only the settings backup.*. */
void cmd_restore_settings_check_archive(const mesh_conf *conf, const mesh_conf *restored);

#endif
