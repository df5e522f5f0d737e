/* edge/media/media_ref.h: the references by which attachments name files that this server keeps. Pure.
 *
 *   parley:<id>.<proof>
 *
 * id: 32 hex digits; the first 8 are the second in which the upload was asked for, the others are random. The ninth is
 * an EDGE_MEDIA_CLEANED instead, if the file is in a bucket that is cleaned: every edge notes then which messages name
 * it. Releases that cannot do that refuse such a message. proof: 32 hex digits of an HMAC over the id, the user, the
 * chat, the type and the size. So a client can name a file only in a message of its own, in the chat for which it
 * asked, and as what it is; nobody can name a file that was seen elsewhere, and the edge remembers nothing. A message
 * that is forwarded keeps its references: the store copies them.
 */
#ifndef EDGE_MEDIA_REF_H
#define EDGE_MEDIA_REF_H

#include "edge/media/media_escape.h"
#include "mesh/clock.h"

#define EDGE_MEDIA_ID 32
#define EDGE_MEDIA_REF_SIZE 73 /* with the NUL */
/* A message may name a file for so long after the upload was asked for. Files that none has named are deleted an hour
 * later (edge/media/media_dir.h). */
#define EDGE_MEDIA_NAME_MS (24 * 3600 * 1000)
#define EDGE_MEDIA_GRACE_MS (3600 * 1000)
#define EDGE_MEDIA_CLEANED 'm'

typedef struct edge_media_file {
    const char *user, *chat; /* qualified ids */
    const char *type;        /* as the attachment's content_type */
    uint64_t size;
} edge_media_file;

/* random: 96 bits of it are used. */
void edge_media_ref_make(mesh_slice key, const edge_media_file *file, const uint64_t random[2], bool is_cleaned,
                         mesh_ms wall, char ref[EDGE_MEDIA_REF_SIZE]);
bool edge_media_ref_is_one(const char *ref); /* else it is the application's own */
/* The id in a reference; false: there is none. */
bool edge_media_ref_id(const char *ref, char id[EDGE_MEDIA_ID + 1]);
/* NULL: the message may name the file. Otherwise why not, for the client. */
const char *edge_media_ref_wrong(mesh_slice key, const edge_media_file *file, const char *ref, mesh_ms wall);

bool edge_media_id_valid(const char *id);   /* nothing else becomes the name of a file */
mesh_ms edge_media_id_made(const char *id); /* the wall time, to the second */
bool edge_media_id_is_cleaned(const char *id);
/* Nothing can bring the file any more, nor name it for the first time. */
bool edge_media_id_is_settled(const char *id, mesh_ms wall);
bool edge_media_id_is_old(const char *id, mesh_ms keep_ms, mesh_ms wall); /* older than this; 0: nothing is */

#endif
