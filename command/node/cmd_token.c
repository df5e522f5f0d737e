/* `parley token`: prints a JWT signed with the cluster's token key. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "edge/auth/jwt.h"
#include "edge/common/unicode.h"
#include "mesh/base/alloc.h"
#include "mesh/os/permission.h"

static int print_token(const char *path, const char *user, const char *tenant, const char *name, int64_t ttl,
                       unsigned flags)
{
    mesh_buf key = { 0 };
    int code = 0;
    mesh_err err = edge_jwt_read_key(path, &key);
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, err == MESH_IO ? mesh_permission_strerror(path) : edge_jwt_key_error(err));
        code = 1;
    } else {
        char *token = edge_jwt_issue(mesh_buf_slice(&key), user, tenant, name, mesh_clock_now().wall, ttl, flags);
        puts(token);
        free(token);
    }
    mesh_buf_fini(&key);
    return code;
}

int cmd_token_run(int argc, char **argv)
{
    const char *name = NULL, *tenant = NULL, *ttl = NULL, *dir = "data", *key = NULL, *user = NULL, *once = NULL,
               *app = NULL, *guest = NULL;
    const cmd_option options[] = {
        { "name", "NAME", "display name of the user", &name },
        { "tenant", "TENANT", "tenant that the user belongs to (default: default)", &tenant },
        { "ttl", "SECONDS", "lifetime of the token (default: 30 days, or 1 day with --once)", &ttl },
        { "once", NULL, "create a one-time login code for a web app link, /#code=CODE", &once },
        { "app", NULL, "add the `app` claim, which is required to act as the user of an API key", &app },
        { "guest", NULL, "add the right `parley-guest`: USER reaches only the chats that USER was added to", &guest },
        { "data", "DIR", "cluster data directory, whose config names the token key (default: data)", &dir },
        { "key", "FILE", "sign with this key file instead of edge.token_key_file or DIR/token.key", &key },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley token USER [options]", "Prints a signed token (JWT) with which USER can log in.", options, &user, 1, 1
    };
    int code;
    int64_t seconds;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    if (!cmd_args_int("ttl", ttl, once ? CMD_CODE_TTL_S : CMD_TOKEN_TTL_S, -1000000, 3650LL * 24 * 3600, &seconds)) {
        return CMD_EXIT_USAGE;
    }
    if (!mesh_id_user_valid(user)) {
        return cmd_args_fail("invalid user ID '%s': use " MESH_USER_ID_RULE, user);
    }
    if (tenant && !mesh_tenant_valid(tenant)) {
        return cmd_args_fail("invalid tenant '%s': use 1 to 32 characters from a-z 0-9 -", tenant);
    }
    if (name && !edge_unicode_is_name(name, MESH_USER_NAME_MAX)) {
        return cmd_args_fail("--name must be 1 to %d characters and at most %zu bytes long", MESH_USER_NAME_MAX,
                             MESH_NAME_BYTES(MESH_USER_NAME_MAX));
    }
    char *path = key ? mesh_strdup(key) : cmd_data_token_key(dir);
    unsigned flags = (once ? EDGE_JWT_AS_CODE : 0u) | (app ? EDGE_JWT_AS_APP : 0u) | (guest ? EDGE_JWT_AS_GUEST : 0u);
    code = print_token(path, user, tenant, name, seconds, flags);
    free(path);
    return code;
}
