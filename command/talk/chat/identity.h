/* command/talk/chat/identity.h: as whom `parley chat` logs in: the token that it was given, and which device it is. */
#ifndef COMMAND_IDENTITY_H
#define COMMAND_IDENTITY_H

#include "mesh/id.h"

#define TALK_DEVICES 16 /* programs of one user at a time that each get a name; those after them share the last one */

typedef struct talk_device {
    char id[MESH_ID_MAX + 1];
    int lock; /* held until the program ends; -1: none */
} talk_device;

/* The token that was given, or that stands in the file of @FILE. `ps` shows command lines to every account of the host,
 * so the token is taken out of this one. NULL: one line was printed. Yours. */
char *talk_identity_token(const char *given);

/* For those who do not say which device they are. The server lets a device have one session, so a second program of the
 * same user must be another one, or it would end the first.
 * who: the user's id or token. base: the device's name; if another program of this account has it, a number is added.
 */
void talk_identity_device(talk_device *device, const char *who, const char *base);

#endif
