/* Retention rules for uploaded files, shared by the directory and bucket backends. Does no I/O.
 *
 * A file is deleted in these cases:
 * - No message referenced it within EDGE_MEDIA_ATTACH_MS plus an hour, or all such messages were rejected.
 * - It is older than `media.keep_days`, whether it is referenced or not.
 * - All messages that reference it have been missing for `media.trash_days`. The delay gives a cluster that lost its
 *   data time to restore a backup. The messages are checked every EDGE_MEDIA_CHECK_MS. */
#ifndef EDGE_MEDIA_RETENTION_H
#define EDGE_MEDIA_RETENTION_H

#include "edge/media/media_ref.h"
#include "mesh/base/id.h"

#define EDGE_MEDIA_USES 64 /* maximum references to one file that are checked per batch */
#define EDGE_MEDIA_CHECK_MS ((mesh_ms)24 * 3600 * 1000)

/* The characters of a user ID that are percent-encoded in the name of an S3 object. */
typedef enum edge_media_escaping {
    EDGE_MEDIA_ESCAPE_UNSAFE,    /* all except A-Z a-z 0-9 _ . : -; for all new objects */
    EDGE_MEDIA_ESCAPE_BACKSLASH, /* the separators and the backslash; written by later releases at feature level 9 */
    EDGE_MEDIA_ESCAPE_SEPARATORS /* "/", "~" and "%"; written by release 0.1.0 */
} edge_media_escaping;

/* Records that a message references the file `id`.
 *
 * The edge writes this record before it sends the message to the store. The message has no seq yet, so the record
 * identifies it by its sender and client_msg_id. Only the chat's store knows whether the message was actually stored.
 * Records from earlier releases identify the message by seq instead. */
typedef struct edge_media_use {
    char id[EDGE_MEDIA_ID + 1];
    mesh_qid chat;
    uint64_t seq; /* 0 if sender and client_msg_id identify the message */
    mesh_qid sender;
    char client_msg_id[MESH_ID_MAX + 1];
    /* For files in a directory: the offset of the next record in <id>.named, which lists the messages that reference
     * the file. */
    uint64_t next;
    edge_media_escaping escaping; /* for files in a bucket */
} edge_media_use;

typedef struct edge_media_metadata { /* a file and its metadata; zero-initialize it */
    char id[EDGE_MEDIA_ID + 1];
    bool exists;
    uint64_t size, stored_size; /* in a bucket: the file's size now, and according to its marker; 0 if unknown */
    /* Some metadata could not be read or parsed. A message may still use the file, so it does not count as unused. */
    bool is_unreadable;
    /* Number of messages with this file whose outcome is unknown: the number of "sent" records minus the number of
     * "rejected" records. Only earlier releases wrote such records. */
    int n_in_flight;
    /* Wall time at which a check found that no message references the file any more, or 0. */
    mesh_ms unreferenced_at;
    size_t n_uses; /* number of references read; the file may have more */
    edge_media_use uses[EDGE_MEDIA_USES];
} edge_media_metadata;

/* Returns true if a message references the file, or if the metadata cannot rule that out. */
bool edge_media_retention_is_referenced(const edge_media_metadata *file);
/* Returns true if losing the file matters: it has not expired, and a message references it or may still attach it. */
bool edge_media_retention_is_needed(const edge_media_metadata *file, mesh_ms keep_ms, mesh_ms wall);

typedef enum edge_media_retention {
    EDGE_MEDIA_RETENTION_KEEP,
    EDGE_MEDIA_RETENTION_DELETE, /* delete the file and its metadata */
    EDGE_MEDIA_RETENTION_CHECK   /* keep the file, and check whether its messages still exist */
} edge_media_retention;
edge_media_retention edge_media_retention_classify(const edge_media_metadata *file, mesh_ms keep_ms, mesh_ms wall);

/* action to take after asking the stores whether any message still references a file */
typedef enum edge_media_found {
    EDGE_MEDIA_UNCHANGED,
    EDGE_MEDIA_NOTE_GONE,
    EDGE_MEDIA_FORGET_GONE,
    EDGE_MEDIA_DELETE
} edge_media_found;
edge_media_found edge_media_retention_decide(mesh_ms gone, bool is_used, mesh_ms trash_ms, mesh_ms wall);

#endif
