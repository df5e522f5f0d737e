/* push/sender.h: what is known of one push service: how many requests it may have at a time, whether it is paused, and
 * when it last accepted something. Each service has a sender of its own: Apple, Apple's sandbox, Firebase, and each
 * origin of web push. So one that is stalled holds up nobody else.
 *
 *   at first         one request; Apple lets a new connection have no more until it has accepted a token
 *   accepted         one more at a time, up to the sender's limit
 *   trouble, 429     half as many
 *   trouble again    after PUSH_TROUBLES_MAX in a row it is paused, 2 s at first, then longer
 *   refuses us all   it is paused for PUSH_PAUSE_MS
 *   after a pause    one request finds out; the others wait until one is accepted
 *
 * Pure; part of push/core.c. */
#ifndef PUSH_SENDER_H
#define PUSH_SENDER_H

#include "push/response.h"

#define PUSH_SENDER_NAME_MAX 160 /* bytes of an origin */
#define PUSH_SENDERS_MAX 512     /* with more, the one that was idle for longest is forgotten */
#define PUSH_WINDOW_MAX 500      /* requests under way to Apple, its sandbox and Firebase, each */
#define PUSH_WEB_WINDOW_MAX 64   /* to one origin of web push */
#define PUSH_PAUSE_MS (3 * 60 * 1000)
#define PUSH_TROUBLES_MAX 3
#define PUSH_TROUBLE_MS 2000 /* the first pause after trouble; each further one is twice as long, up to ... */
#define PUSH_TROUBLE_MAX_MS 60000
#define PUSH_ACCEPTED_MS (60 * 60 * 1000) /* "lately" */

typedef struct push_sender {
    char name[PUSH_SENDER_NAME_MAX + 1]; /* "apns", "apns-sandbox", "fcm", or "https://host:port" */
    Mesh__PushPlatform platform;
    unsigned window, flying; /* requests that may be under way, and those that are */
    unsigned troubles;       /* in a row, since something was accepted */
    mesh_ms paused_until;    /* mono; 0: not paused */
    mesh_ms down_at;         /* mono: the first pause since something was accepted; 0: none */
    mesh_ms accepted_at;     /* mono; MESH_NEVER: never */
    mesh_ms used_at;         /* mono */
    mesh_ms renewed_at;      /* mono: connections from before take no new requests; 0: all do */
} push_sender;

void push_sender_init(push_sender *sender, const char *name, Mesh__PushPlatform platform, mesh_ms now);
bool push_sender_may_send(const push_sender *sender, mesh_ms now);
bool push_sender_paused(const push_sender *sender, mesh_ms now);
bool push_sender_accepted_lately(const push_sender *sender, mesh_ms now);
/* An answer came: one request less is under way. */
void push_sender_learn(push_sender *sender, const push_meaning *meaning, mesh_ms now);

#endif
