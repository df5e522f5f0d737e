/* The text that `parley serve` prints once it is up: login links, and the commands to try next. */
#ifndef CMD_GREETING_H
#define CMD_GREETING_H

#include "mesh/conf/conf.h"

void cmd_greeting_print(const char *dir, const mesh_conf *conf);

#endif
