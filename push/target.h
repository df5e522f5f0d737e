/* Maps a device registration to its push service. Does no I/O; internal to push/core.c. */
#ifndef PUSH_TARGET_H
#define PUSH_TARGET_H

#include "push/sender.h"

#define PUSH_ENDPOINT_MAX 1000 /* maximum length of a Web Push endpoint URL */

/* Writes the name of the device's push service, such as "apns" or a Web Push origin, to `name`. Returns NULL on
 * success, or an error message if the registration is invalid. */
const char *push_target_sender(const Mesh__PushTarget *target, char name[PUSH_SENDER_NAME_MAX + 1]);

#endif
