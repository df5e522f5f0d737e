/* Limits and validation for user content: message text, names, attachments and group size.
 *
 * The edge validates client requests, and the store validates them again before committing. The second check matters
 * because a committed entry is permanent: text that clients cannot parse would keep reaching every member. Invalid
 * entries that were committed without these checks stay unchanged on disk. They are repaired on every read,
 * identically on all replicas.
 *
 * Limits marked "Danger" affect how Raft log entries are applied, so replicas with different values would diverge.
 * To change one, see proto/README.md, rule 6. */
#ifndef MESH_CONTENT_CHECK_H
#define MESH_CONTENT_CHECK_H

#include <stdbool.h>

#include "mesh/base/arena.h"
#include "mesh/base/buf.h"
#include "mesh/wire/wire.h"

#define MESH_TEXT_MAX 100000 /* code points of a message body */
#define MESH_DRAFT_MAX 4000  /* code points of a draft */
/* Maximum members of a group. Danger: this value affects how Raft log entries are applied. See store/apply/model/chat.h
 * before changing it. */
#define MESH_GROUP_MAX 1000
#define MESH_USER_NAME_MAX 64     /* characters */
#define MESH_CHAT_NAME_MAX 128    /* characters */
#define MESH_CONTENT_TYPE_MAX 255 /* bytes, including parameters */
#define MESH_ATTACHMENTS_MAX 10   /* per message */
#define MESH_MENTIONS_MAX 50      /* maximum mentions per message. Danger: see store/apply/validate.c */
#define MESH_REACTION_MAX 64      /* characters of a reaction. Danger: see store/apply/validate.c */
#define MESH_STATUS_MAX 100       /* characters of a status text */
/* Maximum users listed as exceptions to a user's presence visibility setting. Danger: see
 * store/apply/validate_user.c. */
#define MESH_EXCEPT_MAX 100
#define MESH_METADATA_MAX 2048      /* bytes of the JSON text of `metadata` */
#define MESH_JTI_MAX 255            /* bytes of a token's jti claim */
#define MESH_PERMIT_WATCHERS 200    /* maximum users in one query (Permit) that asks who may see a user's presence */
#define MESH_LARGE_AVATAR_MAX 16384 /* bytes; part of the validation of log entries */
#define MESH_ATTACHMENT_REF 1024    /* bytes */
#define MESH_ATTACHMENT_NAME 255    /* characters */

/* Replaces MESH_METADATA_MAX for messages from feature level 11 on. Danger: both limit the result of a patch. */
#define MESH_MESSAGE_METADATA_MAX 8192
/* Bytes of a message's annotations, as an object of their own. From feature level 17 on, they do not count toward
 * MESH_MESSAGE_METADATA_MAX. Danger: limits the result of a patch. */
#define MESH_ANNOTATIONS_MAX 8192

/* Byte limit of a name with up to max characters. A character is a grapheme cluster, which only the edge can count
 * (edge/common/unicode.h). Other nodes check only this limit. */
#define MESH_NAME_BYTES(max) (4 * (size_t)(max))

typedef enum mesh_text_state {
    MESH_TEXT_VALID,
    MESH_TEXT_TOO_LONG, /* more than MESH_TEXT_MAX code points */
    MESH_TEXT_INVALID   /* invalid UTF-8, or contains NUL */
} mesh_text_state;

mesh_text_state mesh_content_text(mesh_slice body);
/* Returns true if the name is 1 to MESH_NAME_BYTES(max) bytes of UTF-8 without control characters. `max` is the limit
 * in characters, but only the edge counts those. */
bool mesh_content_name(const char *name, size_t max);
bool mesh_content_type(const char *type);         /* printable ASCII, or empty */
bool mesh_content_reaction(const char *reaction); /* a name of up to MESH_REACTION_MAX characters */
bool mesh_content_attachment(const char *ref, const char *name, const char *type);
/* The actions that the backend can reserve for itself in a chat; see ChatLocks in proto/client.proto. */
typedef enum mesh_lock {
    MESH_LOCK_METADATA = 1,
    MESH_LOCK_EDITING = 2,
    MESH_LOCK_DELETING = 4,
    MESH_LOCK_LEAVING = 8
} mesh_lock;

/* Returns true if the entry is the first of a chat that has started again after its deletion. */
bool mesh_content_recreates(const Mesh__Entry *entry);

/* Returns true for a message that marks its chat as read for its sender. */
static inline bool mesh_content_reads_chat(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->thread_only && !entry->keep_unread;
}

/* Returns true for a message that can be unread and cause notifications: one that is not imported, silent or
 * thread-only. Its `count` is unique among such messages of the chat. */
static inline bool mesh_content_is_counted(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && entry->count > 0 && !entry->silent && !entry->thread_only;
}

/* Returns true if metadata is empty, or is at most `max` bytes in braces with no C0 control characters.
 * Only the edge validates the JSON (edge/handler/metadata.h). */
bool mesh_content_metadata(const char *text, size_t max);
/* Returns the metadata to store after a request that sets it to `given`. An empty `given` keeps `current`, "{}" clears
 * the metadata, and any other value replaces it. */
char *mesh_content_metadata_after(const char *current, const char *given);

/* Repairs an entry so that every node can send it and every client can parse it. A valid entry is unchanged. In the
 * body, each invalid UTF-8 byte and each NUL becomes U+FFFD, and text beyond MESH_TEXT_MAX is cut off. Attachments that
 * exceed a limit are dropped. New data is allocated from arena. */
void mesh_content_repair(Mesh__Entry *entry, mesh_arena *arena);

/* Prefix of attachment refs for files that parley stores (edge/media/media_ref.h). All other refs belong to the
 * application. */
#define MESH_CONTENT_REF "parley:"

/* The range of a chat's timer for disappearing messages. Danger: these values affect how log entries are applied. */
#define MESH_DISAPPEAR_S_MIN 5
#define MESH_DISAPPEAR_S_MAX (28 * 86400)
bool mesh_content_timer_valid(uint32_t disappear_s); /* 0, which sets no timer, is valid */

/* The limits of a poll. Danger: these values affect how log entries are applied. */
#define MESH_POLL_OPTIONS_MIN 2
#define MESH_POLL_OPTIONS_MAX 10
#define MESH_POLL_CHOICES_MAX 3
bool mesh_content_poll_valid(const Mesh__Poll *poll);

/* The threads that one user can follow. Danger: this value affects how log entries are applied. */
#define MESH_THREADS_MAX 500
/* The threads that a chat lists as active. Danger: this value affects how log entries are applied. */
#define MESH_ACTIVE_THREADS_MAX 100

/* End-to-end encryption. Danger: these values affect how log entries are applied. */
#define MESH_CONTENT_ENCRYPTED "application/vnd.parley.encrypted"
#define MESH_ENCRYPTED_GROUP_MAX 200     /* unless the tenant raises it */
#define MESH_ENCRYPTED_GROUP_CEILING 500 /* how far a tenant can raise it */
#define MESH_REPORT_TEXT_MAX 4000        /* code points of the decrypted text in a report */
bool mesh_content_is_ciphertext(const Mesh__Entry *message);
/* Returns true for the entries that show clients and webhooks that the chat is encrypted. The chat's deletion is one
 * of them, because it can be the only entry that a device receives. */
bool mesh_content_announces_encryption(const Mesh__Entry *entry);

static inline bool mesh_content_is_imported(const Mesh__Entry *entry)
{
    return entry->imported ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && entry->count == 0 && !entry->silent && !entry->thread_only);
}

#endif
