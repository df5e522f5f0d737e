/* Finds the defaults that have changed since the previous release, and that affect a config. A new config cannot be
 * told from an old one that lacks the same lines, so the findings are only notes. What fails in any installation is an
 * error of mesh_conf_check_ineffective instead. */
#ifndef MESH_CHANGED_DEFAULTS_H
#define MESH_CHANGED_DEFAULTS_H

#include "mesh/conf/conf.h"

/* Reports a heading, and then each change with its upgrade step. Reports nothing if no change applies. Paths must
 * already be resolved against the config's directory. */
void mesh_changed_defaults_check(const mesh_conf *conf, mesh_conf_problem *note, void *arg);

#endif
