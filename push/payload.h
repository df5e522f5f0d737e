/* push/payload.h: what a notification says. Each device has one notification of parley on its screen, and the next one
 * replaces it; so its text must say all that waits. PushJob counts every message that nobody has seen.
 *
 * When everything was read elsewhere, a phone is told so by a silent one, which its app gets and nobody sees.
 *
 * Without previews it says how many messages there are, in the user's language, and neither names nor texts. With
 * previews (push.previews, and the user's own wish) it has the newest message, if that is plain text. Ids of chats
 * leave only as hashes that are different for each device. */
#ifndef PUSH_PAYLOAD_H
#define PUSH_PAYLOAD_H

#include <stdbool.h>

#include "push/policy.h"

#define PUSH_PAYLOAD_TITLE_MAX 120 /* bytes, in UTF-8 */
#define PUSH_PAYLOAD_BODY_MAX 600  /* the same */
#define PUSH_PAYLOAD_HASH 32       /* hex digits */
#define PUSH_PAYLOAD_SILENT_MS                                                                                         \
    (60 * 60 * 1000) /* a phone that is off for longer need not hear that something is read */

typedef struct push_payload {
    char title[PUSH_PAYLOAD_TITLE_MAX + 1]; /* empty: none */
    char body[PUSH_PAYLOAD_BODY_MAX + 1];
    char tag[PUSH_PAYLOAD_HASH + 1];  /* the same for all notifications of this user on this device */
    char chat[PUSH_PAYLOAD_HASH + 1]; /* the chat with the newest message; empty: a test */
    bool silent;                      /* nothing is shown: what the device shows is read */
    uint32_t badge;                   /* unread in all */
    mesh_ms ttl;                      /* so long the gateway may keep it */
} push_payload;

void push_payload_make(const Mesh__PushJob *job, const push_count *count, const Mesh__PushDevice *device, bool previews,
                       mesh_ms ttl, mesh_ms wall, push_payload *note);
/* The first 16 bytes of SHA-256(device 0x00 id), in hex. Both ids are bare, as clients know them, so that an app finds
 * the chat among its own. */
void push_payload_hash(const char *device, const char *id, char out[PUSH_PAYLOAD_HASH + 1]);

#endif
