/* mesh/conf/conf_explicit.h: distinguishes a configured value from the same value as a built-in default. */
#ifndef MESH_CONF_EXPLICIT_H
#define MESH_CONF_EXPLICIT_H

#include "mesh/conf/conf.h"

/* Whether the config file, the environment or mesh_conf_set has set `name`, which must be a known setting. */
bool mesh_conf_is_explicit(const mesh_conf *conf, const char *name);

#endif
