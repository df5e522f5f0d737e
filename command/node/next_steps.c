/* Numbers the steps, and chooses those that a config needs. */
#include "command/node/next_steps.h"

#include <libgen.h>
#include <stdarg.h>
#include <stdlib.h>

#include "command/node/paths.h"
#include "mesh/base/alloc.h"

void cmd_next_steps_add(cmd_next_steps *steps, const char *format, ...)
{
    if (steps->n == 0) {
        fputs("next steps (see docs/operations/which-restore.md):\n", steps->out);
    }
    fprintf(steps->out, "  %u. ", ++steps->n);
    va_list args;
    va_start(args, format);
    (void)vfprintf(steps->out, format, args);
    va_end(args);
    fputc('\n', steps->out);
}

static bool has_shared_stores(const mesh_conf *conf)
{
    /* `parley serve` stores files without a setting. */
    return mesh_conf_one_process(conf) || mesh_conf_has_cold(conf) || mesh_conf_str(conf, "media.s3_url")[0] != '\0' ||
           mesh_conf_str(conf, "media.dir")[0] != '\0';
}

void cmd_next_steps_adopt(cmd_next_steps *steps, const mesh_conf *conf)
{
    if (conf != NULL && mesh_conf_int(conf, "cluster.trial") != 0) {
        return;
    }
    char *path = mesh_strdup(conf != NULL ? mesh_conf_path(conf) : "DIR/cluster.conf");
    char *data = cmd_paths_quote(dirname(path));
    if (steps->adopts && conf != NULL && mesh_conf_has_archive(conf)) {
        cmd_next_steps_add(steps, "The cluster adopts the archive by itself, within 3 minutes of its start. For a "
                                  "drill, restore with --trial or --no-adopt instead.");
        fprintf(steps->out, "     If the archive changes before that, run: parley archive adopt --data %s\n", data);
    } else if (conf == NULL || mesh_conf_has_archive(conf)) {
        cmd_next_steps_add(steps, "%s archives nothing until you run: parley archive adopt --data %s",
                           conf != NULL ? "The cluster" : "If the cluster has an archive, it", data);
        if (steps->is_bootstrap) {
            fputs("     If no shard has kept its data, add --force. The archived history then expires.\n", steps->out);
        }
    }
    if (conf == NULL || has_shared_stores(conf)) {
        cmd_next_steps_add(steps,
                           "If no other copy of the cluster is in use, let it delete unused files and segments: "
                           "parley cold adopt --data %s",
                           data);
        if (steps->is_bootstrap) {
            fputs("     If it refuses, add --force. The lost shard's files and segments are then deleted.\n",
                  steps->out);
        }
    }
    cmd_next_steps_add(steps, "Check the result: parley doctor --data %s", data);
    free(data);
    free(path);
}
