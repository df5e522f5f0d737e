/* edge/handler/handle_push.h: the client requests about push notifications: a device registers, and a user asks what
 * became of the notifications; the rest is in edge/handler/handle_message.h. */
#ifndef EDGE_HANDLE_PUSH_H
#define EDGE_HANDLE_PUSH_H

#include "edge/session/ctx.h"

#define EDGE_PUSH_TOKEN_MAX 4096    /* bytes */
#define EDGE_PUSH_ENDPOINT_MAX 1000 /* bytes */
#define EDGE_PUSH_APP_MAX 255       /* bytes */
#define EDGE_ZONE_MAX 63            /* bytes */
#define EDGE_LOCALE_MAX 35          /* bytes */
#define EDGE_QUIET_MAX 28           /* quiet hours of a user: four on each day */

/* When the user wants notifications, and in which language. Returns what is wrong with it; NULL: nothing. */
const char *edge_handle_push_wishes(const mesh_turn *turn, const edge_core *core, const Client__PushSettings *from,
                                    Mesh__PushWishes *to);

/* Or empty. */
bool edge_handle_is_zone(const edge_core *core, const char *zone);
bool edge_handle_is_locale(const char *locale);

#endif
