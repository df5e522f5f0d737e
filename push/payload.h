/* Builds the content of a push notification.
 *
 * A device shows one parley notification, and each new one replaces it. The text must therefore summarize all unseen
 * messages, which the PushJob counts. When the user has read everything elsewhere, the device gets a silent
 * notification instead.
 *
 * Without previews, the text is a message count in the user's language, with no names or content. If push.previews and
 * the user's preference both allow it, the text is the newest message, provided that it is plain text. Chat IDs are
 * sent only as per-device hashes. */
#ifndef PUSH_PAYLOAD_H
#define PUSH_PAYLOAD_H

#include <stdbool.h>

#include "push/policy.h"

#define PUSH_PAYLOAD_TITLE_MAX 120 /* maximum size of the title, in UTF-8 bytes */
#define PUSH_PAYLOAD_BODY_MAX 600  /* maximum size of the body, in UTF-8 bytes */
#define PUSH_PAYLOAD_HASH 32       /* length of `tag` and `chat`, in hex digits */
/* TTL of a silent notification; it is short because a late one is useless */
#define PUSH_PAYLOAD_SILENT_MS (60 * 60 * 1000)

typedef struct push_payload {
    char title[PUSH_PAYLOAD_TITLE_MAX + 1]; /* empty if there is no title */
    char body[PUSH_PAYLOAD_BODY_MAX + 1];
    char tag[PUSH_PAYLOAD_HASH + 1]; /* collapse key; constant for a user and device */
    /* hash of the ID of the chat with the newest message; empty for a test notification */
    char chat[PUSH_PAYLOAD_HASH + 1];
    bool silent;    /* shows nothing; tells the app that the messages were read */
    bool data_only; /* FCM: the Android app displays the notification, not the system */
    uint32_t badge; /* total unread count */
    mesh_ms ttl;    /* how long the push service may keep the notification */
} push_payload;

void push_payload_build(const Mesh__PushJob *job, const push_count *count, const Mesh__PushDevice *device,
                        bool previews, mesh_ms ttl, mesh_ms wall, push_payload *note);
/* Computes the first 16 bytes of SHA-256(device 0x00 id) in hex. Both IDs are given without the tenant, so that an app
 * can compute the same hash for its chats. */
void push_payload_hash(const char *device, const char *id, char out[PUSH_PAYLOAD_HASH + 1]);

#endif
