/* push/check.h: tries the keys of the config without ringing anybody.
 *
 *   Apple      a notification for a made-up device, once for each app: Apple must call the device bad, and not the key
 *   Firebase   an access token, and a message for a made-up device that is only to be checked
 *   web push   nobody can be asked without a subscription: the file of keys and the contact are looked at */
#ifndef PUSH_CHECK_H
#define PUSH_CHECK_H

#include <stdio.h>

#include "mesh/conf/conf.h"

/* Print a line for each thing that was tried. Returns how many are wrong, or -1: nothing is configured. Ends early when
 * mesh_loop_stopping. */
int push_check_run(const mesh_conf *conf, FILE *to);

#endif
