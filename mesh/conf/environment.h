/* The environment variables that override settings, such as PARLEY_EDGE_PORT for edge.port. */
#ifndef MESH_ENVIRONMENT_H
#define MESH_ENVIRONMENT_H

#include <stdbool.h>

#define MESH_VARIABLE_SIZE 96

/* Stores the name of the variable for a setting such as edge.port or hook.my-app.url. */
void mesh_environment_name(const char *setting, char variable[MESH_VARIABLE_SIZE]);
/* Returns the value that overrides a setting, or NULL. Stores the name of the setting's variable. */
const char *mesh_environment_get(const char *setting, char variable[MESH_VARIABLE_SIZE]);
/* Returns true for a variable that Kubernetes sets in every pod to describe a Service, such as one named parley-edge.
 */
bool mesh_environment_is_service(const char *variable, const char *value);

#endif
