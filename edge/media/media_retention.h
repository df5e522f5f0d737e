/* edge/media/media_retention.h: when a file goes, from a directory (edge/media/media_usage.h) as from a bucket
 * (edge/media/media_bucket.h). Pure: both read what is noted with a file, ask here, and do it.
 *
 *   a file that no message has named within EDGE_MEDIA_NAME_MS and an hour, or only messages that were refused
 *   a file older than `media.keep_days`, named or not
 *   a file whose messages are all gone for EDGE_MEDIA_GONE_MS: a cluster that lost its data has no messages until its
 *   backup is restored. They are looked for every EDGE_MEDIA_LOOK_MS. */
#ifndef EDGE_MEDIA_RETENTION_H
#define EDGE_MEDIA_RETENTION_H

#include "edge/media/media_ref.h"
#include "mesh/id.h"

#define EDGE_MEDIA_USES 64 /* of one file that are looked for at once; if all are gone, the next ones are */
#define EDGE_MEDIA_LOOK_MS ((mesh_ms)24 * 3600 * 1000)
#define EDGE_MEDIA_GONE_MS ((mesh_ms)3 * 24 * 3600 * 1000)

/* This message of the chat names file id. It is noted before it leaves the edge, so it is known by its sender and its
 * client_msg_id, and may never have been stored: the chat's store knows. Earlier releases noted what was stored, by its
 * seq. */
typedef struct edge_media_use {
    char id[EDGE_MEDIA_ID + 1];
    mesh_qid chat;
    uint64_t seq; /* 0: sender and client_msg_id are set */
    mesh_qid sender;
    char client_msg_id[MESH_ID_MAX + 1];
    uint64_t next; /* of a directory: where the file's next use is noted */
} edge_media_use;

typedef struct edge_media_facts { /* one file and what is noted with it; begins as zeros */
    char id[EDGE_MEDIA_ID + 1];
    bool is_there;
    bool is_unclear; /* a note cannot be read */
    int open;        /* messages of which an earlier release noted only that they left, and were not refused */
    mesh_ms gone;    /* wall time; 0: its uses were not found to be gone */
    size_t n_uses;   /* the first ones */
    edge_media_use uses[EDGE_MEDIA_USES];
} edge_media_facts;

/* Does some message name it? Yes, if that is not known. */
bool edge_media_is_named(const edge_media_facts *file);

typedef enum edge_media_retention {
    EDGE_MEDIA_STAYS,
    EDGE_MEDIA_GOES, /* with its notes */
    EDGE_MEDIA_LOOK  /* it stays, and its messages have to be looked for */
} edge_media_retention;
edge_media_retention edge_media_judge(const edge_media_facts *file, mesh_ms keep_ms, mesh_ms wall);

typedef enum edge_media_found { /* what to do when its messages were looked for */
                                EDGE_MEDIA_AS_BEFORE,
                                EDGE_MEDIA_NOTE_GONE,
                                EDGE_MEDIA_FORGET_GONE,
                                EDGE_MEDIA_DELETE
} edge_media_found;
edge_media_found edge_media_decide(mesh_ms gone, bool is_used, mesh_ms wall);

#endif
