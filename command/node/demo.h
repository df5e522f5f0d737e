/* The sample users and chats of `parley serve --demo`. */
#ifndef CMD_DEMO_H
#define CMD_DEMO_H

#include "client/url.h"

/* Fills the new server of `dir` through its HTTP API at `edge`, and marks `dir` with CMD_DATA_DEMO. Prints a warning
 * if a part is missing, for example the photo on a nearly full disk. */
void cmd_demo_fill(const char *dir, const client_url *edge);

#endif
