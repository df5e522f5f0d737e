/* `parley tenant erase`. */
#ifndef CMD_TENANT_ERASURE_H
#define CMD_TENANT_ERASURE_H

#include <stdbool.h>

/* Returns the exit status. With `asks`, first asks for confirmation. */
int cmd_tenant_erasure_run(const char *dir, const char *tenant, bool asks);

#endif
