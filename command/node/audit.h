/* Audit log (DIR/audit.log) for operator commands that modify files directly. No node sees these commands, so they
 * record their own changes. Commands that are sent to a node are audited in that node's log, in the same format
 * (mesh/link/link_audit.c). */
#ifndef CMD_AUDIT_H
#define CMD_AUDIT_H

#include <stdbool.h>

/* Appends one record. Call it with result "asked" before making a change, and abort the change if the record cannot be
 * written. Returns false after printing an error. */
bool cmd_audit(const char *dir, const char *action, const char *on, const char *result);
/* Records the outcome after the change: "done" if status is 0, otherwise "failed". Returns status. */
int cmd_audit_end(const char *dir, const char *action, const char *on, int status);

#endif
