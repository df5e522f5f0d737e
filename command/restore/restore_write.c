#include "command/restore/restore_write.h"

#include <string.h>

#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/install.h"
#include "command/node/roles.h"
#include "command/restore/restore_access.h"
#include "command/restore/restore_conf.h"
#include "command/restore/restore_report.h"
#include "command/restore/restore_settings.h"
#include "command/restore/restore_shared.h"
#include "command/restore/restore_start.h"
#include "command/restore/restore_suspension.h"

#define WHY_SIZE 5000

static bool succeeds(mesh_err err, const char *why)
{
    if (err != MESH_OK) {
        cmd_args_fail("restore failed: %s", why[0] != '\0' ? why : mesh_err_name(err));
    }
    return err == MESH_OK;
}

bool cmd_restore_write_finish(cmd_restore_job *r, const mesh_conf *conf, bool was_interrupted)
{
    char why[WHY_SIZE] = "";
    cmd_account_enter(mesh_conf_str(conf, "store.path"));
    const mesh_err err = store_restore_place(conf, was_interrupted, why, sizeof why);
    cmd_account_leave();
    if (!succeeds(err, why)) {
        return false;
    }
    r->mark.keeps = false;
    if (!cmd_restore_mark_close(&r->mark)) {
        return false;
    }
    cmd_restore_report(r, mesh_conf_shards(conf));
    return true;
}

static bool write_databases(cmd_restore_job *r, const mesh_conf *conf, store_restore_suspension *suspension)
{
    char why[WHY_SIZE] = "";
    for (size_t i = 0; r->extract.report.adopts && i < r->backup->n_shards; i++) {
        r->backup->shards[i].fingerprint = r->extract.fingerprints[i];
    }
    cmd_account_enter(mesh_conf_str(conf, "store.path"));
    const mesh_err err = store_restore_write(conf, r->backup, suspension, &r->mark.state.counts, why, sizeof why);
    cmd_account_leave();
    return succeeds(err, why);
}

static bool write_stores(cmd_restore_job *r, const mesh_conf *conf)
{
    cmd_restore_state *state = &r->mark.state;
    cmd_restore_suspension suspension = { 0 };
    const bool ok = cmd_restore_suspension_plan(&suspension, r) &&
                    write_databases(r, conf, cmd_restore_suspension_request(&suspension)) &&
                    cmd_restore_suspension_save(&suspension, r->data);
    state->is_tenant_table_full = suspension.request.is_table_full;
    cmd_restore_suspension_fini(&suspension);
    if (!ok || (r->archive != NULL && !cmd_extract_save_undone(&r->extract))) {
        return false;
    }
    state->extracted = r->extract.report;
    memcpy(state->placing, r->command, sizeof state->placing);
    return cmd_restore_mark_save(&r->mark);
}

static bool restore(cmd_restore_job *r, const mesh_conf *conf)
{
    char why[WHY_SIZE] = "";
    const mesh_ms began = mesh_clock_now().wall;
    if (r->trial && !cmd_restore_shared_check_trial(conf, r->data, r->files.own, r->original)) {
        return false;
    }
    if (!succeeds(store_restore_verify(conf, r->backup, why, sizeof why), why)) {
        cmd_restore_start_yield(r, conf);
        return false;
    }
    if (!r->mark.is_open && !cmd_restore_mark_open(&r->mark)) {
        return false;
    }
    r->files.bad_segments = (cmd_contents_lacks(r->backup, r->files.dir, true) & CMD_CONTENTS_LACKS_COLD) != 0;
    cmd_restore_conf_print_differences(r);
    if (r->earlier.size > 0) {
        cmd_restore_settings_warn(conf, (const char *)r->earlier.data);
    }
    if (!cmd_restore_conf_can_save(r, conf)) {
        return false;
    }
    r->mark.keeps = true;
    if (!cmd_restore_files_write(&r->files, conf) || !cmd_restore_conf_save(r)) {
        return false;
    }
    cmd_restore_access_check(r);
    cmd_install_assign(r->home, began);
    return write_stores(r, conf) && cmd_restore_write_finish(r, conf, false);
}

int cmd_restore_write(cmd_restore_job *r)
{
    int code = 1;
    mesh_conf *conf = cmd_restore_conf_draft(r);
    if (conf != NULL && cmd_roles_set_store_path(conf, r->data) && cmd_audit(r->data, "restore", r->name, "asked")) {
        code = cmd_audit_end(r->data, "restore", r->name, restore(r, conf) ? 0 : 1);
    }
    mesh_conf_destroy(&conf);
    return code;
}
