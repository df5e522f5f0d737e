/* Audit log (DIR/audit.log) for operator commands that modify files directly. These commands contact no node, so
 * they must record their changes themselves. A command that is sent to a node is recorded in that node's log
 * instead, in the same format (mesh/link/link_audit.c). */
#ifndef CMD_AUDIT_H
#define CMD_AUDIT_H

#include <stdbool.h>

/* Appends one record to the audit log. `on` is the target of the action. Call it with the result "asked" before
 * making a change, and abort the change if the record cannot be written. Returns false after printing an error. */
bool cmd_audit(const char *dir, const char *action, const char *on, const char *result);
/* Records the outcome after the change: "done" if status is 0, otherwise "failed". Returns status. */
int cmd_audit_end(const char *dir, const char *action, const char *on, int status);

#endif
