/* `parley user`, called from command/main.c: writes to a file, or deletes, what a person has written. */
#include <stdio.h>
#include <string.h>

#include "command/node/args.h"
#include "command/operator/user.h"
#include "mesh/fault.h"
#include "mesh/id.h"
#include "mesh/loop.h"
#include "mesh/wire.h"

/* Between the revocation and the erasing: what the user had just sent is stored by then. */
#define QUIET_MS 2000
#define LOOK_MS 500

/* ---- erase ---- */

static void take_told(void *arg, const Mesh__Msg *answer)
{
    *(Mesh__EraseTold *)arg = *answer->erase_told;
}

static mesh_fault ask_erase(cmd_user *u, char *user, bool look, Mesh__EraseTold *told)
{
    Mesh__Erase erase = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &erase);
    msg.key = erase.user = user;
    erase.look = look;
    return cmd_user_request(u, &msg, take_told, told);
}

static int erase(cmd_user *u, char *user)
{
    Mesh__EraseTold told = MESH__ERASE_TOLD__INIT;
    uint32_t said = 0;
    cmd_operator_sleep(u->cluster.op, QUIET_MS);
    mesh_fault fault = ask_erase(u, user, false, &told);
    while (fault == FAULT_NONE && !told.done && !mesh_loop_stopping()) {
        cmd_operator_sleep(u->cluster.op, LOOK_MS);
        fault = ask_erase(u, user, true, &told);
        if (fault == FAULT_NONE && told.chats - told.left > said) {
            said = told.chats - told.left;
            printf("%u chats done\n", said);
            (void)fflush(stdout);
        }
    }
    if (fault == FAULT_NONE && told.done) {
        puts("erased; backups made before still have it all");
        return 0;
    }
    cmd_args_fail("not done yet: the stores go on by themselves, and the same command shows how far they are");
    return 1;
}

/* ---- the command ---- */

static int run(const char *what, const char *dir, char *user, const char *to)
{
    cmd_user u = { 0 };
    Mesh__Revoke all = MESH__REVOKE__INIT;
    bool erases = strcmp(what, "erase") == 0;
    all.user = user;
    if (erases && cmd_revoke_tokens(dir, &all) != 0) { /* closes the sessions, which the stores cannot */
        return 1;
    }
    if (!cmd_cluster_open(&u.cluster, dir)) {
        return 1;
    }
    cmd_cluster_look(&u.cluster);
    u.corr = (uint64_t)mesh_clock_now().wall << 8;
    int status = erases ? erase(&u, user) : cmd_user_export(&u, user, to);
    cmd_cluster_close(&u.cluster);
    return status;
}

int cmd_user_run(int argc, char **argv)
{
    const char *dir = "data", *user = NULL, *tenant = "default", *to = NULL, *what = "";
    const cmd_option options[] = {
        { "user", "USER", "who", &user },
        { "to", "FILE", "export: a new file", &to },
        { "tenant", "TENANT", "the user's tenant (default)", &tenant },
        { "data", "DIR", "the cluster's directory (data)", &dir },
        { 0 },
    };
    const cmd_args args = { .usage = "parley user export --user USER --to FILE | erase --user USER",
                            .about = "Write all that a person has written, and their chats, contacts and settings, as "
                                     "JSON lines. Or delete it for everyone: there is no way back.",
                            .options = options,
                            .words = &what,
                            .words_min = 1,
                            .words_max = 1 };
    int status;
    mesh_qid id;
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    bool exports = strcmp(what, "export") == 0;
    if (!exports && strcmp(what, "erase") != 0) {
        return cmd_args_fail("user %s: it is export or erase", what);
    }
    if (user == NULL || exports != (to != NULL)) {
        return cmd_args_fail("%s (usage: %s)", user == NULL ? "--user is missing" : "export needs --to, erase has none",
                             args.usage);
    }
    if (mesh_qid_make(tenant, user, &id) != MESH_OK) {
        return cmd_args_fail("'%s' is no user id, or '%s' no tenant", user, tenant);
    }
    return run(what, dir, id.s, to);
}
