/* The text that `parley serve` prints once it is up: login links, and the commands to try next. */
#ifndef CMD_GREETING_H
#define CMD_GREETING_H

#include "mesh/conf/conf.h"

/* The text often ends up in a log, and ann or bob may be real users. It therefore has their login links only if this
 * start has created the data, or if `dir` has demo data. */
void cmd_greeting_print(const char *dir, const mesh_conf *conf, bool created_data);

#endif
