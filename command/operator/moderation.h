/* Moderates a user as a whole, for the console and `parley reports`. The nodes audit each request. Every `user` is a
 * valid qualified ID. */
#ifndef CMD_MODERATION_H
#define CMD_MODERATION_H

#include "command/operator/json.h"
#include "command/operator/user.h"

/* Sets *ban_p to NULL if the user is not banned. Otherwise the caller owns an object with `ts_ms`, `until_ms` and
 * `reason`. */
mesh_fault cmd_moderation_read_ban(cmd_user *u, const char *user, json_t **ban_p);
/* Adds one page of the tenant's bans to the object `page`, as cmd_directory_list does. An item also has the user's
 * `id`. */
mesh_fault cmd_moderation_list_bans(cmd_user *u, const char *tenant, const char *after, json_t *page);
/* Bans the user permanently. A permanent ban stays unchanged, and a temporary one keeps its reason. */
mesh_fault cmd_moderation_ban(cmd_user *u, const char *user, const char *reason);
/* Bans the user permanently, and keeps the reason of an existing ban. The stores then delete the user's messages and
 * reactions in the background, and unlist the rooms that only this user runs. */
mesh_fault cmd_moderation_ban_and_clean(cmd_user *u, const char *user);
mesh_fault cmd_moderation_lift_ban(cmd_user *u, const char *user);

typedef struct cmd_report_closing {
    const char *user;
    uint64_t latest_ms; /* a message that was reported after this time keeps its report */
    mesh_ms pause_at;   /* monotonic time from which to stop, once a report has been closed */
    size_t closed;      /* a result, also after an error */
    bool has_more;      /* a result: it has stopped early, and the caller should repeat the call */
} cmd_report_closing;
/* Closes the open reports about the user's messages. */
mesh_fault cmd_moderation_close_reports(cmd_user *u, cmd_report_closing *closing);

#endif
