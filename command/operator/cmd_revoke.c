/* `parley revoke`: revokes a user's tokens. The request is sent to all routers. Only the router that is responsible
 * for the user executes it; the others respond with FAULT_NOT_OWNER. */
#include <stdio.h>
#include <string.h>

#include "command/node/args.h"
#include "command/operator/user.h"
#include "edge/auth/jwt.h"
#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"
#include "mesh/os/loop.h"
#include "mesh/text/utf8.h"
#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"

/* Interval between retries. While a router joins or leaves the hash ring, no router may be responsible for the user,
 * so the request must be retried. */
#define RETRY_MS 500
#define TIMEOUT_MS 10000

typedef struct revoke_request {
    const mesh_conf *conf;
    const Mesh__Revoke *revoke;
    uint64_t corr; /* correlation ID shared by all attempts; 0 before the first */
    mesh_ms retry_at, until;
    bool over;
    bool unknown_user; /* the user is unknown to the server */
    bool has_login;    /* Done.has_login */
    uint32_t fault;    /* last error other than FAULT_NOT_OWNER, if there was one */
} revoke_request;

static void ask(revoke_request *a, mesh_time now, mesh_out *out)
{
    MESH_MSG(msg, REVOKE, revoke, (Mesh__Revoke *)(uintptr_t)a->revoke);
    msg.key = a->revoke->user;
    msg.corr = a->corr;
    for (size_t i = 0; i < mesh_conf_nodes(a->conf); i++) {
        if (mesh_conf_node(a->conf, (mesh_peer)i)->role == MESH_ROUTER) {
            mesh_out_put(out, (mesh_peer)i, &msg);
        }
    }
    a->retry_at = now.mono + RETRY_MS;
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    revoke_request *a = arg;
    (void)from;
    (void)now;
    (void)out;
    if (a->corr == 0 || msg->corr != a->corr) {
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_DONE) {
        a->over = true;
        a->unknown_user = msg->done->never_came;
        a->has_login = msg->done->has_login;
        a->fault = FAULT_NONE;
    } else if (msg->body_case == MESH__MSG__BODY_FAULT && msg->fault->code != FAULT_NOT_OWNER) {
        a->fault = msg->fault->code;
        a->over = a->fault == FAULT_INVALID;
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    revoke_request *a = arg;
    if (a->corr == 0) {
        a->corr = (uint64_t)now.wall << 8 | 1;
        a->until = now.mono + TIMEOUT_MS;
        a->retry_at = now.mono;
    }
    if (!a->over && now.mono >= a->retry_at) { /* Revocation is idempotent, so retrying is safe. */
        ask(a, now, out);
    }
    return !a->over && now.mono < a->until;
}

static revoke_request run(cmd_operator *op, const Mesh__Revoke *revoke)
{
    revoke_request a = { .conf = cmd_operator_conf(op), .revoke = revoke, .fault = FAULT_NOT_OWNER };
    const cmd_operator_task task = { on_message, turn, &a };
    cmd_operator_run(op, &task);
    return a;
}

mesh_fault cmd_revoke_request(cmd_operator *op, const Mesh__Revoke *revoke, bool *unknown_user_p)
{
    const revoke_request a = run(op, revoke);
    *unknown_user_p = a.unknown_user;
    return (mesh_fault)a.fault;
}

int cmd_revoke_tokens(const char *dir, const Mesh__Revoke *revoke)
{
    mesh_loop_signals();
    cmd_operator *op = cmd_operator_open(dir);
    if (op == NULL) {
        return 1;
    }
    Mesh__Revoke expiring = *revoke;
    expiring.until_ms =
        edge_jwt_accepted_until(revoke->jti, 0, mesh_conf_int(cmd_operator_conf(op), "edge.token_skew_s"));
    const revoke_request result = run(op, &expiring);
    const mesh_fault fault = (mesh_fault)result.fault;
    cmd_operator_close(&op);
    if (fault == FAULT_NONE) {
        if (result.unknown_user) {
            fprintf(stderr, "warning: user %s has never connected; check that the ID is correct\n",
                    mesh_qid_bare(revoke->user));
        }
        if (revoke->device[0] != '\0' && !result.has_login) {
            cmd_args_fail("device %s is revoked, but has no recorded login, so its token may still work under another "
                          "device ID. Check the ID, revoke the token with --token JTI, or omit --device to revoke all "
                          "of the user's tokens. A device's login is recorded when it connects.",
                          revoke->device);
            return 1;
        }
        return 0;
    }
    if (fault == FAULT_INVALID) {
        cmd_args_fail("this user has too many individual revocations: revoke all of the user's tokens instead");
    } else {
        cmd_args_fail("the revocation was not confirmed (%s); run the command again",
                      fault == FAULT_NOT_OWNER ? "no router responded" : mesh_fault_get(fault)->name);
    }
    return 1;
}

int cmd_revoke_run(int argc, char **argv)
{
    const char *dir = "data", *user = NULL, *device = "", *jti = "", *tenant = "default";
    const cmd_option options[] = {
        { "user", "USER", "user whose tokens to revoke (required)", &user },
        { "device", "DEVICE", "revoke only this device's tokens, including the latest one that it has used", &device },
        { "token", "JTI", "revoke only the token with this `jti` claim", &jti },
        { "tenant", "TENANT", "tenant that the user belongs to (default: default)", &tenant },
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { 0 },
    };
    const cmd_args args = { .usage = "parley revoke --user USER [--device DEVICE | --token JTI]",
                            .about = "Revokes all tokens issued to a user up to now. Every edge rejects them, and "
                                     "sessions that use them are closed.",
                            .options = options };
    int status;
    mesh_qid id;
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    if (!user) {
        return cmd_args_fail("--user is required (usage: %s)", args.usage);
    }
    if (mesh_qid_make(tenant, user, &id) != MESH_OK) {
        return cmd_args_fail("invalid user ID '%s' or invalid tenant '%s'", user, tenant);
    }
    if (device[0] != '\0' && (jti[0] != '\0' || !mesh_id_valid(device))) {
        return cmd_args_fail(jti[0] ? "--device and --token cannot be used together" : "invalid device ID '%s'",
                             device);
    }
    size_t points;
    if (strlen(jti) > MESH_JTI_MAX || !mesh_utf8_valid((const uint8_t *)jti, strlen(jti), &points)) {
        return cmd_args_fail("--token must be valid UTF-8 of at most %d bytes", MESH_JTI_MAX);
    }
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    revoke.user = id.s;
    revoke.device = (char *)(uintptr_t)device;
    revoke.jti = (char *)(uintptr_t)jti;
    return cmd_revoke_tokens(dir, &revoke);
}
