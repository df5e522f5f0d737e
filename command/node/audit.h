/* command/node/audit.h: DIR/audit.log, the record of what operators change in files. No node sees that, and what nodes
 * see is in their logs (mesh/link/link_audit.c). Lines are like those. */
#ifndef CMD_AUDIT_H
#define CMD_AUDIT_H

#include <stdbool.h>

/* Call it before the change, with result "asked": what cannot be recorded must not be done. False: one line was
 * printed. */
bool cmd_audit(const char *dir, const char *action, const char *on, const char *result);
/* And after it. Returns status. */
int cmd_audit_end(const char *dir, const char *action, const char *on, int status);

#endif
