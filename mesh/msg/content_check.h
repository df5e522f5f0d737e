/* mesh/msg/content_check.h: what people may write: texts, names, files and how many members a group has.
 *
 * The edge checks requests of clients with it, and the store checks again what it is going to commit: a text that no
 * client can read would be sent to all members for ever. Entries that were committed without these checks are mended
 * whenever they are read, in the same way on every replica; their rows stay as they are. */
#ifndef MESH_CONTENT_CHECK_H
#define MESH_CONTENT_CHECK_H

#include <stdbool.h>

#include "mesh/arena.h"
#include "mesh/buf.h"
#include "mesh/wire.h"

#define MESH_TEXT_MAX 100000  /* code points of a body */
#define MESH_DRAFT_MAX 4000   /* code points of a draft */
#define MESH_GROUP_MAX 1000   /* members of a group. Danger: decides what a log entry does (store/apply/model/chat.h) */
#define MESH_USER_NAME_MAX 64 /* code points */
#define MESH_CHAT_NAME_MAX 128   /* code points */
#define MESH_CONTENT_TYPE_MAX 64 /* bytes */
#define MESH_ATTACHMENTS_MAX 10  /* of one message */
#define MESH_MENTIONS_MAX 50     /* of one message. Danger: decides what a log entry does (store/apply/validate.c) */
#define MESH_REACTION_MAX 32     /* bytes. Danger: as above */
#define MESH_STATUS_MAX 100      /* code points of a status */
#define MESH_EXCEPT_MAX 100      /* people excepted from a circle. Danger: as above */
#define MESH_JTI_MAX 255         /* bytes of the name of a token */
#define MESH_PERMIT_WATCHERS 200 /* in one Permit */
#define MESH_ATTACHMENT_REF 1024 /* bytes */
#define MESH_ATTACHMENT_NAME 255 /* bytes */

typedef enum mesh_text_state {
    MESH_TEXT_GOOD,
    MESH_TEXT_TOO_LONG, /* more than MESH_TEXT_MAX code points */
    MESH_TEXT_BROKEN    /* not UTF-8, or with a NUL */
} mesh_text_state;

mesh_text_state mesh_content_text(mesh_slice body);
/* A display name: UTF-8 without control characters, 1..max code points. */
bool mesh_content_name(const char *name, size_t max);
bool mesh_content_type(const char *type);         /* printable ASCII, or empty */
bool mesh_content_reaction(const char *reaction); /* 1 to 32 bytes without control characters */
/* NULL: the file may be sent. Otherwise what is wrong, for the client. */
const char *mesh_content_wrong_file(const char *ref, const char *name, const char *type);

/* Make the entry one that every node can send and every client can read. A good one stays as it is. In a body, each
 * byte that is not UTF-8 and each NUL becomes U+FFFD, and what passes MESH_TEXT_MAX is cut off; files that break a
 * limit are left out. Borrows from arena. */
void mesh_content_mend(Mesh__Entry *entry, mesh_arena *arena);

/* How the refs of files begin that parley keeps (edge/media/media_ref.h); all others are the application's own. */
#define MESH_CONTENT_REF "parley:"

#endif
