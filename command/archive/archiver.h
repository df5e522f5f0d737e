/* `parley archive`: copies a running cluster to its archive until the process is stopped. archiver.c has an overview.
 */
#ifndef CMD_ARCHIVER_H
#define CMD_ARCHIVER_H

#include <stdbool.h>

/* Returns the exit status. If `is_supervised`, standard input is the pipe of command/node/archive_child.h. */
int cmd_archiver_run(const char *data, bool is_supervised);

#endif
