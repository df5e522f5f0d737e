#include "command/restore/restore_start.h"

#include <stdio.h>
#include <string.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/node/paths.h"
#include "command/node/point_in_time.h"
#include "command/node/roles.h"
#include "command/restore/restore_conf.h"

#define WHY_SIZE 5000

void cmd_restore_start_yield(cmd_restore_job *r, const mesh_conf *conf)
{
    char why[WHY_SIZE];
    if (!cmd_restore_mark_is_placing(&r->mark) && store_restore_check_empty(conf, why, sizeof why) == MESH_CONFLICT) {
        r->mark.keeps = false;
        if (!r->has_conf) {
            (void)cmd_restore_conf_discard(r);
        }
    }
}

/* Returns the existing config, or NULL if it is invalid. Prints no warnings, because it is loaded again later. */
static mesh_conf *peek_conf(const cmd_restore_job *r, char *why, size_t why_size)
{
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load(conf, r->path, why, why_size) != MESH_OK || !cmd_paths_resolve(conf, r->path) ||
        !cmd_roles_set_store_path(conf, r->data)) {
        mesh_conf_destroy(&conf);
    }
    return conf;
}

/* Records the time to restore, or takes it from an interrupted restore with the same --at. */
static bool begin(cmd_restore_job *r)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    cmd_restore_state *state = &r->mark.state;
    if (r->at != NULL && state->at_ms != 0 && strcmp(state->at, r->at) == 0) {
        r->extract.at_ms = state->at_ms;
        printf("continuing the restore to %s\n", cmd_point_in_time_format(time, (mesh_ms)state->at_ms));
    }
    *state = (cmd_restore_state){ .at_ms = r->extract.at_ms };
    snprintf(state->at, sizeof state->at, "%s", r->at != NULL ? r->at : "");
    return cmd_restore_mark_save(&r->mark);
}

/* `conf` is the existing config, if that is valid. `why` has the reason if it is not. */
static cmd_restore_from mark_directory(cmd_restore_job *r, const mesh_conf *conf, char *why)
{
    if (cmd_data_exists(r->data, CMD_DATA_RESTORING) && !cmd_restore_mark_open(&r->mark)) {
        return CMD_RESTORE_REFUSED;
    }
    if (r->mark.is_open && conf != NULL && memcmp(r->mark.state.placing, r->command, sizeof r->command) == 0 &&
        store_restore_is_written(conf)) {
        return CMD_RESTORE_FROM_PLACING;
    }
    bool is_empty;
    if (r->has_conf) {
        is_empty = conf != NULL && store_restore_check_empty(conf, why, WHY_SIZE) == MESH_OK;
    } else {
        is_empty =
            (r->mark.is_open && !cmd_restore_mark_is_placing(&r->mark)) || !cmd_restore_mark_finds_store(&r->mark);
    }
    if (!is_empty && (r->archive == NULL || !r->has_conf)) {
        return CMD_RESTORE_FROM_SOURCE; /* the verification decides, with the settings that the backup adds */
    }
    if (!is_empty) { /* saves the operator from waiting for an archive that could not be restored afterwards */
        if (why[0] != '\0') {
            cmd_args_fail("restore failed: %s", why);
        }
        if (conf != NULL) {
            cmd_restore_start_yield(r, conf);
        }
        return CMD_RESTORE_REFUSED;
    }
    if ((!r->mark.is_open && !cmd_restore_mark_open(&r->mark)) || !cmd_restore_conf_discard(r) || !begin(r)) {
        return CMD_RESTORE_REFUSED;
    }
    return CMD_RESTORE_FROM_SOURCE;
}

cmd_restore_from cmd_restore_start(cmd_restore_job *r, mesh_conf **conf_out)
{
    char why[WHY_SIZE] = "";
    *conf_out = NULL;
    if (r->has_conf) {
        *conf_out = peek_conf(r, why, sizeof why);
    }
    return mark_directory(r, *conf_out, why);
}
