/* `parley doctor --check-rows`: has every store run a pass of its row check now (store/integrity/check.h). */
#ifndef CMD_ROW_PASS_H
#define CMD_ROW_PASS_H

#include "command/operator/operator.h"

#define CMD_ROW_PASS_DRIVER_MS 30000 /* how long a shard may have no store that can run the check */

/* Prints the progress on stderr, and returns when all passes have ended. They continue if the command is interrupted.
 * Returns false after printing an error. */
bool cmd_row_pass_run(cmd_operator *op);

#endif
