/* command/operator/user.h: what the subcommands of `parley user` share: questions about a user to the store that leads
 * the right shard. Private to command/operator/cmd_user.c and user_*.c. */
#ifndef CMD_USER_H
#define CMD_USER_H

#include "command/operator/cluster.h"
#include "mesh/fault.h"

#define CMD_USER_GIVE_UP_MS 30000 /* the shard has no leader, or does not answer */

typedef struct cmd_user {
    cmd_cluster cluster;
    uint64_t corr; /* of the last question */
} cmd_user;

/* The answer, borrowed for the call. */
typedef void cmd_user_take(void *arg, const Mesh__Msg *answer);
/* Ask the shard that has msg->key, until it answers. take is called once, and not for a fault. FAULT_NONE: it was
 * called. FAULT_UNAVAILABLE: nobody has answered; one line was printed. */
mesh_fault cmd_user_request(cmd_user *u, Mesh__Msg *msg, cmd_user_take *take, void *arg);

/* The exit status: 0 done, 1 not. user: qualified. */
int cmd_user_export(cmd_user *u, char *user, const char *file);

/* ---- cmd_revoke.c ---- */
int cmd_revoke_tokens(const char *dir, const Mesh__Revoke *revoke);

#endif
