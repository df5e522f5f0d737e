/* Maps settings to environment variables. */
#include "mesh/conf/environment.h"

#include <assert.h>
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

bool mesh_environment_is_service(const char *variable, const char *value)
{
    return fnmatch("*_@(SERVICE_HOST|SERVICE_PORT?(_*)|PORT_+([0-9])_@(TCP|UDP|SCTP)*)", variable, FNM_EXTMATCH) == 0 ||
           (fnmatch("*_PORT", variable, 0) == 0 && fnmatch("@(tcp|udp|sctp)://*", value, FNM_EXTMATCH) == 0);
}

void mesh_environment_name(const char *setting, char variable[MESH_VARIABLE_SIZE])
{
    int n = snprintf(variable, MESH_VARIABLE_SIZE, "PARLEY_%s", setting);
    assert(n > 0 && n < MESH_VARIABLE_SIZE);
    for (char *p = variable; *p != '\0'; p++) {
        *p = *p == '.' || *p == '-' ? '_' : (char)toupper((unsigned char)*p);
    }
}

const char *mesh_environment_get(const char *setting, char variable[MESH_VARIABLE_SIZE])
{
    mesh_environment_name(setting, variable);
    const char *value = getenv(variable);
    return value != NULL && !mesh_environment_is_service(variable, value) ? value : NULL;
}
