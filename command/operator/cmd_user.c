/* `parley user`: exports or erases a user's data, for example for a GDPR request. */
#include <stdio.h>
#include <string.h>

#include "command/node/args.h"
#include "command/operator/key_user.h"
#include "command/operator/user.h"
#include "mesh/base/id.h"
#include "mesh/os/loop.h"
#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"

#define POLL_MS 500

/* ---- erase ---- */

static void on_progress(void *arg, const Mesh__Msg *answer)
{
    if (answer->body_case == MESH__MSG__BODY_ERASE_TOLD) {
        *(Mesh__EraseTold *)arg = *answer->erase_told;
    }
}

mesh_fault cmd_user_erase(cmd_user *u, char *user, bool look, Mesh__EraseTold *progress)
{
    Mesh__Erase erase = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &erase);
    msg.key = erase.user = user;
    erase.look = look;
    return cmd_user_request(u, &msg, on_progress, progress);
}

static int erase(cmd_user *u, char *user)
{
    Mesh__EraseTold progress = MESH__ERASE_TOLD__INIT;
    uint32_t reported = 0;
    cmd_operator_sleep(u->cluster.op, CMD_USER_QUIET_MS);
    mesh_fault fault = cmd_user_erase(u, user, false, &progress);
    while (fault == FAULT_NONE && !progress.done && !mesh_loop_stopping()) {
        cmd_operator_sleep(u->cluster.op, POLL_MS);
        fault = cmd_user_erase(u, user, true, &progress);
        if (fault == FAULT_NONE && progress.chats - progress.left > reported) {
            reported = progress.chats - progress.left;
            printf("%u chats done\n", reported);
            (void)fflush(stdout);
        }
    }
    if (fault == FAULT_NONE && progress.done) {
        puts("user erased; existing backups still contain the data");
        return 0;
    }
    cmd_args_fail(
        "erasure has not finished; it continues in the background. Run the same command to check its progress");
    return 1;
}

/* ---- command ---- */

static int run(const char *what, const char *dir, const char *tenant, char *user, const char *to)
{
    cmd_user u = { .timeout_ms = CMD_USER_TIMEOUT_MS };
    Mesh__Revoke all = MESH__REVOKE__INIT;
    bool erases = strcmp(what, "erase") == 0;
    all.user = user;
    all.logout = true;
    /* Revoke the tokens first, which closes the user's sessions. Erasure alone would leave the sessions open. */
    if (erases && cmd_revoke_tokens(dir, &all) != 0) {
        return 1;
    }
    if (!cmd_cluster_open(&u.cluster, dir)) {
        return 1;
    }
    /* This is no error, because a tenant's data remains after the tenant is removed from the config. */
    if (!mesh_conf_has_tenant(u.cluster.conf, tenant)) {
        fprintf(stderr, "warning: tenant %s is not in cluster.tenants; check that the name is correct\n", tenant);
    }
    cmd_cluster_poll(&u.cluster);
    u.corr = (uint64_t)mesh_clock_now().wall << 8;
    int status = erases ? erase(&u, user) : cmd_user_export(&u, user, to);
    cmd_cluster_close(&u.cluster);
    return status;
}

int cmd_user_run(int argc, char **argv)
{
    const char *dir = "data", *user = NULL, *tenant = "default", *to = NULL, *app = NULL, *what = "";
    const cmd_option options[] = {
        { "user", "USER", "user to export or erase (required)", &user },
        { "to", "FILE", "export: output file, which must not exist yet", &to },
        { "app", NULL, "USER is the user of an API key, and not a person with that ID", &app },
        { "tenant", "TENANT", "tenant that the user belongs to (default: default)", &tenant },
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley user export --user USER --to FILE | erase --user USER",
        .about = "Exports or erases a user's data.\n"
                 "export: write the user's messages, state, profile, devices, reports and votes to FILE as JSON lines\n"
                 "erase: delete this data for all users, and from the user's devices; this cannot be undone",
        .options = options,
        .words = &what,
        .words_min = 1,
        .words_max = 1
    };
    int status;
    mesh_qid id;
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    bool exports = strcmp(what, "export") == 0;
    if (!exports && strcmp(what, "erase") != 0) {
        return cmd_args_fail("unknown action '%s': use export or erase", what);
    }
    if (user == NULL || exports != (to != NULL)) {
        return cmd_args_fail("%s (usage: %s)",
                             user == NULL ? "--user is required" : "export requires --to, and erase does not accept it",
                             args.usage);
    }
    if (mesh_qid_make(tenant, user, &id) != MESH_OK) {
        return cmd_args_fail("invalid user ID '%s' or invalid tenant '%s'", user, tenant);
    }
    if (app == NULL && !cmd_key_user_check_person(dir, id.s)) {
        return 1;
    }
    return run(what, dir, tenant, id.s, to);
}
