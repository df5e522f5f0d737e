/* Requests to shard leaders, for `parley user`, `parley tenant` and the console's reports. */
#ifndef CMD_USER_H
#define CMD_USER_H

#include "command/operator/cluster.h"
#include "mesh/wire/fault.h"

#define CMD_USER_TIMEOUT_MS 30000 /* timeout for a shard that has no leader or does not respond */

typedef struct cmd_user {
    cmd_cluster cluster;
    mesh_ms timeout_ms; /* how long a request is retried */
    uint64_t corr;      /* correlation ID of the last request */
} cmd_user;

/* Delay between revoking a user's tokens and erasing, so that messages still in flight are stored first. */
#define CMD_USER_QUIET_MS 2000

/* Response callback. The response is valid only during the call. */
typedef void cmd_user_callback(void *arg, const Mesh__Msg *answer);
/* Sends msg to the shard that owns msg->key, and retries until the shard responds with a result or a permanent error.
 * Calls `take` once with that response, and returns its error code or FAULT_NONE. On a timeout, prints an error and
 * returns FAULT_UNAVAILABLE. An empty key selects shard 0. */
mesh_fault cmd_user_request(cmd_user *u, Mesh__Msg *msg, cmd_user_callback *take, void *arg);
bool cmd_user_has_leader(const cmd_user *u, const char *id); /* of a user's or chat's shard, in the last poll */

/* Starts to erase a user, or with `look`, only reads the progress. */
mesh_fault cmd_user_erase(cmd_user *u, char *user, bool look, Mesh__EraseTold *progress);

/* Exports the data of a user, given as a qualified ID. Returns the exit status: 0 on success, 1 on failure. */
int cmd_user_export(cmd_user *u, const char *user, const char *file);

/* ---- cmd_revoke.c ---- */
/* Sends a revocation or a ban to the user's router. Returns FAULT_NOT_OWNER if no router responds. */
mesh_fault cmd_revoke_request(cmd_operator *op, const Mesh__Revoke *revoke, bool *unknown_user_p);
int cmd_revoke_tokens(const char *dir, const Mesh__Revoke *revoke);

#endif
