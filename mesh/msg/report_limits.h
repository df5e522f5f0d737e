/* Limits on the reported messages of one chat. A report beyond a limit fails, and no open report is ever evicted.
 *
 * The limits are divided by sender, so that reports about one user's spam leave room for reports about other users.
 * Below level 16, all of a chat's messages count as those of one sender. A message counts only for the
 * user who reported it first.
 *
 * Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#ifndef MESH_REPORT_LIMITS_H
#define MESH_REPORT_LIMITS_H

#define MESH_REPORTS_CHAT 500    /* of all senders */
#define MESH_REPORTS_REPORTER 20 /* of those, by one reporter */
#define MESH_REPORTS_SENDER 100  /* of one sender */
/* Of those, by one reporter. The second half of MESH_REPORTS_SENDER is reserved for reporters who have none, so that a
 * few accounts cannot use it up. */
#define MESH_REPORTS_SHARE 10

#endif
