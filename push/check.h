/* Checks the configured push credentials without notifying any device.
 * - APNs: sends a notification to a fake device for each app. Apple must reject the device, not the key.
 * - FCM: fetches an access token and sends a validate-only message to a fake device.
 * - Web Push: cannot be tested without a subscription, so only the key file and the contact are validated. */
#ifndef PUSH_CHECK_H
#define PUSH_CHECK_H

#include <stdio.h>

#include "mesh/conf/conf.h"

/* Prints one line per check. Returns the number of failed checks, or -1 if no service is configured. Stops early if
 * mesh_loop_stopping() becomes true. */
int push_check_run(const mesh_conf *conf, FILE *to);

#endif
