/* `parley tenant erase`. */
#ifndef CMD_TENANT_ERASURE_H
#define CMD_TENANT_ERASURE_H

#include <stdbool.h>

/* Returns the exit status. With `asks`, first asks for confirmation. */
int cmd_tenant_erasure_run(const char *dir, const char *tenant, bool asks);
/* Asks the operator to type the tenant's name, and returns true if it matches. */
bool cmd_tenant_erasure_confirm(const char *tenant);

#endif
