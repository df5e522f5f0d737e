/* Signed URLs for files in `media.dir`. They work on any edge that shares the directory. Does no I/O.
 *
 *   PUT  /v1/media/<id>?until=<ms>&size=<bytes>[&user=<qid>]&sig=<hmac>
 *   GET  /v1/media/<id>?until=<ms>&type=<type>&name=<name>[&user=<qid>]&sig=<hmac>
 *
 * The signature covers the method and everything before "&sig". The URL grants access without a token until it
 * expires. The URL names the user who requested it, so that banning that user revokes the URL early. */
#ifndef EDGE_MEDIA_SIGNED_URL_H
#define EDGE_MEDIA_SIGNED_URL_H

#include "edge/media/media_ref.h"
#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"

/* Interval to which the expiry of a signed URL is rounded. A URL is valid for between one and two intervals. A file's
 * URL stays the same within an interval, so browsers can cache the file. */
#define EDGE_MEDIA_SIGNED_URL_MS (15 * 60 * 1000)
#define EDGE_MEDIA_PATH "/v1/media/"

typedef struct edge_media_signed_url {
    bool upload;
    mesh_ms until; /* expiry (wall clock) */
    char id[EDGE_MEDIA_ID + 1];
    uint64_t size;                        /* uploads only */
    char user[MESH_QID_MAX + 1];          /* empty if an API key requested the URL */
    char type[MESH_CONTENT_TYPE_MAX + 1]; /* type and name apply to downloads only */
    char name[4 * MESH_ATTACHMENT_NAME + 1];
} edge_media_signed_url;

/* Returns the start time of a URL created at `wall`, which is `wall` rounded down to a multiple of
 * EDGE_MEDIA_SIGNED_URL_MS. The URL expires at the start time + 2 * EDGE_MEDIA_SIGNED_URL_MS. */
mesh_ms edge_media_signed_url_begin(mesh_ms wall);
void edge_media_signed_url_put(mesh_slice key, const edge_media_signed_url *link, mesh_buf *out);
/* Verifies and parses the path and query of a request. Returns an error message for the client, or NULL if the URL is
 * valid. */
const char *edge_media_signed_url_read(mesh_slice key, bool upload, mesh_slice path, mesh_slice query, mesh_ms wall,
                                       edge_media_signed_url *link);

#endif
